/*
 * Tests for the names of coordinate reference systems.
 */
#include "unit.h"

#include "types/spatial.h"

static int32_t
srid(const char *parameters)
{
	return spatial_srid(spatial_parse(parameters));
}

static void
names_give_srids(LakeArena *arena)
{
	(void) arena;
	CHECK_INT(srid(NULL), 4326);
	CHECK_INT(srid("(OGC:CRS84, karney)"), 4326);
	CHECK_INT(srid("( 'EPSG:3857' )"), 3857);
	CHECK_INT(srid("(SRID:0)"), 0);
	CHECK_INT(srid("(srid:)"), -1);
	CHECK_INT(srid("(srid:12x)"), -1);
	CHECK_INT(srid("(srid:99999999999)"), -1);
	CHECK_INT(srid("(projjson:crs)"), -1);
}

static void
spellings_are_equal(LakeArena *arena)
{
	CHECK(spatial_parameters_equal(NULL, "(OGC:CRS84, spherical)"));
	CHECK(spatial_parameters_equal("(EPSG:3857)", "(srid:3857)"));
	CHECK(!spatial_parameters_equal(NULL, "(OGC:CRS84, karney)"));
	CHECK(!spatial_parameters_equal("(IGNF:ATI)", "(IGNF:RGF)"));
	CHECK(spatial_format(arena, spatial_parse("(OGC:CRS84, spherical)")) == NULL);
	CHECK(strcmp(spatial_format(arena, spatial_parse("(a,b,thomas)")), "(a,b, thomas)") == 0);
}

static const UnitTest tests[] = {
	UNIT(names_give_srids),
	UNIT(spellings_are_equal)
};

UNIT_MAIN(tests)
