/*
 * Validation and parsing of server, foreign table and column options.
 *
 * The system catalogs store option values in the database encoding.  They are
 * returned in UTF-8, which all code outside src/pg uses.
 */
#include "postgres.h"

#include "access/reloptions.h"
#include "catalog/pg_attribute.h"
#include "catalog/pg_authid.h"
#include "catalog/pg_foreign_server.h"
#include "catalog/pg_foreign_table.h"
#include "catalog/pg_user_mapping.h"
#include "commands/defrem.h"
#include "foreign/foreign.h"
#include "mb/pg_wchar.h"
#include "miscadmin.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/jsonb.h"
#include "utils/timestamp.h"

#include "base/name_match.h"
#include "pg/config/connection_option.h"
#include "pg/config/option.h"
#include "pg/config/selector.h"
#include "pg/util/compat.h"
#include "pg/util/extension_objects.h"
#include "pg/util/runtime_pg.h"
#include "table/property_check.h"
#include "types/type.h"

#define DEFAULT_SAMPLE_FILES 32

typedef void (*OptionCheck) (const char *name, const char *value);

typedef struct LakeOption
{
	const char *name;
	Oid			catalog;		/* system catalog of the owning object */
	OptionCheck check;			/* validates the value, or NULL */
	const char *words;			/* valid values as "a|b|c", or NULL for any */
} LakeOption;

static void
check_not_empty(const char *name, const char *value)
{
	if (value[0] == '\0')
		ereport(ERROR,
				errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				errmsg("option \"%s\" must not be empty", name));
}

/* Validates an option whose value add() turns into path rules. */
static void
check_path_rules(const char *name, const char *value,
				 void (*add) (LakeArena *, LakePathRules *, const char *))
{
	LakePathRules rules = {0};

	check_not_empty(name, value);
	add(lake_current_arena(), &rules, name_to_lake(value));
	if (path_rules_have_local(&rules))
		options_check_file_role(name);
}

void
options_check_location(const char *name, const char *value)
{
	check_path_rules(name, value, path_rules_allow);
}

/* Validates a comma-separated list of locations to read from. */
static void
check_location_list(const char *name, const char *value)
{
	check_path_rules(name, value, options_allow_list);
}

/* Validates a mapping of path prefixes, which can also redirect reads. */
static void
check_path_map(const char *name, const char *value)
{
	check_path_rules(name, value, path_rules_add_map);
}

static void
check_field_id(const char *name, const char *value)
{
	char	   *end;
	long		id;

	errno = 0;
	id = strtol(value, &end, 10);
	if (errno != 0 || end == value || *end != '\0' ||
		id < 0 || id > LAKE_MAX_USER_FIELD_ID)
		ereport(ERROR,
				errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				errmsg("invalid value for option \"%s\": \"%s\"",
					   name, value),
				errhint("A field id is an integer between 0 and %d.",
						LAKE_MAX_USER_FIELD_ID));
}

static void
check_positive(const char *name, const char *value)
{
	if (pg_strtoint32(value) <= 0)
		ereport(ERROR,
				errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				errmsg("option \"%s\" must be greater than zero", name));
}

static void
check_snapshot_id(const char *name, const char *value)
{
	LakeSelector selector;

	selector_parse_snapshot(&selector, value);
}

int
options_zone_offset(const char *name)
{
	pg_tz	   *zone = pg_tzset(name);
	pg_time_t	now = timestamptz_to_time_t(GetCurrentTimestamp());

	/*
	 * In a POSIX specification, such as "GMT+8", the sign is the opposite of
	 * Java's.
	 */
	if (zone == NULL || (strchr(name, '/') == NULL && strpbrk(name, "0123456789") != NULL))
		ereport(ERROR,
				errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				errmsg("time zone \"%s\" not recognized", name),
				errhint("Use a full name, such as \"Asia/Shanghai\"."));
	return pg_localtime(&now, zone)->tm_gmtoff;
}

static void
check_time_zone(const char *name, const char *value)
{
	(void) options_zone_offset(value);
}

static void
check_time(const char *name, const char *value)
{
	LakeSelector selector;

	selector_parse_time(&selector, value);
}

void
options_check_write_role(const char *kind, const char *name)
{
	if (!has_privs_of_role(GetUserId(), ROLE_PG_WRITE_SERVER_FILES))
		ereport(ERROR,
				errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				errmsg("permission denied to set %s \"%s\"", kind, name),
				errdetail("Only roles with privileges of the \"%s\" role may specify where files are written on the server.",
						  "pg_write_server_files"));
}

/* Only a new table's location is written to.  Stores confine all others. */
static void
check_table_location(const char *location, bool is_new)
{
	LakePathRules rules = {0};
	LakeErrorContext error_context;

	lake_context_push(&error_context, "checking option", "location");
	path_rules_allow(lake_current_arena(), &rules, location);
	if (is_new && path_rules_have_local(&rules))
		options_check_write_role("option", "location");
	lake_context_pop(&error_context);
}

void
properties_check(const TableFormat *format, const LakeTable *table, int count,
				 const KeyValue *pairs)
{
	LakeArena  *arena = lake_arena_of(CurrentMemoryContext);

	format_require_writable(format);
	format_require(format, format->properties->check_value != NULL, "changing properties");
	PG_TRY();
	{
		for (int i = 0; i < count; i++)
		{
			property_check_request(arena, format->properties->correct_name, table, pairs[i]);
			if (pairs[i].value != NULL)
				format->properties->check_value(arena, pairs[i].key, pairs[i].value);
		}
	}
	PG_CATCH();
	{
		/* The name mapping parser assumes that its input came from a file. */
		if (geterrcode() == ERRCODE_DATA_CORRUPTED)
			errcode(ERRCODE_INVALID_PARAMETER_VALUE);
		PG_RE_THROW();
	}
	PG_END_TRY();
}

/* Returns a jsonb string as a palloc'd UTF-8 string. */
static const char *
string_of(const JsonbValue *value)
{
	return name_to_lake(pnstrdup(value->val.string.val,
								 value->val.string.len));
}

KeyValue *
properties_from_json(Datum properties, int *count)
{
	const Jsonb *json = DatumGetJsonbP(properties);
	KeyValue   *pairs;
	JsonbIterator *iterator;
	JsonbIteratorToken token;
	JsonbValue	value;

	if (!JB_ROOT_IS_OBJECT(json))
		ereport(ERROR,
				errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				errmsg("properties must be a JSON object of strings"));
	pairs = palloc_array(KeyValue, JB_ROOT_COUNT(json));
	*count = 0;
	iterator = JsonbIteratorInit((JsonbContainer *) &json->root);
	while ((token = JsonbIteratorNext(&iterator, &value, true)) != WJB_DONE)
	{
		if (token == WJB_VALUE && value.type != jbvString)
			ereport(ERROR,
					errcode(ERRCODE_INVALID_PARAMETER_VALUE),
					errmsg("value of property \"%s\" is not a string",
						   name_from_lake(pairs[*count].key)),
					errhint("Quote it, as in {\"commit.retry.num-retries\": \"8\"}."));
		if (token == WJB_KEY)
			pairs[*count].key = string_of(&value);
		else if (token == WJB_VALUE)
			pairs[(*count)++].value = string_of(&value);
	}
	return pairs;
}

/* Checks the syntax only; creating the table calls properties_check(). */
static void
check_properties(const char *name, const char *value)
{
	Datum		json = DirectFunctionCall1(jsonb_in, CStringGetDatum(value));
	int			count;

	(void) properties_from_json(json, &count);
}

static const LakeOption lake_options[] = {
	{"catalog", ForeignServerRelationId, NULL, NULL},
	{"warehouse", ForeignServerRelationId, check_not_empty, NULL},
	{"allowed_locations", ForeignServerRelationId, check_location_list, NULL},
	{"path_map", ForeignServerRelationId, check_path_map, NULL},
	{"mapping", ForeignServerRelationId, NULL, "owner|usage"},
	{"catalog_schema", ForeignServerRelationId, check_not_empty, NULL},
	{"catalog_name", ForeignServerRelationId, check_not_empty, NULL},
	{"namespace", ForeignTableRelationId, check_not_empty, NULL},
	{"table", ForeignTableRelationId, check_not_empty, NULL},
	{"metadata_location", ForeignTableRelationId, options_check_location, NULL},
	{"path_map", ForeignTableRelationId, check_path_map, NULL},
	{"snapshot", ForeignTableRelationId, check_snapshot_id, NULL},
	{"as_of", ForeignTableRelationId, check_time, NULL},
	{"ref", ForeignTableRelationId, check_not_empty, NULL},
	{"table_uuid", ForeignTableRelationId, NULL, NULL},
	{"schema_changes", ForeignTableRelationId, NULL, "lake|local"},
	{"managed", ForeignTableRelationId, NULL, "true|false"},
	{"table_settings", ForeignTableRelationId, check_not_empty},
	{"mirror", ForeignTableRelationId, check_not_empty},
	{"tiering_column", ForeignTableRelationId, check_not_empty},
	{"transparent", ForeignTableRelationId, NULL, "true"},
	{"history", ForeignTableRelationId, check_not_empty},
	{"leftover", ForeignTableRelationId, NULL, "true"},
	{"create_if_missing", ForeignTableRelationId, NULL, "true|false"},
	{"primary_key", ForeignTableRelationId, check_not_empty, NULL},
	{"primary_key_name", ForeignTableRelationId, check_not_empty, NULL},
	{"enforce_key", ForeignTableRelationId, NULL, "true|false"},
	{"partition_by", ForeignTableRelationId, NULL, NULL},
	{"sort_by", ForeignTableRelationId, NULL, NULL},
	{"location", ForeignTableRelationId, check_not_empty, NULL},
	{"format", ForeignTableRelationId, check_not_empty, NULL},
	{"sample_files", ForeignTableRelationId, check_positive, NULL},
	{"header", ForeignTableRelationId, NULL, "true|false"},
	{"delimiter", ForeignTableRelationId, NULL, NULL},
	{"quote", ForeignTableRelationId, NULL, NULL},
	{"escape", ForeignTableRelationId, NULL, NULL},
	{"null", ForeignTableRelationId, NULL, NULL},
	{"skip", ForeignTableRelationId, NULL, NULL},
	{"null_padding", ForeignTableRelationId, NULL, "true|false"},
	{"skip_empty_rows", ForeignTableRelationId, NULL, "true|false"},
	{"decimal_separator", ForeignTableRelationId, NULL, NULL},
	{"thousands_separator", ForeignTableRelationId, NULL, NULL},
	{"date_order", ForeignTableRelationId, NULL, NULL},
	{"encoding", ForeignTableRelationId, NULL, NULL},
	{"compression", ForeignTableRelationId, NULL, "none|gzip|zstd"},
	{"directory_columns", ForeignTableRelationId, NULL, NULL},
	{"read_optimized", ForeignTableRelationId, NULL, "true|false"},
	{"lock_provider", ForeignTableRelationId, NULL, "filesystem|storage|none"},
	{"lock_path", ForeignTableRelationId, check_not_empty, NULL},
	{"timeline_time_zone", ForeignTableRelationId, check_time_zone, NULL},
	{"format_version", ForeignTableRelationId, NULL, "1|2|3"},
	{"properties", ForeignTableRelationId, check_properties, NULL},
	{"column_name", AttributeRelationId, check_not_empty, NULL},
	{"field_id", AttributeRelationId, check_field_id, NULL},
	{"missing_value", AttributeRelationId, check_not_empty, NULL},
	{"inferred_type", AttributeRelationId, check_not_empty, NULL},
	{"lake_type", AttributeRelationId, NULL, "string|variant"},
};

/* Looks up an option of one kind of object; returns NULL if it is unknown. */
static const LakeOption *
lookup_option(const char *name, Oid catalog)
{
	for (size_t i = 0; i < lengthof(lake_options); i++)
	{
		if (lake_options[i].catalog == catalog &&
			strcmp(lake_options[i].name, name) == 0)
			return &lake_options[i];
	}
	return NULL;
}

/* Adds a hint for an unknown option: where it belongs, a similar name, or the valid ones. */
static int
errhint_unknown_option(const char *name, Oid catalog)
{
	NearestName match = {name, NAME_MAX_EDITS};
	StringInfoData valid;
	bool		has_many = false;	/* too many options to list? */
	const ConnectionOption *meant = connection_option_for_property(name, catalog);

	initStringInfo(&valid);
	for (size_t i = 0; i < lengthof(lake_options); i++)
	{
		if (lake_options[i].catalog != catalog)
			continue;
		appendStringInfo(&valid, "%s%s", valid.len > 0 ? ", " : "",
						 lake_options[i].name);
		nearest_name_consider(&match, lake_options[i].name);
	}
	for (const ConnectionOption *option = connection_options; option->name != NULL; option++)
	{
		if (option->object != catalog)
			continue;
		has_many = true;
		nearest_name_consider(&match, option->name);
	}
	if (connection_option_find(name, ForeignServerRelationId) != NULL)
		return errhint("Set this option on the server.");
	if (connection_option_find(name, UserMappingRelationId) != NULL)
		return errhint("Set this option in a user mapping.");
	if (meant != NULL && meant->object == ForeignServerRelationId)
		return errhint("Perhaps you meant the server option \"%s\".", meant->name);
	if (meant != NULL)
		return errhint("Perhaps you meant the user mapping option \"%s\".", meant->name);
	if (match.best != NULL)
		return errhint("Perhaps you meant the option \"%s\".", match.best);
	if (has_many)
		return 0;
	if (valid.len > 0)
		return errhint("Valid options in this context are: %s.", valid.data);
	return errhint("There are no valid options in this context.");
}

static pg_noinline void
throw_unknown_option(const char *name, Oid catalog)
{
	ereport(ERROR,
			errcode(ERRCODE_FDW_INVALID_OPTION_NAME),
			errmsg("invalid option \"%s\"", name),
			errhint_unknown_option(name, catalog));
}

/* Validates the name and value of a single option. */
static void
check_option(const DefElem *def, Oid catalog)
{
	const LakeOption *option = lookup_option(def->defname, catalog);
	const char *value;
	LakeErrorContext error_context;

	if (connection_option_find(def->defname, catalog) != NULL)
		return;
	if (option == NULL)
		throw_unknown_option(def->defname, catalog);
	value = defGetString((DefElem *) def);
	if (option->words != NULL)
		options_check_word(option->name, value, option->words);
	if (option->check == NULL)
		return;
	lake_context_push(&error_context, "checking option", option->name);
	option->check(option->name, value);
	lake_context_pop(&error_context);
}

void
options_get_selector(List *options, LakeSelector *selector)
{
	const char *value;

	*selector = (LakeSelector) {selector_find_option(options, &value)};
	if (selector->kind == LAKE_SELECT_SNAPSHOT)
		selector_parse_snapshot(selector, value);
	else if (selector->kind == LAKE_SELECT_TIME)
		selector_parse_time(selector, value);
	else
		selector->ref = value;
}

/* Validates the combination of options of a table that is addressed by path. */
static void
check_path_options(List *options)
{
	static const char *const excluded[] = {
		"namespace", "table", "metadata_location"
	};

	for (int i = 0; i < lengthof(excluded); i++)
	{
		if (options_find(options, excluded[i]) != NULL)
			ereport(ERROR,
					errcode(ERRCODE_FDW_INVALID_OPTION_NAME),
					errmsg("options \"%s\" and \"%s\" are mutually exclusive",
						   "format", excluded[i]),
					errdetail("Option \"format\" is for tables that are addressed by their location."));
	}
	if (options_find(options, "managed") != NULL && options_find(options, "path_map") != NULL)
		ereport(ERROR,
				errcode(ERRCODE_FDW_INVALID_OPTION_NAME),
				errmsg("options \"%s\" and \"%s\" are mutually exclusive", "managed", "path_map"));
	if (options_find(options, "location") == NULL &&
		(options_find(options, "managed") == NULL ||
		 options_find(options, "create_if_missing") == NULL))
		ereport(ERROR,
				errcode(ERRCODE_FDW_DYNAMIC_PARAMETER_VALUE_NEEDED),
				errmsg("option \"format\" requires option \"location\""));
}

void
options_validate(List *options, Oid catalog)
{
	LakeSelector selector;
	List	   *earlier = NIL;

	foreach_node(DefElem, def, options)
	{
		/*
		 * Older minor releases accept "=" in a name, which can then repeat
		 * another option.  We would check one value and use the other.
		 */
		if (options_find_local(earlier, def->defname) != NULL)
			ereport(ERROR,
					errcode(ERRCODE_DUPLICATE_OBJECT),
					errmsg("option \"%s\" provided more than once", def->defname));
		check_option(def, catalog);
		earlier = lappend(earlier, def);
	}
	connection_options_validate(options, catalog);
	options_get_selector(options, &selector);
	if (options_find(options, "location") != NULL)
		check_table_location(options_find(options, "location"),
							 options_find(options, "format") == NULL);
	if (options_find(options, "managed") != NULL &&
		options_find(options, "metadata_location") != NULL)
		ereport(ERROR,
				errcode(ERRCODE_FDW_INVALID_OPTION_NAME),
				errmsg("option \"managed\" is only for tables in a catalog"));
	if (options_find(options, "format") != NULL)
	{
		check_path_options(options);
		return;
	}

	if (options_find(options, "read_optimized") != NULL)
		ereport(ERROR,
				errcode(ERRCODE_FDW_DYNAMIC_PARAMETER_VALUE_NEEDED),
				errmsg("option \"read_optimized\" requires option \"format\""));

	/* Not an error, because dumps of version 0.4.0 can have this combination. */
	if (options_find(options, "metadata_location") != NULL &&
		(options_find(options, "namespace") != NULL ||
		 options_find(options, "table") != NULL))
		ereport(WARNING,
				errmsg("options \"namespace\" and \"table\" have no effect while \"metadata_location\" is set"));

	if (options_find(options, "location") != NULL &&
		options_find(options, "create_if_missing") == NULL &&
		options_find(options, "table") == NULL)
		ereport(ERROR,
				errcode(ERRCODE_FDW_DYNAMIC_PARAMETER_VALUE_NEEDED),
				errmsg("option \"location\" requires option \"format\" or \"create_if_missing\""),
				errhint("To read the files at that location, add the option \"format\"."));
}

void
options_allow_list(LakeArena *arena, LakePathRules *rules, const char *list)
{
	for (const char *item = list; item != NULL;)
	{
		const char *end = strchr(item, ',');
		size_t		len;

		item += strspn(item, " ");
		len = strcspn(item, ",");
		while (len > 0 && item[len - 1] == ' ')
			len--;
		path_rules_allow(arena, rules, lake_strndup(arena, item, len));
		item = end == NULL ? NULL : end + 1;
	}
}

void
options_get_server(Oid server_oid, LakeServerOptions *options)
{
	ForeignServer *server = GetForeignServer(server_oid);
	List	   *list = server->options;

	extension_check_version();
	options->all = list;
	options->oid = server_oid;
	options->user = GetUserId();
	options->owner = server->owner;
	options->catalog = options_find(list, "catalog");
	if (options->catalog == NULL)
		options->catalog = DEFAULT_CATALOG;
	options->warehouse = options_find(list, "warehouse");
	options->allowed_locations = options_find(list, "allowed_locations");
	options->path_map = options_find(list, "path_map");
	options->catalog_schema = options_find(list, "catalog_schema");
	if (options->catalog_schema == NULL)
		options->catalog_schema = "lake";
	options->catalog_name = options_find(list, "catalog_name");
	if (options->catalog_name == NULL)
		options->catalog_name = "lake";
	options->mapping_by_usage = strings_equal(options_find(list, "mapping"), "usage");
}

void
options_get_table(Oid relid, LakeTableOptions *options)
{
	options_parse_table(GetForeignTable(relid)->options, options);
	options->relid = relid;
}

void
options_parse_table(List *list, LakeTableOptions *options)
{
	options_parse_identity(list, options);
	options_get_selector(list, &options->selector);
}

void
options_parse_identity(List *list, LakeTableOptions *options)
{
	options->is_managed = strings_equal(options_find(list, "managed"), "true");
	options->relid = InvalidOid;
	options->shares_schema = strings_equal(options_find(list, "schema_changes"), "lake");
	options->primary_key = options_find(list, "primary_key");
	options->enforces_key = options_find(list, "enforce_key") == NULL ||
		strcmp(options_find(list, "enforce_key"), "true") == 0;
	options->table_uuid = options_find(list, "table_uuid");
	options->selector = (LakeSelector) {LAKE_SELECT_CURRENT};
	options->name_space = options_find(list, "namespace");
	options->table = options_find(list, "table");
	options->metadata_location = options_find(list, "metadata_location");
	options->format = options_find(list, "format");
	options->location = options->format == NULL ? NULL : options_find(list, "location");
	options->path_map = options_find(list, "path_map");
	if (options->location != NULL)
	{
		options->name_space = options->format;
		options->table = options->location;
	}

	/* The default names are stored only at the end of CREATE FOREIGN TABLE. */
	if (options->metadata_location == NULL &&
		(options->name_space == NULL || options->table == NULL))
		options->name_space = options->table = "";
	options->read_optimized = strings_equal(options_find(list, "read_optimized"), "true");
	options->sample_files = options_find(list, "sample_files") == NULL ? DEFAULT_SAMPLE_FILES :
		pg_strtoint32(options_find(list, "sample_files"));
	options->lock_provider = options_find(list, "lock_provider");
	options->lock_path = options_find(list, "lock_path");
	options->timeline_time_zone = options_find(list, "timeline_time_zone");
}

const char *
options_table_name(const LakeTableOptions *options)
{
	return options_path(options) != NULL ? options_path(options) :
		psprintf("%s.%s", options->name_space, options->table);
}

void
options_get_column(Oid relid, AttrNumber attnum, const char **column_name,
				   int32 *field_id)
{
	options_parse_column(GetForeignColumnOptions(relid, attnum), column_name,
						 field_id);
}

void
options_parse_column(List *list, const char **column_name, int32 *field_id)
{
	const char *id = options_find(list, "field_id");

	*column_name = options_find(list, "column_name");
	*field_id = id == NULL ? -1 : (int32) strtol(id, NULL, 10);
}
