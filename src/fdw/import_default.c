/*
 * Conversion of Iceberg write-defaults to SQL literals.
 *
 * PostgreSQL fills in omitted columns before a foreign-data wrapper sees the
 * row, so the default of a declared column has to be a local one.
 */
#include "postgres.h"

#include "parser/parse_type.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/lsyscache.h"

#include "fdw/import_default.h"
#include "server/server.h"
#include "table/write_default.h"

/* Only computes in memory, so an error can be caught without a subtransaction. */
static bool
convert_default(const LakeField *field, ColumnConverter *converter,
				Datum *value)
{
	MemoryContext context = CurrentMemoryContext;
	volatile bool is_converted = false;

	PG_TRY();
	{
		const LakeVector *vector = write_default_vector(lake_arena_of(context),
														field);
		uint32		row = 0;
		bool		is_null;

		(void) column_converter_convert(converter, vector, &row, 1,
										MaxAllocSize, context, value, &is_null);
		is_converted = !is_null;
	}
	PG_CATCH();
	{
		ErrorData  *error;

		MemoryContextSwitchTo(context);
		error = CopyErrorData();
		if (ERRCODE_TO_CATEGORY(error->sqlerrcode) != ERRCODE_DATA_EXCEPTION &&
			error->sqlerrcode != ERRCODE_DATA_CORRUPTED &&
			error->sqlerrcode != ERRCODE_FEATURE_NOT_SUPPORTED)
			PG_RE_THROW();
		FlushErrorState();
		ereport(WARNING,
				(errcode(error->sqlerrcode),
				 errmsg("skipping default of column \"%s\": %s",
						name_from_lake(field->name), error->message)));
	}
	PG_END_TRY();
	return is_converted;
}

/* The text must read back as the same value, whatever the session's settings. */
static char *
output_exactly(Datum value, Oid type_oid)
{
	int			nest_level = NewGUCNestLevel();
	Oid			function;
	bool		is_varlena;
	char	   *text;

	(void) set_config_option("datestyle", "ISO", PGC_USERSET, PGC_S_SESSION,
							 GUC_ACTION_SAVE, true, 0, false);
	(void) set_config_option("extra_float_digits", "3", PGC_USERSET,
							 PGC_S_SESSION, GUC_ACTION_SAVE, true, 0, false);
	getTypeOutputInfo(type_oid, &function, &is_varlena);
	text = OidOutputFunctionCall(function, value);
	AtEOXact_GUC(true, nest_level);
	return text;
}

char *
import_default_literal(const LakeField *field, const char *type_name)
{
	ColumnConverter *converter;
	Oid			type_oid;
	int32		typmod;
	Datum		value;

	if (field->write_default == NULL)
		return NULL;
	/* The last argument is a bool in 15 and a pointer in later versions. */
	parseTypeString(type_name, &type_oid, &typmod, 0);
	converter = column_converter_create(CurrentMemoryContext, field->type,
										type_oid, typmod,
										name_from_lake(field->name));
	if (!convert_default(field, converter, &value))
		return NULL;
	return quote_literal_cstr(output_exactly(value, type_oid));
}
