/*
 * The staged tables themselves, for the files that make files and commits of
 * them.
 */
#ifndef LAKE_STAGED_INT_H
#define LAKE_STAGED_INT_H

#include "pg/pending/pending_table.h"

#include "lib/ilist.h"
#include "utils/hsearch.h"

/*
 * Among the deletes of a log: all rows of the file whose first row it is.  No row
 * has such a number.
 */
#define STAGED_WHOLE_FILE	(UINT64CONST(1) << 63)

/* how much of a table's log there is */
typedef struct StagedExtent
{
	uint64		rows;			/* in staged_rows() */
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
} StagedExtent;

/* what a command has staged; commands in order */
typedef struct StagedMark
{
	CommandId	cid;
	bool		is_merged;		/* its rows are in files with later ones */
	StagedExtent end;			/* of all but the last, which goes on */
} StagedMark;

/* a subtransaction that has staged something */
typedef struct StagedLevel
{
	int			nest_level;
	StagedExtent before;
	int			mark_count;
	StagedMark	last_mark;
} StagedLevel;

typedef struct StagedRead
{
	StagedUse	use;
	const Predicate *filter;
} StagedRead;

typedef struct StagedDeferred
{
	void		(*fn) (void *arg);
	void	   *arg;
} StagedDeferred;

/* a file that rows have numbers of, and which of them are deleted */
typedef struct RegisteredFile
{
	StagedFile	file;			/* first: the two are cast to each other */
	uint64	   *deleted;		/* one bit a row, NULL: none yet */
	uint64		word_count;
	bool		is_duplicate;	/* the snapshot lists it more than once */
} RegisteredFile;

/* A committed version, and the result of applying a chain of commits to it. */
typedef struct StagedBase
{
	const LakeRelation *committed;
	const LakeRelation *relation;
	List	   *commits;		/* LakeCommit */
} StagedBase;

/*
 * A lake table's changes are a chain of logs: a change of history, or writing to
 * another branch, ends one and begins the next (decisions 5.6).  What the former
 * ones have come to is a version that this transaction alone can read; the last
 * one is in staged_tables.
 */
struct StagedTable
{
	dlist_node	node;
	char	   *key;
	MemoryContext context;		/* of all that follows */
	LakeRelation *relation;		/* the version that the log applies to */
	const char *branch;			/* that rows are added to */
	const char *wap_id;			/* they are staged for an audit; NULL: not */

	/* ---- the chain ---- */
	StagedTable *former;		/* NULL: the relation's version is committed */
	bool		is_sealed;		/* it is a former one */
	bool		is_checked;		/* a file catalog can commit it */
	CommandId	begun_cid;		/* that ended the former one */
	int			begun_level;	/* nest level that takes it back */
	size_t		first_put;		/* files from here on go with it */
	List	   *commits;		/* LakeCommit: from the committed version here */
	List	   *versions;		/* metadata files that they have made */
	List	   *superseded;		/* own files that are not needed at commit */

	/* ---- rebasing ---- */
	const LakeRelation *chain_base; /* see staged_base() */
	PinTime		base_time;		/* when the base was looked up, if pinned */
	MemoryContext base_context; /* of the last rebase; NULL: none */
	List	   *old_bases;		/* StagedBase, of a log with commits */
	int			deleters;		/* the writers that are UPDATEs or DELETEs */
	bool		has_stale_deleter;	/* one was running during a rebase */

	const WriteOptions *write;
	const LakeSchema *row_schema;	/* of rows; NULL: not made yet */
	RowStore   *rows;
	char	   *file_prefix;	/* NULL until a file is named */
	int			file_number;	/* of the next file */

	/* the log */
	StagedExtent extent;
	int			mark_count;
	int			mark_room;
	StagedMark *marks;
	int			level_count;
	int			level_room;
	StagedLevel *levels;
	uint64		delete_room;
	RowNumber  *deletes;
	int			file_room;
	RegisteredFile **files;		/* our own */
	int			read_room;
	StagedRead *reads;
	int			deferred_room;
	StagedDeferred *deferred;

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
	FileSink   *sink;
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

/*
 * Places where tests hold a transaction (make STOP_POINTS=1); nothing in the
 * library that is installed.
 */
#ifdef LAKE_STOP_POINTS
extern void stop_points_init(void);
extern void stop_calls_init(void);
extern void stop_point(const char *name);
#else
#define stop_points_init() ((void) 0)
#define stop_point(name) ((void) 0)
#endif

/* StagedTable of this transaction, in the order of their first operations */
extern dlist_head staged_tables;

/* counts transactions of the session, to tell what is from an earlier one */
extern uint64 staged_transaction;

/* staged_find() by the lake table's key */
extern StagedTable *staged_find_key(const char *key);

/* The committed version that the log and its chain are based on now. */
extern const LakeRelation *staged_base(const StagedTable *table);

/* the first log of the chain */
extern const StagedTable *staged_first(const StagedTable *table);

/*
 * A log for the table, pinned to the relation's version; former NULL: its first
 * one.  The caller puts it into its place.
 */
extern StagedTable *staged_create(const LakeRelation *relation,
								  StagedTable *former);

/* grows an array in the table's context to hold count + 1 elements */
#define STAGED_GROW(table, array, count, room) \
	((array) = staged_grow((table)->context, (array), (count), &(room), \
						   sizeof *(array)))

extern void *staged_grow(MemoryContext context, void *array, int count,
						 int *room, Size size);

/* columns of rows and of files that are written anew */
extern const LakeSchema *staged_row_schema(StagedTable *table);

/* has anything been done to rows or history that is there still? */
extern bool staged_has_changes(const StagedTable *table);

/* adds to the log as an operation of the current command */
extern void staged_note(StagedTable *table);

/* nest level of the (sub)transaction that the log's end belongs to */
extern int	staged_level(const StagedTable *table);

/* runs what has been deferred */
extern void staged_settle(StagedTable *table);

/* a subtransaction at that nest level is over */
extern void staged_end_subtransaction(bool is_commit, int nest_level);

/* the transaction is over: whatever there was is gone with its memory */
extern void staged_forget(void);

/* ---- staged_layout.c ---- */

/* Does this log (not its chain) hold added or deleted rows? */
extern bool staged_has_rows(const StagedTable *table);

/* Is the log independent of any table, for example after a rollback? */
extern bool staged_is_blank(const StagedTable *table);

/*
 * Throws 40001 unless the pending changes fit this version of the table.  Scans
 * and writes need the same UUID, format version and schema.  A commit passes
 * as_files, because data files also survive an upgrade and compatible schema
 * evolution.
 */
extern void staged_check_table(const StagedTable *table, const LakeTable *lake,
							   bool as_files);

/* Throws 40001 if a statement would begin to change rows of an outdated version. */
extern void staged_check_version(StagedTable *table,
								 const LakeRelation *relation, StagedUse use);

/* Throws 55006 if the log has ended, so that further changes would be lost. */
extern void staged_check_unsealed(const StagedTable *table);

/* Forgets everything that a log without rows has derived from the schema. */
extern void staged_reset_layout(StagedTable *table);

/* Resets the layout if the log has moved to another schema or format version. */
extern void staged_follow_layout(StagedTable *table);

/* Counts a running writer for as long as the current memory context lives. */
extern void staged_hold_writer(StagedTable *table, StagedUse use);

/* ---- staged_rebase.c ---- */

/* Installs the pin_resolver, which rebases a log when its table is opened. */
extern void staged_rebase_init(void);

/*
 * Validates the filter that was added last, if its statement reads an older
 * version (relation) than the log has been rebased onto.  Throws 40001.
 */
extern void staged_validate_read(StagedTable *table,
								 const LakeRelation *relation);

/*
 * A commit does not describe rows that were deleted before a TRUNCATE.  Throws
 * 40001 if one of them is missing from the version at location, on which the
 * chain's commit with index step is about to be built.
 */
extern void staged_validate_truncated(const StagedTable *table, int step,
									  const char *location);

/* ---- staged_chain.c ---- */

/*
 * What a commit is made with, of the table's rows (changes), or of what the
 * caller adds.
 */
extern CommitOptions *staged_commit_options(StagedTable *table,
											const ChangeSet *changes);

/*
 * Ends the log, for another branch or a change of history that options describe
 * (NULL: none), and returns the next one.  *attempt, unless NULL: what came of
 * the change.  Returns the same log if there was nothing to change.
 */
extern StagedTable *staged_end_log(StagedTable *table,
								   const LakeRelation *relation,
								   CommitOptions *options,
								   CommitAttempt *attempt);

/* the former log again, since the subtransaction that ended it is taken back */
extern StagedTable *staged_resume_log(StagedTable *table);

/* ---- staged_files.c, staged_deletes.c ---- */

/* takes back the log's last delete, which is not in it any more */
extern void staged_undelete(StagedTable *table, RowNumber number);

/*
 * Throws 40001 unless every committed row that the log deletes exists in the
 * relation's version.  Returns that version's ScanTasks of the files concerned,
 * in the current memory context.
 */
extern List *staged_validate_deletes(const StagedTable *table,
									 const LakeRelation *relation);

/* Registers these tasks again, with the delete files that they have now. */
extern void staged_refresh_tasks(StagedTable *table, List *tasks);

/*
 * An UPDATE or DELETE keeps reading its own version when a nested statement
 * rebases the log.  Validates what it has deleted since; throws 40001.
 */
extern void staged_validate_stale_deletes(StagedTable *table);

/* a file of our own */
extern void staged_add_file(StagedTable *table, const WrittenFile *written);

/* ---- staged_sink.c: rows that leave memory before the commit ---- */

/* the running command's rows go to a sink when they take too much memory */
extern void staged_spill(StagedTable *table);

/* so do those of former commands, before another one begins */
extern void staged_spill_former(StagedTable *table);

/* ends the sink: its files join the log, as of the command that added the rows */
extern void staged_end_sink(StagedTable *table);

/* throws when the sink is not whole: an outer level's in which something failed */
extern void staged_check_sink(const StagedTable *table);

/* the sink's files vanish */
extern void staged_cancel_sink(StagedTable *table);
extern void staged_sink_options(StagedTable *table, FileSinkOptions *options);

/* for names of files that belong together; in the current memory context */
extern char *staged_make_prefix(void);

/* ---- staged_view.c: what scans see ---- */

/* Returns how many of the table's marks belong to commands before curcid. */
extern int	staged_marks_before(const StagedTable *table, CommandId curcid);

/* After a rollback, flags the views that reach beyond the end of the log. */
extern void staged_invalidate_views(StagedTable *table);

/* the newest view, which nobody uses */
extern void staged_drop_view(StagedTable *table);

/* ---- staged_changes.c: what is left of the log at commit ---- */

/* the bits that are set, of an array that may be NULL */
extern LakeBitmap *staged_bits_to_bitmap(LakeArena *arena,
										 const uint64 *words,
										 uint64 word_count);

/* Sets the read filters of changes from the log; the array is in arena. */
extern void staged_describe_reads(const StagedTable *table, LakeArena *arena,
								  ChangeSet *changes);

/* writes the files and returns what they change; NULL: nothing at all */
extern const ChangeSet *staged_changes(StagedTable *table);

/* ---- leftovers.c: files that nobody needs after the commit ---- */

/*
 * Takes back what leftovers_queue has queued of the table's files if the version,
 * which has been published and will be committed, needs them.
 */
extern void leftovers_settle(const LakeRelation *relation,
							 const char *metadata_location);

/*
 * Queues the metadata files that the table's log has in the former version and
 * not in the next one, where its properties say so.
 */
extern void leftovers_queue_metadata(const LakeRelation *relation,
									 const char *former, const char *next);

/* ---- pointer.c: which metadata file is a table's current one ---- */

typedef struct TablePointer
{
	StagedTable *table;
	const char *location;		/* where it is, as far as known */
	const char *next;			/* where it shall be; NULL: it must stay */
	bool		may_move;		/* next can still be something */
	instr_time	locked_at;		/* since when; zero: it is not */
	int64		snapshot_id;	/* that next leads to; -1: none */
	/* of a file catalog: see metastore.h */
	uint64		file;
	const char *hint;
} TablePointer;

/* where a table's is now, whatever snapshots say; NULL: there is no such table */
extern const char *pointer_latest(const LakeRelation *relation);

/* the same; throws 42P01 if it is gone */
extern void pointer_find(TablePointer *pointer);

/* next has been written, and will be published with what this adds */
extern void pointer_prepare(TablePointer *pointer);

/*
 * The order in which pointers must be given: by key, those of file catalogs
 * after all others.
 */
extern int	pointer_compare(const LakeRelation *a, const LakeRelation *b);

/*
 * Moves each pointer to next, in this order, if it is still at location, and
 * locks it for the rest of the transaction.  Otherwise none of them, and
 * returns the one that was somewhere else, which its location tells then.
 * Throws 42P01 and 42809 if one is gone or has become a view's.
 */
extern const TablePointer *pointers_swap(TablePointer *pointers, int count);

/*
 * Locks them where they are now, so that nobody else can move them; those of file
 * catalogs against sessions of this database only.
 */
extern void pointers_lock(TablePointer *pointers, int count);

/* 42P01: another table has its name by now, or none */
extern _Noreturn void pointer_throw_gone(const TablePointer *pointer);

/* ---- file_pointer.c: the same for file catalogs, used by the above ---- */

extern bool is_in_files(const LakeRelation *relation);

/*
 * Throws 0A000 if the table cannot be written to: it is in a file catalog that
 * has other rules, or such a table has been changed before.
 */
extern void file_table_check(StagedTable *table);
extern void file_table_check_property(const char *key);
extern _Noreturn void file_table_throw_second(const LakeRelation *first,
											  const LakeRelation *second);

extern const char *file_pointer_latest(const LakeRelation *relation);
extern bool file_pointer_find(TablePointer *pointer);
extern void file_pointer_prepare(TablePointer *pointer);
extern void file_pointer_lock(TablePointer *pointer);

/*
 * False: it has moved.  A name that was given cannot be taken back, so this must
 * be the transaction's last step; interrupts are held from then on, until
 * file_pointer_rest, when all of the commit that is ours has been done.
 */
extern bool file_pointer_swap(TablePointer *pointer);
extern void file_pointer_rest(void);

/* before any other callback of transactions is registered */
extern void file_pointer_init(void);

#endif							/* LAKE_STAGED_INT_H */
