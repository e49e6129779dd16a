/*
 * COPY FROM with a URL, or with a format or codec that PostgreSQL lacks.
 */
#include "postgres.h"

#include "pg/copy/copy_from.h"

void
copy_from_run(const UtilityCall *call, const CopyTarget *target)
{
	ereport(ERROR, errcode(ERRCODE_FEATURE_NOT_SUPPORTED), errmsg("this COPY is not supported"));
}
