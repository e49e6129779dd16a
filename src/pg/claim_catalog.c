/*
 * lake.claim_catalog(), with which a restored or promoted database takes the place of its original,
 * and its opposite.
 */
#include "postgres.h"

#include "commands/extension.h"

#include "pg/catalog/catalog_identity.h"
#include "pg/catalog/placeholder.h"
#include "pg/catalog/restored_place.h"
#include "pg/catalog/restored_table.h"
#include "pg/cleanup/repair.h"
#include "pg/functions/change_table.h"
#include "pg/mirror/ddl/mirror_dump.h"

PG_FUNCTION_INFO_V1(lakefdw_claim_catalog);
PG_FUNCTION_INFO_V1(lakefdw_release_catalog);

/*
 * Declare that no other database depends on this catalog's files, and repair its tables.
 * Only the EXECUTE privilege guards this, so each repair runs as the object's owner.
 */
Datum
lakefdw_claim_catalog(PG_FUNCTION_ARGS)
{
	change_check_writable("lake.claim_catalog()");
	if (!creating_extension)
		placeholder_delete_void();
	catalog_identity_claim();
	if (!creating_extension)
	{
		restored_table_unmark(InvalidOid);
		restored_place_forget_all();
		repair_hosted_tables();
		mirror_finish_restore();
	}
	PG_RETURN_VOID();
}

/* Declare that this database is a copy, which cannot be told from its original. */
Datum
lakefdw_release_catalog(PG_FUNCTION_ARGS)
{
	change_check_writable("lake.release_catalog()");
	catalog_identity_release();
	PG_RETURN_VOID();
}
