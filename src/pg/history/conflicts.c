/*
 * lake.conflicts(), which lists the rows that stand in the way of a revert, cherry-pick or merge.
 *
 * It plans the operation with the code that would carry it out.  Then it sorts the three
 * versions of the rows by their key, to show them side by side.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "funcapi.h"
#include "miscadmin.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/tuplestore.h"
#include "utils/typcache.h"

#include "data/sort/record_sorter.h"
#include "pg/config/selector.h"
#include "pg/datum/to_datum.h"
#include "pg/functions/arguments.h"
#include "pg/history/cherrypick/pick.h"
#include "pg/history/common/local_undo.h"
#include "pg/history/common/restore_rows.h"
#include "pg/history/conflicts.h"
#include "pg/history/revert/revert.h"
#include "pg/planner/time_travel.h"
#include "pg/relation/privilege.h"
#include "pg/relation/replica.h"
#include "pg/transaction/metadata_change.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"

PG_FUNCTION_INFO_V1(lakefdw_conflicts);

RowConflicts (*conflicts_with_source) (Oid relid) = NULL;

/* The positions of arguments of lake.conflicts() */
enum
{
	ARG_REVERT = 1,
	ARG_CHERRYPICK,
	ARG_THROUGH,
	ARG_MERGE,
	ARG_INTO,
	ARG_REF,
	ARG_THROUGH_REF,
	ARG_OPERATION
};

/* The result has a column for each of base, current and incoming. */
#define VERSIONS 3

/* The state for converting conflicting rows to the table's row type, and sorting them */
typedef struct Listing
{
	TupleDesc	desc;			/* of the table */
	KeyFields	key;
	RowReader	reader;			/* returns the key, then the stored columns */
	int			vector_count;
	ColumnConverter **converters;	/* by attribute; NULL if it is not stored */
	MemoryContext row_context;

	/*
	 * Sorts by key.  The payload is one byte with the version, followed by a
	 * composite value.
	 */
	RecordSorter *sorter;
} Listing;

/*
 * Prepares to read the key and the stored columns of a relation's rows.  Older rows get the same
 * initial defaults as in the comparison.  The caller must set the sorter.
 */
static Listing
begin_listing(const LakeRelation *relation, RowKey key)
{
	const LakeField **fields = palloc_array(const LakeField *, key.count + relation->column_count);
	Listing		listing = {
		.desc = lookup_rowtype_tupdesc_copy(get_rel_type_id(relation->relid), -1),
		.key = {key.count, key.fields},
		.converters = palloc0_array(ColumnConverter *, relation->column_count),
	};

	listing.row_context = AllocSetContextCreate(CurrentMemoryContext, "lake conflict",
												ALLOCSET_DEFAULT_SIZES);
	for (int i = 0; i < key.count; i++)
		fields[listing.vector_count++] = key.fields[i];
	for (int i = 0; i < relation->column_count; i++)
	{
		const LakeColumn *column = &relation->columns[i];
		const LakeField *compared;
		LakeField  *field;

		if (column->field == NULL)
			continue;
		field = fields_copy_as_optional(column->field, 1);
		compared = lake_schema_find_id(relation->schema, field->id);
		if (compared != NULL && field->initial_default == NULL)
			field->initial_default = compared->initial_default;
		fields[listing.vector_count++] = field;
		listing.converters[i] = column_converter_create(CurrentMemoryContext, field->type,
														column->type_oid, column->typmod,
														column->name);
	}
	listing.reader = (RowReader) {lake_current_arena(), fields, listing.vector_count};
	return listing;
}

/*
 * Converts one row to a composite value, and adds it to the sorter.  A row whose key is missing or
 * null gets an empty one.
 */
static void
sort_row(Listing *listing, const LakeVector *const *vectors, uint32 row, uint8 version)
{
	MemoryContext caller = MemoryContextSwitchTo(listing->row_context);
	Datum	   *values = palloc0_array(Datum, listing->desc->natts);
	bool	   *nulls = palloc_array(bool, listing->desc->natts);
	LakeValue  *key_values = palloc_array(LakeValue, listing->key.count);
	int			next = listing->key.count;
	LakeBytes	key = {&version, 0};
	LakeBuffer	key_buffer;
	LakeBuffer	payload;
	HeapTuple	tuple;

	for (int i = 0; i < listing->desc->natts; i++)
	{
		nulls[i] = true;
		if (listing->converters[i] != NULL)
			(void) column_converter_convert(listing->converters[i], vectors[next++], &row, 1,
											SIZE_MAX, CurrentMemoryContext, &values[i], &nulls[i]);
	}
	tuple = heap_form_tuple(listing->desc, values, nulls);
	buffer_init(&payload, lake_current_arena());
	buffer_append_byte(&payload, version);
	buffer_append(&payload, tuple->t_data, tuple->t_len);
	buffer_init(&key_buffer, lake_current_arena());
	if (listing->key.count > 0 && key_from_vectors(listing->key, vectors, row, key_values))
		key = key_encode(listing->key, key_values, &key_buffer);
	MemoryContextSwitchTo(caller);
	record_sorter_add(listing->sorter, key, (LakeBytes) {payload.data, payload.len});
	MemoryContextReset(listing->row_context);
}

/*
 * Adds all rows of a set to the sorter.  version is 0 for base, 1 for current, or 2 for incoming.
 */
static void
sort_rows(Listing *listing, const RowSet *rows, uint8 version)
{
	const LakeVector **vectors = palloc_array(const LakeVector *, listing->vector_count);
	LakeBatch	batch;

	for (const FileRows *file = rows->files; file != NULL; file = file->next)
	{
		TaskReader *reader;

		if (file->count == 0)
			continue;
		reader = row_reader_begin(&listing->reader, file);
		while (task_reader_next(reader, &batch))
		{
			CHECK_FOR_INTERRUPTS();
			for (int i = 0; i < listing->vector_count; i++)
				vectors[i] = task_reader_column(reader, i);
			for (uint32 i = 0; i < batch.selected_count; i++)
				sort_row(listing, vectors, batch.selection[i], version);
		}
	}
}

/*
 * Adds the sorted rows to the result, with the versions of a key side by side, and frees the
 * sorter.  A row without a key is returned alone, and a repeated version of a key begins a new
 * result row.
 */
static void
return_rows(Listing *listing, ReturnSetInfo *result)
{
	LakeBytes	key;
	LakeBytes	payload;
	bool		has_row = record_sorter_next(listing->sorter, &key, &payload);

	while (has_row)
	{
		LakeBytes	group = bytes_copy(lake_arena_of(listing->row_context), key);
		Datum		values[VERSIONS] = {0};
		bool		nulls[VERSIONS] = {true, true, true};

		CHECK_FOR_INTERRUPTS();
		do
		{
			void	   *copy = MemoryContextAlloc(listing->row_context, payload.len - 1);

			memcpy(copy, payload.data + 1, payload.len - 1);
			values[payload.data[0]] = PointerGetDatum(copy);
			nulls[payload.data[0]] = false;
			has_row = record_sorter_next(listing->sorter, &key, &payload);
		} while (has_row && key.len > 0 && value_compare_bytes(key, group) == 0 &&
				 nulls[payload.data[0]]);
		tuplestore_putvalues(result->setResult, result->setDesc, values, nulls);
		MemoryContextReset(listing->row_context);
	}
	record_sorter_destroy(listing->sorter);
}

/* Does the call have an argument that selects the commits of a revert or cherry-pick? */
static bool
selects_commits(FunctionCallInfo fcinfo)
{
	bool		found = selection_has_filter(fcinfo);

	for (int i = ARG_REVERT; i <= ARG_OPERATION; i++)
		found |= !PG_ARGISNULL(i) && i != ARG_MERGE && i != ARG_INTO;
	return found;
}

/* Returns "revert" or "cherrypick".  Raises an error if the arguments contradict each other. */
static const char *
get_operation(FunctionCallInfo fcinfo)
{
	const char *name = PG_ARGISNULL(ARG_CHERRYPICK) ? "revert" : "cherrypick";

	if (!PG_ARGISNULL(ARG_OPERATION))
		name = text_to_cstring(PG_GETARG_TEXT_PP(ARG_OPERATION));
	if (strcmp(name, "revert") != 0 && strcmp(name, "cherrypick") != 0)
		ereport(ERROR,
				errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				errmsg("invalid value for argument \"operation\": \"%s\"", name),
				errhint("Valid values are \"revert\" and \"cherrypick\"."));
	if (!PG_ARGISNULL(strcmp(name, "revert") == 0 ? ARG_CHERRYPICK : ARG_REVERT) ||
		!PG_ARGISNULL(ARG_MERGE))
		ereport(ERROR,
				errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				errmsg("lake.conflicts requires exactly one of revert, cherrypick, and merge"),
				errhint("Pass only the arguments that select the changes of one such call."));
	return name;
}

/* Plans the revert, cherry-pick or merge that the arguments describe, and returns its conflicts. */
static RowConflicts
find_conflicts(FunctionCallInfo fcinfo, const LakeRelation *head)
{
	Pick		pick;

	if (!PG_ARGISNULL(ARG_INTO) && PG_ARGISNULL(ARG_MERGE))
		ereport(ERROR,
				errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				errmsg("argument \"into\" applies only to a merge"));
	if (selects_commits(fcinfo))
	{
		const char *operation = get_operation(fcinfo);
		CommitSelection selection = selection_from_arguments(fcinfo, head, operation);
		CommitRanges runs;

		if (strcmp(operation, "revert") == 0)
			return revert_find_conflicts(head, selection);
		runs = selection_for_pick(&selection, head).runs;
		if (runs.count == 0)
			return (RowConflicts) {0};
		pick = pick_of_runs(head, selection, runs);
	}
	else if (PG_ARGISNULL(ARG_MERGE))
		return conflicts_with_source(head->relid);
	else
	{
		const char *branch = name_to_lake(text_to_cstring(PG_GETARG_TEXT_PP(ARG_MERGE)));
		const char *into = "main";

		if (!PG_ARGISNULL(ARG_INTO))
			into = name_to_lake(text_to_cstring(PG_GETARG_TEXT_PP(ARG_INTO)));
		pick = pick_of_branch(head, branch, into);
	}

	/*
	 * List what "skip" would skip.  A call that needs "force" can have
	 * conflicts too.
	 */
	pick.action = RESOLVE_SKIP;
	pick.is_forced = true;
	return pick_find_conflicts(&pick);
}

static void
list_lake_conflicts(FunctionCallInfo fcinfo)
{
	Oid			relid = time_travel_relation(get_fn_expr_argtype(fcinfo->flinfo, 0),
											 "lake.conflicts");
	const LakeRelation *head;
	RowConflicts conflicts;
	Listing		listing;

	inspect_check_lake_table(relid);
	if (!inspect_may_select(relid, INSPECT_EVERY_COLUMN))
		aclcheck_error(ACLCHECK_NO_PRIV, OBJECT_FOREIGN_TABLE, get_rel_name(relid));
	privilege_check_rows(relid, GetUserId());
	selector_check_settings(relid);
	InitMaterializedSRF(fcinfo, 0);
	head = history_open_in_query(relid, InvalidOid);
	privilege_check_comparison(head);
	format_require(head->table->format, head->table->format->plan_pick != NULL, "lake.conflicts()");

	conflicts = find_conflicts(fcinfo, head);
	if (conflicts.count == 0)
		return;
	listing = begin_listing(conflicts.base->source->relation, conflicts.key);
	for (const RowConflicts *part = &conflicts; part != NULL; part = part->next)
	{
		listing.sorter = record_sorter_create(lake_current_arena(), (Size) work_mem * 1024);
		sort_rows(&listing, part->base, 0);
		sort_rows(&listing, part->current, 1);
		sort_rows(&listing, part->incoming, 2);
		return_rows(&listing, (ReturnSetInfo *) fcinfo->resultinfo);
	}
}

/* lake.conflicts(): returns the base, current and incoming version of each conflicting row. */
Datum
lakefdw_conflicts(PG_FUNCTION_ARGS)
{
	Oid			source = replica_source_with_history(get_fn_expr_argtype(fcinfo->flinfo, 0));

	/* An ordinary table has neither cherry-picks nor merges. */
	if (OidIsValid(source) && PG_ARGISNULL(ARG_INTO) &&
		strcmp(get_operation(fcinfo), "revert") == 0)
		local_undo.list_conflicts(fcinfo, source);
	else
		list_lake_conflicts(fcinfo);
	return (Datum) 0;
}
