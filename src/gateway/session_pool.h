/*
 * A bounded set of database connections, shared by all roles.
 */
#ifndef LAKE_SESSION_POOL_H
#define LAKE_SESSION_POOL_H

#include "gateway/database_session.h"

/* Only "conn" is for the caller of pool_acquire(). */
typedef struct PoolSlot
{
	PGconn	   *conn;
	Login		login;
	int64_t		expires_ms;
	bool		busy;
} PoolSlot;

/* Allocates the pool, before any thread starts. */
extern void pool_init(void);

/*
 * Waits for a connection that logged in with this role and password no longer than
 * --connection-lifetime ago.  Returns NULL with an error in *reply on failure.
 */
extern PoolSlot *pool_acquire(const Login *login, Reply *reply);

/* Gives a slot back, whatever the state of its connection. */
extern void pool_release(PoolSlot *slot);

/* Closes the idle connections that will have expired at a time of monotonic_ms(). */
extern void pool_expire(int64_t now_ms);

#endif							/* LAKE_SESSION_POOL_H */
