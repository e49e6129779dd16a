/*
 * Recording that a table may use only its own directories; see catalog/confinement.c.
 *
 * Borrowed directories are left out, since they can also hold files of other tables.
 */
#include "postgres.h"

#include "miscadmin.h"
#include "utils/acl.h"

#include "base/sort.h"
#include "pg/catalog/confinement.h"
#include "pg/cleanup/confine_table.h"
#include "pg/cleanup/other_tables.h"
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

/*
 * Like cleanup_table_path(), but follows only the links that no table's writer can redirect:
 * those that lead to an allowed directory, or to a namespace directly inside one.
 */
static const char *
stable_path(ObjectStore *store, const char *location)
{
	LakeArena  *arena = lake_current_arena();
	const LakePathRules *rules = store->rules;
	const char *mapped = path_rules_map(arena, rules, location_normalize(arena, location));
	const char *path = location_normalize(arena, mapped);
	const char *top = location_parent(arena, path);

	while (top[0] != '\0' && !names_contain(rules->allowed, rules->allowed_count, top) &&
		   !names_contain(rules->allowed, rules->allowed_count, location_parent(arena, top)))
		top = location_parent(arena, top);
	return psprintf("%s%s", lake_store_real_path(store, arena, top), path + strlen(top));
}

/* Under the name of another table's directory, the rows would widen that table's record. */
static void
confine_directory(const CleanupTable *table, const char *directory, List *locations)
{
	if (cleanup_table_find(table, stable_path(table->catalog->store, directory)) == NULL)
		reject(table);
	directories_confine(table, confinement_key(directory), locations);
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
		if (strcmp(location, owned) != 0 && strcmp(stable_path(relation->store, location), owned) == 0)
			locations = lappend(locations, (void *) location);
	}
	current = location_parent(arena, relation->table->metadata_location);
	confine_directory(table, current, locations);
	if (strcmp(confinement_key(current), confinement_key(named->metadata)) != 0)
		confine_directory(table, named->metadata, locations);
	confinement_apply(relation->store, current);
	if (!is_new)
		(void) table_visit_files(arena, relation->store, relation->table, VISIT_LIVE, check_file, table);
}
