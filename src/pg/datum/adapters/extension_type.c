/*
 * The types of pgvector and PostGIS, which have counterparts among the lake types.
 *
 * Neither extension is needed to build or run lakefdw.  embedding.c and spatial_form.c convert
 * the values.  Like any other type, these can also be stored as strings.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/transam.h"
#include "catalog/dependency.h"
#include "catalog/pg_type.h"
#include "commands/extension.h"
#include "utils/lsyscache.h"
#include "utils/syscache.h"

#include "pg/datum/adapters/extension_type.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/system_scan.h"
#include "types/spatial.h"

/* The bits of PostGIS's type modifier that hold the SRID */
#define TYPMOD_SRID_SHIFT	8
#define TYPMOD_SRID_MASK	0xFFFFF

static const struct
{
	const char *extension;
	const char *name;
}			known_types[] = {
	[EXTENSION_VECTOR] = {"vector", "vector"},
	[EXTENSION_HALFVEC] = {"vector", "halfvec"},
	[EXTENSION_GEOMETRY] = {"postgis", "geometry"},
	[EXTENSION_GEOGRAPHY] = {"postgis", "geography"}
};

/*
 * The owner of an extension can add a type of any name to it, but only a superuser can create a
 * base type.
 */
ExtensionType
extension_type_of(Oid base)
{
	Form_pg_type type;

	if (base < FirstNormalObjectId)
		return EXTENSION_NONE;
	type = (Form_pg_type) GETSTRUCT(system_cached_row(TYPEOID, base));
	if (type->typtype != TYPTYPE_BASE || type->typlen != -1 || OidIsValid(type->typelem))
		return EXTENSION_NONE;
	for (ExtensionType known = EXTENSION_VECTOR; known < lengthof(known_types); known++)
	{
		Oid			extension;

		if (strcmp(NameStr(type->typname), known_types[known].name) != 0)
			continue;
		extension = getExtensionOfObject(TypeRelationId, base);
		if (OidIsValid(extension) &&
			extension == get_extension_oid(known_types[known].extension, true))
			return known;
	}
	return EXTENSION_NONE;
}

static bool
is_embedding(ExtensionType type)
{
	return type == EXTENSION_VECTOR || type == EXTENSION_HALFVEC;
}

static bool
is_spatial(ExtensionType type)
{
	return type == EXTENSION_GEOMETRY || type == EXTENSION_GEOGRAPHY;
}

bool
extension_type_is_embedding(const LakeType *type, Oid base)
{
	return type->kind == LAKE_LIST &&
		(type->fields[0].type->kind == LAKE_FLOAT || type->fields[0].type->kind == LAKE_DOUBLE) &&
		is_embedding(extension_type_of(base));
}

bool
extension_type_is_spatial(const LakeType *type, Oid base)
{
	return lake_type_is_spatial(type) && is_spatial(extension_type_of(base));
}

static const LakeType *
float_list(void)
{
	LakeType   *element = palloc(sizeof *element);
	LakeType   *list = palloc(sizeof *list);

	*element = (LakeType) {.kind = LAKE_FLOAT};
	*list = (LakeType) {.kind = LAKE_LIST, .field_count = 1, .fields = palloc(sizeof(LakeField))};
	list->fields[0] = (LakeField) {.name = "element", .type = element};
	return list;
}

/*
 * A lake column has one CRS.  A column that declares no SRID can have another one in each row,
 * which only a string preserves.
 */
static const LakeType *
spatial_type(LakeTypeKind kind, int32 typmod)
{
	int32		srid = typmod < 0 ? SRID_UNKNOWN : typmod >> TYPMOD_SRID_SHIFT & TYPMOD_SRID_MASK;
	LakeType   *type;

	if (srid == SRID_UNKNOWN || srid > SRID_MAX)
		return NULL;
	type = palloc(sizeof *type);
	*type = (LakeType) {.kind = kind};
	if (srid != SRID_WGS84)
		type->geo_parameters = kind == LAKE_GEOMETRY ?
			psprintf("(srid:%d)", srid) : psprintf("(srid:%d, spherical)", srid);
	return type;
}

const LakeType *
extension_type_storage(Oid type_oid, int32 typmod, bool allows_spatial)
{
	ExtensionType type = extension_type_of(getBaseTypeAndTypmod(type_oid, &typmod));

	if (is_embedding(type))
		return float_list();
	if (is_spatial(type) && allows_spatial)
		return spatial_type(type == EXTENSION_GEOMETRY ? LAKE_GEOMETRY : LAKE_GEOGRAPHY, typmod);
	return NULL;
}
