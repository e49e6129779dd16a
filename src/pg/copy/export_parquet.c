/*
 * Converting the result of a query to Parquet.
 */
#include "postgres.h"

#include "miscadmin.h"
#include "utils/array.h"
#include "utils/memutils.h"

#include "pg/config/guc.h"
#include "pg/copy/export_parquet.h"
#include "pg/datum/adapters/extension_type.h"
#include "pg/datum/from_datum.h"
#include "pg/datum/typemap.h"
#include "pg/util/runtime_pg.h"
#include "types/batch.h"

/* Wide rows are written before they fill a batch. */
#define MAX_BATCH_BYTES (8 * 1024 * 1024)

/* The metadata of smaller row groups would take more memory than they save. */
#define MIN_GROUP_MEMORY (16 * 1024 * 1024)

static void
add_column(Export *export, Form_pg_attribute attribute)
{
	const char *name = pstrdup(NameStr(attribute->attname));
	LakeSchema *schema = &export->schema;
	LakeField  *field = &schema->fields[schema->field_count];

	field->name = name_to_lake(name);
	field->type = extension_type_storage(attribute->atttypid, attribute->atttypmod, true);
	if (field->type == NULL)
		field->type = typemap_lake_type(lake_current_arena(), attribute->atttypid,
										attribute->atttypmod, Max(attribute->attndims, 0),
										export->output != NULL ? name : "");
	lake_fields_mark_infinity(field, 1);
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
										 export->codec, export->memory_limit);
	export->batch_arena = lake_arena_create(lake_current_arena(), "lake export batch");
	export->rows = row_buffer_create(export->batch_arena, &export->schema);
	MemoryContextSwitchTo(caller);
}

void
export_parquet_flush(Export *export, bool force)
{
	bool		is_large = row_buffer_size(export->rows) > MAX_BATCH_BYTES;

	if (!force && !is_large && row_buffer_count(export->rows) < BATCH_MAX_ROWS)
		return;
	plain_writer_write(export->writer, export->rows);
	if (!is_large)
		row_buffer_reuse(export->rows);
	else
	{
		lake_arena_reset(export->batch_arena);
		export->rows = row_buffer_create(export->batch_arena, &export->schema);
	}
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
	export_parquet_flush(export, false);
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

Export *
export_parquet_begin(MemoryContext context, TupleDesc desc, OutputFile *output, LakeCodec codec,
					 int encoders)
{
	MemoryContext caller =
		MemoryContextSwitchTo(AllocSetContextCreate(context, "lake export to Parquet",
												ALLOCSET_DEFAULT_SIZES));
	Export	   *export = palloc0(sizeof *export);

	export->context = CurrentMemoryContext;
	export->output = output;
	export->codec = codec;
	export->memory_limit = Max((Size) lake_write_memory_kb * 1024 / 2 / encoders, MIN_GROUP_MEMORY);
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
	if (export->unknown_arrays == 0)
		create_writer(export);
	else
		export->held_rows = tuplestore_begin_heap(false, false, work_mem);
	MemoryContextSwitchTo(caller);
	return export;
}

void
export_parquet_row(Export *export, TupleTableSlot *slot)
{
	if (export->held_rows == NULL)
		write_row(export, slot);
	else
	{
		hold_row(export, slot);
		if (export->unknown_arrays == 0)
			write_held_rows(export);
	}
}

void
export_parquet_finish(Export *export)
{
	if (export->held_rows != NULL)
		write_held_rows(export);
	plain_writer_write(export->writer, export->rows);
	(void) parquet_writer_finish(plain_writer_parquet(export->writer));
}
