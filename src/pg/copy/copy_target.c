/*
 * Deciding which COPY commands lakefdw runs, and on which file, in which format.
 */
#include "postgres.h"

#include "commands/defrem.h"
#include "commands/extension.h"
#include "common/string.h"
#include "miscadmin.h"
#include "utils/acl.h"
#include "utils/builtins.h"
#include "utils/varlena.h"

#include "base/text.h"
#include "pg/catalog/registry.h"
#include "pg/config/guc.h"
#include "pg/config/option_value.h"
#include "pg/copy/copy_target.h"
#include "pg/csv_json/text_file.h"
#include "pg/csv_json/text_spelling.h"
#include "pg/functions/load/new_table.h"
#include "pg/functions/manage/catalog_functions.h"
#include "pg/relation/relation.h"
#include "pg/util/compat.h"
#include "pg/util/compat_copy.h"
#include "pg/util/lake_objects.h"
#include "pg/util/runtime_pg.h"
#include "plain_files/file_stream.h"

const char *
copy_target_format_name(CopyFileFormat format)
{
	static const char *const names[] = {"text", "csv", "binary", "json", "parquet", "unknown"};

	return names[format];
}

CopyFileType
copy_target_file_type(const char *location)
{
	char	   *name = pstrdup(text_to_lower(lake_current_arena(), location));
	CopyFileType type = {COPY_FILE_UNKNOWN, file_stream_codec(location)};

	if (type.codec != CODEC_NONE)
		*strrchr(name, '.') = '\0';
	type.has_tabs = pg_str_endswith(name, ".tsv");
	if (type.has_tabs || pg_str_endswith(name, ".csv"))
		type.format = COPY_FILE_CSV;
	else if (pg_str_endswith(name, ".json") || pg_str_endswith(name, ".jsonl") ||
			 pg_str_endswith(name, ".ndjson"))
		type.format = COPY_FILE_JSON;
	else if (pg_str_endswith(name, ".parquet"))
		type.format = COPY_FILE_PARQUET;
	return type;
}

/* Servers of other roles are not examined, so that errors disclose nothing about their files. */
bool
copy_target_is_allowed(Oid server_oid, const char *location)
{
	LakeArena  *arena = lake_current_arena();
	ForeignServer *candidate = GetForeignServerExtended(server_oid, FSV_MISSING_OK);
	LakeServerOptions server;
	ObjectStore *store;

	if (candidate == NULL || !has_privs_of_role(GetUserId(), candidate->owner))
		return false;
	options_get_server(server_oid, &server);
	store = lake_store_create(&server, NULL);
	return lake_store_allows(store, arena, lake_store_canonical(store, arena, location));
}

/*
 * Chooses the server for a command that names none.  Only trusted servers
 * count, because another role could otherwise divert the data to an endpoint
 * of its own by creating a server.
 */
static Oid
find_server(const char *location)
{
	const ForeignServer *preferred = GetForeignServerByName(lake_default_server, true);
	Oid			found = InvalidOid;

	if (preferred != NULL && is_lake_server(preferred->serverid) &&
		setting_is_trusted("lakefdw.default_server", preferred) &&
		copy_target_is_allowed(preferred->serverid, location))
		return preferred->serverid;
	foreach_oid(oid, trusted_servers())
	{
		if (!copy_target_is_allowed(oid, location))
			continue;
		if (OidIsValid(found))
			ereport(ERROR,
					errcode(ERRCODE_INVALID_PARAMETER_VALUE),
					errmsg("servers \"%s\" and \"%s\" both allow location \"%s\"",
						   GetForeignServer(found)->servername,
						   GetForeignServer(oid)->servername, name_from_lake(location)),
					errhint("Choose one with the option \"server\"."));
		found = oid;
	}
	if (!OidIsValid(found))
		ereport(ERROR,
				errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				errmsg("no server of the current user allows location \"%s\"",
					   name_from_lake(location)),
				errdetail("Access to files requires the privileges of the server's owner.  A server is chosen implicitly only if its owner also has those of the current user."),
				errhint("Add the directory to the option allowed_locations of your server, or name another with the option \"server\" or lakefdw.default_server."));
	return found;
}

ObjectStore *
copy_target_server(const char *location, const char *name, LakeServerOptions *server)
{
	LakePathRules rules = {0};

	/* This rejects a relative location. */
	path_rules_allow(lake_current_arena(), &rules, location);
	options_get_server(name != NULL ? get_own_server(name)->serverid : find_server(location),
					   server);
	return lake_server_store(server->oid, GetUserId());
}

static bool
is_url(const char *name)
{
	const char *end = name;

	while (isalnum((unsigned char) *end))
		end++;
	return end > name && strncmp(end, "://", 3) == 0;
}

/*
 * Does the command need lakefdw?  All others are left to PostgreSQL, so that
 * loading the library does not change their behavior.
 */
static bool
is_ours(const CopyStmt *statement)
{
	bool		server_has_json = COMPAT_COPY_WRITES_JSON && !statement->is_from;

	foreach_node(DefElem, option, statement->options)
	{
		const char *format = strcmp(option->defname, "format") == 0 ? defGetString(option) : "";

		if (options_is_word("server|compression|partition_by|file_size_bytes|" LINE_OPTIONS "|"
							SPELLING_OPTIONS, option->defname) ||
			strcmp(format, "parquet") == 0 || (strcmp(format, "json") == 0 && !server_has_json))
			return true;
	}
	return statement->filename != NULL && !statement->is_program && is_url(statement->filename);
}

/* Removes an option from the target's list, and returns it, or NULL. */
static DefElem *
remove_option(CopyTarget *target, const char *name)
{
	DefElem    *option = NULL;
	ListCell   *cell;

	foreach(cell, target->options)
	{
		if (strcmp(lfirst_node(DefElem, cell)->defname, name) != 0)
			continue;
		if (option != NULL)
			errorConflictingDefElem(lfirst(cell), NULL);
		option = lfirst(cell);
		target->options = foreach_delete_current(target->options, cell);
	}
	return option;
}

/* Likewise, but returns its value. */
static const char *
take_option(CopyTarget *target, const char *name)
{
	DefElem    *option = remove_option(target, name);

	return option != NULL ? defGetString(option) : NULL;
}

/*
 * Takes the format from the option, or else from the file's name.  Only
 * PostgreSQL's own formats remain in the options, because it would reject
 * ours.
 */
static void
choose_format(CopyTarget *target, CopyFileType type)
{
	const char *name = take_option(target, "format");

	target->format = name == NULL ? type.format : COPY_FILE_TEXT;
	while (name != NULL && target->format < COPY_FILE_UNKNOWN &&
		   strcmp(name, copy_target_format_name(target->format)) != 0)
		target->format++;
	if (target->format == COPY_FILE_UNKNOWN)
		ereport(ERROR,
				errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				name != NULL ? errmsg("COPY format \"%s\" not recognized", name) :
				errmsg("could not determine the format of \"%s\" from its name",
					   name_from_lake(target->location)),
				errhint("Specify FORMAT parquet, csv, 'json', text or binary."));
	if (target->format <= COPY_FILE_BINARY)
		options_set_default(&target->options, "format", copy_target_format_name(target->format));
	if (target->format == COPY_FILE_CSV && type.has_tabs)
		options_set_default(&target->options, "delimiter", "\t");
}

static void
choose_codec(CopyTarget *target, CopyFileType type)
{
	const char *name = take_option(target, "compression");
	bool		is_parquet = target->format == COPY_FILE_PARQUET;

	target->has_compression = name != NULL;
	if (name == NULL)
		target->codec = is_parquet && type.codec == CODEC_NONE ? CODEC_ZSTD : type.codec;
	else if (pg_strcasecmp(name, "gzip") == 0)
		target->codec = CODEC_GZIP;
	else if (pg_strcasecmp(name, "zstd") == 0)
		target->codec = CODEC_ZSTD;
	else if (pg_strcasecmp(name, "snappy") == 0 && is_parquet)
		target->codec = CODEC_SNAPPY;
	else if (pg_strcasecmp(name, "none") != 0)
		ereport(ERROR,
				errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				errmsg("COPY compression \"%s\" not recognized", name),
				errhint("Valid values are none, gzip and zstd, and for Parquet also snappy."));
}

/* Accepts (a, b) like FORCE_QUOTE, and 'a, b' like the parameter of CREATE TABLE. */
static List *
column_list(DefElem *option)
{
	List	   *names;
	List	   *columns = NIL;

	if (option->arg != NULL && IsA(option->arg, List))
		return (List *) option->arg;
	if (!SplitIdentifierString(pstrdup(defGetString(option)), ',', &names) || names == NIL)
		ereport(ERROR,
				errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				errmsg("argument to option \"%s\" must be a list of column names",
					   option->defname));
	foreach_ptr(char, name, names)
		columns = lappend(columns, makeString(name));
	return columns;
}

static void
choose_split(CopyTarget *target, bool is_from)
{
	DefElem    *columns = remove_option(target, "partition_by");
	const char *size = take_option(target, "file_size_bytes");

	if (columns != NULL)
		target->partition_by = column_list(columns);
	if (size != NULL)
		target->file_size = DatumGetInt64(DirectFunctionCall1(pg_size_bytes,
															  CStringGetTextDatum(size)));
	if (size != NULL && target->file_size <= 0)
		ereport(ERROR,
				errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				errmsg("option \"%s\" must be greater than zero", "file_size_bytes"));
	if (copy_target_is_split(target) &&
		(is_from || target->location == NULL || target->format == COPY_FILE_TEXT ||
		 target->format == COPY_FILE_BINARY))
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("PARTITION_BY and FILE_SIZE_BYTES require COPY TO a directory, in Parquet, CSV or JSON format"));
}

CopyTarget *
copy_target_parse(const CopyStmt *statement)
{
	CopyFileType type = {COPY_FILE_TEXT};
	CopyTarget *target;
	const char *server;

	if (!is_ours(statement) || !OidIsValid(get_extension_oid("lakefdw", true)))
		return NULL;
	if (statement->is_program)
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("COPY with PROGRAM does not support Parquet, JSON, or the options of lakefdw"));
	target = palloc0(sizeof *target);
	target->options = list_copy(statement->options);
	if (statement->filename != NULL)
	{
		target->location = name_to_lake(statement->filename);
		type = copy_target_file_type(target->location);
	}
	choose_format(target, type);
	choose_codec(target, type);
	choose_split(target, statement->is_from);
	server = take_option(target, "server");
	if (target->location != NULL)
		target->store = copy_target_server(target->location, server, &target->server);
	else if (server != NULL)
		ereport(ERROR,
				errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				errmsg("COPY option \"server\" cannot be used with STDIN or STDOUT"));
	return target;
}
