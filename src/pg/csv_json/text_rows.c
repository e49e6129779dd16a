/*
 * Mapping the records of CSV and JSON files to the columns of a table.
 */
#include "postgres.h"

#include "mb/pg_wchar.h"
#include "parser/parse_coerce.h"
#include "utils/pg_locale.h"

#include "base/text.h"
#include "compute/hive_partition.h"
#include "pg/config/option_value.h"
#include "pg/csv_json/column_names.h"
#include "pg/csv_json/fast_input.h"
#include "pg/csv_json/inferred_type.h"
#include "pg/csv_json/json_fields.h"
#include "pg/csv_json/text_rows.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"

typedef struct RowColumn
{
	Oid			type;			/* InvalidOid unless it is requested */
	bool		is_inferred;
	bool		is_empty_null;	/* has the type no value for ""? */
	bool		rejects_empty;	/* would an empty field violate NOT NULL? */
	bool		is_spelled;		/* does kind apply? */
	SpelledKind kind;
	bool		is_integer;
	bool		is_time;		/* could text_spelling_check_unit() object? */
	bool		has_directory;
	bool		had_directory;	/* in any file so far */
	char	   *fallback;		/* the directory's value, or NULL */
} RowColumn;

TextRows *
text_rows_create(TextFile *file, int count, char *const *keys, List *options)
{
	TextRows   *rows = palloc0(sizeof *rows);
	const char *header = options_find_local(options, "header");

	Assert(count <= MaxHeapAttributeNumber);
	rows->file = file;
	rows->spelling = text_spelling_of(options);
	rows->is_header_exact = strings_equal(header, "match");
	rows->has_header = rows->is_header_exact || strings_equal(header, "true");
	rows->has_null_option = options_find_local(options, "null") != NULL;
	rows->count = count;
	rows->keys = keys;
	rows->values = palloc_array(char *, count);
	rows->columns = palloc0_array(RowColumn, count);
	rows->file_context = (MemoryContext) lake_arena_create(NULL, "lake directory values");
	return rows;
}

static bool
lacks_empty_value(Oid type)
{
	TYPCATEGORY category = TypeCategory(type);

	return category == TYPCATEGORY_NUMERIC || category == TYPCATEGORY_DATETIME ||
		category == TYPCATEGORY_TIMESPAN || category == TYPCATEGORY_BOOLEAN ||
		getBaseType(type) == UUIDOID;
}

void
text_rows_require(TextRows *rows, int index, Oid type)
{
	rows->columns[index].rejects_empty = !rows->has_null_option || lacks_empty_value(type);
}

void
text_rows_request(TextRows *rows, int index, Oid type, bool is_inferred)
{
	TYPCATEGORY category = TypeCategory(type);
	RowColumn  *column = &rows->columns[index];

	column->type = getBaseType(type);
	column->is_inferred = is_inferred;
	column->is_time = category == TYPCATEGORY_DATETIME || category == TYPCATEGORY_TIMESPAN;
	column->is_empty_null = lacks_empty_value(type);
	column->is_spelled = text_spelling_kind(column->type, &column->kind);
	column->is_integer = column->type == INT2OID || column->type == INT4OID ||
		column->type == INT8OID;
}

/* ---- the start of a file ---- */

/* Returns the input for a column that means what hive_parse_value() makes of a value. */
static char *
directory_input(const RowColumn *column, const LakeValue *value)
{
	char	   *text;

	if (value->is_null || !OidIsValid(column->type))
		return NULL;
	text = pg_any_to_server((const char *) value->bytes.data, value->bytes.len, PG_UTF8);
	if (column->is_empty_null && (text[0] == '\0' || pg_strcasecmp(text, "null") == 0))
		return NULL;
	if (column->type == TIMESTAMPTZOID && fast_input_is_iso(text, TIMESTAMPOID))
		return psprintf("%sZ", text);
	return text;
}

static void
read_directories(TextRows *rows, const char *location)
{
	const char *key;
	LakeValue	value;

	for (int i = 0; i < rows->count; i++)
	{
		rows->columns[i].has_directory = false;
		rows->columns[i].fallback = NULL;
	}
	while (hive_next_partition(lake_current_arena(), &location, &key, &value))
	{
		char	   *name = pstrdup(name_from_lake(key));
		int		   *positions = column_names_match(rows->keys, rows->count, &name, 1);

		for (int i = 0; i < rows->count; i++)
		{
			if (positions[i] < 0)
				continue;
			rows->columns[i].has_directory = rows->columns[i].had_directory = true;
			rows->columns[i].fallback = directory_input(&rows->columns[i], &value);
		}
	}
}

static JsonFields *
describe_json(const TextRows *rows)
{
	Oid		   *types = palloc_array(Oid, rows->count);

	for (int i = 0; i < rows->count; i++)
	{
		const RowColumn *column = &rows->columns[i];

		types[i] = column->is_inferred ? inferred_type_in_json(column->type) : column->type;
	}
	return json_fields_create(rows->count, (const char *const *) rows->keys, types,
							  rows->rejects_unknown);
}

void
text_rows_begin(TextRows *rows, const char *location)
{
	MemoryContext caller = MemoryContextSwitchTo(GetMemoryChunkContext(rows));

	if (rows->file->is_json && rows->json == NULL)
		rows->json = describe_json(rows);
	rows->map.is_known = rows->file->is_json;
	rows->file->is_spaced = rows->file->excludes_null_rows = false;
	rows->file->width = 0;
	MemoryContextReset(rows->file_context);
	MemoryContextSwitchTo(rows->file_context);
	read_directories(rows, location);
	for (const RowColumn *column = rows->columns; column < rows->columns + rows->count; column++)
		rows->file->excludes_null_rows |= column->rejects_empty && !column->has_directory;
	if (rows->json != NULL)
		json_fields_begin_file(rows->json);
	MemoryContextSwitchTo(caller);
}

void
text_rows_resume(TextRows *rows, const FieldMap *map)
{
	rows->map = *map;
	rows->file->is_spaced = map->is_spaced;
	rows->file->excludes_null_rows |= map->excludes_null_rows;
	rows->file->width = map->width;
}

int
text_rows_count_stored(const TextRows *rows)
{
	int			count = 0;

	for (int i = 0; i < rows->count; i++)
		count += !rows->columns[i].has_directory;
	return count;
}

bool
text_rows_overrides_directory(const TextRows *rows, int index)
{
	return rows->values[index] != rows->columns[index].fallback;
}

/* ---- matching fields ---- */

/* Raises an error if the values of a field may be meant for a column that would stay null. */
static void
check_unmatched(const TextRows *rows, char *const *names, int width)
{
	bool	   *is_used = palloc0_array(bool, width);
	const char *missing = NULL;
	int			matched = 0;

	for (int i = 0; i < rows->count; i++)
	{
		const RowColumn *column = &rows->columns[i];

		if (rows->map.positions[i] >= 0)
		{
			is_used[rows->map.positions[i]] = true;
			matched++;
		}
		else if (missing == NULL && !column->has_directory && OidIsValid(column->type))
			missing = rows->keys[i];
	}

	/* The line is probably not a header, and all rows would be null. */
	if (matched == 0 && text_rows_count_stored(rows) > 0)
		ereport(ERROR,
				errcode(ERRCODE_BAD_COPY_FILE_FORMAT),
				errmsg("header has none of the columns of the table"),
				errhint("Check the options header, delimiter and skip. To match columns by position, set header to false and skip to 1."));
	if (matched < width && rows->rejects_unknown)
		ereport(ERROR,
				errcode(ERRCODE_BAD_COPY_FILE_FORMAT),
				errmsg("header has a column that was not inferred"));

	/* A last field without a name comes from a trailing delimiter. */
	if (rows->file->fields[width - 1] == NULL)
		width--;
	for (int i = 0; missing != NULL && i < width; i++)
	{
		if (!is_used[i])
			column_names_report_unmatched(missing, names[i]);
	}
}

/* Does what the server does for HEADER MATCH. */
static void
check_exact_header(const TextRows *rows)
{
	const TextFile *file = rows->file;

	if (file->field_count != rows->count)
		ereport(ERROR,
				errcode(ERRCODE_BAD_COPY_FILE_FORMAT),
				errmsg("wrong number of fields in header line: got %d, expected %d",
					   file->field_count, rows->count));
	for (int i = 0; i < rows->count; i++)
	{
		if (!strings_equal(file->fields[i], rows->keys[i]))
			ereport(ERROR,
					errcode(ERRCODE_BAD_COPY_FILE_FORMAT),
					errmsg("column name mismatch in header line field %d: got \"%s\", expected \"%s\"",
						   i + 1, file->fields[i] != NULL ? file->fields[i] : "", rows->keys[i]));
	}
}

static void
map_by_name(TextRows *rows)
{
	int			width = rows->file->field_count;
	char	  **names = column_names_of_header(rows->file->fields, width);
	Oid		   *types = palloc0_array(Oid, rows->count);
	int		   *positions;

	if (rows->is_header_exact)
		check_exact_header(rows);

	/*
	 * With rejects_unknown, the error of check_unmatched() makes the caller
	 * infer again.
	 */
	for (int i = 0; i < rows->count && !rows->rejects_unknown; i++)
		types[i] = rows->columns[i].type;
	positions = column_names_match_header(rows->keys, types, rows->count, names, width);
	for (int i = 0; i < rows->count; i++)
		rows->map.positions[i] = positions[i];
	check_unmatched(rows, names, width);
	rows->map.width = width;
	rows->map.is_spaced = rows->file->is_spaced;
	rows->map.excludes_null_rows = rows->file->excludes_null_rows;
	rows->map.is_known = true;
}

/* Only the number of fields tells whether a file repeats the columns of its directories. */
static void
map_by_position(TextRows *rows)
{
	bool		has_all = rows->file->field_count >= rows->count;
	FieldMap   *map = &rows->map;

	map->width = 0;
	map->is_spaced = map->excludes_null_rows = false;
	for (int i = 0; i < rows->count; i++)
		map->positions[i] = has_all || !rows->columns[i].has_directory ? map->width++ : -1;
	rows->file->width = map->width;
	map->is_known = true;
}

/* Advances to the next line of data.  In a file of one column, a blank line is a null. */
static bool
next_line(TextRows *rows)
{
	if (!rows->map.is_known && rows->has_header)
	{
		if (!text_file_next_header(rows->file))
			return false;
		map_by_name(rows);
	}
	if (!text_file_next(rows->file,
						(rows->map.is_known ? rows->map.width : text_rows_count_stored(rows)) > 1))
		return false;
	if (!rows->map.is_known)
		map_by_position(rows);
	text_file_check_width(rows->file, rows->map.width);
	return true;
}

static bool
next_record(TextRows *rows)
{
	TextFile   *file = rows->file;

	if (!text_file_next(file, false))
		return false;
	for (int i = 0; i < rows->count; i++)
		rows->values[i] = rows->columns[i].fallback;
	json_fields_parse(rows->json, file->line, file->line_len, rows->values);
	return true;
}

bool
text_rows_next(TextRows *rows)
{
	TextFile   *file = rows->file;
	char	  **values = rows->values;
	char	  **fields;

	if (file->is_json)
		return next_record(rows);
	if (!next_line(rows))
		return false;
	fields = file->fields;
	for (int i = 0; i < rows->count; i++)
	{
		int			position = rows->map.positions[i];
		char	   *text = NULL;

		if (unlikely(position < 0))
			text = rows->columns[i].fallback;
		else if (position < file->field_count)
			text = fields[position];
		if (text != NULL && unlikely(text[0] == '\0') && rows->columns[i].is_empty_null)
			text = NULL;
		values[i] = text;
	}
	return true;
}

/* ---- numbers and dates ---- */

static inline bool
is_spelled(const TextRows *rows, int index)
{
	const RowColumn *column = &rows->columns[index];
	const char *text = rows->values[index];

	return column->is_spelled && text != NULL && text != column->fallback &&
		(rows->json == NULL || json_fields_is_string(rows->json, index));
}

bool
text_rows_is_spelled(const TextRows *rows, int index)
{
	return is_spelled(rows, index);
}

/* Does text mean to the input function what it means in the file?  Nearly all values do. */
static inline bool
is_plain(const TextRows *rows, const RowColumn *column, const char *text)
{
	PlainPoints plain = text_spelling_plain_points(&rows->spelling);
	int			points;

	if (column->kind == SPELLED_DATE && column->is_inferred)
		return fast_input_is_iso(text, column->type);

	/* The input function does not ignore a no-break space at the end. */
	if (column->kind == SPELLED_DATE)
		return spelling_begins_with_year(text) && !IS_HIGHBIT_SET(text[strlen(text) - 1]);
	points = text_spelling_count_points(text);
	if (points != 1 || column->is_integer)
		return points == 0;
	if (plain != POINTS_UNLESS_THOUSANDS)
		return plain == POINTS_ALL;

	/* A separator of thousands would have three digits after it. */
	return strlen(strchr(text, '.') + 1) != 3;
}

/* The type money expects the decimal mark of lc_monetary, and ignores a separator of thousands. */
static char *
money_input(char *plain)
{
	const char *mark = PGLC_localeconv()->mon_decimal_point;
	char	   *point = strchr(plain, '.');

	if (point != NULL && strlen(mark) == 1)
		*point = mark[0];
	return plain;
}

char *
text_rows_input(TextRows *rows, int index)
{
	const RowColumn *column = &rows->columns[index];
	char	   *text = rows->values[index];
	char	   *plain;

	if (text == NULL || (text[0] == ' ' && column->is_empty_null && rows->json == NULL &&
						 text[strspn(text, " ")] == '\0'))
		return NULL;
	if (column->is_time)
		text_spelling_check_unit(column->type, text);
	if (!is_spelled(rows, index) || (column->type != CASHOID && is_plain(rows, column, text)))
		return text;
	plain = text_spelling_apply(&rows->spelling, column->kind, column->is_integer, text);
	return column->type == CASHOID && plain != text ? money_input(plain) : plain;
}

/* ---- the keys of JSON records ---- */

void
text_rows_check_any_key(const TextRows *rows)
{
	const char *missing = NULL;

	if (rows->json == NULL || json_fields_unused_key(rows->json)[0] == '\0')
		return;
	for (int i = 0; i < rows->count; i++)
	{
		if (json_fields_was_supplied(rows->json, i))
			return;
		if (missing == NULL && !rows->columns[i].had_directory)
			missing = rows->keys[i];
	}
	if (missing != NULL)
		column_names_report_unmatched(missing, json_fields_unused_key(rows->json));
}

bool
text_rows_file_lacks(const TextRows *rows, int index)
{
	const RowColumn *column = &rows->columns[index];

	return rows->json != NULL && OidIsValid(column->type) && !column->has_directory &&
		json_fields_file_lacks(rows->json, index);
}

void
text_rows_add_usage(const TextRows *rows, KeyUsage *usage)
{
	if (rows->json == NULL)
		return;
	for (int i = 0; i < rows->count; i++)
		usage->is_supplied[i] |= rows->columns[i].had_directory ||
			json_fields_was_supplied(rows->json, i);
	if (usage->unused_key[0] == '\0')
		strlcpy(usage->unused_key, json_fields_unused_key(rows->json), NAMEDATALEN);
}

int
key_usage_find_missing(const KeyUsage *usage, int count)
{
	for (int i = 0; i < count && usage->unused_key[0] != '\0'; i++)
	{
		if (!usage->is_supplied[i])
			return i;
	}
	return -1;
}

void
key_usage_check(const KeyUsage *usage, int count, char *const *keys)
{
	int			missing = key_usage_find_missing(usage, count);

	if (missing >= 0)
		column_names_report_unmatched(keys[missing], usage->unused_key);
}
