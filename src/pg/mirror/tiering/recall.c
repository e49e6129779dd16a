/*
 * Moving the cold rows of a tiered mirror back into its source.
 *
 * 1. One transaction inserts the rows, removes the boundary and marks all rows as stale
 * (set_tiering.c).  It changes no row of the lake, so it works in a copy of the database.
 *
 * 2. Constraints are checked, since they have not covered the cold rows.  Triggers do not fire,
 * since they saw each row arrive and never saw it leave.
 */
#include "postgres.h"

#include "access/table.h"
#include "access/xact.h"
#include "commands/tablecmds.h"
#include "miscadmin.h"
#include "storage/lmgr.h"
#include "utils/acl.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "pg/mirror/cold_rows.h"
#include "pg/mirror/mirror_source.h"
#include "pg/mirror/mirror_triggers.h"
#include "pg/mirror/mirror_writer.h"
#include "pg/mirror/tiering/gap_partition.h"
#include "pg/mirror/tiering/recall.h"
#include "pg/util/compat.h"

typedef struct Recall
{
	const Mirror *mirror;
	Boundary	boundary;
	uint64		rows;
} Recall;

/* Error context callback: names the mirror, and adds a hint to the violation of a constraint. */
static void
explain_error(void *name)
{
	if (ERRCODE_TO_CATEGORY(geterrcode()) == ERRCODE_INTEGRITY_CONSTRAINT_VIOLATION)
		errhint("Change the source so that it accepts the cold row, or UPDATE or DELETE that row in \"%s\".",
				(const char *) name);
	errcontext("moving the cold rows of mirror \"%s\" back", (const char *) name);
}

/*
 * Inserts the cold rows into the source, with its triggers suspended.  arg is the Recall.  The
 * writer in effect limits the scan of the mirror to its cold rows.
 */
static void
insert_rows(void *arg)
{
	Recall	   *self = arg;
	const Mirror *mirror = self->mirror;
	ErrorContextCallback context = {
		.previous = error_context_stack,
		.callback = explain_error,
		.arg = get_rel_name(mirror->target)
	};
	QueryScope	scope = {0};
	List	   *columns = NIL;
	List	   *triggers;

	foreach_ptr(String, name, mirror_columns(mirror->source))
	{
		if (!get_attgenerated(mirror->source, get_attnum(mirror->source, strVal(name))))
			columns = lappend(columns, name);
	}
	error_context_stack = &context;
	gap_partitions_create(mirror, GAP_ORDINARY);
	triggers = mirror_suspend_triggers(mirror, mirror_source_tables(mirror->source, NoLock));
	self->rows = internal_run(internal_insert(&scope, mirror->source,
											  mirror_rows_sql(&scope, mirror->target, columns)),
							  NULL, NULL);
	mirror_resume_triggers(triggers);
	error_context_stack = context.previous;
}

/* Locks a table exclusively, and raises 55006 if a query of this session is using it. */
static void
lock_table(Oid relid)
{
	Relation	rel = table_open(relid, AccessExclusiveLock);

	CheckTableNotInUse(rel, "move cold rows of");
	table_close(rel, NoLock);
}

uint64
recall_cold_rows(const Mirror *mirror)
{
	MirrorState state = mirror_state_read(mirror->target, NULL);
	Recall		self = {.mirror = mirror, .boundary = boundary_of(mirror, &state)};
	List	   *dropped = list_difference(mirror_columns(mirror->target),
										  mirror_columns(mirror->source));
	SavedIdentity caller;

	if (IsolationUsesXactSnapshot())
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("cold rows can be moved back only in READ COMMITTED"));
	if (dropped != NIL)
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("cannot move the cold rows of mirror \"%s\" back",
					   get_rel_name(mirror->target)),
				errdetail("They have values in column \"%s\", which the source lacks.",
						  strVal(linitial(dropped))),
				errhint("Copy the values that you need, and drop that column from the mirror with ALTER TABLE."));
	mirror_lock_exclusively(mirror);
	lock_table(mirror->target);
	foreach_oid(relid, mirror_source_tables(mirror->source, AccessExclusiveLock))
		lock_table(relid);

	/* Like an INSERT by the owner, this evaluates constraints and indexes. */
	if (!has_privs_of_role(GetUserId(), mirror->owner) || !identity_callers_have(mirror->owner))
		ereport(ERROR,
				errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				errmsg("cannot move the cold rows of mirror \"%s\" back for a less privileged caller",
					   get_rel_name(mirror->target)),
				errhint("Run the command as the table's owner, outside any SECURITY DEFINER function."));
	caller = mirror_writer_become(mirror);
	(void) identity_forbid_user_code(false);
	CommandCounterIncrement();
	PushCopiedSnapshot(GetTransactionSnapshot());
	if (self.boundary.value != DT_NOBEGIN ||
		(mirror_is_being_restored(mirror) && state.tiering.restore != RESTORE_IS_WHOLE))
		cold_rows_read(mirror, insert_rows, &self);
	PopActiveSnapshot();
	identity_restore(&caller);
	return self.rows;
}
