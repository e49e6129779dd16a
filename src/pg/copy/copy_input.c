/*
 * The files that a COPY FROM reads.
 *
 * Parquet cannot be read as a stream.  The client's data is therefore saved in a temporary file,
 * which a minimal object store presents to the usual readers.
 */
#include "postgres.h"

#include <unistd.h>

/* See copy_to.c. */
#undef ENABLE_GSS
#include "commands/progress.h"
#include "libpq/libpq.h"
#include "libpq/pqformat.h"
#include "tcop/tcopprot.h"
#include "utils/wait_event.h"

#include "io/file.h"
#include "pg/copy/copy_input.h"
#include "pg/csv_json/text_file.h"
#include "pg/util/compat_copy.h"
#include "pg/util/runtime_pg.h"
#include "plain_files/committed_files.h"
#include "plain_files/dataset.h"
#include "plain_files/dataset_format.h"
#include "runtime/temp_file.h"

#define CLIENT_LOCATION		"stdin://client/copy.data"
#define TYPICAL_COMPRESSION	4

/* ---- STDIN ---- */

typedef struct ClientData
{
	StoreBackend backend;
	StoreScheme schemes[2];
	LakePathRules rules;
	LakeTempFile *file;
	uint64		size;
} ClientData;

static StoreBackend *
connect_client(LakeArena *arena, const char *root, void *data)
{
	return data;
}

static InputFile *
open_client(StoreBackend *backend, LakeArena *arena, const char *path, int64_t size)
{
	InputFile  *file = lake_alloc(arena, sizeof *file);

	file->size = ((ClientData *) backend)->size;
	return file;
}

static void
read_client(const ReadRange *range)
{
	lake_temp_read(((ClientData *) range->file->backend)->file, range->offset, range->dst,
				   range->len);
}

static bool
stat_client(StoreBackend *backend, LakeArena *arena, const char *path, LakeFileStatus *status)
{
	*status = (LakeFileStatus) {path, ((ClientData *) backend)->size};
	return true;
}

static ListPage
list_client(StoreBackend *backend, LakeArena *arena, const ListRequest *request)
{
	return (ListPage) {0};
}

/* Returns the type of the next message: CopyData, CopyDone, Flush or Sync. */
static int
receive_message(StringInfo message)
{
	int			type;

	CHECK_FOR_INTERRUPTS();
	HOLD_CANCEL_INTERRUPTS();
	pq_startmsgread();
	type = pq_getbyte();
	if (type != EOF && (type == 0 || strchr("dcfHS", type) == NULL))
		ereport(ERROR,
				errcode(ERRCODE_PROTOCOL_VIOLATION),
				errmsg("unexpected message type 0x%02X during COPY from stdin", type));
	if (type == EOF || pq_getmessage(message, PQ_LARGE_MESSAGE_LIMIT) != 0)
		ereport(ERROR,
				errcode(ERRCODE_CONNECTION_FAILURE),
				errmsg("unexpected EOF on client connection with an open transaction"));
	RESUME_CANCEL_INTERRUPTS();
	if (type == 'f')
		ereport(ERROR,
				errcode(ERRCODE_QUERY_CANCELED),
				errmsg("COPY from stdin failed: %s", pq_getmsgstring(message)));
	return type;
}

/* PostgreSQL's manual, "COPY Operations".  psql sends arbitrary bytes only in binary mode. */
static ObjectStore *
receive_client_data(const CopyTarget *target, List *columns)
{
	static const ObjectStoreOps ops = {
		.connect = connect_client, .open = open_client, .read = read_client, .stat = stat_client,
		.list = list_client
	};
	bool		is_binary = target->format == COPY_FILE_PARQUET ||
		target->format == COPY_FILE_BINARY || target->codec != CODEC_NONE;
	ClientData *data = palloc0(sizeof *data);
	CopyFromStateData copy = {.attnumlist = columns};

	if (whereToSendOutput != DestRemote)
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("COPY FROM STDIN with these options requires a client connection"));
	data->file = lake_temp_create(lake_current_arena());
	if (is_binary)
		compat_copy_set_binary(&copy.opts);
	ReceiveCopyBegin(&copy);
	pgstat_progress_update_param(PROGRESS_COPY_TYPE, PROGRESS_COPY_TYPE_PIPE);
	for (int type; (type = receive_message(copy.fe_msgbuf)) != 'c';)
	{
		if (type != 'd')
			continue;
		lake_temp_write(data->file, data->size, copy.fe_msgbuf->data, copy.fe_msgbuf->len);
		data->size += copy.fe_msgbuf->len;
		pgstat_progress_update_param(PROGRESS_COPY_BYTES_TOTAL, data->size);
	}
	data->schemes[0] = (StoreScheme) {"stdin", &ops, data};
	path_rules_allow(lake_current_arena(), &data->rules, CLIENT_LOCATION);
	return object_store_create(lake_current_arena(), &data->rules, data->schemes);
}

/* ---- all files ---- */

/* Reads every footer, so that no column is overlooked. */
static FileList
open_dataset(CopyInput *input, const char *location)
{
	TableHandle handle = {.format = &parquet_format};
	FileList	list = {0};

	/* A load reads its files once, and must not flush the caches. */
	input->store->disk_cache = NULL;
	input->store->cache = NULL;
	if (!dataset_locate(lake_current_arena(), input->store, location, INT_MAX, &handle))
		return list;
	input->dataset = (Dataset *) dataset_open(lake_current_arena(), input->store, &handle);
	list = (FileList) {input->dataset->task_count,
					   palloc_array(MatchedFile, input->dataset->task_count)};
	for (int i = 0; i < list.count; i++)
		list.files[i] = (MatchedFile) {input->dataset->tasks[i].path,
									   input->dataset->tasks[i].size};
	return list;
}

static LakeCodec
file_codec(const CopyInput *input, const char *location)
{
	return input->target->has_compression ? input->target->codec : file_stream_codec(location);
}

/* A listing omits empty files, but an export of no rows can be one. */
static void
require_empty_file(const CopyInput *input, const char *location)
{
	CopyFileFormat format = input->target->format;
	LakeFileStatus status;
	LakeListEntry *entries;
	size_t		count;

	/* The status of a local directory would be an error. */
	if ((lake_store_maps_to_local(input->store, input->arena, location) &&
		 lake_store_list(input->store, input->arena, location, &entries, &count)) ||
		!lake_file_find_status(input->store, input->arena, location, &status) || status.size > 0)
		ereport(ERROR,
				errcode(ERRCODE_UNDEFINED_FILE),
				errmsg("no file matches \"%s\"", name_from_lake(location)),
				strpbrk(location, "?[\\") == NULL ? 0 :
				errhint("Unless a file has exactly that name, ?, [ and \\ make it a pattern."));
	if (format == COPY_FILE_PARQUET || format == COPY_FILE_BINARY ||
		file_codec(input, location) != CODEC_NONE)
		ereport(ERROR,
				errcode(ERRCODE_BAD_COPY_FILE_FORMAT),
				errmsg("file \"%s\" is empty", name_from_lake(location)));
}

CopyInput *
copy_input_open(const CopyTarget *target, List *columns)
{
	const char *location = target->location != NULL ? target->location : CLIENT_LOCATION;
	CopyInput  *input = palloc0(sizeof *input);

	input->target = target;
	input->skipped_lines = text_file_skipped_lines(target->options);
	input->store = target->location != NULL ? target->store : receive_client_data(target, columns);
	input->arena = lake_arena_create(NULL, "lake COPY file");
	input->files = target->format == COPY_FILE_PARQUET ? open_dataset(input, location) :
		committed_files_list(lake_current_arena(), input->store, location,
							 target->has_compression && target->codec != CODEC_NONE, NULL);
	if (input->files.count == 0)
		require_empty_file(input, location);

	/* A load of small files would otherwise spend most of its time waiting for an object store. */
	if (input->dataset == NULL)
		input->window = file_window_create(lake_current_arena(), input->store, location);
	file_window_bypass_cache(input->window);
	for (int i = 0; i < input->files.count; i++)
	{
		const MatchedFile *file = &input->files.files[i];

		file_window_add(input->window, file->location, LAKE_SIZE_UNKNOWN);
		input->total_bytes += file->size;
		input->expanded_bytes += file->size *
			(file_codec(input, file->location) == CODEC_NONE ? 1 : TYPICAL_COMPRESSION);
	}
	return input;
}

CopyInput *
copy_input_of_file(int descriptor, int64 size)
{
	CopyInput  *input = palloc(sizeof *input);

	*input = (CopyInput) {.descriptor = descriptor, .files = {1}, .total_bytes = size,
						  .expanded_bytes = size};
	return input;
}

bool
copy_input_next_file(CopyInput *input)
{
	bool		is_client = input->target != NULL && input->target->location == NULL;
	const MatchedFile *file;
	MemoryContext caller;

	if (list_length(input->names) == input->files.count)
		return false;
	pgstat_progress_update_param(PROGRESS_COPY_TYPE,
								 is_client ? PROGRESS_COPY_TYPE_PIPE : PROGRESS_COPY_TYPE_FILE);
	pgstat_progress_update_param(PROGRESS_COPY_BYTES_TOTAL, input->total_bytes);
	file = input->target == NULL ? NULL : &input->files.files[list_length(input->names)];
	caller = MemoryContextSwitchTo(GetMemoryChunkContext(input));
	input->names = lappend(input->names, file == NULL || is_client ?
						   "" : pstrdup(name_from_lake(file->location)));
	if (file != NULL)
	{
		input->position = input->file_end;
		input->file_end += file->size;
		lake_arena_reset(input->arena);
		if (input->dataset == NULL)
		{
			file_window_advance(input->window, file->location);
			input->stream = text_file_decode(input->arena, input->store, file,
											 file_codec(input, file->location),
											 input->target->options);
			file_stream_skip_lines(input->stream, input->skipped_lines);
			input->position += file_stream_position(input->stream);
		}
	}
	MemoryContextSwitchTo(caller);
	return true;
}

void
copy_input_describe(void *name)
{
	if (*(char *) name != '\0')
		errcontext("file \"%s\"", (char *) name);
}

Size
copy_input_read(CopyInput *input, char *buffer, Size size)
{
	Size		length = 0;

	if (input->target != NULL)
	{
		input->position -= file_stream_position(input->stream);
		length = file_stream_read(input->stream, buffer, size);
		input->position += file_stream_position(input->stream);
		return length;
	}
	pgstat_report_wait_start(PG_WAIT_EXTENSION);
	for (ssize_t part = 1; part > 0 && length < size; length += part)
	{
		if ((part = read(input->descriptor, buffer + length, size - length)) < 0)
			ereport(ERROR,
					errcode_for_file_access(),
					errmsg("could not read from COPY file: %m"));
	}
	pgstat_report_wait_end();
	input->position += length;
	return length;
}
