/*
 * Mapping between lake types and PostgreSQL types.
 *
 * scalar_types[] holds the default PostgreSQL type of each lake type, which
 * IMPORT FOREIGN SCHEMA uses.  conversions[] lists the other types that a
 * column can be declared with; narrowing conversions are checked for each
 * value.  lake_kinds[] is the reverse mapping, used to create lake tables.
 * All other types are stored as strings, except as extension_type.c decides.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "catalog/pg_constraint.h"
#include "catalog/pg_type.h"
#include "miscadmin.h"
#include "parser/parse_coerce.h"
#include "utils/array.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/syscache.h"
#include "utils/typcache.h"

#include "base/decimal.h"
#include "pg/datum/adapters/extension_type.h"
#include "pg/datum/typemap.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/system_scan.h"
#include "types/field_match.h"

typedef struct ScalarType
{
	Oid			oid;			/* InvalidOid if there is no scalar mapping */
	const char *name;			/* type name in a column definition */
} ScalarType;

static const ScalarType scalar_types[] = {
	[LAKE_BOOLEAN] = {BOOLOID, "boolean"},
	[LAKE_INT] = {INT4OID, "integer"},
	[LAKE_LONG] = {INT8OID, "bigint"},
	[LAKE_FLOAT] = {FLOAT4OID, "real"},
	[LAKE_DOUBLE] = {FLOAT8OID, "double precision"},
	[LAKE_DECIMAL] = {NUMERICOID, "numeric"},
	[LAKE_DATE] = {DATEOID, "date"},
	[LAKE_TIME] = {TIMEOID, "time"},
	[LAKE_TIMESTAMP] = {TIMESTAMPOID, "timestamp"},
	[LAKE_TIMESTAMPTZ] = {TIMESTAMPTZOID, "timestamptz"},
	[LAKE_TIMESTAMP_NS] = {TIMESTAMPOID, "timestamp"},
	[LAKE_TIMESTAMPTZ_NS] = {TIMESTAMPTZOID, "timestamptz"},
	[LAKE_STRING] = {TEXTOID, "text"},
	[LAKE_UUID] = {UUIDOID, "uuid"},
	[LAKE_FIXED] = {BYTEAOID, "bytea"},
	[LAKE_BINARY] = {BYTEAOID, "bytea"},
	[LAKE_UNKNOWN] = {InvalidOid, NULL},
	[LAKE_VARIANT] = {JSONBOID, "jsonb"},
	[LAKE_GEOMETRY] = {BYTEAOID, "bytea"},
	[LAKE_GEOGRAPHY] = {BYTEAOID, "bytea"},
	[LAKE_UNSUPPORTED] = {InvalidOid, NULL},
	[LAKE_STRUCT] = {InvalidOid, NULL},
	[LAKE_LIST] = {InvalidOid, NULL},
	[LAKE_MAP] = {InvalidOid, NULL},
};

/* Types that a scalar can be read as, in addition to its default type */
static const struct
{
	LakeTypeKind kind;
	Oid			oid;
}			conversions[] = {
	{LAKE_INT, INT2OID},		/* range is checked */
	{LAKE_INT, INT8OID},
	{LAKE_INT, FLOAT8OID},
	{LAKE_INT, NUMERICOID},		/* typmod is checked */
	{LAKE_LONG, INT2OID},		/* range is checked */
	{LAKE_LONG, INT4OID},		/* range is checked */
	{LAKE_LONG, NUMERICOID},
	{LAKE_FLOAT, FLOAT8OID},
	{LAKE_DATE, TIMESTAMPOID},	/* fails after the year 294276 */
	{LAKE_STRING, VARCHAROID},	/* length is checked */
	{LAKE_STRING, BPCHAROID},	/* length is checked */
	{LAKE_STRING, BYTEAOID},
};

/*
 * Returns a scalar's default type, or InvalidOid.  Decimals are limited to the
 * 38 digits of a 128-bit integer, although numeric could hold more.
 */
static Oid
scalar_oid(const LakeType *type)
{
	if (type->kind == LAKE_DECIMAL &&
		(type->precision < 1 || type->precision > DECIMAL_MAX_PRECISION ||
		 type->scale < 0 || type->scale > DECIMAL_MAX_PRECISION))
		return InvalidOid;
	return scalar_types[type->kind].oid;
}

/* Encodes the type modifier of numeric(precision, scale). */
static int32
numeric_typmod(int precision, int scale)
{
	return (int32) (((uint32) precision << 16) |
					((uint32) scale & 0x7ff)) + VARHDRSZ;
}

Oid
typemap_scalar(const LakeType *type, int32 *typmod)
{
	*typmod = type->kind == LAKE_DECIMAL ?
		numeric_typmod(type->precision, type->scale) : -1;
	return scalar_oid(type);
}

/* Can the type, including all nested fields, be read as jsonb? */
static bool
is_json(const LakeType *type)
{
	if (type->kind == LAKE_UNSUPPORTED ||
		(type->kind == LAKE_DECIMAL && scalar_oid(type) == InvalidOid))
		return false;
	for (int i = 0; i < type->field_count; i++)
	{
		if (!is_json(type->fields[i].type))
			return false;
	}
	return true;
}

/* Returns the element type of a list that defaults to an array, or NULL. */
static const LakeType *
array_element(const LakeType *type)
{
	const LakeType *element;

	if (type->kind != LAKE_LIST)
		return NULL;
	element = type->fields[0].type;
	if (element->kind == LAKE_VARIANT ||
		scalar_oid(element) == InvalidOid)
		return NULL;
	return element;
}

/* Formats a scalar's default type, followed by suffix. */
static const char *
scalar_declaration(LakeArena *arena, const LakeType *type, const char *suffix)
{
	const char *name = type->is_interval ? "interval" : scalar_types[type->kind].name;

	if (type->kind == LAKE_DECIMAL)
		return lake_printf(arena, "%s(%d,%d)%s", name, type->precision,
						   type->scale, suffix);
	return lake_printf(arena, "%s%s", name, suffix);
}

const char *
typemap_declaration(LakeArena *arena, const LakeType *type)
{
	const LakeType *element = array_element(type);

	if (element != NULL)
		return scalar_declaration(arena, element, "[]");
	if (scalar_oid(type) != InvalidOid)
		return scalar_declaration(arena, type, "");
	if (lake_type_is_nested(type) && is_json(type))
		return "jsonb";
	return NULL;
}

Oid
typemap_default_type(const LakeType *type, int32 *typmod)
{
	const LakeType *element = array_element(type);
	Oid			scalar = typemap_scalar(element != NULL ? element : type, typmod);

	if ((element != NULL ? element : type)->is_interval)
		scalar = INTERVALOID;
	if (element != NULL)
		return get_array_type(scalar);
	return !OidIsValid(scalar) && lake_type_is_nested(type) && is_json(type) ? JSONBOID : scalar;
}

/* Can the scalar be read as the given base type? */
static bool
scalar_is_readable(const LakeType *type, Oid type_oid)
{
	Oid			default_oid = scalar_oid(type);

	if (default_oid == InvalidOid)
		return false;

	/*
	 * Earlier releases imported unsigned integers as bigint.  The range is
	 * checked.
	 */
	if (default_oid == type_oid || (type->is_unsigned && type_oid == INT8OID))
		return true;
	for (size_t i = 0; i < lengthof(conversions); i++)
	{
		if (conversions[i].kind == type->kind &&
			conversions[i].oid == type_oid)
			return true;
	}
	return false;
}

Oid
typemap_element_oid(Oid array_oid)
{
	Oid			element = get_element_type(array_oid);

	/* Exclude types such as int2vector, which are not true arrays. */
	if (element == InvalidOid || get_array_type(element) != array_oid)
		return InvalidOid;
	return element;
}

/* Does an array element of this base type stand for a whole inner list? */
static bool
holds_inner_list(Oid base)
{
	return base == JSONBOID || typemap_element_oid(base) != InvalidOid;
}

const LakeType *
typemap_array_element(const LakeType *list, Oid element_oid, int *dimensions)
{
	Oid			base = getBaseType(element_oid);
	const LakeType *element = list->fields[0].type;

	*dimensions = 1;
	if (holds_inner_list(base))
		return element;
	while (element->kind == LAKE_LIST && !extension_type_is_embedding(element, base))
	{
		element = element->fields[0].type;
		++*dimensions;
	}
	return element;
}

/* Can the list or map be read as an array of element_oid? */
static bool
array_is_readable(const LakeType *type, Oid element_oid, int32 typmod)
{
	const LakeType *element;
	int			dimensions;

	if (type->kind == LAKE_MAP)
		return type_is_rowtype(getBaseType(element_oid));
	element = typemap_array_element(type, element_oid, &dimensions);
	return dimensions <= MAXDIM &&
		typemap_is_readable(element, element_oid, typmod);
}

bool
typemap_is_readable(const LakeType *type, Oid type_oid, int32 typmod)
{
	Oid			base = getBaseType(type_oid);

	check_stack_depth();
	if (extension_type_is_embedding(type, base) || extension_type_is_spatial(type, base))
		return true;
	if (lake_type_is_nested(type))
	{
		Oid			element = typemap_element_oid(base);

		if (!lake_type_is_supported(type))
			return false;
		if (base == JSONBOID)
			return is_json(type);
		if (type->kind == LAKE_STRUCT)
			return type_is_rowtype(base);
		return element != InvalidOid &&
			array_is_readable(type, element, typmod);
	}
	return scalar_is_readable(type, base) || typemap_uses_text_form(type, base);
}

/* ---- writing ---- */

const LakeField *
typemap_find_unwritable(const LakeSchema *schema)
{
	for (int i = 0; i < schema->field_count; i++)
	{
		if (!lake_type_is_supported(schema->fields[i].type))
			return &schema->fields[i];
	}
	return NULL;
}

/* The lake type used for each PostgreSQL type when creating a table */
static const struct
{
	Oid			oid;
	LakeTypeKind kind;
}			lake_kinds[] = {
	{BOOLOID, LAKE_BOOLEAN},
	{INT2OID, LAKE_INT},
	{INT4OID, LAKE_INT},
	{INT8OID, LAKE_LONG},
	{FLOAT4OID, LAKE_FLOAT},
	{FLOAT8OID, LAKE_DOUBLE},
	{NUMERICOID, LAKE_DECIMAL},
	{DATEOID, LAKE_DATE},
	{TIMEOID, LAKE_TIME},
	{TIMESTAMPOID, LAKE_TIMESTAMP},
	{TIMESTAMPTZOID, LAKE_TIMESTAMPTZ},
	{TEXTOID, LAKE_STRING},
	{VARCHAROID, LAKE_STRING},
	{BPCHAROID, LAKE_STRING},
	{UUIDOID, LAKE_UUID},
	{BYTEAOID, LAKE_BINARY},
};

/* DomainHasConstraints() would fold their expressions, and thus run the owner's functions. */
bool
typemap_has_constraints(Oid type_oid)
{
	Form_pg_type type = (Form_pg_type) GETSTRUCT(system_cached_row(TYPEOID, type_oid));
	bool		result = type->typnotnull;
	SysScanDesc scan;

	if (type->typtype != TYPTYPE_DOMAIN)
		return false;
	check_stack_depth();
	scan = system_scan(ConstraintRelationId, ConstraintTypidIndexId, Anum_pg_constraint_contypid,
					   type_oid, NULL);
	while (system_next(scan) != NULL)
		result = true;
	return result || typemap_has_constraints(type->typbasetype);
}

List *
typemap_contained_types(Oid type_oid)
{
	List	   *types = list_make1_oid(type_oid);

	for (int i = 0; i < list_length(types); i++)
	{
		Oid			type = list_nth_oid(types, i);
		const Oid	inner[] = {
			GetSysCacheOid1(TYPEOID, Anum_pg_type_typbasetype, ObjectIdGetDatum(type)),
			get_element_type(type), get_range_subtype(type), get_multirange_range(type)
		};
		TupleDesc	desc = get_typtype(type) != TYPTYPE_COMPOSITE ? NULL :
			lookup_rowtype_tupdesc_copy(type, -1);

		for (int j = 0; j < lengthof(inner); j++)
		{
			if (OidIsValid(inner[j]))
				types = list_append_unique_oid(types, inner[j]);
		}
		for (int j = 0; desc != NULL && j < desc->natts; j++)
		{
			if (!TupleDescAttr(desc, j)->attisdropped)
				types = list_append_unique_oid(types, TupleDescAttr(desc, j)->atttypid);
		}
	}
	return types;
}

/* Internal types such as pg_node_tree can be printed, but not read back. */
static bool
accepts_input(Oid type_oid)
{
	foreach_oid(part, typemap_contained_types(type_oid))
	{
		if (get_typtype(part) == TYPTYPE_PSEUDO || part == GTSVECTOROID ||
			(TypeCategory(part) == TYPCATEGORY_INTERNAL && getBaseType(part) != CHAROID))
			return false;
	}
	return true;
}

bool
typemap_uses_text_form(const LakeType *type, Oid base)
{
	Oid			element = base;

	if (type->kind != LAKE_STRING)
		return false;
	for (size_t i = 0; i < lengthof(lake_kinds); i++)
	{
		if (lake_kinds[i].oid == base)
			return base == NUMERICOID || TypeCategory(base) == TYPCATEGORY_DATETIME;
	}
	/* The text of a row would not survive a change of its attributes. */
	while (OidIsValid(get_base_element_type(element)))
		element = get_base_element_type(element);
	return !type_is_rowtype(element) && accepts_input(base);
}

bool
typemap_has_text_form(Oid type_oid)
{
	return typemap_uses_text_form(&(LakeType) {LAKE_STRING}, getBaseType(type_oid));
}

static pg_noinline void
throw_no_lake_type(Oid type_oid, int32 typmod, const char *column_name,
				   const char *hint)
{
	ereport(ERROR,
			errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
			errmsg("type %s of column \"%s\" is not supported in lake tables",
				   format_type_with_typemod(type_oid, typmod), column_name),
			errhint("%s", hint));
}

void
typemap_check_storable(Oid type_oid, const char *column_name)
{
	if (!accepts_input(type_oid))
		throw_no_lake_type(type_oid, -1, column_name,
						   "Use text.  PostgreSQL cannot read values of this type back.");
}

static int
numeric_precision(int32 typmod)
{
	return ((typmod - VARHDRSZ) >> 16) & 0xffff;
}

int
typemap_decimal_scale(int32 typmod)
{
	int			precision = numeric_precision(typmod);
	int			scale = (((typmod - VARHDRSZ) & 0x7ff) ^ 1024) - 1024;

	return typmod >= 0 && precision <= DECIMAL_MAX_PRECISION && scale >= 0 && scale <= precision ?
		scale : -1;
}

/* Sets a decimal's precision and scale, or makes it a string if they do not fit. */
static void
set_decimal(LakeType *type, int32 typmod, const char *column_name)
{
	if (typemap_decimal_scale(typmod) >= 0)
	{
		type->precision = numeric_precision(typmod);
		type->scale = typemap_decimal_scale(typmod);
		return;
	}
	type->kind = LAKE_STRING;
	if (column_name[0] == '\0')
		return;
	ereport(NOTICE,
			errmsg("column \"%s\" of type %s is stored as a string",
				   column_name, format_type_with_typemod(NUMERICOID, typmod)),
			errdetail("Conditions on it cannot skip files, and other engines do not see a number."),
			errhint("Use numeric(p,s), with p up to 38 and s from 0 to p."));
}

/* Builds a struct's fields from the attributes of a composite type. */
static void
set_struct(LakeArena *arena, LakeType *type, Oid row_oid,
		   const char *column_name)
{
	TupleDesc	desc = lookup_rowtype_tupdesc_copy(row_oid, -1);

	type->fields = lake_alloc_array(arena, desc->natts + 1, sizeof(LakeField));
	for (int i = 0; i < desc->natts; i++)
	{
		Form_pg_attribute attribute = TupleDescAttr(desc, i);
		const char *name = NameStr(attribute->attname);
		LakeField  *field = &type->fields[type->field_count];

		if (attribute->attisdropped)
			continue;
		field->name = lake_strdup(arena, name_to_lake(name));
		field->type =
			typemap_lake_type(arena, attribute->atttypid, attribute->atttypmod, attribute->attndims,
							  column_name[0] == '\0' ? "" : psprintf("%s.%s", column_name, name));
		type->field_count++;
	}
	if (type->field_count == 0)
		throw_no_lake_type(row_oid, -1, column_name,
						   "Add at least one attribute to the type.");
}

/* Returns the number of array dimensions that a domain declares, or 0. */
static int
domain_dimensions(Oid type_oid)
{
	Type		tuple = typeidType(type_oid);
	int			dimensions = ((Form_pg_type) GETSTRUCT(tuple))->typndims;
	Oid			base = ((Form_pg_type) GETSTRUCT(tuple))->typbasetype;

	ReleaseSysCache(tuple);
	return dimensions == 0 && OidIsValid(base) ? domain_dimensions(base) : dimensions;
}

const LakeType *
typemap_lake_type(LakeArena *arena, Oid type_oid, int32 typmod, int dimensions,
				  const char *column_name)
{
	LakeType   *type = lake_alloc(arena, sizeof *type);
	Oid			base = getBaseTypeAndTypmod(type_oid, &typmod);
	Oid			element = typemap_element_oid(base);

	check_stack_depth();
	typemap_check_storable(type_oid, column_name);
	dimensions = Min(base == type_oid ? dimensions : domain_dimensions(type_oid), MAXDIM);

	/* An array whose inner lists would be read as elements becomes a string. */
	if (element != InvalidOid && (dimensions <= 1 || !holds_inner_list(getBaseType(element))))
	{
		type->kind = LAKE_LIST;
		type->field_count = 1;
		type->fields = lake_alloc(arena, sizeof(LakeField));
		type->fields[0].name = "element";
		type->fields[0].type = typemap_lake_type(arena, dimensions > 1 ? base : element, typmod,
												 dimensions - 1, column_name);
		return type;
	}
	if (get_typtype(base) == TYPTYPE_COMPOSITE)
	{
		type->kind = LAKE_STRUCT;
		set_struct(arena, type, base, column_name);
		return type;
	}
	for (size_t i = 0; i < lengthof(lake_kinds); i++)
	{
		if (lake_kinds[i].oid != base)
			continue;
		type->kind = lake_kinds[i].kind;
		if (type->kind == LAKE_DECIMAL)
			set_decimal(type, typmod, column_name);
		return type;
	}
	type->kind = LAKE_STRING;
	return type;
}

int
struct_field_index(const LakeType *type, const char *attribute)
{
	const char *name = name_to_lake(attribute);
	NameMatch	match = fields_match_name(type->fields, type->field_count, name,
										  name_is_lower_case(name));

	return match.kind == NAME_AMBIGUOUS ? -1 : match.index;
}

pg_noinline void
struct_throw_no_field(const LakeType *type, const char *column_name,
					  Oid row_oid, const char *attribute)
{
	LakeArena  *arena = lake_arena_of(CurrentMemoryContext);

	ereport(ERROR,
			errcode(ERRCODE_UNDEFINED_COLUMN),
			errmsg("column \"%s\" has no field \"%s\", which type %s declares",
				   column_name, attribute, format_type_be(row_oid)),
			errdetail("The column's lake type is %s.",
					  name_from_lake(lake_type_text(arena, type))));
}
