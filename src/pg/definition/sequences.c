/*
 * Making the sequences of a table skip the values that its copy has used.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "catalog/pg_sequence.h"
#include "commands/sequence.h"
#include "miscadmin.h"
#include "storage/lmgr.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/syscache.h"

#include "pg/definition/sequences.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/system_scan.h"

/* About a tenth of a second of nextval() */
#define MAX_STEPS	1000000

static Form_pg_sequence
sequence_limits(Oid sequence)
{
	return (Form_pg_sequence) GETSTRUCT(system_cached_row(SEQRELID, sequence));
}

static bool
is_behind(const DefinedSequence *sequence, const DefinedSequence *goal, Form_pg_sequence limits)
{
	if (sequence->last_value == goal->last_value)
		return goal->is_called && !sequence->is_called;
	return (sequence->last_value < goal->last_value) == (limits->seqincrement > 0);
}

/* A change is the sequence with the position that it is to reach. */
static List *
add_change(List *changes, DefinedSequence sequence, const DefinedSequence *goal)
{
	Form_pg_sequence limits = sequence_limits(sequence.oid);

	if (!is_behind(&sequence, goal, limits))
		return changes;
	if (pg_class_aclcheck(sequence.oid, GetUserId(), ACL_UPDATE) != ACLCHECK_OK)
		ereport(ERROR,
				errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				errmsg("permission denied for sequence %s", sequence.name),
				errdetail("A merge needs UPDATE on it, to skip the values that the other table has used."));
	if (goal->last_value < limits->seqmin || goal->last_value > limits->seqmax)
		ereport(ERROR,
				errcode(ERRCODE_NUMERIC_VALUE_OUT_OF_RANGE),
				errmsg("sequence \"%s\" cannot advance to %lld", sequence.name,
					   (long long) goal->last_value),
				errhint("Give the sequences of the clone and its source the same limits."));
	sequence.last_value = goal->last_value;
	sequence.is_called = goal->is_called;
	return lappend_copy(changes, sequence);
}

List *
sequences_plan(const Definition *table, const Definition *other)
{
	List	   *changes = NIL;

	foreach_ptr(const DefinedColumn, column, table->columns)
	{
		const DefinedColumn *twin = definition_column(other, column->name);
		ListCell   *own;
		ListCell   *goal;

		forboth(own, column->sequences, goal, twin == NULL ? NIL : twin->sequences)
			changes = add_change(changes, *(DefinedSequence *) lfirst(own), lfirst(goal));
	}
	return changes;
}

/*
 * Without a lock, setval() could undo a concurrent nextval() that has just passed the goal.  But
 * waiting for the lock would deadlock with a writer that is waiting to commit.  So a sequence that
 * is in use reaches a nearby goal by nextval().
 */
static void
advance(const DefinedSequence *goal)
{
	bool		is_locked = ConditionalLockRelationOid(goal->oid, ShareRowExclusiveLock);
	Form_pg_sequence limits = sequence_limits(goal->oid);
	DefinedSequence *sequence = definition_read_sequence(goal->oid);
	double		steps = ((double) goal->last_value - sequence->last_value) / limits->seqincrement;

	if (is_behind(sequence, goal, limits) && (is_locked || steps > MAX_STEPS))
		(void) DirectFunctionCall3(setval3_oid, ObjectIdGetDatum(goal->oid),
								   Int64GetDatum(goal->last_value), BoolGetDatum(goal->is_called));
	else
	{
		/* A sequence that cycles might never pass the goal. */
		for (int64 i = 0; i - MAX_STEPS <= limits->seqcache && is_behind(sequence, goal, limits);
			 i++)
		{
			CHECK_FOR_INTERRUPTS();
			sequence->last_value = nextval_internal(goal->oid, false);
			sequence->is_called = true;
		}
	}
	if (is_locked)
		UnlockRelationOid(goal->oid, ShareRowExclusiveLock);
}

void
sequences_advance(const List *changes)
{
	foreach_ptr(const DefinedSequence, goal, changes)
		advance(goal);
}
