/*
 * Finding the definition that a table had at an earlier time.
 *
 * Types and expressions come only from our private record.  Whoever can write the lake table can
 * forge its schemas, so those supply nothing but the fields.
 */
#include "postgres.h"

#include "access/reloptions.h"
#include "miscadmin.h"

#include "pg/ddl/table/ddl_definition.h"
#include "pg/definition/saved.h"
#include "pg/history/rollback/past_definition.h"
#include "pg/relation/history_events.h"
#include "pg/table_syntax/before_drop.h"
#include "pg/util/compat.h"
#include "pg/util/lake_objects.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/try.h"

int64
past_definition_time(const LakeSelector *selector)
{
	Assert(selector->kind == LAKE_SELECT_TIME);
	return selector->time_us / 1000 - (selector->time_us % 1000 < 0);
}

/* The arguments and the result of look_up_time() */
typedef struct TimeLookup
{
	const LakeRelation *relation;
	LakeSelector selector;
	const LakeSnapshot *snapshot;
} TimeLookup;

/* lake_try callback that finds the snapshot that was current at a time. */
static void
look_up_time(void *arg)
{
	TimeLookup *lookup = arg;

	lookup->snapshot = relation_resolve(lookup->relation, &lookup->selector).snapshot;
}

/* Was a snapshot current at a time?  It may have been if that part of the log has expired. */
static bool
may_have_been_current(const LakeRelation *relation, int64 snapshot_id, int64 time_ms)
{
	TimeLookup	lookup = {relation, {.kind = LAKE_SELECT_TIME, .time_us = time_ms * 1000}};

	return lake_try(look_up_time, &lookup) != NULL ||
		(lookup.snapshot != NULL && lookup.snapshot->id == snapshot_id);
}

/* Raises the error that the definition at a tag is unknown, with the reason in "detail". */
static void
report_unknown_definition(const LakeRelation *relation, const SnapshotRef *tag, const char *detail)
{
	ereport(ERROR,
			errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
			errmsg("the definition that table \"%s\" had at tag \"%s\" is unknown",
				   relation->name, name_from_lake(tag->name)),
			errdetail_internal("%s", detail),
			errhint("Pass a time as as_of, or pass snapshot %lld for the definition of its commit.",
					(long long) tag->snapshot_id));
}

/*
 * Returns the time that stands for a tag that was set after an ALTER in the same transaction.  A
 * definition takes effect at COMMIT, so that is the time at which the earlier one was replaced.
 * The steps of a transaction are not recorded, so we raise an error if it altered the table again
 * after the tag.
 */
static int64
time_of_migration(const LakeRelation *relation, const SnapshotRef *tag, const TagEvent *event)
{
	const PastDefinition *past = past_definition_find(relation, event->time_ms);

	if (past == NULL)
		return event->time_ms;
	if (event->next_alteration_ms <= past->replaced_ms)
		report_unknown_definition(relation, tag,
								  _("The tag was set between two changes of the table in one transaction."));
	return past->replaced_ms;
}

/*
 * Returns the time whose definition a tag stands for.  committed_ms is the time of its snapshot.
 *
 * That is the time at which the tag was set, if the snapshot was then current.  The two can have
 * different definitions, since a change such as DROP COLUMN makes no snapshot.  If the tag's time
 * is not recorded and could matter, we raise an error.
 */
static int64
time_of_tag(const LakeRelation *relation, const SnapshotRef *tag, int64 committed_ms)
{
	TagEvent	event;
	const PastDefinition *past;

	if (history_events_find_tag(relation->server, relation->table, tag, &event))
	{
		/*
		 * A tag that was put on an older snapshot stands for its commit.  We
		 * look just before the tag's time, because the tag's own transaction
		 * commits later, and the next snapshot can have that time.
		 */
		if (committed_ms < event.time_ms &&
			!may_have_been_current(relation, tag->snapshot_id, event.time_ms - 1))
			return committed_ms;
		return event.follows_alteration ? time_of_migration(relation, tag, &event) : event.time_ms;
	}
	past = past_definition_find(relation, committed_ms);
	if (past != NULL && past->script != 0 &&
		may_have_been_current(relation, tag->snapshot_id, past->replaced_ms - 1))
		report_unknown_definition(relation, tag,
								  _("It changed while the tagged snapshot was current, and the time of the tag is not recorded."));
	return committed_ms;
}

int64
past_definition_time_of(const LakeRelation *relation, const LakeSelector *selector,
						int64 snapshot_id)
{
	LakeArena  *arena = lake_current_arena();
	const SnapshotRef *ref = selector->kind != LAKE_SELECT_REF ? NULL :
		table_find_ref(arena, relation->table, selector->ref);
	int64		committed_ms;

	if (selector->kind == LAKE_SELECT_TIME)
		return past_definition_time(selector);
	committed_ms = table_find_snapshot(arena, relation->table, relation->store,
									   snapshot_id)->timestamp_ms;
	return ref != NULL && ref->is_tag ? time_of_tag(relation, ref, committed_ms) : committed_ms;
}

const PastDefinition *
past_definition_find(const LakeRelation *relation, int64 time_ms)
{
	List	   *later = past_definitions_since(relation->relid, time_ms);
	PastDefinition *uncommitted = before_drop_find_replaced(relation->relid);
	PastDefinition *past;

	if (uncommitted != NULL)
		later = lappend(later, uncommitted);
	if (later == NIL)
		return NULL;
	past = linitial(later);
	foreach_ptr(const PastDefinition, next, later)
	{
		if (past->schema_id == -1)
			past->schema_id = next->schema_id;
	}
	if (past->schema_id == -1)
		past->schema_id = relation->table->schema->id;
	return past;
}

const LakeSchema *
past_definition_schema(const LakeRelation *relation, const PastDefinition *past,
					   const LakeSchema *fallback)
{
	for (int i = 0; i < relation->table->schema_count; i++)
	{
		if (relation->table->schemas[i]->id == past->schema_id)
			return relation->table->schemas[i];
	}
	return fallback;
}

/*
 * Refuses a definition from the time of another owner.  The present owner has accepted only the
 * definition that it was given, not that role's earlier expressions.
 */
void
past_definition_check_owner(const LakeRelation *relation, const PastDefinition *past)
{
	if (past->owner != relation_owner(relation->relid))
		ereport(ERROR,
				errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				errmsg("table \"%s\" had another owner at that time", relation->name),
				errdetail("The expressions of that role would run as the present owner."),
				errhint("Choose a later time, or get the rows from lake.clone_table() with as_of."));
}

/* Sets the fields of the columns.  Returns a column that the schema lacks, or NULL. */
static const DefinedColumn *
bind_columns(Definition *definition, const LakeSchema *schema)
{
	foreach_ptr(DefinedColumn, column, definition->columns)
	{
		const char *name;
		int32		id;

		if (compat_is_virtual_generated(&column->attribute))
			continue;
		options_parse_column(column->options, &name, &id);
		if (id >= 0)
			column->field = lake_schema_find_id(schema, id);
		else if (name != NULL)
			column->field = lake_schema_find_name(schema, name);
		else
			column->field = lake_schema_find_name(schema, name_to_lake(column->name));
		if (column->field == NULL)
			return column;
	}
	return NULL;
}

List *
with_key_options(List *options, List *source)
{
	static const char *const names[] = {"primary_key", "primary_key_name", "enforce_key"};

	for (size_t i = 0; i < lengthof(names); i++)
		options = ddl_with_option(options, names[i], ddl_get_option(source, names[i]));
	return options;
}

Definition *
past_definition_load(const LakeRelation *relation, const PastDefinition *past,
					 const LakeSchema **schema, const LakeSchema *fallback)
{
	Definition *definition;
	const DefinedColumn *unbound;

	Assert(past->script != 0);
	definition = definition_load(past->script, relation_owner(relation->relid));
	unbound = bind_columns(definition, *schema);

	/*
	 * Another engine may have changed the lake table before ALTER followed
	 * it.
	 */
	if (unbound != NULL)
	{
		*schema = fallback;
		if (bind_columns(definition, fallback) != NULL)
			ereport(ERROR,
					errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
					errmsg("column \"%s\" of table \"%s\" was not in the lake table at that time",
						   unbound->name, relation->name));
	}
	definition->relation = relation;
	definition->key_options = with_key_options(NIL, untransformRelOptions(past->options));
	return definition;
}
