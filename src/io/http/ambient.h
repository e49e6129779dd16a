/*
 * The environment variables, files and metadata services from which cloud SDKs take
 * the credentials of the machine that they run on.
 *
 * The caller must have checked that the user may act as this machine.  Files are read
 * without the path rules of stores, so no path may come from SQL.
 */
#ifndef LAKE_AMBIENT_H
#define LAKE_AMBIENT_H

#include "io/http/http_message.h"

/* Returns an environment variable, or fallback if it is unset or empty. */
extern const char *ambient_getenv(const char *name, const char *fallback);

/*
 * Returns the contents of a file in arena.  A missing optional file is empty.  Throws
 * AUTH if the file is unreadable or larger than 1 MB.
 */
extern char *ambient_read_file(LakeArena *arena, const char *path, bool is_optional);

/* Like ambient_read_file(), for a required file that holds one token on a line. */
extern const char *ambient_read_token(LakeArena *arena, const char *path);

/*
 * Returns the transport settings for a metadata service, given the usual ones.  Such a
 * service is local, so requests bypass proxies and give up early.
 */
extern HttpOptions ambient_http_options(const HttpOptions *usual);

#endif							/* LAKE_AMBIENT_H */
