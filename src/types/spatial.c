/*
 * The coordinate reference systems (CRS) and the encoding of geometries and geographies.
 */
#include <math.h>
#include <string.h>
#include <strings.h>

#include "base/bits.h"
#include "runtime/interrupts.h"
#include "types/spatial.h"
#include "types/value.h"

/* ---- reference systems ---- */

static const char *const edge_names[] = {
	[EDGES_SPHERICAL] = "spherical",
	[EDGES_VINCENTY] = "vincenty",
	[EDGES_THOMAS] = "thomas",
	[EDGES_ANDOYER] = "andoyer",
	[EDGES_KARNEY] = "karney",
	[EDGES_UNRECOGNIZED] = "unrecognized"
};

static bool
starts_with(LakeBytes text, const char *prefix)
{
	return text.len >= strlen(prefix) &&
		strncasecmp((const char *) text.data, prefix, strlen(prefix)) == 0;
}

static bool
is_word(LakeBytes text, const char *word)
{
	return text.len == strlen(word) && starts_with(text, word);
}

/* Returns the text between two pointers, without the blanks, quotes and parentheses around it. */
static LakeBytes
trim(const char *start, const char *end)
{
	while (start < end && strchr(" '\"(", *start) != NULL)
		start++;
	while (start < end && strchr(" '\")", end[-1]) != NULL)
		end--;
	return (LakeBytes) {(const uint8_t *) start, (size_t) (end - start)};
}

SpatialReference
spatial_parse(const char *parameters)
{
	SpatialReference reference = {.crs.data = (const uint8_t *) ""};
	const char *end;
	const char *comma;

	if (parameters == NULL)
		return reference;
	end = parameters + strlen(parameters);
	comma = strrchr(parameters, ',');
	while (comma != NULL && reference.edges < EDGES_UNRECOGNIZED &&
		   !is_word(trim(comma + 1, end), edge_names[reference.edges]))
		reference.edges++;
	reference.crs = trim(parameters, comma != NULL ? comma : end);
	if (is_word(reference.crs, "OGC:CRS84"))
		reference.crs.len = 0;
	return reference;
}

const char *
spatial_format(LakeArena *arena, SpatialReference reference)
{
	const char *crs = reference.crs.len == 0 ? "OGC:CRS84" :
		lake_strndup(arena, (const char *) reference.crs.data, reference.crs.len);

	/* A comma within the CRS must not be taken for the separator. */
	if (reference.edges != EDGES_SPHERICAL || strchr(crs, ',') != NULL)
		return lake_printf(arena, "(%s, %s)", crs, edge_names[reference.edges]);
	return reference.crs.len == 0 ? NULL : lake_printf(arena, "(%s)", crs);
}

/*
 * PostGIS numbers the systems of EPSG and ESRI by their codes.  WKB has the longitude first
 * whatever the CRS says, so EPSG:4326 is the same as OGC:CRS84.
 */
int32_t
spatial_srid(SpatialReference reference)
{
	const size_t prefix = strlen("srid:");
	LakeBytes	crs = reference.crs;
	int32_t		srid = 0;

	if (crs.len == 0 || is_word(crs, "OGC:CRS84"))
		return SRID_WGS84;
	if (crs.len <= prefix ||
		!(starts_with(crs, "srid:") || starts_with(crs, "EPSG:") || starts_with(crs, "ESRI:")))
		return -1;
	for (size_t i = prefix; i < crs.len; i++)
	{
		srid = 10 * srid + (crs.data[i] - '0');
		if (crs.data[i] < '0' || crs.data[i] > '9' || srid > SRID_MAX)
			return -1;
	}
	return srid;
}

bool
spatial_parameters_equal(const char *a, const char *b)
{
	SpatialReference left;
	SpatialReference right;

	if (a == b)
		return true;
	left = spatial_parse(a);
	right = spatial_parse(b);
	if (left.edges != right.edges || spatial_srid(left) != spatial_srid(right))
		return false;
	return spatial_srid(left) >= 0 || value_compare_bytes(left.crs, right.crs) == 0;
}

/* ---- well-known binary ---- */

/* The flags that the extended form adds to the type.  ISO adds 1000 for Z and 2000 for M. */
#define FLAG_Z			UINT32_C(0x80000000)
#define FLAG_M			UINT32_C(0x40000000)
#define FLAG_SRID		UINT32_C(0x20000000)
#define ISO_STEP		1000

#define WORD_SIZE		4
#define MAX_WKB_DEPTH	200

/* What follows the type of a geometry */
typedef enum WkbBody
{
	BODY_INVALID,
	BODY_POINT,
	BODY_POINTS,
	BODY_RINGS,
	BODY_GEOMETRIES
} WkbBody;

static const WkbBody bodies[] = {
	[1] = BODY_POINT,			/* Point */
	[2] = BODY_POINTS,			/* LineString */
	[3] = BODY_RINGS,			/* Polygon */
	[4] = BODY_GEOMETRIES,		/* MultiPoint */
	[5] = BODY_GEOMETRIES,		/* MultiLineString */
	[6] = BODY_GEOMETRIES,		/* MultiPolygon */
	[7] = BODY_GEOMETRIES,		/* GeometryCollection */
	[8] = BODY_POINTS,			/* CircularString */
	[9] = BODY_GEOMETRIES,		/* CompoundCurve */
	[10] = BODY_GEOMETRIES,		/* CurvePolygon */
	[11] = BODY_GEOMETRIES,		/* MultiCurve */
	[12] = BODY_GEOMETRIES,		/* MultiSurface */
	[15] = BODY_GEOMETRIES,		/* PolyhedralSurface */
	[16] = BODY_GEOMETRIES,		/* TIN */
	[17] = BODY_RINGS			/* Triangle */
};

/* Each geometry, also within another, starts with its own byte order. */
typedef struct WkbCopy
{
	ByteCursor	in;
	LakeBuffer *out;
	bool		is_big_endian;
	WkbFacts	facts;
} WkbCopy;

static void
append_word(LakeBuffer *out, uint32_t word, bool is_big_endian)
{
	word = is_big_endian ? __builtin_bswap32(word) : word;
	buffer_append(out, &word, sizeof word);
}

static bool
read_word(WkbCopy *copy, uint32_t *word)
{
	if (cursor_left(&copy->in) < WORD_SIZE)
		return false;
	*word = cursor_u32le(&copy->in);
	if (copy->is_big_endian)
		*word = __builtin_bswap32(*word);
	return true;
}

static bool
copy_count(WkbCopy *copy, uint32_t *count)
{
	lake_poll_interrupts();
	if (!read_word(copy, count))
		return false;
	append_word(copy->out, *count, copy->is_big_endian);
	return true;
}

static double
coordinate(const WkbCopy *copy, const uint8_t *data)
{
	uint64_t	bits = bits_load_u64le(data);
	double		value;

	bits = copy->is_big_endian ? __builtin_bswap64(bits) : bits;
	memcpy(&value, &bits, sizeof value);
	return value;
}

static bool
copy_points(WkbCopy *copy, uint32_t count, size_t point_size)
{
	size_t		size = count * point_size;

	if (size > cursor_left(&copy->in))
		return false;
	for (const uint8_t *point = copy->in.pos; point < copy->in.pos + size; point += point_size)
	{
		lake_poll_interrupts();
		copy->facts.leaves_globe |= fabs(coordinate(copy, point)) > 180 ||
			fabs(coordinate(copy, point + sizeof(double))) > 90;
	}
	buffer_append(copy->out, cursor_take(&copy->in, size), size);
	return true;
}

/* Copies the byte order and the type, and sets *type to ISO's code for it. */
static bool
copy_header(WkbCopy *copy, int depth, uint32_t *type)
{
	uint8_t		order = cursor_left(&copy->in) > 0 ? cursor_u8(&copy->in) : UINT8_MAX;
	uint32_t	word;
	uint32_t	srid;
	uint32_t	dimensions;

	copy->is_big_endian = order == 0;
	if (order > 1 || !read_word(copy, &word))
		return false;
	if ((word & FLAG_SRID) != 0)
	{
		if (!read_word(copy, &srid) || (depth > 0 && (int32_t) srid != copy->facts.srid))
			return false;
		copy->facts.srid = (int32_t) srid;
	}
	*type = word & ~(FLAG_Z | FLAG_M | FLAG_SRID);
	dimensions = *type / ISO_STEP;
	if ((word & FLAG_Z) != 0)
		dimensions |= 1;
	if ((word & FLAG_M) != 0)
		dimensions |= 2;
	*type = *type % ISO_STEP + dimensions * ISO_STEP;
	buffer_append_byte(copy->out, order);
	append_word(copy->out, *type, copy->is_big_endian);
	return dimensions <= 3 && *type % ISO_STEP < sizeof bodies / sizeof bodies[0];
}

static bool
copy_geometry(WkbCopy *copy, int depth)
{
	uint32_t	type;
	uint32_t	count;
	uint32_t	points;
	size_t		point_size;
	WkbBody		body;

	lake_poll_interrupts();
	if (depth >= MAX_WKB_DEPTH || !copy_header(copy, depth, &type))
		return false;
	body = bodies[type % ISO_STEP];
	point_size = sizeof(double) * (size_t) (2 + __builtin_popcount(type / ISO_STEP));
	if (body == BODY_POINT)
		return copy_points(copy, 1, point_size);
	if (body == BODY_INVALID || !copy_count(copy, &count))
		return false;
	if (body == BODY_POINTS)
		return copy_points(copy, count, point_size);
	for (uint32_t i = 0; i < count; i++)
	{
		if (body == BODY_GEOMETRIES ? !copy_geometry(copy, depth + 1) :
			!copy_count(copy, &points) || !copy_points(copy, points, point_size))
			return false;
	}
	return true;
}

bool
wkb_to_iso(LakeBytes wkb, LakeBuffer *out, WkbFacts *facts)
{
	WkbCopy		copy = {.out = out};
	bool		is_valid;

	if (wkb.len == 0)
		return false;
	cursor_init(&copy.in, wkb.data, wkb.len, "geometry");
	buffer_reserve(out, wkb.len);
	is_valid = copy_geometry(&copy, 0) && cursor_left(&copy.in) == 0;
	*facts = copy.facts;
	return is_valid;
}

void
wkb_add_srid(LakeBytes iso, int32_t srid, LakeBuffer *out)
{
	WkbCopy		copy = {0};
	uint32_t	type = 0;

	cursor_init(&copy.in, iso.data, iso.len, "geometry");
	copy.is_big_endian = cursor_u8(&copy.in) == 0;
	(void) read_word(&copy, &type);
	buffer_append_byte(out, iso.data[0]);
	append_word(out, type | FLAG_SRID, copy.is_big_endian);
	append_word(out, (uint32_t) srid, copy.is_big_endian);
	buffer_append(out, copy.in.pos, cursor_left(&copy.in));
}
