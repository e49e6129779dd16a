/*
 * lake.rewrite_manifests(), which corresponds to Spark's procedure of that name.
 */
#include "postgres.h"

#include "pg/functions/arguments.h"
#include "pg/functions/change_table.h"
#include "pg/transaction/rewrite_manifests.h"

PG_FUNCTION_INFO_V1(lakefdw_rewrite_manifests);

/* Rewrite the manifests of main, and count the old and the new ones. */
Datum
lakefdw_rewrite_manifests(PG_FUNCTION_ARGS)
{
	LakeRelation *relation = change_open(fcinfo, "lake.rewrite_manifests()",
										 CHANGE_AS_MAINTAINER);
	RewrittenManifests counts = rewrite_manifests(relation);
	Datum		values[] = {Int32GetDatum(counts.rewritten), Int32GetDatum(counts.added)};
	bool		nulls[lengthof(values)] = {0};

	return inspect_row(fcinfo, values, nulls);
}
