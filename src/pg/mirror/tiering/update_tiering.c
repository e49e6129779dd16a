/*
 * Giving the transparent tables of version 0.10.0 their guards and their gap partitions.
 */
#include "postgres.h"

#include "commands/extension.h"
#include "fmgr.h"
#include "utils/lsyscache.h"

#include "pg/mirror/tiering/gap_partition.h"
#include "pg/util/compat.h"
#include "pg/util/try.h"

PG_FUNCTION_INFO_V1(lakefdw_update_tiering);

/* lake_try callback: creates the gap partitions of the Mirror arg, without reading the lake. */
static void
fill_gaps(void *arg)
{
	gap_partitions_fill(((const Mirror *) arg)->target, GAP_ANY);
}

/* Updates one table.  Its owner, who may lack a privilege, must not hold up the others. */
static void
update_table(Mirror *mirror)
{
	const ErrorData *error;

	mirror_lock_exclusively(mirror);
	mirror_set_guards(mirror, mirror->source);
	error = mirror->phase == MIRROR_TIERED ? lake_try(fill_gaps, mirror) : NULL;
	if (error != NULL)
		ereport(WARNING,
				errcode(error->sqlerrcode),
				errmsg("could not create a partition for the cold rows of table \"%s\"",
					   get_rel_name(mirror->source)),
				errdetail_internal("%s", error_text(error)),
				errhint("Create partitions for those rows.  Until then, they cannot be changed, and pg_dump fails."));
}

/* The update script calls this.  The new objects belong to the users, and not to the extension. */
Datum
lakefdw_update_tiering(PG_FUNCTION_ARGS)
{
	bool		was_creating = creating_extension;

	PG_TRY();
	{
		creating_extension = false;
		foreach_oid(source, mirror_transparent_sources(NULL))
			update_table(mirror_of_source(source));
	}
	PG_FINALLY();
	{
		creating_extension = was_creating;
	}
	PG_END_TRY();
	PG_RETURN_VOID();
}
