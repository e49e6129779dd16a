/*
 * lake.export_parquet(), which writes the result of a query to a new file.
 *
 * As with COPY TO, the file is complete when the call returns, and a rollback
 * does not remove it.
 */
#include "postgres.h"

#include "catalog/pg_authid.h"
#include "fmgr.h"
#include "miscadmin.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/memutils.h"

#include "base/text.h"
#include "dataset/plain_writer.h"
#include "io/file.h"
#include "io/uncommitted_files.h"
#include "pg/config/guc.h"
#include "pg/datum/from_datum.h"
#include "pg/datum/typemap.h"
#include "pg/functions/arguments.h"
#include "pg/functions/manage/catalog_functions.h"
#include "pg/functions/parquet/loose_files.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/sql_text.h"
#include "types/batch.h"

PG_FUNCTION_INFO_V1(lakefdw_export_parquet);

/* Wide rows are written before they fill a batch. */
#define MAX_BATCH_BYTES (8 * 1024 * 1024)

typedef struct Export
{
	DestReceiver receiver;
	MemoryContext context;		/* owns everything */
	MemoryContext row_context;
	ObjectStore *store;
	const char *location;
	const char *placeholder;	/* path of our empty object, or NULL */
	OutputFile *output;
	LakeSchema	schema;
	DatumWriter **columns;
	LakeArena  *batch_arena;	/* owns rows */
	RowBuffer  *rows;
	PlainWriter *writer;
	uint64		row_count;
} Export;

/* ---- the file ---- */

static _Noreturn void
throw_exists(const Export *export)
{
	ereport(ERROR,
			errcode(ERRCODE_DUPLICATE_FILE),
			errmsg("file \"%s\" already exists", name_from_lake(export->location)));
}

/*
 * A local file gets its name from link(), which never replaces one.  An upload
 * would, so we first claim the name with a conditional put of an empty object.
 */
static void
begin_file(Export *export)
{
	LakeArena  *arena = lake_current_arena();
	ObjectStore *store = export->store;
	const char *path = lake_store_new_path(store, arena, export->location);
	LakeFileStatus status;

	if (lake_file_find_status(store, arena, export->location, &status))
		throw_exists(export);
	if (lake_store_is_remote(store, arena, export->location))
	{
		if (!uncommitted_commit(store, arena, export->location, text_as_bytes("")))
			throw_exists(export);
		export->placeholder = path;
	}
	export->output = lake_output_create(store, export->location);
}

static void
finish_file(Export *export)
{
	ObjectStore *store = export->store;
	LakeFileStatus status;

	plain_writer_write(export->writer, export->rows);
	plain_writer_finish(export->writer);

	/* Another program may have written the file while the query ran. */
	if (lake_file_find_status(store, lake_current_arena(), export->location, &status) &&
		(export->placeholder == NULL || status.size > 0))
	{
		export->placeholder = NULL;
		throw_exists(export);
	}
	lake_output_finish(export->output);
	uncommitted_sync(store, store->uncommitted);
}

/* ---- receiving rows ---- */

static void
add_column(Export *export, Form_pg_attribute attribute)
{
	const char *name = pstrdup(NameStr(attribute->attname));
	LakeSchema *schema = &export->schema;
	LakeField  *field = &schema->fields[schema->field_count];

	field->name = name_to_lake(name);
	if (lake_schema_find_name(schema, field->name) != NULL)
		ereport(ERROR,
				errcode(ERRCODE_DUPLICATE_COLUMN),
				errmsg("column \"%s\" specified more than once", name));
	field->type = typemap_lake_type(lake_current_arena(), attribute->atttypid,
									attribute->atttypmod, 0, name);
	export->columns[schema->field_count++] =
		datum_writer_create(field->type, false, attribute->atttypid, attribute->atttypmod, name);
}

static void
receiver_startup(DestReceiver *self, int operation, TupleDesc desc)
{
	Export	   *export = (Export *) self;
	MemoryContext caller = MemoryContextSwitchTo(export->context);

	if (desc->natts == 0)
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("cannot export a query that returns no columns"));
	export->schema.fields = palloc0(desc->natts * sizeof(LakeField));
	export->columns = palloc(desc->natts * sizeof(DatumWriter *));
	for (int i = 0; i < desc->natts; i++)
		add_column(export, TupleDescAttr(desc, i));
	begin_file(export);
	export->writer = plain_writer_create(lake_current_arena(), export->output, &export->schema,
										 (Size) lake_write_memory_kb * 1024 / 2);
	export->batch_arena = lake_arena_create(lake_current_arena(), "lake export batch");
	export->rows = row_buffer_create(export->batch_arena, &export->schema);
	export->row_context = AllocSetContextCreate(export->context, "lake export row",
												ALLOCSET_DEFAULT_SIZES);
	MemoryContextSwitchTo(caller);
}

static bool
receive_row(TupleTableSlot *slot, DestReceiver *self)
{
	Export	   *export = (Export *) self;
	RowBuffer  *rows = export->rows;
	MemoryContext caller;

	slot_getallattrs(slot);
	caller = MemoryContextSwitchTo(export->row_context);
	for (int i = 0; i < export->schema.field_count; i++)
		datum_writer_put(export->columns[i], slot->tts_values[i], slot->tts_isnull[i],
						 row_buffer_column(rows, i));
	row_buffer_end_row(rows);
	MemoryContextSwitchTo(caller);
	MemoryContextReset(export->row_context);
	if (row_buffer_count(rows) == BATCH_MAX_ROWS || row_buffer_size(rows) > MAX_BATCH_BYTES)
	{
		plain_writer_write(export->writer, rows);
		lake_arena_reset(export->batch_arena);
		export->rows = row_buffer_create(export->batch_arena, &export->schema);
	}
	return true;
}

static void
receiver_noop(DestReceiver *self)
{
}

/* ---- the function ---- */

/* Throws DENIED for a location that is not allowed. */
static bool
is_directory(ObjectStore *store, const char *location)
{
	LakeArena  *arena = lake_current_arena();
	const char *path = lake_store_new_path(store, arena, location);
	LakeListEntry *entries;
	size_t		count;

	return location_name(location)[0] == '\0' ||
		lake_store_list_path(store, arena, path, &entries, &count);
}

/* Checks the privileges and the location, and returns a store to write with. */
static ObjectStore *
open_store(const char *server_name, const char *location)
{
	Oid			server_oid = get_lake_server(server_name)->serverid;
	LakeArena  *arena = lake_current_arena();
	MatchedFile file = {.location = location};
	LakeServerOptions server;
	ObjectStore *store;

	options_get_server(server_oid, &server);
	loose_files_check_location(&server, location);
	store = lake_server_store(server_oid, GetUserId());
	if (lake_store_maps_to_local(store, arena, location) &&
		!has_privs_of_role(GetUserId(), ROLE_PG_WRITE_SERVER_FILES))
		ereport(ERROR,
				errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				errmsg("permission denied to export to a local file"),
				errdetail("Only roles with privileges of the \"%s\" role may export to a local file.",
						  "pg_write_server_files"));
	if (is_directory(store, location))
		ereport(ERROR,
				errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				errmsg("argument \"location\" must name a file, not a directory"));
	loose_files_check_unowned(&server, store, location, (FileList) {1, &file});
	store->durable = enableFsync;
	store->uncommitted = uncommitted_create(arena);
	return store;
}

/* Runs the query, and leaves no file behind if that fails. */
static void
run_export(Export *export, const SqlText *sql, Node *query)
{
	PG_TRY();
	{
		export->row_count = sql_text_run(sql, query, NULL, &export->receiver);
		finish_file(export);
	}
	PG_CATCH();
	{
		MemoryContextSwitchTo(export->context);
		uncommitted_discard_since(export->store->uncommitted, 0);
		if (export->placeholder != NULL)
			(void) lake_store_try_remove(export->store, export->placeholder);
		PG_RE_THROW();
	}
	PG_END_TRY();
}

/* Write a query's result to a Parquet file, and return the number of rows. */
Datum
lakefdw_export_parquet(PG_FUNCTION_ARGS)
{
	MemoryContext context = AllocSetContextCreate(CurrentMemoryContext, "lake export",
												  ALLOCSET_DEFAULT_SIZES);
	MemoryContext caller = MemoryContextSwitchTo(context);
	Export	   *export = palloc0(sizeof *export);
	SqlText		sql = {0};
	Node	   *query;
	int64		rows;

	arguments_require(fcinfo, 3);
	query = sql_text_parse_query(&sql, text_to_cstring(PG_GETARG_TEXT_PP(0)), "query");
	export->receiver = (DestReceiver) {receive_row, receiver_startup, receiver_noop, receiver_noop, DestNone};
	export->context = context;
	export->location = name_to_lake(text_to_cstring(PG_GETARG_TEXT_PP(2)));
	export->store = open_store(NameStr(*PG_GETARG_NAME(1)), export->location);
	run_export(export, &sql, query);
	rows = export->row_count;
	MemoryContextSwitchTo(caller);
	MemoryContextDelete(context);
	PG_RETURN_INT64(rows);
}
