/*
 * Handing out database connections in order of arrival.
 *
 * A connection is reused only for the role and password that opened it, and only for a
 * limited time, so that a changed password or NOLOGIN takes effect.
 */
#include <openssl/crypto.h>
#include <poll.h>
#include <pthread.h>
#include <string.h>
#include <sys/queue.h>

#include "gateway/gateway_options.h"
#include "gateway/session_pool.h"

typedef struct PoolWaiter
{
	const Login *login;
	PoolSlot   *slot;			/* NULL until one is granted */
	pthread_cond_t granted;
	TAILQ_ENTRY (PoolWaiter) link;
} PoolWaiter;

/* Protects everything except conn and expires_ms of a busy slot. */
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static PoolSlot *slots;
static TAILQ_HEAD(, PoolWaiter) waiters = TAILQ_HEAD_INITIALIZER(waiters);

void
pool_init(void)
{
	slots = check_allocation(calloc((size_t) options.pool_size, sizeof(PoolSlot)));
}

static void
clear_slot(PoolSlot *slot)
{
	PQfinish(slot->conn);
	explicit_bzero(slot, sizeof(*slot));
}

/* Claims a connection of this login, or else an empty slot, or else the oldest idle one. */
static PoolSlot *
claim_slot(const Login *login)
{
	PoolSlot   *match = NULL;
	PoolSlot   *oldest = NULL;
	int			held = 0;

	for (PoolSlot *slot = slots; slot < slots + options.pool_size; slot++)
	{
		bool		same_role = strcmp(slot->login.role, login->role) == 0;

		if (slot->busy)
			held += same_role;
		else if (!match && same_role && CRYPTO_memcmp(&slot->login, login, sizeof(Login)) == 0)
			match = slot;
		else if (!oldest || slot->expires_ms < oldest->expires_ms)
			oldest = slot;
	}

	/* Leave a quarter of the pool to others, in case this role is blocked. */
	if (held >= options.pool_size - options.pool_size / 4)
		return NULL;
	if (!match && oldest)
	{
		match = oldest;
		clear_slot(match);
		match->login = *login;
	}
	if (match)
		match->busy = true;
	return match;
}

static PoolSlot *
await_slot(const Login *login)
{
	PoolWaiter	self = {login, NULL, PTHREAD_COND_INITIALIZER};
	struct timespec deadline;

	clock_gettime(CLOCK_REALTIME, &deadline);
	deadline.tv_sec += options.statement_timeout;

	/* This is fair: a slot stays idle only if no waiter can claim it. */
	pthread_mutex_lock(&lock);
	self.slot = claim_slot(login);
	TAILQ_INSERT_TAIL(&waiters, &self, link);
	while (!self.slot && pthread_cond_timedwait(&self.granted, &lock, &deadline) == 0)
		continue;
	TAILQ_REMOVE(&waiters, &self, link);
	pthread_mutex_unlock(&lock);
	pthread_cond_destroy(&self.granted);
	return self.slot;
}

PoolSlot *
pool_acquire(const Login *login, Reply *reply)
{
	PoolSlot   *slot = await_slot(login);
	struct pollfd input = {.events = POLLIN};

	if (slot == NULL)
	{
		reply_unavailable(reply, "timed out waiting for a database connection");
		return NULL;
	}

	/*
	 * Input on an idle connection means that the server has ended it. Finding
	 * that out after sending a commit would leave the outcome unknown.
	 */
	input.fd = PQsocket(slot->conn);
	if (slot->expires_ms <= monotonic_ms() || poll(&input, 1, 0) != 0)
	{
		PQfinish(slot->conn);
		slot->expires_ms = monotonic_ms() + options.connection_lifetime * 1000;
		slot->conn = session_open(login, reply);
	}
	if (slot->conn)
		return slot;
	pool_release(slot);
	return NULL;
}

void
pool_release(PoolSlot *slot)
{
	pthread_mutex_lock(&lock);
	slot->busy = false;
	if (PQtransactionStatus(slot->conn) != PQTRANS_IDLE)
		clear_slot(slot);
	for (PoolWaiter *waiter = TAILQ_FIRST(&waiters); waiter; waiter = TAILQ_NEXT(waiter, link))
	{
		if (!waiter->slot && (waiter->slot = claim_slot(waiter->login)) != NULL)
			pthread_cond_signal(&waiter->granted);
	}
	pthread_mutex_unlock(&lock);
}

void
pool_expire(int64_t now_ms)
{
	pthread_mutex_lock(&lock);
	for (PoolSlot *slot = slots; slot < slots + options.pool_size; slot++)
	{
		if (!slot->busy && slot->expires_ms <= now_ms)
			clear_slot(slot);
	}
	pthread_mutex_unlock(&lock);
}
