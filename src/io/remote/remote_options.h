/*
 * The configuration of object stores that are reached over HTTP.
 */
#ifndef LAKE_REMOTE_OPTIONS_H
#define LAKE_REMOTE_OPTIONS_H

#include "base/property_map.h"
#include "io/http/http_message.h"

/*
 * Access that a catalog delegates for its tables, through vended credentials
 * or remote signing.  Implementations embed this as their first member.
 *
 * The callbacks may make requests and throw, and can run within
 * http_run_guarded(), but never in an arena's cleanup callback.  path is an
 * object or a listing prefix, as in "s3://bucket/key".
 */
typedef struct RemoteDelegate RemoteDelegate;
struct RemoteDelegate
{
	/* Identifies the catalog and the credentials for it; part of cache keys. */
	const char *identity;

	/*
	 * Return the complete properties for a path, or NULL to use base.  They
	 * may be allocated in arena.  This is called for every attempt, so it is
	 * the place to renew credentials that are about to expire.
	 */
	const Properties *(*properties) (RemoteDelegate *delegate, LakeArena *arena,
									 const Properties *base, const char *path);

	/*
	 * The store has rejected the current credentials for a path.  Return true
	 * if the next call of properties may return new ones.
	 */
	bool		(*invalidate) (RemoteDelegate *delegate, const char *path);

	/*
	 * Optional: sign a request by changing its URL and headers, in arena.
	 * Return false if the path does not use remote signing.  region is the
	 * bucket's, or NULL if the service has none.
	 */
	bool		(*sign) (RemoteDelegate *delegate, LakeArena *arena,
						 const char *path, const char *region, HttpRequest *request);
};

/*
 * What StoreScheme.options points to.  All schemes can share one instance.  It
 * must outlive the store, and is not read before a remote location is resolved.
 */
typedef struct RemoteOptions
{
	const Properties *properties;	/* http.* are only ever taken from here */
	RemoteDelegate *delegate;	/* or NULL */
} RemoteOptions;

#endif							/* LAKE_REMOTE_OPTIONS_H */
