/*
 * The program's use of libpq.
 */
#include <poll.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "gateway/database_session.h"
#include "gateway/gateway_options.h"

#define CONNECT_TIMEOUT_MS	10000

/* A path that cannot exist.  An empty one would select libpq's default. */
#define NO_FILE				"/dev/null/none"

/* A role can become a superuser while it is connected, so each request tests this. */
#define IS_ORDINARY_ROLE \
	"NOT EXISTS (SELECT FROM pg_catalog.pg_roles WHERE rolsuper AND" \
	" rolname OPERATOR(pg_catalog.=) ANY (ARRAY[SESSION_USER, CURRENT_USER]))"

#define SUPERUSER_REFUSAL	"the role is a superuser; use another role, or --allow-superusers"

#define GRANT_REFUSAL \
	"permission denied to use the REST catalog\n" \
	"HINT: A superuser can run GRANT EXECUTE ON FUNCTION lake.rest_request TO the role."

/*
 * A connection string in dbname overrides the parameters before it.  Those after it keep the
 * credentials of the operating system user from logging a client in.
 */
static const char *const keywords[] = {
	"fallback_application_name", "connect_timeout", "keepalives_idle", "keepalives_interval",
	"tcp_user_timeout", "dbname",
	"user", "password", "passfile", "sslcert", "gssencmode", "client_encoding", NULL
};

#define CONNECTION_VALUES(role, password) { \
	"lakefdw-rest", "10", "10", "5", "30000", options.dbname, \
	role, password, NO_FILE, NO_FILE, "disable", "UTF8", NULL}

int64_t
monotonic_ms(void)
{
	struct timespec now;

	clock_gettime(CLOCK_MONOTONIC, &now);
	return (int64_t) now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

static void
ignore_notice(void *arg, const char *message)
{
}

/* Connects asynchronously, to set the verbosity in time for a failed login to show its SQLSTATE. */
static PGconn *
connect_as(const Login *login)
{
	const char *values[] = CONNECTION_VALUES(login->role, login->password);
	PGconn	   *conn = check_allocation(PQconnectStartParams(keywords, values, true));
	PostgresPollingStatusType state = PGRES_POLLING_WRITING;

	PQsetErrorVerbosity(conn, PQERRORS_VERBOSE);
	PQsetNoticeProcessor(conn, ignore_notice, NULL);
	while (PQstatus(conn) != CONNECTION_BAD && state != PGRES_POLLING_OK)
	{
		struct pollfd event = {PQsocket(conn), state == PGRES_POLLING_READING ? POLLIN : POLLOUT};

		if (poll(&event, 1, CONNECT_TIMEOUT_MS) <= 0)
			break;
		state = PQconnectPoll(conn);
	}
	return conn;
}

/* Without the extension, the schema lake and its functions could belong to anyone. */
static bool
prepare_session(PGconn *conn, bool *refused)
{
	const char *is_allowed = options.allow_superusers ? "true" : IS_ORDINARY_ROLE;
	char		sql[1024];
	PGresult   *result;
	bool		ok;

	snprintf(sql, sizeof(sql),
			 "SET default_transaction_isolation = 'read committed';"
			 "SET lock_timeout = '%ds'; SET statement_timeout = '%ds';"
			 "PREPARE request (pg_catalog.text, pg_catalog.text, pg_catalog.text, pg_catalog.name)"
			 " AS SELECT lake.rest_request($1, $2, $3, $4) WHERE %s;"
			 "SELECT %s FROM pg_catalog.pg_extension"
			 " WHERE extname OPERATOR(pg_catalog.=) 'lakefdw'",
			 options.lock_timeout, options.statement_timeout, is_allowed, is_allowed);
	result = PQexec(conn, sql);
	ok = PQntuples(result) == 1;
	*refused = ok && *PQgetvalue(result, 0, 0) != 't';
	PQclear(result);
	return ok && !*refused;
}

PGconn *
session_open(const Login *login, Reply *reply)
{
	PGconn	   *conn = connect_as(login);
	const char *reason = PQerrorMessage(conn);
	bool		refused = false;

	if (PQstatus(conn) != CONNECTION_OK)
	{
		/* Invalid authorization, or no CONNECT privilege */
		refused = strstr(reason, ":  28") || strstr(reason, ":  42501");
		reply_unavailable(reply, "could not connect to the database");
	}
	else if (!PQconnectionUsedPassword(conn) && !options.allow_trust)
	{
		refused = true;
		reason = "PostgreSQL did not check the password; change the method in pg_hba.conf";
	}
	else if (prepare_session(conn, &refused))
		return conn;
	else if (refused)
		reason = SUPERUSER_REFUSAL;
	else
	{
		reason = PQerrorMessage(conn);
		reply_unavailable(reply, "could not use the extension lakefdw in the database");
	}

	/* The reason would tell a stranger which roles exist. */
	if (refused)
		reply_error(reply, 401, "NotAuthorizedException", "authentication failed");
	if (*reason != '\0')
		snprintf(reply->note, sizeof(reply->note), "%.*s", (int) strcspn(reason, "\n"), reason);
	PQfinish(conn);
	return NULL;
}

bool
method_is_safe(const char *method)
{
	return strcmp(method, "GET") == 0 || strcmp(method, "HEAD") == 0;
}

/* Has a request failed because the role may not call lake.rest_request() at all? */
static bool
lacks_grant(PGconn *conn, const PGresult *failure)
{
	const char *sqlstate = PQresultErrorField(failure, PG_DIAG_SQLSTATE);
	PGresult   *result;
	bool		is_missing;

	if (sqlstate == NULL || strcmp(sqlstate, "42501") != 0)
		return false;
	result = PQexec(conn, "SELECT pg_catalog.has_function_privilege('lake.rest_request("
					"pg_catalog.text, pg_catalog.text, pg_catalog.text, pg_catalog.name)',"
					" 'EXECUTE')");
	is_missing = PQntuples(result) == 1 && *PQgetvalue(result, 0, 0) == 'f';
	PQclear(result);
	return is_missing;
}

void
session_run(PGconn *conn, const char *method, const char *target,
			const char *body, size_t length, Reply *reply)
{
	/* In text format, a zero byte would silently truncate the body. */
	const char *values[] = {method, target, body, options.server};
	const int	lengths[] = {0, 0, (int) length, 0};
	const int	formats[] = {0, 0, 1, 0};
	PGresult   *result = PQexecPrepared(conn, "request", 4, values, lengths, formats, 0);

	/* The row precedes the commit; only an idle session proves the outcome. */
	bool		finished = PQtransactionStatus(conn) == PQTRANS_IDLE;

	if (finished && PQntuples(result) == 1)
	{
		reply->status = PQgetisnull(result, 0, 0) ? 204 : 200;
		if (reply->status == 200)
			reply->body = check_allocation(strdup(PQgetvalue(result, 0, 0)));
	}
	else if (finished && PQresultStatus(result) == PGRES_TUPLES_OK)
		reply_error(reply, 401, "NotAuthorizedException", SUPERUSER_REFUSAL);
	else if (finished && lacks_grant(conn, result))
		reply_error(reply, 403, "ForbiddenException", GRANT_REFUSAL);
	else if (finished && PQresultErrorField(result, PG_DIAG_SQLSTATE))
		reply_sql_error(reply, result, strcmp(method, "POST") == 0);
	else if (method_is_safe(method))
		reply_unavailable(reply, "lost the connection to the database");
	else
		reply_error(reply, 500, "CommitStateUnknownException",
					"lost the connection to the database; the change may have been committed");
	PQclear(result);
}

/* Anyone may ask, so the cache keeps strangers from using up the server's connections. */
bool
database_is_ready(void)
{
	static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
	static int64_t expires_ms;
	static bool cached;
	const char *values[] = CONNECTION_VALUES("lakefdw-rest", NULL);
	bool		ready;

	pthread_mutex_lock(&lock);
	if (monotonic_ms() >= expires_ms)
	{
		cached = PQpingParams(keywords, values, true) == PQPING_OK;
		expires_ms = monotonic_ms() + 1000;
	}
	ready = cached;
	pthread_mutex_unlock(&lock);
	return ready;
}
