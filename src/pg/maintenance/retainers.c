/*
 * Naming what keeps a table's old versions, and with them its deleted rows.
 *
 * The reasons come from a dry run of expiration itself, so that the two cannot disagree.
 */
#include "postgres.h"

#include "catalog/pg_type.h"
#include "utils/array.h"
#include "utils/builtins.h"

#include "base/key_set.h"
#include "pg/cleanup/holds.h"
#include "pg/functions/arguments.h"
#include "pg/functions/change_table.h"
#include "pg/maintenance/maintenance_actions.h"
#include "pg/maintenance/retainers.h"
#include "pg/relation/managed_record.h"
#include "pg/relation/replica.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"
#include "runtime/array.h"
#include "table/cleanup.h"
#include "table/history.h"

/* A snapshot's time can be slightly ahead of our clock without being worth a mention. */
#define CLOCK_SKEW_MS	60000

typedef struct Retainers
{
	const LakeRelation *relation;
	List	   *holds;			/* of the table's clones */
	const Hold *own;			/* if it is a clone itself */
	List	   *selections;		/* VersionSelections, with their snapshot ids */
	KeySet	   *seen;
	ArrayBuildState *names;
} Retainers;

static void
add_name(Retainers *retainers, const char *name)
{
	uint32		count = key_set_count(retainers->seen);

	if (key_set_add(retainers->seen, text_as_bytes(name)) == count)
		accumArrayResult(retainers->names, CStringGetTextDatum(name), false, TEXTOID,
						 CurrentMemoryContext);
}

static char *
relation_name(Oid relid)
{
	return DatumGetCString(DirectFunctionCall1(regclassout, ObjectIdGetDatum(relid)));
}

static char *
describe_clone(const LakeRelation *relation, const Hold *hold)
{
	Oid			relid = managed_find(relation->server_oid, hold->holder_uuid);

	return OidIsValid(relid) ? psprintf("clone %s", relation_name(relid)) :
		psprintf("dropped clone %s", hold->holder_name);
}

static char *
describe_ref(const Retainers *retainers, const SnapshotRef *ref)
{
	foreach_ptr(const Hold, hold, hold_is_tag(ref) ? retainers->holds : NIL)
	{
		if (strcmp(hold_tag(hold), ref->name) == 0)
			return describe_clone(retainers->relation, hold);
	}
	return psprintf("%s %s", ref->is_tag ? "tag" : "branch", name_from_lake(ref->name));
}

/* Names everything that has put a snapshot into ExpiryRules.kept. */
static void
add_users(Retainers *retainers, int64 id)
{
	foreach_ptr(const Hold, hold, retainers->holds)
	{
		if (hold->snapshot_id == id)
			add_name(retainers, describe_clone(retainers->relation, hold));
	}
	if (retainers->own != NULL && retainers->own->snapshot_id == id)
		add_name(retainers, "base of this clone");
	foreach_ptr(const VersionSelection, selection, retainers->selections)
	{
		if (selection->selector.snapshot_id == id)
			add_name(retainers, psprintf("foreign table %s", relation_name(selection->relid)));
	}
}

/* ExpiryRules.explain */
static void
add_reason(void *arg, RetentionReason reason)
{
	Retainers  *retainers = arg;

	switch (reason.kind)
	{
		case RETAINED_BY_AGE:
			add_name(retainers, "snapshot with a time in the future");
			break;
		case RETAINED_BY_COUNT:
			add_name(retainers, "property history.expire.min-snapshots-to-keep");
			break;
		case RETAINED_BY_REF:
			add_name(retainers, describe_ref(retainers, reason.ref));
			break;
		case RETAINED_BY_ID:
			add_users(retainers, reason.id);
			break;
	}
}

Datum
retainers_list(const LakeRelation *relation)
{
	LakeArena  *arena = lake_current_arena();
	const LakeTable *table = relation->table;
	const CleanupOps *cleanup = table->format->cleanup;
	LAKE_ARRAY(int64_t) kept = {.arena = arena};
	Retainers	retainers = {
		.relation = relation,
		.holds = holds_on(table->uuid),
		.own = hold_of(table),
		.seen = key_set_create(arena),
		.names = initArrayResult(TEXTOID, CurrentMemoryContext, false)
	};
	ExpiryRules rules = {.now_ms = change_now(), .explain = add_reason, .explain_arg = &retainers};

	foreach_ptr(VersionSelection, selection, maintenance_find_selections(relation))
	{
		if (!maintenance_resolve_selection(relation, &selection->selector))
			continue;
		retainers.selections = lappend(retainers.selections, selection);
		lake_array_append(&kept, selection->selector.snapshot_id);
	}
	rules.older_than_ms = rules.now_ms + CLOCK_SKEW_MS;
	rules.kept = kept.items;
	rules.kept_count = (int) kept.count;
	if (table->format->history->refs != history_linear_refs)
		(void) cleanup->find_expired(arena, relation->store, table,
									 holds_extend_rules(relation, &rules));
	else
	{
		/* Nothing else keeps a version, and a dry run would list the log. */
		for (size_t i = 0; i < kept.count; i++)
		{
			if (kept.items[i] != inspect_current_id(table))
				add_users(&retainers, kept.items[i]);
		}
	}
	if (!cleanup->allows_deletion(table))
		add_name(&retainers, "property gc.enabled");
	if (relation->is_replica && replica_table.is_in_history(relation->relid))
		add_name(&retainers, "history of the source");
	return makeArrayResult(retainers.names, CurrentMemoryContext);
}
