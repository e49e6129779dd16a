/*
 * Restricting changes of a mirror's lake table to its refresh, in one database.
 *
 * A database that was made from a schema-only dump does not look like a copy, and its first refresh
 * would empty the original's lake table.  So that table names the claim of its writer.
 */
#include "postgres.h"

#include "catalog/pg_foreign_table.h"
#include "executor/spi.h"
#include "foreign/fdwapi.h"
#include "utils/lsyscache.h"

#include "pg/catalog/catalog_identity.h"
#include "pg/catalog/registry.h"
#include "pg/datum/value_from_datum.h"
#include "pg/mirror/mirror_queue.h"
#include "pg/mirror/mirror_writer.h"
#include "pg/relation/column_binding.h"
#include "pg/transaction/metadata_change.h"
#include "pg/util/compat.h"
#include "pg/util/relation_locks.h"
#include "pg/util/runtime_pg.h"

static MirrorWriter *current_writer = NULL;

Mirror *
mirror_writer_lock(Oid target)
{
	lock_relation_and_object(target, RowExclusiveLock, ForeignTableRelationId);
	return mirror_get(target);
}

SavedIdentity
mirror_writer_become(const Mirror *mirror)
{
	SavedIdentity caller = mirror_become_owner(mirror);

	setting_override("lakefdw.as_of", "");
	setting_override("lakefdw.branch", "");
	setting_override("lakefdw.wap_id", "");

	/*
	 * Undo a setting of dumps, so that our rows are not taken for a dump's;
	 * see catalog_identity_check_restore().
	 */
	setting_override("check_function_bodies", "on");
	return caller;
}

void
mirror_writer_run(MirrorWriter *writer, void (*function) (void *arg), void *arg)
{
	MirrorWriter *outer = current_writer;

	PG_TRY();
	{
		current_writer = writer;
		function(arg);
	}
	PG_FINALLY();
	{
		current_writer = outer;
	}
	PG_END_TRY();
}

MirrorWriter *
mirror_writer_of(Oid relid)
{
	return current_writer != NULL && current_writer->mirror->target == relid ?
		current_writer : NULL;
}

/* Returns the claim that a lake table names as its writer, or NULL. */
static const char *
recorded_writer(const LakeRelation *relation)
{
	return table_property(lake_current_arena(), relation->table, PROPERTY_MIRROR_WRITER);
}

bool
mirror_writer_is_other(const LakeRelation *relation)
{
	const char *recorded = recorded_writer(relation);
	int64		claimed_ms;
	MirrorState state;

	if (strings_equal(recorded, catalog_identity_name()))
		return false;

	/* Neither a placeholder nor a newly attached table has the property. */
	state = mirror_state_read(relation->relid, NULL);
	if (recorded == NULL && (state.is_copied || relation->snapshot == NULL))
		return false;

	/* A claim that was made before the mirror was restored does not cover it. */
	claimed_ms = catalog_identity_takeover_ms();
	if (recorded != NULL && claimed_ms < strtoi64(recorded, NULL, 10))
		return true;
	return !state.is_copied && claimed_ms < timestamp_to_unix_ms(state.stale_since);
}

bool
mirror_writer_check_database(const LakeRelation *relation)
{
	catalog_identity_check_write();
	boundary_check_claimed(mirror_get(relation->relid));

	/*
	 * Require a claim for an external catalog.  A promoted standby has the
	 * name of its primary, and if both were running, each would undo the
	 * other's refreshes.
	 */
	if (!catalog_has(relation->catalog, CATALOG_JOINS_TRANSACTION))
		catalog_identity_check_claimed("write to a mirror in an external catalog");
	if (mirror_writer_is_other(relation))
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("cannot write to mirror \"%s\" because another database refreshes it",
					   relation->name),
				errhint("If that database is no longer in use, call lake.claim_catalog()."));
	return strings_equal(recorded_writer(relation), catalog_identity_name());
}

void
mirror_writer_claim(const Mirror *mirror, const LakeRelation *relation)
{
	KeyValue	pairs[] = {
		{PROPERTY_MIRROR_WRITER, catalog_identity_name()},
		{PROPERTY_MIRROR_TIERED, mirror->tiering_column != NULL ? "true" : NULL}
	};
	const char *tiered = table_property(lake_current_arena(), relation->table, pairs[1].key);
	bool		keeps_tiered = strings_equal(tiered, pairs[1].value);
	bool		names_this_database = mirror_writer_check_database(relation);

	if (names_this_database && keeps_tiered)
		return;

	/* A commit to a placeholder would keep the catalog from being restored. */
	if (mirror_awaits_data(relation))
		return;
	property_change_add(relation, keeps_tiered ? 1 : 2, pairs);
}

bool
mirror_may_write(const Mirror *mirror)
{
	return mirror->phase != MIRROR_RESTORED && catalog_identity_name() != NULL;
}

bool
mirror_awaits_data(const LakeRelation *relation)
{
	return relation->snapshot == NULL &&
		binding_id_state(relation->table, relation->options->table_uuid) == FIELD_IDS_STALE;
}

bool
mirror_is_external(const Mirror *mirror)
{
	LakeServerOptions server;

	options_get_server(GetForeignServerIdByRelId(mirror->target), &server);
	return !catalog_has(registry_catalog(&server, NULL, NULL), CATALOG_JOINS_TRANSACTION);
}

bool
mirror_writer_holds(MirrorWriter *writer, TupleTableSlot *row)
{
	TimeSpan	cold = {DT_NOBEGIN, writer->boundary.value};

	if (writer->tiering_attnum == InvalidAttrNumber ||
		!boundary_row_is_in(&writer->boundary, row, writer->tiering_attnum, cold) ||
		boundary_row_is_in(&writer->boundary, row, writer->tiering_attnum, writer->released))
		return false;
	mirror_queue_add(writer->mirror, row);
	return true;
}

char *
mirror_describe_key(const Mirror *mirror, TupleTableSlot *row)
{
	const List *columns = mirror_columns(mirror->queue);
	StringInfo	values = makeStringInfo();
	ListCell   *cell;

	foreach(cell, columns)
	{
		TupleDesc	desc = row->tts_tupleDescriptor;
		const char *value = SPI_getvalue(ExecCopySlotHeapTuple(row), desc,
										 SPI_fnumber(desc, strVal(lfirst(cell))));

		if (value == NULL)
			value = "null";
		appendStringInfo(values, "%s%s", values->len > 0 ? ", " : "", value);
	}
	return psprintf(_("The row has the key (%s)=(%s)."), mirror_column_list_sql(columns),
					values->data);
}

void
mirror_writer_reject(MirrorWriter *writer, TupleTableSlot *row)
{
	MemoryContext caller = MemoryContextSwitchTo(writer->context);

	if (writer->rejected_rows++ == 0)
		writer->rejection = CopyErrorData();
	FlushErrorState();
	if (writer->rejected_rows == 1 && writer->mirror->has_key)
		writer->rejection->detail = mirror_describe_key(writer->mirror, row);
	MemoryContextSwitchTo(caller);
	mirror_queue_add(writer->mirror, row);
}
