/*
 * Fuzzer for the parsers of what other programs add to Parquet's types.
 *
 * Input: a byte that selects the parser, followed by an Arrow schema, a geometry in WKB, or a
 * string.  The string serves as GeoParquet's metadata and as the parameters of a geometry.
 */
#include <stdlib.h>
#include <string.h>

#include "parquet/read/arrow_schema.h"
#include "parquet/read/geo_metadata.h"
#include "types/spatial.h"
#include "runtime_std.h"

#define ALLOC_CEILING ((size_t) 32 << 20)

/* The schema is that of the seed: d int64, l list<int64>, m map<int64, int64>, s struct<d>. */
static void
run_arrow_schema(LakeBytes input)
{
	ParquetField leaf = {.name = "d", .physical = PARQUET_INT64};
	ParquetField *parts[] = {&leaf, &leaf};
	ParquetField list = {.name = "l", .shape = PARQUET_LIST, .child_count = 1, .children = parts};
	ParquetField map = {.name = "m", .shape = PARQUET_MAP, .child_count = 2, .children = parts};
	ParquetField row = {.name = "s", .shape = PARQUET_STRUCT, .child_count = 1, .children = parts};

	arrow_schema_apply(input, (ParquetField *[]) {&leaf, &list, &map, &row}, 4);
	if (leaf.duration_unit != 0 && 1'000'000'000 % leaf.duration_unit != 0)
		abort();
}

/* Adding an SRID to an accepted geometry and removing it must change nothing. */
static void
run_wkb(LakeArena *arena, LakeBytes input)
{
	LakeBuffer	iso;
	LakeBuffer	extended;
	LakeBuffer	again;
	WkbFacts	facts;

	buffer_init(&iso, arena);
	buffer_init(&extended, arena);
	buffer_init(&again, arena);
	if (!wkb_to_iso(input, &iso, &facts))
		return;
	wkb_add_srid((LakeBytes) {iso.data, iso.len}, SRID_WGS84, &extended);
	if (!wkb_to_iso((LakeBytes) {extended.data, extended.len}, &again, &facts) ||
		facts.srid != SRID_WGS84 || again.len != iso.len ||
		memcmp(again.data, iso.data, iso.len) != 0)
		abort();
}

static void
run_text(LakeArena *arena, const char *text)
{
	ParquetNode plain = {.field = {.name = "g", .physical = PARQUET_BYTE_ARRAY}};
	ParquetNode annotated = {.field = {.name = "h", .geo_parameters = text}};
	ParquetFile file = {
		.field_count = 1, .fields = (const ParquetField *[]) {&plain.field},
		.leaf_count = 1, .leaves = (const ParquetNode *[]) {&annotated},
		.property_count = 1, .properties = &(ParquetProperty) {"geo", text}
	};

	geo_metadata_apply(arena, &file);
	if (spatial_srid(spatial_parse(plain.field.geo_parameters)) > SRID_MAX ||
		spatial_srid(spatial_parse(annotated.field.geo_parameters)) > SRID_MAX)
		abort();
}

static void
run(LakeArena *arena, uint8_t parser, LakeBytes input)
{
	if (parser == 'a')
		run_arrow_schema(input);
	else if (parser == 'w')
		run_wkb(arena, input);
	else
		run_text(arena, lake_strndup(arena, (const char *) input.data, input.len));
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	LakeArena  *arena = lake_arena_create(NULL, "fuzz");
	LakeTry		try;

	lake_alloc_ceiling = ALLOC_CEILING;
	if (lake_try_begin(&try))
	{
		if (size > 0)
			run(arena, data[0], (LakeBytes) {data + 1, size - 1});
		lake_try_end(&try);
	}
	lake_arena_destroy(arena);
	return 0;
}
