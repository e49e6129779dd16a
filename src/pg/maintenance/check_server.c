/*
 * lake.check_server(), which reads from a server's catalog and storage, and explains failures.
 *
 * The steps call the interfaces that statements use, with the same privilege checks and
 * user mapping.  A failure is described by the message and hint of its error, so it
 * discloses nothing that such a statement would not.
 *
 * Catalogs list namespaces that one may not read and tables that cannot be loaded, and can
 * have any number of either.  So we examine a sample, and a step passes if it works once.
 */
#include "postgres.h"

#include "funcapi.h"
#include "miscadmin.h"
#include "utils/builtins.h"

#include "io/file.h"
#include "io/s3/s3_probe.h"
#include "pg/catalog/registry.h"
#include "pg/config/connection_option.h"
#include "pg/ddl/import.h"
#include "pg/functions/arguments.h"
#include "pg/functions/manage/catalog_functions.h"
#include "pg/relation/committed_version.h"
#include "pg/util/extension_objects.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/try.h"

PG_FUNCTION_INFO_V1(lakefdw_check_server);

#define MAX_NAMESPACES	8
#define MAX_TABLES		16

/* The outcome of a step.  It is all zero if the step was not tried. */
typedef struct StepResult
{
	enum
	{
		STEP_SKIPPED, STEP_OK, STEP_FAILED
	}			status;
	const char *detail;
	const char *remedy;			/* may be NULL */
} StepResult;

typedef struct ServerCheck
{
	const ForeignServer *server;
	Catalog    *catalog;		/* NULL if it could not be opened */
	const char *requested;		/* the argument "namespace", or NULL */
	List	   *namespaces;		/* their UTF-8 names */
	List	   *tables;			/* ImportTargets */

	/* what is being tried */
	const char *name_space;
	const ImportTarget *table;
	LakeRelation relation;
	FileListing listing;
	const char *data_file;

	StepResult	reach;
	StepResult	authenticate;
	StepResult	list;
	StepResult	load;
	StepResult	read;
	StepResult	vend;
} ServerCheck;

static StepResult
step_failure(const ErrorData *error)
{
	return (StepResult) {STEP_FAILED, error_text(error), error->hint};
}

static void
step_add_remedy(StepResult *result, const char *sentence)
{
	result->remedy = result->remedy == NULL ? sentence :
		psprintf("%s  %s", result->remedy, sentence);
}

/* Keeps the first failure of a step, unless it has succeeded. */
static void
note_failure(StepResult *result, const ErrorData *error)
{
	if (result->status == STEP_SKIPPED)
		*result = step_failure(error);
}

/* ---- listing ---- */

/* lake_try callback: adds namespaces below check->name_space. */
static void
list_namespaces(void *arg)
{
	ServerCheck *check = arg;
	size_t		count;
	const char **names = catalog_list_namespaces(check->catalog, lake_current_arena(),
												 check->name_space, &count);

	for (size_t i = 0; i < count && list_length(check->namespaces) < MAX_NAMESPACES; i++)
	{
		if (i == 0 || strcmp(names[i], names[i - 1]) != 0)
			check->namespaces = lappend(check->namespaces, (void *) names[i]);
	}
}

/* lake_try callback: adds the tables of check->name_space. */
static void
list_tables(void *arg)
{
	ServerCheck *check = arg;
	const char *name_space = name_from_lake(check->name_space);
	size_t		count;
	CatalogEntry *entries = import_list(check->catalog, name_space, &count);

	/* Neighboring names tend to be alike, so spread the sample. */
	for (size_t i = 0; i < count; i += (count + MAX_TABLES - 1) / MAX_TABLES)
	{
		ImportTarget *table = import_target(check->server, name_space, &entries[i]);

		if (table != NULL && !table->is_view)
			check->tables = lappend(check->tables, table);
	}
	check->list = (StepResult) {STEP_OK, psprintf("listed namespace \"%s\"", name_space)};
}

/* The prefix keeps the listing short, whatever the warehouse contains. */
static void
contact_warehouse(const ServerCheck *check)
{
	LakeServerOptions options;
	LakeListEntry *entries;
	size_t		count;

	options_get_server(check->server->serverid, &options);
	if (options.warehouse != NULL)
		(void) lake_store_list_matching(check->catalog->store, lake_current_arena(),
										options.warehouse, "lakefdw-check", NULL, &entries, &count);
}

/* lake_try callback: makes the first request. */
static void
contact_catalog(void *arg)
{
	ServerCheck *check = arg;
	Oid			server = check->server->serverid;

	check->catalog = registry_open_server(server, lake_server_store(server, GetUserId()));
	check->catalog->lists_sample = true;
	check->catalog->access_guard = lake_try_access;
	/* A catalog in this database answers even if the server is unusable. */
	if (catalog_has(check->catalog, CATALOG_JOINS_TRANSACTION))
		contact_warehouse(check);
	check->name_space = check->requested;
	if (check->requested == NULL)
		list_namespaces(check);
	else
	{
		list_tables(check);
		check->namespaces = list_make1((void *) check->requested);
	}
}

/* The first request is three steps in one.  Returns whether it succeeded. */
static bool
check_contact(ServerCheck *check)
{
	ErrorData  *error = lake_try(contact_catalog, check);
	bool		has_asked = check->catalog != NULL && check->catalog->store->counters.requests > 0;
	StepResult *failed = NULL;

	if (error == NULL || error->sqlerrcode == ERRCODE_UNDEFINED_SCHEMA ||
		(has_asked && error_is_denial(error)))
		failed = &check->list;
	else if (error->sqlerrcode == lake_error_sqlstate(LAKE_ERROR_AUTH))
		failed = &check->authenticate;
	else
		failed = &check->reach;
	if (failed == &check->list || (failed == &check->authenticate && has_asked))
		check->reach = (StepResult) {STEP_OK, name_from_lake(check->catalog->description)};
	if (failed == &check->list)
		check->authenticate = (StepResult) {STEP_OK, has_asked ? NULL : "needs no credentials"};
	if (error != NULL)
		*failed = step_failure(error);
	return error == NULL;
}

/* Lists the sampled namespaces.  One without tables may be the parent of others. */
static void
check_listing(ServerCheck *check)
{
	for (int i = 0; i < list_length(check->namespaces); i++)
	{
		int			known = list_length(check->tables);
		ErrorData  *error;

		check->name_space = list_nth(check->namespaces, i);
		error = lake_try(list_tables, check);
		if (error != NULL)
			note_failure(&check->list, error);
		if (error != NULL && error_concerns_server(error))
			break;
		if (list_length(check->tables) == known && list_length(check->namespaces) < MAX_NAMESPACES)
			(void) lake_try(list_namespaces, check);
	}
	if (check->namespaces == NIL)
		check->list = (StepResult) {STEP_OK, "found no tables"};
}

/* ---- reading ---- */

/* lake_try callback */
static void
load_table(void *arg)
{
	ServerCheck *check = arg;
	LakeRelation *relation = &check->relation;
	TableHandle handle;

	*relation = (LakeRelation) {.server_oid = check->server->serverid};
	relation->options = import_options(check->table);
	lake_relation_connect(relation, GetUserId(), InvalidOid);
	handle = committed_version_load(relation, NULL);
	lake_relation_move(relation, &handle);
	check->load = (StepResult) {STEP_OK, psprintf("loaded lake table \"%s.%s\"",
												  check->table->name_space, check->table->name)};
}

/* FileListing.visit: keeps the first file. */
static void
note_file(FileListing *listing, const FileEntry *entry, int32_t spec_id,
		  const LakePartitionSpec *type, const LakeValue *partition)
{
	ServerCheck *check = (ServerCheck *) ((char *) listing - offsetof(ServerCheck, listing));

	if (check->data_file == NULL)
		check->data_file = pnstrdup((const char *) entry->path.data, entry->path.len);
}

/* lake_try callback: reads from a data file of the loaded table, if it has any. */
static void
read_file(void *arg)
{
	ServerCheck *check = arg;
	LakeArena  *arena = lake_current_arena();
	const LakeRelation *relation = &check->relation;
	const LakeSnapshot *snapshot = relation->table->current_snapshot;
	char		magic[4];

	check->listing = (FileListing) {.wants_data = true, .visit = note_file};
	check->data_file = NULL;
	if (snapshot == NULL)
		return;
	do
		table_list_files(arena, relation->table, relation->store, snapshot, &check->listing);
	while (check->data_file == NULL && check->listing.position != NULL);
	if (check->data_file == NULL)
		return;
	lake_file_read(lake_file_open(relation->store, arena, check->data_file, "data file"),
				   0, sizeof magic, magic);
	check->read = (StepResult) {STEP_OK, psprintf("read a data file of lake table \"%s.%s\"",
												  check->table->name_space, check->table->name)};
}

/* Loads tables until a file of one has been read. */
static void
check_reading(ServerCheck *check)
{
	int			count = list_length(check->tables);

	for (int i = 0; i < count && check->read.status != STEP_OK;
		 i += (count + MAX_TABLES - 1) / MAX_TABLES)
	{
		ErrorData  *error;

		check->table = list_nth(check->tables, i);
		if ((error = lake_try(load_table, check)) != NULL)
			note_failure(&check->load, error);
		else if ((error = lake_try(read_file, check)) != NULL)
			note_failure(&check->read, error);
		if (error != NULL && error_concerns_server(error))
			break;
	}
	if (count == 0)
		check->load.detail = check->read.detail = "found no tables";
	else if (check->load.status == STEP_OK && check->read.status == STEP_SKIPPED)
		check->read.detail = "found no table with data files";
}

/* ---- vending ---- */

/* lake_try callback.  Whoever may map the tables of such a server has its owner's privileges. */
static void
probe_warehouse(void *arg)
{
	ServerCheck *check = arg;
	LakeServerOptions options;

	options_get_server(check->server->serverid, &options);
	if (options.warehouse == NULL || !location_has_scheme(options.warehouse, "s3"))
	{
		check->vend.detail = "the warehouse is not in S3";
		return;
	}
	s3_probe_vending(lake_current_arena(), connection_properties(options.oid, options.owner),
					 options.warehouse, true);
	check->vend = (StepResult) {STEP_OK, "vended credentials worked only in their directory"};
}

static StepResult
check_vending(ServerCheck *check)
{
	ErrorData  *error = check->reach.status == STEP_OK ? lake_try(probe_warehouse, check) : NULL;

	return error != NULL ? step_failure(error) : check->vend;
}

/* ---- the function ---- */

static void
add_step(FunctionCallInfo fcinfo, const char *step, StepResult result)
{
	static const char *const names[] = {
		[STEP_SKIPPED] = "skipped",[STEP_OK] = "ok",[STEP_FAILED] = "failed"
	};
	const char *texts[] = {step, names[result.status], result.detail, result.remedy};

	result_add_texts(fcinfo, texts);
}

/* Returns the server, after checking that the user may map its tables. */
static const ForeignServer *
get_server(const char *name)
{
	ForeignServer *server = get_lake_server(name);
	LakeServerOptions options;

	options_get_server(server->serverid, &options);
	server_check_may_map(server, &options, GetUserId());
	return server;
}

Datum
lakefdw_check_server(PG_FUNCTION_ARGS)
{
	ServerCheck check = {0};

	extension_check_version();
	arguments_require(fcinfo, 1);
	InitMaterializedSRF(fcinfo, 0);
	check.server = get_server(NameStr(*PG_GETARG_NAME(0)));
	if (!PG_ARGISNULL(1))
		check.requested = name_to_lake(text_to_cstring(PG_GETARG_TEXT_PP(1)));
	if (check_contact(&check) && check.requested == NULL)
		check_listing(&check);
	if (check.list.status == STEP_OK)
		check_reading(&check);
	else if (check.list.status == STEP_FAILED)
		step_add_remedy(&check.list, "The argument \"namespace\" selects the namespace to check.");
	add_step(fcinfo, "reach", check.reach);
	add_step(fcinfo, "authenticate", check.authenticate);
	add_step(fcinfo, "list", check.list);
	add_step(fcinfo, "load", check.load);
	add_step(fcinfo, "read", check.read);
	if (connection_vends(check.server->options))
		add_step(fcinfo, "vend", check_vending(&check));
	return (Datum) 0;
}
