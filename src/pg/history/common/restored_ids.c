/*
 * Advancing sequences past the ids of restored rows.
 *
 * A sequence may have been restarted or created again since those rows were written, and would then
 * issue their ids a second time.  We search each column that takes its values from a sequence for
 * the last id that is still ahead of it.  Positions are oriented so that they ascend even if the
 * sequence descends; see definition/sequences.h.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/relation.h"
#include "access/xact.h"
#include "catalog/partition.h"
#include "miscadmin.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"

#include "pg/config/guc.h"
#include "pg/definition/sequences.h"
#include "pg/history/common/restored_ids.h"
#include "pg/history/merge/row_change.h"
#include "pg/pending/open_relation.h"
#include "pg/relation/column_binding.h"
#include "pg/relation/privilege.h"
#include "pg/util/compat.h"
#include "pg/util/identity.h"
#include "pg/util/internal_query.h"
#include "pg/util/lake_objects.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/system_scan.h"
#include "pg/util/try.h"

/* The search for the position that a sequence must reach */
typedef struct IdSearch
{
	Oid			relid;
	Form_pg_attribute column;
	Form_pg_sequence form;
	int64		previous_id;
	SequencePosition start;		/* the sequence's present position */
	SequencePosition goal;		/* just after the last id that was found */
	bool		is_partial;		/* does that leave out restored ids? */
} IdSearch;

/* The arguments and the result of read_previous() */
typedef struct PreviousIds
{
	const IdSearch *search;
	const LakeRelation *relation;
	const LakeField *field;
	IdRange		ahead;
} PreviousIds;

/* RowCallback that sets the goal just after the id in a row, unless that is null. */
static void
pass_id(TupleTableSlot *row, void *arg)
{
	IdSearch   *search = arg;
	bool		is_null;
	Datum		id = slot_getattr(row, 1, &is_null);

	if (!is_null)
		search->goal = sequence_orient(search->form, DatumGetInt64(id)) + 1;
}

/*
 * Moves the goal past the column's last id that is not beyond a limit.  We run a query because,
 * unlike a snapshot, it also shows the rows that a format stages until the commit.
 */
static void
pass_rows(IdSearch *search, SequencePosition limit)
{
	Form_pg_sequence form = search->form;
	const char *name = quote_identifier(NameStr(search->column->attname));
	long long	next = (long long) sequence_orient(form, search->goal);
	long long	last = (long long) sequence_orient(form, limit);
	bool		ascends = form->seqincrement > 0;
	QueryScope	scope = {0};
	const char *sql;

	if (search->goal > limit)
		return;
	sql = psprintf("SELECT %s(s.%s)::int8 FROM %s s WHERE s.%s BETWEEN %lld AND %lld",
				   ascends ? "max" : "min", name, internal_table(&scope, search->relid), name,
				   Min(next, last), Max(next, last));
	(void) internal_run(internal_select(&scope, sql, list_make1_oid(INT8OID)), pass_id, search);
}

/*
 * Recomputes the goal from the ids up to a limit.  Both the session's branch and main are
 * searched, since a revert changes the former and a rollback the latter.
 */
static void
search_up_to(IdSearch *search, SequencePosition limit)
{
	const char *branch = pstrdup(lake_branch);

	search->goal = search->start;
	pass_rows(search, limit);
	if (branch[0] == '\0')
		return;
	setting_override("lakefdw.branch", "");
	pass_rows(search, limit);
	setting_override("lakefdw.branch", branch);
}

/* Returns the range that encloses the previous snapshot's ids from the start onward. */
static IdRange
find_ids_ahead(const IdSearch *search, const LakeRelation *relation, const LakeField *field)
{
	LakeArena  *arena = lake_current_arena();
	const LakeSelector old = {.kind = LAKE_SELECT_SNAPSHOT, .snapshot_id = search->previous_id};
	LakeValue	next = {.i = (int64) sequence_orient(search->form, search->start)};
	bool		ascends = search->form->seqincrement > 0;
	RowSet	   *rows = row_set_create(row_set_source_create(relation));
	RowReader	ids = {arena, &field, 1};
	IdRange		range = {.first = search->goal, .end = search->start};
	LakeBatch	batch;

	row_set_add_difference(NULL, rows, NULL, relation_resolve(relation, &old).snapshot,
						   predicate_leaf(arena, ascends ? PREDICATE_GE : PREDICATE_LE, field,
										  &next, 1));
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

				lake_value_from_slot(field->type, vector_value(vector, batch.selection[i]), &id);
				range.first = Min(range.first, sequence_orient(search->form, id.i));
				range.end = Max(range.end, sequence_orient(search->form, id.i) + 1);
			}
		}
	}
	return range;
}

/* lake_try callback that sets PreviousIds.ahead. */
static void
read_previous(void *arg)
{
	PreviousIds *ids = arg;

	ids->ahead = find_ids_ahead(ids->search, ids->relation, ids->field);
}

/*
 * Lowers the goal so that it ignores two kinds of ids.
 *
 * Ids that were ahead of the sequence before the rows were restored were given explicitly, and must
 * not make it jump.  That does not follow if it has reached them, or if this transaction has
 * restarted it.  If the previous snapshot is damaged, the higher goal is the safe one.
 *
 * Ids in the last sixteenth of the remaining values would nearly exhaust the sequence, which would
 * stop all inserts.  Ignoring those sets is_partial.
 */
static void
ignore_outliers(IdSearch *search, const LakeRelation *relation, const LakeField *field)
{
	HeapTuple	row = system_cached_row(RELOID, search->form->seqrelid);
	SequencePosition limit = sequence_limit_for_type(search->form, search->column->attlen);

	if (search->previous_id != -1 && field != NULL && value_form(field->type) == VALUE_INTEGER &&
		!TransactionIdIsCurrentTransactionId(HeapTupleHeaderGetXmin(row->t_data)))
	{
		PreviousIds ids = {search, relation, fields_copy_as_optional(field, 1)};

		if (lake_try(read_previous, &ids) == NULL &&
			ids.ahead.first > search->start && ids.ahead.end >= search->goal)
			search_up_to(search, ids.ahead.first - 1);
	}
	limit -= (limit - search->start) / 16;
	search->is_partial = search->goal - 1 > limit;
	if (search->is_partial)
		search_up_to(search, limit);
}

/*
 * Moves the goal past the id ranges of the table's clones and, in a clone, to the start of its own
 * range.  The values after the last row may belong to a clone, or in a clone, to its source.
 */
static void
pass_ranges(IdSearch *search, const LakeRelation *relation, const LakeField *field)
{
	IdRange		range;

	if (id_range_find(hold_of(relation->table), field, &range))
		search->goal = Max(search->goal, range.first);
	foreach_ptr(const Hold, hold, holds_on(relation->table->uuid))
	{
		if (id_range_find(hold, field, &range))
			search->goal = Max(search->goal, range.end);
	}
}

/* lake_try callback that computes the goal of an IdSearch, reading the table as its owner. */
static void
find_goal(void *arg)
{
	IdSearch   *search = arg;
	SavedIdentity caller = identity_begin_work(relation_owner(search->relid));

	setting_override("lakefdw.as_of", "");
	CommandCounterIncrement();
	PushActiveSnapshot(GetTransactionSnapshot());
	search_up_to(search, sequence_limit(search->form));
	if (search->goal > search->start)
	{
		const LakeOpen how = {.snapshot = GetActiveSnapshot()};
		const LakeRelation *relation = lake_relation_open(search->relid, &how);
		const LakeField *field = relation->columns[search->column->attnum - 1].field;

		binding_require_column(&relation->columns[search->column->attnum - 1]);
		ignore_outliers(search, relation, field);
		if (search->goal > search->start)
			pass_ranges(search, relation, field);
	}
	PopActiveSnapshot();
	identity_restore(&caller);
}

/* Raises 42501 unless a role may advance a sequence that is behind the ids of a column. */
static void
check_may_advance(Oid sequence, Form_pg_attribute column, Oid role)
{
	if (pg_class_aclcheck(sequence, role, ACL_UPDATE) != ACLCHECK_OK)
		ereport(ERROR,
				errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				errmsg("permission denied to advance sequence \"%s\"", get_rel_name(sequence)),
				errdetail("It would repeat the restored values of column \"%s\".",
						  NameStr(column->attname)),
				errhint("Grant role \"%s\" the UPDATE privilege on the sequence.",
						GetUserNameFromId(role, false)));
}

/* Reports an error of find_goal() without its text, which may quote what only the owner sees. */
[[noreturn]] static void
throw_unreadable(const IdSearch *search, const ErrorData *error)
{
	ereport(ERROR,
			errcode(error->sqlerrcode),
			errmsg("could not read the restored values of column \"%s\" of table \"%s\"",
				   NameStr(search->column->attname), get_rel_name(search->relid)),
			errdetail("Sequence \"%s\" might repeat them.", get_rel_name(search->form->seqrelid)),
			errhint("Check that the table's owner can read that version, and repeat the call."));
}

/* Warns of ids at the very end of a sequence's range, which it has not been advanced past. */
static void
warn_of_last_ids(const IdSearch *search)
{
	ereport(WARNING,
			errmsg("sequence \"%s\" might repeat values of column \"%s\" of table \"%s\"",
				   get_rel_name(search->form->seqrelid), NameStr(search->column->attname),
				   get_rel_name(search->relid)),
			errdetail("Advancing it past the last of them would nearly exhaust it."),
			errhint("Its owner can move it past those values with ALTER SEQUENCE ... RESTART WITH."));
}

/*
 * Advances one column's sequence past its ids, unless it cycles.  Raises an error if the
 * caller may not check or advance it, or if the column cannot be read.
 */
static void
cover_column(Oid relid, Form_pg_attribute column, Oid sequence, int64 previous_id)
{
	IdSearch	search = {
		.relid = relid,
		.column = column,
		.form = sequence_parameters(sequence),
		.previous_id = previous_id
	};
	bool		may_update = pg_class_aclcheck(sequence, GetUserId(), ACL_UPDATE) == ACLCHECK_OK;
	const ErrorData *error;

	if (search.form->seqcycle)
		return;

	/* With setval(), even the presence of a message would reveal the last id. */
	if (may_update && !privilege_reads_column(relid, column->attnum, GetUserId()))
		ereport(ERROR,
				errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				errmsg("permission denied to check sequence \"%s\"", get_rel_name(sequence)),
				errdetail("It might repeat the restored values of column \"%s\".",
						  NameStr(column->attname)),
				errhint("Grant role \"%s\" the SELECT privilege on the table.",
						GetUserNameFromId(GetUserId(), false)));
	search.start = sequence_position(sequence);
	error = lake_try(find_goal, &search);

	/* A column that another engine has dropped has no ids to repeat. */
	if (error != NULL && error->sqlerrcode == ERRCODE_UNDEFINED_COLUMN)
		return;
	if (error != NULL)
		throw_unreadable(&search, error);
	if (search.is_partial)
		warn_of_last_ids(&search);
	if (search.goal <= sequence_position(sequence))
		return;
	check_may_advance(sequence, column, GetUserId());

	/* A default can name any sequence, which its author could thus exhaust. */
	check_may_advance(sequence, column, relation_owner(relid));
	if (previous_id != -1 && definition_read_sequence(sequence)->is_called)
		ereport(WARNING,
				errmsg("sequence \"%s\" may have issued restored values of column \"%s\" again",
					   get_rel_name(sequence), NameStr(column->attname)),
				errdetail("It was in use while it was behind them, and has now been advanced.%s",
						  search.form->seqcache > 1 ? " Sessions may have cached values." : ""),
				errhint("Check table \"%s\" for duplicates.", get_rel_name(relid)));
	(void) sequence_advance(sequence, search.goal, 0);
}

void
sequences_cover_rows(Oid relid, int64 previous_id)
{
	Relation	rel = relation_open(relid, NoLock);
	List	   *tables = lcons_oid(relid, get_rel_relispartition(relid) ?
								   get_partition_ancestors(relid) : NIL);

	for (int i = 0; i < RelationGetNumberOfAttributes(rel); i++)
	{
		Form_pg_attribute column = TupleDescAttr(RelationGetDescr(rel), i);
		Oid			sequence = InvalidOid;

		foreach_oid(table, tables)
		{
			if (!OidIsValid(sequence))
				sequence = sequence_of_column(table, NameStr(column->attname));
		}
		if (OidIsValid(sequence))
			cover_column(relid, column, sequence, previous_id);
	}
	relation_close(rel, NoLock);
}
