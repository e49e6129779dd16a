/*
 * Checking that credentials which use cached contents can still read the table.
 *
 * A query on a remote table can often be answered from caches alone.  Without a
 * check, a role would keep reading the table after its key or its permission had
 * been revoked.
 *
 * Invariants:
 *
 * 1. Cache keys include StoreBackend.cache_scope, so credentials are served only
 *    what they have once fetched themselves.
 * 2. A store serves one table.  In each statement in which it uses a cache, its
 *    credentials read one file of each bucket: either one that is needed anyway, or
 *    one byte of the first cached file.  That file stands for the table, so the
 *    revocation of any other single object goes unnoticed.
 * 3. The check precedes the use of the cache, unless the store defers it.  The
 *    store's owner then calls cache_access_finish() before it returns anything.
 *
 * Local files need no check, because their cache keys come from a stat.
 */
#include <string.h>

#include "base/hash.h"
#include "io/cache_access.h"

#define MAX_PROOFS 1024

/*
 * The files that have recently proved access, as results of proof_of().  A statement
 * opens its table several times, each time with a new store, and this saves all
 * requests but the first.  A new entry replaces the oldest.
 */
static uint64_t proofs[MAX_PROOFS];
static size_t proof_count;

static uint64_t
proof_of(const StoreBackend *backend, const char *path)
{
	uint64_t	seed = hash_xxh64(backend->cache_scope, strlen(backend->cache_scope),
								  (uint64_t) backend->store->current_statement());

	return hash_xxh64(path, strlen(path), seed) | 1;
}

static bool
has_proof(uint64_t proof)
{
	for (size_t i = 0; i < MAX_PROOFS; i++)
	{
		if (proofs[i] == proof)
			return true;
	}
	return false;
}

static bool
needs_check(const StoreBackend *backend)
{
	const ObjectStore *store = backend->store;

	return backend->cache_scope != NULL && store->current_statement != NULL &&
		backend->checked_statement != store->current_statement();
}

void
cache_access_note_read(StoreBackend *backend, const char *path)
{
	uint64_t	proof;

	if (!needs_check(backend))
		return;
	proof = proof_of(backend, path);
	if (!has_proof(proof))
		proofs[proof_count++ % MAX_PROOFS] = proof;
	backend->checked_statement = backend->store->current_statement();
}

static bool
check_file(StoreBackend *backend, const char *path)
{
	LakeFileStatus status;

	if (!has_proof(proof_of(backend, path)) &&
		!backend->ops->stat(backend, backend->store->arena, path, &status))
		return false;
	cache_access_note_read(backend, path);
	return true;
}

bool
cache_access_check(StoreBackend *backend, const char *path)
{
	if (!needs_check(backend))
		return true;
	if (!backend->store->defers_checks)
		return check_file(backend, path);
	if (backend->deferred_path == NULL)
		backend->deferred_path = lake_strdup(backend->store->arena, path);
	return true;
}

void
cache_access_finish(ObjectStore *store)
{
	if (!store->defers_checks)
		return;
	for (StoreBackend *backend = store->backends; backend != NULL; backend = backend->next)
	{
		/*
		 * The file may be absent, since writers delete metadata that they
		 * have superseded.  Services tell that only to authorized clients.
		 */
		if (backend->deferred_path != NULL && needs_check(backend) &&
			!check_file(backend, backend->deferred_path))
			backend->checked_statement = store->current_statement();
	}
	store->defers_checks = false;
}
