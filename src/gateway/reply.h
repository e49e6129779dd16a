/*
 * The answer to a request, and the errors of the Iceberg REST specification.
 */
#ifndef LAKE_REPLY_H
#define LAKE_REPLY_H

#include <libpq-fe.h>

/* Starts out zeroed.  Its owner frees the body. */
typedef struct Reply
{
	unsigned	status;
	char	   *body;			/* JSON, or NULL */
	char		note[256];		/* for the log, never for the client */
} Reply;

/*
 * Returns its argument, the result of an allocation, or exits if that is NULL.  Clients
 * then see an unknown outcome, which is always safe.
 */
extern void *check_allocation(void *memory);

/* Replaces the status and the body. */
extern void reply_printf(Reply *reply, unsigned status, const char *format,...)
			__attribute__((format(printf, 3, 4)));

/* Sets an IcebergErrorResponse. */
extern void reply_error(Reply *reply, unsigned status, const char *type, const char *message);

/* Sets an error of the token endpoint (RFC 6749, section 5.2).  The strings are not escaped. */
extern void reply_oauth_error(Reply *reply, unsigned status, const char *error,
							  const char *description);

/* Sets status 503.  Clients repeat such a request, so it must not have changed anything. */
extern void reply_unavailable(Reply *reply, const char *message);

/* Sets the error for a failed statement, according to its SQLSTATE. */
extern void reply_sql_error(Reply *reply, const PGresult *result, bool is_post);

#endif							/* LAKE_REPLY_H */
