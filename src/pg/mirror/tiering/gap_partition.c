/*
 * The partitions that stand in for old ones, whose cold rows have outlived them.
 *
 * pg_dump reads only the leaves of a table, and a recall needs a leaf to put its row in.  So where
 * no partition covers the cold rows of a transparent table, a gap partition does.
 *
 * Tools that manage partitions know nothing of it.  So it gives way to a new partition, it is
 * created again if it is dropped, and it is not detached.  Its mark is a comment, which dumps keep.
 */
#include "postgres.h"

#include "access/table.h"
#include "access/xact.h"
#include "catalog/namespace.h"
#include "catalog/partition.h"
#include "catalog/pg_partitioned_table.h"
#include "commands/comment.h"
#include "commands/defrem.h"
#include "miscadmin.h"
#include "parser/parse_utilcmd.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"
#include "utils/timestamp.h"

#include "pg/mirror/cold_rows.h"
#include "pg/mirror/mirror_source.h"
#include "pg/mirror/mirror_writer.h"
#include "pg/mirror/tiering/cold_partition.h"
#include "pg/mirror/tiering/gap_partition.h"
#include "pg/mirror/tiering/subscription.h"
#include "pg/mirror/transparency.h"
#include "pg/util/compat.h"
#include "pg/util/ddl_command.h"
#include "pg/util/grants.h"
#include "pg/util/lake_objects.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/system_scan.h"

#define GAP_COMMENT "lakefdw: covers the cold rows of partitions that were removed"

typedef struct GapFill
{
	const Mirror *mirror;
	Boundary	boundary;
	GapKind		kind;
} GapFill;

/* Is a gap partition being removed for another partition? */
static bool is_yielding = false;

bool
gap_partition_is_marked(Oid relid)
{
	return strings_equal(GetComment(relid, RelationRelationId, 0), GAP_COMMENT);
}

/* ---- creating ---- */

/* RowCallback: stores the first column, which is passed by value, in the NullableDatum arg. */
static void
receive_time(TupleTableSlot *row, void *arg)
{
	NullableDatum *time = arg;

	time->value = slot_getattr(row, 1, &time->isnull);
}

/*
 * Returns false if a gap has no rows, and otherwise starts it in the year of its first row at the
 * earliest.  Tools fail on MINVALUE, and the exact time could reveal a hidden row.
 */
static bool
find_rows(const GapFill *self, Oid parent, TimeSpan *gap)
{
	const Boundary *boundary = &self->boundary;
	QueryScope	scope = {0};
	const char *in_parent = mirror_partition_sql(&scope, parent);
	const char *sql = psprintf("SELECT min(%s) FROM %s s WHERE %s AND %s AND %s",
							   quote_identifier(boundary->column),
							   mirror_table_sql(&scope, self->mirror->target),
							   boundary_sql(boundary, ">=", gap->from),
							   boundary_sql(boundary, "<", gap->to),
							   in_parent != NULL ? in_parent : "true");
	NullableDatum first = {.isnull = true};
	Datum		year;

	(void) cold_rows_visit(self->mirror, &scope, sql, list_make1_oid(boundary->type), receive_time,
						   &first);
	if (first.isnull)
		return false;
	year = DirectFunctionCall2(timestamp_trunc, CStringGetTextDatum("year"),
							   TimestampGetDatum(boundary_from_datum(boundary, first.value)));
	if (gap->from == DT_NOBEGIN)
		gap->from = DatumGetTimestamp(year);
	return true;
}

/* Creates a partition for a span that has none, if it needs one. */
static void
fill_gap(const GapFill *self, Oid parent, TimeSpan gap)
{
	const Boundary *boundary = &self->boundary;
	Oid			schema = get_rel_namespace(parent);
	const char *name;
	Oid			relid;

	if (gap.from >= gap.to || (self->kind != GAP_ANY && !find_rows(self, parent, &gap)))
		return;
	name = ChooseRelationName(get_rel_name(parent), NULL, "cold", schema, false);
	ddl_run(psprintf("CREATE TABLE %s PARTITION OF %s FOR VALUES FROM (%s) TO (%s) USING heap",
					 quote_qualified_identifier(ddl_schema_name(schema), name),
					 ddl_quoted_name(parent),
					 gap.from == DT_NOBEGIN ?
					 "MINVALUE" : quote_literal_cstr(boundary_text(boundary, gap.from)),
					 quote_literal_cstr(boundary_text(boundary, gap.to))));
	if (self->kind == GAP_ORDINARY)
		return;

	/* Default privileges would bypass the parent's policies. */
	relid = get_relname_relid(name, schema);
	if (relation_partition_parent(relid) != parent)
		elog(ERROR, "partition \"%s\" was renamed during its creation", name);
	relation_revoke_all(relid);
	CreateComments(relid, RelationRelationId, 0, GAP_COMMENT);
	CommandCounterIncrement();
}

/* Creates partitions for the parts of a span that a table's ranges leave open. */
static void
fill_span(const GapFill *self, Oid parent, TimeSpan span)
{
	foreach_ptr(const RangePartition, partition, cold_partition_list(parent, &self->boundary))
	{
		fill_gap(self, parent, (TimeSpan) {span.from, Min(partition->span.from, span.to)});
		span.from = Max(span.from, partition->span.to);
	}
	fill_gap(self, parent, span);
}

/*
 * Is a table partitioned by ranges of the tiering column alone, and has it no default partition
 * that may keep the cold rows?  That of a subscriber may not.  Its cold rows come from dropped
 * partitions, and must survive the TRUNCATE that precedes a new copy.
 */
static bool
can_have_gaps(const GapFill *self, Oid parent)
{
	Form_pg_partitioned_table key;

	if (!strings_equal(mirror_partition_column(parent), self->boundary.column))
		return false;
	key = (Form_pg_partitioned_table) GETSTRUCT(system_cached_row(PARTRELID, parent));
	if (key->partstrat != PARTITION_STRATEGY_RANGE || key->partnatts != 1)
		return false;
	return !OidIsValid(key->partdefid) ||
		(self->kind != GAP_ORDINARY && subscription_feed(parent).state != FEED_NONE);
}

void
gap_partitions_create(const Mirror *mirror, GapKind kind)
{
	GapFill		self = {mirror, mirror_latest_boundary(mirror), kind};

	foreach_oid(parent, mirror_source_tables(mirror->source, AccessShareLock))
	{
		if (can_have_gaps(&self, parent))
			fill_span(&self, parent, (TimeSpan) {DT_NOBEGIN, self.boundary.value});
	}
}

/* Switches to the owner.  The database's event triggers may run, unless that gains privileges. */
static SavedIdentity
become_owner(const Mirror *mirror)
{
	bool		is_for_owner = has_privs_of_role(GetUserId(), mirror->owner) &&
		identity_callers_have(mirror->owner);
	SavedIdentity caller = mirror_writer_become(mirror);

	(void) identity_forbid_user_code(!is_for_owner);
	return caller;
}

void
gap_partitions_fill(Oid target, GapKind kind)
{
	const Mirror *mirror = mirror_get(target);
	SavedIdentity caller;

	if (mirror == NULL || !mirror_is_transparent(mirror) || !mirror_has_cold_rows(mirror))
		return;
	caller = become_owner(mirror);
	gap_partitions_create(mirror, kind);
	identity_restore(&caller);
}

void
gap_partitions_replace(const List *gaps)
{
	foreach_ptr(const Gap, gap, is_yielding ? NIL : gaps)
	{
		/* The same command may have dropped the parent too. */
		GapFill		self = {transparent_mirror_containing(gap->parent), .kind = GAP_ANY};
		SavedIdentity caller;

		if (self.mirror == NULL)
			continue;
		self.boundary = mirror_latest_boundary(self.mirror);
		caller = become_owner(self.mirror);
		fill_span(&self, gap->parent, gap->span);
		identity_restore(&caller);
	}
}

/* ---- the user's commands ---- */

/* Returns the clause of an ALTER TABLE whose subcommand has this type, or NULL. */
static const PartitionCmd *
clause_of(const Node *statement, AlterTableType type)
{
	const AlterTableCmd *command;

	if (!IsA(statement, AlterTableStmt))
		return NULL;
	command = linitial(((const AlterTableStmt *) statement)->cmds);
	return command->subtype == type ? castNode(PartitionCmd, command->def) : NULL;
}

/* Returns the mirror of a table of the user, if that is transparent or a partition of one. */
static const Mirror *
own_mirror(Oid relid)
{
	if (!OidIsValid(relid) || !privilege_is_owner(relid, GetUserId()))
		return NULL;
	return transparent_mirror_containing(relid);
}

/* Returns the RangePartitions of a table's gaps that overlap a bound, as the user wrote it. */
static List *
overlapped_gaps(const Mirror *mirror, Oid parent, const PartitionBoundSpec *raw, const char *text)
{
	Boundary	boundary = mirror_latest_boundary(mirror);
	Relation	rel = table_open(parent, AccessShareLock);
	ParseState *pstate = make_parsestate(NULL);
	List	   *gaps = NIL;

	pstate->p_sourcetext = text;
	foreach_ptr(RangePartition, partition, cold_partition_list(parent, &boundary))
	{
		TimeSpan	span;

		if (!gap_partition_is_marked(partition->relid))
			continue;
		span = cold_partition_span(&boundary,
								   transformPartitionBound(pstate, rel, copyObjectImpl(raw)));
		if (span.from < partition->span.to && partition->span.from < span.to)
			gaps = lappend(gaps, partition);
	}

	/* Two commands that both kept this lock would deadlock. */
	table_close(rel, AccessShareLock);
	return gaps;
}

/* Removes a gap partition.  It is detached first, because a foreign key can depend on it. */
static void
remove_gap(Oid parent, Oid relid)
{
	PG_TRY();
	{
		is_yielding = true;
		ddl_run(psprintf("ALTER TABLE %s DETACH PARTITION %s", ddl_quoted_name(parent),
						 ddl_quoted_name(relid)));
		ddl_run(psprintf("DROP TABLE %s", ddl_quoted_name(relid)));
	}
	PG_FINALLY();
	{
		is_yielding = false;
	}
	PG_END_TRY();
}

List *
gap_partitions_yield(const Node *statement, const char *text)
{
	const CreateStmt *create = IsA(statement, CreateStmt) ? (const CreateStmt *) statement : NULL;
	const PartitionCmd *attach = clause_of(statement, AT_AttachPartition);
	const PartitionBoundSpec *bound = create != NULL ? create->partbound :
		attach != NULL ? attach->bound : NULL;
	const Mirror *mirror;
	List	   *gaps = NIL;
	Oid			parent;

	if (bound == NULL || bound->is_default || !transparency_is_in_use())
		return NIL;
	parent = RangeVarGetRelid(create != NULL ? linitial(create->inhRelations) :
							  ((const AlterTableStmt *) statement)->relation, NoLock, true);
	if ((mirror = own_mirror(parent)) == NULL)
		return NIL;
	foreach_ptr(const RangePartition, partition, overlapped_gaps(mirror, parent, bound, text))
	{
		Gap			gap = {parent, partition->span};

		mirror_lock_exclusively(mirror);
		remove_gap(parent, partition->relid);
		gaps = lappend_copy(gaps, gap);
	}
	return gaps;
}

void
gap_check_new_partition(Oid relid)
{
	const Mirror *mirror = transparent_mirror_containing(relid);

	if (mirror != NULL && mirror->phase == MIRROR_TIERED && relid != mirror->source &&
		get_rel_relkind(relid) == RELKIND_PARTITIONED_TABLE && mirror_has_cold_rows(mirror) &&
		cold_partition_has_rows(mirror, relid))
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("partition \"%s\" cannot be partitioned because cold rows belong to it",
					   get_rel_name(relid)),
				errhint("Use an ordinary partition for those rows."));
}

bool
gap_partition_ignores(const Node *statement)
{
	const PartitionCmd *detach = clause_of(statement, AT_DetachPartition);
	Oid			parent;
	Oid			relid;

	if (detach == NULL || is_yielding || !transparency_is_in_use())
		return false;
	parent = RangeVarGetRelid(((const AlterTableStmt *) statement)->relation, NoLock, true);
	relid = RangeVarGetRelid(detach->name, NoLock, true);
	if (own_mirror(parent) == NULL || relation_partition_parent(relid) != parent ||
		!gap_partition_is_marked(relid))
		return false;
	ereport(NOTICE,
			errmsg("partition \"%s\" stays attached, because it covers cold rows",
				   get_rel_name(relid)));
	return true;
}
