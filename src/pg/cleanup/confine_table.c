/*
 * Recording and widening the paths that a table is confined to; see catalog/confinement.c.
 *
 * A "record" is the set of rows in lake.table_directories that list those paths, under the name of
 * the table's metadata directory.  Borrowed directories are left out, since they can also hold
 * files of other tables.
 *
 * A record is kept after its table has been dropped, because only files could show that the table
 * can no longer be recovered, and its writers can forge files.  A record therefore says nothing
 * about a later table in the same directory.  A new managed table gets a second record, under its
 * UUID, with the directories in which it was created.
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

/* Raises the error for a table that cannot be confined before a REST client's commit. */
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

/* Appends a writable ConfinedPath to a list. */
static List *
add_directory(List *paths, const char *location)
{
	ConfinedPath path = {
		.location = location_normalize(lake_current_arena(), location),
		.access = PATH_WRITE
	};

	return lappend_copy(paths, path);
}

/* Returns the directories in which the table may delete files, as writable ConfinedPaths. */
static List *
owned_directories(const CleanupTable *table)
{
	List	   *paths = NIL;

	foreach_ptr(const char, directory, table->directories)
		paths = add_directory(paths, directory);
	return paths;
}

/* Adds a path to a limit.  Returns false if that would allow nothing new. */
static bool
cover_path(PathLimit *limit, const ConfinedPath *path)
{
	const PathShare *share = path_limit_find_share(limit, path->location);
	bool		is_covered;

	if (share != NULL)
		is_covered = strings_equal(share->root, path->manifest_list);
	else
		is_covered = path_limit_allows(limit, path->location, path->access);
	if (is_covered)
		return false;
	if (path->manifest_list != NULL)
		path_limit_share(limit, path->location, path->manifest_list);
	else
		path_limit_add(limit, path->location, path->access);
	return true;
}

/* Adds ConfinedPaths to the record of a metadata directory, except those that it already covers. */
static void
record_paths(const LakeServerOptions *server, const char *directory, const List *paths)
{
	PathLimit  *covered = path_limit_create(lake_current_arena());
	DirectoryRow row = {
		.server = GetForeignServer(server->oid)->servername,
		.ident = {CONFINEMENT_NAMESPACE, confinement_key(directory)}
	};

	/* Omit the owner, so that the lookup ignores the rows of other servers. */
	LakeServerOptions own = {.oid = server->oid};

	foreach_ptr(const ConfinedPath, path, confinement_record(&own, directory))
		(void) cover_path(covered, path);
	foreach_ptr(const ConfinedPath, path, paths)
	{
		if (!cover_path(covered, path))
			continue;
		row.directory = path->location;
		row.manifest_list = path->manifest_list;
		row.kind = path->access == PATH_WRITE ? DIRECTORY_CONFINED : DIRECTORY_IMPORTED;
		directory_row_insert(&row);
	}
}

/*
 * Calls record_paths() and returns true if the metadata directory belongs to the table.  Under the
 * name of another table's directory, the rows would widen that table's record.
 */
static bool
record_if_own(const CleanupTable *table, const char *directory, const List *paths)
{
	if (cleanup_table_find(table, confinement_resolve(table->catalog->store, directory)) == NULL)
		return false;
	record_paths(table->server, directory, paths);
	return true;
}

static void
delete_record(const LakeServerOptions *server, const char *metadata_directory)
{
	TableIdent	ident = {CONFINEMENT_NAMESPACE, confinement_key(metadata_directory)};

	directories_rename(server, ident, NULL);
}

/*
 * Deletes the rows of confinement records that overlap a directory.  A record keeps the row that
 * contains its own metadata directory, since an empty record would confine nothing.
 */
void
confine_revoke(const LakeServerOptions *server, const char *directory)
{
	foreach_ptr(const DirectoryRow, row, directory_rows_overlapping(directory))
	{
		bool		has_own_metadata;

		if (row->kind != DIRECTORY_CONFINED || !row->is_visible ||
			get_foreign_server_oid(row->server, true) != server->oid)
			continue;
		has_own_metadata = path_is_below(row->ident.name, confinement_key(row->directory));
		if (!has_own_metadata)
			directory_row_delete(row);
	}
}

void
confine_new_table(CleanupTable *table, const LakeTable *version)
{
	const TableDirectories *named = table_directories(lake_current_arena(), version);
	List	   *paths = owned_directories(table);

	directories_rename(table->server, directory_ident(table->options), NULL);
	directories_record(table, DIRECTORY_OWNED);
	delete_record(table->server, named->metadata);
	foreach_ptr(const char, directory, table->directories)
		confine_revoke(table->server, directory);
	if (!table->options->is_managed)
		return;

	/*
	 * Add the locations as the metadata spells them.  Unlike canonical paths,
	 * they stay valid if path_map changes.
	 */
	paths = add_directory(paths, version->location);
	for (int i = 0; i < named->count; i++)
		paths = add_directory(paths, named->locations[i]);
	record_paths(table->server, named->metadata, paths);

	/*
	 * Record the table's origin, but only in a hosted catalog.  The others
	 * can reuse a directory in which a dropped table has left files.
	 */
	if (version->uuid != NULL && catalog_has(table->catalog, CATALOG_JOINS_TRANSACTION))
		record_paths(table->server, version->uuid, owned_directories(table));
}

bool
confine_is_origin(const CleanupTable *table, const char *directory)
{
	if (table->uuid == NULL)
		return false;
	foreach_ptr(const ConfinedPath, path, confinement_record(table->server, table->uuid))
	{
		if (strcmp(path->location, location_normalize(lake_current_arena(), directory)) == 0)
			return true;
	}
	return false;
}

void
confine_forget_origin(const CleanupTable *table)
{
	if (table->uuid != NULL && confine_is_origin(table, linitial(table->directories)))
		delete_record(table->server, table->uuid);
}

/* Is this a visible row of the given kind, which the table's server has recorded? */
static bool
is_row_of(const DirectoryRow *row, const CleanupTable *table, DirectoryKind kind)
{
	return row->is_visible && row->kind == kind &&
		get_foreign_server_oid(row->server, true) == table->server->oid;
}

/*
 * Returns the read-only ConfinedPaths of a new clone, given the paths of its source and the
 * manifest list of the cloned snapshot.  The source may be a clone too.
 */
static List *
share_paths(const LakeRelation *source, const List *paths, const char *manifest_list)
{
	bool		is_inherited = lake_store_find_share(source->store, lake_current_arena(),
													 manifest_list) != NULL;
	List	   *shared = NIL;

	foreach_ptr(const ConfinedPath, path, paths)
	{
		ConfinedPath copy = *path;
		const char *resolved = confinement_resolve(source->store, path->location);
		const PathLimit *limit = source->store->limit;
		bool		is_own = path->manifest_list == NULL;
		bool		is_imported;

		/*
		 * If the source has itself cloned this snapshot, the snapshot has no
		 * files in the source's own directories.
		 */
		if (is_inherited && is_own)
			continue;

		/* The source may have imported a directory that it also shares. */
		is_imported = !is_inherited && path_limit_allows(limit, resolved, PATH_READ) &&
			path_limit_find_share(limit, resolved) == NULL;
		if (is_own || is_imported)
			copy.manifest_list = manifest_list;
		copy.access = PATH_READ;
		shared = lappend_copy(shared, copy);
	}
	return shared;
}

void
confine_share(CleanupTable *table, const LakeRelation *source, const char *manifest_list)
{
	const char *directory = location_parent(lake_current_arena(), source->table->metadata_location);
	List	   *paths = confinement_paths(source->store, directory);
	const CleanupTable *original = cleanup_table_of(source);
	bool		is_confined = paths != NIL;

	if (!is_confined)
		paths = owned_directories(original);

	/*
	 * Add the source's location as it is spelled.  That of an unconfined
	 * table can lead through a link, which a share would otherwise reject.
	 */
	if (!is_confined &&
		cleanup_table_find(original, cleanup_table_path(original, source->table->location)) != NULL)
		paths = add_directory(paths, source->table->location);
	foreach_ptr(const DirectoryRow, row, directory_rows_named(directory_ident(source->options)))
	{
		if (!is_row_of(row, table, DIRECTORY_BORROWED))
			continue;
		directories_add_path(table, row->directory, DIRECTORY_BORROWED);
		if (!is_confined && has_privs_of_role(GetUserId(), table->server->owner))
			paths = add_directory(paths, row->directory);
	}
	record_paths(table->server, table->metadata_directory,
				 share_paths(source, paths, manifest_list));
}

void
confine_unshare(const CleanupTable *table)
{
	TableIdent	ident = {CONFINEMENT_NAMESPACE, confinement_key(table->metadata_directory)};

	foreach_ptr(const DirectoryRow, row, directory_rows_named(ident))
	{
		if (is_row_of(row, table, DIRECTORY_IMPORTED))
			directory_row_delete(row);
	}
}

void
confine_dropped_table(const CleanupTable *table)
{
	const char *directory = location_parent(lake_current_arena(),
											table->version->metadata_location);
	List	   *paths = NIL;

	foreach_ptr(const DirectoryRow, row, directory_rows_named(directory_ident(table->options)))
	{
		if (directory_is_owned(row) && is_row_of(row, table, row->kind))
			paths = add_directory(paths, row->directory);
		else if (is_row_of(row, table, DIRECTORY_IMPORTED))
			paths = lappend_copy(paths, (ConfinedPath) {row->directory, PATH_READ});
	}

	/* A single path is the table's own directory, so nothing has been added. */
	if (list_length(paths) > 1)
		(void) record_if_own(table, directory, paths);
}

void
confine_path_table(const CleanupTable *table)
{
	const char *location = table->options->location;
	const char *log = table->catalog->format->cleanup->metadata_subdirectory;

	if (!directories_are_claimed(table))
		confine_revoke(table->server, cleanup_table_path(table, location));
	directories_claim(table);
	record_paths(table->server, location_join(lake_current_arena(), location, log),
				 add_directory(NIL, cleanup_table_path(table, location)));
}

void
confine_client_table(const LakeRelation *relation)
{
	LakeArena  *arena = lake_current_arena();
	const TableDirectories *named;
	const char *current;
	CleanupTable *table;
	List	   *paths;

	if (relation->store->limit != NULL || has_privs_of_role(GetUserId(), relation->server->owner))
		return;
	table = cleanup_table_of(relation);
	directories_ensure(table);
	if (other_tables_find(table, OVERLAP_OWNERS) != NULL)
		reject(table);
	paths = owned_directories(table);
	named = table_directories(arena, relation->table);
	for (int i = 0; i < named->count; i++)
	{
		const char *location = named->locations[i];
		const char *owned = cleanup_table_find(table, cleanup_table_path(table, location));

		if (owned == NULL)
			reject(table);

		/*
		 * Add the location as it is spelled, unless it leads through a link,
		 * which could later point to another table.
		 */
		if (strcmp(confinement_resolve(relation->store, location), owned) == 0)
			paths = add_directory(paths, location);
	}
	current = location_parent(arena, relation->table->metadata_location);
	if (!record_if_own(table, current, paths) || !record_if_own(table, named->metadata, paths))
		reject(table);
	confinement_apply(relation->store, current);
	(void) table_visit_files(arena, relation->store, relation->table, VISIT_LIVE,
							 check_file, table);
}

/*
 * Raises 22023 if a location leads through an untrusted symbolic link.  Whoever has planted the
 * link would otherwise choose the path that a table gains.
 */
static void
reject_link(ObjectStore *store, const char *location)
{
	const char *path = confinement_resolve(store, location);

	if (strcmp(lake_store_real_path(store, lake_current_arena(), path), path) != 0)
		ereport(ERROR,
				errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				errmsg("cannot give a table access to \"%s\" through a symbolic link",
					   name_from_lake(location)),
				errhint("Check where the link leads, and specify that path."));
}

void
confine_registered_table(const CleanupTable *table, const char *location)
{
	const LakeServerOptions *server = table->server;
	ObjectStore *store = table->catalog->store;
	LakeArena  *arena = lake_current_arena();
	const char *directory = location_parent(arena, location);
	const char *target = lake_store_canonical(store, arena, location);
	const char *path = confinement_resolve(store, location);

	foreach_ptr(const DirectoryRow, row, directory_rows_overlapping(path))
	{
		if (row->kind != DIRECTORY_CONFINED || row->is_deleted)
			continue;
		if (!path_is_below(target, lake_store_real_path(store, arena, row->directory)))
			ereport(ERROR,
					errcode(ERRCODE_INVALID_PARAMETER_VALUE),
					errmsg("cannot register \"%s\", because it leads out of its table's directory",
						   name_from_lake(location)),
					errdetail("A writer of that table may have planted a symbolic link."));
		if (get_foreign_server_oid(row->server, true) == server->oid &&
			confinement_record(server, directory) == NIL)
			record_paths(server, directory, owned_directories(table));
	}
}

/* Makes a list of ConfinedPaths canonical in place, and returns it.  Rejects links. */
static List *
resolve_paths(ObjectStore *store, List *paths)
{
	foreach_ptr(ConfinedPath, path, paths)
	{
		reject_link(store, path->location);
		path->location = lake_store_canonical(store, lake_current_arena(), path->location);
	}
	return paths;
}

/*
 * Deletes the record of a directory that has no metadata files, before a table moves there.  The
 * table would otherwise inherit the paths of a dropped table, which confinement_check_move()
 * forbids.
 */
static void
delete_record_if_vacant(const LakeRelation *relation, const char *directory)
{
	if (confinement_record(relation->server, directory) != NIL &&
		format_list_metadata(relation->table->format, lake_current_arena(), relation->store,
							 directory).count == 0)
		delete_record(relation->server, directory);
}

void
confine_widen(const LakeRelation *relation, const char *metadata_directory,
			  List *(*choose) (const LakeRelation *relation, void *arg), void *arg)
{
	LakeArena  *arena = lake_current_arena();
	const LakeTable *version = relation->table;
	const char *current = location_parent(arena, version->metadata_location);
	ObjectStore *store = relation->store;
	const PathLimit *limit = store->limit;
	struct Confinement *confinement = store->confinement;
	List	   *volatile paths = NIL;
	bool		is_move = metadata_directory != NULL && strcmp(metadata_directory, current) != 0;

	/* A clone's hold names its directory, and would never end after a move. */
	if (is_move && table_property(arena, version, PROPERTY_CLONE_OF) != NULL)
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("cannot move the metadata of clone \"%s\"", relation->name),
				errhint("Copy its rows with CREATE TABLE AS."));
	if (limit == NULL || confinement == NULL ||
		!has_privs_of_role(GetUserId(), relation->server->owner))
	{
		(void) choose(relation, arg);
		return;
	}
	paths = confinement_paths(store, current);
	PG_TRY();
	{
		store->limit = NULL;
		store->confinement = NULL;
		paths = list_concat(paths, resolve_paths(store, choose(relation, arg)));
		if (metadata_directory != NULL)
			delete_record_if_vacant(relation, metadata_directory);
	}
	PG_FINALLY();
	{
		store->limit = limit;
		store->confinement = confinement;
	}
	PG_END_TRY();
	if (path_limit_allows(limit, confinement_resolve(store, current), PATH_WRITE))
		record_paths(relation->server, current, paths);
	if (metadata_directory != NULL)
		record_paths(relation->server, metadata_directory, paths);

	/*
	 * Also record the paths under the default metadata directory, to which
	 * resetting a property can take the metadata back.
	 */
	(void) record_if_own(cleanup_table_of(relation),
						 location_join(arena, version->location,
									   version->format->cleanup->metadata_subdirectory), paths);
	confinement_apply(store, current);
}
