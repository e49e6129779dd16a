/*
 * Checking that we reach the same storage as a catalog's server.
 *
 * Such a server sends us the metadata, so we can write to an empty table without
 * reading any file.  With a wrong endpoint, we would commit files that nobody
 * else can find.  The server's metadata file shows whether we agree, but some
 * catalogs write none, and some vend credentials that cannot read it.
 */
#include "postgres.h"

#include "miscadmin.h"

#include "io/file.h"
#include "io/http/http.h"
#include "io/store.h"
#include "pg/transaction/storage_check.h"
#include "pg/util/runtime_pg.h"
#include "table/format.h"

typedef struct FileProbe
{
	ObjectStore *store;
	const char *location;
	bool		exists;
} FileProbe;

static void
probe_file(LakeArena *arena, void *arg)
{
	FileProbe  *probe = arg;
	LakeFileStatus status;

	probe->exists = lake_file_find_status(probe->store, arena, probe->location, &status);
}

/* Returns false if the file exists, or if we cannot look for it. */
static bool
is_missing(ObjectStore *store, const char *location)
{
	FileProbe	probe = {store, location};
	StoreError	error;

	if (http_run_guarded(probe_file, &probe, 0, &error))
		return !probe.exists;
	CHECK_FOR_INTERRUPTS();

	/* A write would only wait for the same timeout again. */
	if (error.code == LAKE_ERROR_CONNECTION)
		store_error_throw(&error);
	return false;
}

void
storage_check_metadata(const LakeRelation *relation)
{
	const char *location = relation->table->metadata_location;
	const StoreBackend *backend;
	PathCandidates candidates;

	if (!is_missing(relation->store, location))
		return;
	backend = lake_store_resolve(relation->store, lake_current_arena(), location, &candidates);
	if (backend->missing_hint != NULL)
		store_throw_missing(backend, "metadata file", location);
	ereport(WARNING,
			errcode(ERRCODE_UNDEFINED_FILE),
			 errmsg("metadata file \"%s\" of foreign table \"%s\" does not exist",
					name_from_lake(location), relation->name),
			 errdetail("If the catalog has written this file, other engines will not find the files that are written here."),
			 errhint("Check that the server's endpoint and path_map lead to the storage that the catalog uses."));
}
