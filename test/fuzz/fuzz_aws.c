/*
 * The parsers for AWS credentials, profiles and JSON protocol responses may
 * throw, but must not crash, and error details must be valid text.  The Glue and
 * DynamoDB catalogs receive each line of the input as one response.
 */
#include <stdlib.h>
#include <string.h>

#include "runtime_std.h"

#include "base/text.h"
#include "catalogs/aws/dynamodb_catalog.h"
#include "catalogs/aws/glue_catalog.h"
#include "io/aws/aws_config.h"
#include "io/aws/aws_json.h"
#include "io/aws/aws_metadata.h"
#include "io/aws/aws_sts.h"

int			LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void
parse_sts(LakeArena *arena, void *input)
{
	sts_parse_response(arena, "AssumeRole", *(LakeBytes *) input);
}

static void
parse_metadata(LakeArena *arena, void *input)
{
	aws_metadata_parse(arena, *(LakeBytes *) input);
}

static void
parse_profile(LakeArena *arena, void *input)
{
	const LakeBytes *text = input;

	aws_profile_parse(properties_create(arena),
					  lake_strndup(arena, (const char *) text->data, text->len), "a", true);
}

static void
parse_response(LakeArena *arena, void *input)
{
	for (int status = 400; status >= 200; status -= 200)
	{
		HttpResponse http = {.status = status, .body = *(LakeBytes *) input};
		AwsJsonResponse response = aws_json_parse(arena, &http, "secret");

		if (response.detail != NULL && !text_is_valid(text_as_bytes(response.detail)))
			abort();
	}
}

/* ---- catalogs ---- */

static const TableIdent ident = {"n", "t"};
static LakeBytes responses;

/* Replaces http_perform().  A line that starts with a space has status 400. */
const HttpResponse *
__wrap_http_perform(LakeArena *arena, const HttpOptions *options, const HttpRequest *request)
{
	HttpResponse *response = lake_alloc(arena, sizeof *response);
	const uint8_t *end = memchr(responses.data, '\n', responses.len);
	size_t		len = end == NULL ? responses.len : (size_t) (end - responses.data) + 1;
	const char *line = lake_strndup(arena, (const char *) responses.data, len);

	(void) options;
	(void) request;
	responses = (LakeBytes) {responses.data + len, responses.len - len};
	response->status = line[0] == ' ' ? 400 : 200;
	response->body = (LakeBytes) {(const uint8_t *) line, len};
	return response;
}

static Catalog *
open_catalog(LakeArena *arena, const AwsCatalogDialect *dialect)
{
	Properties *properties = properties_create(arena);

	properties_set(properties, "client.region", "us-east-1");
	properties_set(properties, "client.access-key-id", "id");
	properties_set(properties, "client.secret-access-key", "secret");
	return aws_catalog_create(arena, dialect, object_store_create(arena, NULL, NULL), properties);
}

/* With a guard, some errors become entries. */
static const char *
pass_errors(void (*function) (void *arg), void *arg)
{
	function(arg);
	return NULL;
}

static void
list_tables(LakeArena *arena, void *dialect)
{
	Catalog    *catalog = open_catalog(arena, dialect);
	CatalogEntry *entries;
	size_t		count;

	catalog->access_guard = pass_errors;
	catalog->ops->list_tables(catalog, arena, NULL, true, &entries, &count);
}

static void
read_namespace(LakeArena *arena, void *dialect)
{
	Catalog    *catalog = open_catalog(arena, dialect);

	catalog->ops->default_location(catalog, arena, ident);
}

static void
load_and_drop(LakeArena *arena, void *dialect)
{
	Catalog    *catalog = open_catalog(arena, dialect);
	TableHandle handle;

	if (catalog->ops->load_table(catalog, arena, ident, NULL, &handle))
		catalog->ops->drop_table(catalog, arena, ident, NULL, false, &handle);
}

/* These requests repeat parts of the record that the service returned. */
static void
build_updates(LakeArena *arena, void *arg)
{
	const AwsCatalogDialect *dialect = arg;
	AwsCatalog *catalog = (AwsCatalog *) open_catalog(arena, dialect);
	TableCommit commit = {.base.location = "old", .metadata_file = "new"};
	AwsTable	table;

	if (!dialect->get_table(catalog, arena, ident, &table) ||
		table.location == NULL || table.version == NULL)
		return;
	table.ident = ident;
	aws_catalog_send(catalog, arena, dialect->update_table(catalog, arena, &table, &commit));
	if (dialect->rename_table != NULL)
		aws_catalog_send(catalog, arena, dialect->rename_table(catalog, arena, &table, ident));
}

static void
run_catalog(const AwsCatalogDialect *dialect, LakeBytes input)
{
	const LakeGuardedFn operations[] = {list_tables, read_namespace, load_and_drop, build_updates};
	LakeCaughtError error;

	for (size_t i = 0; i < sizeof operations / sizeof *operations; i++)
	{
		responses = input;
		lake_run_guarded(operations[i], (void *) dialect, &error);
	}
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	LakeBytes	input = {size == 0 ? (const uint8_t *) "" : data, size};
	LakeCaughtError error;

	lake_run_guarded(parse_sts, &input, &error);
	lake_run_guarded(parse_metadata, &input, &error);
	lake_run_guarded(parse_profile, &input, &error);
	lake_run_guarded(parse_response, &input, &error);
	run_catalog(&glue_dialect, input);
	run_catalog(&dynamodb_dialect, input);
	return 0;
}
