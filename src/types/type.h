/*
 * Types, fields and schemas of lake tables. The table model uses Iceberg's
 * type system. Iceberg spec, "Schemas and Data Types".
 */
#ifndef LAKE_TYPE_H
#define LAKE_TYPE_H

#include "base/json.h"
#include "types/vector.h"

typedef enum LakeTypeKind
{
	LAKE_BOOLEAN,
	LAKE_INT,
	LAKE_LONG,
	LAKE_FLOAT,
	LAKE_DOUBLE,
	LAKE_DECIMAL,				/* precision, scale */
	LAKE_DATE,					/* days since 1970-01-01 */
	LAKE_TIME,					/* microseconds since midnight */
	LAKE_TIMESTAMP,				/* microseconds since 1970, no zone */
	LAKE_TIMESTAMPTZ,			/* microseconds since 1970 UTC */
	LAKE_TIMESTAMP_NS,
	LAKE_TIMESTAMPTZ_NS,
	LAKE_STRING,
	LAKE_UUID,
	LAKE_FIXED,					/* length */
	LAKE_BINARY,
	LAKE_UNKNOWN,				/* always NULL */
	LAKE_VARIANT,
	LAKE_GEOMETRY,
	LAKE_GEOGRAPHY,
	LAKE_UNSUPPORTED,			/* see lake_type_is_supported() */
	LAKE_STRUCT,				/* fields */
	LAKE_LIST,					/* fields[0] the element */
	LAKE_MAP					/* fields[0] key, fields[1] value */
} LakeTypeKind;

typedef struct LakeField LakeField;

#define DURATION_UNITS_DIFFER (-1)

typedef struct LakeType
{
	LakeTypeKind kind;
	int			precision;		/* LAKE_DECIMAL */
	int			scale;
	int			length;			/* LAKE_FIXED, bytes */
	/* May files have integers, or decimals of a smaller scale, for it? */
	bool		reads_narrower;
	/* May files have floating-point numbers, to be read as Java prints them? */
	bool		reads_float_text;
	/* Does a file's footer decide its calendar?  See legacy_calendar.h. */
	bool		has_file_calendar;
	/* Are timestamps declared in milliseconds?  See conversion_relabel(). */
	bool		is_in_millis;
	/* Is it a decimal that stands for an unsigned 64-bit integer? */
	bool		is_unsigned;
	/* Is it a date or timestamp that reserves values?  See PROPERTY_INFINITY. */
	bool		has_infinity;
	/* Is it a string that other engines pad with spaces to its limit? */
	bool		is_padded;
	/* Was it inferred from text?  Then "007" is not a valid integer. */
	bool		is_inferred;

	/*
	 * Do plain files disagree on it?  A double then takes only exact
	 * integers.
	 */
	bool		is_mixed;

	/* Is it a string that shows the durations or intervals of plain files? */
	bool		is_interval;

	/*
	 * The unit of those durations in nanoseconds, DURATION_UNITS_DIFFER, or
	 * 0. A LAKE_LONG that has one reads only durations of that unit.
	 */
	int32_t		duration_unit;

	/*
	 * A limit that writers enforce, or 0: the bits of a LAKE_INT, or the
	 * characters of a LAKE_STRING.
	 */
	int			limit;
	int			field_count;	/* for structs, lists and maps */
	LakeField  *fields;
	/* Geospatial types: "(CRS)" or "(CRS, algorithm)"; NULL for the default */
	const char *geo_parameters;

	/*
	 * LAKE_UNSUPPORTED: its name, which a nonzero precision and the scale
	 * follow
	 */
	const char *name;
	const char *definition;		/* its JSON, if Iceberg has an object for it */
} LakeType;

struct LakeField
{
	int32_t		id;
	const char *name;			/* "element", "key", "value" in lists, maps */
	bool		required;
	const LakeType *type;
	const char *doc;			/* NULL if none */
	/* Defaults, borrowed from the schema's JSON; NULL if absent or null. */
	LakeJson   *initial_default;
	LakeJson   *write_default;
	/* Its values are directory names, which can be parsed as other types too. */
	bool		is_untyped;
	/* The format sets its values at commit, so statements cannot. */
	bool		is_generated;
	/* How often a change of type has rewritten its values but kept its id */
	int32_t		conversions;

	/*
	 * The other fields that have held this column across changes of type.  A
	 * file that has one of them instead of this one was not converted.
	 */
	int			replaced_count;
	const int32_t *replaced_ids;
	/* NULL, unless a scan has made up the field for a part of a variant */
	const struct VariantPath *variant_path;
};

typedef struct LakeSchema
{
	int32_t		id;
	int			field_count;
	LakeField  *fields;			/* top level */
	int			identifier_count;
	int32_t    *identifier_ids;
	const struct SchemaIndex *index;	/* NULL, or see lake_schema_index() */
} LakeSchema;

/* The parser throws LAKE_ERROR_LIMIT beyond these limits. */
#define LAKE_MAX_TYPE_DEPTH		200
#define LAKE_MAX_SCHEMA_FIELDS	100000

/*
 * The most fields in a partition spec, a sort order or another key.  Each of them may be
 * looked up by a linear search of the schema.
 */
#define LAKE_MAX_KEY_FIELDS		1000

/* reserved field ids (Iceberg spec, "Reserved Field IDs") */
#define LAKE_FIELD_FILE			2147483646	/* _file string */
#define LAKE_FIELD_POS			2147483645	/* _pos long */
#define LAKE_FIELD_SPEC_ID		2147483643	/* _spec_id int */
#define LAKE_FIELD_DELETE_PATH	2147483546	/* file_path of delete files */
#define LAKE_FIELD_DELETE_POS	2147483545	/* pos of delete files */
#define LAKE_FIELD_ROW_ID		2147483540	/* _row_id long */
#define LAKE_FIELD_SEQUENCE		2147483539	/* _last_updated_sequence_number */
#define LAKE_MAX_USER_FIELD_ID	2147483447

/* Our own; it occurs in no committed file.  See pending_row_schema(). */
#define LAKE_FIELD_ORIGIN		2147483448

/* Throws LIMIT if count exceeds LAKE_MAX_KEY_FIELDS.  what names the key in the message. */
extern void lake_check_key_fields(size_t count, const char *what);

/*
 * Returns the name of a primitive type as a static string, or NULL for decimal,
 * fixed, unsupported and nested types, which have no name without their parameters.
 */
extern const char *lake_type_kind_name(LakeTypeKind kind);

/* Formats a type for messages, in arena: "decimal(9,2)", "list<long>". */
extern const char *lake_type_text(LakeArena *arena, const LakeType *type);

/*
 * Do two primitive types have the same kind, name, precision, scale, length and CRS?
 * A NULL type equals only another NULL.
 */
extern bool lake_primitive_equal(const LakeType *a, const LakeType *b);

/* Is the type a geometry or a geography? */
static inline bool
lake_type_is_spatial(const LakeType *type)
{
	return type->kind == LAKE_GEOMETRY || type->kind == LAKE_GEOGRAPHY;
}

/* Is the type a struct, list or map? */
extern bool lake_type_is_nested(const LakeType *type);

/*
 * Is the type free of LAKE_UNSUPPORTED at all depths?
 *
 * A column for which this is false must not block the rest of its table, and must not
 * lose its values.  It keeps its definition, and new files omit it.  That is safe because
 * the reader refuses it in any file that has it, so such a file is never rewritten.
 */
extern bool lake_type_is_supported(const LakeType *type);

/*
 * Builds an index in arena, so that lookups by ID and by name take logarithmic
 * time.  The fields' IDs and names must not change afterwards.  A copy of the
 * schema ignores the index if it has another array of fields.
 */
extern void lake_schema_index(LakeArena *arena, LakeSchema *schema);

/* Finds a field by ID at any depth. Returns a pointer into schema, or NULL. */
extern const LakeField *lake_schema_find_id(const LakeSchema *schema,
											int32_t id);

/*
 * Returns the index of the field that has the ID, or is a struct that contains it
 * outside any list or map.  Returns -1 if there is none.
 */
extern int	lake_fields_find_member(const LakeField *fields, int count, int32_t id);

/*
 * Finds a top-level field by its case-sensitive name. Returns a pointer into
 * schema, or NULL.
 */
extern const LakeField *lake_schema_find_name(const LakeSchema *schema,
											  const char *name);

/*
 * Returns the dotted path of a field, such as "a.b.element", in arena, or NULL
 * if no field has this ID.
 */
extern const char *lake_schema_path(LakeArena *arena, const LakeSchema *schema,
									int32_t id);

/* Returns the vector layout that batch.h defines for a type. */
extern VectorLayout lake_type_layout(const LakeType *type);

/* Are the schemas identical, including ids, comments and default values? */
extern bool lake_schema_equal(const LakeSchema *a, const LakeSchema *b);

/*
 * Is "to" a wider form of the primitive type "from" that every engine can read
 * it as?  Iceberg spec, "Schema Evolution".
 */
extern bool lake_type_widens(const LakeType *from, const LakeType *to);

/*
 * Has a field's type changed, at any depth, in a way that schema evolution does not allow?
 * Another engine's REPLACE TABLE can give a field any type, and keeps its id.
 */
extern bool lake_type_is_replaced(const LakeType *from, const LakeType *to);

/* Finds a field by its dotted path. Returns a pointer into schema, or NULL. */
extern const LakeField *lake_schema_find_path(const LakeSchema *schema,
											  const char *path);

/* Copies a schema and its top-level fields to arena; the rest is shared. */
extern LakeSchema *lake_schema_copy(LakeArena *arena, const LakeSchema *schema);

/* Likewise, with one more field at the end. */
extern LakeSchema *lake_schema_append(LakeArena *arena, const LakeSchema *schema,
									  const LakeField *field);

/* Do all rows written with schema have a value for a field of another schema? */
extern bool lake_schema_guarantees(const LakeSchema *schema, const LakeField *field);

/* Sets has_infinity wherever it can apply, at all depths.  The types must not be shared. */
extern void lake_fields_mark_infinity(const LakeField *fields, int count);

#endif							/* LAKE_TYPE_H */
