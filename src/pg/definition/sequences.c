/*
 * Advancing sequences, so that no generated id is issued twice.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/relation.h"
#include "access/xact.h"
#include "access/xloginsert.h"
#include "catalog/partition.h"
#include "commands/sequence.h"
#include "miscadmin.h"
#include "nodes/nodeFuncs.h"
#include "rewrite/rewriteHandler.h"
#include "storage/bufmgr.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"

#include "pg/config/guc.h"
#include "pg/definition/sequences.h"
#include "pg/pending/open_relation.h"
#include "pg/relation/privilege.h"
#include "pg/util/compat.h"
#include "pg/util/identity.h"
#include "pg/util/internal_query.h"
#include "pg/util/lake_objects.h"
#include "pg/util/system_scan.h"
#include "pg/util/try.h"

/* ---- positions ---- */

Form_pg_sequence
sequence_parameters(Oid sequence)
{
	return (Form_pg_sequence) GETSTRUCT(system_cached_row(SEQRELID, sequence));
}

static SequencePosition
next_position(Form_pg_sequence form, SequencePosition last_value, bool is_called)
{
	return sequence_orient(form, last_value + (is_called ? form->seqincrement : 0));
}

SequencePosition
sequence_position(Oid sequence)
{
	const DefinedSequence *state = definition_read_sequence(sequence);

	return next_position(sequence_parameters(sequence), state->last_value, state->is_called);
}

/*
 * setval() could undo a concurrent nextval(), and locking the sequence would deadlock with a writer
 * that is waiting to commit.  So we compare and set under the buffer lock, which nextval() takes.
 */
SequencePosition
sequence_advance(Oid sequence, SequencePosition goal, int64 count)
{
	Relation	rel = relation_open(sequence, RowExclusiveLock);
	Form_pg_sequence form = sequence_parameters(sequence);
	SequencePosition step = sequence_orient(form, form->seqincrement);
	Buffer		buffer = ReadBuffer(rel, 0);
	Page		page = BufferGetPage(buffer);
	HeapTupleHeader row;
	Form_pg_sequence_data state;
	SequencePosition previous;
	SequencePosition steps;

	/* Only a transaction that has an ID flushes the WAL when it commits. */
	(void) GetTopTransactionId();
	LockBuffer(buffer, BUFFER_LOCK_EXCLUSIVE);
	row = (HeapTupleHeader) PageGetItem(page, PageGetItemId(page, FirstOffsetNumber));
	state = (Form_pg_sequence_data) ((char *) row + row->t_hoff);
	previous = next_position(form, state->last_value, state->is_called);
	steps = Max(count, (goal - previous + step - 1) / step);
	if (steps > 0)
	{
		SequencePosition last = Min(previous + (steps - 1) * step, sequence_limit(form));

		START_CRIT_SECTION();
		state->last_value = (int64) sequence_orient(form, last);
		state->is_called = true;
		state->log_cnt = 0;
		MarkBufferDirty(buffer);
		if (RelationNeedsWAL(rel))
			(void) log_newpage_buffer(buffer, true);
		END_CRIT_SECTION();
	}
	UnlockReleaseBuffer(buffer);
	relation_close(rel, NoLock);
	return previous;
}

Oid
sequence_of_column(Oid relid, const char *name)
{
	Relation	rel = relation_open(relid, AccessShareLock);
	AttrNumber	attnum = get_attnum(relid, name);
	Oid			type = attnum <= 0 ? InvalidOid : getBaseType(get_atttype(relid, attnum));
	Node	   *node = NULL;

	if (type == INT2OID || type == INT4OID || type == INT8OID)
		node = strip_implicit_coercions(build_column_default(rel, attnum));
	relation_close(rel, NoLock);
	if (node != NULL && IsA(node, NextValueExpr))
		return ((NextValueExpr *) node)->seqid;
	if (node == NULL || !IsA(node, FuncExpr) || ((FuncExpr *) node)->funcid != F_NEXTVAL)
		return InvalidOid;
	node = linitial(((FuncExpr *) node)->args);
	if (!IsA(node, Const) || ((Const *) node)->constisnull ||
		get_rel_relkind(DatumGetObjectId(((Const *) node)->constvalue)) != RELKIND_SEQUENCE)
		return InvalidOid;
	return DatumGetObjectId(((Const *) node)->constvalue);
}

/* ---- the ranges of clones ---- */

void
id_range_append(StringInfo ranges, int32 field_id, IdRange range)
{
	if (range.end <= PG_INT64_MAX)
		appendStringInfo(ranges, "(%d %lld %lld)", field_id, (long long) range.first,
						 (long long) range.end);
}

bool
id_range_find(const Hold *hold, const LakeField *field, IdRange *range)
{
	const char *entry = hold == NULL || field == NULL ? NULL :
		strstr(hold->id_ranges, psprintf("(%d ", field->id));
	long long	first;
	long long	end;

	if (entry == NULL || sscanf(entry, "(%*d %lld %lld", &first, &end) != 2)
		return false;
	*range = (IdRange) {first, end};
	return true;
}

/* ---- restored rows ---- */

/* The search for the position that a sequence must reach */
typedef struct IdSearch
{
	Oid			relid;
	Form_pg_attribute column;
	Form_pg_sequence form;
	SequencePosition goal;
} IdSearch;

/* RowCallback */
static void
pass_id(TupleTableSlot *row, void *arg)
{
	IdSearch   *search = arg;
	bool		is_null;
	Datum		id = slot_getattr(row, 1, &is_null);

	if (!is_null)
		search->goal = sequence_orient(search->form, DatumGetInt64(id)) + 1;
}

/* Unlike a snapshot, a query also shows the rows that a format stages until the commit. */
static void
pass_rows(IdSearch *search)
{
	Form_pg_sequence form = search->form;
	const char *name = quote_identifier(NameStr(search->column->attname));
	long long	next = (long long) sequence_orient(form, search->goal);
	bool		ascends = form->seqincrement > 0;
	QueryScope	scope = {0};
	const char *sql;

	if (search->goal > sequence_limit(form))
		return;
	sql = psprintf("SELECT %s(s.%s)::int8 FROM %s s WHERE s.%s BETWEEN %lld AND %lld",
				   ascends ? "max" : "min", name, internal_table(&scope, search->relid), name,
				   ascends ? next : (long long) form->seqmin,
				   ascends ? (long long) form->seqmax : next);
	(void) internal_run(internal_select(&scope, sql, list_make1_oid(INT8OID)), pass_id, search);
}

/* The values after the last row may belong to a clone, or in a clone, to its source. */
static void
pass_ranges(IdSearch *search)
{
	const LakeOpen how = {.snapshot = GetActiveSnapshot()};
	const LakeRelation *relation = lake_relation_open(search->relid, &how);
	const LakeField *field = relation->columns[search->column->attnum - 1].field;
	IdRange		range;

	if (id_range_find(hold_of(relation->table), field, &range))
		search->goal = Max(search->goal, range.first);
	foreach_ptr(const Hold, hold, holds_on(relation->table->uuid))
	{
		if (id_range_find(hold, field, &range))
			search->goal = Max(search->goal, range.end);
	}
}

/* lake_try callback.  A revert changes the session's branch, but a rollback changes main. */
static void
find_goal(void *arg)
{
	IdSearch   *search = arg;
	SavedIdentity caller = identity_begin_work(relation_owner(search->relid));
	SequencePosition start = search->goal;

	setting_override("lakefdw.as_of", "");
	CommandCounterIncrement();
	PushActiveSnapshot(GetTransactionSnapshot());
	pass_rows(search);
	if (lake_branch[0] != '\0')
	{
		setting_override("lakefdw.branch", "");
		pass_rows(search);
	}
	if (search->goal > start)
		pass_ranges(search);
	PopActiveSnapshot();
	identity_restore(&caller);
}

/* Returns a DETAIL if ids might still be repeated. */
static const char *
cover_column(Oid relid, Form_pg_attribute column, Oid sequence)
{
	IdSearch	search = {relid, column, sequence_parameters(sequence)};
	bool		may_update = pg_class_aclcheck(sequence, GetUserId(), ACL_UPDATE) == ACLCHECK_OK;
	bool		may_be_cached;

	if (search.form->seqcycle)
		return NULL;

	/* With setval(), even the presence of a warning would reveal the last id. */
	if (may_update && !privilege_reads_column(relid, column->attnum, GetUserId()))
		return "Checking it requires the SELECT privilege on the column.";
	search.goal = sequence_position(sequence);
	if (lake_try(find_goal, &search) != NULL)
		return "The column could not be read.";
	if (search.goal <= sequence_position(sequence))
		return NULL;
	if (!may_update)
		return "Advancing it requires the UPDATE privilege on it.";

	/* A default can name any sequence, which its author could thus exhaust. */
	if (pg_class_aclcheck(sequence, relation_owner(relid), ACL_UPDATE) != ACLCHECK_OK)
		return "The owner of the table lacks the UPDATE privilege on it.";
	may_be_cached = search.form->seqcache > 1 && definition_read_sequence(sequence)->is_called;
	(void) sequence_advance(sequence, search.goal, 0);
	return may_be_cached ? "It has been advanced, but sessions may have cached values." : NULL;
}

void
sequences_cover_rows(Oid relid)
{
	Relation	rel = relation_open(relid, NoLock);
	List	   *tables = lcons_oid(relid, get_rel_relispartition(relid) ?
								   get_partition_ancestors(relid) : NIL);

	for (int i = 0; i < RelationGetNumberOfAttributes(rel); i++)
	{
		Form_pg_attribute column = TupleDescAttr(RelationGetDescr(rel), i);
		Oid			sequence = InvalidOid;
		const char *problem;

		foreach_oid(table, tables)
		{
			if (!OidIsValid(sequence))
				sequence = sequence_of_column(table, NameStr(column->attname));
		}
		if (OidIsValid(sequence) && (problem = cover_column(relid, column, sequence)) != NULL)
			ereport(WARNING,
					errmsg("sequence \"%s\" might repeat values of column \"%s\" of table \"%s\"",
						   get_rel_name(sequence), NameStr(column->attname), get_rel_name(relid)),
					errdetail_internal("%s", problem),
					errhint("Its owner can move it past those values with ALTER SEQUENCE ... RESTART WITH."));
	}
	relation_close(rel, NoLock);
}
