/*
 * Errors that storage backends return instead of throwing.
 */
#include <stdarg.h>
#include <stdio.h>

#include "io/backend.h"

void
store_error_set(StoreError *error, LakeErrorCode code, const char *fmt,...)
{
	va_list		args;

	error->code = code;
	error->hint = NULL;
	va_start(args, fmt);
	vsnprintf(error->message, sizeof error->message, fmt, args);
	va_end(args);
}

void
store_error_throw(const StoreError *error)
{
	if (error->hint != NULL)
		lake_throw_hint(error->code, error->hint, "%s", error->message);
	lake_throw(error->code, "%s", error->message);
}

void
store_throw_missing(const StoreBackend *backend, const char *what, const char *location)
{
	StoreError	error;

	store_error_set(&error, LAKE_ERROR_MISSING, "%s \"%s\" does not exist", what, location);
	error.hint = backend->missing_hint;
	store_error_throw(&error);
}
