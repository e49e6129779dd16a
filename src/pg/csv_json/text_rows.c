/*
 * Mapping the records of CSV and JSON files to the columns of a table.
 */
#include "postgres.h"

#include "mb/pg_wchar.h"
#include "parser/parse_coerce.h"

#include "compute/hive_partition.h"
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
	bool		has_directory;
	char	   *fallback;		/* the directory's value, or NULL */
} RowColumn;

TextRows *
text_rows_create(TextFile *file, int count, char *const *keys)
{
	TextRows   *rows = palloc0(sizeof *rows);

	Assert(count <= MaxHeapAttributeNumber);
	rows->file = file;
	rows->count = count;
	rows->keys = keys;
	rows->values = palloc_array(char *, count);
	rows->columns = palloc0_array(RowColumn, count);
	rows->file_context = (MemoryContext) lake_arena_create(NULL, "lake directory values");
	return rows;
}

void
text_rows_request(TextRows *rows, int index, Oid type, bool is_inferred)
{
	TYPCATEGORY category = TypeCategory(type);
	RowColumn  *column = &rows->columns[index];

	column->type = getBaseType(type);
	column->is_inferred = is_inferred;
	column->is_empty_null = category == TYPCATEGORY_NUMERIC || category == TYPCATEGORY_DATETIME ||
		category == TYPCATEGORY_BOOLEAN || column->type == UUIDOID;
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
			rows->columns[i].has_directory = true;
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
	rows->json_match = JSON_MATCH_NO_KEYS;
	MemoryContextReset(rows->file_context);
	MemoryContextSwitchTo(rows->file_context);
	read_directories(rows, location);
	MemoryContextSwitchTo(caller);
}

bool
text_rows_uses_directories(const TextRows *rows)
{
	for (int i = 0; i < rows->count; i++)
	{
		if (rows->columns[i].has_directory)
			return true;
	}
	return false;
}

bool
text_rows_overrides_directory(const TextRows *rows, int index)
{
	return rows->values[index] != rows->columns[index].fallback;
}

/* ---- matching fields ---- */

static void
map_by_name(TextRows *rows)
{
	int			width = rows->file->field_count;
	char	  **names = column_names_of_header(rows->file->fields, width);
	Oid		   *types = palloc0_array(Oid, rows->count);
	const char *missing = NULL;
	int			matched = 0;
	int		   *positions;

	/* With rejects_unknown, the error below makes the caller infer again. */
	for (int i = 0; i < rows->count && !rows->rejects_unknown; i++)
		types[i] = rows->columns[i].type;
	positions = column_names_match_header(rows->keys, types, rows->count, names, width);
	for (int i = 0; i < rows->count; i++)
	{
		rows->map.positions[i] = positions[i];
		if (positions[i] >= 0)
			matched++;
		else if (missing == NULL && !rows->columns[i].has_directory)
			missing = rows->keys[i];
	}

	/* The line is probably not a header, and all rows would be null. */
	if (matched == 0 && missing != NULL)
		ereport(ERROR,
				errcode(ERRCODE_BAD_COPY_FILE_FORMAT),
				errmsg("header has none of the columns of the table"),
				errhint("Check the options header, delimiter and skip. To match columns by position, set header to false and skip to 1."));
	if (matched < width && rows->rejects_unknown)
		ereport(ERROR,
				errcode(ERRCODE_BAD_COPY_FILE_FORMAT),
				errmsg("header has a column that was not inferred"));
	rows->unmatched = matched < width ? missing : NULL;
	rows->map.width = width;
	rows->map.is_known = true;
}

/* Returns the number of columns that no directory supplies. */
static int
count_stored(const TextRows *rows)
{
	int			count = 0;

	for (int i = 0; i < rows->count; i++)
		count += !rows->columns[i].has_directory;
	return count;
}

/* Only the number of fields tells whether a file repeats the columns of its directories. */
static void
map_by_position(TextRows *rows)
{
	bool		has_all = rows->file->field_count >= rows->count;
	FieldMap   *map = &rows->map;

	map->width = 0;
	for (int i = 0; i < rows->count; i++)
		map->positions[i] = has_all || !rows->columns[i].has_directory ? map->width++ : -1;
	map->is_known = true;
}

/* Advances to the next line of data.  In a file of one column, a blank line is a null. */
static bool
next_line(TextRows *rows)
{
	if (!rows->map.is_known && rows->has_header)
	{
		if (!text_file_next(rows->file, true))
			return false;
		map_by_name(rows);
	}
	if (!text_file_next(rows->file,
						(rows->map.is_known ? rows->map.width : count_stored(rows)) > 1))
		return false;
	if (!rows->map.is_known)
		map_by_position(rows);
	text_file_check_width(rows->file, rows->map.width);
	return true;
}

/*
 * Reads a JSON record.  A lack of matching keys is not an error, because keys can be rare, and a
 * parallel worker sees only a part of the file.
 */
static bool
next_record(TextRows *rows)
{
	TextFile   *file = rows->file;
	JsonMatch	match;

	if (!text_file_next(file, false))
	{
		if (rows->json_match == JSON_MATCH_NONE && count_stored(rows) > 0)
			ereport(WARNING,
					errmsg("JSON records have none of the columns of the table"),
					errdetail("They are read as rows of nulls."),
					errhint("Name the columns after the top-level keys."));
		rows->json_match = JSON_MATCH_NO_KEYS;
		return false;
	}
	for (int i = 0; i < rows->count; i++)
		rows->values[i] = rows->columns[i].fallback;
	match = json_fields_parse(rows->json, file->line, file->line_len, rows->values);
	rows->json_match = Max(rows->json_match, match);
	return true;
}

bool
text_rows_next(TextRows *rows)
{
	TextFile   *file = rows->file;

	if (file->is_json)
		return next_record(rows);
	if (!next_line(rows))
		return false;
	for (int i = 0; i < rows->count; i++)
	{
		const RowColumn *column = &rows->columns[i];
		int			position = rows->map.positions[i];
		char	   *text = position < 0 ? column->fallback :
			position < file->field_count ? file->fields[position] : NULL;

		rows->values[i] = column->is_empty_null && text != NULL && text[0] == '\0' ? NULL : text;
	}
	return true;
}
