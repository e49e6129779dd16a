/*
 * Logging in to PostgreSQL as a client's role, and running its requests.
 */
#ifndef LAKE_DATABASE_SESSION_H
#define LAKE_DATABASE_SESSION_H

#include <stdint.h>

#include "gateway/reply.h"

/* Both strings are nonempty and padded with zero bytes. */
typedef struct Login
{
	char		role[64];
	char		password[1024];
} Login;

/* Returns the time in milliseconds, on a clock that never jumps. */
extern int64_t monotonic_ms(void);

/* Returns a new connection, or NULL with an error in *reply, which is 401 for a bad login. */
extern PGconn *session_open(const Login *login, Reply *reply);

/* Runs a request as one transaction, exactly once.  "body" has "length" bytes, or is NULL. */
extern void session_run(PGconn *conn, const char *method, const char *target,
						const char *body, size_t length, Reply *reply);

/* Returns whether requests with an HTTP method change nothing. */
extern bool method_is_safe(const char *method);

/* Returns whether the server accepts connections.  The answer may be a second old. */
extern bool database_is_ready(void);

#endif							/* LAKE_DATABASE_SESSION_H */
