/*
 * lake.tier_counts(), which tells how many rows of a tiered table are hot and how many are cold.
 *
 * It counts the rows that the caller's own queries would see, since the number of hidden rows must
 * not leak.  The cold rows are the difference between all rows and those in the heap.
 */
#include "postgres.h"

#include "rewrite/rewriteHandler.h"

#include "pg/functions/arguments.h"
#include "pg/mirror/mirror.h"
#include "pg/util/compat.h"
#include "pg/util/ddl_command.h"
#include "pg/util/internal_query.h"
#include "pg/util/lake_objects.h"
#include "pg/util/sql_text.h"

PG_FUNCTION_INFO_V1(lakefdw_tier_counts);

/* RowCallback: stores a bigint in the int64 arg. */
static void
receive_count(TupleTableSlot *row, void *arg)
{
	bool		is_null;

	*(int64 *) arg = DatumGetInt64(slot_getattr(row, 1, &is_null));
}

/* Counts the rows of a table with the caller's privileges and policies. */
static int64
count_rows(Oid relid, bool only_heap)
{
	const char *sql = psprintf("SELECT pg_catalog.count(*) FROM %s", ddl_quoted_name(relid));
	Query	   *query = sql_text_analyze_query(sql);
	RangeTblEntry *rte = linitial(query->rtable);
	int64		count;

	if (rte->relid != relid)
		ereport(ERROR,
				errcode(ERRCODE_T_R_SERIALIZATION_FAILURE),
				errmsg("could not serialize access due to concurrent renaming of a table"));
	if (only_heap)
		rte->enrname = pstrdup(INTERNAL_ENTRY_NAME);
	(void) internal_run(linitial(QueryRewrite(query)), receive_count, &count);
	return count;
}

/* Returns the numbers of hot and of cold rows in the source of a mirror. */
Datum
lakefdw_tier_counts(PG_FUNCTION_ARGS)
{
	const Mirror *mirror;
	int64		hot;
	int64		all;

	arguments_require(fcinfo, 1);
	mirror = mirror_of_source(PG_GETARG_OID(0));
	if (mirror == NULL)
		mirror = mirror_get(PG_GETARG_OID(0));
	if (mirror == NULL || !relation_exists(mirror->source))
		ereport(ERROR,
				errcode(ERRCODE_WRONG_OBJECT_TYPE),
				errmsg("relation is neither a mirrored table nor its mirror"));
	hot = all = count_rows(mirror->source, true);
	if (mirror->tiering_column != NULL)
		all = count_rows(mirror->is_transparent ? mirror->source : mirror->target, false);
	return inspect_row(fcinfo, (Datum[]) {Int64GetDatum(hot), Int64GetDatum(all - hot)},
					   (bool[]) {false, false});
}
