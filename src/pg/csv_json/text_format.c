/*
 * The read-only TableFormats for CSV and JSON files.
 *
 * These files have no schema, and one that was inferred for each query would change with the
 * data.  So the schema is that of the foreign table.  A handle is a dataset's, except that its
 * metadata begins with text_format_definition(), which keeps ALTER from leaving a stale version
 * in the cache.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "foreign/foreign.h"
#include "utils/syscache.h"
#include "utils/varlena.h"

#include "base/hash.h"
#include "compute/hive_partition.h"
#include "io/object_version.h"
#include "pg/config/option_value.h"
#include "pg/csv_json/column_names.h"
#include "pg/csv_json/text_file.h"
#include "pg/csv_json/text_format.h"
#include "pg/csv_json/text_scan.h"
#include "pg/csv_json/text_spelling.h"
#include "pg/datum/typemap.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"
#include "plain_files/dataset_format.h"

/* The lines in this many bytes of one file give the row estimate. */
#define ESTIMATE_BYTES LAKE_OPEN_AHEAD_SIZE

static const LakeType string_type = {.kind = LAKE_STRING};

/* ---- the definition ---- */

bool
text_format_takes_directory(List *options, const char *key, bool by_default)
{
	const char *value = options_find_local(options, "directory_columns");
	List	   *names;

	if (value == NULL)
		return by_default;
	if (!SplitGUCList(pstrdup(value), ',', &names))
		ereport(ERROR,
				errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				errmsg("option \"directory_columns\" must be a list of names"));
	foreach_ptr(char, name, names)
	{
		if (pg_strcasecmp(name, key) == 0)
			return true;
	}
	return false;
}

void
text_format_validate(const TableFormat *format, List *options)
{
	foreach_node(DefElem, option, options)
	{
		const char *name = option->defname;

		if (options_is_word("header|delimiter|quote|escape|null|" LINE_OPTIONS, name))
			format_require(format, format == &csv_format, psprintf("option \"%s\"", name));
		if (options_is_word("encoding|compression|directory_columns|" SPELLING_OPTIONS, name))
			format_require(format, format_is_text(format), psprintf("option \"%s\"", name));
	}
	(void) text_format_takes_directory(options, "", false);
	text_file_check_options(options);
}

/* Returns the stored attributes of a relation, which need not be locked. */
static List *
list_attributes(Oid relid)
{
	List	   *attributes = NIL;
	HeapTuple	tuple;

	for (int i = 1;
		 (tuple = SearchSysCacheCopy2(ATTNUM, ObjectIdGetDatum(relid), Int16GetDatum(i))) != NULL;
		 i++)
	{
		Form_pg_attribute attribute = (Form_pg_attribute) GETSTRUCT(tuple);

		if (!attribute->attisdropped && !compat_is_virtual_generated(attribute))
			attributes = lappend(attributes, attribute);
	}
	return attributes;
}

/*
 * Appends a description of the columns.  It includes the attributes of
 * composite types, because ALTER TYPE changes the schema too.
 */
static void
describe_attributes(StringInfo text, Oid relid)
{
	check_stack_depth();
	foreach_ptr(FormData_pg_attribute, attribute, list_attributes(relid))
	{
		Oid			type = attribute->atttypid;

		appendStringInfo(text, "%d %s %u %d %d %s",
						 attribute->attnum, NameStr(attribute->attname), type, attribute->atttypmod,
						 attribute->attnotnull,
						 nodeToString(GetForeignColumnOptions(relid, attribute->attnum)));
		while (OidIsValid(get_base_element_type(type)))
			type = get_base_element_type(type);
		if (type_is_rowtype(type))
			describe_attributes(text, get_typ_typrelid(getBaseType(type)));
	}
}

static List *
table_options(Oid relid)
{
	return get_rel_relkind(relid) == RELKIND_FOREIGN_TABLE ? GetForeignTable(relid)->options : NIL;
}

char *
text_format_definition(const LakeTableOptions *table)
{
	StringInfo	text = makeStringInfo();

	appendStringInfoString(text, nodeToString(table_options(table->relid)));
	describe_attributes(text, table->relid);
	return psprintf("%u %s %llx", table->relid, table->format,
					(unsigned long long) hash_xxh64(text->data, text->len, 0));
}

bool
text_format_is_compressed(const LakeTableOptions *table)
{
	const char *codec = options_find_local(table_options(table->relid), "compression");

	return codec != NULL && strcmp(codec, "none") != 0;
}

/* ---- the schema ---- */

/* An array is kept as its text, which allows any dimensions. */
static const LakeType *
field_type(const DeclaredColumn *column)
{
	if (column->type == NUMERICOID ? typemap_decimal_scale(column->typmod) < 0 :
		type_is_array(column->type) && typemap_has_text_form(column->type))
		return &string_type;
	return typemap_lake_type(lake_current_arena(), column->type, column->typmod, 0, column->name);
}

static void
number_members(const LakeType *type, int32 *last_id)
{
	for (int i = 0; i < type->field_count; i++)
	{
		type->fields[i].id = ++*last_id;
		number_members(type->fields[i].type, last_id);
	}
}

static void
add_column(TextTable *table, Form_pg_attribute attribute, int32 *last_id)
{
	List	   *options = GetForeignColumnOptions(attribute->attrelid, attribute->attnum);
	const char *key = options_find_local(options, "column_name");
	const char *inferred = options_find_local(options, "inferred_type");
	LakeField  *field = &table->dataset.schema.fields[table->dataset.schema.field_count++];
	DeclaredColumn *column = &table->columns[table->column_count++];

	column->name = NameStr(attribute->attname);
	column->key = key != NULL ? pstrdup(key) : column->name;
	column->typmod = attribute->atttypmod;
	column->is_not_null = attribute->attnotnull;
	column->type = getBaseTypeAndTypmod(attribute->atttypid, &column->typmod);
	*field = (LakeField) {.id = attribute->attnum, .name = name_to_lake(column->name),
						  .type = field_type(column)};
	number_members(field->type, last_id);
	column->is_inferred = inferred != NULL && field->type->kind != LAKE_STRING &&
		strings_equal(inferred, typemap_declaration(lake_current_arena(), field->type));
	if (inferred == NULL && strcmp(column->key, TEXT_FILE_COLUMN) == 0)
		column->source = SOURCE_FILE_NAME;
	for (const DeclaredColumn *other = table->columns; other < column; other++)
	{
		if (strcmp(other->key, column->key) == 0)
			ereport(ERROR,
					errcode(ERRCODE_AMBIGUOUS_COLUMN),
					errmsg("columns \"%s\" and \"%s\" both refer to \"%s\"",
						   other->name, column->name, column->key));
	}
}

/*
 * Connects columns to directory names.  The other partition fields go into the name mapping, lest
 * they prune by a column of the same name that the files supply.
 */
static void
bind_directories(TextTable *table)
{
	LakePartitionSpec *spec = &table->dataset.spec;
	char	  **keys = palloc_array(char *, spec->field_count);
	LakeField  *unbound = palloc_array(LakeField, spec->field_count);
	int			count = 0;

	for (int i = 0; i < spec->field_count; i++)
		keys[i] = pstrdup(name_from_lake(spec->fields[i].name));
	for (int i = 0; i < table->column_count; i++)
	{
		DeclaredColumn *column = &table->columns[i];

		column->partition = column_names_match(&column->key, 1, keys, spec->field_count)[0];
		if (text_format_takes_directory(table->options, column->key, column->partition >= 0))
			column->source = SOURCE_DIRECTORY;
		if (column->source == SOURCE_DIRECTORY && column->is_inferred && column->type == INT8OID)
			table->dataset.schema.fields[i].type = &hive_inferred_long;
		if (column->source == SOURCE_DIRECTORY && column->is_inferred && column->type == FLOAT8OID)
			table->dataset.schema.fields[i].type = &hive_inferred_double;
		if (column->source == SOURCE_DIRECTORY && column->partition >= 0)
			spec->fields[column->partition].source_id = table->dataset.schema.fields[i].id;
	}
	for (int i = 0; i < spec->field_count; i++)
	{
		if (spec->fields[i].source_id == 0)
			unbound[count++] = (LakeField) {.name = spec->fields[i].name, .type = &string_type};
	}
	table->dataset.table.name_mapping = name_mapping_create(lake_current_arena(), unbound, count);
}

/* ---- versions ---- */

static int
count_records(LakeBytes text, bool is_json)
{
	JsonStream	json = {0};
	LakeBytes	record;
	int			count = 0;

	while (is_json && json_stream_next(&json, &text, &record))
		count++;
	for (size_t i = 0; !is_json && i < text.len; i++)
		count += text.data[i] == '\n';
	return count;
}

/*
 * Extrapolates from the start of the first file, because these files record no
 * row count.  Quoted newlines are counted too, which is good enough for
 * planning.
 */
static int64
estimate_rows(const TextTable *table, ObjectStore *store)
{
	const Dataset *dataset = &table->dataset;
	const MatchedFile first = {dataset->tasks[0].path, dataset->tasks[0].size};
	LakeArena  *arena = lake_arena_create(NULL, "lake sample");
	char	   *text = lake_alloc_raw(arena, ESTIMATE_BYTES);
	FileStream *stream = text_file_stream(arena, store, &first, table->options);
	LakeBytes	start = {(uint8 *) text};
	double		rows = -table->has_header;
	LakeErrorContext error_context;

	lake_context_push(&error_context, "sampling file", first.location);
	start.len = file_stream_read(stream, text, ESTIMATE_BYTES);
	rows += count_records(start, table->is_json);
	lake_context_pop(&error_context);
	rows = Max(rows, 1) * dataset->snapshot.total_size / Max(file_stream_position(stream), 1);
	lake_arena_destroy(arena);
	return FLOAT8_FITS_IN_INT64(rows) ? (int64) rows : -1;
}

static LakeTable *
open_table(LakeArena *arena, ObjectStore *store, const TableHandle *handle)
{
	MemoryContext caller = MemoryContextSwitchTo((MemoryContext) arena);
	TextTable  *table = palloc0(sizeof *table);
	Dataset    *dataset = &table->dataset;
	int32		last_id = MaxHeapAttributeNumber;
	List	   *attributes;

	dataset_begin(arena, dataset, handle);
	object_versions_declare(store, dataset->table.objects, dataset->table.object_count);
	attributes = list_attributes(atooid(handle->metadata));
	table->options = table_options(atooid(handle->metadata));
	table->is_json = handle->format == &json_format;
	table->has_header = strings_equal(options_find_local(table->options, "header"), "true");
	table->columns = palloc0_array(DeclaredColumn, list_length(attributes));
	dataset->schema.fields = lake_alloc_array(arena, list_length(attributes), sizeof(LakeField));
	foreach_ptr(FormData_pg_attribute, attribute, attributes)
		add_column(table, attribute, &last_id);
	bind_directories(table);
	dataset_finish(dataset, last_id);
	for (int i = 0; i < dataset->task_count; i++)
		dataset->tasks[i].merger = text_scan_merger(table, &dataset->tasks[i]);
	dataset->estimated_rows = estimate_rows(table, store);
	MemoryContextSwitchTo(caller);
	return &dataset->table;
}

const TableFormat csv_format = DATASET_FORMAT("csv", open_table);
const TableFormat json_format = DATASET_FORMAT("json", open_table);
