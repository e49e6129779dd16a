/*
 * Requests to the Glue Data Catalog, compatible with Iceberg's GlueCatalog.
 *
 * A namespace is a Glue database.  A table has the parameters table_type and
 * metadata_location, and a commit is an UpdateTable with the expected VersionId.
 *
 * People and other tools annotate the record, and UpdateTable replaces all of it.
 * A commit therefore repeats whatever it does not itself change.
 *
 * DeleteTable takes no VersionId.  A rename, which would have to copy and delete
 * the record, could therefore lose a concurrent commit, and is not offered.
 */
#include "base/bytes_map.h"
#include "base/json_writer.h"
#include "base/text.h"
#include "catalogs/aws/glue_catalog.h"
#include "iceberg/metadata/properties.h"
#include "table/format.h"
#include "table/table_root.h"

#define NOT_FOUND "EntityNotFoundException"
#define MAX_DESCRIPTION 2048

static LakeJson *
optional_member(LakeJson *object, const char *key)
{
	return json_kind(object) == JSON_OBJECT ? json_find(object, key) : NULL;
}

/* ---- Glue columns, with Hive's type names ---- */

/*
 * The result is informational.  Engines read the schema from the metadata file.
 */

#define MAX_COMMENT_LENGTH 255
#define FIELD_ID "iceberg.field.id"

static const char *const type_names[] = {
	[LAKE_BOOLEAN] = "boolean",
	[LAKE_INT] = "int",
	[LAKE_LONG] = "bigint",
	[LAKE_FLOAT] = "float",
	[LAKE_DOUBLE] = "double",
	[LAKE_DECIMAL] = "decimal",
	[LAKE_DATE] = "date",
	[LAKE_TIME] = "string",
	[LAKE_TIMESTAMP] = "timestamp",
	[LAKE_TIMESTAMPTZ] = "timestamp",
	[LAKE_TIMESTAMP_NS] = "timestamp_nano",
	[LAKE_TIMESTAMPTZ_NS] = "timestamp_nano",
	[LAKE_STRING] = "string",
	[LAKE_UUID] = "string",
	[LAKE_FIXED] = "binary",
	[LAKE_BINARY] = "binary",
	[LAKE_UNKNOWN] = "unknown",
	[LAKE_VARIANT] = "variant",
	[LAKE_GEOMETRY] = "geometry",
	[LAKE_GEOGRAPHY] = "geography",
	[LAKE_STRUCT] = "struct",
	[LAKE_LIST] = "array",
	[LAKE_MAP] = "map"
};

typedef struct ColumnList
{
	LakeArena  *arena;
	LakeJson   *json;
	BytesMap	added;			/* columns by name */

	/*
	 * The schema and the Glue columns before the commit; empty for a new
	 * table
	 */
	const LakeSchema *old_schema;
	BytesMap	old_by_id;
	BytesMap	old_by_name;	/* those without a field ID, in lower case */
} ColumnList;

static void
append_type(LakeBuffer *out, const LakeType *type)
{
	buffer_append_text(out, type->kind == LAKE_UNSUPPORTED ? type->name : type_names[type->kind]);
	if (type->kind == LAKE_DECIMAL)
		buffer_printf(out, "(%d,%d)", type->precision, type->scale);
	if (type->kind != LAKE_STRUCT && type->kind != LAKE_LIST && type->kind != LAKE_MAP)
		return;
	buffer_append_byte(out, '<');
	for (int i = 0; i < type->field_count; i++)
	{
		if (i > 0)
			buffer_append_byte(out, ',');
		if (type->kind == LAKE_STRUCT)
			buffer_printf(out, "%s:", type->fields[i].name);
		append_type(out, type->fields[i].type);
	}
	buffer_append_byte(out, '>');
}

/* Glue rejects a comment that is not a single short line. */
static const char *
column_comment(ColumnList *list, const LakeField *field)
{
	LakeBytes	line;

	if (field->doc == NULL)
		return NULL;
	line = (LakeBytes) {(const uint8_t *) field->doc, strcspn(field->doc, "\r\n")};
	return lake_strndup(list->arena, field->doc, text_prefix(line, MAX_COMMENT_LENGTH));
}

/* A renamed field has a column for each of its names.  The current one comes first. */
static void
index_old_columns(ColumnList *list, LakeJson *columns)
{
	size_t		count = json_kind(columns) == JSON_ARRAY ? json_array_count(columns, "Columns") : 0;

	for (size_t i = 0; i < count; i++)
	{
		LakeJson   *column = json_array_at(columns, i);
		const char *id = aws_optional_string(optional_member(column, "Parameters"), FIELD_ID);
		const char *key = id != NULL ? id : aws_optional_string(column, "Name");
		BytesMap   *map = id != NULL ? &list->old_by_id : &list->old_by_name;

		if (key == NULL)
			continue;
		key = text_to_lower(list->arena, key);
		if (bytes_map_find(map, text_as_bytes(key)) == NULL)
			bytes_map_add(map, text_as_bytes(key), column);
	}
}

/*
 * Gives a column the comment and parameters that its field had in Glue.  The field's own
 * comment takes precedence only if this commit changes it.
 */
static void
annotate_column(ColumnList *list, LakeJson *column, const LakeField *field, const char *id)
{
	const LakeField *before = lake_schema_find_id(list->old_schema, field->id);
	LakeJson   *old = bytes_map_find(&list->old_by_id, text_as_bytes(id));
	Properties *parameters = properties_create(list->arena);
	const char *comment;

	if (old == NULL && before != NULL)
		old = bytes_map_find(&list->old_by_name,
							 text_as_bytes(text_to_lower(list->arena, before->name)));
	comment = aws_optional_string(old, "Comment");
	if (comment == NULL || comment[0] == '\0' ||
		(before != NULL && strcmp(before->doc != NULL ? before->doc : "",
								  field->doc != NULL ? field->doc : "") != 0))
		comment = column_comment(list, field);
	if (comment != NULL)
		json_add_string(column, "Comment", comment);
	properties_overlay_json(parameters, optional_member(old, "Parameters"));
	json_add(column, "Parameters", properties_to_json(list->arena, parameters));
}

static void
add_column(ColumnList *list, const LakeField *field, bool is_current)
{
	LakeJson   *column = json_push_object(list->json);
	const char *id = lake_printf(list->arena, "%d", field->id);
	const KeyValue parameters[] = {
		{FIELD_ID, id},
		{"iceberg.field.optional", field->required ? "false" : "true"},
		{"iceberg.field.current", is_current ? "true" : "false"}
	};
	LakeBuffer	type;

	buffer_init(&type, list->arena);
	append_type(&type, field->type);
	json_add_string(column, "Name", field->name);
	json_add_string(column, "Type", buffer_cstring(&type));
	annotate_column(list, column, field, id);
	json_add_strings(json_get(column, "Parameters"), parameters, 3);
	bytes_map_add(&list->added, text_as_bytes(field->name), column);
}

static void
add_schema(ColumnList *list, const LakeSchema *schema, bool is_current)
{
	for (int i = 0; i < schema->field_count; i++)
	{
		if (bytes_map_find(&list->added, text_as_bytes(schema->fields[i].name)) == NULL)
			add_column(list, &schema->fields[i], is_current);
	}
}

/*
 * Returns an array of Glue Column objects in arena: the current columns, followed
 * by those of earlier schemas.  old_columns, which may be NULL, describe old_schema.
 */
static LakeJson *
glue_columns(LakeArena *arena, const LakeTable *table, const LakeSchema *old_schema,
			 LakeJson *old_columns)
{
	ColumnList	list = {.arena = arena, .json = json_new_array(arena), .old_schema = old_schema};

	bytes_map_init(&list.added, arena);
	bytes_map_init(&list.old_by_id, arena);
	bytes_map_init(&list.old_by_name, arena);
	index_old_columns(&list, old_columns);
	add_schema(&list, table->schema, true);
	for (int i = 0; i < table->schema_count; i++)
		add_schema(&list, table->schemas[i], false);
	return list.json;
}

/* ---- requests ---- */

/* Glue ignores case, but pins and locks need one name for each table. */
static void
add_name(LakeJson *object, const char *member, const char *name)
{
	if (strpbrk(name, "ABCDEFGHIJKLMNOPQRSTUVWXYZ") != NULL)
		lake_throw_hint(LAKE_ERROR_INVALID, "Write the name in lower case.",
						"invalid Glue name \"%s\"", name);
	json_add_string(object, member, name);
}

/* By default, Iceberg's Java library cannot open objects with other names. */
static void
add_new_name(LakeJson *input, const char *name)
{
	if (name[0] == '\0' || name[strspn(name, "abcdefghijklmnopqrstuvwxyz0123456789_")] != '\0')
		lake_throw_hint(LAKE_ERROR_INVALID,
						"Use only lowercase letters, digits and underscores.",
						"invalid Glue name \"%s\"", name);
	json_add_string(input, "Name", name);
}

/* database and name are NULL if the action does not take them. */
static AwsJsonRequest
new_request(const AwsCatalog *catalog, LakeArena *arena, const char *action,
			const char *database, const char *name)
{
	AwsJsonRequest request = {.action = action, .body = json_new_object(arena)};
	const char *id = properties_get(catalog->properties, "glue.id");

	if (id != NULL)
		json_add_string(request.body, "CatalogId", id);
	if (database != NULL)
		add_name(request.body, "DatabaseName", database);
	if (name != NULL)
		add_name(request.body, "Name", name);
	return request;
}

/* ---- reading ---- */

/* Athena, Spark and Glue's crawlers each record the format in their own parameter. */
static const char *
find_other_format(LakeJson *parameters, LakeJson *storage)
{
	static const char *const keys[] = {"table_type", "spark.sql.sources.provider",
	"classification"};
	const char *input = aws_optional_string(storage, "InputFormat");

	for (size_t i = 0; i < sizeof keys / sizeof *keys; i++)
	{
		const char *value = aws_optional_string(parameters, keys[i]);

		for (int j = 0; value != NULL && j < OTHER_FORMATS; j++)
		{
			if (text_equal_ignore_case(value, other_formats[j].name))
				return other_formats[j].name;
		}
	}
	return input != NULL && strstr(input, "org.apache.hudi.") == input ? "Hudi" : NULL;
}

/* Spark puts a placeholder in Location, and the real directory in the SerDe's "path". */
static const char *
find_directory(LakeJson *storage)
{
	LakeJson   *serde = optional_member(storage, "SerdeInfo");
	const char *path = aws_optional_string(optional_member(serde, "Parameters"), "path");

	if (path == NULL)
		path = aws_optional_string(storage, "Location");
	return path != NULL && path[0] != '\0' ? path : NULL;
}

static AwsTable
parse_table(LakeJson *json)
{
	LakeJson   *parameters = json_find(json, "Parameters");
	LakeJson   *storage = json_find(json, "StorageDescriptor");
	const char *type = aws_optional_string(parameters, "table_type");
	const char *kind = aws_optional_string(json, "TableType");
	AwsTable	table = {
		.is_iceberg = type != NULL && text_equal_ignore_case(type, "iceberg"),
		.is_view = kind != NULL && strcmp(kind, "VIRTUAL_VIEW") == 0,
		.is_link = json_find(json, "TargetTable") != NULL ||
		json_find(json, "FederatedTable") != NULL,
		.version = json_find_string(json, "VersionId"),
		.json = json
	};

	if (table.is_iceberg)
		table.location = json_find_string(parameters, "metadata_location");
	else if (!table.is_view &&
			 (table.other_format = find_other_format(parameters, storage)) != NULL)
		table.directory = find_directory(storage);
	return table;
}

static bool
get_table(AwsCatalog *catalog, LakeArena *arena, TableIdent ident, AwsTable *table)
{
	AwsJsonRequest request = new_request(catalog, arena, "GetTable", ident.name_space, ident.name);
	AwsJsonResponse response = aws_catalog_send(catalog, arena, request);

	if (aws_json_error_is(&response, NOT_FOUND))
		return false;
	*table = parse_table(json_get(aws_json_result(&response), "Table"));
	return true;
}

static bool
get_namespace(AwsCatalog *catalog, LakeArena *arena, const char *name_space,
			  const char **directory)
{
	AwsJsonRequest request = new_request(catalog, arena, "GetDatabase", NULL, name_space);
	AwsJsonResponse response = aws_catalog_send(catalog, arena, request);

	if (aws_json_error_is(&response, NOT_FOUND))
		return false;
	*directory = json_find_string(json_get(aws_json_result(&response), "Database"), "LocationUri");
	return true;
}

/* Behind a resource link, the item's DatabaseName is not the one we listed. */
static void
visit_table(AwsListing *listing, LakeArena *arena, LakeJson *item)
{
	AwsTable	table = parse_table(item);

	(void) arena;
	table.ident = (TableIdent) {listing->name_space, json_get_string(item, "Name")};
	aws_listing_add(listing, &table);
}

static const AwsPaging table_paging = {"TableList", "NextToken", "NextToken", visit_table, NULL};

/*
 * A database can be closed to the caller, be a resource link whose target is gone, or be
 * federated from a source that is down.  None of that concerns the other databases.
 */
static void
visit_database(AwsListing *listing, LakeArena *arena, LakeJson *item)
{
	AwsJsonRequest request = new_request(listing->catalog, arena, "GetTables", NULL, NULL);
	AwsPaging	paging = table_paging;

	if (listing->wants_namespaces)
	{
		aws_listing_add_namespace(listing, json_get_string(item, "Name"));
		return;
	}
	if (listing->catalog->base.access_guard != NULL)
		paging.skipped_errors = "AccessDeniedException InvalidInputException "
			"FederationSourceException FederationSourceRetryableException "
			"GlueEncryptionException " NOT_FOUND;

	/* Unlike a name from the user, this one need not be in lower case. */
	listing->name_space = json_get_string(item, "Name");
	json_add_string(request.body, "DatabaseName", listing->name_space);
	aws_listing_fetch(listing, arena, request, &paging);
}

static void
list(AwsListing *listing, LakeArena *arena, const char *name_space)
{
	static const AwsPaging paging = {
		"DatabaseList", "NextToken", "NextToken", visit_database, NULL
	};
	const char *action = name_space != NULL ? "GetTables" : "GetDatabases";

	listing->name_space = name_space;
	aws_listing_fetch(listing, arena,
					  new_request(listing->catalog, arena, action, name_space, NULL),
					  name_space != NULL ? &table_paging : &paging);
}

/* ---- writing ---- */

static AwsJsonRequest
create_namespace(AwsCatalog *catalog, LakeArena *arena, const char *name_space,
				 int count, const KeyValue *properties)
{
	AwsJsonRequest request = new_request(catalog, arena, "CreateDatabase", NULL, NULL);
	LakeJson   *input = json_add_object(request.body, "DatabaseInput");
	LakeJson   *parameters = json_add_object(input, "Parameters");

	add_new_name(input, name_space);
	for (int i = 0; i < count; i++)
	{
		const char *key = properties[i].key;
		const char *value = properties[i].value;

		if (strcmp(key, "comment") == 0)
			json_add_string(input, "Description", value);
		else if (strcmp(key, "location") == 0)
			json_add_string(input, "LocationUri", value);
		else
			json_add_string(parameters, key, value);
	}
	return request;
}

/* Shows the table's directory and columns in a TableInput. */
static void
describe_table(LakeArena *arena, LakeJson *input, const LakeTable *table,
			   const LakeSchema *old_schema)
{
	LakeJson   *storage = json_find(input, "StorageDescriptor");

	if (storage == NULL)
		storage = json_add_object(input, "StorageDescriptor");
	json_add_string(storage, "Location", table->location);
	json_add(storage, "Columns",
			 glue_columns(arena, table, old_schema, json_find(storage, "Columns")));
}

static AwsJsonRequest
create_table(AwsCatalog *catalog, LakeArena *arena, TableIdent ident, const char *location)
{
	AwsJsonRequest request = new_request(catalog, arena, "CreateTable", ident.name_space, NULL);
	LakeJson   *input = json_add_object(request.body, "TableInput");
	const KeyValue parameters[] = {{"table_type", "ICEBERG"}, {"metadata_location", location}};
	TableHandle handle = {.format = catalog->base.format, .location = location};

	add_new_name(input, ident.name);
	json_add_string(input, "TableType", "EXTERNAL_TABLE");
	json_add_strings(json_add_object(input, "Parameters"), parameters, 2);
	describe_table(arena, input, handle.format->open(arena, catalog->base.store, &handle),
				   &(LakeSchema) {0});
	return request;
}

/* Carries a new schema or table comment over to a TableInput. */
static void
describe_changes(LakeArena *arena, LakeJson *input, const TableCommit *commit)
{
	const LakeTable *base = commit->base_table;
	const LakeTable *table = base->format->apply(arena, base, commit->updates,
												 commit->metadata_file);
	const char *comment = properties_get_if_valid(table, "comment");
	const char *description = aws_optional_string(input, "Description");

	if (!lake_schema_equal(base->schema, table->schema))
		describe_table(arena, input, table, base->schema);
	if (properties_have_value(base, "comment", comment))
		return;
	if (comment != NULL && strlen(comment) <= MAX_DESCRIPTION)
		json_add_string(input, "Description", comment);
	else if (description != NULL && properties_have_value(base, "comment", description))
		json_add_string(input, "Description", "");
}

/*
 * UpdateTable replaces the whole record, so it must repeat the other fields.
 */
static AwsJsonRequest
update_table(AwsCatalog *catalog, LakeArena *arena, const AwsTable *old,
			 const TableCommit *commit)
{
	static const char *const preserved[] = {
		"Description", "Owner", "LastAccessTime", "LastAnalyzedTime", "Retention",
		"StorageDescriptor", "PartitionKeys", "ViewOriginalText", "ViewExpandedText",
		"TableType", "Parameters", NULL
	};
	AwsJsonRequest request = new_request(catalog, arena, "UpdateTable", old->ident.name_space,
										 NULL);
	LakeJson   *input = json_add_object(request.body, "TableInput");
	const KeyValue parameters[] = {
		{"metadata_location", commit->metadata_file},
		{"previous_metadata_location", commit->base.location}
	};

	json_add_string(request.body, "VersionId", old->version);
	json_add_bool(request.body, "SkipArchive",
				  properties_get_bool(catalog->properties, "glue.skip-archive", true));
	json_add_string(input, "Name", old->ident.name);
	for (int i = 0; preserved[i] != NULL; i++)
	{
		LakeJson   *value = json_find(old->json, preserved[i]);

		if (value != NULL)
			json_add(input, preserved[i], value);
	}
	json_add_strings(json_get(input, "Parameters"), parameters, 2);
	if (commit->updates != NULL)
		describe_changes(arena, input, commit);
	return request;
}

static AwsJsonRequest
delete_table(AwsCatalog *catalog, LakeArena *arena, const AwsTable *old)
{
	return new_request(catalog, arena, "DeleteTable", old->ident.name_space, old->ident.name);
}

static CatalogOps glue_ops;

const AwsCatalogDialect glue_dialect = {
	.service = {"glue", "Glue", "AWSGlue", "application/x-amz-json-1.1"},
	.ops = &glue_ops,
	.conflict_errors = "ConcurrentModificationException AlreadyExistsException " NOT_FOUND,
	.get_table = get_table,
	.get_namespace = get_namespace,
	.list = list,
	.create_namespace = create_namespace,
	.create_table = create_table,
	.update_table = update_table,
	.delete_table = delete_table
};
