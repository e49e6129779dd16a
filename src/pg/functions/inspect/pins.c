/*
 * lake.pins(), which lists the table versions that this session has pinned
 * for the current statement or transaction.
 *
 * A query on a view can pin a table that only the view's owner can read.
 * Such pins are omitted.
 */
#include "postgres.h"

#include "funcapi.h"
#include "utils/builtins.h"
#include "utils/syscache.h"
#include "utils/timestamp.h"
#include "utils/tuplestore.h"

#include "pg/functions/arguments.h"
#include "pg/pending/pending_table.h"
#include "pg/relation/pin.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"

PG_FUNCTION_INFO_V1(lakefdw_pins);

enum
{
	PINS_RELATION,
	PINS_CATALOG,
	PINS_IDENT,
	PINS_REF,
	PINS_SNAPSHOT_ID,
	PINS_METADATA_LOCATION,
	PINS_PINNED_AT,
	PINS_SCOPE,
	PINS_STAGED_OPS,
	PINS_COLUMNS
};

/* Can the user read the table?  Returns false if it has been dropped. */
static bool
may_select(Oid relid)
{
	return SearchSysCacheExists1(RELOID, ObjectIdGetDatum(relid)) &&
		inspect_may_select(relid, INSPECT_ANY_COLUMN);
}

static void
set_text(Datum *value, bool *is_null, const char *text)
{
	*is_null = text == NULL;
	if (text != NULL)
		*value = CStringGetTextDatum(name_from_lake(text));
}

Datum
lakefdw_pins(PG_FUNCTION_ARGS)
{
	ReturnSetInfo *result = (ReturnSetInfo *) fcinfo->resultinfo;

	InitMaterializedSRF(fcinfo, 0);
	foreach_ptr(const PinInfo, pin, pin_list())
	{
		Datum		values[PINS_COLUMNS] = {0};
		bool		nulls[PINS_COLUMNS] = {0};

		if (!may_select(pin->relid))
			continue;
		values[PINS_RELATION] = ObjectIdGetDatum(pin->relid);
		set_text(&values[PINS_CATALOG], &nulls[PINS_CATALOG], pin->catalog);
		set_text(&values[PINS_IDENT], &nulls[PINS_IDENT], pin->ident);
		set_text(&values[PINS_REF], &nulls[PINS_REF], pin->ref);
		nulls[PINS_SNAPSHOT_ID] = pin->snapshot_id == -1;
		values[PINS_SNAPSHOT_ID] = Int64GetDatum(pin->snapshot_id);
		set_text(&values[PINS_METADATA_LOCATION],
				 &nulls[PINS_METADATA_LOCATION], pin->metadata_location);
		values[PINS_PINNED_AT] = TimestampTzGetDatum(pin->pinned_at);
		values[PINS_SCOPE] = CStringGetTextDatum(pin->is_transaction ?
												 "transaction" : "statement");
		values[PINS_STAGED_OPS] =
			Int32GetDatum(pending_operation_count(pin->key));
		tuplestore_putvalues(result->setResult, result->setDesc, values,
							 nulls);
	}
	return (Datum) 0;
}
