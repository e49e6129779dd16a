/*
 * What the current transaction has changed in lake tables and not committed.
 * Private to this folder.
 *
 * A table's changes are one log: rows added, rows deleted, in the order of
 * commands.  Command ids ascend in it, so what a scan may see is a prefix; a
 * subtransaction that rolls back takes the log's tail with it.  State is kept
 * by lake table, whatever foreign tables map it (decisions 1.5).
 */
#ifndef LAKE_PENDING_TABLE_H
#define LAKE_PENDING_TABLE_H

#include "lib/ilist.h"
#include "utils/hsearch.h"

#include "base/roaring/bitmap_int.h"
#include "compute/predicate.h"
#include "data/write/data_writer.h"
#include "io/store.h"
#include "pg/relation/commit_stats.h"
#include "pg/relation/pin.h"
#include "pg/relation/relation.h"
#include "table/changes.h"
#include "table/format.h"
#include "table/task.h"
#include "types/row_buffer.h"
#include "types/type.h"

/*
 * A row's number in this transaction, which travels as a ctid: rows of files
 * are numbered from where their file was registered, rows in memory from
 * PENDING_FIRST_ROW on.
 */
typedef uint64 RowNumber;

#define PENDING_FIRST_ROW	(UINT64CONST(1) << 46)
#define PENDING_MAX_ROW		((UINT64CONST(1) << 47) - 1)

/* a data file that rows have numbers of: a committed one, or one of ours */
typedef struct PendingFile
{
	RowNumber	first;
	uint64		row_count;		/* numbers that it takes */
	ScanTask	task;			/* a copy; deletes as planned */
	const WrittenFile *written; /* NULL: a committed file */
} PendingFile;

/* how a statement depends on the version that it reads */
typedef enum PendingUse
{
	PENDING_INSERT,				/* does not depend on the base */
	PENDING_DELETE,
	PENDING_UPDATE,
	PENDING_TRUNCATE,
	PENDING_LOCK,				/* FOR UPDATE, FOR SHARE: must not change */
	PENDING_HISTORY				/* not of rows: history.c's */
} PendingUse;

typedef struct PendingTable PendingTable;

/*
 * The newest log of the table's changes, of whichever branch; NULL when there is
 * none, which is the usual case and cheap.
 */
extern PendingTable *pending_find(const LakeRelation *relation);

/*
 * The log that a command before curcid has left of the branch that the relation
 * shows; NULL: its version has all there is to see.
 */
extern PendingTable *pending_find_visible(const LakeRelation *relation,
										  CommandId curcid);

/*
 * The rows that have been added, of the table's columns and, in v3, the reserved
 * ones of row lineage (row_buffer_schema() has them).
 */
extern RowBuffer *pending_rows(PendingTable *table);

/* what a scan sees of the log; immutable */
typedef struct PendingView
{
	bool		hides_base;		/* TRUNCATE: no committed file is read */
	uint64		first_row;		/* of pending_rows() */
	uint64		row_end;
	const LakeBitmap *deleted_rows; /* by row of pending_rows(); NULL: none */
	int			file_count;		/* of our own, to be read after the others */
	const PendingFile *const *files;
	bool		is_rolled_back; /* set when its rows or files are discarded */
} PendingView;

/* commands that have changed the lake table of that key, for lake.pins() */
extern int	pending_operation_count(const char *key);

/*
 * Among the deletes of a log: all rows of the file whose first row it is.  No row
 * has such a number.
 */
#define PENDING_WHOLE_FILE	(UINT64CONST(1) << 63)

/* how much of a table's log there is */
typedef struct PendingExtent
{
	uint64		rows;			/* in pending_rows() */
	uint64		deletes;		/* row numbers */
	int			files;			/* of our own */
	int			reads;
	int			deferred;
	int			settled;		/* of the deferred ones */
	int			operations;
	/* after a TRUNCATE: what comes before these is gone */
	bool		is_truncated;
	uint64		truncated_rows;
	int			truncated_files;
	bool		is_pinned;
	bool		is_locked;		/* the base must be the newest at commit */
} PendingExtent;

/* what a command has staged; commands in order */
typedef struct PendingMark
{
	CommandId	cid;
	bool		is_merged;		/* its rows are in files with later ones */
	PendingExtent end;			/* of all but the last, which goes on */
} PendingMark;

/* a subtransaction that has staged something */
typedef struct PendingLevel
{
	int			nest_level;
	PendingExtent before;
	int			mark_count;
	PendingMark last_mark;
} PendingLevel;

typedef struct PendingRead
{
	PendingUse	use;
	const Predicate *filter;
} PendingRead;

typedef struct PendingDeferred
{
	void		(*fn) (void *arg);
	void	   *arg;
} PendingDeferred;

/* a file that rows have numbers of, and which of them are deleted */
typedef struct RegisteredFile
{
	PendingFile file;			/* first: the two are cast to each other */
	uint64	   *deleted;		/* one bit a row, NULL: none yet */
	uint64		word_count;
	bool		is_duplicate;	/* the snapshot lists it more than once */
} RegisteredFile;

/* A committed version, and the result of applying a chain of commits to it. */
typedef struct PendingBase
{
	const LakeRelation *committed;
	const LakeRelation *relation;
	List	   *commits;		/* LakeCommit */
} PendingBase;

/*
 * A lake table's changes are a chain of logs: a change of history, or writing to
 * another branch, ends one and begins the next (decisions 5.6).  What the former
 * ones have come to is a version that this transaction alone can read; the last
 * one is in pending_tables.
 */
struct PendingTable
{
	dlist_node	node;
	char	   *key;
	MemoryContext context;		/* of all that follows */
	LakeRelation *relation;		/* the version that the log applies to */
	const char *branch;			/* that rows are added to */
	const char *wap_id;			/* they are staged for an audit; NULL: not */

	/* ---- the chain ---- */
	PendingTable *previous;		/* NULL: the relation's version is committed */
	bool		is_sealed;		/* it is a former one */
	bool		is_checked;		/* a file catalog can commit it */
	CommandId	begun_cid;		/* that ended the former one */
	int			begun_level;	/* nest level that takes it back */
	size_t		first_put;		/* files from here on go with it */
	List	   *commits;		/* LakeCommit: from the committed version here */
	List	   *versions;		/* metadata files that they have made */
	List	   *superseded;		/* own files that are not needed at commit */

	/* ---- rebasing ---- */
	const LakeRelation *chain_base; /* see pending_base() */
	PinTime		base_time;		/* when the base was looked up, if pinned */
	MemoryContext base_context; /* of the last rebase; NULL: none */
	List	   *old_bases;		/* PendingBase, of a log with commits */
	int			deleters;		/* the writers that are UPDATEs or DELETEs */
	bool		has_stale_deleter;	/* one was running during a rebase */

	const WriteOptions *write;
	const LakeSchema *row_schema;	/* of rows; NULL: not made yet */
	RowBuffer  *rows;
	char	   *file_prefix;	/* NULL until a file is named */
	int			file_number;	/* of the next file */

	/* the log */
	PendingExtent extent;
	int			mark_count;
	int			mark_room;
	PendingMark *marks;
	int			level_count;
	int			level_room;
	PendingLevel *levels;
	uint64		delete_room;
	RowNumber  *deletes;
	int			file_room;
	RegisteredFile **files;		/* our own */
	int			read_room;
	PendingRead *reads;
	int			deferred_room;
	PendingDeferred *deferred;

	/* numbers of rows of files */
	int			registered_count;
	int			registered_room;
	RegisteredFile **registered;	/* by first number */
	HTAB	   *by_path;
	List	   *specs;			/* LakePartitionSpec of their tasks */
	RowNumber	next_first;

	/* rows of the store that are deleted, one bit each */
	uint64	   *deleted_rows;
	uint64		deleted_words;

	/* rows that have become too many for memory */
	DataWriter *sink;
	MemoryContext sink_context;
	int			sink_level;		/* nest level that takes them with it */
	CommandId	sink_cid;		/* of their last command */
	bool		sink_has_ids;	/* of rows (v3) */
	bool		sink_failed;	/* its level must roll back */

	/* xact.c's */
	CommitStats *stats;			/* NULL until the commit */
	bool		is_swapped;		/* the pointer was moved */

	struct Inserter *inserters; /* modify.c's */
	int			writers;		/* running statements that write to the log */
	bool		is_settling;
	dlist_head	view_holds;		/* one for each scan that uses a view */
	struct BuiltView *newest_view;
};

/* PendingTable of this transaction, in the order of their first operations */
extern dlist_head pending_tables;

/* counts transactions of the session, to tell what is from an earlier one */
extern uint64 pending_transaction;

/* pending_find() by the lake table's key */
extern PendingTable *pending_find_key(const char *key);

/* The committed version that the log and its chain are based on now. */
extern const LakeRelation *pending_base(const PendingTable *table);

/* the first log of the chain */
extern const PendingTable *pending_first(const PendingTable *table);

/* grows an array in the table's context to hold count + 1 elements */
#define PENDING_GROW(table, array, count, room) \
	((array) = pending_grow((table)->context, (array), (count), &(room), \
						   sizeof *(array)))

extern void *pending_grow(MemoryContext context, void *array, int count,
						  int *room, Size size);

/* columns of rows and of files that are written anew */
extern const LakeSchema *pending_row_schema(PendingTable *table);

/* nest level of the (sub)transaction that the log's end belongs to */
extern int	pending_level(const PendingTable *table);

/* the transaction is over: whatever there was is gone with its memory */
extern void pending_forget(void);

/* Does this log (not its chain) hold added or deleted rows? */
extern bool pending_has_rows(const PendingTable *table);

/* Is the log independent of any table, for example after a rollback? */
extern bool pending_is_blank(const PendingTable *table);

/* has anything been done to rows or history that is there still? */
extern bool pending_has_changes(const PendingTable *table);

/* the bits that are set, of an array that may be NULL */
extern LakeBitmap *pending_bits_to_bitmap(LakeArena *arena,
										  const uint64 *words,
										  uint64 word_count);

/* what files are written by; the base's */
extern const WriteOptions *pending_write_options(const PendingTable *table);

/* for files, and to read those that are not published */
extern ObjectStore *pending_store(PendingTable *table);

/* Do pending changes depend on the version that they were made on? */
extern bool pending_is_pinned(const LakeRelation *relation);

/*
 * A log for the table, pinned to the relation's version; former NULL: its first
 * one.  The caller puts it into its place.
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
