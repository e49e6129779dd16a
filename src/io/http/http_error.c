/*
 * Classifying and describing failed HTTP requests.
 */
#include <stdarg.h>
#include <stdio.h>

#include "io/http/http_error.h"

bool
http_is_transient(const HttpResponse *response)
{
	int			status = response->status;

	return response->failure_kind == HTTP_TRANSIENT || status == 408 ||
		status == 429 || status == 500 || (status >= 502 && status <= 504);
}

static LakeErrorCode
error_code_of(const HttpResponse *response)
{
	if (response->failure_kind == HTTP_TOO_LARGE)
		return LAKE_ERROR_LIMIT;
	if (response->failure_kind == HTTP_NO_MEMORY)
		return LAKE_ERROR_NO_MEMORY;
	if (response->status == 0)
		return LAKE_ERROR_CONNECTION;
	/* Iceberg's REST protocol uses 419 for an expired token. */
	if (response->status == 401 || response->status == 403 || response->status == 419)
		return LAKE_ERROR_AUTH;
	/* Catalogs also answer 500 for a single damaged table. */
	if (http_is_transient(response) && response->status != 500)
		return LAKE_ERROR_UNAVAILABLE;
	return response->status == 404 ? LAKE_ERROR_MISSING : LAKE_ERROR_IO;
}

static void
describe_failure(StoreError *error, const HttpResponse *response,
				 const char *detail, const char *fmt, va_list args)
{
	LakeErrorCode code = error_code_of(response);
	char		action[1400];

	vsnprintf(action, sizeof action, fmt, args);
	if (response->status == 0)
		store_error_set(error, code, "%s: %s", action, response->failure);
	else if (detail == NULL || detail[0] == '\0')
		store_error_set(error, code, "%s: HTTP status %d", action, response->status);
	else
		store_error_set(error, code, "%s: HTTP status %d: %.500s", action,
						response->status, detail);
	if (response->status / 100 == 3)
		error->hint = "Redirects are not followed. Check the address of the service.";
	else if (code == LAKE_ERROR_CONNECTION)
		error->hint =
			"Check that the service is reachable, and that its URL has the right scheme, host and port.";
	else if (code == LAKE_ERROR_UNAVAILABLE)
		error->hint = "The service is down or overloaded. Try again later.";
	else if (code == LAKE_ERROR_AUTH)
		error->hint =
			"Check the credentials in the user mapping, and the permissions that they have.";
}

void
http_error_set(StoreError *error, const HttpResponse *response,
			   const char *detail, const char *fmt,...)
{
	va_list		args;

	va_start(args, fmt);
	describe_failure(error, response, detail, fmt, args);
	va_end(args);
}

void
http_throw(const HttpResponse *response, const char *detail, const char *fmt,...)
{
	StoreError	error;
	va_list		args;

	va_start(args, fmt);
	describe_failure(&error, response, detail, fmt, args);
	va_end(args);
	store_error_throw(&error);
}
