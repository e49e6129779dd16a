/*
 * The program lakefdw-rest, which passes Iceberg REST requests to lake.rest_request().
 *
 * It handles only HTTP and authentication.  Each request runs in a session of the client's own
 * role, so the program needs no privileges and checks none.
 */
#include <err.h>
#include <malloc.h>
#include <netdb.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "gateway/access_token.h"
#include "gateway/gateway_options.h"
#include "gateway/gateway_server.h"
#include "gateway/login_limit.h"
#include "gateway/session_pool.h"

typedef struct KeyFile
{
	size_t		length;
	char		data[65536];
} KeyFile;

/* Returns the contents of a file, which it keeps in zeroed *result, or NULL if path is NULL. */
static const char *
read_file(const char *path, bool is_secret, KeyFile *result)
{
	FILE	   *file;
	struct stat status;

	if (path == NULL)
		return NULL;
	if ((file = fopen(path, "r")) == NULL || fstat(fileno(file), &status) != 0)
		err(1, "could not open file \"%s\"", path);
	if (is_secret && (status.st_mode & S_IRWXO) != 0)
		errx(1, "key file \"%s\" has world access", path);
	result->length = fread(result->data, 1, sizeof(result->data) - 1, file);
	if (ferror(file))
		err(1, "could not read file \"%s\"", path);
	if (!feof(file))
		errx(1, "file \"%s\" is too large", path);
	fclose(file);
	return result->data;
}

static bool
is_loopback(const struct addrinfo *address)
{
	if (address->ai_family == AF_INET6)
		return IN6_IS_ADDR_LOOPBACK(&((struct sockaddr_in6 *) address->ai_addr)->sin6_addr);
	return ntohl(((struct sockaddr_in *) address->ai_addr)->sin_addr.s_addr) >> 24 == 127;
}

static int
open_listener(void)
{
	struct addrinfo hints = {.ai_socktype = SOCK_STREAM};
	struct addrinfo *address;
	char		port[16];
	int			on = 1;
	int			error;
	int			listener;

	snprintf(port, sizeof(port), "%d", options.port);
	if ((error = getaddrinfo(options.listen, port, &hints, &address)) != 0)
		errx(1, "could not resolve \"%s\": %s", options.listen, gai_strerror(error));
	if (!is_loopback(address) && !options.tls_key && !options.allow_http)
		errx(1, "listening on %s requires --tls-cert and --tls-key, or --allow-http",
			 options.listen);
	listener = socket(address->ai_family, SOCK_STREAM, 0);
	if (listener < 0 || setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on)) != 0 ||
		bind(listener, address->ai_addr, address->ai_addrlen) != 0 ||
		listen(listener, SOMAXCONN) != 0)
		err(1, "could not listen on %s, port %s", options.listen, port);
	freeaddrinfo(address);
	return listener;
}

int
main(int argc, char **argv)
{
	static KeyFile token_key;
	static KeyFile tls_cert;
	static KeyFile tls_key;
	const struct timespec tick = {.tv_nsec = 250000000};
	const char *secret;
	sigset_t	signals;

	setvbuf(stderr, NULL, _IOLBF, 0);
	options_parse(argc, argv);

	/* Unix sockets usually have peer authentication, without a password. */
	setenv("PGHOST", "localhost", false);
	unsetenv("PGPASSWORD");

#ifdef M_ARENA_MAX
	/* By default, glibc keeps freed bodies in eight arenas per core. */
	mallopt(M_ARENA_MAX, 1);

	/* It would also raise these until large bodies fragment the heap. */
	mallopt(M_MMAP_THRESHOLD, 1 << 20);
	mallopt(M_TRIM_THRESHOLD, 4 << 20);
#endif

	/* The other threads inherit the mask. */
	signal(SIGPIPE, SIG_IGN);
	sigemptyset(&signals);
	sigaddset(&signals, SIGTERM);
	sigaddset(&signals, SIGINT);
	pthread_sigmask(SIG_BLOCK, &signals, NULL);

	secret = read_file(options.token_key, true, &token_key);
	token_init(secret, token_key.length);
	pool_init();
	login_init();
	server_start(open_listener(), read_file(options.tls_cert, false, &tls_cert),
				 read_file(options.tls_key, true, &tls_key));
	fprintf(stderr, "lakefdw-rest: listening on %s, port %d\n", options.listen, options.port);
	while (sigtimedwait(&signals, NULL, &tick) < 0)
	{
		server_enforce_deadlines();
		pool_expire(monotonic_ms());
	}

	/* A second signal ends the program at once. */
	pthread_sigmask(SIG_UNBLOCK, &signals, NULL);
	fputs("lakefdw-rest: shutting down\n", stderr);
	server_stop();
	pool_expire(INT64_MAX);
	return 0;
}
