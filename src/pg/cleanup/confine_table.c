/*
 * Recording that a table may use only its own directories; see catalog/confinement.c.
 *
 * Borrowed directories are left out, since they can also hold files of other tables.
 */
#include "postgres.h"

#include "miscadmin.h"
#include "utils/acl.h"

#include "pg/catalog/confinement.h"
#include "pg/cleanup/confine_table.h"
#include "pg/cleanup/other_tables.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"
#include "table/cleanup.h"

static void
reject(const CleanupTable *table)
{
	ereport(ERROR,
			errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
			errmsg("permission denied to write %s through REST, because it uses directories that it does not own alone",
				   table->description),
			errhint("Connect as the server's owner, or copy the rows to a new table."));
}

/* FileVisitor: rejects a file that confinement would make unreadable. */
static void
check_file(void *arg, TableFileKind kind, const char *location, int64 size)
{
	const CleanupTable *table = arg;
	ObjectStore *store = table->catalog->store;
	LakeArena  *scratch = lake_arena_create(lake_current_arena(), "lake file path");

	if (kind != TABLE_FILE_METADATA)
	{
		if (cleanup_table_find(table, lake_store_canonical(store, scratch, location)) == NULL)
			reject(table);
		(void) lake_store_new_path(store, scratch, location);
	}
	lake_arena_destroy(scratch);
}

void
confine_table(const LakeRelation *relation, bool is_new)
{
	LakeArena  *arena = lake_current_arena();
	const TableDirectories *named;
	const char *current;
	CleanupTable *table;
	List	   *locations;

	if (relation->store->rules->is_confined || has_privs_of_role(GetUserId(), relation->server->owner))
		return;
	table = cleanup_table_of(relation);
	directories_ensure(table);
	if (other_tables_find(table, OVERLAP_OWNERS) != NULL)
		reject(table);

	/*
	 * Unlike canonical paths, the metadata's spellings stay valid if path_map
	 * changes.
	 */
	locations = list_copy(table->directories);
	named = table_directories(arena, relation->table);
	for (int i = 0; i < named->count; i++)
	{
		const char *location = location_normalize(arena, named->locations[i]);
		const char *path = cleanup_table_path(table, named->locations[i]);
		const char *owned = cleanup_table_find(table, path);

		if (owned == NULL)
			reject(table);

		/* Through a link, another name could later mean another table. */
		if (strcmp(path, owned) == 0 && strcmp(location, owned) != 0 &&
			strcmp(location_name(location), location_name(owned)) == 0)
			locations = lappend(locations, (void *) location);
	}
	current = location_parent(arena, relation->table->metadata_location);
	directories_confine(table, confinement_key(current), locations);
	if (strcmp(confinement_key(current), confinement_key(named->metadata)) != 0)
		directories_confine(table, confinement_key(named->metadata), locations);
	confinement_apply(relation->store, current);
	if (!is_new)
		(void) table_visit_files(arena, relation->store, relation->table, VISIT_LIVE, check_file, table);
}
