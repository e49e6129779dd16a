/*
 * Checking passwords, with limits on concurrency and on failures.
 *
 * Anyone can attempt a login, and a failure can take seconds, so logins never use the pool of
 * the requests.  They wait in one of three queues, so that guesses mostly delay other guesses.
 *
 * Failures are limited for each pair of role and address.  A limit for the role would let
 * anyone lock it out, and one for the address would lock out everyone behind a proxy.
 */
#include <pthread.h>
#include <semaphore.h>
#include <stdatomic.h>
#include <string.h>
#include <time.h>

#include "gateway/gateway_options.h"
#include "gateway/login_limit.h"

#define QUEUE_CONNECTIONS	2
#define MAX_FAILURES		10
#define MAX_RECORDS			4096

/* One failure is forgotten in each such interval. */
#define FAILURE_MS			6000

typedef struct LoginRecord
{
	char		role[64];		/* empty for all roles together */
	char		address[64];
	int64_t		time_ms;
} LoginRecord;

typedef struct LoginQueue
{
	sem_t		connections;
	atomic_int	clients;
} LoginQueue;

static LoginQueue known_clients;
static LoginQueue new_clients;
static LoginQueue suspect_clients;

/* The times of the last success, and at which all failures will have been forgotten */
static LoginRecord successes[MAX_RECORDS];
static LoginRecord failures[MAX_RECORDS];
static pthread_mutex_t records_lock = PTHREAD_MUTEX_INITIALIZER;

void
login_init(void)
{
	sem_init(&known_clients.connections, false, QUEUE_CONNECTIONS);
	sem_init(&new_clients.connections, false, QUEUE_CONNECTIONS);
	sem_init(&suspect_clients.connections, false, QUEUE_CONNECTIONS);
}

static LoginRecord *
find_record(LoginRecord *table, const char *role, const char *address)
{
	for (LoginRecord *record = table; record < table + MAX_RECORDS && record->time_ms; record++)
	{
		if (strcmp(record->role, role) == 0 && strcmp(record->address, address) == 0)
			return record;
	}
	return NULL;
}

/* A new record replaces the earliest, so a flood of names does not lift a limit. */
static void
advance_record(LoginRecord *table, const char *role, const char *address, int step_ms)
{
	int64_t		now_ms = monotonic_ms();
	LoginRecord *record;

	pthread_mutex_lock(&records_lock);
	if ((record = find_record(table, role, address)) == NULL)
	{
		record = table;
		for (int i = 1; i < MAX_RECORDS; i++)
			record = table[i].time_ms < record->time_ms ? &table[i] : record;
		snprintf(record->role, sizeof(record->role), "%s", role);
		snprintf(record->address, sizeof(record->address), "%s", address);
		record->time_ms = 0;
	}
	if (record->time_ms < now_ms)
		record->time_ms = now_ms;
	if (record->time_ms <= now_ms + MAX_FAILURES * FAILURE_MS)
		record->time_ms += step_ms;
	pthread_mutex_unlock(&records_lock);
}

/* Returns 0 if there is no record. */
static int64_t
recorded_time(LoginRecord *table, const char *role, const char *address)
{
	LoginRecord *record;
	int64_t		time_ms;

	pthread_mutex_lock(&records_lock);
	record = find_record(table, role, address);
	time_ms = record ? record->time_ms : 0;
	pthread_mutex_unlock(&records_lock);
	return time_ms;
}

static bool
is_at_limit(const char *role, const char *address)
{
	return recorded_time(failures, role, address) - monotonic_ms() >
		(MAX_FAILURES - 1) * FAILURE_MS;
}

/* At the limit, accepting the right password would let the guessing go on. */
static bool
may_attempt(const Login *login, const char *address, Reply *reply)
{
	if (!is_at_limit(login->role, address))
		return true;
	reply_oauth_error(reply, 429, "invalid_client",
					  "too many failed logins for this role; try again in a minute");
	return false;
}

static bool
attempt_login(const Login *login, const char *address, Reply *reply)
{
	PGconn	   *conn = session_open(login, reply);

	if (conn)
	{
		PQfinish(conn);
		advance_record(successes, login->role, address, 0);
		return true;
	}
	if (reply->status == 401)
	{
		advance_record(failures, login->role, address, FAILURE_MS);
		advance_record(failures, "", address, FAILURE_MS);
	}
	return false;
}

bool
login_check(const Login *login, const char *address, Reply *reply)
{
	struct timespec deadline = {time(NULL) + options.statement_timeout + 1};
	LoginQueue *queue = is_at_limit("", address) ? &suspect_clients : &new_clients;
	bool		ok = false;

	if (!may_attempt(login, address, reply))
		return false;
	if (*address == '\0' || recorded_time(successes, login->role, address) != 0)
		queue = &known_clients;

	/* Waiting logins must leave HTTP connections for the clients with tokens. */
	if (queue->clients++ * 4 < options.max_clients &&
		sem_timedwait(&queue->connections, &deadline) == 0)
	{
		ok = may_attempt(login, address, reply) && attempt_login(login, address, reply);
		sem_post(&queue->connections);
	}
	else
		reply_unavailable(reply, "too many logins are in progress");
	queue->clients--;
	return ok;
}
