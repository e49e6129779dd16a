/*
 * The per-column state for converting Datums to vectors.
 */
#include "postgres.h"

#include "pg/datum/datum_writer.h"

pg_noinline void
writer_throw_null(const char *name)
{
	ereport(ERROR,
			(errcode(ERRCODE_NOT_NULL_VIOLATION),
			 errmsg("null value in column \"%s\", which the lake table requires",
					name)));
}
