/*
 * Names and vector layouts of types, and lookup of fields in schemas.
 */
#include <string.h>

#include "base/bytes.h"
#include "base/sort.h"
#include "types/spatial.h"
#include "types/type.h"

/* Searching this many fields is faster than indexing them. */
#define FEW_FIELDS 32

typedef struct SchemaIndex
{
	const LakeField *fields;	/* the top-level fields that were indexed */
	int			field_count;
	const LakeField **by_name;	/* these, sorted */
	const LakeField **by_id;	/* the fields at all depths, sorted */
	size_t		id_count;
} SchemaIndex;

void
lake_check_key_fields(size_t count, const char *what)
{
	if (count > LAKE_MAX_KEY_FIELDS)
		lake_throw(LAKE_ERROR_LIMIT, "%s has more than %d fields", what, LAKE_MAX_KEY_FIELDS);
}

const char *
lake_type_kind_name(LakeTypeKind kind)
{
	static const char *const names[LAKE_MAP + 1] = {
		[LAKE_BOOLEAN] = "boolean",
		[LAKE_INT] = "int",
		[LAKE_LONG] = "long",
		[LAKE_FLOAT] = "float",
		[LAKE_DOUBLE] = "double",
		[LAKE_DATE] = "date",
		[LAKE_TIME] = "time",
		[LAKE_TIMESTAMP] = "timestamp",
		[LAKE_TIMESTAMPTZ] = "timestamptz",
		[LAKE_TIMESTAMP_NS] = "timestamp_ns",
		[LAKE_TIMESTAMPTZ_NS] = "timestamptz_ns",
		[LAKE_STRING] = "string",
		[LAKE_UUID] = "uuid",
		[LAKE_BINARY] = "binary",
		[LAKE_UNKNOWN] = "unknown",
		[LAKE_VARIANT] = "variant",
		[LAKE_GEOMETRY] = "geometry",
		[LAKE_GEOGRAPHY] = "geography"
	};

	return names[kind];
}

static void
append_type(LakeBuffer *buffer, const LakeType *type)
{
	switch (type->kind)
	{
		case LAKE_DECIMAL:
			buffer_printf(buffer, "decimal(%d,%d)", type->precision,
						  type->scale);
			return;
		case LAKE_FIXED:
			buffer_printf(buffer, "fixed[%d]", type->length);
			return;
		case LAKE_UNSUPPORTED:
			buffer_append_text(buffer, type->name);
			if (type->precision > 0)
				buffer_printf(buffer, "(%d,%d)", type->precision, type->scale);
			return;
		case LAKE_STRUCT:
			buffer_append_text(buffer, "struct<");
			break;
		case LAKE_LIST:
			buffer_append_text(buffer, "list<");
			break;
		case LAKE_MAP:
			buffer_append_text(buffer, "map<");
			break;
		case LAKE_BOOLEAN:
		case LAKE_INT:
		case LAKE_LONG:
		case LAKE_FLOAT:
		case LAKE_DOUBLE:
		case LAKE_DATE:
		case LAKE_TIME:
		case LAKE_TIMESTAMP:
		case LAKE_TIMESTAMPTZ:
		case LAKE_TIMESTAMP_NS:
		case LAKE_TIMESTAMPTZ_NS:
		case LAKE_STRING:
		case LAKE_UUID:
		case LAKE_BINARY:
		case LAKE_UNKNOWN:
		case LAKE_VARIANT:
		case LAKE_GEOMETRY:
		case LAKE_GEOGRAPHY:
			buffer_append_text(buffer, lake_type_kind_name(type->kind));
			if (type->geo_parameters != NULL)
				buffer_append_text(buffer, type->geo_parameters);
			return;
	}
	for (int i = 0; i < type->field_count; i++)
	{
		if (i > 0)
			buffer_append_text(buffer, ", ");
		if (type->kind == LAKE_STRUCT)
			buffer_printf(buffer, "%s: ", type->fields[i].name);
		append_type(buffer, type->fields[i].type);
	}
	buffer_append_text(buffer, ">");
}

const char *
lake_type_text(LakeArena *arena, const LakeType *type)
{
	LakeBuffer	buffer;

	buffer_init(&buffer, arena);
	append_type(&buffer, type);
	return buffer_cstring(&buffer);
}

static bool
texts_equal(const char *a, const char *b)
{
	return a == b || (a != NULL && b != NULL && strcmp(a, b) == 0);
}

bool
lake_primitive_equal(const LakeType *a, const LakeType *b)
{
	if (a == NULL || b == NULL)
		return a == b;
	return a->kind == b->kind && a->precision == b->precision &&
		a->scale == b->scale && a->length == b->length && texts_equal(a->name, b->name) &&
		spatial_parameters_equal(a->geo_parameters, b->geo_parameters);
}

bool
lake_type_is_nested(const LakeType *type)
{
	return type->kind == LAKE_STRUCT || type->kind == LAKE_LIST ||
		type->kind == LAKE_MAP;
}

bool
lake_type_is_supported(const LakeType *type)
{
	for (int i = 0; i < type->field_count; i++)
	{
		if (!lake_type_is_supported(type->fields[i].type))
			return false;
	}
	return type->kind != LAKE_UNSUPPORTED;
}

/* Counts the fields at all depths, and list them unless all is NULL. */
static size_t
list_fields(const LakeField *fields, int count, const LakeField **all, size_t total)
{
	for (int i = 0; i < count; i++)
	{
		if (all != NULL)
			all[total] = &fields[i];
		total++;
		if (fields[i].type->field_count > 0)
			total = list_fields(fields[i].type->fields, fields[i].type->field_count, all, total);
	}
	return total;
}

static int
compare_ids(const void *left, const void *right)
{
	const LakeField *const *a = left;
	const LakeField *const *b = right;

	return ((*a)->id > (*b)->id) - ((*a)->id < (*b)->id);
}

static int
compare_names(const void *left, const void *right)
{
	const LakeField *const *a = left;
	const LakeField *const *b = right;

	return strcmp((*a)->name, (*b)->name);
}

void
lake_schema_index(LakeArena *arena, LakeSchema *schema)
{
	size_t		total = list_fields(schema->fields, schema->field_count, NULL, 0);
	SchemaIndex *index;

	if (total <= FEW_FIELDS)
		return;
	index = lake_alloc(arena, sizeof *index);
	index->fields = schema->fields;
	index->field_count = schema->field_count;
	index->by_id = lake_alloc_array(arena, total, sizeof *index->by_id);
	index->id_count = list_fields(schema->fields, schema->field_count, index->by_id, 0);
	lake_sort(index->by_id, total, sizeof *index->by_id, compare_ids);
	index->by_name = lake_alloc_array(arena, (size_t) schema->field_count, sizeof *index->by_name);
	for (int i = 0; i < schema->field_count; i++)
		index->by_name[i] = &schema->fields[i];
	lake_sort(index->by_name, (size_t) schema->field_count, sizeof *index->by_name, compare_names);
	schema->index = index;
}

/* Begins a lookup.  Returns the schema's index, or NULL if it has no valid one. */
static const SchemaIndex *
begin_lookup(const LakeSchema *schema)
{
	const SchemaIndex *index = schema->index;

	lake_check_interrupts();
	return index != NULL && index->fields == schema->fields &&
		index->field_count == schema->field_count ? index : NULL;
}

/* Returns the first of the sorted fields that compares equal to key, or NULL. */
static const LakeField *
search(const LakeField **sorted, size_t count, const LakeField *key,
	   int (*compare) (const void *, const void *))
{
	size_t		low = LOWER_BOUND(size_t, i, count, compare(&sorted[i], &key) < 0);

	return low < count && compare(&sorted[low], &key) == 0 ? sorted[low] : NULL;
}

static const LakeField *
find_id(const LakeField *fields, int count, int32_t id)
{
	for (int i = 0; i < count; i++)
		if (fields[i].id == id)
			return &fields[i];
	for (int i = 0; i < count; i++)
	{
		const LakeType *type = fields[i].type;

		if (type->field_count > 0)
		{
			const LakeField *field = find_id(type->fields, type->field_count,
											 id);

			if (field != NULL)
				return field;
		}
	}
	return NULL;
}

const LakeField *
lake_schema_find_id(const LakeSchema *schema, int32_t id)
{
	const SchemaIndex *index = begin_lookup(schema);

	if (index != NULL)
		return search(index->by_id, index->id_count, &(LakeField) {.id = id}, compare_ids);
	return find_id(schema->fields, schema->field_count, id);
}

int
lake_fields_find_member(const LakeField *fields, int count, int32_t id)
{
	lake_check_interrupts();
	for (int i = 0; i < count; i++)
	{
		const LakeType *type = fields[i].type;

		if (fields[i].id == id ||
			(type->kind == LAKE_STRUCT &&
			 lake_fields_find_member(type->fields, type->field_count, id) >= 0))
			return i;
	}
	return -1;
}

const LakeField *
lake_schema_find_name(const LakeSchema *schema, const char *name)
{
	const SchemaIndex *index = begin_lookup(schema);

	if (index != NULL)
		return search(index->by_name, (size_t) index->field_count, &(LakeField) {.name = name},
					  compare_names);
	for (int i = 0; i < schema->field_count; i++)
		if (strcmp(schema->fields[i].name, name) == 0)
			return &schema->fields[i];
	return NULL;
}

/*
 * Appends the dotted path of field id. Returns false, leaving buffer
 * unchanged, if it is not found under fields.
 */
static bool
append_path(LakeBuffer *buffer, const LakeField *fields, int count,
			int32_t id)
{
	size_t		start = buffer->len;

	for (int i = 0; i < count; i++)
	{
		if (start > 0)
			buffer_append_byte(buffer, '.');
		buffer_append_text(buffer, fields[i].name);
		if (fields[i].id == id ||
			append_path(buffer, fields[i].type->fields,
						fields[i].type->field_count, id))
			return true;
		buffer->len = start;
	}
	return false;
}

const char *
lake_schema_path(LakeArena *arena, const LakeSchema *schema, int32_t id)
{
	const LakeField *field = lake_schema_find_id(schema, id);
	LakeBuffer	buffer;

	if (field == NULL)
		return NULL;
	if (field == lake_schema_find_name(schema, field->name))
		return lake_strdup(arena, field->name);
	buffer_init(&buffer, arena);
	append_path(&buffer, schema->fields, schema->field_count, id);
	return buffer_cstring(&buffer);
}

VectorLayout
lake_type_layout(const LakeType *type)
{
	switch (type->kind)
	{
		case LAKE_BOOLEAN:
			return VECTOR_BOOL;
		case LAKE_INT:
		case LAKE_DATE:
		case LAKE_UNKNOWN:
		case LAKE_UNSUPPORTED:
			return VECTOR_I32;
		case LAKE_LONG:
		case LAKE_TIME:
		case LAKE_TIMESTAMP:
		case LAKE_TIMESTAMPTZ:
		case LAKE_TIMESTAMP_NS:
		case LAKE_TIMESTAMPTZ_NS:
			return VECTOR_I64;
		case LAKE_FLOAT:
			return VECTOR_F32;
		case LAKE_DOUBLE:
			return VECTOR_F64;
		case LAKE_DECIMAL:
			return type->precision <= 18 ? VECTOR_I64 : VECTOR_I128;
		case LAKE_STRING:
		case LAKE_UUID:
		case LAKE_FIXED:
		case LAKE_BINARY:
		case LAKE_GEOMETRY:
		case LAKE_GEOGRAPHY:
			return VECTOR_BYTES;
		case LAKE_VARIANT:
		case LAKE_STRUCT:
			return VECTOR_STRUCT;
		case LAKE_LIST:
			return VECTOR_LIST;
		case LAKE_MAP:
			return VECTOR_MAP;
	}
	lake_throw(LAKE_ERROR_INTERNAL, "type kind %d has no layout",
			   (int) type->kind);
}

static bool
defaults_equal(LakeJson *a, LakeJson *b)
{
	return a == b ||
		(a != NULL && b != NULL && strcmp(json_text(a), json_text(b)) == 0);
}

static bool
fields_equal(const LakeField *a, const LakeField *b, int count)
{
	for (; count > 0; count--, a++, b++)
	{
		const LakeType *left = a->type;
		const LakeType *right = b->type;

		if (a->id != b->id || a->required != b->required ||
			!texts_equal(a->name, b->name) || !texts_equal(a->doc, b->doc) ||
			!defaults_equal(a->initial_default, b->initial_default) ||
			!defaults_equal(a->write_default, b->write_default))
			return false;
		if (!lake_primitive_equal(left, right) ||
			!texts_equal(left->definition, right->definition) ||
			left->limit != right->limit || left->is_in_millis != right->is_in_millis ||
			left->field_count != right->field_count ||
			!fields_equal(left->fields, right->fields, left->field_count))
			return false;
	}
	return true;
}

bool
lake_schema_equal(const LakeSchema *a, const LakeSchema *b)
{
	if (a == b)
		return true;
	if (a->id != b->id || a->field_count != b->field_count ||
		a->identifier_count != b->identifier_count)
		return false;
	for (int i = 0; i < a->identifier_count; i++)
	{
		if (a->identifier_ids[i] != b->identifier_ids[i])
			return false;
	}
	return fields_equal(a->fields, b->fields, a->field_count);
}

bool
lake_type_widens(const LakeType *from, const LakeType *to)
{
	if (from->kind == LAKE_DECIMAL && to->kind == LAKE_DECIMAL)
		return from->scale == to->scale && from->precision < to->precision;
	return (from->kind == LAKE_INT && to->kind == LAKE_LONG) ||
		(from->kind == LAKE_FLOAT && to->kind == LAKE_DOUBLE);
}

bool
lake_type_is_replaced(const LakeType *from, const LakeType *to)
{
	if (from->kind == LAKE_UNKNOWN ||
		from->reads_narrower || to->reads_narrower || lake_type_widens(from, to) ||
		(from->kind == LAKE_DATE && (to->kind == LAKE_TIMESTAMP || to->kind == LAKE_TIMESTAMP_NS)))
		return false;
	for (int i = 0; i < from->field_count; i++)
	{
		lake_check_interrupts();
		for (int j = 0; j < to->field_count; j++)
		{
			if (from->fields[i].id == to->fields[j].id &&
				lake_type_is_replaced(from->fields[i].type, to->fields[j].type))
				return true;
		}
	}
	return !lake_primitive_equal(from, to);
}

static const LakeField *
find_path(const LakeField *fields, int count, const char *path)
{
	const LakeField *found = NULL;

	for (int i = 0; i < count && found == NULL; i++)
	{
		size_t		len = strlen(fields[i].name);

		if (strncmp(fields[i].name, path, len) != 0)
			continue;
		if (path[len] == '\0')
			found = &fields[i];
		else if (path[len] == '.')
			found = find_path(fields[i].type->fields, fields[i].type->field_count,
							  path + len + 1);
	}
	return found;
}

const LakeField *
lake_schema_find_path(const LakeSchema *schema, const char *path)
{
	if (strchr(path, '.') == NULL)
		return lake_schema_find_name(schema, path);
	lake_check_interrupts();
	return find_path(schema->fields, schema->field_count, path);
}

LakeSchema *
lake_schema_copy(LakeArena *arena, const LakeSchema *schema)
{
	LakeSchema *copy = lake_alloc(arena, sizeof *copy);

	*copy = *schema;
	copy->fields = lake_alloc_array(arena, (size_t) schema->field_count, sizeof(LakeField));
	for (int i = 0; i < schema->field_count; i++)
		copy->fields[i] = schema->fields[i];
	return copy;
}

LakeSchema *
lake_schema_append(LakeArena *arena, const LakeSchema *schema, const LakeField *field)
{
	LakeSchema *copy = lake_alloc(arena, sizeof *copy);

	*copy = *schema;
	copy->fields = lake_alloc_array(arena, (size_t) ++copy->field_count, sizeof(LakeField));
	for (int i = 0; i < copy->field_count; i++)
		copy->fields[i] = i < schema->field_count ? schema->fields[i] : *field;
	return copy;
}

bool
lake_schema_guarantees(const LakeSchema *schema, const LakeField *field)
{
	const LakeField *own = lake_schema_find_id(schema, field->id);

	return own != NULL ? own->required : field->initial_default != NULL;
}

void
lake_fields_mark_infinity(const LakeField *fields, int count)
{
	for (int i = 0; i < count; i++)
	{
		LakeType   *type = (LakeType *) fields[i].type;

		type->has_infinity = type->kind == LAKE_DATE || type->kind == LAKE_TIMESTAMP ||
			type->kind == LAKE_TIMESTAMPTZ;
		lake_fields_mark_infinity(type->fields, type->field_count);
	}
}
