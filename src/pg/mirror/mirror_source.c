/*
 * The tables that make up the source of a mirror.
 *
 * Partition keys and bounds are read from the system catalogs, because the relation cache would
 * run the functions in a key's expressions.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/nbtree.h"
#include "access/table.h"
#include "catalog/catalog.h"
#include "catalog/namespace.h"
#include "catalog/partition.h"
#include "catalog/pg_index.h"
#include "catalog/pg_inherits.h"
#include "catalog/pg_partitioned_table.h"
#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "storage/lmgr.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/fmgroids.h"
#include "utils/lsyscache.h"
#include "utils/rel.h"
#include "utils/syscache.h"
#include "utils/typcache.h"

#include "pg/mirror/mirror_source.h"
#include "pg/util/compat.h"
#include "pg/util/extension_objects.h"
#include "pg/util/identity.h"
#include "pg/util/lake_objects.h"

List *
mirror_source_tables(Oid relid, LOCKMODE mode)
{
	if (mode != NoLock)
		LockRelationOid(relid, mode);
	if (get_rel_relkind(relid) == RELKIND_PARTITIONED_TABLE)
		return find_all_inheritors(relid, mode, NULL);
	return list_make1_oid(relid);
}

/*
 * Is a table the source of a mirror that has the same name as that of an ancestor?  The two would
 * compete for the same triggers.  Only a forged label can cause that.
 */
static bool
shares_name(Oid relid)
{
	const Mirror *own = mirror_of_source(relid);
	int			count = 0;
	ListCell   *cell;

	foreach(cell, own == NULL ? NIL : mirrors_containing(relid))
		count += strcmp(((const Mirror *) lfirst(cell))->name, own->name) == 0;
	return count > 1;
}

const char *
mirror_find_obstacle(Oid relid)
{
	Oid			lake = get_namespace_oid("lake", false);

	foreach_oid(table, mirror_source_tables(relid, AccessShareLock))
	{
		char		kind = get_rel_relkind(table);

		if ((kind != RELKIND_RELATION && kind != RELKIND_PARTITIONED_TABLE) ||
			IsCatalogRelationOid(table) || get_rel_namespace(table) == lake ||
			get_rel_namespace(table) == get_namespace_oid(PRIVATE_SCHEMA, false))
			return psprintf(_("\"%s\" is not an ordinary or partitioned table."),
							get_rel_name(table));
		if (get_rel_persistence(table) != RELPERSISTENCE_PERMANENT)
			return
				psprintf(_("\"%s\" is temporary or unlogged, so a crash would empty it unnoticed."),
						 get_rel_name(table));
		if (shares_name(table))
			return psprintf(_("\"%s\" belongs to two mirrors with the same name."),
							get_rel_name(table));
		if (kind == RELKIND_RELATION && find_inheritance_children(table, NoLock) != NIL)
			return psprintf(_("\"%s\" has inheritance children."), get_rel_name(table));
	}
	if (get_attnum(relid, MIRROR_TIME_COLUMN) != InvalidAttrNumber)
		return psprintf(_("The column name \"%s\" is reserved."), MIRROR_TIME_COLUMN);
	if (mirror_columns(relid) == NIL)
		return psprintf(_("\"%s\" has no columns."), get_rel_name(relid));
	return NULL;
}

void
mirror_check_owners(Oid relid, Oid role)
{
	List	   *tables = find_all_inheritors(relid, AccessShareLock, NULL);
	ListCell   *cell;

	if (get_rel_relispartition(relid))
		tables = list_concat(tables, get_partition_ancestors(relid));
	foreach(cell, tables)
	{
		if (!has_privs_of_role(relation_owner(lfirst_oid(cell)), role))
			ereport(ERROR,
					errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
					errmsg("owner of table \"%s\" must have the privileges of the mirror's owner \"%s\"",
						   get_rel_name(lfirst_oid(cell)), GetUserNameFromId(role, false)),
					errhint("Give the source, its partitions and the mirror the same owner."));
	}
}

void
mirror_check_source(Oid relid)
{
	const char *obstacle = mirror_find_obstacle(relid);

	if (obstacle != NULL)
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("cannot mirror \"%s\"", get_rel_name(relid)),
				errdetail_internal("%s", obstacle));
	mirror_check_owners(relid, relation_owner(relid));
}

/* Returns the first element of an oidvector column in a row of pg_partitioned_table. */
static Oid
first_oid(HeapTuple key, AttrNumber attnum)
{
	bool		is_null;

	return ((oidvector *) DatumGetPointer(SysCacheGetAttr(PARTRELID, key, attnum,
														  &is_null)))->values[0];
}

char *
mirror_partition_column(Oid relid)
{
	HeapTuple	key = SearchSysCacheCopy1(PARTRELID, ObjectIdGetDatum(relid));
	AttrNumber	attnum;
	Oid			family;
	Oid			collation;

	if (key == NULL)
		return NULL;
	attnum = ((Form_pg_partitioned_table) GETSTRUCT(key))->partattrs.values[0];
	if (attnum <= 0)
		return NULL;
	family = get_opclass_family(first_oid(key, Anum_pg_partitioned_table_partclass));
	collation = first_oid(key, Anum_pg_partitioned_table_partcollation);
	if (!mirror_has_own_order(relid, attnum, family, collation))
		return NULL;
	return get_attname(relid, attnum, false);
}

PartitionBoundSpec *
mirror_partition_bound(Oid relid)
{
	HeapTuple	row = SearchSysCacheCopy1(RELOID, ObjectIdGetDatum(relid));
	bool		is_null = true;
	Datum		bound = row == NULL ?
		0 : SysCacheGetAttr(RELOID, row, Anum_pg_class_relpartbound, &is_null);

	return is_null ? makeNode(PartitionBoundSpec) : stringToNode(TextDatumGetCString(bound));
}

bool
mirror_is_key_type(Oid type)
{
	const TypeCacheEntry *entry = lookup_type_cache(getBaseType(type),
													TYPECACHE_EQ_OPR | TYPECACHE_CMP_PROC |
													TYPECACHE_HASH_PROC | TYPECACHE_RANGE_INFO |
													TYPECACHE_MULTIRANGE_INFO);

	check_stack_depth();
	if (entry->rngtype != NULL)
		return mirror_is_key_type(entry->rngtype->type_id);
	if (entry->rngelemtype != NULL &&
		!(identity_trusts_function(entry->rng_cmp_proc_finfo.fn_oid) &&
		  mirror_is_key_type(entry->rngelemtype->type_id)))
		return false;
	return !type_is_array(entry->type_id) && !type_is_rowtype(entry->type_id) &&
		identity_trusts_function(get_opcode(entry->eq_opr)) &&
		identity_trusts_function(entry->cmp_proc) && identity_trusts_function(entry->hash_proc);
}

bool
mirror_has_own_order(Oid relid, AttrNumber attnum, Oid family, Oid collation)
{
	Form_pg_attribute column =
		(Form_pg_attribute) GETSTRUCT(SearchSysCacheCopyAttNum(relid, attnum));
	Oid			type = getBaseType(column->atttypid);

	return mirror_is_key_type(type) && collation == column->attcollation &&
		family == lookup_type_cache(type, TYPECACHE_BTREE_OPFAMILY)->btree_opf;
}

/*
 * Removes the indexes that could run user code from a relation's list.  The relation cache keeps an
 * index's support functions, so no hook would see them run.  It has the expressions only if it was
 * invalidated after user_code_plan() had hidden them.
 */
void
mirror_hide_indexes(Oid relid, RelOptInfo *rel)
{
	ListCell   *cell;

	if (!identity_forbids_user_code())
		return;

	/* Statistics on expressions would bypass user_code_hides_statistics(). */
	rel->statlist = NIL;
	foreach(cell, rel->indexlist)
	{
		const IndexOptInfo *index = lfirst(cell);
		bool		is_plain = index->indexprs == NIL && index->indpred == NIL;

		/*
		 * Discard the index's cache entry.  The planner may just have cached
		 * its expressions without inlining, and no later query would match
		 * them.
		 */
		if (!is_plain)
			RelationCacheInvalidateEntry(index->indexoid);
		for (int i = 0; is_plain && i < index->nkeycolumns; i++)
			is_plain = mirror_has_own_order(relid, index->indexkeys[i], index->opfamily[i],
											index->indexcollations[i]);
		if (!is_plain)
			rel->indexlist = foreach_delete_current(rel->indexlist, cell);
	}
}

List *
mirror_unique_keys(Oid source)
{
	Relation	indexes = table_open(IndexRelationId, AccessShareLock);
	List	   *keys = NIL;
	ScanKeyData key;
	SysScanDesc scan;
	HeapTuple	tuple;

	ScanKeyInit(&key, Anum_pg_index_indrelid, BTEqualStrategyNumber, F_OIDEQ,
				ObjectIdGetDatum(source));
	scan = systable_beginscan(indexes, IndexIndrelidIndexId, true, NULL, 1, &key);
	while (HeapTupleIsValid(tuple = systable_getnext(scan)))
	{
		Form_pg_index index = (Form_pg_index) GETSTRUCT(tuple);
		bool		is_key = index->indisprimary || index->indisreplident;
		List	   *names = NIL;

		if (!is_key && !(index->indisunique && index->indnkeyatts == 1))
			continue;
		for (int i = 0; i < index->indnkeyatts; i++)
		{
			/* An expression has the number 0, and so no name. */
			char	   *name = get_attname(source, index->indkey.values[i], true);

			if (name != NULL)
				names = lappend(names, name);
		}
		if (list_length(names) == index->indnkeyatts)
			keys = lappend(keys, names);
	}
	systable_endscan(scan);
	table_close(indexes, AccessShareLock);
	return keys;
}

/*
 * Can the index column at this position be part of a mirror's key?  Its type must be a scalar, and
 * a lookup by the type's own equality must be able to use the index.
 */
static bool
is_usable_key_column(Relation source, Relation index, int position)
{
	AttrNumber	attnum = index->rd_index->indkey.values[position];
	Form_pg_attribute column = TupleDescAttr(RelationGetDescr(source), attnum - 1);

	/*
	 * Reject unlimited bpchar in a deferrable key.  Some servers wrongly
	 * claim that its equal values have equal images.
	 */
	if (getBaseType(column->atttypid) == BPCHAROID && column->atttypmod < 0 &&
		!index->rd_index->indimmediate)
		return false;
	return mirror_has_own_order(RelationGetRelid(source), attnum, index->rd_opfamily[position],
								index->rd_indcollation[position]);
}

List *
mirror_choose_key(const Mirror *mirror)
{
	Relation	rel = table_open(mirror->source, NoLock);
	List	   *key = NIL;
	ListCell   *cell;

	foreach(cell, RelationGetIndexList(rel))
	{
		Relation	index = index_open(lfirst_oid(cell), AccessShareLock);
		Form_pg_index form = index->rd_index;
		bool		is_usable = form->indisvalid &&
			(form->indisprimary || (form->indisreplident && key == NIL));
		List	   *names = NIL;

		/*
		 * A deferrable key is usable only if equal values have equal images.
		 * It lets 1.00 be queued beside an unchanged 1.0, which a scan would
		 * then find in both the lake and the source.
		 */
		is_usable = is_usable && (form->indimmediate || _bt_allequalimage(index, false));
		for (int i = 0; is_usable && i < form->indnkeyatts; i++)
		{
			is_usable = is_usable_key_column(rel, index, i);
			names = lappend(names,
							makeString(get_attname(mirror->source, form->indkey.values[i], false)));
		}
		if (is_usable)
			key = names;
		index_close(index, AccessShareLock);
	}
	table_close(rel, NoLock);
	if (key != NIL && mirror->tiering_column != NULL)
		key = list_append_unique(key, makeString(pstrdup(mirror->tiering_column)));
	return key;
}
