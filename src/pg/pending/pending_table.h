/*
 * The current transaction's uncommitted changes to lake tables.
 *
 * Rows in data files carry no transaction or command id.  Without a substitute, an
 * UPDATE would find its own new rows again, an open cursor would see later changes,
 * and ROLLBACK TO could undo nothing.  A table's changes therefore form a log of
 * inserted and deleted rows.
 *
 * Invariants:
 *
 * 1. All foreign tables that refer to one lake table share its log.
 *
 * 2. Entries are appended in command order, so a scan sees a prefix of the log, and
 * rolling back a subtransaction truncates it.
 *
 * 3. A deleted row is a position in a file or in the row buffer.  A log that can
 * delete is therefore pinned: it moves to another version only by a rebase, which
 * validates those positions.
 *
 * 4. The rows of one log have one schema and format version, and go to one branch.
 *
 * 5. Only the last log of a chain accepts operations.  The others are sealed.
 *
 * Logs are freed at the end of the transaction.
 */
#ifndef LAKE_PENDING_TABLE_H
#define LAKE_PENDING_TABLE_H

#include "lib/ilist.h"
#include "utils/hsearch.h"

#include "base/bytes_map.h"
#include "base/roaring/bitmap_int.h"
#include "compute/predicate.h"
#include "data/write/data_writer.h"
#include "io/store.h"
#include "pg/relation/pin.h"
#include "pg/relation/relation.h"
#include "pg/stats/commit_stats.h"
#include "table/changes.h"
#include "table/format.h"
#include "table/task.h"
#include "types/row_buffer.h"
#include "types/type.h"

/*
 * Identifies a row within this transaction, and is passed through the
 * executor as a ctid.  Each registered file has a range of numbers below
 * PENDING_FIRST_ROW; buffered rows are numbered from there on.
 */
typedef uint64 RowNumber;

#define PENDING_FIRST_ROW	(UINT64CONST(1) << 46)
#define PENDING_MAX_ROW		((UINT64CONST(1) << 47) - 1)

/* A committed or spilled data file that has been assigned row numbers */
typedef struct PendingFile
{
	RowNumber	first;
	uint64		row_count;		/* size of its range of row numbers */
	ScanTask	task;			/* a copy, with the committed delete files */
	const WrittenFile *written; /* NULL for a committed file */
	bool		needs_plan;		/* see pending_readable_task() */
} PendingFile;

/* How a statement depends on the version that it reads */
typedef enum PendingUse
{
	PENDING_INSERT,				/* does not depend on the base */
	PENDING_DELETE,
	PENDING_UPDATE,
	PENDING_MERGE,				/* only for reads; it begins as an UPDATE */
	PENDING_TRUNCATE,
	PENDING_LOCK,				/* FOR UPDATE or SHARE */
	PENDING_HISTORY				/* history or property change */
} PendingUse;

typedef struct PendingTable PendingTable;

/*
 * Returns the table's newest log, whatever its branch, or NULL if there is
 * none.  The latter is the usual case, and is cheap.
 */
extern PendingTable *pending_find(const LakeRelation *relation);

/*
 * Like pending_find(), for a command that has begun a log.  Raises 55006 if user code has since
 * changed the table's key, for example with ALTER SERVER.
 */
extern PendingTable *pending_get(const LakeRelation *relation);

/*
 * Returns the log that command curcid must apply on top of the relation's
 * version, or NULL if there is none for the relation's branch.
 */
extern PendingTable *pending_find_visible(const LakeRelation *relation,
										  CommandId curcid);

/*
 * Returns the log's buffer of inserted rows, creating it on first use.  Its
 * columns are those of pending_row_schema().
 */
extern RowBuffer *pending_rows(PendingTable *table);

/* The part of a log that a scan sees; later operations do not change it */
typedef struct PendingView
{
	bool		hides_base;		/* TRUNCATE: no committed file is read */
	uint64		first_row;		/* visible range of pending_rows() */
	uint64		row_end;
	const LakeBitmap *deleted_rows; /* indexes in pending_rows(), or NULL */
	int			file_count;		/* spilled files, read after committed ones */
	int			file_end;		/* their end in the log's array */
	const PendingFile *const *files;
	bool		is_rolled_back; /* set when its rows or files are discarded */
} PendingView;

/* Returns how many commands have used the table's logs, for lake.pins(). */
extern int	pending_operation_count(const char *key);

/*
 * In a log's list of deletes, this flag on the number of a file's first row
 * stands for all rows of the file.
 */
#define PENDING_WHOLE_FILE	(UINT64CONST(1) << 63)

/* This flag marks an index in the log's delete_sets, instead of a row number. */
#define PENDING_DELETE_SET	(UINT64CONST(1) << 62)

/* A position in a log: the lengths of its arrays, and its flags */
typedef struct PendingExtent
{
	uint64		rows;			/* rows in pending_rows() */
	uint64		deletes;		/* entries in the list of deletes */
	uint64		set_rows;		/* rows in its DeleteSets */
	int			files;			/* spilled files */
	int			reads;
	int			locks;			/* see pending_add_lock() */
	bool		locks_other_branch; /* is a lock on another branch? */
	int			deferred;
	int			flushed;		/* deferred callbacks that have run */
	int			operations;
	int			copy_operations;	/* see pending_mark_copies() */
	/* TRUNCATE hides the rows and files before these positions. */
	bool		is_truncated;
	uint64		truncated_rows;
	int			truncated_files;
	bool		is_pinned;
	bool		has_heap_rows;	/* see SUMMARY_MOVED_FROM_HEAP */
	ChangeIntent intent;		/* see pending_set_intent() */
} PendingExtent;

/* One command's part of the log */
typedef struct PendingMark
{
	CommandId	cid;
	bool		is_merged;		/* were its rows spilled with later ones? */
	Size		start_size;		/* memory of the row buffer when it began */
	PendingExtent end;			/* not valid for the log's last mark */
} PendingMark;

/* The state to restore if a subtransaction rolls back */
typedef struct PendingLevel
{
	int			nest_level;
	PendingExtent before;
	int			mark_count;
	PendingMark last_mark;
} PendingLevel;

/* A statement's filter; see pending_add_read() */
typedef struct PendingRead
{
	PendingUse	use;
	const Predicate *filter;
	bool		ignores_inserts;	/* even if the table's isolation level
									 * does not? */
} PendingRead;

/* A callback; see pending_defer() */
typedef struct PendingDeferred
{
	void		(*fn) (void *arg);
	void	   *arg;
} PendingDeferred;

/* A deleted row, and the copy that a concurrent compaction has made of it */
typedef struct RowForward
{
	RowNumber	from;
	RowNumber	to;
	RowNumber	equal;			/* a row indistinguishable from "from", or
								 * itself */
} RowForward;

/* Rows of one file that share an entry in the list of deletes */
typedef struct DeleteSet
{
	struct RegisteredFile *file;
	uint64		words[FLEXIBLE_ARRAY_MEMBER];	/* one bit per row of the file */
} DeleteSet;

/* A PendingFile and the rows that the transaction has deleted from it */
typedef struct RegisteredFile
{
	PendingFile file;			/* must be first */
	uint64	   *deleted;		/* one bit per row, or NULL if none yet */
	uint64		word_count;
	bool		is_duplicate;	/* the snapshot lists it more than once */

	/* The rows deleted in the log's delete_epoch, if that equals epoch */
	uint64		epoch;
	uint64		listed_count;	/* those with entries of their own */
	DeleteSet  *open_set;		/* the others, or NULL */

	/*
	 * If the file has been compacted, the rows that were deleted at the time,
	 * in ascending order.  A copy stays deleted for as long as its original.
	 */
	const RowForward *forwards;
	uint64		forward_count;
	bool		has_copies;		/* have rows been forwarded to this file? */
} RegisteredFile;

/* A committed version, and the result of applying a chain of commits to it. */
typedef struct PendingBase
{
	const LakeRelation *committed;
	const LakeRelation *relation;
	List	   *commits;		/* LakeCommit */
} PendingBase;

/* A log's place in its chain.  It is set when the log begins or ends. */
typedef struct PendingLink
{
	bool		is_sealed;		/* has a later log replaced this one? */
	bool		is_evolved;		/* does the chain change the definition? */
	bool		is_announced;	/* does a client know its metadata location? */
	CommandId	begun_cid;		/* command that began this log */
	int			begun_level;	/* nesting level whose rollback discards it */
	size_t		file_mark;		/* uncommitted_mark() to roll back to */
	List	   *superseded;		/* spilled files to discard at commit */
} PendingLink;

/* How the log's version derives from a committed one.  Each rebase replaces it. */
typedef struct PendingBasis
{
	const LakeRelation *committed;	/* see pending_base() */
	PinTime		time;			/* when committed was looked up, if pinned */
	MemoryContext context;		/* memory of the last rebase, or NULL */
	List	   *commits;		/* LakeCommits that lead from there to the log */
	List	   *versions;		/* their private metadata files */
	List	   *old_bases;		/* earlier PendingBases, if there are commits */

	/*
	 * Deletes must be validated again, because a rebase failed or a statement
	 * was still deleting from the old version.
	 */
	bool		has_stale_deleter;
} PendingBasis;

/* The entries of a log.  A PendingExtent says how many of them are valid. */
typedef struct PendingLog
{
	int			mark_count;
	int			mark_capacity;
	PendingMark *marks;
	int			level_count;
	int			level_capacity;
	PendingLevel *levels;
	uint64		delete_capacity;
	RowNumber  *deletes;
	List	   *delete_sets;	/* DeleteSet, in the order of their entries */
	uint64		delete_epoch;	/* advances when extent is saved or restored */
	uint64	   *deleted_rows;	/* one bit for each deleted row of the buffer */
	uint64		deleted_words;
	int			file_capacity;
	RegisteredFile **files;		/* spilled files */
	int			read_capacity;
	PendingRead *reads;
	int			lock_capacity;
	Predicate **locks;
	int			deferred_capacity;
	PendingDeferred *deferred;
	Size		deferred_size;	/* see pending_account_deferred() */
	bool		is_flushing;	/* are deferred callbacks running? */
	bool		has_updates;	/* see pending_note_update() */
} PendingLog;

/* The files that have row numbers.  Rolling back to a savepoint keeps them. */
typedef struct PendingRegistry
{
	int			count;
	int			capacity;
	RegisteredFile **files;		/* sorted by first row number */
	HTAB	   *by_path;
	List	   *specs;			/* LakePartitionSpec of their tasks */
	BytesMap	delete_files;	/* path -> the copy that their tasks share */
	RowNumber	next_first;
} PendingRegistry;

/* The open data writer, from the first spilled row until its files enter the log */
typedef struct PendingSpill
{
	DataWriter *writer;			/* NULL if there is none; see spill.c */
	MemoryContext context;
	int			level;			/* nesting level that owns it */
	CommandId	cid;			/* last command whose rows it received */
	bool		has_ids;		/* does it write lineage or origins? */
	bool		has_failed;		/* if set, its level must roll back */
	int			earlier_count;	/* times that it has taken earlier commands'
								 * rows */
} PendingSpill;

/* The statements and cursors that use a log */
typedef struct PendingUsers
{
	int			active_writes;	/* running statements that write */
	int			active_deletes; /* those of them that update or delete */
	uint64		started_writes; /* like active_writes, with finished ones */
	int			active_overwrites;	/* counted from before their planning */
	bool		defers_key_check;	/* will old rows be removed afterward? */
	bool		mixes_tables;	/* have they used several foreign tables? */
	bool		is_converting;	/* is ALTER TABLE replacing all rows? */
	dlist_head	view_holds;		/* one for each scan that uses a view */
	struct BuiltView *newest_view;
} PendingUsers;

/*
 * One log.  A history or property change, or a write to another branch, ends
 * a log and begins the next, forming a chain.  The earlier logs have become a
 * private version that only this transaction can read.  Only the last log is
 * in pending_tables.
 */
struct PendingTable
{
	dlist_node	node;
	char	   *key;
	MemoryContext context;		/* holds the log and its data */
	PendingTable *previous;		/* NULL if relation is a committed version */
	LakeRelation *relation;		/* the version that the log applies to */
	const char *branch;			/* branch that the log changes */
	const char *wap_id;			/* write-audit-publish id, or NULL */
	KeyValue	replica_mark;	/* summary entry; see ReplicaWriteHooks */
	int64		replica_base;	/* snapshot id for their check_commit */
	bool		is_checked;		/* has the catalog's check_writable passed? */
	bool		is_storage_checked; /* has storage_check_metadata() passed? */
	char	   *file_prefix;	/* NULL until first needed */
	int			file_number;	/* number for the next file name */

	/* The layout of the rows, until pending_reset_layout() */
	const WriteOptions *write;
	const LakeSchema *row_schema;	/* see pending_row_schema() */
	RowBuffer  *rows;
	struct Inserter *inserters; /* cached by executor/modify/inserter.c */

	PendingLink link;
	PendingBasis basis;
	PendingExtent extent;
	PendingLog	log;
	PendingRegistry registry;
	PendingSpill spill;
	PendingUsers users;
	struct PendingKeys *keys;	/* see pending_keys_note(); may be NULL */

	/* Set by the commit */
	CommitStats *stats;
	bool		is_committed;	/* has the catalog entry been updated? */
};

/* The newest log of each table, in order of first use */
extern dlist_head pending_tables;

/* The sum of users.active_deletes over all logs */
extern int	pending_active_deletes;

/* Appends the first log of a table to pending_tables. */
extern void pending_list_add(PendingTable *table);

/*
 * These replace a listed log with another one of its chain, set its key, and remove it.  They do
 * not allocate, so they can run during abort.
 */
extern void pending_list_replace(PendingTable *old, PendingTable *new);
extern void pending_list_rename(PendingTable *table, char *key);
extern void pending_list_remove(PendingTable *table);

/* Incremented at the end of each transaction, to detect stale references */
extern uint64 pending_transaction;

/* Returns the newest log for a lake_table_key(), or NULL. */
extern PendingTable *pending_find_key(const char *key);

/*
 * Returns the committed version that the log's chain is currently based on.
 */
extern const LakeRelation *pending_base(const PendingTable *table);

/*
 * Enlarges an array in the log's memory context to hold count + 1 elements.
 */
#define PENDING_GROW(table, array, count, capacity) \
	((array) = pending_grow((table)->context, (array), (count), &(capacity), \
						   sizeof *(array)))

/* Implements PENDING_GROW.  size is the element size in bytes. */
extern void *pending_grow(MemoryContext context, void *array, int count,
						  int *capacity, Size size);

/*
 * Returns the schema of buffered and rewritten rows: the table's columns,
 * followed by the row lineage columns if the table has row lineage.
 *
 * With a change data feed, LAKE_FIELD_ORIGIN follows instead.  It has the RowNumber of
 * the committed row that UPDATEs have turned into this one, or NULL.
 */
extern const LakeSchema *pending_row_schema(PendingTable *table);

/*
 * Computes the result of pending_row_schema(), in arena.  It has the row lineage columns, if
 * needed, so that updated rows keep their row ids.  Iceberg specification, "Row Lineage".
 */
extern const LakeSchema *pending_make_row_schema(LakeArena *arena, const WriteOptions *write);

/*
 * Returns the nesting level of the (sub)transaction that owns the log's end.
 */
extern int	pending_level(const PendingTable *table);

/*
 * Forgets all logs at the end of the transaction, which frees their memory.
 */
extern void pending_forget(void);

/* Does this log (not its chain) hold added or deleted rows? */
extern bool pending_has_rows(const PendingTable *table);

/*
 * Is the log unused, as after a rollback to a savepoint?  It then has no operations, no earlier log
 * in its chain and no running write, so it can be given another version or other credentials.
 */
extern bool pending_is_blank(const PendingTable *table);

/* Does the log or its chain hold any change to commit? */
extern bool pending_has_changes(const PendingTable *table);

/* Converts a bit array, which may be empty, to a bitmap in arena. */
extern LakeBitmap *pending_bits_to_bitmap(LakeArena *arena,
										  const uint64 *words,
										  uint64 word_count);

/* Returns the log's write options, or NULL if they have not been loaded. */
extern const WriteOptions *pending_write_options(const PendingTable *table);

/* Returns the store that writes the log's files and can read them back. */
extern ObjectStore *pending_store(PendingTable *table);

/* Do pending changes depend on the version that they were made on? */
extern bool pending_is_pinned(const LakeRelation *relation);

/*
 * Creates a log on the relation's version.  previous is its predecessor in
 * the chain, or NULL.  The caller must link it into pending_tables.
 */
extern PendingTable *pending_create(const LakeRelation *relation,
									PendingTable *previous);

/*
 * Bases the log on the relation's version and the selector's branch.  The
 * version is opened again in the log's memory context.
 */
extern void pending_set_relation(PendingTable *table, const LakeRelation *relation,
								 const LakeSelector *selector);

/* Does this log add or delete rows, or truncate the table? */
extern bool pending_changes_rows(const PendingTable *table);

#endif							/* LAKE_PENDING_TABLE_H */
