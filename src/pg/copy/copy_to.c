/*
 * COPY TO with a URL, or with a format or codec that PostgreSQL lacks.
 *
 * For PostgreSQL's own formats, we run its COPY TO STDOUT and divert the protocol messages, as
 * parallel workers do with theirs.  The callback of BeginCopyTo() is missing in version 15, and
 * would bypass the checks of privileges and row security in DoCopy().
 */
#include "postgres.h"

/* libpq.h would need the headers of Kerberos for struct Port, which we do not use. */
#undef ENABLE_GSS
#include "libpq/libpq.h"

#include "access/table.h"
#include "catalog/namespace.h"
#include "catalog/pg_authid.h"
#include "commands/copy.h"
#include "commands/progress.h"
#include "common/pg_prng.h"
#include "funcapi.h"
#include "libpq/pqformat.h"
#include "mb/pg_wchar.h"
#include "miscadmin.h"
#include "tcop/tcopprot.h"
#include "utils/acl.h"
#include "utils/backend_progress.h"
#include "utils/builtins.h"
#include "utils/lsyscache.h"
#include "utils/memutils.h"
#include "utils/rel.h"
#include "utils/snapmgr.h"

#include "base/text.h"
#include "catalogs/file_versions.h"
#include "codec/codec_stream.h"
#include "io/file.h"
#include "io/uncommitted_files.h"
#include "pg/copy/copy_target.h"
#include "pg/copy/copy_to.h"
#include "pg/copy/export_parquet.h"
#include "pg/datum/result_type.h"
#include "pg/functions/parquet/loose_files.h"
#include "pg/util/compat.h"
#include "pg/util/runtime_pg.h"
#include "pg/util/sql_text.h"
#include "table/metadata_name.h"
#include "table/table_root.h"

/* ---- the destination: a file or the client ---- */

/*
 * A file appears only when it is complete.  As with PostgreSQL's COPY, a
 * rollback does not remove it.
 */

typedef struct CopyOutput
{
	OutputFile	client;			/* stands for STDOUT; must be first */
	const PQcommMethods *connection;
	const CopyTarget *target;
	MemoryContext context;		/* owns everything */
	OutputFile *file;			/* set by copy_output_begin() */
	CodecStream *stream;		/* NULL unless the whole file is compressed */
	char	   *compressed;
} CopyOutput;

#define PIECE_BYTES (64 * 1024)

static _Noreturn void
throw_exists(const CopyTarget *target)
{
	ereport(ERROR,
			errcode(ERRCODE_DUPLICATE_FILE),
			errmsg("file \"%s\" already exists", name_from_lake(target->location)));
}

static void
check_absent(const CopyTarget *target)
{
	LakeFileStatus status;

	if (lake_file_find_status(target->store, lake_current_arena(), target->location, &status))
		throw_exists(target);
}

/* Some S3-compatible services ignore conditions.  Test that on a hidden file. */
static void
check_conditional_put(const CopyTarget *target)
{
	LakeArena  *arena = lake_current_arena();
	ObjectStore *store = target->store;
	const char *name = psprintf(".lakefdw-probe-" UINT64_FORMAT,
								pg_prng_uint64(&pg_global_prng_state));
	const char *location = location_join(arena, location_parent(arena, target->location), name);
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
check_location(const CopyTarget *target)
{
	LakeArena  *arena = lake_current_arena();
	ObjectStore *store = target->store;
	const char *location = target->location;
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
	check_absent(target);
}

/* Clients expect a message for each row of text, and hold a whole message in memory. */
static void
send_to_client(OutputFile *file, const void *data, size_t size)
{
	const CopyOutput *output = (CopyOutput *) file;
	size_t		piece = output->target->format == COPY_FILE_PARQUET ? PIECE_BYTES : size;

	for (size_t done = 0; done < size; done += piece)
		(void) output->connection->putmessage('d', (const char *) data + done,
											  Min(size - done, piece));
}

/*
 * Checks the target's location, and returns its output, in a new child of the
 * current memory context.  Raises 42501 for a missing privilege, 58P02 if the
 * file exists, and 55000 if it could affect a table.
 */
static CopyOutput *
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
		check_location(target);
		target->store->durable = enableFsync;
		target->store->uncommitted = uncommitted_create(lake_arena_of(context));
	}
	else if (whereToSendOutput != DestRemote)
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("cannot COPY to STDOUT without a client connection"));
	if (target->format != COPY_FILE_PARQUET && target->codec != CODEC_NONE)
	{
		output->stream = codec_stream_encoder(lake_arena_of(context), target->codec);
		output->compressed = MemoryContextAlloc(context, PIECE_BYTES);
	}
	return output;
}

/* Starts the file or the COPY protocol.  Call this once the progress report has begun. */
static void
copy_output_begin(CopyOutput *output)
{
	const CopyTarget *target = output->target;

	pgstat_progress_update_param(PROGRESS_COPY_TYPE,
								 target->location == NULL ?
								 PROGRESS_COPY_TYPE_PIPE : PROGRESS_COPY_TYPE_FILE);
	if (target->location == NULL)
	{
		bool		is_binary = output->stream != NULL || target->format == COPY_FILE_PARQUET ||
			target->format == COPY_FILE_BINARY;

		/* CopyOutResponse: the format, one column, and that column's format */
		const char	response[] = {is_binary, 0, 1, 0, is_binary};

		(void) output->connection->putmessage('H', response, sizeof response);
		output->file = &output->client;
		return;
	}
	if (lake_store_is_remote(target->store, lake_current_arena(), target->location))
		check_conditional_put(target);
	output->file = lake_output_create(target->store, target->location);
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

static void
copy_output_write(CopyOutput *output, const void *data, size_t size)
{
	if (output->stream != NULL)
		write_compressed(output, (LakeBytes) {data, size}, false);
	else
		lake_output_write(output->file, data, size);
}

/* Makes the file visible and durable.  Raises 58P02 if another has taken its name. */
static void
copy_output_finish(CopyOutput *output)
{
	const CopyTarget *target = output->target;

	if (output->stream != NULL)
		write_compressed(output, text_as_bytes(""), true);
	if (target->location == NULL)
	{
		pq_putemptymessage('c');
		return;
	}

	/* A service might ignore the condition only for multipart uploads. */
	check_absent(target);
	lake_output_finish(output->file);
	if (output->file->is_preempted)
		throw_exists(target);
	uncommitted_sync(target->store, target->store->uncommitted);
}

/* Removes what has been written, after an error.  Never throws. */
static void
copy_output_discard(CopyOutput *output)
{
	if (output->target->location != NULL)
		uncommitted_discard_since(output->target->store->uncommitted, 0);
}

/* ---- the query ---- */

typedef struct ExportRun
{
	DestReceiver receiver;
	CopyOutput *output;
	bool		has_client;
	ExportRequest request;
	Export	   *parquet;		/* NULL for JSON */
	MemoryContext row_context;
	uint64		rows;
} ExportRun;

ExportRequest *copy_to_request = NULL;

/* The innermost export that diverts messages, and where all other messages go */
static const ExportRun *diverting = NULL;
static const PQcommMethods *connection;

void
copy_to_use_query(CopyStmt *statement)
{
	Relation	rel = table_openrv(statement->relation, AccessShareLock);
	SelectStmt *select = makeNode(SelectStmt);
	RangeVar   *from = copyObject(statement->relation);
	ListCell   *cell;

	from->inh = rel->rd_rel->relkind == RELKIND_PARTITIONED_TABLE;
	select->fromClause = list_make1(from);
	foreach(cell, CopyGetAttnums(RelationGetDescr(rel), rel, statement->attlist))
	{
		ColumnRef  *column = makeNode(ColumnRef);
		ResTarget  *target = makeNode(ResTarget);

		column->fields = list_make1(makeString(get_attname(RelationGetRelid(rel), lfirst_int(cell),
														   false)));
		column->location = target->location = -1;
		target->val = (Node *) column;
		select->targetList = lappend(select->targetList, target);
	}
	table_close(rel, NoLock);
	statement->query = (Node *) select;
	statement->relation = NULL;
	statement->attlist = NIL;
}

/* ---- text, CSV and binary ---- */

/* Takes CopyOutResponse, CopyData and CopyDone, and passes on notices. */
static int
divert_message(char type, const char *data, size_t size)
{
	if (type == 'H')
		copy_output_begin(diverting->output);
	else if (type == 'd')
		copy_output_write(diverting->output, data, size);
	else if (type != 'c' && diverting->has_client)
		return connection->putmessage(type, data, size);
	return 0;
}

static int
divert_flush(void)
{
	return diverting->has_client ? connection->flush() : 0;
}

/*
 * Runs PostgreSQL's COPY TO STDOUT into our output.  whereToSendOutput must be
 * DestRemote even without a client, or COPY would write to the process's
 * standard output.  Calls can nest, because the query may run another COPY.
 */
static void
run_diverted(ExportRun *run, const UtilityCall *call, CopyStmt *statement)
{
	static PQcommMethods methods;
	const ExportRun *outer = diverting;
	CommandDest destination = whereToSendOutput;
	ParseState *pstate = make_parsestate(NULL);

	pstate->p_sourcetext = call->source;
	pstate->p_queryEnv = call->environment;
	statement->filename = NULL;
	statement->options = run->output->target->options;
	run->has_client = outer != NULL ? outer->has_client : destination == DestRemote;
	if (outer == NULL)
		connection = PqCommMethods;
	methods = *connection;
	methods.putmessage = divert_message;
	methods.flush = divert_flush;
	PG_TRY();
	{
		diverting = run;
		PqCommMethods = &methods;
		whereToSendOutput = DestRemote;
		DoCopy(pstate, statement, call->statement->stmt_location, call->statement->stmt_len,
			   &run->rows);
	}
	PG_FINALLY();
	{
		diverting = outer;
		PqCommMethods = run->output->connection;
		whereToSendOutput = destination;
	}
	PG_END_TRY();
}

/* ---- JSON and Parquet ---- */

static void
write_json(ExportRun *run, TupleTableSlot *slot)
{
	MemoryContext caller = MemoryContextSwitchTo(run->row_context);
	HeapTuple	row = heap_form_tuple(run->request.desc, slot->tts_values, slot->tts_isnull);
	char	   *line = TextDatumGetCString(DirectFunctionCall1(row_to_json,
															   HeapTupleGetDatum(row)));
	size_t		length;

	/* A json value can have line breaks, but only between its tokens. */
	for (char *at = line; (at = strpbrk(at, "\r\n")) != NULL;)
		*at = ' ';
	line = pg_server_to_any(line, strlen(line), PG_UTF8);
	length = strlen(line);
	line[length] = '\n';
	MemoryContextSwitchTo(caller);
	copy_output_write(run->output, line, length + 1);
	MemoryContextReset(run->row_context);
}

/*
 * Writes one tuple of the plan.  If the planner has accepted the export
 * request, the tuple holds many rows that are already encoded.
 */
static bool
receive_row(TupleTableSlot *slot, DestReceiver *self)
{
	ExportRun  *run = (ExportRun *) self;
	int64		rows = 1;

	slot_getallattrs(slot);
	if (run->parquet == NULL)
		write_json(run, slot);
	else if (!run->request.is_accepted)
		export_parquet_row(run->parquet, slot);
	else
		rows =
			parquet_writer_add_packed(plain_writer_parquet(run->parquet->writer),
									  (uint8 *) VARDATA_ANY(DatumGetPointer(slot->tts_values[0])));
	run->rows += rows;
	pgstat_progress_update_param(PROGRESS_COPY_TUPLES_PROCESSED, run->rows);
	pgstat_progress_update_param(PROGRESS_COPY_BYTES_PROCESSED, run->output->file->size);
	return true;
}

/* Returns the rewritten query, with the restrictions of BeginCopyTo(). */
static Query *
analyze_query(const UtilityCall *call, Node *statement)
{
	RawStmt		raw = {
		T_RawStmt, statement, call->statement->stmt_location, call->statement->stmt_len
	};
	List	   *queries = sql_text_rewrite(&(SqlText) {call->source}, &raw);
	Query	   *query;

	if (list_length(queries) != 1)
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("rules that add or remove statements are not supported for COPY"));
	query = linitial(queries);
	if (query->commandType != CMD_SELECT && query->returningList == NIL)
		ereport(ERROR,
				errcode(ERRCODE_FEATURE_NOT_SUPPORTED),
				errmsg("COPY query must be a SELECT without INTO, or have a RETURNING clause"));
	return query;
}

/* Readers match columns by name, and would lose one of them. */
static void
check_unique_names(TupleDesc desc)
{
	for (int i = 0; i < desc->natts; i++)
	{
		const char *name = NameStr(TupleDescAttr(desc, i)->attname);

		for (int j = 0; j < i; j++)
		{
			if (strcmp(name, NameStr(TupleDescAttr(desc, j)->attname)) == 0)
				ereport(ERROR,
						errcode(ERRCODE_DUPLICATE_COLUMN),
						errmsg("column \"%s\" specified more than once", name));
		}
	}
}

/*
 * Exports a query as Parquet or JSON.  For Parquet, the planner sees our
 * request, so that it can move the encoding into the plan and its workers.
 */
static void
run_query(ExportRun *run, const UtilityCall *call, Query *query, Oid relid)
{
	CopyOutput *output = run->output;
	bool		is_parquet = output->target->format == COPY_FILE_PARQUET;
	PlannedStmt *plan;
	QueryDesc  *execution;

	run->receiver = *None_Receiver;
	run->receiver.receiveSlot = receive_row;
	run->request = (ExportRequest) {query, BlessTupleDesc(result_type_describe_exact(query)),
									output->target->codec};
	run->row_context = AllocSetContextCreate(CurrentMemoryContext, "COPY TO",
											 ALLOCSET_DEFAULT_SIZES);
	check_unique_names(run->request.desc);
	copy_to_request = is_parquet ? &run->request : NULL;
	plan = pg_plan_query(query, call->source, CURSOR_OPT_PARALLEL_OK, NULL);
	copy_to_request = NULL;

	PushCopiedSnapshot(GetActiveSnapshot());
	UpdateActiveSnapshotCommandId();
	execution = CreateQueryDesc(plan, call->source, GetActiveSnapshot(), InvalidSnapshot,
								&run->receiver, NULL, NULL, 0);
	ExecutorStart(execution, 0);
	pgstat_progress_start_command(PROGRESS_COMMAND_COPY, relid);
	pgstat_progress_update_param(PROGRESS_COPY_COMMAND, PROGRESS_COPY_COMMAND_TO);
	copy_output_begin(output);
	if (is_parquet)
		run->parquet = export_parquet_begin(output->context, run->request.desc, output->file,
											run->request.codec, 1);
	compat_executor_run(execution);
	ExecutorFinish(execution);
	if (is_parquet)
		export_parquet_finish(run->parquet);
	ExecutorEnd(execution);
	FreeQueryDesc(execution);
	PopActiveSnapshot();
	MemoryContextDelete(run->row_context);
}

/* ---- the command ---- */

/*
 * PostgreSQL's COPY TO reads only plain tables, and our own formats need a
 * plan, so every other case is turned into a query.
 */
static void
export_rows(ExportRun *run, const UtilityCall *call)
{
	const CopyTarget *target = run->output->target;
	CopyStmt   *statement = (CopyStmt *) copyObject(call->statement->utilityStmt);
	Oid			relid = statement->relation == NULL ?
		InvalidOid : RangeVarGetRelid(statement->relation, AccessShareLock, false);
	bool		is_native = target->format <= COPY_FILE_BINARY;

	if (OidIsValid(relid) && (!is_native || get_rel_relkind(relid) != RELKIND_RELATION))
		copy_to_use_query(statement);
	if (is_native)
		run_diverted(run, call, statement);
	else if (target->options == NIL)
		run_query(run, call, analyze_query(call, statement->query), relid);
	else
		ereport(ERROR,
				errcode(ERRCODE_SYNTAX_ERROR),
				errmsg("COPY option \"%s\" cannot be used with format %s",
					   linitial_node(DefElem, target->options)->defname,
					   copy_target_format_name(target->format)));
}

void
copy_to_run(const UtilityCall *call, const CopyTarget *target)
{
	CopyOutput *output = copy_output_create(target);
	ExportRun	run = {.output = output};
	ExportRequest *outer = copy_to_request; /* the planner can call functions */

	PG_TRY();
	{
		export_rows(&run, call);
		copy_output_finish(output);
	}
	PG_CATCH();
	{
		copy_to_request = outer;
		MemoryContextSwitchTo(output->context);
		copy_output_discard(output);
		PG_RE_THROW();
	}
	PG_END_TRY();
	copy_to_request = outer;
	pgstat_progress_end_command();
	MemoryContextDelete(output->context);
	if (call->completion != NULL)
		SetQueryCompletion(call->completion, CMDTAG_COPY, run.rows);
}
