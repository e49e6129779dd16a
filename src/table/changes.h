/*
 * Description of the changes that a transaction makes to a table.
 *
 * The PostgreSQL layer records the files it added, the files it removed and
 * the filters needed to detect conflicts.  The table format turns these into
 * a commit.  Write options, history changes, and the options and result of a
 * commit attempt are also declared here.
 */
#ifndef LAKE_CHANGES_H
#define LAKE_CHANGES_H

#include "codec/codec.h"
#include "compute/predicate.h"
#include "compute/sort_order.h"
#include "compute/transform.h"
#include "io/store.h"
#include "table/stored_keys.h"
#include "table/task.h"
#include "types/type.h"
#include "types/value.h"

/* Metrics of one column in one file.  Absent values are -1 or NULL. */
typedef struct ColumnMetrics
{
	int32_t		field_id;		/* must be first */
	int64_t		size;			/* compressed bytes */
	int64_t		value_count;	/* NULLs and NaNs included */
	int64_t		null_count;
	int64_t		nan_count;
	/* single-value serialization, truncated according to the metrics mode */
	LakeBytes	lower;
	LakeBytes	upper;
} ColumnMetrics;

typedef enum WrittenKind
{
	WRITTEN_DATA,
	WRITTEN_POSITION_DELETES,	/* a Parquet file of path, pos */
	WRITTEN_DELETION_VECTOR		/* a blob of a Puffin file */
} WrittenKind;

/* A fully written data or delete file, which may not be synced yet. */
typedef struct WrittenFile
{
	WrittenKind kind;
	const char *path;			/* location to record in the manifest */
	const LakePartitionSpec *spec;
	const LakeValue *partition; /* spec->field_count values */
	int64_t		record_count;	/* rows, or deletion vector cardinality */
	int64_t		size;			/* file size in bytes */
	int			metric_count;
	const ColumnMetrics *metrics;	/* ascending by field id */
	int			split_count;
	const int64_t *split_offsets;
	int32_t		sort_order_id;	/* -1 if not specified */
	/* data file that all the deletes apply to; NULL if there are several */
	const char *referenced_file;
	int64_t		content_offset; /* deletion vector's byte offset, or -1 */
	int64_t		content_size;
	/* data sequence number, for a file that must not inherit the commit's */
	bool		has_sequence_number;
	int64_t		sequence_number;
} WrittenFile;

/* A live file to be removed from the table. */
typedef struct RemovedFile
{
	const char *path;			/* exactly as in the manifest */
	bool		is_deletes;
	int64_t		content_offset; /* deletion vector's byte offset, or -1 */
	FilePartition partition;	/* if known, it limits the search for the file */
} RemovedFile;

/* Values of the table properties write.{delete,update,merge}.mode. */
typedef enum ChangeMode
{
	CHANGE_COPY_ON_WRITE,
	CHANGE_MERGE_ON_READ		/* only if the format version allows it */
} ChangeMode;

/* Values of the table properties write.{delete,update,merge}.isolation-level. */
typedef enum ChangeIsolation
{
	CHANGE_SNAPSHOT,
	CHANGE_SERIALIZABLE
} ChangeIsolation;

/* Conflict detection data for one statement that deleted or updated rows. */
typedef struct ChangeRead
{
	bool		is_update;		/* false for a delete */
	bool		is_rewrite;		/* copy-on-write, else merge-on-read */
	ChangeIsolation isolation;
	/* the statement's normalized row filter; NULL matches every row */
	const Predicate *filter;
	bool		is_truncate;	/* TRUNCATE? */
	bool		is_merge;		/* a MERGE, for which is_update is set too */
	bool		is_recorded;	/* from the summary of a picked snapshot? */
} ChangeRead;

/* Its value if a Delta commit has a revert or rollback, and also writes of other statements */
#define INEXACT_WITH_WRITES "with-writes"

/* The first and the last of some consecutive commits; they may be the same. */
typedef struct CommitRange
{
	int64_t		first_id;
	int64_t		last_id;
} CommitRange;

/* Some ranges of one line of history */
typedef struct CommitRanges
{
	int			count;
	const CommitRange *items;
} CommitRanges;

/* The purpose of a change, where it matters.  All zero for ordinary writes. */
typedef struct ChangeIntent
{
	/* A concurrent revert of any of these commits is a conflict. */
	CommitRanges reverted;
	bool		is_inexact_revert;	/* see SUMMARY_INEXACT_REVERT */

	/*
	 * The commits whose rows a cherry-pick or merge copies.  A concurrent
	 * commit that may have applied the same changes is a conflict.
	 */
	CommitRanges picked;
	const char *source_branch;	/* that is merged, or NULL */
	const char *source_wap_id;	/* that is published, or NULL */

	/*
	 * Do the added files replace all data files of their partitions?  Those
	 * are listed as removed, and a concurrently added one is a conflict.
	 */
	bool		replaces_partitions;

	/* Further entries for the summary */
	int			summary_count;
	const KeyValue *summary;
} ChangeIntent;

/* Do the changes come from the table's history, and not from statements? */
static inline bool
intent_replays_history(const ChangeIntent *intent)
{
	return intent->reverted.count + intent->picked.count > 0;
}

/* File changes to be committed as one snapshot. */
typedef struct ChangeSet
{
	ChangeIntent intent;
	int			added_count;
	const WrittenFile *const *added;	/* data and delete files */
	int			removed_count;
	const RemovedFile *removed; /* a conflict unless all are still live */

	/* Change data files, which have all of the changed rows if there are any */
	int			feed_count;
	const WrittenFile *const *feed;

	/*
	 * Remove every live file, including concurrently added ones (TRUNCATE).
	 * If this is set, "removed" is empty.
	 */
	bool		removes_all;

	/* Values for the summary entries of copied_rows.h, or NULL */
	const char *copied_records;
	const char *deleted_positions;

	/* Set if the added files hold the same rows as the removed ones. */
	const struct FileRewrite *rewrite;

	/* A further requirement on the table, or NULL. */
	const struct ChangeCondition *condition;

	/*
	 * The snapshot that the statements read and its sequence number; -1 and 0
	 * for a table without snapshots.
	 */
	int64_t		base_snapshot_id;
	int64_t		base_sequence_number;
	const struct LakeTable *base_table; /* their version; needed only for
										 * TRUNCATE */
	int			read_count;
	const ChangeRead *reads;

	/*
	 * Data files that the added deletes refer to.  They must still be live.
	 * Depending on the format and isolation level, concurrent deletes from
	 * them are also a conflict.
	 */
	int			referenced_count;
	const char *const *referenced;
} ChangeSet;

/* The snapshot that a compaction is applied to, and where its files go. */
typedef struct RewriteBase
{
	ObjectStore *store;			/* must track uncommitted files */
	const struct LakeTable *table;
	const struct LakeSnapshot *snapshot;	/* NULL for an empty table */
	const char *file_prefix;	/* not used for any other file */
} RewriteBase;

/* A compaction, which adapts to concurrent commits instead of conflicting. */
typedef struct FileRewrite
{
	/*
	 * Returns changes that preserve the rows of base: either the given ones,
	 * or new ones in arena, which may be empty.  Every commit attempt must
	 * call this.  It may write files, but discards none.
	 */
	const ChangeSet *(*rebase) (LakeArena *arena, const ChangeSet *changes,
								const RewriteBase *base);
	int			revision;		/* how many rebases altered the added files */
} FileRewrite;

/* A requirement that every commit attempt must check. */
typedef struct ChangeCondition
{
	/*
	 * Returns NULL if head meets it, or else a sentence for a DETAIL, in
	 * arena.
	 */
	const char *(*find_conflict) (const struct ChangeCondition *condition, LakeArena *arena,
								  ObjectStore *store, const struct LakeTable *head);
} ChangeCondition;

/* Settings for new files, derived from the table's metadata and properties. */
typedef struct WriteOptions WriteOptions;

/* Which metrics manifests record for a column (write.metadata.metrics.*). */
typedef enum MetricsMode
{
	METRICS_NONE,
	METRICS_COUNTS,
	METRICS_TRUNCATE,			/* counts and truncated bounds */
	METRICS_FULL
} MetricsMode;

/* What a table's properties say about the Bloom filters of a column */
typedef enum BloomMode
{
	BLOOM_DEFAULT,				/* only for a key whose values are out of
								 * order */
	BLOOM_ALWAYS,
	BLOOM_NEVER
} BloomMode;

/* A row group ends at about this many keys if it has such a filter. */
#define KEY_GROUP_ROWS 60000

#define BLOOM_ENABLED_PROPERTY "write.parquet.bloom-filter-enabled.column."

typedef struct ColumnWriteOptions
{
	int32_t		field_id;		/* a primitive at any depth; must be first */
	MetricsMode metrics;
	int			width;			/* bound length for METRICS_TRUNCATE */
	BloomMode	bloom;
	double		bloom_fpp;		/* 0 for the default */
} ColumnWriteOptions;

/* The constraints that a lake table itself declares.  A format embeds this in its own state. */
typedef struct RowCheck
{
	/*
	 * Throws CHECK if a row violates one.  columns follow
	 * WriteOptions.schema.
	 */
	void		(*check) (const struct RowCheck *check, const LakeVector *const *columns,
						  uint32_t row);

	/*
	 * If one cannot be evaluated, the message with which check throws
	 * UNSUPPORTED
	 */
	const char *unsupported;
} RowCheck;

struct WriteOptions
{
	uint64_t	write_rules;	/* see LakeTable */
	int			format_version; /* see write_options_conflict() */

	/*
	 * How merge-on-read records deleted rows.  DELETE_POSITION files add to a
	 * data file's earlier deletes; a DELETE_VECTOR replaces them.
	 */
	DeleteKind	delete_kind;
	bool		deletes_need_count; /* must a file without a row count be
									 * rewritten? */
	bool		row_lineage;	/* must rewritten rows keep their row ids? */
	const LakeSchema *schema;	/* current schema */

	/*
	 * The same fields with the exact names and ids that files must have, or
	 * NULL.  Negative ids are not written.  Options and metrics of columns
	 * then use these ids.
	 */
	const LakeSchema *file_schema;
	const NameMapping *name_mapping;	/* reads such files; for
										 * feed_directory */
	const LakePartitionSpec *spec;	/* default partition spec */
	/* default sort order; NULL if there is none or it cannot be evaluated */
	const LakeSortOrder *sort_order;
	const char *data_directory; /* location, no trailing slash */
	const char *metadata_directory; /* location, no trailing slash */

	/*
	 * Returns the location for a new file in the given partition, allocated
	 * in arena.  The file name must be unique within the table.
	 */
	const char *(*locate) (LakeArena *arena, const WriteOptions *options,
						   const LakePartitionSpec *spec,
						   const LakeValue *partition, const char *name);

	/*
	 * If set, deletion vectors are written in Delta's file format instead of
	 * Puffin.  Returns the location for a new file of them, in arena.
	 */
	const char *(*locate_vectors) (LakeArena *arena, const WriteOptions *options);
	const char *feed_directory; /* for change data files; NULL if there are
								 * none */
	const RowCheck *row_check;	/* for new rows, or NULL */
	bool		object_layout;	/* write.object-storage.enabled */
	bool		object_partitions;	/* include partitions in such paths? */
	const char *table_location;
	const char *created_by;		/* writer name for file footers */
	KeyValue	footer_entry;	/* for data files; none if the key is NULL */
	/* write.parquet.* and, for delete files, write.delete.parquet.* */
	LakeCodec	codec;
	int32_t		level;
	uint64_t	row_group_bytes;
	size_t		page_bytes;
	uint32_t	page_rows;
	size_t		dictionary_bytes;
	size_t		bloom_max_bytes;	/* 0 for the default */
	bool		shreds_variants;
	uint64_t	target_file_bytes;
	LakeCodec	delete_codec;
	int32_t		delete_level;
	uint64_t	target_delete_bytes;
	bool		deletes_by_file;	/* write.delete.granularity = file */
	int			column_count;
	const ColumnWriteOptions *columns;	/* ascending by field id */

	/*
	 * The ids in "schema" of columns by which rows are looked up, and whether
	 * other lookups are expected.  Formats leave these to their caller.
	 */
	int			key_count;
	const int32_t *key_ids;
	bool		wants_short_pages;	/* see ParquetWriterOptions */
	/* write.{delete,update,merge}.{mode,isolation-level} */
	ChangeMode	delete_mode;
	ChangeMode	update_mode;
	ChangeMode	merge_mode;
	ChangeIsolation delete_isolation;
	ChangeIsolation update_isolation;
	ChangeIsolation merge_isolation;
	bool		conflicts_by_row;	/* can commits change different rows of a
									 * file? */
	bool		stages_for_audit;	/* write.wap.enabled */
	bool		is_append_only; /* must no rows be removed? */
	bool		has_limits;		/* is LakeType.limit set for some field? */

	/*
	 * Optional, for identity partitions of top-level columns.  Throws if the
	 * table cannot record a partition value, which is not NULL.
	 */
	void		(*check_partition) (const PartitionField *field, const LakeValue *value);

	/*
	 * Optional.  Throws if the table cannot hold one row of a top-level
	 * column, whose structs may lack some members.
	 */
	void		(*check_value) (const WriteOptions *options, const LakeField *column,
								const LakeVector *vector, uint32_t row);
	const void *format_state;	/* for callbacks, which may get a copy of this */
};

/* How often and for how long a commit is retried (commit.retry.*). */
typedef struct RetryPolicy
{
	int64_t		retries;		/* attempts after the first one */
	int64_t		min_wait_ms;
	int64_t		max_wait_ms;
	int64_t		total_ms;
} RetryPolicy;

typedef enum HistoryKind
{
	HISTORY_MOVE_BRANCH,		/* point a branch at an existing snapshot */
	HISTORY_SET_REF,			/* create or replace a branch or tag */
	HISTORY_DROP_REF,
	HISTORY_CHERRYPICK,			/* apply a snapshot's changes to main */
	HISTORY_REWRITE_MANIFESTS,	/* reorganize main's manifests; uses no ref */
	HISTORY_EXPIRE				/* remove snapshots and refs */
} HistoryKind;

/*
 * A change to a table's refs or snapshots.
 *
 * The ref must still be in the state that the caller saw when the change is
 * committed.  The first attempt is built on the metadata that the caller saw
 * and throws INVALID or UNDEFINED for an invalid request.  Later attempts
 * report a conflict instead.
 */
typedef struct HistoryChange
{
	HistoryKind kind;
	const char *ref;			/* name; unused for cherry-pick and expire */
	bool		is_tag;			/* false for a branch */

	/*
	 * The snapshot to move to, tag or cherry-pick.  For HISTORY_SET_REF, -1
	 * starts the branch at a new empty snapshot, which is necessary if the
	 * table has no snapshot yet.  Moving main to -1 rolls it back to such a
	 * snapshot.
	 */
	int64_t		snapshot_id;
	int64_t		seen_id;		/* ref's expected snapshot; -1 if no such ref */

	/*
	 * Retention settings for HISTORY_SET_REF.  -1 keeps the setting of the
	 * replaced ref, if there is one.
	 */
	int64_t		max_ref_age_ms;
	int64_t		max_snapshot_age_ms;
	int64_t		min_snapshots_to_keep;

	/*
	 * For HISTORY_CHERRYPICK, allow a fast-forward if the snapshot is a child
	 * of the head.  The caller reports the resulting snapshot id after the
	 * first attempt, so later attempts must make that attempt's choice or
	 * report a conflict.
	 */
	bool		may_fast_forward;

	/*
	 * Cherry-pick even if lost history could hide an earlier application, or
	 * if the recorded conditions match new rows?
	 */
	bool		is_forced;
	const char *source_branch;	/* that a cherry-pick merges, or NULL */
	bool		records_bases;	/* maintain PROPERTY_BRANCH_BASE? */

	/*
	 * For HISTORY_EXPIRE, the result of iceberg_find_expired().  The commit
	 * removes the snapshots, their snapshot log entries and their statistics
	 * from the metadata.  Unreferenced files are identified separately.
	 *
	 * Any attempt reports a conflict if a retained ref points to one of the
	 * snapshots.  It is also a conflict if, since the first attempt, another
	 * writer has moved a dropped ref, or has built on or cherry-picked one of
	 * the snapshots.  This ensures that no newer snapshot needs the expired
	 * files.  Concurrent expiration of the snapshots is not a conflict,
	 * unless history segments are involved.
	 */
	int			expired_count;
	const int64_t *expired;		/* snapshot ids */
	int			dropped_count;
	const char *const *dropped; /* ref names, never "main" */
	int64_t		first_kept;		/* these two are as in Expiry */
	int64_t		first_logged;
	int			restored_count; /* and so are these two */
	const int64_t *restored;

	/*
	 * PROPERTY_HISTORY_INDEX as the caller saw it, and its new value; NULL if
	 * absent
	 */
	const char *seen_index;
	const char *new_index;

	/* For HISTORY_REWRITE_MANIFESTS, the bytes available to sort entries. */
	size_t		sort_memory;
} HistoryChange;

/* Numbers of manifests that HISTORY_REWRITE_MANIFESTS replaced and created. */
typedef struct RewrittenManifests
{
	int32_t		rewritten;
	int32_t		added;
} RewrittenManifests;

/* Iceberg spec, "Snapshot Retention Policy" */
#define PROPERTY_MAX_SNAPSHOT_AGE	"history.expire.max-snapshot-age-ms"
#define PROPERTY_MIN_SNAPSHOTS		"history.expire.min-snapshots-to-keep"
#define PROPERTY_MAX_REF_AGE		"history.expire.max-ref-age-ms"
#define DEFAULT_MAX_SNAPSHOT_AGE_MS ((int64_t) 5 * 24 * 60 * 60 * 1000)

/* How many row ids a clone skips, so that it never assigns the same one as its source */
#define CLONE_ROW_ID_GAP ((int64_t) 1 << 48)

/* The id of a field that is being added; its children's ids are ignored. */
#define LAKE_NEW_FIELD	(-1)

/*
 * A request to change a table's definition.  Members that are NULL or 0 ask
 * for no change.  The others take effect in the order in which they appear.
 */
typedef struct TableEvolution
{
	int			format_version;

	/*
	 * The current schema with fields added, dropped, renamed or promoted.
	 * Fields with the id LAKE_NEW_FIELD are numbered in place.  The caller
	 * must verify that the rows satisfy a field that becomes required.
	 */
	LakeSchema *schema;
	const char *partition_by;	/* replaces all partition fields; may be "" */
	const char *drop_partition; /* the name of a partition field */
	const char *sort_by;		/* "" makes the table unsorted */

	/*
	 * Does a new field take the place of a dropped one of the same name, as
	 * an identifier field and in the partition spec and the sort order?  The
	 * caller must replace all files of all branches.
	 */
	bool		replaces_fields;
	bool		may_edit_specs; /* false if a server applies the updates */

	/* Is any concurrent commit that moves a branch a conflict? */
	bool		depends_on_rows;
} TableEvolution;

/*
 * A validated TableEvolution, whose contents only the table format knows.  It
 * conflicts with any concurrent change of the table's definition.
 */
typedef struct DefinitionChange DefinitionChange;

typedef struct LakeCommit LakeCommit;

/*
 * The changes that a commit makes to a table's metadata, and the requirements
 * that the table must meet for them to apply.  Only the table format knows the
 * contents.  They are immutable once the format has returned them.
 */
typedef struct TableUpdates TableUpdates;

typedef struct CommitOptions
{
	ObjectStore *store;			/* must track uncommitted files */
	const ChangeSet *changes;	/* NULL if no files change */
	const HistoryChange *history;	/* alternative to changes, or NULL */
	const DefinitionChange *definition; /* another alternative, or NULL */

	/*
	 * Another alternative, for the first commit of a chain: finished updates
	 * from a REST client, and the only metadata file that they apply to.
	 */
	const TableUpdates *updates;
	const char *updates_base;

	/*
	 * Target branch, or NULL for main.  A missing branch is reported as
	 * CONFLICT_HISTORY.
	 */
	const char *branch;

	/*
	 * Stage the snapshot for write-audit-publish (write.wap.enabled): its
	 * parent is the branch head, but the branch is not moved.
	 */
	bool		is_staged_only;

	/*
	 * The previous commit of this transaction, whose result this one builds
	 * on, or NULL to build on committed metadata.  The whole chain becomes
	 * visible atomically, as one new version.  The base snapshot of the
	 * changes may be one that an earlier commit in the chain created.
	 */
	const LakeCommit *previous;

	/*
	 * Expected table UUID; any other UUID is a conflict.  If NULL, the UUID
	 * seen by the first attempt is expected.
	 */
	const char *table_uuid;
	/* snapshot summary entries */
	int			summary_count;
	const KeyValue *summary;
	/* property changes (NULL to unset) */
	int			property_count;
	const KeyValue *properties;
	const char *file_prefix;	/* manifest name prefix, unique per commit */
	size_t		memory;			/* bytes for rewriting staged rows */
	const void *writer_options; /* see Catalog */
} CommitOptions;

/* Ways in which a concurrent commit can conflict with ours. */
typedef enum ConflictKind
{
	CONFLICT_NONE,
	CONFLICT_ADDED_ROWS,		/* it added rows that may match a filter */
	CONFLICT_REMOVED_FILE,		/* it removed a file that we change */
	CONFLICT_DELETED_ROWS,		/* it deleted rows from such a file */
	CONFLICT_HISTORY,			/* the base is not an ancestor of the head, or
								 * a ref or snapshot changed */
	CONFLICT_TABLE,				/* the definition or UUID changed */
	CONFLICT_KINDS
} ConflictKind;

/* Result of building a commit on one version of the table (the head). */
typedef struct CommitAttempt
{
	/*
	 * The updates of this commit and all previous commits of its chain,
	 * relative to the committed version on which the chain is built.  NULL on
	 * conflict, or if none of them changes anything.  Valid as long as the
	 * commits are.
	 */
	const TableUpdates *updates;
	bool		changed;		/* did this commit add any updates? */
	RewrittenManifests manifests;	/* zero for other kinds of changes */

	/*
	 * The target ref's resulting snapshot, or the staged snapshot, or
	 * otherwise main's.  A new snapshot keeps its id across attempts.
	 */
	int64_t		snapshot_id;

	/*
	 * On conflict, a sentence for the error's DETAIL that names the first
	 * conflicting file or the filter.  Otherwise NULL.
	 */
	const char *conflict;
	ConflictKind conflict_kind;
	const char *hint;			/* static advice for the conflict, or NULL */
} CommitAttempt;

/* Hints for a cherry-pick whose change has been applied, or might have been */
#define HINT_PICK_REVERTED "If the change has been reverted, revert that revert instead."
#define HINT_PICK_FORCE \
	"Check that the table lacks the snapshot's rows, and then pass force => true."

#endif							/* LAKE_CHANGES_H */
