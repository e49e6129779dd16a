/*
 * The Arrow schema that Arrow's libraries store in a Parquet footer.
 *
 * Parquet has no type for durations, so only this schema has their units.  It is a FlatBuffer, a
 * graph of tables that refer to each other by offsets.  A hostile one can have cycles, so the walk
 * follows the Parquet schema, and every load is checked.
 *
 * Arrow format: Message.fbs, Schema.fbs, and "Encapsulated message format".
 */
#include <string.h>

#include "parquet/read/arrow_schema.h"

#define CONTINUATION_MARKER UINT32_MAX
#define OFFSET_SIZE			4
#define VTABLE_HEADER_SIZE	4

/* The slots of the tables' members */
enum
{
	MESSAGE_HEADER_TYPE = 1,
	MESSAGE_HEADER = 2,
	SCHEMA_FIELDS = 1,
	FIELD_NAME = 0,
	FIELD_TYPE_TYPE = 2,
	FIELD_TYPE = 3,
	FIELD_CHILDREN = 5,
	DURATION_UNIT = 0
};

/* Members of the unions MessageHeader and Type, and the default of enum TimeUnit */
#define HEADER_SCHEMA		1
#define TYPE_DURATION		18
#define UNIT_MILLISECOND	1

/* A byte offset in the buffer.  0 means absent, since only the root's offset is stored there. */
typedef uint64_t Position;

/* ---- FlatBuffers ---- */

/* Loads a little-endian number of at most 4 bytes.  Returns 0 if it is outside the buffer. */
static uint32_t
load(LakeBytes buffer, Position position, size_t width)
{
	uint32_t	value = 0;

	if (position <= buffer.len && width <= buffer.len - position)
		memcpy(&value, buffer.data + position, width);
	return value;
}

/* Returns the position of a table's member. */
static Position
member(LakeBytes buffer, Position table, unsigned slot)
{
	int64_t		vtable = (int64_t) table - (int32_t) load(buffer, table, OFFSET_SIZE);
	unsigned	entry = VTABLE_HEADER_SIZE + 2 * slot;
	uint32_t	offset;

	if (table == 0 || vtable < 0 || entry + 2 > load(buffer, (Position) vtable, 2))
		return 0;
	offset = load(buffer, (Position) vtable + entry, 2);
	return offset == 0 ? 0 : table + offset;
}

static uint32_t
scalar_member(LakeBytes buffer, Position table, unsigned slot, size_t width, uint32_t absent)
{
	Position	position = member(buffer, table, slot);

	return position == 0 ? absent : load(buffer, position, width);
}

/* Returns the table, vector or string that the offset at a position refers to. */
static Position
follow(LakeBytes buffer, Position position)
{
	uint32_t	offset = position == 0 ? 0 : load(buffer, position, OFFSET_SIZE);

	return offset == 0 || position + offset >= buffer.len ? 0 : position + offset;
}

static Position
child(LakeBytes buffer, Position table, unsigned slot)
{
	return follow(buffer, member(buffer, table, slot));
}

/* Returns the length of a vector or string. */
static uint32_t
length_of(LakeBytes buffer, Position vector)
{
	return vector == 0 ? 0 : load(buffer, vector, OFFSET_SIZE);
}

/* Returns an element of a vector of tables. */
static Position
element(LakeBytes buffer, Position vector, uint32_t index)
{
	if (index >= length_of(buffer, vector))
		return 0;
	return follow(buffer, vector + OFFSET_SIZE * ((Position) index + 1));
}

static bool
string_equals(LakeBytes buffer, Position string, const char *text)
{
	size_t		len = strlen(text);

	return string != 0 && length_of(buffer, string) == len &&
		string + OFFSET_SIZE + len <= buffer.len &&
		memcmp(buffer.data + string + OFFSET_SIZE, text, len) == 0;
}

/* ---- fields ---- */

static void apply_fields(LakeBytes buffer, Position vector, ParquetField *const *fields, int count,
						 bool has_names);

static void
apply_duration(LakeBytes buffer, Position table, ParquetField *field)
{
	static const int32_t nanoseconds[] = {1000000000, 1000000, 1000, 1};
	Position	type = child(buffer, table, FIELD_TYPE);
	uint32_t	unit = scalar_member(buffer, type, DURATION_UNIT, 2, UNIT_MILLISECOND);
	bool		is_number = field->logical == PARQUET_LOGICAL_NONE ||
		(field->logical == PARQUET_LOGICAL_INTEGER && field->is_signed);

	if (scalar_member(buffer, table, FIELD_TYPE_TYPE, 1, 0) == TYPE_DURATION && type != 0 &&
		unit < sizeof nanoseconds / sizeof nanoseconds[0] &&
		field->physical == PARQUET_INT64 && is_number)
		field->duration_unit = nanoseconds[unit];
}

/* PARQUET_MAX_NESTING bounds the recursion. */
static void
apply_field(LakeBytes buffer, Position table, ParquetField *field)
{
	Position	children = child(buffer, table, FIELD_CHILDREN);

	if (field->shape == PARQUET_PRIMITIVE)
	{
		apply_duration(buffer, table, field);
		return;
	}

	/* An Arrow map has one child, a struct of the key and the value. */
	if (field->shape == PARQUET_MAP)
		children = child(buffer, element(buffer, children, 0), FIELD_CHILDREN);
	apply_fields(buffer, children, field->children, field->child_count,
				 field->shape == PARQUET_STRUCT);
}

/*
 * Matches fields by position.  Names must agree too, because a program that rewrites a file can
 * keep the old schema.  The children of lists and maps have arbitrary names.
 */
static void
apply_fields(LakeBytes buffer, Position vector, ParquetField *const *fields, int count,
			 bool has_names)
{
	for (int i = 0; i < count; i++)
	{
		Position	table = element(buffer, vector, (uint32_t) i);

		if (table != 0 &&
			(!has_names ||
			 string_equals(buffer, child(buffer, table, FIELD_NAME), fields[i]->name)))
			apply_field(buffer, table, fields[i]);
	}
}

void
arrow_schema_apply(LakeBytes message, ParquetField *const *fields, int count)
{
	/* Before Arrow 0.15, no marker preceded the length. */
	bool		has_marker = load(message, 0, OFFSET_SIZE) == CONTINUATION_MARKER;
	size_t		prefix = has_marker ? 2 * OFFSET_SIZE : OFFSET_SIZE;
	LakeBytes	buffer;
	Position	root;

	if (message.len < prefix)
		return;
	buffer = (LakeBytes) {message.data + prefix, message.len - prefix};
	root = load(buffer, 0, OFFSET_SIZE);
	if (scalar_member(buffer, root, MESSAGE_HEADER_TYPE, 1, 0) == HEADER_SCHEMA)
		apply_fields(buffer, child(buffer, child(buffer, root, MESSAGE_HEADER), SCHEMA_FIELDS),
					 fields, count, true);
}
