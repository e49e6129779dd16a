/*
 * COPY FROM a file into a lake table, with parallel workers.
 *
 * The leader reads the files, and queues chunks of lines in shared memory.  Workers load these, and
 * so does the leader whenever the queue is full.  This requires that nothing but parsing and
 * constraints stands between a line and the table.
 */
#include "postgres.h"

#include <fcntl.h>
#include <sys/stat.h>

#include "access/parallel.h"
#include "access/table.h"
#include "access/xact.h"
#include "catalog/pg_authid.h"
#include "commands/defrem.h"
#include "commands/progress.h"
#include "mb/pg_wchar.h"
#include "optimizer/cost.h"
#include "postmaster/bgworker_internals.h"
#include "storage/condition_variable.h"
#include "storage/fd.h"
#include "storage/latch.h"
#include "storage/lwlock.h"
#include "utils/snapmgr.h"

#include "pg/config/option_value.h"
#include "pg/copy/copy_survey.h"
#include "pg/copy/parallel_copy.h"
#include "pg/executor/modify/key_check.h"
#include "pg/executor/modify/modify.h"
#include "pg/executor/modify/shared_insert.h"
#include "pg/pending/pending_layout.h"
#include "pg/pending/spill.h"
#include "pg/pending/statement.h"
#include "pg/relation/replica.h"
#include "pg/testing/injection_point.h"
#include "pg/util/audit.h"
#include "pg/util/compat.h"
#include "pg/util/compat_copy.h"
#include "pg/util/lake_objects.h"
#include "pg/util/runtime_pg.h"

/* Each process should read this many times min_parallel_table_scan_size, in this many chunks. */
#define SHARE_FACTOR		2
#define CHUNKS_PER_SHARE	16
#define MIN_CHUNK_BYTES		256
#define MAX_CHUNK_BYTES		(1 << 20)

/* These keep the workers busy while the leader writes. */
#define QUEUED_CHUNKS		16

#define MAX_PROCESSES		(MAX_PARALLEL_WORKER_LIMIT + 1)
#define NO_CHUNK			PG_UINT64_MAX
#define ERROR_POLL_MS		5

typedef struct QueuedChunk
{
	CopyChunk	chunk;			/* its pointers are not valid */
	char		name[MAXPGPATH];
	FieldMap	map;
} QueuedChunk;

/* Chunks are numbered from 0, in the order of the input. */
typedef struct SharedCopy
{
	Oid			relid;
	CopyFileFormat format;
	Size		chunk_bytes;
	int			capacity;		/* of the queue */
	bool		uses_text_rows;
	pg_atomic_uint64 rows;		/* of all processes, for progress reports */
	pg_atomic_uint64 loading[MAX_PROCESSES];	/* their current chunks */
	ConditionVariable changed;
	LWLock		lock;			/* protects the next four fields */
	uint64		queued;
	uint64		claimed;
	bool		is_complete;
	KeyUsage	usage;			/* of the processes that have finished */
	QueuedChunk queue[QUEUED_CHUNKS];
	char		data[FLEXIBLE_ARRAY_MEMBER];	/* theirs, then copy_clauses() */
} SharedCopy;

/* The state of one process */
typedef struct CopyLoad
{
	CopyReader *reader;
	EState	   *estate;
	Inserter   *inserter;
	SharedCopy *shared;
	ResultRelInfo *result;
	TupleTableSlot *row;
	char	   *buffer;			/* for a claimed chunk */
	uint64		rows;
	bool		is_bad_line;	/* has the current line caused an error? */
} CopyLoad;

extern PGDLLEXPORT void lakefdw_copy_worker(dsm_segment *segment, shm_toc *toc);

/* ---- loading chunks ---- */

/* Returns the column names, the options, which include the encoding, and copy_survey_source(). */
static List *
copy_clauses(const CopyReader *reader)
{
	List	   *options = list_copy(reader->options);

	options_set_default(&options, "encoding", pg_encoding_to_char(reader->parser->file_encoding));
	return list_make3(reader->columns, options, copy_survey_source(reader));
}

/* An error context callback.  The leader does not call it for the errors of its workers. */
static void
classify_error(void *arg)
{
	CopyLoad   *load = arg;
	int			category = ERRCODE_TO_CATEGORY(geterrcode());

	load->is_bad_line = category == ERRCODE_DATA_EXCEPTION ||
		category == ERRCODE_INTEGRITY_CONSTRAINT_VIOLATION;
}

static void
load_chunk(CopyLoad *load, const CopyChunk *chunk, const FieldMap *map)
{
	ErrorContextCallback classify = {error_context_stack, classify_error, load};
	ErrorContextCallback describe = {&classify, copy_reader_describe, load->reader};
	TupleTableSlot *row = load->row;
	uint64		rows;

	error_context_stack = &describe;
	copy_reader_begin(load->reader, chunk, map);
	for (rows = 0;; rows++)
	{
		load->is_bad_line = false;
		CHECK_FOR_INTERRUPTS();
		ResetPerTupleExprContext(load->estate);
		ExecClearTuple(row);
		if (!copy_reader_next(load->reader, row->tts_values, row->tts_isnull))
			break;
		shared_insert_check(load->result, load->estate, ExecStoreVirtualTuple(row));
		inserter_append(load->inserter, row);
		pending_rows_added(load->inserter->table, 1);
	}
	error_context_stack = classify.previous;
	load->rows += rows;
	pgstat_progress_update_param(PROGRESS_COPY_TUPLES_PROCESSED,
								 pg_atomic_add_fetch_u64(&load->shared->rows, rows));
}

/*
 * Like load_chunk(), but reports a bad line only when all earlier chunks have been loaded.  After a
 * stray quote, valid lines look bad too.  If an earlier chunk fails, its error interrupts the wait.
 */
static void
load_chunk_in_order(CopyLoad *load, const CopyChunk *chunk, const FieldMap *map, uint64 number)
{
	MemoryContext context = CurrentMemoryContext;

	if (number == 0)
		injection_point("copy-first-chunk");
	PG_TRY();
	{
		load_chunk(load, chunk, map);
	}
	PG_CATCH();
	{
		ErrorData  *error;

		if (!load->is_bad_line)
			PG_RE_THROW();
		MemoryContextSwitchTo(context);
		error = CopyErrorData();
		FlushErrorState();
		for (int i = 0; i < MAX_PROCESSES; i++)
		{
			while (pg_atomic_read_u64(&load->shared->loading[i]) < number)
			{
				CHECK_FOR_INTERRUPTS();
				(void) WaitLatch(NULL, WL_TIMEOUT | WL_EXIT_ON_PM_DEATH, ERROR_POLL_MS,
								 PG_WAIT_EXTENSION);
			}
		}
		ReThrowError(error);
	}
	PG_END_TRY();
}

/* Loads the oldest chunk in the queue, or returns false.  A worker waits for one. */
static bool
load_queued_chunk(CopyLoad *load)
{
	SharedCopy *shared = load->shared;
	pg_atomic_uint64 *loading = &shared->loading[ParallelWorkerNumber + 1];
	uint64		number = NO_CHUNK;
	QueuedChunk entry;

	LWLockAcquire(&shared->lock, LW_EXCLUSIVE);
	while (shared->claimed == shared->queued && !shared->is_complete && IsParallelWorker())
	{
		LWLockRelease(&shared->lock);
		ConditionVariableSleep(&shared->changed, PG_WAIT_EXTENSION);
		LWLockAcquire(&shared->lock, LW_EXCLUSIVE);
	}
	if (shared->claimed < shared->queued)
	{
		number = shared->claimed++;
		pg_atomic_write_u64(loading, number);
		entry = shared->queue[number % shared->capacity];
		memcpy(load->buffer, shared->data + number % shared->capacity * shared->chunk_bytes,
			   entry.chunk.length);
	}
	LWLockRelease(&shared->lock);
	ConditionVariableCancelSleep();
	if (number == NO_CHUNK)
		return false;
	entry.chunk.name = entry.name;
	entry.chunk.data = load->buffer;
	load_chunk_in_order(load, &entry.chunk, &entry.map, number);
	pg_atomic_write_u64(loading, NO_CHUNK);
	return true;
}

/* Fills the next entry, which is free, and then sees to it that another one is. */
static void
queue_chunk(CopyLoad *load, const CopyChunk *chunk, const FieldMap *map)
{
	SharedCopy *shared = load->shared;
	int			index = shared->queued % shared->capacity;
	bool		is_full;

	shared->queue[index].chunk = *chunk;
	shared->queue[index].map = *map;
	strlcpy(shared->queue[index].name, chunk->name, MAXPGPATH);
	memcpy(shared->data + index * shared->chunk_bytes, chunk->data, chunk->length);
	LWLockAcquire(&shared->lock, LW_EXCLUSIVE);
	is_full = ++shared->queued - shared->claimed == shared->capacity;
	LWLockRelease(&shared->lock);
	ConditionVariableBroadcast(&shared->changed);
	if (is_full)
		(void) load_queued_chunk(load);
}

/*
 * Sets *map from the first chunk of a file.  If workers would lack the file's header or the
 * directories in its name, extends the chunk to the end of the file instead.
 */
static void
examine_first_chunk(CopyReader *reader, const ChunkCursor *cursor, CopyChunk *chunk, FieldMap *map)
{
	ErrorContextCallback describe = {error_context_stack, copy_reader_describe, reader};

	error_context_stack = &describe;
	if (strlen(chunk->name) >= MAXPGPATH ||
		(chunk->is_partial && !copy_reader_map_fields(reader, chunk, map)))
	{
		chunk->length += cursor->left;
		chunk->is_open_ended = true;
		chunk->is_partial = false;
	}
	error_context_stack = describe.previous;
}

/*
 * Divides the files into chunks, in the leader.  Workers cannot read the
 * input, so the leader itself loads a chunk that extends to the end of its
 * file.
 */
static void
queue_files(CopyLoad *load)
{
	CopyReader *reader = load->reader;
	SharedCopy *shared = load->shared;
	char	   *buffer = palloc(shared->chunk_bytes + 1);

	while (copy_input_next_file(reader->input))
	{
		ChunkCursor cursor = {
			reader->input, reader->format == COPY_FILE_JSON ? NULL : &reader->parser->opts,
			shared->chunk_bytes, buffer, reader->input->skipped_lines
		};
		CopyChunk	chunk = {0};
		FieldMap	map = {0};

		/* Count quoted newlines as text_file_next() does. */
		if (reader->text != NULL && reader->format == COPY_FILE_CSV)
			cursor.line_end = EOL_NL;
		while (chunk_cursor_next(&cursor, &chunk))
		{
			CHECK_FOR_INTERRUPTS();
			if (!chunk.is_continuation)
				examine_first_chunk(reader, &cursor, &chunk, &map);
			if (chunk.is_open_ended)
				break;
			queue_chunk(load, &chunk, &map);
			pgstat_progress_update_param(PROGRESS_COPY_BYTES_PROCESSED, reader->input->position);
			pgstat_progress_update_param(PROGRESS_COPY_TUPLES_PROCESSED,
										 pg_atomic_read_u64(&shared->rows));
		}
		if (!chunk.is_open_ended)
			continue;
		while (load_queued_chunk(load))
			continue;
		load_chunk_in_order(load, &chunk, &map, shared->queued);
	}
	LWLockAcquire(&shared->lock, LW_EXCLUSIVE);
	shared->is_complete = true;
	LWLockRelease(&shared->lock);
	ConditionVariableBroadcast(&shared->changed);
}

/* Loads chunks until none is left. */
static void
load_share(CopyLoad *load, const ParallelWrite *write)
{
	Relation	rel = load->reader->parser->rel;

	load->shared = write->state;
	load->buffer = palloc(load->shared->chunk_bytes);
	load->row = MakeSingleTupleTableSlot(RelationGetDescr(rel), &TTSOpsVirtual);
	load->result = makeNode(ResultRelInfo);
	InitResultRelInfo(load->result, rel, 0, NULL, 0);
	if (!IsParallelWorker())
		queue_files(load);
	while (load_queued_chunk(load))
		continue;
	if (load->reader->text != NULL)
	{
		LWLockAcquire(&load->shared->lock, LW_EXCLUSIVE);
		text_rows_add_usage(load->reader->text, &load->shared->usage);
		LWLockRelease(&load->shared->lock);
	}
	ExecDropSingleTupleTableSlot(load->row);
	shared_insert_finish(write->shared, load->inserter, load->rows);
}

void
lakefdw_copy_worker(dsm_segment *segment, shm_toc *toc)
{
	ParallelWrite write = parallel_write_find(toc);
	SharedCopy *shared = write.state;
	List	   *clauses = stringToNode(shared->data + shared->capacity * shared->chunk_bytes);
	Relation	rel = table_open(shared->relid, RowExclusiveLock);
	CopyLoad	load = {
		copy_reader_create(NULL, rel, shared->format, linitial(clauses), lsecond(clauses)),
		CreateExecutorState()
	};

	pgstat_progress_end_command();
	if (shared->uses_text_rows)
	{
		copy_reader_use_text_rows(load.reader);
		copy_survey_enable_worker(load.reader, lthird(clauses));
	}
	load.inserter = shared_insert_attach(write.shared);
	load_share(&load, &write);
	FreeExecutorState(load.estate);
	table_close(rel, NoLock);
}

/* ---- the leader ---- */

static double
share_bytes(void)
{
	return Max((double) min_parallel_table_scan_size * BLCKSZ * SHARE_FACTOR, 1);
}

static uint64
load_in_parallel(CopyLoad *load)
{
	const CopyReader *reader = load->reader;
	const char *clauses = nodeToString(copy_clauses(reader));
	int			workers = Min(reader->input->expanded_bytes / share_bytes() - 1,
							  max_parallel_workers_per_gather);
	int			capacity = workers > 0 ? QUEUED_CHUNKS : 1;
	Size		chunk_bytes = Min(Max(share_bytes() / CHUNKS_PER_SHARE, MIN_CHUNK_BYTES),
								  MAX_CHUNK_BYTES);
	ParallelWrite write = parallel_write_begin("lakefdw_copy_worker", workers,
											   sizeof(SharedCopy) +
											   capacity * chunk_bytes + strlen(clauses) + 1,
											   load->inserter->table, load->inserter->relation);
	SharedCopy *shared = write.state;
	uint64		rows;

	*shared = (SharedCopy) {RelationGetRelid(reader->parser->rel), reader->format, chunk_bytes,
							capacity, reader->text != NULL};
	pg_atomic_init_u64(&shared->rows, 0);
	for (int i = 0; i < MAX_PROCESSES; i++)
		pg_atomic_init_u64(&shared->loading[i], NO_CHUNK);
	ConditionVariableInit(&shared->changed);
	/* A tranche of our own would have to be registered in each process. */
	LWLockInitialize(&shared->lock, LWTRANCHE_SHARED_TUPLESTORE);
	strcpy(shared->data + capacity * chunk_bytes, clauses);
	parallel_write_launch(&write);
	ereport(DEBUG1,
			errmsg_internal("COPY uses %d parallel workers", write.context->nworkers_launched));
	load_share(load, &write);
	WaitForParallelWorkersToFinish(write.context);
	copy_reader_finish(load->reader, &shared->usage);
	(void) shared_insert_collect(write.shared, load->inserter);
	rows = pg_atomic_read_u64(&shared->rows);
	parallel_write_end(&write);
	return rows;
}

/* Does what the server's CopyFrom() and our callbacks would. */
static uint64
insert_rows(CopyReader *reader)
{
	CopyLoad   *load = &(CopyLoad) {reader, CreateExecutorState()};
	MemoryContext caller = MemoryContextSwitchTo(load->estate->es_query_cxt);
	KeyCheck   *keys;
	uint64		rows;

	load->inserter = inserter_get(RelationGetRelid(reader->parser->rel), GetUserId(),
								  GetActiveSnapshot());
	pending_hold_writer(load->inserter->table, PENDING_INSERT);
	load->inserter->refcount++;
	statement_register(load->estate);
	keys = key_check_begin(load->inserter->relation, load->inserter->table);
	rows = load_in_parallel(load);
	pending_end_sort(load->inserter->table);
	if (keys != NULL)
		key_check_finish(keys);
	load->inserter->refcount--;
	MemoryContextSwitchTo(caller);
	FreeExecutorState(load->estate);
	return rows;
}

/* Other options, such as ON_ERROR, may need the server's CopyFrom(), which we bypass. */
static bool
has_plain_options(List *options)
{
	const char *plain =
		"delimiter|encoding|escape|force_not_null|force_null|format|freeze|header|null|quote|"
	LINE_OPTIONS "|" SPELLING_OPTIONS "|" COPY_INFERRED_OPTION "|" COPY_STRICT_OPTION;

	foreach_node(DefElem, option, options)
	{
		if (!options_is_word(plain, option->defname) ||
			(strcmp(option->defname, "format") == 0 && strcmp(defGetString(option), "binary") == 0))
			return false;
	}
	return true;
}

/*
 * Can the rows bypass CopyFrom()?  The defaults of omitted columns matter too,
 * because workers would evaluate them.
 */
static bool
is_eligible(Relation rel, List *columns, List *options)
{
	Oid			relid = RelationGetRelid(rel);
	List	   *listed;
	List	   *defaults = NIL;

	if (!IsUnderPostmaster || !has_plain_options(options) ||
		!is_lake_foreign_table(relid) || replica_table.is_replica(relid) ||
		pg_class_aclcheck(relid, GetUserId(), ACL_INSERT) != ACLCHECK_OK ||
		lakeIsForeignRelUpdatable(rel) == 0 || !shared_insert_is_possible(rel))
		return false;
	listed = CopyGetAttnums(rel->rd_att, rel, columns);
	for (int i = 0; i < rel->rd_att->natts; i++)
	{
		if (!TupleDescAttr(rel->rd_att, i)->attisdropped && !list_member_int(listed, i + 1))
			defaults = lappend(defaults, build_column_default(rel, i + 1));
	}
	return shared_insert_admits_table(rel, defaults);
}

/*
 * Lines are found in the bytes of the file, before they are converted to the server's encoding.
 * A header of several lines could extend beyond the first chunk.
 */
static bool
can_divide(CopyFromState parser)
{
	const CopyFormatOptions *options = &parser->opts;

	return PG_VALID_BE_ENCODING(parser->file_encoding) && !compat_copy_has_long_header(options) &&
		(options->quote == NULL || !IS_HIGHBIT_SET(options->quote[0] | options->escape[0]));
}

bool
parallel_copy_load(CopyReader *reader, uint64 *rows)
{
	if (reader->format == COPY_FILE_PARQUET || reader->input->expanded_bytes < share_bytes() ||
		!can_divide(reader->parser) ||
		!is_eligible(reader->parser->rel, reader->columns, reader->options))
		return false;
	*rows = insert_rows(reader);
	return true;
}

/* Takes a command only if the user clearly has the privileges for it. */
bool
parallel_copy_run(const UtilityCall *call)
{
	const CopyStmt *statement = castNode(CopyStmt, call->statement->utilityStmt);
	ParseState *pstate = make_parsestate(NULL);
	bool		is_loaded = false;
	struct stat status;
	Relation	rel;
	int			file;
	uint64		rows = 0;

	if (!statement->is_from || statement->is_program || statement->filename == NULL ||
		XactReadOnly || IsInParallelMode() || statement->whereClause != NULL ||
		!has_privs_of_role(GetUserId(), ROLE_PG_READ_SERVER_FILES) ||
		stat(statement->filename, &status) < 0 || !S_ISREG(status.st_mode) ||
		status.st_size < share_bytes())
		return false;
	rel = table_openrv(statement->relation, RowExclusiveLock);
	pstate->p_sourcetext = call->source;
	if (is_eligible(rel, statement->attlist, statement->options) &&
		(file = OpenTransientFile(statement->filename, O_RDONLY | PG_BINARY)) >= 0)
	{
		CopyReader *reader = copy_reader_create(pstate, rel, COPY_FILE_UNKNOWN, statement->attlist,
												statement->options);

		audit_access(RelationGetRelid(rel), ACL_INSERT);
		reader->input = copy_input_of_file(file, status.st_size);
		is_loaded = parallel_copy_load(reader, &rows);
		EndCopyFrom(reader->parser);
		CloseTransientFile(file);
	}
	table_close(rel, NoLock);
	if (is_loaded && call->completion != NULL)
		SetQueryCompletion(call->completion, CMDTAG_COPY, rows);
	return is_loaded;
}
