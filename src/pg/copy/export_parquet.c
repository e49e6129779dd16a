/*
 * lake.export_parquet(), which writes the result of a query to a new file.
 *
 * As with COPY TO, the file is complete when the call returns, and a rollback
 * does not remove it.
 */
#include "postgres.h"

#include "catalog/pg_authid.h"
#include "common/pg_prng.h"
#include "fmgr.h"
#include "miscadmin.h"
#include "utils/acl.h"
#include "utils/array.h"
#include "utils/builtins.h"
#include "utils/memutils.h"
#include "utils/tuplestore.h"

#include "base/text.h"
#include "dataset/plain_writer.h"
#include "io/file.h"
#include "io/http/http.h"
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
	OutputFile *output;
	TupleDesc	desc;			/* attndims is -1 while it is unknown */
	int			unknown_arrays; /* number of such columns */
	Tuplestorestate *held_rows; /* rows received meanwhile, or NULL */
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

static void
check_absent(const Export *export)
{
	LakeFileStatus status;

	if (lake_file_find_status(export->store, lake_current_arena(), export->location, &status))
		throw_exists(export);
}

/* Some S3-compatible services ignore conditions.  Test that on a hidden file. */
static void
check_conditional_put(const Export *export)
{
	LakeArena  *arena = lake_current_arena();
	ObjectStore *store = export->store;
	const char *name = psprintf(".lakefdw-probe-" UINT64_FORMAT,
								pg_prng_uint64(&pg_global_prng_state));
	const char *location = location_join(arena, location_parent(arena, export->location), name);
	LakeBytes	bytes = text_as_bytes(name);
	OutputFile *output = lake_output_create(store, location);

	lake_output_write(output, bytes.data, bytes.len);
	lake_output_finish(output);
	uncommitted_sync(store, store->uncommitted);
	lake_store_check_conditional_put(store, arena, location, bytes);
	uncommitted_discard_since(store->uncommitted, 0);
}

static void
begin_file(Export *export)
{
	check_absent(export);
	if (lake_store_is_remote(export->store, lake_current_arena(), export->location))
		check_conditional_put(export);
	export->output = lake_output_create(export->store, export->location);
	export->output->is_exclusive = true;
}

static void
finish_file(Export *export)
{
	plain_writer_write(export->writer, export->rows);
	plain_writer_finish(export->writer);

	/* A service might ignore the condition only for multipart uploads. */
	check_absent(export);
	lake_output_finish(export->output);
	if (export->output->is_preempted)
		throw_exists(export);
	uncommitted_sync(export->store, export->store->uncommitted);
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
									attribute->atttypmod, Max(attribute->attndims, 0), name);
	export->columns[schema->field_count++] =
		datum_writer_create(field->type, false, attribute->atttypid, attribute->atttypmod, name);
}

static void
create_writer(Export *export)
{
	TupleDesc	desc = export->desc;
	MemoryContext caller = MemoryContextSwitchTo(export->context);

	if (desc->natts == 0)
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("cannot export a query that returns no columns"));
	export->schema.fields = palloc0(desc->natts * sizeof(LakeField));
	export->columns = palloc(desc->natts * sizeof(DatumWriter *));
	for (int i = 0; i < desc->natts; i++)
		add_column(export, TupleDescAttr(desc, i));
	export->writer = plain_writer_create(lake_current_arena(), export->output, &export->schema,
										 (Size) lake_write_memory_kb * 1024 / 2);
	export->batch_arena = lake_arena_create(lake_current_arena(), "lake export batch");
	export->rows = row_buffer_create(export->batch_arena, &export->schema);
	MemoryContextSwitchTo(caller);
}

static void
write_row(Export *export, TupleTableSlot *slot)
{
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
}

/*
 * A query's result type does not tell the dimensions of its arrays.  So rows are
 * held back until each array column has had a value that is not empty.
 */
static void
hold_row(Export *export, TupleTableSlot *slot)
{
	MemoryContext caller;

	tuplestore_puttupleslot(export->held_rows, slot);
	slot_getallattrs(slot);
	caller = MemoryContextSwitchTo(export->row_context);
	for (int i = 0; i < export->desc->natts; i++)
	{
		Form_pg_attribute attribute = TupleDescAttr(export->desc, i);
		int			dimensions;

		if (attribute->attndims >= 0 || slot->tts_isnull[i])
			continue;
		dimensions = ARR_NDIM(DatumGetArrayTypeP(slot->tts_values[i]));
		if (dimensions > 0)
		{
			attribute->attndims = dimensions;
			export->unknown_arrays--;
		}
	}
	MemoryContextSwitchTo(caller);
	MemoryContextReset(export->row_context);
}

static void
write_held_rows(Export *export)
{
	TupleTableSlot *slot = MakeSingleTupleTableSlot(export->desc, &TTSOpsMinimalTuple);

	create_writer(export);
	while (tuplestore_gettupleslot(export->held_rows, true, false, slot))
	{
		CHECK_FOR_INTERRUPTS();
		write_row(export, slot);
	}
	ExecDropSingleTupleTableSlot(slot);
	tuplestore_end(export->held_rows);
	export->held_rows = NULL;
}

static void
receiver_startup(DestReceiver *self, int operation, TupleDesc desc)
{
	Export	   *export = (Export *) self;
	MemoryContext caller = MemoryContextSwitchTo(export->context);

	export->row_context = AllocSetContextCreate(export->context, "lake export row",
												ALLOCSET_DEFAULT_SIZES);
	export->desc = CreateTupleDescCopy(desc);
	for (int i = 0; i < desc->natts; i++)
	{
		Form_pg_attribute attribute = TupleDescAttr(export->desc, i);
		bool		is_array = OidIsValid(typemap_element_oid(attribute->atttypid));

		attribute->attndims = is_array ? -1 : 0;
		export->unknown_arrays += is_array;
	}
	begin_file(export);
	if (export->unknown_arrays == 0)
		create_writer(export);
	else
		export->held_rows = tuplestore_begin_heap(false, false, work_mem);
	MemoryContextSwitchTo(caller);
}

static bool
receive_row(TupleTableSlot *slot, DestReceiver *self)
{
	Export	   *export = (Export *) self;

	if (export->held_rows == NULL)
		write_row(export, slot);
	else
	{
		hold_row(export, slot);
		if (export->unknown_arrays == 0)
			write_held_rows(export);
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
	loose_files_check_unowned(&server, store, (FileList) {1, &file});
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
		if (export->held_rows != NULL)
			write_held_rows(export);
		finish_file(export);
	}
	PG_CATCH();
	{
		MemoryContextSwitchTo(export->context);
		if (geterrcode() == ERRCODE_QUERY_CANCELED)
			http_note_cancel();
		uncommitted_discard_since(export->store->uncommitted, 0);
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
