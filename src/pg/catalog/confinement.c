/*
 * Restricting stores to the directories of a table that REST clients write.
 *
 * A commit validates the locations in a client's manifests, but the client can rewrite
 * them afterwards.  Therefore a store that opens the metadata of such a table loses access
 * to all other directories.  That also covers the caches, whose keys are resolved paths.
 *
 * The record is found by the directory of the metadata file, as the catalog spells it.
 * A client cannot change that, and it is the same after the table has been renamed,
 * mapped again, or dropped and recovered.  cleanup/confine_table.c writes the record.
 * It outlives the table, since a client can hide its files from cleanup and restore them.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/table.h"
#include "catalog/pg_authid.h"
#include "foreign/foreign.h"
#include "lib/ilist.h"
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
#include "pg/util/runtime_pg.h"

#define CONFINED_HINT "A table that REST clients write can use only its own directories."

/* Attribute numbers in lake.table_directories */
enum
{
	ANUM_SERVER = 1, ANUM_NAMESPACE, ANUM_TABLE, ANUM_DIRECTORY
};

typedef struct Confinement
{
	dlist_node	node;
	ObjectStore *store;
	Oid			owner;
	const char *key;			/* of the last version that it opened, or "" */
} Confinement;

static dlist_head stores = DLIST_STATIC_INIT(stores);

/* The key is ASCII, since a location need not be valid in the database's encoding. */
const char *
confinement_key(const char *directory)
{
	LakeArena  *arena = lake_current_arena();

	return url_encode_path(arena, location_normalize(arena, directory));
}

/*
 * Returns a list of locations for each server that has recorded some under a key.  All lists
 * apply, so that a server's former owner cannot have widened the record of another server.
 */
static List *
find_locations(Oid owner, const char *key)
{
	Relation	rel = extension_table_open("table_directories", AccessShareLock);
	Oid			index = get_relname_relid("table_directories_name", RelationGetNamespace(rel));
	List	   *servers = NIL;
	List	   *locations = NIL;
	ScanKeyData keys[2];
	SysScanDesc scan;
	HeapTuple	tuple;

	ScanKeyInit(&keys[0], ANUM_NAMESPACE, BTEqualStrategyNumber, F_TEXTEQ,
				CStringGetTextDatum(CONFINEMENT_NAMESPACE));
	ScanKeyInit(&keys[1], ANUM_TABLE, BTEqualStrategyNumber, F_TEXTEQ, CStringGetTextDatum(key));

	/* TOAST needs an MVCC snapshot, which maintenance does not have. */
	PushActiveSnapshot(GetCatalogSnapshot(RelationRelationId));
	scan = systable_beginscan(rel, index, true, SnapshotSelf, lengthof(keys), keys);
	while ((tuple = systable_getnext(scan)) != NULL)
	{
		bool		is_null;
		Datum		name = heap_getattr(tuple, ANUM_SERVER, rel->rd_att, &is_null);
		Datum		location = heap_getattr(tuple, ANUM_DIRECTORY, rel->rd_att, &is_null);
		ForeignServer *server = GetForeignServerByName(NameStr(*DatumGetName(name)), true);
		int			i = 0;

		/* The database's owner can insert any row for a server of its own. */
		if (server == NULL || !(has_privs_of_role(server->owner, owner) ||
								has_privs_of_role(server->owner, ROLE_PG_WRITE_SERVER_FILES)))
			continue;
		servers = list_append_unique_oid(servers, server->serverid);
		while (list_nth_oid(servers, i) != server->serverid)
			i++;
		if (i == list_length(locations))
			locations = lappend(locations, NIL);
		lfirst(list_nth_cell(locations, i)) =
			lappend(list_nth(locations, i), (void *) name_to_lake(TextDatumGetCString(location)));
	}
	systable_endscan(scan);
	PopActiveSnapshot();
	table_close(rel, AccessShareLock);
	return locations;
}

bool
confinement_exists(Oid owner, const char *directory)
{
	return find_locations(owner, confinement_key(directory)) != NIL;
}

static void
detach(void *confinement)
{
	dlist_delete(&((Confinement *) confinement)->node);
}

void
confinement_attach(ObjectStore *store, Oid owner)
{
	store->confinement = lake_alloc(store->arena, sizeof(Confinement));
	*store->confinement = (Confinement) {.store = store, .owner = owner, .key = ""};
	lake_defer(store->arena, detach, store->confinement);
	dlist_push_head(&stores, &store->confinement->node);
}

/* Links are followed only above each directory, where its writers cannot create them. */
static void
restrict_store(ObjectStore *store, List *locations)
{
	LakeArena  *arena = store->arena;
	LakePathRules *rules = lake_alloc(arena, sizeof *rules);

	*rules = (LakePathRules) {store->rules->map_count, store->rules->maps, .hint = CONFINED_HINT,
							  .is_confined = true};
	foreach_ptr(const char, location, locations)
	{
		const char *path = location_normalize(arena, path_rules_map(arena, rules, location));
		const char *parent = lake_store_real_path(store, arena, location_parent(arena, path));
		const char *real = path[0] == '/' ? location_join(arena, parent, location_name(path)) : path;

		if (!lake_store_allows(store, arena, real))
			continue;
		path_rules_allow(arena, rules, path);
		path_rules_allow(arena, rules, real);
	}
	store->rules = rules;
}

void
confinement_apply(ObjectStore *store, const char *directory)
{
	Confinement *own = store->confinement;
	List	   *locations;
	dlist_iter	iter;

	if (own == NULL || store->rules->is_confined)
		return;
	own->key = lake_strdup(store->arena, confinement_key(directory));
	locations = find_locations(own->owner, own->key);
	if (locations == NIL)
		return;

	/*
	 * A transaction that began before a client's first commit passes the new
	 * version to its older stores, for example to check for conflicts.
	 */
	dlist_foreach(iter, &stores)
	{
		Confinement *other = dlist_container(Confinement, node, iter.cur);

		if (other->store->rules->is_confined || strcmp(other->key, own->key) != 0)
			continue;
		foreach_ptr(List, of_server, locations)
			restrict_store(other->store, of_server);
	}
}

/* Does one of the lists from find_locations() have no location outside of limit? */
static bool
is_confined_within(List *lists, List *limit)
{
	foreach_ptr(List, locations, lists)
	{
		bool		is_within = true;

		foreach_ptr(const char, location, locations)
		{
			bool		is_found = false;

			foreach_ptr(const char, allowed, limit)
				is_found |= strcmp(location, allowed) == 0;
			is_within &= is_found;
		}
		if (is_within)
			return true;
	}
	return false;
}

/*
 * Having written the new file proves nothing.  A URI can lead to the table's own directory
 * when it is percent-decoded, and still have the key of another table.
 */
void
confinement_check_move(Oid owner, const char *from, const char *to)
{
	from = confinement_key(location_parent(lake_current_arena(), from));
	to = confinement_key(location_parent(lake_current_arena(), to));
	if (strcmp(from, to) == 0)
		return;
	foreach_ptr(List, of_server, find_locations(owner, from))
	{
		if (!is_confined_within(find_locations(owner, to), of_server))
			ereport(ERROR,
					errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
					errmsg("cannot move the metadata of a table that REST clients write"));
	}
}
