/*
 * Checking passwords, with limits on concurrency and on failures.
 */
#ifndef LAKE_LOGIN_LIMIT_H
#define LAKE_LOGIN_LIMIT_H

#include "gateway/database_session.h"

/* Call before any thread starts. */
extern void login_init(void);

/*
 * Returns whether PostgreSQL accepts a login, or else sets *reply to 401, 429 or 503.
 * "address" is the client's, or empty if the client has shown a token of the same role.
 */
extern bool login_check(const Login *login, const char *address, Reply *reply);

#endif							/* LAKE_LOGIN_LIMIT_H */
