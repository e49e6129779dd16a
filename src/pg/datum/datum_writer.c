/*
 * Error reporting shared by the writers that append Datums to vectors.
 */
#include "postgres.h"

#include "pg/datum/datum_writer.h"

pg_noinline void
writer_throw_null(const char *name)
{
	ereport(ERROR,
			errcode(ERRCODE_NOT_NULL_VIOLATION),
			errmsg("null value in required column \"%s\" of lake table",
				   name));
}
