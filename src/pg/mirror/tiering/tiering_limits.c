/*
 * The constraints and other objects that a tiered table cannot have.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/relation.h"
#include "catalog/namespace.h"
#include "catalog/pg_constraint.h"
#include "commands/defrem.h"
#include "commands/trigger.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/syscache.h"

#include "pg/mirror/cold/cold_keys.h"
#include "pg/mirror/mirror_source.h"
#include "pg/mirror/tiering/subscription.h"
#include "pg/mirror/tiering/tiering_limits.h"
#include "pg/mirror/transparency.h"
#include "pg/util/compat.h"
#include "pg/util/system_scan.h"

/* Returns the foreign key that the user has declared, given one that the server has derived. */
static Form_pg_constraint
declared_constraint(Oid constraint)
{
	Form_pg_constraint form;

	do
	{
		form = (Form_pg_constraint) GETSTRUCT(system_cached_row(CONSTROID, constraint));
		constraint = form->conparentid;
	} while (OidIsValid(constraint));
	return form;
}

/* Returns why a foreign key cannot refer to a table of a tiered source, or NULL. */
static const char *
reference_obstacle(const Mirror *mirror, Oid constraint)
{
	const char *name = get_constraint_name(constraint);

	if (!mirror->is_transparent)
		return psprintf(_("Foreign key \"%s\" refers to it, and it is not transparent."), name);
	if (mirror->keep_lake != NULL)
		return psprintf(_("Foreign key \"%s\" refers to rows that keep_lake would delete."), name);
	if (declared_constraint(constraint)->confrelid != mirror->source)
		return psprintf(_("Foreign key \"%s\" refers to one of its partitions."), name);
	return NULL;
}

/*
 * Returns why a table of a transparent source cannot have a foreign key, or NULL.  The actions of a
 * partition's own key name that partition, and so would reach only its hot rows.
 */
static const char *
foreign_key_obstacle(const Mirror *mirror, Oid constraint)
{
	Form_pg_constraint declared = declared_constraint(constraint);

	if (!mirror->is_transparent || declared->conrelid == mirror->source)
		return NULL;
	return psprintf(
					_("Foreign key \"%s\" belongs to one partition, and cannot be enforced on its cold rows."),
					NameStr(declared->conname));
}

/* Returns why an index of a transparent table cannot be enforced on cold rows, or NULL. */
static const char *
index_obstacle(const Mirror *mirror, Oid relid, Oid index)
{
	if (!mirror->is_transparent)
		return NULL;
	if (((Form_pg_index) GETSTRUCT(system_cached_row(INDEXRELID, index)))->indisexclusion)
		return psprintf(_("Exclusion constraint \"%s\" cannot be enforced on cold rows."),
						get_rel_name(index));
	foreach_ptr(const ColdKey, key, cold_keys_of(mirror->source, relid))
	{
		if (key->index == index && key->parts == NIL)
			return psprintf(
							_("Unique index \"%s\" has no column that built-in functions can compute and hash."),
							get_rel_name(index));
	}
	return NULL;
}

/* Raises 0A000 if there is an obstacle to tiering. */
static void
reject_tiering(const Mirror *mirror, const char *obstacle)
{
	if (obstacle != NULL)
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("cannot tier table \"%s\"", get_rel_name(mirror->source)),
				errdetail_internal("%s", obstacle),
				errhint("Drop that object, or do without this tiering policy."));
}

void
tiering_check_limits(const Mirror *mirror)
{
	mirror_require_columns(mirror, mirror_columns(mirror->source));
	subscription_check_policy(mirror);
	foreach_oid(relid, mirror_source_tables(mirror->source, NoLock))
	{
		Relation	rel = relation_open(relid, NoLock);
		const TriggerDesc *triggers = CopyTriggerDesc(rel->trigdesc);

		if (list_length(mirrors_containing(relid)) > 1)
			reject_tiering(mirror, psprintf(_("\"%s\" belongs to another mirror too."),
											RelationGetRelationName(rel)));
		for (int i = 0; triggers != NULL && i < triggers->numtriggers; i++)
		{
			if (RI_FKey_trigger_type(triggers->triggers[i].tgfoid) == RI_TRIGGER_PK)
				reject_tiering(mirror,
							   reference_obstacle(mirror, triggers->triggers[i].tgconstraint));
		}
		foreach_ptr(const ForeignKeyCacheInfo, key, copyObjectImpl(RelationGetFKeyList(rel)))
			reject_tiering(mirror, foreign_key_obstacle(mirror, key->conoid));
		foreach_oid(index, RelationGetIndexList(rel))
			reject_tiering(mirror, index_obstacle(mirror, relid, index));
		relation_close(rel, NoLock);
	}
}

/* Likewise for a constraint that is being added. */
static void
reject_constraint(const Mirror *mirror, const char *obstacle)
{
	if (obstacle != NULL)
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("cannot add this constraint while table \"%s\" is tiered",
					   get_rel_name(mirror->source)),
				errdetail_internal("%s", obstacle),
				errhint("End tiering first with lake.stop_tiering()."));
}

/* Returns the tiered mirrors that contain a table, apart from those that are being restored. */
static List *
tiered_mirrors(Oid relid)
{
	List	   *tiered = NIL;

	foreach_ptr(Mirror, mirror, mirrors_containing(relid))
	{
		if (mirror->phase == MIRROR_TIERED)
			tiered = lappend(tiered, mirror);
	}
	return tiered;
}

void
tiering_check_new_constraints(Oid relid, Snapshot before)
{
	Relation	rel = OidIsValid(relid) ? try_relation_open(relid, AccessShareLock) : NULL;

	if (rel == NULL)
		return;
	foreach_ptr(const ForeignKeyCacheInfo, key, copyObjectImpl(RelationGetFKeyList(rel)))
	{
		List	   *referenced = tiered_mirrors(key->confrelid);
		List	   *referencing = tiered_mirrors(relid);

		if ((referenced == NIL && referencing == NIL) ||
			system_row(ConstraintRelationId, ConstraintOidIndexId, key->conoid, before) != NULL)
			continue;
		foreach_ptr(const Mirror, mirror, referenced)
			reject_constraint(mirror, reference_obstacle(mirror, key->conoid));
		foreach_ptr(const Mirror, mirror, referencing)
			reject_constraint(mirror, foreign_key_obstacle(mirror, key->conoid));
	}
	foreach_ptr(const Mirror, mirror, tiered_mirrors(relid))
	{
		foreach_oid(index, RelationGetIndexList(rel))
		{
			HeapTuple	old = system_row(IndexRelationId, IndexRelidIndexId, index, before);

			if (old == NULL || !((Form_pg_index) GETSTRUCT(old))->indisvalid)
				reject_constraint(mirror, index_obstacle(mirror, relid, index));
		}
	}
	relation_close(rel, AccessShareLock);
}

/* Does a REINDEX command rebuild an invalid index of a table? */
static bool
rebuilds_invalid_index(const ReindexStmt *command, Oid relid, Oid index)
{
	bool		is_index = command->kind == REINDEX_OBJECT_INDEX;
	Oid			named;

	foreach_node(DefElem, option, command->params)
	{
		if (!is_index && strcmp(option->defname, "concurrently") == 0 && defGetBoolean(option))
			return false;
	}
	if (command->kind == REINDEX_OBJECT_SCHEMA)
		return get_namespace_oid(command->name, true) == get_rel_namespace(relid);
	if (command->relation == NULL)
		return command->kind == REINDEX_OBJECT_DATABASE;
	named = RangeVarGetRelid(command->relation, NoLock, true);
	for (Oid oid = is_index ? index : relid; OidIsValid(oid); oid = relation_partition_parent(oid))
	{
		if (oid == named)
			return true;
	}
	return false;
}

void
tiering_check_reindex(const ReindexStmt *command)
{
	SysScanDesc scan = system_scan_all(IndexRelationId, NULL);
	HeapTuple	row;

	while ((row = system_next(scan)) != NULL)
	{
		Form_pg_index form = (Form_pg_index) GETSTRUCT(row);

		if (form->indisunique && !form->indisvalid &&
			get_rel_relkind(form->indexrelid) == RELKIND_INDEX &&
			transparent_mirror_containing(form->indrelid) != NULL &&
			rebuilds_invalid_index(command, form->indrelid, form->indexrelid))
			ereport(ERROR,
					errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
					errmsg("cannot rebuild invalid unique index \"%s\" of tiered table \"%s\"",
						   get_rel_name(form->indexrelid), get_rel_name(form->indrelid)),
					errdetail("REINDEX would not verify it on the cold rows."),
					errhint("Drop the index, and create it again."));
	}
}
