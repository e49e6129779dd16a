/*
 * Restricting the stores of a managed table to its own directories.
 *
 * Whoever can write a table's files can make its metadata name any path, which we would read or
 * write with the server's credentials.  So a store that opens such a table loses access to all
 * other paths.  That also covers the caches, whose keys are resolved paths.
 *
 * cleanup/confine_table.c records the paths under the directory of the metadata file, as the
 * catalog spells it.  That is the same after the table has been renamed, mapped again, or dropped
 * and recovered.  A managed table also gets the directories that are recorded under its name, so it
 * is confined even if an earlier release has created it.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "catalog/pg_authid.h"
#include "foreign/foreign.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "io/http/url.h"
#include "pg/catalog/confinement.h"
#include "pg/util/compat.h"
#include "pg/util/extension_objects.h"
#include "pg/util/list_buckets.h"
#include "pg/util/runtime_pg.h"

/* Attribute numbers in lake.table_directories */
enum
{
	ANUM_SERVER = 1, ANUM_NAMESPACE, ANUM_TABLE, ANUM_DIRECTORY, ANUM_KIND, ANUM_MANIFEST_LIST = 8
};

typedef struct Confinement
{
	dlist_node	node;
	ObjectStore *store;
	Oid			server;
	Oid			owner;			/* of the server */
	TableIdent	managed;		/* name is NULL unless the table is managed */
	const char *directory;		/* of the metadata that it has opened, or "" */
	int			recorded;		/* the length of that directory's record */
} Confinement;

/* All Confinements, by directory */
static ListBuckets stores;

/* ---- the record ---- */

/* The key is ASCII, since a location need not be valid in the database's encoding. */
const char *
confinement_key(const char *directory)
{
	LakeArena  *arena = lake_current_arena();

	return url_encode_path(arena, location_normalize(arena, directory));
}

/* Returns a column that is not null, in UTF-8. */
static const char *
get_text(Relation rel, HeapTuple tuple, AttrNumber attnum)
{
	bool		is_null;

	return name_to_lake(TextDatumGetCString(heap_getattr(tuple, attnum, rel->rd_att, &is_null)));
}

/* Appends a row's ConfinedPath.  Metadata alone can make a directory borrowed. */
static List *
append_path(List *paths, Relation rel, HeapTuple tuple)
{
	const char *kind = get_text(rel, tuple, ANUM_KIND);
	ConfinedPath path = {get_text(rel, tuple, ANUM_DIRECTORY), PATH_WRITE};

	if (strcmp(kind, "borrowed") == 0 || strcmp(kind, "read") == 0)
		return paths;
	if (strcmp(kind, "imported") == 0)
		path.access = PATH_READ;
	if (!heap_attisnull(tuple, ANUM_MANIFEST_LIST, rel->rd_att))
		path.manifest_list = get_text(rel, tuple, ANUM_MANIFEST_LIST);
	return lappend_copy(paths, path);
}

/*
 * Returns the ConfinedPaths that a server has recorded under a name, or if there are none, those
 * of servers that "owner" trusts, unless that is InvalidOid.  The database's owner can insert any
 * row for a server of its own.
 */
static List *
find_paths(Oid server_oid, Oid owner, const char *name_space, const char *name)
{
	Relation	rel = private_table_open("table_directories", AccessShareLock);
	Oid			index = get_relname_relid("table_directories_name", RelationGetNamespace(rel));
	List	   *own = NIL;
	List	   *others = NIL;
	ScanKeyData keys[2];
	SysScanDesc scan;
	HeapTuple	tuple;

	ScanKeyInit(&keys[0], ANUM_NAMESPACE, BTEqualStrategyNumber, F_TEXTEQ,
				CStringGetTextDatum(name_from_lake(name_space)));
	ScanKeyInit(&keys[1], ANUM_TABLE, BTEqualStrategyNumber, F_TEXTEQ,
				CStringGetTextDatum(name_from_lake(name)));

	/* TOAST needs an MVCC snapshot, which maintenance does not have. */
	PushActiveSnapshot(GetCatalogSnapshot(RelationRelationId));
	scan = systable_beginscan(rel, index, true, SnapshotSelf, lengthof(keys), keys);
	while ((tuple = systable_getnext(scan)) != NULL)
	{
		bool		is_null;
		Name		server = DatumGetName(heap_getattr(tuple, ANUM_SERVER, rel->rd_att, &is_null));
		Oid			oid = get_foreign_server_oid(NameStr(*server), true);

		if (oid == server_oid)
			own = append_path(own, rel, tuple);
		else if (OidIsValid(oid) && OidIsValid(owner) &&
				 (has_privs_of_role(GetForeignServer(oid)->owner, owner) ||
				  has_privs_of_role(GetForeignServer(oid)->owner, ROLE_PG_WRITE_SERVER_FILES)))
			others = append_path(others, rel, tuple);
	}
	systable_endscan(scan);
	PopActiveSnapshot();
	table_close(rel, AccessShareLock);
	return own != NIL ? own : others;
}

static List *
find_record(Oid server, Oid owner, const char *directory)
{
	return find_paths(server, owner, CONFINEMENT_NAMESPACE, confinement_key(directory));
}

List *
confinement_record(const LakeServerOptions *server, const char *directory)
{
	return find_record(server->oid, server->owner, directory);
}

static bool
has_directory(const List *paths, const char *location)
{
	foreach_ptr(const ConfinedPath, path, paths)
	{
		if (path->access == PATH_WRITE && strcmp(path->location, location) == 0)
			return true;
	}
	return false;
}

/*
 * Having written the new file proves nothing.  A URI can lead to the table's own directory
 * when it is percent-decoded, and still have the key of another table.
 */
void
confinement_check_move(const LakeServerOptions *server, const char *from, const char *to)
{
	List	   *before;
	List	   *after;
	bool		is_within;

	from = location_parent(lake_current_arena(), from);
	to = location_parent(lake_current_arena(), to);
	if (strcmp(from, to) == 0 || (before = confinement_record(server, from)) == NIL)
		return;
	after = confinement_record(server, to);
	is_within = after != NIL;
	foreach_ptr(const ConfinedPath, path, after)
		is_within &= path->access == PATH_READ || has_directory(before, path->location);
	if (!is_within)
		ereport(ERROR,
				errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				errmsg("cannot move the metadata of a table that is confined to its directories"),
				errhint("The server's owner can move it with lake.set_properties()."));
}

/* ---- stores ---- */

static char *
map_location(const ObjectStore *store, const char *location)
{
	LakeArena  *arena = lake_current_arena();

	return location_normalize(arena, path_rules_map(arena, store->rules, location));
}

const char *
confinement_resolve(ObjectStore *store, const char *location)
{
	LakeArena  *arena = lake_current_arena();

	return lake_store_trusted_path(store, arena,
								   map_location(store, location_normalize(arena, location)));
}

/* No links are followed where the table's writers, or the suppliers of imports, can create them. */
static PathLimit *
make_limit(ObjectStore *store, const List *paths)
{
	PathLimit  *limit = path_limit_create(store->arena);

	foreach_ptr(const ConfinedPath, entry, paths)
	{
		if (entry->manifest_list != NULL)
			path_limit_share(limit, map_location(store, entry->location), entry->manifest_list);
		else
			path_limit_add(limit, map_location(store, entry->location), entry->access);
	}
	foreach_ptr(const ConfinedPath, entry, paths)
	{
		const char *path = map_location(store, entry->location);

		if (entry->access == PATH_WRITE && path[0] == '/' &&
			!path_limit_allows(limit, location_parent(lake_current_arena(), path), PATH_WRITE))
			path_limit_add(limit, confinement_resolve(store, entry->location), PATH_WRITE);
	}
	return limit;
}

/* Returns the paths of a managed table, given the record of its metadata directory. */
static List *
managed_paths(const Confinement *self, const char *directory, List *record)
{
	List	   *known = find_paths(self->server, InvalidOid, self->managed.name_space,
								   self->managed.name);
	ConfinedPath root = {directory, PATH_WRITE};
	bool		owns_directory = false;

	foreach_ptr(const ConfinedPath, path, known)
	{
		/* An external catalog can be made to point into another table. */
		if (path->access == PATH_WRITE && has_directory(record, path->location))
			return list_concat(known, record);
		owns_directory |= path->access == PATH_WRITE;
	}
	if (owns_directory)
		return known;

	/* After a restore of only the schema, the catalog is all that we have. */
	if (strcmp(location_name(directory), "metadata") == 0)
		root.location = location_parent(lake_current_arena(), directory);
	return record != NIL ? list_concat(known, record) : lappend_copy(known, root);
}

List *
confinement_paths(ObjectStore *store, const char *directory)
{
	const Confinement *self = store->confinement;
	List	   *record = find_record(self->server, self->owner, directory);

	return self->managed.name != NULL ? managed_paths(self, directory, record) : record;
}

static void
detach(void *confinement)
{
	dlist_delete(&((Confinement *) confinement)->node);
}

void
confinement_attach(ObjectStore *store, const LakeServerOptions *server,
				   const LakeTableOptions *table)
{
	Confinement *self = lake_alloc(store->arena, sizeof *self);

	*self = (Confinement) {.store = store, .server = server->oid, .owner = server->owner};
	self->directory = "";
	if (table != NULL && table->is_managed && options_path(table) == NULL)
	{
		self->managed.name_space = lake_strdup(store->arena, table->name_space);
		self->managed.name = lake_strdup(store->arena, table->table);
	}
	lake_defer(store->arena, detach, self);
	dlist_push_head(bucket_of_text(&stores, self->directory), &self->node);
	store->confinement = self;
}

static void
set_limit(Confinement *self, List *record)
{
	List	   *paths = record;

	if (self->managed.name != NULL)
		paths = managed_paths(self, self->directory, record);
	if (paths != NIL)
		self->store->limit = make_limit(self->store, paths);
	self->recorded = list_length(record);
}

void
confinement_apply(ObjectStore *store, const char *directory)
{
	Confinement *self = store->confinement;
	List	   *record;
	dlist_iter	iter;

	if (self == NULL)
		return;
	if (store->limit == NULL)
	{
		self->directory = lake_strdup(store->arena, directory);
		dlist_delete(&self->node);
		dlist_push_head(bucket_of_text(&stores, directory), &self->node);
	}
	record = find_record(self->server, self->owner, self->directory);
	if (store->limit == NULL)
		set_limit(self, record);
	if (record == NIL)
		return;

	/*
	 * The record may have grown, and a transaction passes new versions to its
	 * older stores, for example to check for conflicts.
	 */
	dlist_foreach(iter, bucket_of_text(&stores, self->directory))
	{
		Confinement *other = dlist_container(Confinement, node, iter.cur);

		if (other->recorded != list_length(record) && other->server == self->server &&
			strcmp(other->directory, self->directory) == 0)
			set_limit(other, record);
	}
}

/*
 * Returns the ConfinedPaths of the managed table at a canonical path, even if
 * it has been dropped.
 */
static List *
find_paths_at(const LakeServerOptions *server, const char *format, const char *path)
{
	Relation	rel = private_table_open("table_directories", AccessShareLock);
	Oid			index = get_relname_relid("table_directories_path", RelationGetNamespace(rel));
	List	   *paths = NIL;
	ScanKeyData key;
	SysScanDesc scan;
	HeapTuple	tuple;

	ScanKeyInit(&key, ANUM_DIRECTORY, BTEqualStrategyNumber, F_TEXTEQ,
				CStringGetTextDatum(name_from_lake(path)));
	PushActiveSnapshot(GetCatalogSnapshot(RelationRelationId));
	scan = systable_beginscan(rel, index, true, SnapshotSelf, 1, &key);
	while ((tuple = systable_getnext(scan)) != NULL)
	{
		const char *name_space = get_text(rel, tuple, ANUM_NAMESPACE);

		if (strcmp(name_space, format) == 0 ||
			strcmp(get_text(rel, tuple, ANUM_KIND), "confined") == 0)
			paths = list_concat(paths, find_paths(server->oid, server->owner, name_space,
												  get_text(rel, tuple, ANUM_TABLE)));
	}
	systable_endscan(scan);
	PopActiveSnapshot();
	table_close(rel, AccessShareLock);
	return paths;
}

/* confine_path_table() records a managed table, and thereby confines its other mappings too. */
void
confinement_apply_by_path(ObjectStore *store, const LakeServerOptions *server,
						  const LakeTableOptions *table)
{
	List	   *paths = find_paths(server->oid, server->owner, table->name_space, table->table);
	ConfinedPath root = {table->location, PATH_WRITE};

	/* The name is the location, which a mapping can spell differently. */
	if (paths == NIL)
	{
		const char *path = lake_store_canonical(store, lake_current_arena(), table->location);

		paths = find_paths_at(server, table->name_space, path);

		/* A new table has no row yet. */
		if (paths == NIL && table->is_managed)
			paths = lappend_copy(paths, (ConfinedPath) {path, PATH_WRITE});
	}
	if (table->is_managed || paths != NIL)
		store->limit = make_limit(store, lappend(paths, &root));
}
