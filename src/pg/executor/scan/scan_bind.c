/*
 * Binding a scan to the current values of its quals.
 *
 * Other engines change a table without invalidating cached plans, and a parameter can
 * change with each rescan.  A file list, a field id or a predicate from an earlier moment
 * would skip rows that match.  So the plan contains none of them.
 *
 * Invariants:
 *
 * 1. Binding follows the opening of a version (scan_open.c).  It builds the predicate, sets up the
 * columns and plans the files (ScanBinding).
 *
 * 2. A rescan binds again only if the version or the values have changed.
 *
 * 3. The executor does not recheck a pushed-down qual.  One that can no longer be
 * translated exactly is therefore evaluated here, row by row.  The predicate gets its widened form.
 *
 * 4. A widened qual is also a plan qual.  So whatever takes a match for granted, such as a DELETE
 * of whole files or a top-N threshold, is already ruled out or waits for that qual.
 */
#include "postgres.h"

#include "access/sysattr.h"
#include "executor/executor.h"
#include "optimizer/optimizer.h"

#include "compute/predicate.h"
#include "pg/datum/text_form.h"
#include "pg/datum/to_datum.h"
#include "pg/document/document_filter.h"
#include "pg/executor/scan/scan_bind.h"
#include "pg/executor/scan/scan_filter.h"
#include "pg/executor/scan/scan_member.h"
#include "pg/executor/scan/scan_open.h"
#include "pg/executor/scan/scan_order.h"
#include "pg/executor/scan/scan_pending.h"
#include "pg/executor/scan/scan_top_n.h"
#include "pg/executor/scan/scan_translate.h"
#include "pg/pushdown/plan_private.h"
#include "pg/relation/column_binding.h"
#include "pg/relation/domain_trust.h"
#include "pg/relation/primary_key.h"
#include "pg/relation/relation.h"
#include "pg/util/compat.h"
#include "pg/util/internal_query.h"
#include "pg/util/runtime_pg.h"

/* ---- predicates ---- */

/* Switches a qual to row-by-row evaluation. */
static void
make_local(LakeScan *scan, ScanQual *qual)
{
	qual->is_local = scan->binding.has_local = true;
	if (qual->local == NULL)
	{
		MemoryContext caller = MemoryContextSwitchTo(scan->context);

		qual->local = ExecInitQual(list_make1(qual->clause), &scan->node->ss.ps);
		MemoryContextSwitchTo(caller);
	}
}

/* Translates the run-time quals that are lists, or the others.  Returns their number. */
static int
translate_runtime_quals(LakeScan *scan, bool wants_lists, Predicate **predicates)
{
	int			count = 0;
	ListCell   *cell;

	foreach(cell, scan->runtime_quals)
	{
		if (IsA(lfirst(cell), ScalarArrayOpExpr) == wants_lists &&
			scan_translate_qual(scan, lake_arena_of(scan->binding.context), lfirst(cell), true,
								&predicates[count]) == PUSH_DONE)
			count++;
	}
	return count;
}

/* Does the predicate leave out a qual, because the rescan cache needs the rows for all values? */
static bool
is_omitted(const LakeScan *scan, const ScanQual *qual)
{
	return scan->omits_varying && qual->is_varying;
}

/*
 * Translates the exact quals, and returns the number of predicates.  A qual falls back to
 * row-by-row evaluation if a value fails or has no exact translation, or if a column's type has
 * changed since planning.  An omitted qual counts as such, so that its columns are read.
 */
static int
translate_exact_quals(LakeScan *scan, Predicate **predicates)
{
	LakeArena  *arena = lake_arena_of(scan->binding.context);
	int			count = 0;

	for (ScanQual *qual = scan->quals; qual < scan->quals + scan->qual_count; qual++)
	{
		PushResult	result = PUSH_NO;

		if (qual->is_widened)
			continue;
		if (!is_omitted(scan, qual))
			result = scan_translate_qual(scan, arena, qual->clause, false, &predicates[count]);
		qual->is_local = false;
		if (result == PUSH_DONE)
			count++;
		else if (result == PUSH_LATER && scan->explain_only)
			scan->binding.has_unknown = true;
		else
			make_local(scan, qual);
	}
	return count;
}

/* Widens the quals that are evaluated row by row, and returns the number of predicates. */
static int
translate_widened_quals(LakeScan *scan, Predicate **predicates)
{
	LakeArena  *arena = lake_arena_of(scan->binding.context);
	int			count = 0;

	for (ScanQual *qual = scan->quals; qual < scan->quals + scan->qual_count; qual++)
	{
		PushResult	result;

		if (!(qual->is_widened || qual->is_local) || is_omitted(scan, qual))
			continue;
		result = scan_translate_qual(scan, arena, qual->clause, true, &predicates[count]);
		if (result == PUSH_DONE)
			count++;
		else if (result == PUSH_LATER && scan->explain_only)
			scan->binding.has_unknown = true;
	}
	return count;
}

/* Builds the predicate for the widened quals on documents. */
static void
bind_document_quals(LakeScan *scan)
{
	ScanBinding *binding = &scan->binding;
	Predicate **terms = palloc_array(Predicate *, scan->qual_count + 1);
	PushScope	scope = scan_push_scope(scan);
	int			count = 0;

	scope.arena = lake_arena_of(binding->context);
	scope.relation = scan->version.relation;
	scope.may_widen = true;
	binding->document_fields = NIL;
	for (ScanQual *qual = scan->quals; qual < scan->quals + scan->qual_count; qual++)
	{
		PushResult	result;

		if (!qual->is_widened || is_omitted(scan, qual) || scan->changes != NULL)
			continue;
		result = document_filter_translate(&scope, qual->clause, &binding->document_fields,
										   &terms[count]);
		qual->filters_documents = result != PUSH_NO;
		if (result == PUSH_DONE)
			count++;
	}
	binding->document_predicate = count > 0 ? scan_conjunction(scope.arena, terms, count) : NULL;
}

/* Builds the predicates for the current parameter values. */
static void
bind_quals(LakeScan *scan)
{
	LakeArena  *arena = lake_arena_of(scan->binding.context);
	ScanBinding *binding = &scan->binding;
	Predicate **children;
	int			count;
	int			added;

	binding->has_unknown = false;
	binding->has_local = false;
	children = lake_alloc_array(arena, scan->qual_count + list_length(scan->runtime_quals) + 2,
								sizeof *children);
	count = translate_exact_quals(scan, children);

	/* A parameterized scan would process the long lists again for each row. */
	if (scan->key_filter != NULL && !scan->read_recorded)
		children[count++] = scan->key_filter;
	if (scan->restriction != NULL)
		children[count++] = scan->restriction;

	count += translate_runtime_quals(scan, true, children + count);
	binding->terms = children;
	binding->exact_count = count;
	binding->widened_count = translate_widened_quals(scan, children + count);
	count += binding->widened_count;
	binding->predicate = binding->row_predicate = scan_conjunction(arena, children, count);

	/*
	 * The range of a join's keys only prunes.  The join has a better test for
	 * rows.
	 */
	added = translate_runtime_quals(scan, false, children + count);
	if (added > 0)
		binding->predicate = scan_conjunction(arena, children, count + added);
}

const Predicate *
scan_bound_terms(const LakeScan *scan, bool wants_widened)
{
	const ScanBinding *binding = &scan->binding;

	if (wants_widened)
		return scan_conjunction(lake_current_arena(), binding->terms + binding->exact_count,
								binding->widened_count);
	return scan_conjunction(lake_current_arena(), binding->terms, binding->exact_count);
}

/* ---- columns and files ---- */

/* Returns the attributes needed by the plan and by any fallback quals. */
static List *
returned_attnums(const LakeScan *scan)
{
	Index		varno = ((Scan *) scan->node->ss.ps.plan)->scanrelid;
	Bitmapset  *attnums = NULL;
	List	   *result = NIL;
	int			member = -1;
	ListCell   *cell;

	/* A changelog join always fetches the columns of its quals. */
	if (!scan->binding.has_local || scan->feed != NULL)
		return scan->attnums;
	foreach(cell, scan->attnums)
		attnums = bms_add_member(attnums, lfirst_int(cell) -
								 FirstLowInvalidHeapAttributeNumber);
	for (int i = 0; i < scan->qual_count; i++)
	{
		if (scan->quals[i].is_local)
			pull_varattnos((Node *) scan->quals[i].clause, varno, &attnums);
	}
	while ((member = bms_next_member(attnums, member)) >= 0)
		result = lappend_int(result, member +
							 FirstLowInvalidHeapAttributeNumber);
	return result;
}

/* Returns the converter for a column, creating it on first use. */
static ColumnConverter *
converter(LakeScan *scan, const LakeColumn *column, bool is_unused)
{
	ColumnConverter **entry = &scan->version.converters[column->attnum - 1];
	const LakeRelation *relation = scan->version.relation;
	bool		validates = strings_equal(scan->node->ss.ps.state->es_sourceText,
										  VALIDATION_QUERY_TEXT);

	if (*entry == NULL)
	{
		*entry = column_converter_create(scan->version.context, column->field->type,
										 column->type_oid, column->typmod,
										 column->name);

		/*
		 * Require a key to be spelled as we write it.  Earlier versions are
		 * exempt, since they may be older than the key.
		 */
		if (relation->branch != NULL && scan->changes == NULL &&
			text_form_has_spellings(column->field->type, column->type_oid) &&
			primary_key_is_enforced(relation) && primary_key_has_column(relation, column))
			text_form_require_canonical(*entry);

		if (!validates && !is_unused && relation_has_unchecked_domains(relation))
			column_converter_check_all(*entry);
	}
	if (validates)
		column_converter_validate(*entry);
	return *entry;
}

/* Sets up scan->binding.columns. */
static void
bind_columns(LakeScan *scan)
{
	const ForeignScan *plan = (ForeignScan *) scan->node->ss.ps.plan;
	List	   *unused = list_nth(plan->fdw_private, LAKE_PRIVATE_UNUSED);
	List	   *attnums = returned_attnums(scan);
	PushScope	scope = scan_push_scope(scan);
	int			position = 0;

	scan->binding.column_count = 0;
	scan->binding.inputs = NIL;
	scan->binding.columns = palloc0(sizeof(ScanColumn) *
									(list_length(attnums) + list_length(plan->fdw_scan_tlist) + 1));
	foreach_int(attnum, attnums)
	{
		ScanColumn *column = &scan->binding.columns[scan->binding.column_count];
		const LakeColumn *source;

		/* ctid is stored in the slot's tts_tid. */
		if (attnum == SelfItemPointerAttributeNumber)
			continue;
		/* This column comes from the outer plan. */
		if (attnum == 0)
		{
			position++;
			continue;
		}
		source = &scan->version.relation->columns[attnum - 1];
		column->attribute = scan->is_exact ? position++ : attnum - 1;
		if (!list_member_int(unused, attnum))
			binding_require_column(source);
		/* A column that has been dropped since planning reads as NULL. */
		if (source->field == NULL)
			continue;
		column->source = source;
		column->input = scan->binding.column_count;
		scan->binding.inputs = lappend(scan->binding.inputs, (void *) source->field);
		column->is_unused = list_member_int(unused, attnum);
		column->converter = converter(scan, source, column->is_unused);
		if (column->is_unused)
			column_converter_ignore_domains(column->converter);
		column->values = palloc(sizeof(Datum) * SCAN_RUN_ROWS);
		column->nulls = palloc(sizeof(bool) * SCAN_RUN_ROWS);
		scan->binding.column_count++;
	}
	scan_member_bind(scan, &scope);
}

/* Plans the files to read, and finds the visible pending changes. */
static void
bind_files(LakeScan *scan)
{
	LakeRelation *relation = scan->version.relation;
	uint64		bytes_before = relation->store->counters.bytes_read;
	LakeArena  *arena = lake_arena_of(scan->binding.context);

	scan->binding.plan = NULL;
	/* A changelog scan plans its files as each part arrives. */
	if (scan->changes != NULL)
		return;
	if (scan->top_n != NULL)
		scan->binding.plan = scan_top_n_plan(scan);
	else if (relation->snapshot != NULL)
		scan->binding.plan =
			scan_in_table_order(arena, table_plan(arena, relation->table, relation->store,
												  relation->snapshot, scan->binding.predicate));
	scan->totals.plan_bytes += relation->store->counters.bytes_read - bytes_before;
	pending_scan_bind(scan);
}

/* ---- binding and rebinding ---- */

/* Does the predicate test only fields of the schema, as the types that they have there? */
static bool
tests_only(const Predicate *predicate, const LakeSchema *schema)
{
	bool		found = predicate->op < PREDICATE_IS_NULL;

	for (int i = 0; i < schema->field_count && !found; i++)
		found = schema->fields[i].id == predicate->field_id &&
			lake_primitive_equal(schema->fields[i].type, predicate->type);
	for (int i = 0; i < predicate->child_count && found; i++)
		found = tests_only(predicate->children[i], schema);
	return found;
}

void
scan_rebind_columns(LakeScan *scan)
{
	MemoryContext caller = MemoryContextSwitchTo(scan->binding.context);

	scan->totals.counters = scan_counters(scan);
	scan->binding.reader = NULL;
	scan->binding.has_local = false;
	for (int i = 0; i < scan->qual_count; i++)
		scan->binding.has_local |= scan->quals[i].is_local;
	bind_columns(scan);
	scan_filter_bind(scan);
	MemoryContextSwitchTo(caller);
}

/* Returns a qual's predicate, or NULL if it has none that tests only the fields, if given. */
static Predicate *
translate_for_fields(LakeScan *scan, LakeArena *arena, const ScanQual *qual, bool may_widen,
					 const LakeSchema *fields)
{
	Predicate  *predicate;

	if (scan_translate_qual(scan, arena, qual->clause, may_widen, &predicate) != PUSH_DONE)
		return NULL;
	return fields == NULL || tests_only(predicate, fields) ? predicate : NULL;
}

const Predicate *
scan_translate_quals(LakeScan *scan, MemoryContext context, bool varying,
					 const LakeSchema *fields)
{
	MemoryContext caller = MemoryContextSwitchTo(context);
	LakeArena  *arena = lake_arena_of(context);
	Predicate **children = lake_alloc_array(arena, scan->qual_count + 1, sizeof *children);
	int			count = 0;

	for (int i = 0; i < scan->qual_count; i++)
	{
		ScanQual   *qual = &scan->quals[i];

		if (qual->is_varying != varying)
			continue;
		children[count] = translate_for_fields(scan, arena, qual, qual->is_widened, fields);
		if (children[count] == NULL && !qual->is_widened)
		{
			if (fields != NULL && !qual->is_local)
			{
				make_local(scan, qual);
				scan_rebind_columns(scan);
			}
			children[count] = translate_for_fields(scan, arena, qual, true, fields);
		}
		if (children[count] != NULL)
			count++;
	}
	MemoryContextSwitchTo(caller);
	return scan_conjunction(arena, children, count);
}

void
scan_set_runtime_quals(LakeScan *scan, const List *quals)
{
	MemoryContext caller;

	if (quals == NIL && scan->runtime_quals == NIL)
		return;
	scan_unbind(scan);
	if (scan->runtime_quals != NIL)
		MemoryContextDelete(GetMemoryChunkContext(scan->runtime_quals));
	scan->runtime_quals = NIL;
	if (quals == NIL)
		return;
	caller = MemoryContextSwitchTo(AllocSetContextCreate(scan->context, "lake run-time quals",
														 ALLOCSET_SMALL_SIZES));
	scan->runtime_quals = copyObjectImpl(quals);
	MemoryContextSwitchTo(caller);
}

void
scan_bind(LakeScan *scan)
{
	TupleTableSlot *slot = scan->slot;
	MemoryContext old_context;
	LakeErrorContext errctx;

	scan_open(scan);
	if (scan->version.relation == NULL || scan->binding.is_bound)
		return;
	lake_context_push(&errctx, "planning the scan of", scan->version.title);
	old_context = MemoryContextSwitchTo(scan->binding.context);
	bind_quals(scan);
	bind_document_quals(scan);
	bind_columns(scan);
	scan_filter_bind(scan);
	bind_files(scan);
	MemoryContextSwitchTo(old_context);
	lake_context_pop(&errctx);

	/* Attributes that the scan does not return remain NULL from now on. */
	ExecClearTuple(slot);
	memset(slot->tts_isnull, true, slot->tts_tupleDescriptor->natts);
	scan->binding.is_bound = true;
}
