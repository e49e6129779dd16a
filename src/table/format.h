/*
 * The interface that a table format implements.
 *
 * TableFormat covers loading metadata, choosing a snapshot, planning scans and
 * building commits.  Its history and cleanup operations are declared in
 * history.h and cleanup.h.
 *
 * An operation that is described as optional may be NULL, and a command that
 * needs it then fails with UNSUPPORTED.  Results are allocated in the arena
 * that is passed in, or point into the table.  A LakeTable is cached and
 * shared by users with different privileges, so it must not keep a store: an
 * operation that may have to read files is given one.
 *
 * A format that can write must pass test/conformance/format_suite.h.
 */
#ifndef LAKE_FORMAT_H
#define LAKE_FORMAT_H

#include "compute/predicate.h"
#include "compute/predicate_bounds.h"
#include "compute/transform.h"
#include "io/store.h"
#include "table/changes.h"
#include "table/column_summary.h"
#include "table/file_entry.h"
#include "table/handle.h"
#include "table/name_mapping.h"
#include "table/task.h"
#include "types/type.h"

/* The immutable state of a table, as described by one metadata file. */
typedef struct LakeTable LakeTable;
struct PickPlan;
struct PickRequest;

/* The timestamp_ms of a commit whose time cannot be determined */
#define LAKE_UNKNOWN_TIME (INT64_MIN + 1)

typedef struct LakeSnapshot
{
	int64_t		id;
	int64_t		parent_id;		/* -1 if none */
	int64_t		sequence_number;
	int64_t		timestamp_ms;	/* since 1970 UTC */
	int32_t		schema_id;		/* -1 if unknown */
	const char *operation;		/* NULL if unknown */
	bool		is_unsettled;	/* can a pending commit still become an
								 * ancestor? */
	/* totals from the snapshot summary; -1 if absent */
	int64_t		total_records;
	int64_t		total_data_files;
	int64_t		total_size;		/* bytes */
	int64_t		total_position_deletes;
	int64_t		total_equality_deletes;

	/*
	 * Its partition spec and schema, in a format whose LakeTable lists only
	 * the current ones; otherwise NULL.
	 */
	const LakePartitionSpec *spec;
	const LakeSchema *schema;
} LakeSnapshot;

/* Ways to specify which version of a table to read. */
typedef enum LakeSelectorKind
{
	LAKE_SELECT_CURRENT,		/* the head of the main branch */
	LAKE_SELECT_SNAPSHOT,		/* snapshot_id */
	LAKE_SELECT_TIME,			/* the snapshot current at time_us */
	LAKE_SELECT_REF				/* a branch or tag */
} LakeSelectorKind;

typedef struct LakeSelector
{
	LakeSelectorKind kind;
	int64_t		snapshot_id;
	int64_t		time_us;		/* since 1970 UTC */
	const char *ref;
} LakeSelector;

/* The snapshot and schema that a selector resolves to. */
typedef struct LakeVersion
{
	const LakeSnapshot *snapshot;	/* NULL for an empty table */

	/*
	 * The schema to read with: the table's current one for branches, the
	 * snapshot's own for tags, snapshot ids and times.
	 */
	const LakeSchema *schema;
	bool		is_branch;
} LakeVersion;

/* Definition of a table to be created. */
typedef struct TableCreation
{
	const char *location;		/* no trailing slash */
	int			format_version; /* 1, 2, 3 */

	/*
	 * The columns.  Creation overwrites their field ids in place, numbering
	 * from 1: top-level fields first, then the nested fields of each.
	 */
	LakeSchema *schema;
	const char *partition_by;	/* 'day(a), bucket(16, b)', or NULL */
	const char *sort_by;		/* 'a DESC NULLS LAST, b', or NULL */
	int			property_count;
	const KeyValue *properties;
	const char *uuid;			/* Iceberg only; NULL for a random one */
} TableCreation;

/* A new version of a table's metadata, for the catalog to name and store. */
typedef struct EncodedMetadata
{
	LakeBytes	contents;		/* as stored, possibly compressed */
	const char *directory;		/* where the table keeps its metadata */
	const char *suffix;			/* the required end of the file name */
	LakeTable  *table;			/* as open would return it, except that format
								 * and metadata_location are not set */
} EncodedMetadata;

/* How a version of a table relates to a commit whose outcome is unknown. */
typedef enum EvidenceMatch
{
	EVIDENCE_APPLIED,			/* it shows the commit's effects */
	EVIDENCE_APPLICABLE,		/* the commit could still be applied to it */
	EVIDENCE_CONFLICTS,			/* neither */
	EVIDENCE_REFUTED			/* nor can an earlier version have had it */
} EvidenceMatch;

/*
 * What to plan.  A format must honor predicate.  It may ignore the other inputs,
 * and then leaves the outputs alone.
 */
typedef struct PlanRequest
{
	const Predicate *predicate; /* normalized, or NULL for all rows */
	const LakeField *bounds_field;	/* a primitive field, or NULL */

	/* Each of these excludes all other inputs. */
	const FilePartition *partitions;	/* see table_plan_partitions() */
	size_t		partition_count;
	TaskFilter *filter;			/* see table_plan_filtered() */

	/*
	 * Output: the bounds of bounds_field for each task.  The counts in them
	 * tell only whether none or all of the values are NULL or NaN.
	 */
	const LakeBounds *bounds;
	bool		is_narrowed;	/* output: was partitions or filter applied? */
} PlanRequest;

/*
 * Operations on table properties.  A read-only format needs only "list".
 */
typedef struct PropertyOps
{
	/*
	 * Returns all properties; values may be NULL.  Throws CORRUPT if
	 * malformed.
	 */
	const KeyValue *(*list) (LakeArena *arena, const LakeTable *table,
							 int *count);

	/* The properties that name a directory that the table writes to */
	const char *const *path_keys;
	int			path_key_count;

	/*
	 * Returns the name of the implemented property that a key is a
	 * misspelling of, or NULL.  This is optional.
	 */
	const char *(*correct_name) (const char *key);

	/*
	 * Validates a property that a user sets, without regard to a table.
	 * Throws INVALID or CORRUPT for a bad value, and UNSUPPORTED for a key
	 * that the format defines but we do not implement.
	 */
	void		(*check_value) (LakeArena *arena, const char *key,
								const char *value);

	/*
	 * Throws unless the changes, which have passed check_value, can take
	 * effect on this table.  A NULL value removes the key.
	 */
	void		(*check_changes) (LakeArena *arena, ObjectStore *store,
								  const LakeTable *table, int count,
								  const KeyValue *changes);
} PropertyOps;

typedef struct TableFormat
{
	const char *name;			/* "iceberg" */
	bool		binds_by_name;	/* are field ids valid in one version only? */
	bool		has_record_keys;	/* can LakeTable.record_key be set? */
	const char *read_only_hint; /* why it cannot be written, or NULL */

	/* Groups of related operations; never NULL. */
	const struct HistoryOps *history;
	const struct CleanupOps *cleanup;
	const PropertyOps *properties;

	/*
	 * Reads a version into arena, using the handle's inline metadata if any.
	 * Throws MISSING, CORRUPT or UNSUPPORTED if it is absent, invalid or uses
	 * an unsupported feature.
	 */
	LakeTable  *(*open) (LakeArena *arena, ObjectStore *store,
						 const TableHandle *handle);

	/*
	 * Optional: returns text, in arena, from which open can read the same
	 * version as inline metadata, even if its file has been deleted.
	 */
	LakeBytes	(*metadata_text) (LakeArena *arena, const LakeTable *table);

	/*
	 * Resolves a selector.  The result points into table or arena.  If there
	 * is no match, throws UNDEFINED, naming the nearest known snapshot, time
	 * or ref.
	 */
	LakeVersion (*resolve) (LakeArena *arena, const LakeTable *table,
							ObjectStore *store, const LakeSelector *selector);

	/*
	 * Returns, in arena, the snapshot's data files that may contain matching
	 * rows, with their deletes.  A NULL snapshot yields an empty plan.
	 */
	const ScanPlan *(*plan) (LakeArena *arena, const LakeTable *table,
							 ObjectStore *store, const LakeSnapshot *snapshot,
							 PlanRequest *request);

	/*
	 * Fills estimates[] for count top-level primitive fields from the metrics
	 * of the snapshot's data files, ignoring deletes.  The values are
	 * read-only and valid until arena is reset.
	 */
	void		(*estimate) (LakeArena *arena, const LakeTable *table,
							 ObjectStore *store, const LakeSnapshot *snapshot,
							 const LakeField *const *fields, int count,
							 ColumnEstimate *estimates);

	/* Does estimate() open data files, which a query might not need? */
	bool		estimate_samples_files;

	/*
	 * Sets those totals in a copy of the snapshot that it can cheaply find or
	 * estimate.  See table_totals().
	 */
	void		(*totals) (LakeArena *arena, const LakeTable *table,
						   ObjectStore *store, const LakeSnapshot *snapshot,
						   LakeSnapshot *totals);

	/*
	 * Optional.  Passes the snapshot's next files to the listing, with all
	 * that is recorded about them.  See table_list_files() for the default.
	 */
	void		(*list_files) (LakeArena *arena, const LakeTable *table,
							   ObjectStore *store, const LakeSnapshot *snapshot,
							   FileListing *listing);

	/* ---- writing: a read-only format leaves everything below NULL ---- */

	/* The format version of a new table, unless the user chooses one. */
	int			default_version;

	/* The first version in which fields can have default values, or INT_MAX */
	int			field_defaults_since;

	/* The first version that has geometry and geography, or 0 if none does */
	int			spatial_types_since;

	/* Can evolve widen a field without a rewrite?  See lake_type_widens(). */
	bool		promotes_types;

	/*
	 * Returns the name of the first member of creation that an existing table
	 * does not satisfy, or NULL.  Ignores the schema and members that are
	 * NULL or 0.  Throws INVALID for a malformed partition_by or sort_by.
	 */
	const char *(*creation_mismatch) (LakeArena *arena, ObjectStore *store,
									  const LakeTable *table,
									  const TableCreation *creation);

	/*
	 * Throws UNSUPPORTED if a commit could not remove all files of the
	 * snapshot, which is NULL for an empty table.
	 */
	void		(*check_truncate) (LakeArena *arena, ObjectStore *store,
								   const LakeTable *table,
								   const LakeSnapshot *snapshot);

	/*
	 * Fills the zeroed *plan, allocating in arena; see pick_plan.h.  NULL in
	 * a format that stages its rows.
	 */
	void		(*plan_pick) (LakeArena *arena, const LakeTable *table, ObjectStore *store,
							  const struct PickRequest *request, struct PickPlan *plan);

	/*
	 * Returns the settings for writing files to the table, in arena.  Throws
	 * INVALID for a malformed property, and UNSUPPORTED for encryption, other
	 * file formats or unknown transforms.
	 */
	const WriteOptions *(*write_options) (LakeArena *arena,
										  const LakeTable *table);

	/*
	 * Would HISTORY_REWRITE_MANIFESTS combine enough small manifests to be
	 * worth its cost?  NULL if the format does not support that change.
	 */
	bool		(*needs_manifest_rewrite) (LakeArena *arena, ObjectStore *store,
										   const LakeTable *table);

	/*
	 * Optional.  Would that change erase the partition values of files that
	 * were removed by a commit with a sequence number below "before"?
	 */
	bool		(*lists_removed_partitions) (LakeArena *arena, ObjectStore *store,
											 const LakeTable *table, int64_t before);

	/* The table's retry policy; a malformed property gets its default. */
	RetryPolicy (*retry_policy) (const LakeTable *table);

	/*
	 * Creates the state of a commit in arena, to be reused by all its
	 * attempts.  options must remain valid for the lifetime of arena.
	 */
	LakeCommit *(*commit_create) (LakeArena *arena,
								  const CommitOptions *options);

	/*
	 * Checks for conflicts between the base snapshot and head, then writes
	 * the manifests of a new version on top of head as uncommitted files.
	 * Files from earlier attempts are reused or discarded.  The caller must
	 * sync the files and pass the returned updates to the catalog.
	 *
	 * In a chain, head must be the result of the previous commit's latest
	 * attempt.  If head already contains a snapshot from an earlier attempt,
	 * that attempt succeeded, and no updates are returned.
	 */
	CommitAttempt (*commit_build) (LakeCommit *commit, const LakeTable *head);

	/* Returns CommitAttempt.updates of the commit's latest attempt. */
	const TableUpdates *(*commit_updates) (const LakeCommit *commit);

	/*
	 * Optional.  Returns the ids of the snapshots in which updates may change
	 * rows, and of earlier ones that they make current, in arena.
	 */
	const int64_t *(*new_snapshots) (LakeArena *arena, const TableUpdates *updates, size_t *count);

	/*
	 * Set by a format whose writers choose the time of a commit.  Returns the
	 * earliest one, in Unix milliseconds, that keeps the history in order.
	 * updates may be NULL.
	 */
	int64_t		(*earliest_time) (LakeArena *arena, const LakeTable *base,
								  const TableUpdates *updates);

	/*
	 * Set with new_snapshots.  Returns final updates, in arena, that borrow
	 * from the given ones.  All of them take effect at time_ms, if the format
	 * has earliest_time.  The new snapshots that new_snapshots lists get the
	 * summary entries in "transaction", which end with a NULL key.
	 */
	const TableUpdates *(*stamp) (LakeArena *arena, const LakeTable *base,
								  const TableUpdates *updates, int64_t time_ms,
								  const KeyValue *transaction);

	/*
	 * Checks only the read filters of the changes against what happened
	 * between base and head.  Writes nothing; sets only the conflict fields.
	 */
	CommitAttempt (*commit_validate) (LakeCommit *commit, const LakeTable *head);

	/*
	 * Returns a commit, in arena, with the same changes and snapshot id, that
	 * builds on previous (which may be NULL).  Building it leaves the files
	 * of the original readable.  The original must outlive the copy.
	 */
	LakeCommit *(*commit_copy) (LakeArena *arena, LakeCommit *original,
								const LakeCommit *previous,
								const char *file_prefix);

	/* Discards the files that only the originals of a copy needed. */
	void		(*commit_discard_originals) (LakeCommit *commit);

	/*
	 * Set by a format to which the files of a ChangeSet are only staged.  Its
	 * first commit_build rewrites and discards them, and head must then
	 * outlive the commit.  Such a format has no chains of commits, and needs
	 * none of the four operations that follow.
	 *
	 * Returns the files, in arena, with the rows whose keys the updates add.
	 */
	const ScanPlan *(*plan_inserted) (LakeArena *arena, const TableUpdates *updates);

	/*
	 * Returns the updates that create a table, in arena.  Throws INVALID,
	 * naming the column or option, if the definition is invalid for the
	 * format version or has invalid partition fields.
	 */
	const TableUpdates *(*create) (LakeArena *arena, const TableCreation *creation);

	/*
	 * Optional.  Returns the updates, in arena, that create a table at
	 * location with the definition and the files of a version of this one.
	 * Its first snapshot has that version's id.  If version is NULL, the new
	 * table is empty and independent.  Writes no file.  Throws UNSUPPORTED
	 * for obsolete forms of metadata.
	 */
	const TableUpdates *(*copy) (LakeArena *arena, const LakeTable *table, ObjectStore *store,
								 const LakeVersion *version, const char *location);

	/*
	 * Validates a change of the table's definition.  The result is in arena
	 * and does not reference the arguments.  Throws INVALID or UNDEFINED for
	 * a bad request, and UNSUPPORTED if the format does not allow the change.
	 */
	const DefinitionChange *(*evolve) (LakeArena *arena, const LakeTable *table,
									   const TableEvolution *evolution);

	/*
	 * Applies updates to base, which is NULL for a new table, and returns the
	 * resulting metadata file in arena.  Performs no I/O.  Throws INTERNAL if
	 * base does not meet the requirements; the version that the updates were
	 * built on always does.  With may_compress, a large file is compressed
	 * unless the table's properties forbid that.
	 */
	EncodedMetadata (*encode) (LakeArena *arena, const LakeTable *base,
							   const TableUpdates *updates, bool may_compress);

	/*
	 * Like encode, but returns the resulting table, which does not reference
	 * base or updates.  location becomes its metadata_location; no such file
	 * needs to exist.
	 */
	LakeTable  *(*apply) (LakeArena *arena, const LakeTable *base,
						  const TableUpdates *updates, const char *location);

	/*
	 * Returns UTF-8 text, in arena, by which match_evidence can recognize the
	 * updates in a version of the same table, even in another session.
	 */
	const char *(*commit_evidence) (LakeArena *arena, const TableUpdates *updates);

	/* Compares a version with evidence.  Throws CORRUPT if that is invalid. */
	EvidenceMatch (*match_evidence) (LakeArena *arena, const LakeTable *table,
									 const char *evidence);

	/*
	 * Searches the files of a version, such as its log or manifest list, for
	 * the commit.  Any result but EVIDENCE_APPLIED and EVIDENCE_REFUTED means
	 * that they do not tell.  A format with a log needs no match_evidence.
	 */
	EvidenceMatch (*search_files) (LakeArena *arena, const LakeTable *table,
								   ObjectStore *store, const char *evidence);
} TableFormat;

struct LakeTable
{
	const TableFormat *format;
	LakeArena  *arena;			/* owns the table and its contents */
	const char *metadata_location;
	size_t		metadata_size;	/* bytes in that file; Iceberg only */
	const char *inline_metadata;	/* copy of TableHandle.metadata */

	/*
	 * If opening inline metadata read other files, one of them, or else NULL.
	 * It is what the access check reads when the table is found in a cache.
	 */
	const char *source_file;

	/* What every store that reads it must pass to object_versions_declare() */
	const struct ObjectVersion *objects;
	size_t		object_count;
	const char *location;
	const char *uuid;			/* may be NULL in format version 1 */
	int			format_version;
	int64_t		next_row_id;	/* 0 without row lineage */

	/*
	 * A hash of the constraints and other settings that pending rows must
	 * have been written under, besides the format version and schema; or 0.
	 */
	uint64_t	write_rules;
	const LakeSchema *schema;	/* current schema */
	int			schema_count;
	const LakeSchema *const *schemas;
	int			spec_count;
	const LakePartitionSpec *specs; /* current and earlier partition specs */
	const LakeSnapshot *current_snapshot;	/* NULL for an empty table */
	const NameMapping *name_mapping;	/* NULL if the table has none */

	bool		forbids_compaction; /* does its catalog reserve that for
									 * itself? */

	/* The columns that writers must keep unique within each partition */
	int			record_key_count;
	const char *const *record_key;
};

/* Can a table of this format and version have geometries and geographies? */
static inline bool
format_has_spatial_types(const TableFormat *format, int version)
{
	return format->spatial_types_since > 0 && version >= format->spatial_types_since;
}

/*
 * Throws UNSUPPORTED unless is_supported.  feature completes the message
 * 'table format "name" does not support ...'.
 */
extern void format_require(const TableFormat *format, bool is_supported,
						   const char *feature);

/* Returns a copy of options, in arena, for files with one more column, whose id is not stored. */
extern WriteOptions *write_options_add_column(LakeArena *arena, const WriteOptions *options,
											  const LakeField *field);

/* TableFormat.estimate for a format that records no column metrics. */
extern void format_estimate_nothing(LakeArena *arena, const LakeTable *table, ObjectStore *store,
									const LakeSnapshot *snapshot, const LakeField *const *fields,
									int count, ColumnEstimate *estimates);

/* Are these versions of one table?  Within a format, that is assumed if either has no UUID. */
extern bool format_is_same_table(const LakeTable *a, const LakeTable *b);

/* Does the format rewrite a transaction's files at commit?  See plan_inserted. */
static inline bool
format_stages_rows(const TableFormat *format)
{
	return format->plan_inserted != NULL;
}

/* Throws UNSUPPORTED if the format is read-only. */
extern void format_require_writable(const TableFormat *format);

/* Does the property name a directory that a table of this format writes to? */
extern bool property_is_path(const TableFormat *format, const char *key);

/*
 * Checks whether rows that were prepared with the given options are valid in
 * the table's present format version.  Finished files (as_files) remain valid
 * after an upgrade; buffered rows do not, because their layout depends on the
 * version.  Returns NULL if they are valid, or else a sentence for a DETAIL,
 * in arena.
 */
extern const char *write_options_conflict(LakeArena *arena,
										  const WriteOptions *options,
										  const LakeTable *table, bool as_files);

/* Calls TableFormat.plan with a normalized predicate, or NULL for all rows. */
static inline const ScanPlan *
table_plan(LakeArena *arena, const LakeTable *table, ObjectStore *store,
		   const LakeSnapshot *snapshot, const Predicate *predicate)
{
	PlanRequest request = {.predicate = predicate};

	return table->format->plan(arena, table, store, snapshot, &request);
}

/*
 * Plans at least those files of a snapshot that are in one of count partitions, in
 * arena.  This finds known files again without reading the whole table's metadata.
 */
extern const ScanPlan *table_plan_partitions(LakeArena *arena, const LakeTable *table,
											 ObjectStore *store, const LakeSnapshot *snapshot,
											 const FilePartition *partitions, size_t count);

/*
 * Passes every task of a snapshot to filter, and returns a plan in arena that has at
 * least the ones that it keeps.  The plan's totals cover all tasks.  This examines a
 * large table without holding all of its files in memory.
 */
extern const ScanPlan *table_plan_filtered(LakeArena *arena, const LakeTable *table,
										   ObjectStore *store, const LakeSnapshot *snapshot,
										   TaskFilter *filter);

/*
 * Returns a copy of a snapshot in which absent totals have been filled in where possible.
 * The numbers of files and rows may then be estimates.  arena is for temporary memory.
 */
extern LakeSnapshot table_totals(LakeArena *arena, const LakeTable *table, ObjectStore *store,
								 const LakeSnapshot *snapshot);

/*
 * Calls TableFormat.list_files.  Without it, lists the tasks of a full scan,
 * which must all have the same partition spec.
 */
extern void table_list_files(LakeArena *arena, const LakeTable *table, ObjectStore *store,
							 const LakeSnapshot *snapshot, FileListing *listing);

/*
 * Returns the version with this metadata file if the store has it in its cache,
 * pinned for holder, or else NULL.  Checks that the store may read the file, and
 * throws MISSING if it is gone.
 */
extern const LakeTable *format_find_cached(const TableFormat *format, LakeArena *holder,
										   ObjectStore *store, const char *location);

/*
 * Returns a cached version from the directory of the handle's metadata file, pinned
 * for holder, or NULL.  Access is not checked, so use only the parts of it that are
 * found to equal the handle's file.
 */
extern const LakeTable *format_find_sibling(LakeArena *holder, ObjectStore *store,
											const TableHandle *handle);

/*
 * Returns the cached version that was last opened with inline metadata for this location, pinned
 * for holder, or NULL.  It checks nothing, so the caller must recognize the table by that metadata.
 */
extern const LakeTable *format_find_inline(const TableFormat *format, LakeArena *holder,
										   ObjectStore *store, const char *location);

/* TableFormat.open through the store's cache.  The result is valid until holder is reset. */
extern const LakeTable *format_open_cached(LakeArena *holder, ObjectStore *store,
										   const TableHandle *handle);

/*
 * Evicts the unpinned versions that a cached version supersedes; see cache_label_version().
 * Call this for the versions that a catalog names, but not for history segments.
 */
extern void format_evict_superseded(struct LakeCache *cache, const LakeTable *table);

/* Returns the label for cache_label_part() of what only this snapshot needs, or 0 for NULL. */
extern uint64_t snapshot_cache_label(const LakeSnapshot *snapshot);

/* Gives the store's cache a version that a commit has just stored.  Do not use it afterwards. */
extern void format_cache_written(LakeArena *holder, ObjectStore *store, LakeTable *table);

/* TableFormat.open for a metadata file that no catalog has described. */
static inline LakeTable *
format_open_file(const TableFormat *format, LakeArena *arena,
				 ObjectStore *store, const char *location)
{
	const TableHandle handle = {.format = format, .location = location};

	return format->open(arena, store, &handle);
}

/*
 * Returns a version as its metadata file has it.  A catalog that sends the metadata itself
 * may leave out the metadata log, statistics files or snapshots.  The result is table if
 * that came from the file, or if there is no such file; otherwise it lives as long as holder.
 */
extern const LakeTable *format_open_complete(LakeArena *holder, ObjectStore *store,
											 const LakeTable *table);

/* Returns a copy in arena of a table property's value, or NULL if it is not set. */
extern const char *table_property(LakeArena *arena, const LakeTable *table, const char *key);

/*
 * Returns the field of another schema that changes of type have replaced by the field with this id,
 * or the reverse, or NULL.  Uses arena for temporary memory.
 */
extern const LakeField *table_replaced_field(LakeArena *arena, const LakeTable *table,
											 const LakeSchema *old, int32_t field_id);

#endif							/* LAKE_FORMAT_H */
