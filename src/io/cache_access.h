/*
 * Checking that credentials which use cached contents can still read the table.
 */
#ifndef LAKE_CACHE_ACCESS_H
#define LAKE_CACHE_ACCESS_H

#include "io/store.h"

/* Records that the backend has just read the committed file at path from its service. */
extern void cache_access_note_read(StoreBackend *backend, const char *path);

/*
 * Must be called before cached contents of the file at path are used.  Throws if the
 * credentials are refused, and returns false if the check finds that the file is
 * absent.  At most the first call of a statement makes a request, and none does
 * while ObjectStore.defers_checks is set.
 */
extern bool cache_access_check(StoreBackend *backend, const char *path);

/*
 * Makes the check that ObjectStore.defers_checks has put off, if any, and clears
 * that flag.  Throws if the credentials are refused.
 */
extern void cache_access_finish(ObjectStore *store);

#endif							/* LAKE_CACHE_ACCESS_H */
