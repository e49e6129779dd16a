/*
 * COPY TO with a URL, or with a format or codec that PostgreSQL lacks.
 */
#include "postgres.h"

#include "pg/copy/copy_to.h"

void
copy_to_run(const UtilityCall *call, const CopyTarget *target)
{
	ereport(ERROR, errcode(ERRCODE_FEATURE_NOT_SUPPORTED), errmsg("this COPY is not supported"));
}
