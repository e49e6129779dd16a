/*
 * The server and user mapping options for object stores and remote catalogs.
 *
 * Every role can read a server's options, so secrets belong in user mappings.
 * Any role with USAGE on a server can write its own user mapping, so options
 * that determine where requests go belong to the server.
 */
#include "postgres.h"

#include "catalog/pg_foreign_server.h"
#include "catalog/pg_user_mapping.h"
#include "commands/defrem.h"
#include "foreign/foreign.h"
#include "miscadmin.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/guc.h"
#include "utils/syscache.h"

#include "base/json.h"
#include "base/text.h"
#include "catalogs/rest/rest_service.h"
#include "io/http/url.h"
#include "io/s3/s3_vending.h"
#include "pg/config/connection_option.h"
#include "pg/config/guc.h"
#include "pg/config/option_value.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"

#define SERVER	ForeignServerRelationId
#define MAPPING	UserMappingRelationId

#define MAX_COUNT		100
#define MAX_DURATION_MS	(3600 * 1000)
#define ALPHANUMERIC	"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"

const ConnectionOption connection_options[] = {
	/* HTTP */
	{"ca_file", SERVER, "http.ca-file", OPTION_FILE},
	{"proxy", SERVER, "http.proxy", OPTION_ENDPOINT},
	{"connect_timeout", SERVER, "http.connect-timeout-ms", OPTION_DURATION},
	{"stall_timeout", SERVER, "http.stall-timeout-ms", OPTION_DURATION},
	{"retry_timeout", SERVER, "http.deadline-ms", OPTION_DURATION},
	{"retry_delay", SERVER, "http.backoff-ms", OPTION_DURATION},
	{"max_attempts", SERVER, "http.max-attempts", OPTION_COUNT},

	/*
	 * all AWS services; anonymous and use_server_credentials apply to every
	 * cloud
	 */
	{"region", SERVER, "client.region", OPTION_HOST_LABEL},
	{"access_key_id", MAPPING, "client.access-key-id", .needs = "secret_access_key"},
	{"secret_access_key", MAPPING, "client.secret-access-key", .needs = "access_key_id"},
	{"session_token", MAPPING, "client.session-token", .needs = "access_key_id"},
	{"anonymous", MAPPING, "client.anonymous", OPTION_BOOLEAN,
		.excludes = "access_key_id|azure_account_key|azure_sas_token|azure_client_id|"
	"gcs_service_account_key|gcs_token|gcs_hmac_access_id"},
	{"use_server_credentials", MAPPING, "client.use-server-credentials", OPTION_AMBIENT,
	.excludes = "access_key_id|anonymous"},
	{"profile", MAPPING, "client.profile-name", .needs = "use_server_credentials"},
	{"role_arn", MAPPING, "client.assume-role.arn",
	.needs = "access_key_id|use_server_credentials"},
	{"role_session_name", MAPPING, "client.assume-role.session-name", .needs = "role_arn"},
	{"external_id", MAPPING, "client.assume-role.external-id", .needs = "role_arn"},
	{"sts_endpoint", SERVER, "sts.endpoint", OPTION_ENDPOINT},

	/* S3 */
	{"endpoint", SERVER, "s3.endpoint", OPTION_ENDPOINT},
	{"path_style", SERVER, "s3.path-style-access", OPTION_BOOLEAN},
	{"checksums", SERVER, "s3.checksum-enabled", OPTION_BOOLEAN},
	{"requester_pays", SERVER, "s3.requester-pays-enabled", OPTION_BOOLEAN},
	{"sse_type", SERVER, "s3.sse.type", OPTION_WORD, "none|s3|kms|dsse-kms|custom"},
	{"sse_kms_key_id", SERVER, "s3.sse.key"},
	{"sse_customer_key", MAPPING, "s3.sse.key"},
	{"vend_role_arn", SERVER, S3_VEND_ROLE, .catalogs = "hosted",
	.excludes = "sse_type|requester_pays"},

	/* Azure */
	{"azure_account", SERVER, "adls.account-name", OPTION_HOST_LABEL},
	{"azure_endpoint", SERVER, "adls.endpoint", OPTION_ENDPOINT, .needs = "azure_account"},
	{"azure_authority_host", SERVER, "adls.authority-host", OPTION_ENDPOINT},
	{"azure_account_key", MAPPING, "adls.account-key",
	.excludes = "azure_sas_token|azure_client_id"},
	{"azure_sas_token", MAPPING, "adls.sas-token", .excludes = "azure_client_id"},
	{"azure_tenant_id", MAPPING, "adls.tenant-id", .needs = "azure_client_id"},
	{"azure_client_id", MAPPING, "adls.client-id",
	.needs = "azure_client_secret|use_server_credentials"},
	{"azure_client_secret", MAPPING, "adls.client-secret", .needs = "azure_tenant_id"},

	/* Google Cloud Storage */
	{"gcs_endpoint", SERVER, "gcs.service.host", OPTION_ENDPOINT},
	{"gcs_token_uri", SERVER, "gcs.oauth2.server-uri", OPTION_ENDPOINT},
	{"gcs_user_project", SERVER, "gcs.user-project"},
	{"gcs_service_account_key", MAPPING, "gcs.service-account-key", OPTION_JSON,
	.excludes = "gcs_token|gcs_hmac_access_id"},
	{"gcs_token", MAPPING, "gcs.oauth2.token", .excludes = "gcs_hmac_access_id"},
	{"gcs_hmac_access_id", MAPPING, "gcs.hmac.access-id", .needs = "gcs_hmac_secret"},
	{"gcs_hmac_secret", MAPPING, "gcs.hmac.secret", .needs = "gcs_hmac_access_id"},

	/* REST catalog */
	{"service", SERVER, "rest.service", OPTION_SERVICE, .catalogs = "rest"},
	{"uri", SERVER, "uri", OPTION_ENDPOINT, .catalogs = "rest"},
	{"prefix", SERVER, "prefix", .catalogs = "rest"},
	{"auth", SERVER, "rest.auth.type", OPTION_WORD, "google|azure", .catalogs = "rest"},
	{"oauth2_server_uri", SERVER, "oauth2-server-uri", OPTION_ENDPOINT, .catalogs = "rest"},
	{"scope", SERVER, "scope", .catalogs = "rest"},
	{"audience", SERVER, "audience", .catalogs = "rest"},
	{"resource", SERVER, "resource", .catalogs = "rest"},
	{"sigv4", SERVER, "rest.sigv4-enabled", OPTION_BOOLEAN, .catalogs = "rest"},
	{"signing_name", SERVER, "rest.signing-name", OPTION_HOST_LABEL, .needs = "sigv4|service"},
	{"signing_region", SERVER, "rest.signing-region", OPTION_HOST_LABEL, .needs = "sigv4|service"},
	{"access_delegation", SERVER, "rest.access-delegation", OPTION_WORD,
	"vended-credentials|remote-signing|none", .catalogs = "rest"},
	{"headers", SERVER, "header.", OPTION_HEADERS, .catalogs = "rest"},
	{"headers", MAPPING, "header.", OPTION_HEADERS, .catalogs = "rest"},
	{"token", MAPPING, "token", .catalogs = "rest", .excludes = "credential"},
	{"credential", MAPPING, "credential", .catalogs = "rest"},

	/* Glue and DynamoDB catalogs */
	{"glue_endpoint", SERVER, "glue.endpoint", OPTION_ENDPOINT, .catalogs = "glue"},
	{"glue_id", SERVER, "glue.id", .catalogs = "glue"},
	{"glue_skip_archive", SERVER, "glue.skip-archive", OPTION_BOOLEAN, .catalogs = "glue"},
	{"dynamodb_endpoint", SERVER, "dynamodb.endpoint", OPTION_ENDPOINT, .catalogs = "dynamodb"},
	{"dynamodb_table", SERVER, "dynamodb.table-name", .catalogs = "dynamodb"},

	{NULL}
};

const ConnectionOption *
connection_option_find(const char *name, Oid object)
{
	for (const ConnectionOption *option = connection_options; option->name != NULL; option++)
	{
		if (option->object == object && strcmp(option->name, name) == 0)
			return option;
	}
	return NULL;
}

bool
connection_option_is_destination(const ConnectionOption *option)
{
	return option->type == OPTION_ENDPOINT || option->type == OPTION_HOST_LABEL ||
		option->type == OPTION_SERVICE || option->type == OPTION_FILE;
}

/* ---- values ---- */

/* The value is not shown, because even a misplaced one can be a secret. */
static void
require_valid(bool is_valid, const ConnectionOption *option, const char *expected)
{
	if (!is_valid)
		ereport(ERROR,
				errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				errmsg("invalid value for option \"%s\"", option->name),
				errdetail("The value must be %s.", expected));
}

static bool
consists_of(const char *text, const char *characters)
{
	return text[0] != '\0' && text[strspn(text, characters)] == '\0';
}

static bool
is_single_line(const char *text)
{
	return strpbrk(text, "\r\n") == NULL;
}

static bool
boolean_value(const ConnectionOption *option, const char *value)
{
	bool		result = false;

	require_valid(parse_bool(value, &result), option, "a Boolean");
	return result;
}

/* Parses a JSON object.  The parser's own error could quote the text. */
static Properties *
object_value(const ConnectionOption *option, const char *value)
{
	MemoryContext caller = CurrentMemoryContext;
	LakeArena  *arena = lake_current_arena();
	Properties *members = properties_create(arena);

	PG_TRY();
	{
		properties_overlay_json(members, json_parse(arena, text_as_bytes(value), "option"));
	}
	PG_CATCH();
	{
		if (geterrcode() != ERRCODE_DATA_CORRUPTED)
			PG_RE_THROW();
		MemoryContextSwitchTo(caller);
		FlushErrorState();
		require_valid(false, option, "a JSON object");
	}
	PG_END_TRY();
	return members;
}

/*
 * Adds a property for each header.  Headers that are already set stay, so that
 * a user mapping cannot override those of the server.
 */
static void
add_headers(Properties *properties, const ConnectionOption *option, const char *value)
{
	const Properties *headers = object_value(option, value);

	for (int i = 0; i < headers->count; i++)
	{
		const KeyValue *header = &headers->items[i];
		const char *key = psprintf("%s%s", option->key, header->key);
		bool		is_set = false;

		require_valid(consists_of(header->key, ALPHANUMERIC "-_.") &&
					  is_single_line(header->value) &&
					  pg_strcasecmp(header->key, "Host") != 0 &&
					  pg_strcasecmp(header->key, "Content-Length") != 0 &&
					  pg_strcasecmp(header->key, "Transfer-Encoding") != 0, option,
					  "a JSON object of HTTP headers other than Host, Content-Length and Transfer-Encoding");
		for (int j = 0; j < properties->count; j++)
			is_set |= pg_strcasecmp(properties->items[j].key, key) == 0;
		if (!is_set)
			properties_set(properties, key, header->value);
	}
}

/* Returns the names of all presets, as "a|b|c". */
static const char *
service_words(void)
{
	const char *words = rest_services[0].name;

	for (const RestService *service = &rest_services[1]; service->name != NULL; service++)
		words = psprintf("%s|%s", words, service->name);
	return words;
}

/* Validates a UTF-8 value, and stores it in the form that its property has. */
static void
add_property(Properties *properties, const ConnectionOption *option, const char *value)
{
	int			number = 0;
	Url			url;

	switch (option->type)
	{
		case OPTION_TEXT:
			require_valid(value[0] != '\0' && is_single_line(value), option,
						  "a single line of text");
			break;
		case OPTION_WORD:
			options_check_word(option->name, name_from_lake(value), option->words);
			break;
		case OPTION_SERVICE:
			if (rest_service_find(value)->name == NULL)
				options_check_word(option->name, name_from_lake(value), service_words());
			break;
		case OPTION_BOOLEAN:
		case OPTION_AMBIENT:
			value = boolean_value(option, value) ? "true" : "false";
			break;
		case OPTION_COUNT:
			require_valid(parse_int(value, &number, 0, NULL) &&
						  number >= 1 && number <= MAX_COUNT,
						  option, "an integer between 1 and 100");
			value = psprintf("%d", number);
			break;
		case OPTION_DURATION:
			require_valid(parse_int(value, &number, GUC_UNIT_MS, NULL) &&
						  number >= 1 && number <= MAX_DURATION_MS,
						  option, "a duration between 1ms and 1h");
			value = psprintf("%d", number);
			break;
		case OPTION_HOST_LABEL:
			require_valid(consists_of(value, ALPHANUMERIC "-"), option,
						  "a name that consists of letters, digits and hyphens");
			break;
		case OPTION_JSON:
			(void) object_value(option, value);
			break;
		case OPTION_HEADERS:
			add_headers(properties, option, value);
			return;
		case OPTION_ENDPOINT:
			require_valid(url_parse(lake_current_arena(), value, &url) &&
						  strchr(value, '?') == NULL, option,
						  "an http or https URL without a user name, password or query");
			break;
		case OPTION_FILE:
			require_valid(is_absolute_path(value), option, "an absolute path");
			break;
	}
	properties_set(properties, option->key, value);
}

static void
add_options(Properties *properties, List *options, Oid object)
{
	foreach_node(DefElem, def, options)
	{
		const ConnectionOption *option = connection_option_find(def->defname, object);

		if (option != NULL)
			add_property(properties, option, name_to_lake(defGetString(def)));
	}
}

/* Returns the properties of a server's options, with the defaults of its service. */
static Properties *
server_properties(List *options)
{
	Properties *properties = properties_create(lake_current_arena());

	properties_set(properties, "warehouse", options_find(options, "warehouse"));
	add_options(properties, options, SERVER);
	rest_service_apply(properties);
	return properties;
}

const char *
connection_catalog_uri(List *options)
{
	const char *uri = options_find(options, "uri");

	return uri != NULL ? uri : properties_get(server_properties(options), "uri");
}

/* ---- validation ---- */

static bool
may_use_any_endpoint(Oid role)
{
	return pg_parameter_aclcheck("lakefdw.allowed_endpoints", role, ACL_SET) == ACLCHECK_OK;
}

/*
 * May the current user make the database server connect to this valid URL, or to
 * its subdomains?  The latter need an entry whose host begins with "*.".
 */
static bool
is_allowed_endpoint(const char *value, bool for_subdomains)
{
	LakeArena  *arena = lake_current_arena();
	Url			url = url_require(arena, value, "endpoint");
	char	   *rest;

	if (may_use_any_endpoint(GetUserId()))
		return true;
	for (char *item = strtok_r(pstrdup(lake_allowed_endpoints), ", ", &rest);
		 item != NULL; item = strtok_r(NULL, ", ", &rest))
	{
		char	   *wildcard = strstr(item, "//*.");
		Url			allowed;

		if (wildcard != NULL)
			memmove(wildcard + 2, wildcard + 4, strlen(wildcard + 4) + 1);
		if ((wildcard != NULL || !for_subdomains) &&
			url_parse(arena, item, &allowed) && url_same_origin(&url, &allowed))
			return true;
	}
	return false;
}

/*
 * ALTER validates all options of an object again, so a role that fails this
 * check cannot change the other options either.
 */
static void
check_privilege(const ConnectionOption *option, const char *value)
{
	if (option->type == OPTION_FILE)
		options_check_file_role(option->name);
	if (option->type == OPTION_ENDPOINT && !is_allowed_endpoint(value, false))
		ereport(ERROR,
				errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				errmsg("permission denied to set option \"%s\"", option->name),
				errdetail("The URL is not listed in \"%s\".", "lakefdw.allowed_endpoints"),
				errhint("A superuser can add it to that parameter, or grant SET on the parameter to allow any URL."));
	if (option->type == OPTION_AMBIENT && boolean_value(option, value) && !superuser())
		ereport(ERROR,
				errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				errmsg("permission denied to set option \"%s\"", option->name),
				errdetail("Only superusers may allow the use of the database server's own credentials."));
}

/* A Boolean option that is false counts as not set. */
static bool
is_enabled(const ConnectionOption *option, DefElem *def)
{
	return (option->type != OPTION_BOOLEAN && option->type != OPTION_AMBIENT) ||
		boolean_value(option, defGetString(def));
}

/* Returns the first enabled option that is one of names ("a|b|c"), or NULL. */
static const char *
find_enabled(List *options, Oid object, const char *names)
{
	foreach_node(DefElem, def, options)
	{
		if (options_is_word(names, def->defname) &&
			is_enabled(connection_option_find(def->defname, object), def))
			return def->defname;
	}
	return NULL;
}

/* Rejects an option that would have no effect among the others. */
static void
check_dependencies(const ConnectionOption *option, List *options)
{
	const char *conflict = find_enabled(options, option->object, option->excludes);

	if (conflict != NULL)
		ereport(ERROR,
				errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				errmsg("options \"%s\" and \"%s\" are mutually exclusive",
					   option->name, conflict));
	if (option->needs != NULL &&
		find_enabled(options, option->object, option->needs) == NULL)
		ereport(ERROR,
				errcode(ERRCODE_FDW_DYNAMIC_PARAMETER_VALUE_NEEDED),
				errmsg("option \"%s\" requires option %s", option->name,
					   options_quote_words(option->needs, " or ")));
}

/* Both kinds of key have the same property, but only one of them is secret. */
static void
check_sse_key(List *options, const char *name, List *server_options, const char *types)
{
	const char *type = options_find(server_options, "sse_type");

	if (options_find(options, name) != NULL &&
		(type == NULL || !options_is_word(types, type)))
		ereport(ERROR,
				errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				errmsg("option \"%s\" requires server option \"%s\" to be %s",
					   name, "sse_type", options_quote_words(types, " or ")));
}

/* Without path-style requests, the name of a bucket selects a host. */
static void
check_virtual_hosts(List *options)
{
	const char *endpoint = options_find(options, "endpoint");

	if (endpoint != NULL && options_find(options, "path_style") != NULL &&
		find_enabled(options, ForeignServerRelationId, "path_style") == NULL &&
		!is_allowed_endpoint(endpoint, true))
		ereport(ERROR,
				errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				errmsg("permission denied to set option \"%s\"", "path_style"),
				errdetail("The subdomains of the endpoint are not listed in \"%s\".",
						  "lakefdw.allowed_endpoints"),
				errhint("A superuser can put \"*.\" before the host in that parameter."));
}

/* A preset must not reach a host that its user could not have named. */
static void
check_service_uri(List *options)
{
	const char *uri = options_find(options, "service") == NULL ? NULL :
		connection_catalog_uri(options);

	if (uri != NULL && !is_allowed_endpoint(uri, false))
		ereport(ERROR,
				errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				errmsg("permission denied to set option \"%s\"", "service"),
				errdetail("Its URL \"%s\" is not listed in \"%s\".", name_from_lake(uri),
						  "lakefdw.allowed_endpoints"),
				errhint("A superuser can add it to that parameter, or grant SET on the parameter to allow any URL."));
}

/* Any role with USAGE could map every table, and read it with the owner's credentials. */
static void
check_vending(List *options)
{
	if (connection_vends(options) && strings_equal(options_find(options, "mapping"), "usage"))
		ereport(ERROR,
				errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				errmsg("option \"%s\" cannot be used with mapping 'usage'", "vend_role_arn"));
}

void
connection_options_validate(List *options, Oid object)
{
	Properties *unused = properties_create(lake_current_arena());

	foreach_node(DefElem, def, options)
	{
		const ConnectionOption *option = connection_option_find(def->defname, object);

		if (option == NULL)
			continue;
		add_property(unused, option, name_to_lake(defGetString(def)));
		check_privilege(option, defGetString(def));
		if (is_enabled(option, def))
			check_dependencies(option, options);
	}
	check_sse_key(options, "sse_kms_key_id", options, "kms|dsse-kms");
	check_virtual_hosts(options);
	check_service_uri(options);
	check_vending(options);
}

void
connection_options_check_catalog(List *options, Oid object, const char *catalog)
{
	ListCell   *cell;

	foreach(cell, options)
	{
		const ConnectionOption *option =
			connection_option_find(lfirst_node(DefElem, cell)->defname, object);

		if (option != NULL && option->catalogs != NULL &&
			!options_is_word(option->catalogs, catalog))
			ereport(ERROR,
					errcode(ERRCODE_FDW_INVALID_OPTION_NAME),
					errmsg("option \"%s\" is for servers with catalog %s, not \"%s\"",
						   option->name, options_quote_words(option->catalogs, " or "),
						   catalog));
	}
}

/* ---- user mappings ---- */

static bool
has_user_mapping(Oid server_oid, Oid role)
{
	return SearchSysCacheExists2(USERMAPPINGUSERSERVER, ObjectIdGetDatum(role),
								 ObjectIdGetDatum(server_oid));
}

bool
connection_vends(List *options)
{
	return options_find(options, "vend_role_arn") != NULL;
}

/* Returns the options of the user mapping that applies to a role, if any. */
static List *
mapping_options(Oid server_oid, Oid role)
{
	const ForeignServer *server;

	if (has_user_mapping(server_oid, role) || has_user_mapping(server_oid, InvalidOid))
		return GetUserMapping(role, server_oid)->options;

	/* By vending its credentials, the owner has left the access to GRANT. */
	server = GetForeignServer(server_oid);
	if (connection_vends(server->options) && has_user_mapping(server_oid, server->owner))
		return GetUserMapping(server->owner, server_oid)->options;
	return NIL;
}

const char *
connection_ambient_option(List *options)
{
	for (const ConnectionOption *option = connection_options; option->name != NULL; option++)
	{
		if (option->type == OPTION_AMBIENT &&
			find_enabled(options, MAPPING, option->name) != NULL)
			return option->name;
	}
	return NULL;
}

/* A server's owner chooses where requests go, so it must be trusted too. */
static bool
is_ambient_denied(const ForeignServer *server, List *mapping)
{
	return connection_ambient_option(mapping) != NULL && !superuser_arg(server->owner);
}

void
connection_check_mapping(Oid server_oid, Oid role, const char *catalog)
{
	List	   *mapping = mapping_options(server_oid, role);
	const ForeignServer *server;

	if (mapping == NIL)
		return;
	server = GetForeignServer(server_oid);
	if (is_ambient_denied(server, mapping))
		ereport(ERROR,
				errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				errmsg("cannot use option \"%s\" with server \"%s\"",
					   connection_ambient_option(mapping), server->servername),
				errdetail("The database server's own credentials are used only for foreign servers that a superuser owns."));
	connection_options_check_catalog(mapping, MAPPING, catalog);
	check_sse_key(mapping, "sse_customer_key", server->options, "custom");
}

bool
connection_has_own_credentials(Oid server_oid, Oid role)
{
	return mapping_options(server_oid, role) != NIL &&
		SearchSysCacheExists2(USERMAPPINGUSERSERVER, ObjectIdGetDatum(role),
							  ObjectIdGetDatum(server_oid));
}

/* ---- properties ---- */

Properties *
connection_properties(Oid server_oid, Oid role)
{
	const ForeignServer *server = GetForeignServer(server_oid);
	List	   *mapping = mapping_options(server_oid, role);
	Properties *properties = server_properties(server->options);

	/* The owner may control what the catalog sends for its warehouse. */
	if (properties_get(properties, "uri") != NULL && !may_use_any_endpoint(server->owner))
		properties_set(properties, "rest.vended-endpoints-enabled", "false");
	if (!is_ambient_denied(server, mapping))
		add_options(properties, mapping, MAPPING);
	return properties;
}

/* Is it the option's property, one that has this as a prefix, or its name with other separators? */
static bool
is_spelling_of(const char *name, const ConnectionOption *option)
{
	size_t		length = strlen(option->key);
	char	   *word = pstrdup(name);

	for (char *c = word; (c = strpbrk(c, ".-")) != NULL;)
		*c = '_';
	return strcmp(word, option->name) == 0 ||
		strcmp(psprintf("client.%s", name), option->key) == 0 ||
		(strncmp(name, option->key, length) == 0 &&
		 (name[length] == '\0' || name[length] == '.' || name[length - 1] == '.'));
}

/* Leading components, such as "s3." or "spark.sql.catalog.lake.", are removed one by one. */
const ConnectionOption *
connection_option_for_property(const char *name, Oid catalog)
{
	static const KeyValue synonyms[] = {
		{"s3.force-virtual-addressing", "path_style"}, {"s3.proxy-uri", "proxy"},
		{"s3.request-timeout", "stall_timeout"}, {"gcs.requester-pays", "gcs_user_project"},
		{"adls.auth.shared-key.account.name", "azure_account"},
		{"adls.auth.shared-key.account.key", "azure_account_key"},
		{"adls.account-host", "azure_endpoint"}, {"ssl.cabundle", "ca_file"}
	};
	const ConnectionOption *found = NULL;

	for (int i = 0; i < lengthof(synonyms); i++)
	{
		if (strcmp(name, synonyms[i].key) == 0)
			name = synonyms[i].value;
	}
	for (const ConnectionOption *option = connection_options; option->name != NULL; option++)
	{
		if (is_spelling_of(name, option) && (found == NULL || option->object == catalog))
			found = option;
	}
	if (found != NULL || strchr(name, '.') == NULL || strlen(name) >= NAMEDATALEN)
		return found;
	return connection_option_for_property(strchr(name, '.') + 1, catalog);
}
