/*
 * Checks that depend on where a table is stored and on whose credentials are
 * used for it.
 *
 * Through views, SECURITY DEFINER functions and SET ROLE, one transaction can
 * reach a lake table with several user mappings.  All of them must see the
 * same version, so they share pins and pending changes.  Those contain metadata
 * and rows, however.  Instead of tracking the origin of each, we notice when a
 * second set of credentials is used for a table.  From then on, each set has to
 * load the table once.  CatalogOps.attach keeps vended credentials apart.
 *
 * A remote catalog can show different tables under one name to different
 * tenants, who may be able to choose their tables' UUIDs.  Each set of
 * credentials must therefore also find, in its own table's history, every version
 * that the others have loaded.
 *
 * Loading a table proves nothing if a path map, endpoint or proxy lets the
 * server's owner supply the answer.  Servers with different owners can therefore
 * share a table only if they agree on those options.
 */
#include "postgres.h"

#include "catalog/pg_authid.h"
#include "foreign/foreign.h"
#include "miscadmin.h"
#include "utils/acl.h"
#include "utils/memutils.h"

#include "base/sort.h"
#include "base/text.h"
#include "io/file.h"
#include "io/http/digest.h"
#include "io/location.h"
#include "pg/catalog/catalog_error.h"
#include "pg/catalog/metadata_cache.h"
#include "pg/catalog/registry.h"
#include "pg/config/connection_option.h"
#include "pg/relation/access.h"
#include "pg/relation/managed_record.h"
#include "pg/util/runtime_pg.h"
#include "table/cleanup.h"

/* The use of one table with one set of credentials */
typedef struct TableAccess
{
	const char *key;			/* see LakeRelation.key */
	const char *digest;
	bool		is_shared;		/* have other credentials been used too? */
	const char *uuid;			/* of the table it loaded; NULL before that */
	const char *latest;			/* location of its last LoadedVersion, or NULL */
	int			checked;		/* number of versions that it has checked */
} TableAccess;

/* A version that a remote catalog has returned */
typedef struct LoadedVersion
{
	const TableAccess *loader;
	const char *location;
} LoadedVersion;

/* The use of one table through the servers of one owner */
typedef struct TableRoute
{
	const char *key;
	Oid			owner;
	const char *digest;			/* see digest_route(); "" for local files */
} TableRoute;

/* All TableAccess, LoadedVersion and TableRoute entries, in TopTransactionContext */
static List *accesses = NIL;
static List *versions = NIL;
static List *routes = NIL;

/* ---- privileges ---- */

/* The querying user needs only privileges on the foreign table. */
void
access_check_store(const LakeServerOptions *server, const ObjectStore *store)
{
	if (path_rules_have_local(store->rules) &&
		!has_privs_of_role(server->owner, ROLE_PG_READ_SERVER_FILES))
		ereport(ERROR,
				errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				errmsg("owner \"%s\" of server \"%s\" is not allowed to read files",
					   GetUserNameFromId(server->owner, false),
					   GetForeignServer(server->oid)->servername),
				errhint("Grant role \"%s\" to the server's owner.", "pg_read_server_files"));
	connection_check_mapping(server->oid, server->user, server->catalog);
}

/*
 * May the owner specify the table's metadata_location and path_map?
 * These options extend the allowed locations, and so apply the credentials of
 * whoever queries the table to any bucket.  The validator cannot make this
 * check, because it is not told the server.
 */
static bool
access_allows_table(const LakeServerOptions *server, const LakeTableOptions *table,
					Oid owner)
{
	LakePathRules rules = {0};

	if (table->metadata_location != NULL)
		path_rules_allow(lake_current_arena(), &rules, table->metadata_location);
	if (table->path_map != NULL)
		path_rules_add_map(lake_current_arena(), &rules, table->path_map);
	return !path_rules_have_remote(&rules) || has_privs_of_role(owner, server->owner);
}

/*
 * A role that creates a user mapping entrusts its credentials to the server's
 * locations, which then cannot be changed; see alter_server.c.
 */
const char *
access_diverting_option(const LakeServerOptions *server, const LakeTableOptions *table,
						Oid owner)
{
	if ((table->path_map == NULL && table->metadata_location == NULL) ||
		has_privs_of_role(owner, server->user) ||
		!connection_has_own_credentials(server->oid, server->user))
		return NULL;
	if (table->path_map != NULL)
		return "path_map";
	return registry_adds_bucket_location(server, table) ? "metadata_location" : NULL;
}

/* The allowed locations can hold more than the tables of the catalog. */
void
access_check_location(const LakeServerOptions *server, const LakeTableOptions *table,
					  Oid owner)
{
	if (table->location != NULL && !has_privs_of_role(owner, server->owner) &&
		!managed_is_bound(table))
		ereport(ERROR,
				errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				errmsg("role \"%s\" is not allowed to address tables by location",
					   GetUserNameFromId(owner, false)),
				errdetail("Option \"format\" requires the privileges of the server's owner."),
				errhint("Have the server's owner create the foreign table and grant privileges on it."));
}

void
access_check_table(const LakeServerOptions *server, const LakeTableOptions *table,
				   Oid owner)
{
	const char *option;

	if (!access_allows_table(server, table, owner))
		ereport(ERROR,
				errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				errmsg("role \"%s\" is not allowed to specify locations in an object store",
					   GetUserNameFromId(owner, false)),
				errdetail("Options \"metadata_location\" and \"path_map\" require the privileges of the server's owner."));

	option = access_diverting_option(server, table, owner);
	if (option != NULL)
		ereport(ERROR,
				errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				errmsg("cannot use the user mapping of role \"%s\" with the \"%s\" of another role's foreign table",
					   GetUserNameFromId(server->user, false), option),
				errdetail("The table's owner could divert reads and writes to another location."),
				table->path_map != NULL ? errhint("Set the option on the server instead.") :
				errhint("Add the table's directory to the server's allowed locations."));
}

/* The directory's own scheme is irrelevant, since path_map can change it. */
void
access_check_directory(const LakeServerOptions *server, const ObjectStore *store,
					   const char *kind, const char *name)
{
	if (path_rules_have_local(store->rules))
		options_check_write_role(kind, name);
	else if (!has_privs_of_role(GetUserId(), server->owner))
		ereport(ERROR,
				errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				errmsg("permission denied to set %s \"%s\"", kind, name),
				errdetail("Only roles with privileges of the server's owner may specify where files are written."));
}

void
access_check_properties(const LakeServerOptions *server, const ObjectStore *store,
						const TableFormat *format, int count, const KeyValue *pairs)
{
	format_require_writable(format);
	for (int i = 0; i < count; i++)
	{
		if (property_is_path(format, pairs[i].key))
			access_check_directory(server, store, "property", pairs[i].key);
	}
}

/* ---- several credentials in one transaction ---- */

static int
compare_entries(const void *a, const void *b)
{
	return strcmp(((const KeyValue *) a)->key, ((const KeyValue *) b)->key);
}

/* Hashes properties, whatever their order. */
static const char *
digest_properties(const Properties *properties)
{
	LakeArena  *arena = lake_current_arena();
	Properties *sorted = properties_copy(arena, properties);
	StringInfoData text;

	lake_sort(sorted->items, sorted->count, sizeof *sorted->items, compare_entries);
	initStringInfo(&text);
	for (int i = 0; i < sorted->count; i++)
		appendStringInfo(&text, "%s=%zu:%s", sorted->items[i].key,
						 strlen(sorted->items[i].value), sorted->items[i].value);
	return digest_to_hex(arena, digest_sha256(arena, text_as_bytes(text.data)));
}

/* Hashes the options that determine where a table's files are read from. */
static const char *
digest_route(const LakeServerOptions *server, const LakeTableOptions *table)
{
	Properties *route = properties_create(lake_current_arena());

	properties_set(route, "server path_map", server->path_map);
	properties_set(route, "table path_map", table->path_map);
	for (const ConnectionOption *option = connection_options; option->name != NULL; option++)
	{
		if (connection_option_is_destination(option))
			properties_set(route, option->name, options_find(server->all, option->name));
	}
	return digest_properties(route);
}

const char *
access_digest_destination(const LakeServerOptions *server)
{
	LakeServerOptions unmapped = *server;
	const LakeTableOptions table = {0};

	unmapped.path_map = NULL;
	return digest_route(&unmapped, &table);
}

static void
forget_entries(void *arg)
{
	accesses = versions = routes = NIL;
}

/* Switches to the memory context of the lists, and returns the previous one. */
static MemoryContext
switch_to_list_context(void)
{
	MemoryContext caller = MemoryContextSwitchTo(TopTransactionContext);

	if (accesses == NIL && routes == NIL)
	{
		MemoryContextCallback *callback = palloc0(sizeof *callback);

		callback->func = forget_entries;
		MemoryContextRegisterResetCallback(TopTransactionContext, callback);
	}
	return caller;
}

/* Records a route, unless it conflicts with that of another owner. */
static void
add_route(const char *key, Oid owner, const char *digest)
{
	MemoryContext caller;
	TableRoute *route;
	ListCell   *cell;

	foreach(cell, routes)
	{
		bool		is_equal;

		route = lfirst(cell);
		if (strcmp(route->key, key) != 0)
			continue;
		is_equal = strcmp(route->digest, digest) == 0;
		if (route->owner == owner && is_equal)
			return;
		if (route->owner != owner && !is_equal)
			ereport(ERROR,
					errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					errmsg("cannot access a lake table through servers with different owners in one transaction"),
					errdetail("The servers differ in their endpoints, path maps or kinds of storage."));
	}
	caller = switch_to_list_context();
	route = palloc(sizeof *route);
	*route = (TableRoute) {pstrdup(key), owner, pstrdup(digest)};
	routes = lappend(routes, route);
	MemoryContextSwitchTo(caller);
}

/* Finds or creates an entry.  Entries survive the rollback of a savepoint. */
static TableAccess *
get_access(const char *key, const char *digest)
{
	bool		is_shared = false;
	MemoryContext caller;
	TableAccess *entry;
	ListCell   *cell;

	foreach(cell, accesses)
	{
		entry = lfirst(cell);
		if (strcmp(entry->key, key) != 0)
			continue;
		if (strcmp(entry->digest, digest) == 0)
			return entry;
		entry->is_shared = is_shared = true;
	}
	caller = switch_to_list_context();
	entry = palloc(sizeof *entry);
	*entry = (TableAccess) {pstrdup(key), pstrdup(digest), is_shared};
	accesses = lappend(accesses, entry);
	MemoryContextSwitchTo(caller);
	return entry;
}

const char *
access_register(const char *key, const Catalog *catalog, const LakeServerOptions *server,
				const LakeTableOptions *table)
{
	bool		is_remote = catalog_has(catalog, CATALOG_NEEDS_NETWORK) ||
		path_rules_have_remote(catalog->store->rules);
	const char *digest;

	if (!catalog_has(catalog, CATALOG_NEEDS_NO_PIN))
		add_route(key, server->owner, is_remote ? digest_route(server, table) : "");
	if (!is_remote)
		return "";
	digest = digest_properties(registry_remote_options(catalog->store)->properties);
	(void) get_access(key, digest);
	return digest;
}

void
access_note_version(const char *key, const char *access, const char *location)
{
	TableAccess *entry = get_access(key, access);
	MemoryContext caller;
	LoadedVersion *version;

	if (entry->latest != NULL && strcmp(entry->latest, location) == 0)
		return;
	caller = switch_to_list_context();
	version = palloc(sizeof *version);
	*version = (LoadedVersion) {entry, pstrdup(location)};
	versions = lappend(versions, version);
	entry->latest = version->location;
	MemoryContextSwitchTo(caller);
}

/* Returns the next version of other credentials that entry must check, or NULL. */
static const char *
next_unchecked(TableAccess *entry)
{
	for (; entry->checked < list_length(versions); entry->checked++)
	{
		const LoadedVersion *version = list_nth(versions, entry->checked);

		if (version->loader != entry && strcmp(version->loader->key, entry->key) == 0)
			return version->location;
	}
	return NULL;
}

/*
 * Is location the table's current metadata file, or an earlier one?  A metadata
 * log can be forged, so this raises an error if an earlier file is unreadable.
 */
static bool
has_version(ObjectStore *store, const LakeTable *table, const char *location)
{
	LakeArena  *arena = lake_current_arena();
	const MetadataLogEntry *log;
	LakeFileStatus status;
	size_t		count = 0;

	if (strcmp(table->metadata_location, location) == 0)
		return true;

	/* The versions in a table's own log have names that sort in order. */
	if (table->format->cleanup->metadata_log == NULL)
		return strcmp(location, table->metadata_location) < 0 &&
			strcmp(location_parent(arena, location),
				   location_parent(arena, table->metadata_location)) == 0;
	log = table->format->cleanup->metadata_log(arena, table, &count);
	CHECK_FOR_INTERRUPTS();
	for (size_t i = 0; i < count; i++)
	{
		if (strcmp(log[i].file, location) == 0)
		{
			lake_file_stat(store, arena, location, "metadata file", &status);
			return true;
		}
	}
	return false;
}

/* Does table have all the versions that other credentials have loaded? */
static bool
has_loaded_versions(TableAccess *entry, ObjectStore *store, const LakeTable *table)
{
	for (const char *location; (location = next_unchecked(entry)) != NULL; entry->checked++)
	{
		if (!has_version(store, table, location))
			return false;
	}
	return true;
}

static const char *
uuid_of(const LakeTable *table)
{
	return table->uuid == NULL ? "" : table->uuid;
}

void
access_check_version(const char *key, const char *access, Catalog *catalog,
					 TableIdent ident, const LakeTable *version)
{
	TableAccess *entry;
	TableHandle handle;
	const LakeTable *own;

	/* Having read a committed metadata file is proof enough. */
	if (access[0] == '\0' ||
		(!catalog_has(catalog, CATALOG_NEEDS_NETWORK) && catalog->store->uncommitted == NULL &&
		 version->inline_metadata == NULL))
		return;
	entry = get_access(key, access);
	if (!entry->is_shared ||
		(entry->uuid != NULL && strcmp(entry->uuid, uuid_of(version)) == 0 &&
		 next_unchecked(entry) == NULL))
		return;
	if (!catalog->ops->load_table(catalog, lake_current_arena(), ident, NULL, &handle))
		catalog_throw_missing(catalog, ident);
	own = metadata_cache_open(catalog->store, &handle, CurrentMemoryContext);
	if (strcmp(uuid_of(own), uuid_of(version)) != 0 ||
		!has_loaded_versions(entry, catalog->store, own))
		ereport(ERROR,
				errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
				errmsg("lake table \"%s.%s\" is not the one that this transaction has already used",
					   name_from_lake(ident.name_space), name_from_lake(ident.name)),
				errdetail("The table was changed or replaced, or the catalog shows different tables to different user mappings."));
	entry->uuid = MemoryContextStrdup(TopTransactionContext, uuid_of(own));
}
