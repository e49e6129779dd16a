/*
 * Checks for functions that access files which belong to no table.
 */
#include "postgres.h"

#include "miscadmin.h"
#include "utils/acl.h"

#include "base/bytes_map.h"
#include "base/text.h"
#include "pg/catalog/registry.h"
#include "pg/cleanup/other_tables.h"
#include "pg/functions/parquet/loose_files.h"
#include "pg/util/redaction.h"
#include "pg/util/runtime_pg.h"
#include "table/table_root.h"

typedef struct OwnerSearch
{
	ObjectStore *store;
	CleanupTable *probe;		/* stands for the caller */
	BytesMap	examined;		/* directories that have no owner */
} OwnerSearch;

void
loose_files_check_location(const LakeServerOptions *server, const char *location)
{
	LakePathRules rules = {0};

	if (!has_privs_of_role(GetUserId(), server->owner))
		aclcheck_error(ACLCHECK_NOT_OWNER, OBJECT_FOREIGN_SERVER,
					   GetForeignServer(server->oid)->servername);
	path_rules_allow(lake_current_arena(), &rules, location);
}

/* Does a canonical directory, or one of its ancestors, belong to a table? */
static bool
has_owner(OwnerSearch *search, const char *directory)
{
	LakeArena  *arena = lake_current_arena();

	if (bytes_map_find(&search->examined, text_as_bytes(directory)) != NULL)
		return false;
	search->probe->directories = list_make1((void *) directory);
	if (other_tables_find(search->probe, OVERLAP_ENCLOSING) != NULL)
		return true;
	for (; directory[0] != '\0'; directory = location_parent(arena, directory))
	{
		LakeBytes	key = text_as_bytes(directory);

		if (bytes_map_find(&search->examined, key) != NULL)
			break;
		if (lake_store_allows(search->store, arena, directory) &&
			table_root_candidate(arena, directory) == directory &&
			table_root_at(arena, search->store, directory, NULL, NULL) != NULL)
			return true;
		bytes_map_add(&search->examined, key, search);
	}
	return false;
}

void
loose_files_check_unowned(const LakeServerOptions *server, ObjectStore *store, FileList list)
{
	LakeArena  *arena = lake_current_arena();
	OwnerSearch search = {store,
	cleanup_table_make(server, NULL, registry_catalog(server, NULL, store), NULL)};

	bytes_map_init(&search.examined, arena);
	for (int i = 0; i < list.count; i++)
	{
		const char *location = list.files[i].location;

		CHECK_FOR_INTERRUPTS();

		/* For a symbolic link, check both the link and its target. */
		if (has_owner(&search, lake_store_canonical(store, arena,
													location_parent(arena, location))) ||
			has_owner(&search, location_parent(arena,
											   lake_store_canonical(store, arena, location))))
			ereport(ERROR,
					errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
					errmsg("file \"%s\" is in the directory of a lake table",
						   redact_paths(pstrdup(name_from_lake(location)))),
					errdetail("The maintenance of that table could delete the file."));
	}
}
