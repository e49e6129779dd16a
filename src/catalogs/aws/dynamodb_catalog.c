/*
 * Requests to DynamoDB, compatible with Iceberg's DynamoDbCatalog for Java
 * (Iceberg documentation, "AWS", "DynamoDB Catalog").
 *
 * Each table and namespace is an item with these attributes:
 *
 *	identifier				partition key: "namespace.table", or "NAMESPACE"
 *	namespace				sort key
 *	v						a random UUID that every write checks and replaces
 *	created_at, updated_at	Unix time in milliseconds
 *	p.KEY					properties, such as p.metadata_location
 */
#include "base/json_writer.h"
#include "base/random.h"
#include "base/text.h"
#include "catalogs/aws/dynamodb_catalog.h"

#define NAMESPACE_IDENTIFIER "NAMESPACE"

static void
set_string(LakeJson *item, const char *name, const char *value)
{
	json_add_string(json_add_object(item, name), "S", value);
}

static void
set_current_time(LakeArena *arena, LakeJson *item, const char *name)
{
	json_add_string(json_add_object(item, name), "N",
					lake_printf(arena, "%lld", (long long) lake_now_ms()));
}

static void
set_new_version(LakeJson *item, const char *name)
{
	char		uuid[37];

	random_uuid(uuid);
	set_string(item, name, uuid);
}

static const char *
find_string(LakeJson *item, const char *name)
{
	LakeJson   *attribute = json_find(item, name);

	return attribute == NULL ? NULL : json_find_string(attribute, "S");
}

/* Sets the primary key of a table, or of a namespace if ident.name is NULL. */
static void
set_key(LakeArena *arena, LakeJson *item, TableIdent ident)
{
	if (ident.name != NULL && strchr(ident.name, '.') != NULL)
		lake_throw(LAKE_ERROR_INVALID,
				   "table name \"%s\" cannot contain a dot in a DynamoDB catalog", ident.name);
	set_string(item, "identifier", ident.name == NULL ? NAMESPACE_IDENTIFIER :
			   lake_printf(arena, "%s.%s", ident.name_space, ident.name));
	set_string(item, "namespace", ident.name_space);
}

static AwsJsonRequest
new_request(const AwsCatalog *catalog, LakeArena *arena, const char *action)
{
	AwsJsonRequest request = {.action = action, .body = json_new_object(arena)};
	const char *name = properties_get(catalog->properties, "dynamodb.table-name");

	json_add_string(request.body, "TableName", name != NULL ? name : "iceberg");
	return request;
}

/* ---- reading ---- */

/* Returns the latest version of an item, or NULL. */
static LakeJson *
get_item(AwsCatalog *catalog, LakeArena *arena, TableIdent ident)
{
	AwsJsonRequest request = new_request(catalog, arena, "GetItem");
	AwsJsonResponse response;

	set_key(arena, json_add_object(request.body, "Key"), ident);
	json_add_bool(request.body, "ConsistentRead", true);
	response = aws_catalog_send(catalog, arena, request);
	if (aws_json_error_is(&response, "ResourceNotFoundException"))
		lake_throw_hint(LAKE_ERROR_UNDEFINED,
						"Check the server's options region and dynamodb_table, or create the DynamoDB table.",
						"DynamoDB table \"%s\" does not exist",
						json_get_string(request.body, "TableName"));
	return json_find(aws_json_result(&response), "Item");
}

static AwsTable
parse_table(LakeJson *item)
{
	const char *type = find_string(item, "p.table_type");
	AwsTable	table = {
		.is_iceberg = type == NULL || text_equal_ignore_case(type, "iceberg"),
		.location = find_string(item, "p.metadata_location"),
		.version = find_string(item, "v"),
		.json = item
	};

	return table;
}

static bool
get_table(AwsCatalog *catalog, LakeArena *arena, TableIdent ident, AwsTable *table)
{
	LakeJson   *item = get_item(catalog, arena, ident);

	if (item != NULL)
		*table = parse_table(item);
	return item != NULL;
}

static bool
get_namespace(AwsCatalog *catalog, LakeArena *arena, const char *name_space,
			  const char **directory)
{
	LakeJson   *item = get_item(catalog, arena, (TableIdent) {name_space, NULL});

	if (item != NULL)
		*directory = find_string(item, "p.default_location");
	return item != NULL;
}

static void
visit_item(AwsListing *listing, LakeArena *arena, LakeJson *item)
{
	const char *dot = strrchr(json_get_string(json_get(item, "identifier"), "S"), '.');
	AwsTable	table = parse_table(item);

	(void) arena;
	if (dot == NULL && !listing->wants_namespaces)
		return;					/* a namespace */
	table.ident.name_space = json_get_string(json_get(item, "namespace"), "S");
	table.ident.name = dot == NULL ? NULL : dot + 1;
	if (listing->wants_namespaces)
		aws_listing_add_namespace(listing, table.ident.name_space);
	else
		aws_listing_add(listing, &table);
}

/*
 * The index by namespace lacks the locations and is only eventually consistent.
 * File cleanup must see every table, so we scan instead.
 */
static void
list(AwsListing *listing, LakeArena *arena, const char *name_space)
{
	static const AwsPaging paging = {
		"Items", "LastEvaluatedKey", "ExclusiveStartKey", visit_item, NULL
	};
	AwsJsonRequest request = new_request(listing->catalog, arena, "Scan");

	json_add_bool(request.body, "ConsistentRead", true);
	if (name_space != NULL)
	{
		json_add_string(request.body, "FilterExpression", "namespace = :name");
		set_string(json_add_object(request.body, "ExpressionAttributeValues"), ":name", name_space);
	}
	aws_listing_fetch(listing, arena, request, &paging);
}

/* ---- writing ---- */

/* Builds a request that stores item under a key that must not exist. */
static AwsJsonRequest
put_new_item(AwsCatalog *catalog, LakeArena *arena, TableIdent ident, LakeJson *item)
{
	AwsJsonRequest request = new_request(catalog, arena, "PutItem");

	set_key(arena, item, ident);
	set_new_version(item, "v");
	set_current_time(arena, item, "created_at");
	set_current_time(arena, item, "updated_at");
	json_add(request.body, "Item", item);
	json_add_string(request.body, "ConditionExpression", "attribute_not_exists(identifier)");
	return request;
}

/* Begins a request that applies only if an item is unchanged. */
static AwsJsonRequest
change_item(AwsCatalog *catalog, LakeArena *arena, const char *action, const AwsTable *old)
{
	AwsJsonRequest request = new_request(catalog, arena, action);

	set_key(arena, json_add_object(request.body, "Key"), old->ident);
	json_add_string(request.body, "ConditionExpression", "v = :expected");
	set_string(json_add_object(request.body, "ExpressionAttributeValues"), ":expected",
			   old->version);
	return request;
}

static AwsJsonRequest
create_namespace(AwsCatalog *catalog, LakeArena *arena, const char *name_space,
				 int count, const KeyValue *properties)
{
	LakeJson   *item = json_new_object(arena);

	for (int i = 0; i < count; i++)
		set_string(item, lake_printf(arena, "p.%s", properties[i].key), properties[i].value);
	return put_new_item(catalog, arena, (TableIdent) {name_space, NULL}, item);
}

static AwsJsonRequest
create_table(AwsCatalog *catalog, LakeArena *arena, TableIdent ident, const char *location)
{
	LakeJson   *item = json_new_object(arena);

	set_string(item, "p.table_type", "ICEBERG");
	set_string(item, "p.metadata_location", location);
	return put_new_item(catalog, arena, ident, item);
}

static AwsJsonRequest
update_table(AwsCatalog *catalog, LakeArena *arena, const AwsTable *old,
			 const TableCommit *commit)
{
	static const KeyValue names[] = {
		{"#location", "p.metadata_location"},
		{"#previous", "p.previous_metadata_location"}
	};
	AwsJsonRequest request = change_item(catalog, arena, "UpdateItem", old);
	LakeJson   *values = json_get(request.body, "ExpressionAttributeValues");

	json_add_string(request.body, "UpdateExpression",
					"SET #location = :location, #previous = :previous, updated_at = :now, v = :version");
	json_add_strings(json_add_object(request.body, "ExpressionAttributeNames"), names, 2);
	set_string(values, ":location", commit->metadata_file);
	set_string(values, ":previous", old->location);
	set_current_time(arena, values, ":now");
	set_new_version(values, ":version");
	return request;
}

static AwsJsonRequest
delete_table(AwsCatalog *catalog, LakeArena *arena, const AwsTable *old)
{
	return change_item(catalog, arena, "DeleteItem", old);
}

static AwsJsonRequest
rename_table(AwsCatalog *catalog, LakeArena *arena, const AwsTable *old, TableIdent to)
{
	AwsJsonRequest request = {.action = "TransactWriteItems", .body = json_new_object(arena)};
	LakeJson   *steps = json_add_array(request.body, "TransactItems");
	LakeJson   *copy = json_parse(arena, text_as_bytes(json_text(old->json)), "DynamoDB item");

	json_add(json_push_object(steps), "Delete", delete_table(catalog, arena, old).body);
	json_add(json_push_object(steps), "Put", put_new_item(catalog, arena, to, copy).body);
	return request;
}

static CatalogOps dynamodb_ops;

const AwsCatalogDialect dynamodb_dialect = {
	.service = {"dynamodb", "DynamoDB", "DynamoDB_20120810", "application/x-amz-json-1.0"},
	.ops = &dynamodb_ops,
	.conflict_errors = "ConditionalCheckFailedException TransactionConflictException TransactionCanceledException",
	.get_table = get_table,
	.get_namespace = get_namespace,
	.list = list,
	.create_namespace = create_namespace,
	.create_table = create_table,
	.update_table = update_table,
	.delete_table = delete_table,
	.rename_table = rename_table
};
