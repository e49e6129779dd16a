/*
 * COPY FROM a file into a lake table, with parallel workers.
 *
 * Each process claims chunks of the file and feeds them to the server's own parser.  We take a
 * command only if the user clearly has the privileges for it, and if nothing but parsing and
 * constraints stands between a line and the table.  The server runs, or rejects, all others.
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
#include "storage/fd.h"
#include "storage/latch.h"
#include "utils/snapmgr.h"

#include "pg/executor/modify/key_check.h"
#include "pg/executor/modify/modify.h"
#include "pg/executor/modify/shared_insert.h"
#include "pg/pending/pending_layout.h"
#include "pg/pending/spill.h"
#include "pg/pending/statement.h"
#include "pg/relation/replica.h"
#include "pg/copy/copy_chunks.h"
#include "pg/text/fast_input.h"
#include "pg/copy/parallel_copy.h"
#include "pg/testing/injection_point.h"
#include "pg/util/compat.h"
#include "pg/util/lake_objects.h"
#include "pg/util/runtime_pg.h"

/* Each process should read this many times min_parallel_table_scan_size, in this many chunks. */
#define SHARE_FACTOR		2
#define CHUNKS_PER_SHARE	16
#define MIN_CHUNK_BYTES		256
#define MAX_CHUNK_BYTES		(4 << 20)

#define MAX_PROCESSES		(MAX_PARALLEL_WORKER_LIMIT + 1)
#define NO_OFFSET			PG_UINT64_MAX
#define ERROR_POLL_MS		5

typedef struct SharedCopy
{
	ChunkCursor cursor;
	pg_atomic_uint64 rows;		/* of all processes, for progress reports */
	pg_atomic_uint64 offsets[MAX_PROCESSES];	/* of their current chunks */
	struct stat status;			/* of the leader's file */
	Oid			relid;
	char		clauses[FLEXIBLE_ARRAY_MEMBER]; /* see copy_clauses() */
} SharedCopy;

/* The state of one process */
typedef struct CopyLoad
{
	Relation	rel;
	EState	   *estate;
	CopyFromState parser;
	int			file;
	CopyChunk	chunk;			/* "from" advances as it is read */
	Inserter   *inserter;
	bool		is_bad_line;	/* has the current line caused an error? */
} CopyLoad;

/* The server passes no argument to read_chunk(). */
static CopyLoad *current_load = NULL;

extern PGDLLEXPORT void lakefdw_copy_worker(dsm_segment *segment, shm_toc *toc);

/* ---- loading chunks ---- */

/* copy_data_source_cb */
static int
read_chunk(void *buffer, int min_bytes, int max_bytes)
{
	CopyChunk  *chunk = &current_load->chunk;
	Size		length = chunk_read(current_load->file, buffer, Min(max_bytes, chunk->to - chunk->from), chunk->from);

	chunk->from += length;
	return length;
}

/* Returns the file name, the column names and the options, which include the encoding. */
static List *
copy_clauses(const CopyStmt *statement, int encoding)
{
	List	   *options = list_make1(makeDefElem("encoding", (Node *) makeString(pstrdup(pg_encoding_to_char(encoding))), -1));

	foreach_node(DefElem, option, statement->options)
	{
		if (strcmp(option->defname, "encoding") != 0)
			options = lappend(options, option);
	}
	return list_make3(makeString(statement->filename), statement->attlist, options);
}

/* An error context callback.  The leader does not call it for the errors of its workers. */
static void
describe_line(void *arg)
{
	CopyLoad   *load = arg;
	int			category = ERRCODE_TO_CATEGORY(geterrcode());

	load->is_bad_line = category == ERRCODE_DATA_EXCEPTION || category == ERRCODE_INTEGRITY_CONSTRAINT_VIOLATION;
	CopyFromErrorCallback(load->parser);
}

/* Parses the lines of the current chunk, and returns the number of rows. */
static uint64
load_chunk(CopyLoad *load, ResultRelInfo *result, TupleTableSlot *row)
{
	CopyFromState parser = load->parser;
	ErrorContextCallback context = {error_context_stack, describe_line, load};
	MemoryContext caller = CurrentMemoryContext;
	uint64		rows;

	parser->raw_reached_eof = parser->input_reached_eof = false;
	parser->cur_lineno = load->chunk.lines;
	parser->eol_type = load->chunk.line_end;
	parser->bytes_processed = load->chunk.from;
	error_context_stack = &context;
	for (rows = 0;; rows++)
	{
		bool		is_found;

		load->is_bad_line = false;
		CHECK_FOR_INTERRUPTS();
		ResetPerTupleExprContext(load->estate);
		MemoryContextSwitchTo(GetPerTupleMemoryContext(load->estate));
		ExecClearTuple(row);
		current_load = load;
		is_found = NextCopyFrom(parser, GetPerTupleExprContext(load->estate), row->tts_values, row->tts_isnull);
		MemoryContextSwitchTo(caller);
		if (!is_found)
			break;
		shared_insert_check(result, load->estate, ExecStoreVirtualTuple(row));
		inserter_append(load->inserter, row);
		pending_rows_added(load->inserter->table, 1);
	}
	error_context_stack = context.previous;
	return rows;
}

/*
 * Like load_chunk(), but reports a bad line only when all earlier chunks have been loaded.  After a
 * stray quote, valid lines look bad too.  If an earlier chunk fails, its error interrupts the wait.
 */
static uint64
load_chunk_in_order(CopyLoad *load, SharedCopy *shared, ResultRelInfo *result, TupleTableSlot *row)
{
	MemoryContext context = CurrentMemoryContext;
	uint64		offset = load->chunk.from;
	volatile uint64 rows = 0;

	pg_atomic_write_u64(&shared->offsets[ParallelWorkerNumber + 1], offset);
	if (offset == 0)
		injection_point("copy-first-chunk");
	PG_TRY();
	{
		rows = load_chunk(load, result, row);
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
			while (pg_atomic_read_u64(&shared->offsets[i]) < offset)
			{
				CHECK_FOR_INTERRUPTS();
				(void) WaitLatch(NULL, WL_TIMEOUT | WL_EXIT_ON_PM_DEATH, ERROR_POLL_MS, PG_WAIT_EXTENSION);
			}
		}
		ReThrowError(error);
	}
	PG_END_TRY();
	return rows;
}

/* Loads chunks until none is left. */
static void
load_share(CopyLoad *load, SharedCopy *shared, SharedWrite *write)
{
	TupleTableSlot *row = MakeSingleTupleTableSlot(RelationGetDescr(load->rel), &TTSOpsVirtual);
	ResultRelInfo *result = makeNode(ResultRelInfo);
	uint64		total = 0;

	InitResultRelInfo(result, load->rel, 0, NULL, 0);
	foreach_int(attnum, load->parser->attnumlist)
		fast_input_install(&load->parser->in_functions[attnum - 1]);
	/* A chunk must not look finished between its claim and its start. */
	pg_atomic_write_u64(&shared->offsets[ParallelWorkerNumber + 1], 0);
	while (chunk_cursor_next(&shared->cursor, load->file, &load->parser->opts, &load->chunk))
	{
		uint64		rows = load_chunk_in_order(load, shared, result, row);

		total += rows;
		pgstat_progress_update_param(PROGRESS_COPY_TUPLES_PROCESSED, pg_atomic_add_fetch_u64(&shared->rows, rows));
	}
	pg_atomic_write_u64(&shared->offsets[ParallelWorkerNumber + 1], NO_OFFSET);
	ExecDropSingleTupleTableSlot(row);
	shared_insert_finish(write, load->inserter, total);
}

/* Returns a descriptor, or -1 with errno set. */
static int
open_file(const char *path, struct stat *status)
{
	int			file = OpenTransientFile(path, O_RDONLY | PG_BINARY);

	if (file >= 0 && fstat(file, status) < 0)
		ereport(ERROR,
				errcode_for_file_access(),
				errmsg("could not stat file \"%s\": %m", path));
	return file;
}

static void
end_load(CopyLoad *load)
{
	if (load->parser != NULL)
		EndCopyFrom(load->parser);
	if (load->file >= 0)
		CloseTransientFile(load->file);
	FreeExecutorState(load->estate);
	table_close(load->rel, NoLock);
}

/* The main function of a worker.  It leaves the file to the others if it has been moved or replaced. */
void
lakefdw_copy_worker(dsm_segment *segment, shm_toc *toc)
{
	ParallelWrite write = parallel_write_find(toc);
	SharedCopy *shared = write.state;
	List	   *clauses = stringToNode(shared->clauses);
	CopyLoad	load = {table_open(shared->relid, RowExclusiveLock), CreateExecutorState()};
	struct stat status;

	load.file = open_file(strVal(linitial(clauses)), &status);
	load.parser = BeginCopyFrom(NULL, load.rel, NULL, NULL, false, read_chunk, lsecond(clauses), lthird(clauses));
	pgstat_progress_end_command();
	if (load.file >= 0 && status.st_dev == shared->status.st_dev && status.st_ino == shared->status.st_ino)
	{
		load.inserter = shared_insert_attach(write.shared);
		load_share(&load, shared, write.shared);
	}
	end_load(&load);
}

/* ---- the leader ---- */

static double
share_bytes(void)
{
	return Max((double) min_parallel_table_scan_size * BLCKSZ * SHARE_FACTOR, 1);
}

static uint64
load_in_parallel(CopyLoad *load, const CopyStmt *statement, const struct stat *status, int workers)
{
	const char *clauses = nodeToString(copy_clauses(statement, load->parser->file_encoding));
	ParallelWrite write = parallel_write_begin("lakefdw_copy_worker", workers,
											   offsetof(SharedCopy, clauses) + strlen(clauses) + 1,
											   load->inserter->table, load->inserter->relation);
	SharedCopy *shared = write.state;
	uint64		rows;

	chunk_cursor_init(&shared->cursor, Min(Max(share_bytes() / CHUNKS_PER_SHARE, MIN_CHUNK_BYTES), MAX_CHUNK_BYTES));
	pg_atomic_init_u64(&shared->rows, 0);
	for (int i = 0; i < MAX_PROCESSES; i++)
		pg_atomic_init_u64(&shared->offsets[i], NO_OFFSET);
	shared->status = *status;
	shared->relid = RelationGetRelid(load->rel);
	strcpy(shared->clauses, clauses);
	parallel_write_launch(&write);
	ereport(DEBUG1, errmsg_internal("COPY uses %d parallel workers", write.context->nworkers_launched));
	load_share(load, shared, write.shared);
	WaitForParallelWorkersToFinish(write.context);
	(void) shared_insert_collect(write.shared, load->inserter);
	rows = pg_atomic_read_u64(&shared->rows);
	parallel_write_end(&write);
	return rows;
}

/* Does what the server's CopyFrom() and our callbacks would. */
static uint64
insert_rows(CopyLoad *load, const CopyStmt *statement, const struct stat *status, int workers)
{
	MemoryContext caller = MemoryContextSwitchTo(load->estate->es_query_cxt);
	KeyCheck   *keys;
	uint64		rows;

	load->inserter = inserter_get(RelationGetRelid(load->rel), GetUserId(), GetActiveSnapshot());
	pending_hold_writer(load->inserter->table, PENDING_INSERT);
	load->inserter->refcount++;
	statement_register(load->estate);
	keys = key_check_begin(load->inserter->relation, load->inserter->table);
	pgstat_progress_update_param(PROGRESS_COPY_TYPE, PROGRESS_COPY_TYPE_FILE);
	pgstat_progress_update_param(PROGRESS_COPY_BYTES_TOTAL, status->st_size);
	rows = load_in_parallel(load, statement, status, workers);
	pending_end_sort(load->inserter->table);
	if (keys != NULL)
		key_check_finish(keys);
	load->inserter->refcount--;
	MemoryContextSwitchTo(caller);
	return rows;
}

/* Other options, such as ON_ERROR, may need the server's CopyFrom(), which we bypass. */
static bool
has_plain_options(const CopyStmt *statement)
{
	static const char *const plain[] = {
		"delimiter", "encoding", "escape", "force_not_null", "force_null", "format", "freeze", "header", "null", "quote"
	};

	foreach_node(DefElem, option, statement->options)
	{
		bool		is_plain = false;

		for (int i = 0; i < lengthof(plain); i++)
			is_plain |= strcmp(option->defname, plain[i]) == 0;
		if (!is_plain || (strcmp(option->defname, "format") == 0 && strcmp(defGetString(option), "binary") == 0))
			return false;
	}
	return statement->whereClause == NULL;
}

static bool
is_eligible(Relation rel, const CopyStmt *statement)
{
	Oid			relid = RelationGetRelid(rel);
	List	   *listed;
	List	   *defaults = NIL;

	if (!is_lake_foreign_table(relid) || replica_table.is_replica(relid) ||
		pg_class_aclcheck(relid, GetUserId(), ACL_INSERT) != ACLCHECK_OK ||
		lakeIsForeignRelUpdatable(rel) == 0 || !shared_insert_is_possible(rel))
		return false;
	listed = CopyGetAttnums(rel->rd_att, rel, statement->attlist);
	for (int i = 0; i < rel->rd_att->natts; i++)
	{
		if (!TupleDescAttr(rel->rd_att, i)->attisdropped && !list_member_int(listed, i + 1))
			defaults = lappend(defaults, build_column_default(rel, i + 1));
	}
	return shared_insert_admits_table(rel, defaults);
}

/* Lines are found in the bytes of the file, before they are converted to the server's encoding. */
static bool
can_divide(CopyFromState parser)
{
	const CopyFormatOptions *options = &parser->opts;

	return PG_VALID_BE_ENCODING(parser->file_encoding) &&
		(options->quote == NULL || !IS_HIGHBIT_SET(options->quote[0] | options->escape[0]));
}

/*
 * Returns the number of workers that the file is worth, or -1 to leave it to the server.  Only the
 * server lets other extensions audit or refuse the command.
 */
static int
count_workers(const CopyStmt *statement)
{
	struct stat status;

	if (!statement->is_from || statement->is_program || statement->filename == NULL || XactReadOnly ||
		!IsUnderPostmaster || IsInParallelMode() || !has_plain_options(statement) ||
		ExecutorCheckPerms_hook != NULL || !has_privs_of_role(GetUserId(), ROLE_PG_READ_SERVER_FILES) ||
		stat(statement->filename, &status) < 0 || !S_ISREG(status.st_mode) || status.st_size < share_bytes())
		return -1;
	return Min(status.st_size / share_bytes() - 1, max_parallel_workers_per_gather);
}

bool
parallel_copy_run(const UtilityCall *call)
{
	const CopyStmt *statement = castNode(CopyStmt, call->statement->utilityStmt);
	int			workers = count_workers(statement);
	ParseState *pstate = make_parsestate(NULL);
	CopyLoad	load = {0};
	struct stat status;
	uint64		rows = 0;

	if (workers < 0)
		return false;
	load.rel = table_openrv(statement->relation, RowExclusiveLock);
	pstate->p_sourcetext = call->source;
	load.estate = CreateExecutorState();
	if (is_eligible(load.rel, statement))
		load.parser = BeginCopyFrom(pstate, load.rel, NULL, NULL, false, read_chunk, statement->attlist, statement->options);
	load.file = load.parser != NULL && can_divide(load.parser) ? open_file(statement->filename, &status) : -1;
	if (load.file >= 0)
		rows = insert_rows(&load, statement, &status, workers);
	end_load(&load);
	if (load.file < 0)
		return false;
	if (call->completion != NULL)
		SetQueryCompletion(call->completion, CMDTAG_COPY, rows);
	return true;
}
