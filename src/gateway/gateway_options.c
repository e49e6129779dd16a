/*
 * Parsing the command line, and --help, from one table.
 */
#include <err.h>
#include <getopt.h>
#include <stdio.h>
#include <stdlib.h>

#include "gateway/gateway_options.h"

GatewayOptions options;

static bool show_help;
static bool show_version;

static const struct
{
	const char *name;
	const char *argument;		/* NULL for a bool */
	void	   *variable;
	int			max;			/* 0 unless the variable is an int */
	const char *initial;
	const char *help;
}			definitions[] = {
	{"dbname", "DBNAME", &options.dbname, 0, NULL, "database name or connection string"},
	{"server", "NAME", &options.server, 0, NULL, "foreign server for new tables"},
	{"listen", "ADDRESS", &options.listen, 0, "127.0.0.1", "address to listen on"},
	{"port", "PORT", &options.port, 65535, "8181", "port to listen on"},
	{"tls-cert", "FILE", &options.tls_cert, 0, NULL, "certificate chain for HTTPS, in PEM format"},
	{"tls-key", "FILE", &options.tls_key, 0, NULL, "private key for HTTPS, in PEM format"},
	{"allow-http", NULL, &options.allow_http, 0, NULL, "serve plain HTTP beyond loopback"},
	{"allow-trust", NULL, &options.allow_trust, 0, NULL, "accept logins without a password check"},
	{"allow-superusers", NULL, &options.allow_superusers, 0, NULL, "accept logins of superusers"},
	{"token-key", "FILE", &options.token_key, 0, NULL, "secret that lets tokens survive a restart"},
	{"token-lifetime", "SECS", &options.token_lifetime, 604800, "3600", "lifetime of a token"},
	{"pool-size", "NUM", &options.pool_size, 1000, "8", "database connections for requests"},
	{"connection-lifetime", "SECS", &options.connection_lifetime, 86400, "60",
	"time to reuse a database connection"},
	{"max-clients", "NUM", &options.max_clients, 10000, "256", "maximum HTTP connections"},
	{"max-request-size", "MB", &options.max_request_mb, 512, "8", "maximum size of a request"},
	{"client-timeout", "SECS", &options.client_timeout, 86400, "30",
	"time limit for slow or idle clients"},
	{"lock-timeout", "SECS", &options.lock_timeout, 86400, "5", "time to wait for a lock"},
	{"statement-timeout", "SECS", &options.statement_timeout, 86400, "60",
	"time for a request to queue or run"},
	{"version", NULL, &show_version, 0, NULL, "output version information, then exit"},
	{"help", NULL, &show_help, 0, NULL, "show this help, then exit"},
};

#define OPTION_COUNT ((int) (sizeof(definitions) / sizeof(definitions[0])))

static void
print_help(void)
{
	puts("lakefdw-rest serves a database's Iceberg tables as an Iceberg REST catalog.\n\n"
		 "Usage: lakefdw-rest --dbname=DBNAME [OPTION]...\n\nOptions:");
	for (int i = 0; i < OPTION_COUNT; i++)
	{
		int			width = printf("  --%s", definitions[i].name);

		if (definitions[i].argument)
			width += printf("=%s", definitions[i].argument);
		printf("%*s%s", 30 - width, "", definitions[i].help);
		if (definitions[i].initial)
			printf(" (default: %s)", definitions[i].initial);
		putchar('\n');
	}
	puts("\nA client's OAuth2 credentials are a PostgreSQL role and its password.\n"
		 "The database is on localhost, unless DBNAME or PGHOST names another host.\n"
		 "GET /health reports whether that server accepts connections, like pg_isready.\n"
		 "Only a client's login can show that the database and the extension exist.");
}

static void
set_option(int i, const char *value)
{
	if (definitions[i].argument == NULL)
		*(bool *) definitions[i].variable = true;
	else if (definitions[i].max == 0)
		*(const char **) definitions[i].variable = value;
	else
	{
		char	   *end;
		long		number = strtol(value, &end, 10);

		if (*end != '\0' || number < 1 || number > definitions[i].max)
			errx(1, "--%s must be in range 1..%d", definitions[i].name, definitions[i].max);
		*(int *) definitions[i].variable = (int) number;
	}
}

void
options_parse(int argc, char **argv)
{
	struct option known[OPTION_COUNT + 1] = {0};
	int			i;

	for (i = 0; i < OPTION_COUNT; i++)
	{
		known[i].name = definitions[i].name;
		known[i].has_arg = definitions[i].argument ? required_argument : no_argument;
		known[i].val = i;
		if (definitions[i].initial)
			set_option(i, definitions[i].initial);
	}
	while ((i = getopt_long(argc, argv, "", known, NULL)) != -1)
	{
		if (i == '?')
			errx(1, "try --help for more information");
		set_option(i, optarg);
	}
	if (show_help)
		print_help();
	else if (show_version)
		puts("lakefdw-rest " LAKE_VERSION);
	if (show_help || show_version)
		exit(0);

	if (optind < argc)
		errx(1, "too many command-line arguments (first is \"%s\")", argv[optind]);
	if (options.dbname == NULL)
		errx(1, "--dbname is required; try --help for more information");
	if ((options.tls_cert == NULL) != (options.tls_key == NULL))
		errx(1, "--tls-cert and --tls-key must be given together");
}
