/*
 * Describing the rows that a refresh must copy again.
 *
 * Rows can join or leave a partitioned source by the million, without firing a trigger.  Copying
 * the whole table again for each new or expired partition would never end.  So the values of the
 * partition's bounds are recorded.  They may select more rows than have changed, but never fewer.
 */
#include "postgres.h"

#include "access/table.h"
#include "access/transam.h"
#include "catalog/partition.h"
#include "catalog/pg_inherits.h"
#include "catalog/pg_partitioned_table.h"
#include "storage/bufmgr.h"
#include "utils/builtins.h"
#include "utils/datum.h"
#include "utils/syscache.h"

#include "pg/mirror/mirror_source.h"
#include "pg/mirror/stale_rows.h"
#include "pg/util/compat.h"
#include "pg/util/system_scan.h"

/* StaleRows.bounds is a series of these, each followed by its value from datumSerialize(). */
typedef struct Comparison
{
	Oid			type;
	Oid			collation;
	AttrNumber	attnum;			/* in the source */
	uint8		strategy;
	bool		is_alternative; /* is it joined to the previous one by OR? */
} Comparison;

/* Appends a comparison of a column with a value.  A null Const stands for IS NULL. */
static void
append_comparison(StringInfo bounds, Comparison comparison, StrategyNumber strategy,
				  const Const *value)
{
	Size		size;
	char	   *end;

	/* MINVALUE and MAXVALUE restrict nothing. */
	if (value == NULL)
		return;
	comparison.strategy = strategy;
	appendBinaryStringInfo(bounds, (char *) &comparison, sizeof comparison);
	size = datumEstimateSpace(value->constvalue, value->constisnull, value->constbyval,
							  value->constlen);
	enlargeStringInfo(bounds, size);
	end = bounds->data + bounds->len;
	datumSerialize(value->constvalue, value->constisnull, value->constbyval, value->constlen, &end);
	bounds->len += size;
}

/* Returns the first value of a range bound, or NULL for MINVALUE and MAXVALUE. */
static const Const *
first_value(const List *range_datums)
{
	return (Const *) linitial_node(PartitionRangeDatum, range_datums)->value;
}

/* Appends the condition that the column is null, below "low" or above "high". */
static void
append_exclusion(StringInfo bounds, Comparison comparison, StrategyNumber below, const Const *low,
				 StrategyNumber above, const Const *high)
{
	append_comparison(bounds, comparison, BTEqualStrategyNumber, &(Const) {.constisnull = true});
	comparison.is_alternative = true;
	append_comparison(bounds, comparison, below, low);
	append_comparison(bounds, comparison, above, high);
}

/*
 * Appends the condition for the default partition of a table, by excluding the values of its
 * siblings.
 */
static void
append_default(StringInfo bounds, Comparison comparison, Oid parent)
{
	ListCell   *sibling;
	ListCell   *cell;

	foreach(sibling, find_inheritance_children(parent, NoLock))
	{
		const PartitionBoundSpec *bound = mirror_partition_bound(lfirst_oid(sibling));

		foreach(cell, bound->listdatums)
		{
			if (!lfirst_node(Const, cell)->constisnull)
				append_exclusion(bounds, comparison, BTLessStrategyNumber, lfirst(cell),
								 BTGreaterStrategyNumber, lfirst(cell));
		}
		if (list_length(bound->lowerdatums) == 1)
			append_exclusion(bounds,
							 comparison, BTLessStrategyNumber, first_value(bound->lowerdatums),
							 BTGreaterEqualStrategyNumber, first_value(bound->upperdatums));
	}
}

/* Appends what a partition's bound says about the first column of its parent's key, if anything. */
static void
append_bound(StringInfo bounds, Oid source, Oid relid)
{
	const char *column = mirror_partition_column(get_partition_parent(relid, true));
	const PartitionBoundSpec *bound = mirror_partition_bound(relid);
	Comparison	comparison = {0};
	int32		typmod;
	ListCell   *cell;

	if (column == NULL)
		return;
	comparison.attnum = get_attnum(source, column);
	get_atttypetypmodcoll(source, comparison.attnum, &comparison.type, &typmod,
						  &comparison.collation);
	if (bound->is_default)
		append_default(bounds, comparison, get_partition_parent(relid, true));
	foreach(cell, bound->listdatums)
	{
		append_comparison(bounds, comparison, BTEqualStrategyNumber, lfirst(cell));
		comparison.is_alternative = true;
	}
	if (bound->lowerdatums == NIL)
		return;
	append_comparison(bounds, comparison, BTGreaterEqualStrategyNumber,
					  first_value(bound->lowerdatums));
	append_comparison(bounds, comparison,
					  list_length(bound->upperdatums) > 1 ?
					  BTLessEqualStrategyNumber : BTLessStrategyNumber,
					  first_value(bound->upperdatums));
}

/* Returns the bounds of a table and its ancestors below the source, or NULL if they say nothing. */
static bytea *
partition_bounds(Oid source, Oid relid)
{
	StringInfo	bounds = makeStringInfo();

	for (; relid != source; relid = get_partition_parent(relid, true))
		append_bound(bounds, source, relid);
	return bounds->len == 0 ? NULL : cstring_to_text_with_len(bounds->data, bounds->len);
}

bool
stale_exact_bounds(const Mirror *mirror, Oid relid, bytea **bounds)
{
	bool		is_exact = true;

	for (Oid table = relid; table != mirror->source;)
	{
		Form_pg_partitioned_table key;

		table = get_partition_parent(table, true);
		key = (Form_pg_partitioned_table) GETSTRUCT(system_cached_row(PARTRELID, table));
		is_exact &= key->partnatts == 1 && key->partstrat != PARTITION_STRATEGY_HASH &&
			mirror_partition_column(table) != NULL;
	}
	*bounds = partition_bounds(mirror->source, relid);
	return is_exact;
}

/*
 * Marks the rows within the table's bounds, or all rows if the bounds say nothing.  Any page counts
 * as rows, because older snapshots may see dead ones.
 */
void
stale_mark_partition(const Mirror *mirror, Oid relid, bool may_grow)
{
	Relation	rel = table_open(relid, NoLock);
	bool		has_rows = rel->rd_rel->relkind == RELKIND_RELATION &&
		(may_grow || RelationGetNumberOfBlocks(rel) > 0);
	bytea	   *bounds;

	table_close(rel, NoLock);
	if (!has_rows)
		return;
	bounds = partition_bounds(mirror->source, relid);
	if (bounds == NULL)
		mirror_state_mark_stale(mirror->target, MIRROR_ALL_ROWS, true);
	else
		mirror_state_mark_bounds(mirror->target, bounds);
}

char *
stale_bounds_sql(QueryScope *scope, const Mirror *mirror, bytea *bounds)
{
	StringInfo	sql = makeStringInfo();

	for (char *next = VARDATA(bounds); next < (char *) bounds + VARSIZE(bounds);)
	{
		Comparison	comparison;
		const char *column;
		Oid			type;
		int32		typmod;
		Oid			collation;
		Const	   *value;

		if (next + sizeof comparison > (char *) bounds + VARSIZE(bounds))
			return NULL;
		memcpy(&comparison, next, sizeof comparison);
		next += sizeof comparison;
		get_atttypetypmodcoll(mirror->source, comparison.attnum, &type, &typmod, &collation);
		column = get_attname(mirror->source, comparison.attnum, false);
		if (type != comparison.type || collation != comparison.collation ||
			get_attnum(mirror->target, column) <= 0)
			return NULL;
		value = makeNullConst(getBaseType(type), -1, collation);
		value->constvalue = datumRestore(&next, &value->constisnull);
		if (sql->len == 0)
			appendStringInfoChar(sql, '(');
		else
			appendStringInfoString(sql, comparison.is_alternative ? " OR " : ") AND (");
		if (value->constisnull)
			appendStringInfo(sql, "s.%s IS NULL", quote_identifier(column));
		else
		{
			Node	   *operand = internal_column("s", column, value->consttype);

			appendStringInfoString(sql, internal_compare(scope, operand, comparison.strategy,
														 (Node *) value));
		}
	}
	return psprintf("%s)", sql->data);
}

const char *
stale_partition_sql(QueryScope *scope, const Mirror *mirror, Oid relid)
{
	bytea	   *bounds = partition_bounds(mirror->source, relid);
	const char *sql = bounds == NULL ? NULL : stale_bounds_sql(scope, mirror, bounds);

	return sql != NULL ? sql : "true";
}

/*
 * Returns a condition for the rows whose keys were queued before the tiering column joined the key.
 * Returns NULL if the key has a user-defined type, because IN finds only the operators of
 * pg_catalog.
 */
static char *
short_keys_sql(QueryScope *scope, const Mirror *mirror)
{
	List	   *key = list_delete(mirror_columns(mirror->queue),
								  makeString(pstrdup(mirror->tiering_column)));
	ListCell   *cell;

	foreach(cell, mirror_column_types(mirror->queue, key))
	{
		if (lfirst_oid(cell) >= FirstNormalObjectId)
			return NULL;
	}
	return psprintf("(%s) IN (%s WHERE %s IS NULL)", mirror_column_list_sql(key),
					mirror_rows_sql(scope, mirror->queue, key),
					quote_identifier(mirror->tiering_column));
}

const char *
stale_rows_sql(QueryScope *scope, const Mirror *mirror, const MirrorState *state)
{
	StringInfo	sql = makeStringInfo();

	/*
	 * Look for a mark of all rows first, because the other marks can then
	 * refer to a former source or tiering column.
	 */
	foreach_ptr(const StaleRows, rows, state->stale)
	{
		if (rows->kind != MIRROR_NO_ROWS && rows->kind != MIRROR_KEPT_VERSION &&
			rows->kind != MIRROR_BOUNDED_ROWS && rows->kind != MIRROR_SHORT_KEYS)
			return "true";
	}
	foreach_ptr(const StaleRows, rows, state->stale)
	{
		const char *term = NULL;

		if (rows->kind == MIRROR_NO_ROWS || rows->kind == MIRROR_KEPT_VERSION)
			continue;
		if (rows->kind == MIRROR_BOUNDED_ROWS && rows->bounds != NULL)
			term = stale_bounds_sql(scope, mirror, rows->bounds);
		if (rows->kind == MIRROR_SHORT_KEYS)
			term = short_keys_sql(scope, mirror);
		if (term == NULL)
			return "true";
		appendStringInfo(sql, "%s(%s)", sql->len > 0 ? " OR " : "", term);
	}
	return sql->len > 0 ? sql->data : NULL;
}
