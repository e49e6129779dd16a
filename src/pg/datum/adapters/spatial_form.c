/*
 * Conversion between the lake's geometries and geographies, and PostGIS's.
 *
 * The lake stores ISO's well-known binary form (WKB), and one CRS for the column.  PostGIS sends
 * an extended WKB, which has the SRID in each value, and its text is the same in hexadecimal.
 * Values are read as that text, because the receive function rejects some that a table can hold,
 * such as a ring that is not closed.
 */
#include "postgres.h"

#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"

#include "pg/datum/adapters/extension_type.h"
#include "pg/datum/adapters/spatial_form.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"
#include "types/spatial.h"

struct SpatialForm
{
	int32		srid;			/* of the lake column */
	bool		is_geography;	/* PostgreSQL's type, not the lake's */
	const char *name;
	MemoryContext scratch;		/* for reading: reset for each value */
	FmgrInfo	send;			/* for writing */
};

SpatialForm *
spatial_form_create(const LakeType *type, Oid base, const char *name)
{
	SpatialForm *form = palloc0(sizeof *form);
	Oid			send;
	bool		is_varlena;

	getTypeBinaryOutputInfo(base, &send, &is_varlena);
	fmgr_info(send, &form->send);
	form->name = name;
	form->scratch = budgeted_context_create();
	form->is_geography = extension_type_of(base) == EXTENSION_GEOGRAPHY;
	form->srid = spatial_srid(spatial_parse(type->geo_parameters));

	/* A geography's input function would assume WGS 84. */
	if (form->srid < 0 || (form->srid == SRID_UNKNOWN && form->is_geography))
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("cannot use type %s for column \"%s\", whose reference system has no known SRID",
					   format_type_be(base), name),
				errdetail("The column's lake type is %.200s.",
						  name_from_lake(lake_type_text(lake_current_arena(), type))),
				errhint("Declare the column as bytea, and convert its values with ST_GeomFromWKB() and ST_AsBinary()."));
	return form;
}

/* Returns a value as ISO's WKB, in the current memory context. */
static LakeBytes
standard_wkb(LakeBytes value, const char *name, WkbFacts *facts)
{
	LakeBuffer	iso;

	buffer_init(&iso, lake_current_arena());
	if (!wkb_to_iso(value, &iso, facts))
		ereport(ERROR,
				errcode(ERRCODE_INVALID_BINARY_REPRESENTATION),
				errmsg("value of column \"%s\" is not valid well-known binary", name));
	return (LakeBytes) {iso.data, iso.len};
}

/* ---- reading ---- */

/* Some writers store the extended form, although no format allows it. */
LakeBytes
spatial_to_text(SpatialForm *form, LakeBytes value)
{
	MemoryContext caller;
	LakeBuffer	extended;
	LakeBytes	iso;
	WkbFacts	facts;
	char	   *hex;

	MemoryContextReset(form->scratch);
	caller = MemoryContextSwitchTo(form->scratch);
	iso = standard_wkb(value, form->name, &facts);

	/* The input function would move such a point. */
	if (facts.leaves_globe && form->is_geography)
		ereport(ERROR,
				errcode(ERRCODE_NUMERIC_VALUE_OUT_OF_RANGE),
				errmsg("value of column \"%s\" has coordinates that are out of range for type geography",
					   form->name),
				errhint("Declare the column as geometry."));
	if (facts.srid != SRID_UNKNOWN && form->srid != SRID_UNKNOWN && facts.srid != form->srid)
		ereport(ERROR,
				errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				errmsg("value of column \"%s\" has another SRID than the column, which has %d",
					   form->name, form->srid),
				errhint("Declare the column as bytea, and convert its values with ST_GeomFromEWKB()."));
	buffer_init(&extended, lake_current_arena());
	wkb_add_srid(iso, facts.srid != SRID_UNKNOWN ? facts.srid : form->srid, &extended);
	hex = lake_alloc_raw(lake_current_arena(), 2 * extended.len);
	(void) hex_encode((const char *) extended.data, extended.len, hex);
	MemoryContextSwitchTo(caller);
	return (LakeBytes) {(const uint8 *) hex, 2 * extended.len};
}

/* ---- writing ---- */

static LakeBytes
bytea_contents(const bytea *value)
{
	return (LakeBytes) {(const uint8 *) VARDATA_ANY(value), VARSIZE_ANY_EXHDR(value)};
}

void
spatial_put(SpatialForm *form, Datum datum, VectorBuilder *out)
{
	WkbFacts	facts;
	LakeBytes	iso = standard_wkb(bytea_contents(SendFunctionCall(&form->send, datum)),
								   form->name, &facts);

	if (facts.srid != form->srid)
		ereport(ERROR,
				errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				errmsg("cannot store a value with SRID %d in column \"%s\", whose lake type has SRID %d",
					   facts.srid, form->name, form->srid),
				errhint("Use ST_Transform() or ST_SetSRID()."));
	vector_append_bytes(out, iso);
}

void
spatial_put_wkb(const char *name, LakeBytes value, VectorBuilder *out)
{
	WkbFacts	facts;
	LakeBytes	iso = standard_wkb(value, name, &facts);

	if (iso.len != value.len || memcmp(iso.data, value.data, iso.len) != 0)
		ereport(ERROR,
				errcode(ERRCODE_INVALID_BINARY_REPRESENTATION),
				errmsg("cannot store extended well-known binary in column \"%s\"", name),
				errhint("Use ST_AsBinary()."));
	vector_append_bytes(out, iso);
}
