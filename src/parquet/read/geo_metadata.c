/*
 * The reference systems of a Parquet file's geometries.
 *
 * GeoParquet predates Parquet's own annotations.  It describes plain byte arrays in the footer's
 * key "geo".  Both can define a CRS in PROJJSON, of which only the identifier is of use here.
 *
 * GeoParquet specification, "Metadata"; Parquet format, Geospatial.md.
 */
#include <string.h>

#include "base/json.h"
#include "base/text.h"
#include "parquet/read/geo_metadata.h"
#include "types/spatial.h"

#define PROJJSON_PREFIX "projjson:"

/* Longer metadata is ignored, since parsing it cannot be interrupted. */
#define MAX_JSON_BYTES ((size_t) 1 << 20)

typedef struct GeoRequest
{
	LakeArena  *arena;			/* for the results */
	ParquetFile *file;
	ParquetField *field;		/* for resolve_projjson() */
	LakeBytes	json;
} GeoRequest;

static LakeBytes
find_property(const ParquetFile *file, LakeBytes key)
{
	lake_check_interrupts();
	for (uint32_t i = 0; i < file->property_count; i++)
	{
		const char *known = file->properties[i].key;

		if (strncmp(known, (const char *) key.data, key.len) == 0 && strlen(known) == key.len)
			return text_as_bytes(file->properties[i].value);
	}
	return (LakeBytes) {0};
}

/* Returns "authority:code" for a CRS in PROJJSON, or its text if it has no identifier. */
static LakeBytes
crs_name(LakeArena *arena, LakeJson *crs)
{
	LakeJson   *id;
	LakeJson   *code;

	if (json_kind(crs) == JSON_STRING)
		return json_string(crs, "CRS");
	id = json_find(crs, "id");
	if (id == NULL)
		return text_as_bytes(json_text(crs));
	code = json_get(id, "code");
	return text_as_bytes(lake_printf(arena, "%s:%s", json_get_string(id, "authority"),
									 json_kind(code) == JSON_STRING ?
									 json_get_string(id, "code") : json_text(code)));
}

/* LakeGuardedFn that names the CRS of request->field, whose definition is request->json */
static void
resolve_projjson(LakeArena *scratch, void *arg)
{
	const GeoRequest *request = arg;
	SpatialReference reference = spatial_parse(request->field->geo_parameters);

	reference.crs = crs_name(scratch, json_parse(scratch, request->json, "PROJJSON"));
	request->field->geo_parameters = spatial_format(request->arena, reference);
}

/* An absent CRS is the default one, whereas null means that it is unknown. */
static void
annotate_column(const GeoRequest *request, LakeArena *scratch, ParquetField *field,
				LakeJson *column)
{
	const char *edges = json_find_string(column, "edges");
	LakeJson   *crs = json_find(column, "crs");
	bool		is_planar = edges == NULL || strcmp(edges, "planar") == 0;
	SpatialReference reference = {0};

	if (strcmp(json_get_string(column, "encoding"), "WKB") != 0)
		return;
	if (!is_planar)
		reference.edges = spatial_parse(lake_printf(scratch, "(, %s)", edges)).edges;
	if (crs != NULL)
		reference.crs = crs_name(scratch, crs);
	else if (json_has(column, "crs"))
		reference.crs = text_as_bytes(CRS_UNKNOWN);
	field->geo_parameters = spatial_format(request->arena, reference);
	field->logical = is_planar ? PARQUET_LOGICAL_GEOMETRY : PARQUET_LOGICAL_GEOGRAPHY;
}

/* LakeGuardedFn that applies request->json, the value of the key "geo" */
static void
annotate_columns(LakeArena *scratch, void *arg)
{
	const GeoRequest *request = arg;
	LakeJson   *columns = json_get(json_parse(scratch, request->json, "GeoParquet"), "columns");

	for (int i = 0; i < request->file->field_count; i++)
	{
		ParquetField *field = (ParquetField *) request->file->fields[i];
		LakeJson   *column = json_find(columns, field->name);

		if (column != NULL && field->shape == PARQUET_PRIMITIVE &&
			field->physical == PARQUET_BYTE_ARRAY && field->logical == PARQUET_LOGICAL_NONE)
			annotate_column(request, scratch, field, column);
	}
}

static void
run_on_json(LakeGuardedFn function, GeoRequest *request)
{
	LakeCaughtError error;

	lake_check_interrupts();
	if (request->json.len > 0 && request->json.len <= MAX_JSON_BYTES)
		(void) lake_run_guarded(function, request, &error);
}

void
geo_metadata_apply(LakeArena *arena, ParquetFile *file)
{
	const size_t prefix = strlen(PROJJSON_PREFIX);
	GeoRequest	request = {.arena = arena, .file = file};

	for (int i = 0; i < file->leaf_count; i++)
	{
		LakeBytes	crs = spatial_parse(file->leaves[i]->field.geo_parameters).crs;

		request.field = (ParquetField *) &file->leaves[i]->field;
		if (crs.len > prefix && memcmp(crs.data, PROJJSON_PREFIX, prefix) == 0)
			request.json = find_property(file, (LakeBytes) {crs.data + prefix, crs.len - prefix});
		else if (crs.len > 0 && crs.data[0] == '{')
			request.json = crs;
		else
			continue;
		run_on_json(resolve_projjson, &request);
	}
	request.json = find_property(file, text_as_bytes("geo"));
	run_on_json(annotate_columns, &request);
}
