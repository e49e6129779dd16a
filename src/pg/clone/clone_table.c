/*
 * Creating a table that shares the files of another one, and lake.clone_table().
 */
#include "postgres.h"

#include "access/reloptions.h"
#include "access/xact.h"
#include "catalog/dependency.h"
#include "catalog/namespace.h"
#include "catalog/pg_constraint.h"
#include "catalog/pg_foreign_table.h"
#include "catalog/pg_type.h"
#include "commands/defrem.h"
#include "foreign/fdwapi.h"
#include "miscadmin.h"
#include "utils/builtins.h"
#include "utils/inval.h"
#include "utils/lsyscache.h"
#include "utils/snapmgr.h"
#include "utils/timestamp.h"
#include "utils/varlena.h"

#include "base/text.h"
#include "iceberg/update/definition_part.h"
#include "pg/catalog/catalog_identity.h"
#include "pg/catalog/registry.h"
#include "pg/catalog/upload_batch.h"
#include "pg/cleanup/confine_table.h"
#include "pg/cleanup/holds.h"
#include "pg/cleanup/past_definitions.h"
#include "pg/clone/clone_table.h"
#include "pg/clone/id_ranges.h"
#include "pg/config/selector.h"
#include "pg/ddl/table/create_metadata.h"
#include "pg/ddl/table/ddl_definition.h"
#include "pg/definition/compare.h"
#include "pg/definition/deparsed.h"
#include "pg/definition/follow_source.h"
#include "pg/definition/saved.h"
#include "pg/definition/write.h"
#include "pg/functions/arguments.h"
#include "pg/functions/change_table.h"
#include "pg/functions/cleanup/drop_table.h"
#include "pg/history/common/restore_rows.h"
#include "pg/history/rollback/past_definition.h"
#include "pg/maintenance/maintenance_actions.h"
#include "pg/pending/open_relation.h"
#include "pg/pending/pending_names.h"
#include "pg/pending/pending_table.h"
#include "pg/pushdown/version_args.h"
#include "pg/relation/constraint_digest.h"
#include "pg/relation/privilege.h"
#include "pg/relation/replica.h"
#include "pg/table_syntax/before_drop.h"
#include "pg/transaction/catalog_commit.h"
#include "pg/transaction/lock.h"
#include "pg/transaction/metadata_change.h"
#include "pg/transaction/recorded_settings.h"
#include "pg/util/compat.h"
#include "pg/util/grants.h"
#include "pg/util/lake_objects.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/system_scan.h"
#include "pg/util/try.h"
#include "table/history.h"

PG_FUNCTION_INFO_V1(lakefdw_clone_table);

static const LakeSelector main_head = {.kind = LAKE_SELECT_CURRENT};

/* ---- checks ---- */

void
clone_check_command(const char *function)
{
	change_check_command(function);
	catalog_identity_check_write();
	if (selector_has_settings())
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("cannot call %s while a setting selects a version", function),
				errhint("Reset lakefdw.as_of and lakefdw.branch."));
}

/* Returns a DETAIL if the options of a table or its server rule out a clone, or NULL. */
static const char *
options_obstacle(Oid server_oid, const LakeTableOptions *options)
{
	LakeServerOptions server;

	options_get_server(server_oid, &server);
	if (options->format != NULL)
		return psprintf("It is addressed by its location, and has the format \"%s\".",
						options->format);
	if (options->metadata_location != NULL ||
		!catalog_has(registry_catalog(&server, NULL, NULL), CATALOG_JOINS_TRANSACTION))
		return "It is not in the hosted catalog.";
	/* Only our own catalog table has the trigger of entry_guard.c. */
	if (strcmp(server.catalog_schema, "lake") != 0)
		return "Its server has the option catalog_schema.";
	if (options->selector.kind != LAKE_SELECT_CURRENT || options->path_map != NULL)
		return "It has one of the options snapshot, as_of, ref and path_map.";
	return NULL;
}

const char *
clone_find_obstacle(Oid relid)
{
	LakeTableOptions options;

	if (!is_lake_foreign_table(relid))
		return "It is not a lake table.";
	if (replica_table.is_log(relid))
		return "It holds the history of ordinary tables.";
	options_get_table(relid, &options);
	return options_obstacle(GetForeignServerIdByRelId(relid), &options);
}

/* Raises 0A000 with obstacle as its DETAIL, unless that is NULL. */
static void
reject_obstacle(const char *name, const char *obstacle)
{
	if (obstacle != NULL)
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("cannot clone table \"%s\"", name),
				errdetail_internal("%s", obstacle),
				errhint("Copy its rows with CREATE TABLE AS."));
}

/*
 * Requires ownership, USAGE on the schema, and access to all rows for both the user and the owner.
 * A mirror can hide rows even from its owner, and a clone would not.
 */
void
clone_check_source(Oid relid)
{
	Oid			schema = get_rel_namespace(relid);

	if (!privilege_is_owner(relid, GetUserId()))
		ereport(ERROR,
				errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				errmsg("must be owner of %s %s",
					   get_rel_relkind(relid) == RELKIND_VIEW ? "view" : "foreign table",
					   get_rel_name(relid)),
				errhint("Only its owner can clone it or merge into it, and can grant you privileges on a clone."));
	aclcheck_error(compat_namespace_aclcheck(schema, GetUserId(), ACL_USAGE), OBJECT_SCHEMA,
				   get_namespace_name(schema));
	privilege_check_rows(relid, GetUserId());
	privilege_check_rows(relid, relation_owner(relid));
}

const char *
clone_try(void (*step) (void *arg), void *arg)
{
	ErrorData  *error = lake_try(step, arg);

	if (error == NULL)
		return NULL;
	switch (ERRCODE_TO_CATEGORY(error->sqlerrcode))
	{
		case ERRCODE_DATA_EXCEPTION:
		case ERRCODE_FEATURE_NOT_SUPPORTED:
		case ERRCODE_INTEGRITY_CONSTRAINT_VIOLATION:
		case ERRCODE_SYNTAX_ERROR_OR_ACCESS_RULE_VIOLATION:
			return error_text(error);
		default:
			ReThrowError(error);
	}
}

/* ---- the source ---- */

LakeRelation *
clone_open_head(Oid relid)
{
	CommandCounterIncrement();
	return restore_open_version(history_open_in_query(relid, InvalidOid), &main_head);
}

/* Is this a table that can be cloned, and that the transaction has changed? */
static bool
has_pending_changes(Oid relid)
{
	const char *key = clone_find_obstacle(relid) == NULL ? lake_relation_key(relid) : NULL;
	const PendingTable *log = key == NULL ? NULL : pending_find_key(key);

	return log != NULL && pending_has_changes(log);
}

void
clone_push_snapshot(List *relids)
{
	List	   *changed = NIL;

	foreach_oid(relid, relids)
	{
		bool		may_refresh = clone_find_obstacle(relid) == NULL &&
			privilege_is_owner(relid, GetUserId()) && replica_write.lock_refresh(relid);

		if (may_refresh || has_pending_changes(relid))
			changed = lappend_oid(changed, relid);
	}
	CommandCounterIncrement();
	PushActiveSnapshot(GetTransactionSnapshot());
	lock_catalog_entries(changed);
	PopActiveSnapshot();
	PushActiveSnapshot(GetTransactionSnapshot());
}

/* Does the source come from clone_open_dropped(), and so have no foreign table? */
static bool
source_is_dropped(const CloneSource *source)
{
	return !OidIsValid(source->definition->relation->relid);
}

/* Are the version's rows known to fit the table's present definition? */
static bool
fits_definition(const CloneSource *source)
{
	const LakeRelation *relation = source->definition->relation;
	const LakeSnapshot *snapshot = source->version.snapshot;

	/* A dated source without a past definition had the present one then. */
	if (source->is_dated)
		return source->past == NULL;
	if (source_is_dropped(source) || relation->is_replica ||
		source->version.schema->id != relation->table->schema->id)
		return false;
	return snapshot == NULL || snapshot->id == inspect_current_id(relation->table) ||
		constraint_digest_matches(relation, "main", snapshot->id);
}

/*
 * May the selected version of a mirror have values that its columns no longer accept?  Nothing
 * records when a mirror's types have changed, so this is assumed of every earlier version.
 */
static bool
may_predate_types(const CloneSource *source)
{
	const LakeRelation *relation = source->definition->relation;
	const LakeSnapshot *snapshot = source->version.snapshot;
	bool		result;

	if (!relation->is_replica || snapshot == NULL)
		return false;

	/* See the state that refresh_source() has left. */
	ddl_push_snapshot();
	result = snapshot->id != inspect_current_id(relation->table) ||
		replica_table.may_have_new_types(relation->relid);
	PopActiveSnapshot();
	return result;
}

/* Returns a DETAIL if a constraint passes on the whole row as a type that a clone's rows lack. */
static const char *
row_type_obstacle(const DefinedConstraint *check)
{
	if (deparsed_find(check->text, ".*") == NULL)
		return NULL;
	foreach_ptr(ObjectAddress, used, object_dependencies(ConstraintRelationId, check->oid))
	{
		List	   *indirect = used->classId == RelationRelationId ? NIL :
			object_dependencies(used->classId, used->objectId);

		foreach_ptr(const ObjectAddress, type, lappend(indirect, used))
		{
			Oid			table = type->classId == TypeRelationId ?
				get_typ_typrelid(type->objectId) : InvalidOid;

			if (OidIsValid(table) && get_rel_relkind(table) != RELKIND_COMPOSITE_TYPE)
				return psprintf("Constraint \"%s\" needs the row type of table \"%s\".",
								check->name, get_rel_name(table));
		}
	}
	return NULL;
}

/*
 * Sets is_dated and "past" if the selector is a time for which the table's definition is known.
 * The snapshot's own schema does not suffice, because columns can have changed between the snapshot
 * and the time that selects it.
 */
static void
select_definition(CloneSource *source, const LakeSelector *selector)
{
	const LakeRelation *relation = source->definition->relation;
	const PastDefinition *past;

	if (selector->kind != LAKE_SELECT_TIME || past_definitions_uuid(relation->relid) == NULL)
		return;
	past = past_definition_find(relation, past_definition_time(selector));

	/* Without a script, the record only says that the definition differed. */
	if (past != NULL && past->script == 0)
		return;
	if (source->version.snapshot != NULL)
		restore_report_dropped_attributes(relation, source->version.snapshot->id);
	source->is_dated = true;
	source->past = past;
	if (past == NULL)
		source->version.schema = relation->table->schema;
}

/* Does the lake table have a field for which the foreign table has no column? */
static bool
has_unused_field(const LakeRelation *relation)
{
	int			used = 0;

	for (int i = 0; i < relation->column_count; i++)
		used += relation->columns[i].field != NULL;
	return used < relation->table->schema->field_count;
}

/*
 * Gives a mirror's lake table the rows that the mirror shows, if those are to be cloned.  An
 * earlier version needs a refresh only for a dropped column.  Until the lake table has lost that
 * too, it looks like a field that the foreign table hides, which a clone omits.
 */
static void
refresh_source(Oid relid, const LakeSelector *selector, const LakeOpen *how)
{
	bool		is_head = selector->kind == LAKE_SELECT_CURRENT ||
		(selector->kind == LAKE_SELECT_REF && strcmp(selector->ref, "main") == 0);

	if (replica_table.is_replica(relid) &&
		(is_head || has_unused_field(lake_relation_open(relid, how))))
		replica_write.refresh(relid, is_head);
}

CloneSource
clone_open_source(Oid relid, const LakeSelector *selector)
{
	const LakeOpen how = {.snapshot = GetActiveSnapshot(), .selector = &main_head};
	const LakeRelation *relation;
	Definition *definition;
	CloneSource source;

	reject_obstacle(get_rel_name(relid), clone_find_obstacle(relid));
	clone_check_source(relid);
	maintenance_check_execute("create_tag");
	refresh_source(relid, selector, &how);
	relation = has_pending_changes(relid) ? clone_open_head(relid) :
		lake_relation_open(relid, &how);
	definition = definition_read_lake(relation);

	/* A trial on the clone must not have side effects on other tables. */
	definition->triggers = NIL;
	source = (CloneSource) {definition, relation_resolve(relation, selector)};
	replica_report_time(relation, source.version.snapshot, selector);
	select_definition(&source, selector);
	if (fits_definition(&source))
	{
		foreach_ptr(DefinedConstraint, check, definition->constraints)
			reject_obstacle(definition->name, row_type_obstacle(check));
	}
	return source;
}

/*
 * Builds a relation without a foreign table, from the record of the drop.  The definition has no
 * columns, so clone_create() derives them from the lake schema.
 */
CloneSource
clone_open_dropped(const DroppedTable *dropped, const LakeSelector *selector)
{
	const ForeignServer *server = GetForeignServerByName(dropped->server, false);
	LakeTableOptions *options = palloc(sizeof *options);
	LakeRelation *relation = palloc0(sizeof *relation);
	Definition *definition = palloc0(sizeof *definition);
	TableHandle handle = {.format = lake_format(), .location = dropped->metadata_location};

	dropped_table_check_owner(dropped);
	options_parse_table(untransformRelOptions(dropped->options), options);
	reject_obstacle(dropped->name, options_obstacle(server->serverid, options));

	/*
	 * Its name can belong to another table by now, so only its directory
	 * confines it.
	 */
	*options = (LakeTableOptions) {"", "", .enforces_key = options->enforces_key};
	relation->name = quote_qualified_identifier(dropped->schema, dropped->name);
	relation->server_oid = server->serverid;
	relation->options = options;
	lake_relation_connect(relation, server->owner, InvalidOid);
	lake_relation_move(relation, &handle);
	if (relation->store->limit == NULL || !strings_equal(relation->table->uuid, dropped->uuid))
		reject_obstacle(dropped->name, "Its directory is not recorded.");
	definition->owner = dropped->owner;
	definition->name = dropped->name;
	definition->relation = relation;
	return (CloneSource) {definition, relation_resolve(relation, selector)};
}

/*
 * Prepares to share a snapshot that this transaction has made, and does nothing for a committed
 * one.
 *
 * Raises 40001 if the source has had a commit since, because rebasing would give the snapshot other
 * files (invariant 5 of the README).  Then has its files uploaded, which only the source's own
 * store could read until COMMIT.
 */
static void
publish_pending_files(const LakeRelation *source, int64 snapshot_id)
{
	const PendingTable *log = pending_get(source);
	const LakeTable *base = pending_base(log)->table;
	TableHandle latest;

	if (table_find_snapshot(lake_current_arena(), base, source->store, snapshot_id) != NULL)
		return;
	if (!entry_latest(source, &latest) || strcmp(latest.location, base->metadata_location) != 0)
		ereport(ERROR,
				errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
				errmsg("could not serialize access due to concurrent update"));
	upload_batch_add_shared(log->relation->store, log->basis.versions);
}

/*
 * Records the hold of a new clone, whose lake table is "table", and tags the cloned snapshot in the
 * source.  If the snapshot expires or the source is dropped concurrently, committing the tag fails.
 */
static void
hold_source(const CloneSource *source, Oid clone, const LakeTable *table, int64 digest,
			const char *id_ranges)
{
	const LakeRelation *relation = source->definition->relation;
	const LakeSnapshot *snapshot = source->version.snapshot;
	int64		snapshot_id = snapshot == NULL ? -1 : snapshot->id;
	int64		size = snapshot == NULL ? 0 : snapshot->total_size;
	bool		is_dropped = source_is_dropped(source);
	bool		has_old_schema = source->version.schema->id != relation->table->schema->id;
	Hold		hold = {
		.holder_uuid = table->uuid,
		.directory = table->location,
		.source_uuid = relation->table->uuid,
		.snapshot_id = snapshot_id,
		.size = size,
		.holder_name = ddl_quoted_name(clone),
		.source_name = is_dropped ? relation->name : ddl_quoted_name(relation->relid),
		.digest = digest,
		.id_ranges = id_ranges,
		.is_past = is_dropped || has_old_schema || merge_rows_changed(relation, snapshot_id)
	};

	/* Invariant 1 of the README: a lake table has at most one base. */
	Assert(hold_of(table) == NULL);
	hold_record(&hold, relation->server);
	if (snapshot != NULL && !is_dropped)
	{
		HistoryChange tag = hold_tag_change(&hold);

		(void) history_change_add(history_open_in_query(relation->relid, InvalidOid), &tag, NULL);
		publish_pending_files(relation, snapshot->id);
	}
}

/* ---- the clone ---- */

List *
clone_options(const Definition *definition, Oid relid)
{
	List	   *options = definition->key_options;
	const char *name = get_rel_name(relid);

	if (options != NIL)
		options = ddl_with_option(options, "primary_key_name", makeObjectName(name, NULL, "pkey"));
	options = ddl_with_option(options, "managed", "true");
	options = ddl_with_option(options, "namespace", get_namespace_name(get_rel_namespace(relid)));
	options = ddl_with_option(options, "table", name);
	return ddl_with_option(options, "schema_changes", "lake");
}

typedef struct ConstraintTrial
{
	Oid			relid;
	Definition	part;			/* with one constraint, or only the key */
} ConstraintTrial;

/* Adds and validates the part of a ConstraintTrial.  This is a clone_try callback. */
static void
add_constraint(void *arg)
{
	const ConstraintTrial *trial = arg;

	definition_constrain(&trial->part, trial->relid);
}

/* Adds the part of a trial to the clone, or else sends a notice that gives the reason. */
static void
try_constraint(ConstraintTrial *trial, const char *description)
{
	const char *problem = clone_try(add_constraint, trial);

	if (problem != NULL)
		ereport(NOTICE,
				errmsg("clone \"%s\" does not have %s", get_rel_name(trial->relid), description),
				errdetail_internal("%s", problem));
}

/* Adds the key and those constraints that the rows satisfy, with a notice for the others. */
static void
try_constraints(const Definition *wanted, Oid relid)
{
	ConstraintTrial trial = {relid, *wanted};

	trial.part.constraints = NIL;
	try_constraint(&trial, "the primary key");
	trial.part.key_options = NIL;
	foreach_ptr(DefinedConstraint, constraint, wanted->constraints)
	{
		trial.part.constraints = list_make1(constraint);
		try_constraint(&trial, psprintf("constraint \"%s\"", constraint->name));
	}
}

typedef struct PastTrial
{
	CloneSource *source;
	Oid			schema;
	const char *name;
	const Definition *definition;	/* this and the rest are the results */
	Oid			relid;
	const char *problem;
} PastTrial;

/*
 * Creates the foreign table of a PastTrial with the definition that was recorded for the selected
 * time.  This is a clone_try callback.  It selects the lake schema of the record first, so that the
 * clone gets the right columns even if the rest fails.
 */
static void
create_from_record(void *arg)
{
	PastTrial  *trial = arg;
	CloneSource *source = trial->source;
	const LakeRelation *relation = source->definition->relation;
	const LakeSchema *own_schema = source->version.schema;

	source->version.schema = past_definition_schema(relation, source->past, own_schema);
	past_definition_check_owner(relation, source->past);
	trial->definition = past_definition_load(relation, source->past, &source->version.schema,
											 own_schema);
	trial->relid = definition_create(trial->definition, trial->schema, trial->name,
									 relation->server_oid);
	definition_verify(trial->definition, trial->relid);
}

/* Creates the foreign table with its recorded definition.  Returns false if that is impossible. */
static bool
try_record(PastTrial *trial)
{
	if (trial->source->past == NULL || OidIsValid(get_relname_relid(trial->name, trial->schema)))
		return false;
	trial->problem = clone_try(create_from_record, trial);
	return trial->problem == NULL;
}

/*
 * Creates the clone with one of three definitions: the one recorded for the selected time, the
 * present one if the rows are known to fit it, or else one that is derived from the lake schema.
 * In the last case, the clone gets only those constraints that its rows satisfy.
 */
Oid
clone_create(const CloneSource *selected, Oid schema, const char *name)
{
	CloneSource source = *selected;
	PastTrial	trial = {.source = &source, .schema = schema, .name = name};
	bool		is_recorded = try_record(&trial);
	bool		fits = fits_definition(&source);
	bool		is_derived = !fits && !is_recorded;
	const Definition *wanted = is_recorded ? trial.definition : source.definition;
	Definition	certain;
	const LakeTable *table;
	Oid			relid;

	if (is_derived)
		wanted = definition_rewind(wanted, source.version.schema, may_predate_types(&source));

	/* The rows need not satisfy the constraints of a derived definition. */
	certain = *wanted;
	if (is_derived)
		certain.constraints = certain.key_options = NIL;
	if (is_recorded)
		relid = trial.relid;
	else
		relid = definition_create(&certain, schema, name, wanted->relation->server_oid);

	/* Report this only now: the same problem might have prevented any clone. */
	if (trial.problem != NULL)
		ereport(NOTICE,
				errmsg("clone \"%s\" gets only the columns of that time, and not the whole definition",
					   name),
				errdetail_internal("%s", trial.problem));
	table = create_table_copy(relid, clone_options(&certain, relid), wanted->relation,
							  &source.version);
	recorded_settings_begin_clone(relid, wanted->relation, table);
	relation_revoke_all(relid);
	if (is_derived)
		try_constraints(wanted, relid);
	if (!fits)
		wanted = definition_read_lake(clone_open_head(relid));
	hold_source(&source, relid, table, definition_digest(wanted),
				id_ranges_reserve(source.definition, relid));
	return relid;
}

/* ---- cloning again ---- */

/* Describes a clone's committed state as a dropped table with a new name, or returns NULL. */
static DroppedTable *
describe_previous(const Definition *clone)
{
	DroppedTable *dropped = before_drop_describe(clone->relid, has_pending_changes(clone->relid));
	List	   *options;

	if (dropped == NULL)
		return NULL;
	options = untransformRelOptions(dropped->options);
	dropped->name = makeObjectName(clone->name, NULL, "before_merge");
	dropped->uuid = clone->relation->table->uuid;
	dropped->options = transformGenericOptions(ForeignTableRelationId, (Datum) 0,
											   ddl_with_option(options, "table", dropped->name),
											   InvalidOid);
	return dropped;
}

/* Returns when a version of the table that is superseded now will expire. */
static TimestampTz
retention_end(const LakeTable *table)
{
	const char *text = table_property(lake_current_arena(), table, PROPERTY_MAX_SNAPSHOT_AGE);
	int64_t		age_ms;

	if (text == NULL || !text_to_int64(text, &age_ms) || age_ms < 0)
		age_ms = DEFAULT_MAX_SNAPSHOT_AGE_MS;
	return TimestampTzPlusMilliseconds(GetCurrentTimestamp(), Min(age_ms, HOLD_MAX_AGE_MS));
}

/*
 * Drops the lake table of a clone that is being reset, and marks its hold as merged.  Unless
 * "dropped" is NULL, completes and records it, so that the table can be undropped.
 */
static void
drop_previous(const LakeRelation *old, DroppedTable *dropped, int64 merged_into)
{
	const ForeignServer *server = GetForeignServer(old->server_oid);
	TableIdent	ident = options_ident(old->options);
	Hold	   *hold = hold_of(old->table);

	if (dropped != NULL)
	{
		const LakeTableOptions entry = {.name_space = ident.name_space, .table = ident.name};
		TableHandle last;

		if (!entry_latest(old, &last))
			elog(ERROR, "locked catalog entry of \"%s\" is missing", old->name);
		confine_dropped_table(cleanup_table_of(old));
		dropped->metadata_location = last.location;
		dropped->dropped_at = purge_files(server, old->server, &entry, &last);
		dropped_table_record(dropped);
	}
	if (hold != NULL)
	{
		hold->is_merged = true;
		hold->merged_into = merged_into;
		hold->kept_until = dropped != NULL ? retention_end(old->table) : 0;
		hold_update(hold);
	}
	(void) drop_lake_table(server, ident, dropped == NULL);
	pending_rename(old->server, old->options, NULL);
	CommandCounterIncrement();
}

/* Returns the options of a clone with the key of its source, and without an outdated layout. */
static List *
followed_options(Oid relid, const Definition *source)
{
	static const char *const names[] = {
		"primary_key", "primary_key_name", "enforce_key", "partition_by", "sort_by",
		"format_version"
	};
	List	   *options = GetForeignTable(relid)->options;
	List	   *fresh = clone_options(source, relid);

	for (size_t i = 0; i < lengthof(names); i++)
		options = ddl_with_option(options, names[i], ddl_get_option(fresh, names[i]));
	return options;
}

const char *
clone_reset(const Definition *clone, const Definition *source, const LakeSchema *base,
			bool is_recoverable, int64 merged_into)
{
	const LakeRelation *old = clone->relation;
	CloneSource head = {source, relation_resolve(source->relation, &main_head)};
	DroppedTable *dropped = NULL;
	const LakeTable *table;
	List	   *options;

	Assert(clone->owner == source->owner);
	if (is_recoverable)
		dropped = describe_previous(clone);
	if (base != NULL)
	{
		const char *obstacle = definition_follow(clone, source, base);

		if (obstacle != NULL)
			return obstacle;
	}
	drop_previous(old, dropped, merged_into);
	definition_bind(source, old->relid);
	if (base != NULL)
		options = followed_options(old->relid, source);
	else
		options = GetForeignTable(old->relid)->options;
	table = create_table_copy(old->relid, options, source->relation, &head.version);
	recorded_settings_begin_clone(old->relid, source->relation, table);
	if (dropped == NULL)
		past_definitions_forget(old->table->uuid);
	CacheInvalidateRelcacheByRelid(old->relid);
	hold_source(&head, old->relid, table, definition_digest(source), "");
	definition_follow_sequences(old->relid, source);
	return NULL;
}

void
clone_reserve_ids(Oid clone, Oid source)
{
	Hold	   *hold;

	if (getOwnedSequences(clone) == NIL)
		return;
	hold = hold_of(clone_open_head(clone)->table);
	if (hold == NULL)
		return;
	hold->id_ranges = id_ranges_reserve(definition_read_lake(clone_open_head(source)), clone);
	hold_update(hold);
}

/* Implements lake.clone_table(): clones the selected version of a table, and returns the clone. */
Datum
lakefdw_clone_table(PG_FUNCTION_ARGS)
{
	LakeSelector selector = main_head;
	CloneSource source;
	RangeVar   *name;
	Oid			schema;
	Oid			relid;

	clone_check_command("lake.clone_table()");
	arguments_require(fcinfo, 2);
	name = makeRangeVarFromNameList(textToQualifiedNameList(PG_GETARG_TEXT_PP(1)));
	(void) version_from_arguments(fcinfo, NULL, &selector);
	inspect_check_lake_table(PG_GETARG_OID(0));
	schema = RangeVarGetAndCheckCreationNamespace(name, NoLock, NULL);
	clone_push_snapshot(list_make1_oid(PG_GETARG_OID(0)));
	source = clone_open_source(PG_GETARG_OID(0), &selector);
	relid = clone_create(&source, schema, name->relname);
	upload_batch_flush();
	PopActiveSnapshot();
	PG_RETURN_OID(relid);
}
