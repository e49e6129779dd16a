/*
 * The destination of a COPY TO: files, or the client.
 */
#include "postgres.h"

/* See copy_to.c. */
#undef ENABLE_GSS
#include "libpq/libpq.h"

#include "catalog/pg_authid.h"
#include "commands/progress.h"
#include "common/pg_prng.h"
#include "libpq/pqformat.h"
#include "miscadmin.h"
#include "tcop/tcopprot.h"
#include "utils/acl.h"
#include "utils/backend_progress.h"
#include "utils/memutils.h"

#include "base/text.h"
#include "catalogs/file_versions.h"
#include "io/file.h"
#include "io/uncommitted_files.h"
#include "pg/config/option_value.h"
#include "pg/copy/copy_output.h"
#include "pg/csv_json/text_file.h"
#include "pg/functions/parquet/loose_files.h"
#include "pg/util/runtime_pg.h"
#include "plain_files/committed_files.h"
#include "table/metadata_name.h"
#include "table/table_root.h"

#define PIECE_BYTES (64 * 1024)

[[noreturn]] static void
throw_exists(const char *location)
{
	ereport(ERROR,
			errcode(ERRCODE_DUPLICATE_FILE),
			errmsg("file \"%s\" already exists", name_from_lake(location)));
}

static void
check_absent(const CopyTarget *target, const char *location)
{
	LakeFileStatus status;

	if (lake_file_find_status(target->store, lake_current_arena(), location, &status))
		throw_exists(location);
}

/* Some S3-compatible services ignore conditions.  Test that on a hidden file. */
static void
check_conditional_put(const CopyTarget *target, const char *neighbor)
{
	LakeArena  *arena = lake_current_arena();
	ObjectStore *store = target->store;
	const char *name = psprintf(".lakefdw-probe-" UINT64_FORMAT,
								pg_prng_uint64(&pg_global_prng_state));
	const char *location = location_join(arena, location_parent(arena, neighbor), name);
	LakeBytes	bytes = text_as_bytes(name);
	OutputFile *output = lake_output_create(store, location);

	lake_output_write(output, bytes.data, bytes.len);
	lake_output_finish(output);
	uncommitted_sync(store, store->uncommitted);
	lake_store_check_conditional_put(store, arena, location, bytes);
	uncommitted_discard_since(store->uncommitted, 0);
}

/* Throws DENIED for a location that is not allowed. */
static bool
is_directory(ObjectStore *store, const char *location)
{
	LakeArena  *arena = lake_current_arena();
	const char *path = lake_store_new_path(store, arena, location);
	LakeListEntry *entries;
	size_t		count;

	return location_name(location)[0] == '\0' ||
		lake_store_list_path(store, arena, path, &entries, &count);
}

/*
 * Such a file would make a directory look like a table.  That could hide the files in it, or stop
 * the cleanup of the tables below it.
 */
static bool
is_metadata_path(const char *path)
{
	const char *components = psprintf("%s/", path);

	for (int i = 0; i < OTHER_FORMATS; i++)
	{
		if (strstr(components, psprintf("/%s/", other_formats[i].mark)) != NULL)
			return true;
	}
	return strstr(components, "/" SINK_LOG "/") != NULL || has_metadata_name(location_name(path)) ||
		strcmp(location_name(path), VERSION_HINT_NAME) == 0;
}

/*
 * Rejects a file that the user may not write, that could not be read back by
 * the same name, or that could be taken for part of a lake table.
 */
static void
check_location(const CopyTarget *target, const char *location)
{
	LakeArena  *arena = lake_current_arena();
	ObjectStore *store = target->store;
	MatchedFile file = {.location = location};

	if (lake_store_maps_to_local(store, arena, location) &&
		!has_privs_of_role(GetUserId(), ROLE_PG_WRITE_SERVER_FILES))
		ereport(ERROR,
				errcode(ERRCODE_INSUFFICIENT_PRIVILEGE),
				errmsg("permission denied to export to a local file"),
				errdetail("Only roles with privileges of the \"%s\" role may export to a local file.",
						  "pg_write_server_files"));
	if (is_directory(store, location))
		ereport(ERROR,
				errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				errmsg("COPY TO must name a file, not a directory"));
	if (strcmp(file_pattern_root(arena, location), location) != 0)
		ereport(ERROR,
				errcode(ERRCODE_INVALID_PARAMETER_VALUE),
				errmsg("COPY TO must name a file, not a pattern"),
				errdetail("The characters *, ?, [ and \\ have a special meaning when files are read."));
	loose_files_check_unowned(&target->server, store, (FileList) {1, &file});
	if (is_metadata_path(lake_store_canonical(store, arena, location)))
		ereport(ERROR,
				errcode(ERRCODE_OBJECT_NOT_IN_PREREQUISITE_STATE),
				errmsg("file name \"%s\" is reserved for the metadata of lake tables",
					   name_from_lake(location)));
	check_absent(target, location);
}

/* Readers of the directory would mix the rows of two exports. */
static void
check_directory(const CopyTarget *target)
{
	LakeArena  *arena = lake_current_arena();

	check_location(target, location_join(arena, target->location, "part"));
	if (committed_files_list(arena, target->store, target->location, true, NULL).count > 0)
		ereport(ERROR,
				errcode(ERRCODE_DUPLICATE_FILE),
				errmsg("directory \"%s\" already contains files",
		name_from_lake(target->location)));
}

static void
put_message(const CopyOutput *output, char type, const char *data, size_t size)
{
	const PQcommMethods *connection = output->connection;

	(void) connection->putmessage(type, data, size);
}

/* Clients expect a message for each row of text, and hold a whole message in memory. */
static void
send_to_client(OutputFile *file, const void *data, size_t size)
{
	const CopyOutput *output = (CopyOutput *) file;
	size_t		piece = output->target->format == COPY_FILE_PARQUET ? PIECE_BYTES : size;

	for (size_t done = 0; done < size; done += piece)
		put_message(output, 'd', (const char *) data + done,
											  Min(size - done, piece));
}

CopyOutput *
copy_output_create(const CopyTarget *target)
{
	static const ObjectStoreOps client_ops = {.write = send_to_client};
	static ObjectStore client_store;
	static StoreBackend client_backend = {.ops = &client_ops, .store = &client_store};
	MemoryContext context = AllocSetContextCreate(CurrentMemoryContext, "lake export",
												  ALLOCSET_DEFAULT_SIZES);
	CopyOutput *output = MemoryContextAlloc(context, sizeof *output);

	*output = (CopyOutput) {{&client_backend, "STDOUT"}, PqCommMethods, target, context};
	if (target->location != NULL)
	{
		if (copy_target_is_split(target))
			check_directory(target);
		else
			check_location(target, target->location);
		target->store->durable = enableFsync;
		target->store->uncommitted = uncommitted_create(lake_arena_of(context));
	}
	else if (whereToSendOutput != DestRemote)
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("cannot COPY to STDOUT without a client connection"));
	output->file_context = AllocSetContextCreate(context, "lake export file",
												 ALLOCSET_DEFAULT_SIZES);
	return output;
}

void
copy_output_begin(CopyOutput *output, const char *location)
{
	const CopyTarget *target = output->target;
	MemoryContext context = output->file_context;

	MemoryContextReset(context);
	if (target->format != COPY_FILE_PARQUET && target->codec != CODEC_NONE)
	{
		output->stream = codec_stream_encoder(lake_arena_of(context), target->codec);
		output->compressed = MemoryContextAlloc(context, PIECE_BYTES);
	}
	pgstat_progress_update_param(PROGRESS_COPY_TYPE,
								 target->location == NULL ?
								 PROGRESS_COPY_TYPE_PIPE : PROGRESS_COPY_TYPE_FILE);
	if (target->location == NULL)
	{
		bool		is_binary = output->stream != NULL || target->format == COPY_FILE_PARQUET ||
			target->format == COPY_FILE_BINARY;

		/* CopyOutResponse: the format, one column, and that column's format */
		const char	response[] = {is_binary, 0, 1, 0, is_binary};

		put_message(output, 'H', response, sizeof response);
		output->file = &output->client;
		return;
	}
	if (copy_target_is_split(target))
		check_location(target, location);
	if (output->file == NULL && lake_store_is_remote(target->store, lake_current_arena(), location))
		check_conditional_put(target, location);
	output->file = lake_output_create(target->store, location);
	output->file->is_exclusive = true;
}

static void
write_compressed(CopyOutput *output, LakeBytes input, bool is_last)
{
	size_t		size;

	while ((is_last || input.len > 0) &&
		   (size = codec_stream_run(output->stream, &input, is_last, output->compressed,
									PIECE_BYTES)) > 0)
		lake_output_write(output->file, output->compressed, size);
}

void
copy_output_write(CopyOutput *output, const void *data, size_t size)
{
	if (output->stream != NULL)
		write_compressed(output, (LakeBytes) {data, size}, false);
	else
		lake_output_write(output->file, data, size);
}

/* Would our reader take this line for a spreadsheet's unused row? */
static bool
looks_unused(const CopyTarget *target, const char *line, size_t size)
{
	const char *delimiter;

	if (target->format != COPY_FILE_CSV || target->location == NULL || size < 2 ||
		memcmp(line, line + 1, size - 2) != 0)
		return false;
	delimiter = options_find_local(target->options, "delimiter");
	return line[0] == (delimiter != NULL ? delimiter[0] : ',') &&
		!text_file_keeps_unused_rows(target->options);
}

void
copy_output_write_row(CopyOutput *output, const char *data, size_t size)
{
	if (looks_unused(output->target, data, size))
		copy_output_write(output, "\n", 1);
	copy_output_write(output, data, size);
}

void
copy_output_end(CopyOutput *output)
{
	const CopyTarget *target = output->target;

	if (output->stream != NULL)
		write_compressed(output, text_as_bytes(""), true);
	if (target->location == NULL)
		return;

	/* A service might ignore the condition only for multipart uploads. */
	check_absent(target, output->file->location);
	lake_output_finish(output->file);
	if (output->file->is_preempted)
		throw_exists(output->file->location);
}

void
copy_output_finish(CopyOutput *output)
{
	const CopyTarget *target = output->target;

	if (target->location == NULL)
		pq_putemptymessage('c');
	else
		uncommitted_sync(target->store, target->store->uncommitted);
}

void
copy_output_discard(CopyOutput *output)
{
	if (output->target->location != NULL)
		uncommitted_discard_since(output->target->store->uncommitted, 0);
}
