/*
 * Keeping the generated ids of a clone apart from those of its source.
 *
 * Whenever a clone gets a base, the source's sequence skips a range, at whose start the clone's
 * copy of the sequence continues.  So every sequence stays ahead of its table's rows, and no record
 * is needed to keep ranges apart.  A clone of a clone takes a part of its source's range.
 *
 * The end of a range is not enforced, since most clones are never merged.  A merge looks for equal
 * ids instead, which also covers sequences that have no range or have been restarted.
 */
#include "postgres.h"

#include "access/sysattr.h"
#include "miscadmin.h"
#include "optimizer/optimizer.h"
#include "storage/lmgr.h"
#include "utils/acl.h"
#include "utils/lsyscache.h"

#include "pg/clone/id_ranges.h"
#include "pg/ddl/table/ddl_definition.h"
#include "pg/definition/compare.h"
#include "pg/definition/sequences.h"
#include "pg/history/merge/row_groups.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"

/*
 * A range is a share of the values that are left in the first quarter of the sequence, so no number
 * of clones can use up the other three.  The share is 1 / SMALL_SHARE, up to MAX_RANGE values.  If
 * that is less than SMALL_RANGE values, it grows to that size, but not beyond 1 / LARGE_SHARE.
 */
#define SMALL_SHARE 8192
#define LARGE_SHARE 16
#define SMALL_RANGE 100
#define MAX_RANGE	100000000

/* A position that no sequence is before */
#define BEFORE_ALL	((SequencePosition) PG_INT64_MIN)

/* ---- reserving ---- */

/*
 * May a column's sequence skip a range?  Only if the column takes its values unchanged, and neither
 * a domain nor a constraint checks them.  Otherwise, a gap could make the source's next value
 * overflow an expression or violate a constraint.
 */
static bool
tolerates_gaps(const Definition *table, const DefinedColumn *column, Oid sequence)
{
	Bitmapset  *checked = NULL;

	foreach_ptr(const DefinedConstraint, constraint, table->constraints)
		pull_varattnos(constraint->tree, 1, &checked);
	return sequence_of_column(table->relid, column->name) == sequence &&
		get_typtype(column->attribute.atttypid) != TYPTYPE_DOMAIN &&
		!bms_is_member(column->attribute.attnum - FirstLowInvalidHeapAttributeNumber, checked);
}

/*
 * Returns how many values a sequence has left, from a position to the end of the first quarter of
 * its span.  The span ends at the sequence's limit, or earlier if the column's type is narrower.
 */
static SequencePosition
left_in_first_quarter(const DefinedColumn *column, Form_pg_sequence form, SequencePosition position)
{
	SequencePosition step = sequence_orient(form, form->seqincrement);
	SequencePosition start = sequence_orient(form, form->seqstart);
	SequencePosition limit = sequence_limit_for_type(form, column->attribute.attlen);
	SequencePosition quarter_end = start + (limit - start) / 4;

	return Max(quarter_end - position, 0) / step;
}

/*
 * Returns how many values of a column's sequence a new clone gets, which can be zero.
 *
 * A new sequence of type bigint gives MAX_RANGE values, one of type integer about 2^29 / 8192 =
 * 65,536, and one of type smallint SMALL_RANGE.
 */
static int64
range_size(const Definition *source, const DefinedColumn *column, Form_pg_sequence form)
{
	SequencePosition position = sequence_position(form->seqrelid);
	SequencePosition step = sequence_orient(form, form->seqincrement);
	SequencePosition left;
	SequencePosition usual_size;
	SequencePosition least_size;
	IdRange		own;

	if (!tolerates_gaps(source, column, form->seqrelid) ||
		pg_class_aclcheck(form->seqrelid, GetUserId(), ACL_UPDATE) != ACLCHECK_OK)
		return 0;

	/* A source that is itself a clone shares out the rest of its range. */
	if (id_range_find(hold_of(source->relation->table), column->field, &own) && position < own.end)
	{
		left = (own.end - position) / step;
		return (int64) (left / LARGE_SHARE);
	}
	left = left_in_first_quarter(column, form, position);
	usual_size = Min(left / SMALL_SHARE, MAX_RANGE);
	least_size = Min(left / LARGE_SHARE, SMALL_RANGE);
	return (int64) Max(usual_size, least_size);
}

const char *
id_ranges_reserve(const Definition *source, Oid clone)
{
	const Definition *copy = definition_read(clone);
	StringInfo	ranges = makeStringInfo();

	foreach_ptr(const DefinedColumn, column, copy->columns)
	{
		const char *id = ddl_get_option(column->options, "field_id");
		const DefinedColumn *twin = id ? definition_column_of_field(source, atoi(id)) : NULL;
		ListCell   *own;
		ListCell   *other;

		forboth(own, column->sequences, other, twin == NULL ? NIL : twin->sequences)
		{
			const DefinedSequence *copied = lfirst(own);
			const DefinedSequence *original = lfirst(other);
			Form_pg_sequence form = sequence_parameters(original->oid);
			SequencePosition step = sequence_orient(form, form->seqincrement);
			int64		size = range_size(source, twin, form);
			IdRange		range;

			/*
			 * The source skips the range, and the clone continues at its
			 * start.
			 */
			range.first = sequence_advance(original->oid, BEFORE_ALL, size);
			range.end = range.first + size * step;
			(void) sequence_advance(copied->oid, range.first, 0);
			if (list_length(column->sequences) == 1)
				id_range_append(ranges, twin->field->id, range);
		}
	}
	return ranges->data;
}

/* ---- merging ---- */

/*
 * A planned advance of one of the source's sequences.  An id of the clone is "unreserved" if it is
 * not in the clone's range, so that the source's sequence may issue it too.
 */
typedef struct IdAdvance
{
	Oid			sequence;
	SequencePosition goal;		/* just after the clone's last id */
	bool		has_unreserved; /* may the clone have such ids? */
	SequencePosition first_unreserved;	/* none of them is before this */
} IdAdvance;

/*
 * Returns the rows that one side has gained since the base, and that match a filter.  A row is left
 * out if a removed row had the same value in the id field, since it was then only updated or
 * copied.
 */
static RowSet *
find_new_ids(const RowSetSource *side, int64 base_id, const LakeRelation *source,
			 const LakeField *field, const Predicate *filter)
{
	const LakeSelector base = {.kind = LAKE_SELECT_SNAPSHOT, .snapshot_id = base_id};
	RowSet	   *removed = row_set_create(side);
	RowSet	   *gained = row_set_create(side);

	row_set_add_difference(removed, gained,
						   base_id == -1 ? NULL : relation_resolve(source, &base).snapshot,
						   side->relation->snapshot,
						   predicate_normalize(lake_current_arena(), filter));
	row_set_cancel(gained, removed, &field, 1, NULL);
	return gained;
}

/*
 * Reads the integer ids of the clone's new rows, and notes in "advance" the first that is at or
 * after "end", the end of the clone's range.  Returns a filter for the interval that encloses all
 * those rows.
 */
static Predicate *
survey_ids(const RowSet *rows, const LakeField *field, SequencePosition end, IdAdvance *advance)
{
	LakeArena  *arena = lake_current_arena();
	Form_pg_sequence form = sequence_parameters(advance->sequence);
	RowReader	ids = {.arena = arena, .fields = &field, .count = 1};
	LakeValue	low = {.i = PG_INT64_MAX};
	LakeValue	high = {.i = PG_INT64_MIN};
	Predicate **bounds = palloc_array(Predicate *, 2);
	LakeBatch	batch;

	Assert(rows->count > 0 && value_form(field->type) == VALUE_INTEGER);
	advance->has_unreserved = false;
	for (const FileRows *file = rows->files; file != NULL; file = file->next)
	{
		TaskReader *reader = file->count == 0 ? NULL : row_reader_begin(&ids, file);

		while (reader != NULL && task_reader_next(reader, &batch))
		{
			const LakeVector *vector = task_reader_column(reader, 0);

			CHECK_FOR_INTERRUPTS();
			for (uint32 i = 0; i < batch.selected_count; i++)
			{
				LakeValue	id;
				SequencePosition position;

				if (vector_is_null(vector, batch.selection[i]))
					continue;
				lake_value_from_slot(field->type, vector_value(vector, batch.selection[i]), &id);
				low.i = Min(low.i, id.i);
				high.i = Max(high.i, id.i);
				position = sequence_orient(form, id.i);
				if (position < end)
					continue;
				if (!advance->has_unreserved || position < advance->first_unreserved)
					advance->first_unreserved = position;
				advance->has_unreserved = true;
			}
		}
	}
	bounds[0] = predicate_leaf(arena, PREDICATE_GE, field, &low, 1);
	bounds[1] = predicate_leaf(arena, PREDICATE_LE, field, &high, 1);
	return predicate_combine(arena, PREDICATE_AND, bounds, 2);
}

/*
 * Refuses the merge if both sides have new rows with the same id in a column of the source and its
 * twin in the clone.  Two such rows are unrelated, so neither a key nor on_conflict may choose
 * between them.  Also narrows what "advance" says about unreserved ids.
 */
static void
check_new_ids(const RowMerge *merge, const DefinedColumn *column, const DefinedColumn *twin,
			  IdAdvance *advance)
{
	LakeArena  *arena = lake_current_arena();
	const LakeField *field = fields_copy_as_optional(column->field, 1);
	Predicate  *filter = predicate_leaf(arena, PREDICATE_NOT_NULL, field, NULL, 0);
	Predicate  *clone_filter = predicate_leaf(arena, PREDICATE_NOT_NULL, twin->field, NULL, 0);
	RowSet	   *incoming = find_new_ids(merge_rows_incoming(merge), merge->base_id, merge->source,
										field, clone_filter);
	RowKey		key = {.count = 1, .fields = &field};
	RowSet	   *current;
	int64		count;

	if (incoming->count == 0)
	{
		advance->has_unreserved = false;
		return;
	}
	if (sequence_of_column(merge->source->relid, column->name) == advance->sequence &&
		value_form(field->type) == VALUE_INTEGER)
		filter = survey_ids(incoming, field, advance->first_unreserved, advance);
	current = find_new_ids(row_set_source_create(merge->source), merge->base_id, merge->source,
						   field, filter);
	count = current->count == 0 ? 0 : row_set_semijoin(key, incoming, current)->count;
	if (count > 0)
		merge_refuse(merge->clone,
					 psprintf("Both sides have generated the same values of column \"%s\", in "
							  INT64_FORMAT " of the clone's rows.", twin->name, count),
					 "Move the clone's sequence well past the source's with setval(), and set the "
					 "column to DEFAULT in those rows.");
}

/*
 * Raises 55006 if another session might still insert one of the clone's ids into the source.
 *
 * That is possible if the source's sequence, at this position, has passed an unreserved id.  No
 * committed row has it, but an open transaction or a session's cache might.  Writers keep their
 * lock on the sequence until they end, so a ShareLock shows that there are none.
 */
static void
check_unseen_ids(const IdAdvance *advance, SequencePosition position)
{
	Oid			sequence = advance->sequence;
	bool		is_cached = sequence_parameters(sequence)->seqcache > 1;

	if (!advance->has_unreserved || position <= advance->first_unreserved)
		return;
	if (is_cached || !ConditionalLockRelationOid(sequence, ShareLock))
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_IN_USE),
				errmsg("cannot merge values that sequence \"%s\" may have issued to another session",
					   get_rel_name(sequence)),
				is_cached ? errhint("Alter the sequence to CACHE 1 for the merge.") :
				errhint("Try again when no transaction is inserting into the source."));
	UnlockRelationOid(sequence, ShareLock);
}

/*
 * Raises an error if an advance is unsafe or impossible.  last_value is that of the clone's
 * sequence.
 */
static void
check_advance(const IdAdvance *advance, int64 last_value)
{
	Form_pg_sequence form = sequence_parameters(advance->sequence);
	SequencePosition position = sequence_position(advance->sequence);
	const char *name = get_rel_name(advance->sequence);

	check_unseen_ids(advance, position);
	if (position >= advance->goal)
		return;
	if (pg_class_aclcheck(advance->sequence, GetUserId(), ACL_UPDATE) != ACLCHECK_OK)
		ereport(ERROR,
				errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				errmsg("permission denied for sequence %s", name),
				errdetail("A merge needs UPDATE on it, to skip the values that the other table has used."));
	if (sequence_orient(form, last_value) > sequence_limit(form))
		ereport(ERROR,
				errcode(ERRCODE_NUMERIC_VALUE_OUT_OF_RANGE),
				errmsg("sequence \"%s\" cannot advance to %lld", name, (long long) last_value),
				errhint("Give the sequences of the clone and its source the same limits."));
}

List *
id_ranges_plan(const RowMerge *merge, const Definition *clone, const Definition *source,
			   bool replaces, MemoryContext context)
{
	const Hold *hold = replaces ? NULL : hold_of(merge->clone->table);
	List	   *advances = NIL;

	foreach_ptr(const DefinedColumn, column, source->columns)
	{
		const DefinedColumn *twin = definition_counterpart(clone, column, merge->cloned_schema);
		ListCell   *own;
		ListCell   *other;

		forboth(own, column->sequences, other, twin == NULL ? NIL : twin->sequences)
		{
			const DefinedSequence *used = lfirst(other);
			Oid			sequence = ((DefinedSequence *) lfirst(own))->oid;
			SequencePosition last = sequence_orient(sequence_parameters(sequence),
													used->last_value);
			IdAdvance	advance = {
				.sequence = sequence,
				.goal = used->is_called ? last + 1 : last,
				.has_unreserved = true,
				.first_unreserved = BEFORE_ALL
			};
			IdRange		range = {.first = BEFORE_ALL, .end = BEFORE_ALL};
			MemoryContext work;

			/* The clone has not used its sequence. */
			if (id_range_find(hold, twin->field, &range) &&
				sequence_position(used->oid) == range.first)
				continue;

			/* Restarting either sequence voids the range. */
			if (sequence_position(sequence) >= range.end && last >= range.first)
				advance.first_unreserved = range.end;
			if (!replaces && column->field != NULL && !lake_type_is_nested(column->field->type))
				check_new_ids(merge, column, twin, &advance);
			check_advance(&advance, used->last_value);
			work = MemoryContextSwitchTo(context);
			advances = lappend_copy(advances, advance);
			MemoryContextSwitchTo(work);
		}
	}
	return advances;
}

/*
 * Checks all sequences before it advances the first, so that a refusal usually changes none.  Each
 * is checked again at the position that the advance has replaced, in case of a concurrent
 * nextval().
 */
void
id_ranges_advance(const List *advances)
{
	foreach_ptr(const IdAdvance, advance, advances)
		check_unseen_ids(advance, sequence_position(advance->sequence));
	foreach_ptr(const IdAdvance, advance, advances)
		check_unseen_ids(advance, sequence_advance(advance->sequence, advance->goal, 0));
}
