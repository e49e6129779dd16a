/*
 * The record keys and partition paths of new Hudi rows.
 *
 * Other writers find a record by this text, so it must be exactly what Java's toString()
 * methods give.  That of a timestamp depends on the writer's settings, and that of a float on
 * its version of Java.  We also refuse values whose text would be read back as another value,
 * or would equal that of another key.  Hudi documentation, "Key Generation".
 */
#include <string.h>

#include "base/decimal.h"
#include "base/text.h"
#include "hudi/write/hudi_keygen.h"

#define DEFAULT_PARTITION	"__HIVE_DEFAULT_PARTITION__"
#define NULL_KEY			"__null__"
#define EMPTY_KEY			"__empty__"
#define ESCAPED_CHARACTERS	"\"#%'*/:=?\\\x7f{[]^"

/* With a greater scale, BigDecimal prints small numbers with an exponent. */
#define MAX_PLAIN_SCALE		6

/* 0001-01-01 and 9999-12-31, in days since 1970 */
#define FIRST_DAY			(-719162)
#define LAST_DAY			2932896

#define MAX_SLASHES			63

/* The longest name of a directory in common file systems */
#define MAX_NAME_BYTES		255

/* ---- the table's settings ---- */

static bool
has_known_text(const LakeType *type)
{
	return type->kind == LAKE_STRING || type->kind == LAKE_INT || type->kind == LAKE_LONG ||
		type->kind == LAKE_BOOLEAN || type->kind == LAKE_DATE ||
		(type->kind == LAKE_DECIMAL && type->scale <= MAX_PLAIN_SCALE);
}

static HudiColumns
find_columns(LakeArena *arena, const LakeSchema *schema, const HudiNames *names, const char *role)
{
	HudiColumns columns = {
		names->count, lake_alloc_array(arena, (size_t) names->count, sizeof(int))
	};

	for (int i = 0; i < names->count; i++)
	{
		const LakeField *field = lake_schema_find_name(schema, names->names[i]);

		if (field == NULL || field->is_generated)
			lake_throw(LAKE_ERROR_UNSUPPORTED,
					   "cannot write to a Hudi table whose %s field \"%s\" is not a top-level column",
					   role, names->names[i]);
		if (!has_known_text(field->type))
			lake_throw(LAKE_ERROR_UNSUPPORTED,
					   "cannot write to a Hudi table whose %s field \"%s\" has type %s",
					   role, field->name, lake_type_text(arena, field->type));
		columns.positions[i] = (int) (field - schema->fields);
	}
	return columns;
}

static size_t
count_slashes(LakeBytes text)
{
	size_t		count = 0;

	for (size_t i = 0; i < text.len; i++)
		count += text.data[i] == '/';
	return count;
}

/*
 * Values such as "2026/01/02" are common.  But Hudi does not look for partitions within a
 * partition, so a new one must be as deep as the existing ones.
 */
static uint64_t
allowed_depths(const HudiTable *table)
{
	uint64_t	depths = 0;

	for (size_t i = 0; table->config->partition_fields.count == 1 && i < table->files.count; i++)
	{
		const char *path = table->files.groups[i]->partition;
		size_t		slashes = count_slashes(text_as_bytes(path));

		if (slashes <= MAX_SLASHES && strstr(path, DEFAULT_PARTITION) == NULL)
			depths |= UINT64_C(1) << slashes;
	}
	return depths == 0 ? 1 : depths;
}

void
hudi_keygen_init(HudiKeygen *keygen, LakeArena *arena, const HudiTable *table)
{
	const HudiConfig *config = table->config;
	const LakeSchema *schema = table->base.schema;

	if (config->key_generator == HUDI_KEYS_OTHER ||
		(config->key_generator == HUDI_KEYS_SIMPLE &&
		 (config->key_fields.count > 1 || config->partition_fields.count != 1)))
		lake_throw_hint(LAKE_ERROR_UNSUPPORTED,
						"The simple, complex and non-partitioned key generators are supported.",
						"cannot write to a Hudi table with key generator \"%s\"",
						config->key_generator_name);
	if (config->key_fields.count == 0)
		lake_throw(LAKE_ERROR_UNSUPPORTED,
				   "cannot write to a Hudi table with automatically generated record keys");
	keygen->config = config;
	keygen->fields = schema->fields;
	keygen->key = find_columns(arena, schema, &config->key_fields, "record key");
	keygen->partition = find_columns(arena, schema, &config->partition_fields, "partition");
	keygen->names_fields = keygen->key.count > 1 ||
		(config->key_generator == HUDI_KEYS_COMPLEX && !hudi_keygen_is_ambiguous(keygen));
	keygen->depths = allowed_depths(table);
}

/* Hudi 0.14.1 to 1.0.2 omit the name of a single field, unlike earlier and later releases. */
bool
hudi_keygen_is_ambiguous(const HudiKeygen *keygen)
{
	return keygen->config->key_generator == HUDI_KEYS_COMPLEX && keygen->key.count == 1 &&
		keygen->config->version < 9;
}

/* ---- checking values ---- */

static bool
equals(LakeBytes value, const char *text)
{
	return value_compare_bytes(value, text_as_bytes(text)) == 0;
}

/* Does text have something like ",name:" for a field of the key? */
static bool
has_field_separator(const HudiKeygen *keygen, LakeBytes text)
{
	for (size_t i = 0; i < text.len; i++)
	{
		for (int j = 1; text.data[i] == ',' && j < keygen->key.count; j++)
		{
			LakeBytes	name = text_as_bytes(keygen->fields[keygen->key.positions[j]].name);

			if (text.len - i >= name.len + 2 && text.data[i + name.len + 1] == ':' &&
				memcmp(text.data + i + 1, name.data, name.len) == 0)
				return true;
		}
	}
	return false;
}

static void
check_date(const LakeField *column, const LakeValue *value)
{
	if (column->type->kind == LAKE_DATE && (value->i < FIRST_DAY || value->i > LAST_DAY))
		lake_throw(LAKE_ERROR_DATETIME,
				   "date in Hudi key or partition column \"%s\" must be in the years 1 to 9999",
				   column->name);
}

[[noreturn]] static void
throw_empty_key(void)
{
	lake_throw(LAKE_ERROR_INVALID, "record key of a Hudi table cannot be empty");
}

void
hudi_keygen_check_key(const HudiKeygen *keygen, const LakeField *column, const LakeValue *value)
{
	check_date(column, value);
	if (column->type->kind != LAKE_STRING)
		return;
	if (keygen->key.count == 1 && value->bytes.len == 0)
		throw_empty_key();
	if (keygen->key.count > 1 &&
		(equals(value->bytes, NULL_KEY) || equals(value->bytes, EMPTY_KEY) ||
		 has_field_separator(keygen, value->bytes)))
		lake_throw_hint(LAKE_ERROR_INVALID,
						"It cannot be \"" NULL_KEY "\" or \"" EMPTY_KEY
						"\", or contain a comma followed by a key column's name and a colon.",
						"value of column \"%s\" would make a Hudi record key ambiguous",
						column->name);
}

static bool
needs_escape(uint8_t byte)
{
	return byte < ' ' || strchr(ESCAPED_CHARACTERS, byte) != NULL;
}

/* The file system would refuse such a name only at commit, after the instant has begun. */
static bool
has_long_name(const HudiConfig *config, const LakeField *column, LakeBytes text)
{
	size_t		len = config->is_hive_style ? strlen(column->name) + 1 : 0;

	for (size_t i = 0; i < text.len && len <= MAX_NAME_BYTES; i++)
	{
		if (config->is_url_encoded && needs_escape(text.data[i]))
			len += 3;
		else
			len = text.data[i] == '/' ? 0 : len + 1;
	}
	return len > MAX_NAME_BYTES;
}

/* Could a directory be hidden, lie outside the table, or be rejected by Hadoop? */
static bool
is_invalid_directory(const HudiKeygen *keygen, LakeBytes text)
{
	size_t		slashes = count_slashes(text);

	if (!keygen->config->is_hive_style && text.data[0] == '.')
		return true;
	if (keygen->config->is_url_encoded)
		return false;

	/* The partition of NULL can appear at any time. */
	if (text.len > strlen(DEFAULT_PARTITION) &&
		memcmp(text.data, DEFAULT_PARTITION "/", strlen(DEFAULT_PARTITION) + 1) == 0)
		return true;
	for (size_t i = 0; i < text.len; i++)
	{
		if (text.data[i] < ' ' || text.data[i] == '\\' ||
			(text.data[i] == '/' &&
			 (i == 0 || i + 1 == text.len || text.data[i + 1] == '/' || text.data[i + 1] == '.')))
			return true;

		/* Spark takes such a name for "column=value", with one side missing. */
		if (text.data[i] == '=' && !keygen->config->is_hive_style &&
			(i == 0 || i + 1 == text.len || text.data[i - 1] == '/' || text.data[i + 1] == '/'))
			return true;
	}
	return slashes > MAX_SLASHES || (keygen->depths >> slashes & 1) == 0;
}

void
hudi_keygen_check_partition(const HudiKeygen *keygen, const LakeField *column,
							const LakeValue *value)
{
	check_date(column, value);
	if (column->type->kind != LAKE_STRING)
		return;
	if (value->bytes.len == 0 || equals(value->bytes, DEFAULT_PARTITION))
		lake_throw_hint(LAKE_ERROR_INVALID, "Use NULL instead.",
						"value of Hudi partition column \"%s\" would be read as NULL",
						column->name);
	if (has_long_name(keygen->config, column, value->bytes))
		lake_throw(LAKE_ERROR_TOO_LONG,
				   "value of Hudi partition column \"%s\" is too long for a directory name",
				   column->name);
	if (is_invalid_directory(keygen, value->bytes))
		lake_throw_hint(LAKE_ERROR_INVALID,
						"Avoid leading dots, leading or trailing equals signs, backslashes and control characters, and use as many slashes as the existing values.",
						"value of Hudi partition column \"%s\" is not a valid directory name",
						column->name);
}

static void
add_path(BytesMap *paths, const char *path, const bool *is_new)
{
	if (bytes_map_find(paths, text_as_bytes(path)) == NULL)
		bytes_map_add(paths, text_as_bytes(path), (void *) is_new);
}

/* allowed_depths() is not enough if the existing partitions differ in depth. */
void
hudi_keygen_check_nesting(LakeArena *arena, const HudiTable *base, const HudiTable *head,
						  const char *const *partitions, size_t count)
{
	static const bool is_new[] = {false, true};
	BytesMap	paths;

	/* Replaced groups count too, because their directories remain partitions. */
	bytes_map_init(&paths, arena);
	for (size_t i = 0; i < base->files.count; i++)
		add_path(&paths, base->files.groups[i]->partition, &is_new[false]);
	for (size_t i = 0; i < count; i++)
		add_path(&paths, partitions[i], &is_new[true]);
	/* These come last, because head also lists the caller's pending files. */
	for (size_t i = 0; head != base && i < head->files.count; i++)
		add_path(&paths, head->files.groups[i]->partition, &is_new[false]);
	for (size_t i = 0; i < paths.capacity; i++)
	{
		const bool *inner_is_new = paths.entries[i].value;
		LakeBytes	path = paths.entries[i].key;

		for (size_t len = 0; inner_is_new != NULL && len < path.len; len++)
		{
			const bool *outer_is_new = path.data[len] != '/' ? NULL :
				bytes_map_find(&paths, (LakeBytes) {path.data, len});

			if (outer_is_new != NULL && (*outer_is_new || *inner_is_new))
				lake_throw_hint(LAKE_ERROR_INVALID,
								"Hudi does not look for partitions within a partition.",
								"Hudi partition \"%s\" would lie within partition \"%.*s\"",
								(const char *) path.data, (int) len, (const char *) path.data);
		}
	}
}

/* ---- generating text ---- */

LakeValue
hudi_value_at(const LakeField *column, const LakeVector *vector, uint32_t row)
{
	LakeValue	value = {.is_null = vector_is_null(vector, row)};

	if (!value.is_null)
		lake_value_from_slot(column->type, vector_value(vector, row), &value);
	return value;
}

static bool
is_blank(const LakeField *column, const LakeValue *value)
{
	return value->is_null || (column->type->kind == LAKE_STRING && value->bytes.len == 0);
}

static void
append_text(LakeBuffer *out, const LakeType *type, const LakeValue *value)
{
	char		digits[48];
	int64_t		year;
	int			month;
	int			day;

	if (type->kind == LAKE_STRING)
		buffer_append(out, value->bytes.data, value->bytes.len);
	else if (type->kind == LAKE_BOOLEAN)
		buffer_append_text(out, value->i != 0 ? "true" : "false");
	else if (type->kind == LAKE_DECIMAL)
		buffer_append(out, digits, decimal_format(value->decimal, type->scale, digits));
	else if (type->kind == LAKE_DATE)
	{
		text_civil_from_days(value->i, &year, &month, &day);
		buffer_printf(out, "%04lld-%02d-%02d", (long long) year, month, day);
	}
	else
		buffer_append(out, digits, decimal_format(value->i, 0, digits));
}

void
hudi_keygen_key(const HudiKeygen *keygen, const LakeVector *const *columns, uint32_t row,
				LakeBuffer *out)
{
	bool		has_value = false;

	for (int i = 0; i < keygen->key.count; i++)
	{
		const LakeField *column = &keygen->fields[keygen->key.positions[i]];
		LakeValue	value = hudi_value_at(column, columns[keygen->key.positions[i]], row);

		if (keygen->names_fields)
			buffer_printf(out, "%s%s:", i > 0 ? "," : "", column->name);
		if (is_blank(column, &value))
			buffer_append_text(out, value.is_null ? NULL_KEY : EMPTY_KEY);
		else
			append_text(out, column->type, &value);
		has_value |= !is_blank(column, &value);
	}
	if (!has_value)
		throw_empty_key();
}

static void
append_escaped(LakeBuffer *out, LakeBytes text)
{
	for (size_t i = 0; i < text.len; i++)
	{
		if (needs_escape(text.data[i]))
			buffer_printf(out, "%%%02X", (unsigned) text.data[i]);
		else
			buffer_append_byte(out, text.data[i]);
	}
}

void
hudi_keygen_partition(const HudiKeygen *keygen, const LakeVector *const *columns, uint32_t row,
					  LakeBuffer *out)
{
	for (int i = 0; i < keygen->partition.count; i++)
	{
		const LakeField *column = &keygen->fields[keygen->partition.positions[i]];
		LakeValue	value = hudi_value_at(column, columns[keygen->partition.positions[i]], row);

		if (i > 0)
			buffer_append_byte(out, '/');
		if (keygen->config->is_hive_style)
		{
			buffer_append_text(out, column->name);
			buffer_append_byte(out, '=');
		}
		if (is_blank(column, &value))
			buffer_append_text(out, DEFAULT_PARTITION);
		else if (column->type->kind == LAKE_STRING && keygen->config->is_url_encoded)
			append_escaped(out, value.bytes);
		else
			append_text(out, column->type, &value);
	}
}
