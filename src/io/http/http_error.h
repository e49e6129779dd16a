/*
 * Classifying and describing failed HTTP requests.
 */
#ifndef LAKE_HTTP_ERROR_H
#define LAKE_HTTP_ERROR_H

#include "io/backend.h"
#include "io/http/http_message.h"

/* Is this a failure that any service may recover from? */
extern bool http_is_transient(const HttpResponse *response);

/*
 * Throws the error for a failed response, as in "could not read ...: HTTP
 * status 403: detail".  fmt gives the first part, and detail, which may be
 * NULL, is the service's explanation.  The code is CONNECTION without a
 * response, LIMIT for an oversized one, AUTH for 401 and 403, MISSING for 404,
 * and otherwise IO.
 */
[[noreturn]] extern void http_throw(const HttpResponse *response,
									const char *detail, const char *fmt,...)
			__attribute__((format(printf, 3, 4)));

/* Like http_throw(), but fills *error.  Never throws. */
extern void http_error_set(StoreError *error, const HttpResponse *response,
						   const char *detail, const char *fmt,...)
			__attribute__((format(printf, 4, 5)));

#endif							/* LAKE_HTTP_ERROR_H */
