/*
 * Credential vending, which gives a client the access to S3 that its role has to a table.
 *
 * The directories are those that the table owns, whatever its metadata file names.  Those that
 * lake.add_files() has imported are left out, since they can hold files of other tables.
 */
#include "postgres.h"

#include "access/xact.h"
#include "miscadmin.h"
#include "utils/acl.h"
#include "utils/lsyscache.h"

#include "base/json_writer.h"
#include "iceberg/update/table_copy.h"
#include "io/http/url.h"
#include "io/s3/s3_probe.h"
#include "io/s3/s3_vending.h"
#include "pg/catalog/catalog_identity.h"
#include "pg/cleanup/holds.h"
#include "pg/cleanup/other_tables.h"
#include "pg/config/connection_option.h"
#include "pg/relation/managed_record.h"
#include "pg/rest_server/rest_privileges.h"
#include "pg/rest_server/rest_vending.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"
#include "runtime/array.h"

/* See hosted_default_location() and derive_location(). */
#define MIN_SUFFIX_DIGITS 16

typedef LAKE_ARRAY(S3Grant)
S3Grants;

/* ---- directories ---- */

static bool
has_random_suffix(const char *directory)
{
	const char *dash = strrchr(directory, '-');
	size_t		digits = dash == NULL ? 0 : strspn(dash + 1, "0123456789abcdef");

	return digits >= MIN_SUFFIX_DIGITS && dash[1 + digits] == '\0';
}

/*
 * A directory that a user has named can receive files that we do not know of.  JDBC clients, for
 * example, create tables below <warehouse>/<namespace>.  Nobody picks a random name by accident.
 */
static void
check_private(const CleanupTable *table, const char *directory)
{
	foreach_ptr(const char, root, table->directories)
	{
		if (has_random_suffix(root) && path_is_below(directory, root))
			return;
	}
	ereport(ERROR,
			errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
			errmsg("cannot vend credentials for %s, because it has a custom location",
				   table->description),
			errhint("Copy its rows to a table without location, write.data.path or write.metadata.path."));
}

static void
grant_directories(S3Grants *grants, const CleanupTable *table, PathAccess access)
{
	size_t		before = grants->count;

	foreach_ptr(const char, directory, table->directories)
	{
		if (!location_has_scheme(directory, "s3") ||
			!lake_store_allows(table->catalog->store, grants->arena, directory))
			continue;
		check_private(table, directory);
		lake_array_append(grants, (S3Grant) {directory, access});
	}
	if (grants->count > before && other_tables_find(table, OVERLAP_OWNERS) != NULL)
		ereport(ERROR,
				errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				errmsg("cannot vend credentials for %s, because it shares a directory with another table",
					   table->description),
				errhint("Copy its rows to a new table."));
}

static void
explain_source(void *arg)
{
	if (geterrcode() == ERRCODE_INSUFFICIENT_PRIVILEGE)
		errhint("The credentials for a clone also reach the files of its source, so they require SELECT on both.");
}

/* Opens the table whose files a clone shares, as if the user had asked for it, or returns NULL. */
static const LakeRelation *
open_source(const LakeRelation *clone)
{
	const Hold *hold = iceberg_is_clone(clone->table) ? hold_of(clone->table) : NULL;
	ErrorContextCallback context = {error_context_stack, explain_source};
	const LakeRelation *source;
	RestName	name;
	Oid			relid;

	if (hold == NULL || hold->snapshot_id == -1)
		return NULL;
	relid = managed_find(clone->server_oid, hold->source_uuid);
	name = (RestName) {get_namespace_name(get_rel_namespace(relid)), get_rel_name(relid)};
	if (name.schema == NULL || name.table == NULL)
		ereport(ERROR,
				errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				errmsg("cannot vend credentials for clone \"%s\", because its source has been dropped or merged, or is not managed",
					   clone->name),
				errhint("Copy its rows to a new table."));
	error_context_stack = &context;
	source = rest_open_table(rest_find_table(name, false));
	error_context_stack = context.previous;
	if (source->relid != relid)
		lake_throw(LAKE_ERROR_CONFLICT, "the source of the clone was renamed concurrently");
	return source;
}

static void
grant_table(S3Grants *grants, const LakeRelation *relation, PathAccess access)
{
	size_t		before = grants->count;
	const LakeRelation *source;

	check_stack_depth();
	grant_directories(grants, cleanup_table_of(relation), access);
	if (grants->count > before && (source = open_source(relation)) != NULL)
		grant_table(grants, source, PATH_READ);
}

/* Returns what the current user's credentials may reach, which is nothing without vending. */
static S3Grants
find_grants(const LakeRelation *relation)
{
	S3Grants	grants = {.arena = lake_current_arena()};
	bool		writes;

	/*
	 * Other engines give several tables one directory, and rename them
	 * without telling us.
	 */
	if (!connection_vends(relation->server->all) || !managed_is_bound(relation->options))
		return grants;
	writes = !XactReadOnly && rest_may_write(relation->relid) &&
		rest_may_skip_triggers(relation->relid) && catalog_identity_may_write();
	grant_table(&grants, relation, writes ? PATH_WRITE : PATH_READ);
	return grants;
}

/* ---- responses ---- */

/* A client would take our failure to authenticate for its own. */
static void
blame_server(void *arg)
{
	if (ERRCODE_TO_CATEGORY(geterrcode()) == ERRCODE_INVALID_AUTHORIZATION_SPECIFICATION ||
		geterrcode() == ERRCODE_INSUFFICIENT_PRIVILEGE)
		errcode(ERRCODE_SYSTEM_ERROR);
	if (geterrcode() != ERRCODE_FEATURE_NOT_SUPPORTED && geterrcode() != ERRCODE_QUERY_CANCELED)
		errhint("The server could not get or verify temporary credentials from STS.  Its owner can call lake.check_server(), and check the options vend_role_arn and sts_endpoint and the user mapping.");
}

/* Outside the warehouse, as after a change of that option, another bucket policy may apply. */
static const char *
probe_location(const LakeServerOptions *server, const S3Grant *grant)
{
	const char *warehouse = server->warehouse == NULL ? NULL :
		location_normalize(lake_current_arena(), server->warehouse);

	return warehouse != NULL && path_is_below(grant->directory, warehouse) ?
		server->warehouse : grant->directory;
}

/* relid is InvalidOid for a staged table, whose credentials cannot be renewed. */
static const Properties *
vend(const LakeServerOptions *server, Oid relid, const S3Grants *grants)
{
	LakeArena  *arena = grants->arena;
	ErrorContextCallback context = {error_context_stack, blame_server};
	const Properties *properties = connection_properties(server->oid, server->owner);
	Properties *config;

	error_context_stack = &context;
	for (size_t i = 0; i < grants->count; i++)
		s3_probe_vending(arena, properties, probe_location(server, &grants->items[i]), false);
	config = s3_vend(arena, properties, rest_author(), grants->items, grants->count);
	error_context_stack = context.previous;
	if (OidIsValid(relid))
	{
		const char *schema = get_namespace_name(get_rel_namespace(relid));

		properties_set(config, "client.refresh-credentials-endpoint",
					   psprintf("v1/namespaces/%s/tables/%s/credentials",
								url_encode(arena, name_to_lake(schema)),
								url_encode(arena, name_to_lake(get_rel_name(relid)))));
	}
	return config;
}

static void
add_config(LakeJson *parent, const Properties *config)
{
	LakeJson   *object = json_add_object(parent, "config");

	for (int i = 0; i < config->count; i++)
		json_add_string(object, config->items[i].key, config->items[i].value);
}

/* Returns a LoadCredentialsResponse. */
static LakeJson *
list_credentials(const Properties *config, const S3Grant *grants, size_t count)
{
	LakeJson   *response = json_new_object(lake_current_arena());
	LakeJson   *list = json_add_array(response, "storage-credentials");

	for (size_t i = 0; i < count; i++)
	{
		LakeJson   *credential = json_push_object(list);

		json_add_string(credential, "prefix", psprintf("%s/", grants[i].directory));
		add_config(credential, config);
	}
	return response;
}

static const char *
table_result(const LakeServerOptions *server, Oid relid, const LakeTable *table, S3Grants grants)
{
	const Properties *config;
	LakeJson   *members;

	if (grants.count == 0)
		return rest_table_result(table, NULL);
	config = vend(server, relid, &grants);
	members = list_credentials(config, grants.items, grants.count);

	/* Trino reads only this older form. */
	add_config(members, config);
	return rest_table_result(table, members);
}

const char *
rest_load_result(const LakeRelation *relation)
{
	return table_result(relation->server, relation->relid, relation->table, find_grants(relation));
}

const char *
rest_staged_result(const CleanupTable *staged, const LakeTable *table)
{
	S3Grants	grants = {.arena = lake_current_arena()};

	if (connection_vends(staged->server->all))
	{
		catalog_identity_check_write();
		grant_directories(&grants, staged, PATH_WRITE);
	}
	return table_result(staged->server, InvalidOid, table, grants);
}

/* Iceberg's Java client accepts only one credential here, and uses it for all prefixes. */
const char *
rest_load_credentials(const RestRequest *request)
{
	const LakeRelation *relation = rest_open_table(rest_find_table(request->name, false));
	S3Grants	grants = find_grants(relation);

	if (grants.count == 0)
		return json_text(list_credentials(NULL, NULL, 0));
	return json_text(list_credentials(vend(relation->server, relation->relid, &grants),
									  grants.items, 1));
}
