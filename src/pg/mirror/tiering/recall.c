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
#include "catalog/pg_partitioned_table.h"
#include "commands/defrem.h"
#include "commands/tablecmds.h"
#include "storage/lmgr.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"

#include "pg/mirror/cold_rows.h"
#include "pg/mirror/mirror_source.h"
#include "pg/mirror/mirror_triggers.h"
#include "pg/mirror/mirror_writer.h"
#include "pg/mirror/tiering/cold_partition.h"
#include "pg/mirror/tiering/recall.h"
#include "pg/util/compat.h"
#include "pg/util/ddl_command.h"
#include "pg/util/runtime_pg.h"

typedef struct Recall
{
	const Mirror *mirror;
	Boundary	boundary;
	uint64		rows;
} Recall;

/* Creates a partition for a span that has none, if there are cold rows in it. */
static void
fill_gap(const Recall *self, Oid parent, TimeSpan gap)
{
	const Boundary *boundary = &self->boundary;
	Oid			schema = get_rel_namespace(parent);
	const char *in_gap = psprintf("%s AND %s LIMIT 1", boundary_sql(boundary, ">=", gap.from),
								  boundary_sql(boundary, "<", gap.to));
	const char *name;

	if (gap.from >= gap.to || cold_rows_count(self->mirror, &(QueryScope) {0}, in_gap) == 0)
		return;
	name = ChooseRelationName(get_rel_name(parent), NULL, "cold", schema, false);
	ddl_run(psprintf("CREATE TABLE %s PARTITION OF %s FOR VALUES FROM (%s) TO (%s) USING heap",
					 quote_qualified_identifier(ddl_schema_name(schema), name),
					 ddl_quoted_name(parent),
					 gap.from == DT_NOBEGIN ?
					 "MINVALUE" : quote_literal_cstr(boundary_text(boundary, gap.from)),
					 quote_literal_cstr(boundary_text(boundary, gap.to))));
}

/*
 * Creates partitions for the cold rows that fall between a table's remaining ranges.  Does nothing
 * unless it is partitioned by ranges of the tiering column alone, and has no default partition.
 */
static void
create_partitions(const Recall *self, Oid parent)
{
	Timestamp	from = DT_NOBEGIN;
	Form_pg_partitioned_table key;

	if (!strings_equal(mirror_partition_column(parent), self->boundary.column))
		return;
	key = (Form_pg_partitioned_table) GETSTRUCT(SearchSysCacheCopy1(PARTRELID,
																	ObjectIdGetDatum(parent)));
	if (key->partstrat != PARTITION_STRATEGY_RANGE || key->partnatts != 1 ||
		OidIsValid(key->partdefid))
		return;
	foreach_ptr(const RangePartition, partition, cold_partition_list(parent, &self->boundary))
	{
		fill_gap(self, parent, (TimeSpan) {from, Min(partition->span.from, self->boundary.value)});
		from = partition->span.to;
	}
	fill_gap(self, parent, (TimeSpan) {from, self->boundary.value});
}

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
	foreach_oid(relid, mirror_source_tables(mirror->source, NoLock))
		create_partitions(self, relid);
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
	if (self.boundary.value != DT_NOBEGIN || mirror_is_being_restored(mirror))
		cold_rows_read(mirror, insert_rows, &self);
	PopActiveSnapshot();
	identity_restore(&caller);
	return self.rows;
}
