/*
 * Removing the cold rows of a transparent table for TRUNCATE.
 *
 * The command names the heap, but the lake has the only copy of those rows, and a role needs no
 * privilege on the mirror to remove them.  So a tag retains them for a week.
 *
 * The server has no hook between the BEFORE and the AFTER triggers of TRUNCATE.  So the rows go in
 * our BEFORE trigger, or at the end of the command if another trigger may yet read them.
 */
#include "postgres.h"

#include "access/table.h"
#include "access/xact.h"
#include "catalog/namespace.h"
#include "catalog/pg_trigger.h"
#include "miscadmin.h"
#include "storage/lmgr.h"
#include "utils/acl.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "pg/catalog/catalog_identity.h"
#include "pg/mirror/cold/pending_check.h"
#include "pg/mirror/cold_rows.h"
#include "pg/mirror/mirror_triggers.h"
#include "pg/mirror/mirror_writer.h"
#include "pg/mirror/tiering/cold_partition.h"
#include "pg/mirror/tiering/cold_truncate.h"
#include "pg/mirror/tiering/gap_partition.h"
#include "pg/mirror/transparency.h"
#include "pg/transaction/metadata_change.h"
#include "pg/util/compat.h"
#include "pg/util/ddl_command.h"
#include "pg/util/system_scan.h"

typedef struct Truncation
{
	const Mirror *mirror;
	QueryScope	scope;
	const char *condition;
} Truncation;

/* Do the bounds of a partition admit cold rows?  Keeps no lock, since it will be upgraded. */
static bool
may_have_cold_rows(Oid relid)
{
	const Mirror *mirror;
	bool		result;

	LockRelationOid(relid, AccessShareLock);
	mirror = transparent_mirror_containing(relid);
	result = mirror != NULL && !cold_partition_is_recent(mirror, relid);
	UnlockRelationOid(relid, AccessShareLock);
	return result;
}

void
cold_truncate_lock(const TruncateStmt *statement)
{
	foreach_node(RangeVar, name, statement->relations)
	{
		Oid			relid = RangeVarGetRelid(name, NoLock, true);
		const Mirror *mirror = transparent_mirror_containing(relid);

		if (mirror != NULL && mirror->phase == MIRROR_TIERED &&
			pg_class_aclcheck(relid, GetUserId(), ACL_TRUNCATE) == ACLCHECK_OK &&
			(relid == mirror->source || may_have_cold_rows(relid)))
			cold_partition_lock(mirror, relid);
	}
}

void
cold_truncate_prepare(const TruncateStmt *statement)
{
	foreach_node(RangeVar, name, statement->relations)
	{
		Oid			relid = RangeVarGetRelid(name, NoLock, true);
		const Mirror *mirror = transparent_mirror_containing(relid);

		transparency_check_attached(relid, true);
		if (mirror != NULL && mirror->phase == MIRROR_TIERED && mirror_has_cold_rows(mirror) &&
			pg_class_aclcheck(relid, GetUserId(), ACL_TRUNCATE) == ACLCHECK_OK)
			(void) mirror_writer_lock(mirror->target);
	}
}

/* Deletes the lake's rows for the Truncation arg. */
static void
delete_rows(void *arg)
{
	Truncation *self = arg;
	Oid			target = self->mirror->target;

	/* This version still has the rows of the command's other leaves too. */
	const LakeSnapshot *before = lake_relation_open_latest(target)->snapshot;

	/*
	 * Maintenance may just have committed that version, and the tag must find
	 * it.
	 */
	PushCopiedSnapshot(GetLatestSnapshot());
	if (internal_run(internal_delete(&self->scope, target, self->condition), NULL, NULL) > 0 &&
		before != NULL)
		cold_rows_retain_version(target, before,
								 psprintf("truncate_" INT64_FORMAT, (int64) before->id));
	PopActiveSnapshot();
}

[[noreturn]] static void
refuse(const Mirror *mirror, Oid relid, const char *detail)
{
	ereport(ERROR,
			errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			errmsg("cannot truncate table \"%s\" because it has cold rows", get_rel_name(relid)),
			errdetail_internal("%s", detail),
			errhint("Use DELETE on %s instead, or first delete them through the mirror %s.",
					ddl_quoted_name(mirror->source), ddl_quoted_name(mirror->target)));
}

/* Deletes the cold rows of a leaf. */
static void
remove_cold_rows(const Mirror *mirror, Oid relid)
{
	Truncation	self = {mirror};
	const char *in_leaf = mirror_partition_sql(&self.scope, relid);
	Boundary	boundary;
	TieringState tiering;
	SavedIdentity caller;

	if (in_leaf == NULL)
		refuse(mirror, relid, _("Its partition key has a user-defined function."));
	(void) mirror_writer_lock(mirror->target);
	boundary = mirror_latest_boundary(mirror);
	self.condition = psprintf("%s AND %s", boundary_sql(&boundary, "<", boundary.value), in_leaf);

	caller = mirror_writer_become(mirror);
	CommandCounterIncrement();
	cold_rows_change(mirror, delete_rows, &self);
	identity_restore(&caller);

	/* An older snapshot would see the cold rows without the hot ones. */
	tiering = mirror_state_read(mirror->target, NULL).tiering;
	tiering.drops++;
	mirror_state_set_tiering(mirror->target, &tiering);
}

/* CheckFunction: deletes the cold rows of the leaf batch->object. */
static void
remove_later(PendingCheck *batch)
{
	const Mirror *mirror = transparent_mirror_containing(batch->object);

	if (mirror != NULL)
		remove_cold_rows(mirror, batch->object);
}

/* Has a table an enabled TRUNCATE trigger with this timing, other than the mirror's? */
static bool
has_other_trigger(const Mirror *mirror, Oid relid, int16 timing)
{
	Relation	rel = table_open(relid, AccessShareLock);
	bool		is_found = false;

	for (int i = 0; rel->trigdesc != NULL && i < rel->trigdesc->numtriggers; i++)
	{
		const Trigger *trigger = &rel->trigdesc->triggers[i];

		is_found |= trigger->tgenabled != TRIGGER_DISABLED &&
			TRIGGER_TYPE_MATCHES(trigger->tgtype, TRIGGER_TYPE_STATEMENT, timing,
								 TRIGGER_TYPE_TRUNCATE) &&
			strcmp(trigger->tgname, mirror_trigger_name(mirror->name, true)) != 0;
	}
	table_close(rel, NoLock);
	return is_found;
}

void
cold_truncate(const Mirror *mirror, Oid relid)
{
	/* A parallel restore truncates each table before it loads it. */
	if ((mirror_is_being_restored(mirror) && session_restores_dump()) ||
		!cold_partition_has_rows(mirror, relid))
		return;
	if (gap_partition_is_marked(relid))
		refuse(mirror, relid, _("They belong to partitions that were removed from the table."));
	if (!has_other_trigger(mirror, relid, TRIGGER_TYPE_BEFORE))
	{
		remove_cold_rows(mirror, relid);
		return;
	}
	for (Oid table = relid; OidIsValid(table); table = relation_partition_parent(table))
	{
		if (has_other_trigger(mirror, table, TRIGGER_TYPE_AFTER))
			refuse(mirror, relid, _("It has triggers both before and after TRUNCATE."));
	}
	(void) pending_check_begin(remove_later, relid, false, sizeof(PendingCheck));
}
