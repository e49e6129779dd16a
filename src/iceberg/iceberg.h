/*
 * Apache Iceberg, format versions 1 to 3.
 */
#ifndef LAKE_ICEBERG_H
#define LAKE_ICEBERG_H

#include "base/bytes.h"
#include "table/table.h"

/* the LakeFormat of Iceberg; its LakeTable is an IcebergTable */
extern const LakeFormat iceberg_format;

typedef struct IcebergTable IcebergTable;

/* limits, all LAKE_ERROR_LIMIT */
#define ICEBERG_MAX_METADATA_BYTES	((size_t) 1 << 30)
#define ICEBERG_MAX_MANIFEST_LIST_ENTRIES 1000000
/* data files that a scan reads, and delete files that it considers */
#define ICEBERG_MAX_PLANNED_FILES	10000000

/*
 * The text of a metadata file, decompressed if it is gzip; in arena.  Throws
 * MISSING, CORRUPT, LIMIT.
 */
extern LakeBytes iceberg_read_metadata_text(LakeArena *arena,
											LakeStore *store,
											const char *location);

/* the current snapshot, or another one in arena; NULL: the table has none such */
extern const LakeSnapshot *iceberg_find_snapshot(LakeArena *arena,
												 const LakeTable *table,
												 int64_t snapshot_id);

/* ---- table_history.c: what a metadata file says of its table's history ---- */

/* a snapshot as the metadata file has it */
typedef struct IcebergSnapshotInfo
{
	int64_t		id;
	bool		has_parent;
	int64_t		parent_id;
	int64_t		sequence_number;
	int64_t		timestamp_ms;
	int32_t		schema_id;		/* -1 unknown */
	const char *operation;		/* NULL: there is no summary, or an empty one */
	const char *manifest_list;	/* NULL: v1, manifests inline */
	int			summary_count;	/* without "operation" */
	const char *const *summary; /* key, value (NULL: null), key, value, ... */
} IcebergSnapshotInfo;

/* a value of the summary; NULL: it is not there, or null */
extern const char *iceberg_summary_value(const IcebergSnapshotInfo *info,
										 const char *key);

/*
 * All snapshots in the order of the file; NULL after the last.  The result is
 * valid until arena is reset, which the caller may do between two calls.
 */
typedef struct IcebergSnapshotWalk IcebergSnapshotWalk;

extern IcebergSnapshotWalk *iceberg_walk_snapshots(LakeArena *arena,
												   const LakeTable *table);
extern const IcebergSnapshotInfo *iceberg_next_snapshot(IcebergSnapshotWalk *walk,
														LakeArena *arena);

/* all snapshots of a table, without their summaries, to look them up by id */
typedef struct IcebergSnapshotIndex
{
	size_t		count;
	const IcebergSnapshotInfo *snapshots;	/* sorted by id */
} IcebergSnapshotIndex;

extern const IcebergSnapshotIndex *iceberg_index_snapshots(LakeArena *arena,
														   const LakeTable *table);

/* NULL: there is none by that id, or it has expired */
extern const IcebergSnapshotInfo *iceberg_index_find(const IcebergSnapshotIndex *index,
													 int64_t id);

/*
 * Marks the snapshots (by their place in the index) that are the head or one of
 * its ancestors, as far as parents are known; head -1: none.
 */
extern bool *iceberg_index_ancestors(LakeArena *arena,
									 const IcebergSnapshotIndex *index,
									 int64_t head);

/*
 * The snapshot and its ancestors, as far as parents are known, the newest
 * first; none if there is no such snapshot.
 */
extern const IcebergSnapshotInfo *const *iceberg_index_lineage(LakeArena *arena,
															   const IcebergSnapshotIndex *index,
															   int64_t head,
															   size_t *count);

typedef struct IcebergLogEntry
{
	int64_t		timestamp_ms;
	int64_t		snapshot_id;
} IcebergLogEntry;

typedef struct IcebergMetadataLogEntry
{
	int64_t		timestamp_ms;
	const char *file;
} IcebergMetadataLogEntry;

typedef struct IcebergRef
{
	const char *name;
	bool		is_tag;
	int64_t		snapshot_id;
	/* -1: not set */
	int64_t		max_ref_age_ms;
	int64_t		max_snapshot_age_ms;
	int64_t		min_snapshots_to_keep;
} IcebergRef;

/* arrays on arena; those of the file's snapshot-log, metadata-log and refs */
extern const IcebergLogEntry *iceberg_snapshot_log(LakeArena *arena,
												   const LakeTable *table,
												   size_t *count);

/*
 * The snapshot log by time: ascending, whatever the clocks did, and of equal
 * times the entry alone that is listed first, as in Java.
 */
extern const IcebergLogEntry *iceberg_timeline(LakeArena *arena,
											   const LakeTable *table,
											   size_t *count);

/* the entry of a timeline that was current then; NULL: there was none */
extern const IcebergLogEntry *iceberg_log_at(const IcebergLogEntry *timeline,
											 size_t count,
											 int64_t timestamp_ms);
extern const IcebergMetadataLogEntry *iceberg_metadata_log(LakeArena *arena,
														   const LakeTable *table,
														   size_t *count);

/* Puffin or Parquet, which the metadata alone refers to */
typedef struct IcebergStatisticsFile
{
	int64_t		snapshot_id;
	const char *path;
} IcebergStatisticsFile;

/* of columns and of partitions */
extern const IcebergStatisticsFile *iceberg_statistics_files(LakeArena *arena,
															 const LakeTable *table,
															 size_t *count);

/* sorted by name; main is there when there is a current snapshot */
extern const IcebergRef *iceberg_refs(LakeArena *arena, const LakeTable *table,
									  size_t *count);

/* by its name; NULL: there is none.  In arena. */
extern const IcebergRef *iceberg_find_ref(LakeArena *arena,
										  const LakeTable *table,
										  const char *name);

/* last-updated-ms */
extern int64_t iceberg_last_updated_ms(const LakeTable *table);

/* ---- expire.c: which snapshots and refs are too old ---- */

typedef struct ExpiryRules
{
	int64_t		now_ms;
	int64_t		older_than_ms;	/* ICEBERG_NONE: as the table's properties say */
	int64_t		retain_last;	/* of each branch; 0: as the properties say */
	/* snapshots that go whatever their age */
	int			named_count;
	const int64_t *named;
} ExpiryRules;

typedef struct Expiry
{
	int			snapshot_count;
	const int64_t *snapshots;	/* oldest first */
	int64_t		newest_ms;		/* time of the last of them */
	int			ref_count;
	const char *const *refs;

	/*
	 * A named one that refs which stay are at, and their names, quoted;
	 * nothing expires then.  NULL: there is none.
	 */
	int64_t		needed_id;
	const char *needed_by;
} Expiry;

/*
 * Decides by the metadata alone; the result is on arena.  Throws UNDEFINED for a
 * named snapshot that the table does not have, INVALID for properties that
 * cannot be understood.
 */
extern const Expiry *iceberg_find_expired(LakeArena *arena,
										  const LakeTable *table,
										  const ExpiryRules *rules);

/* false where files may belong to other tables too (gc.enabled) */
extern bool iceberg_allows_deletion(const LakeTable *table);

/* ---- table_directories.c: whose files are a table's own ---- */

typedef struct TableDirectories TableDirectories;

/* the table's location, and where its properties say that it writes; in arena */
extern const TableDirectories *iceberg_directories(LakeArena *arena,
												   const LakeTable *table);

/* where the table's new metadata files go; in arena */
extern const char *metadata_directory(LakeArena *arena, const LakeTable *table);

/* is it one of the properties that say where a table writes? */
extern bool iceberg_is_path_property(const char *key);

/* Returns the location of the directory at index, or NULL after the last. */
extern const char *iceberg_directory_at(const TableDirectories *directories,
										int index);

/* is the file in one of them?  See location_comparable. */
extern bool iceberg_directories_have(const TableDirectories *directories,
									 const char *comparable);

/* formats of other tables, by the directory that theirs have */
typedef struct OtherFormat
{
	const char *mark;
	const char *name;
} OtherFormat;

#define OTHER_FORMATS 2
extern const OtherFormat other_formats[OTHER_FORMATS];

/* ---- garbage.c: files that only expired snapshots need ---- */

typedef enum GarbageKind
{
	GARBAGE_DATA,
	GARBAGE_POSITION_DELETES,	/* files of deletion vectors too */
	GARBAGE_EQUALITY_DELETES,
	GARBAGE_MANIFEST,
	GARBAGE_MANIFEST_LIST,
	GARBAGE_STATISTICS,
	/* outside of the table's directories: may be somebody else's, and stays */
	GARBAGE_FOREIGN,
	GARBAGE_KINDS
} GarbageKind;

typedef struct GarbageFile
{
	GarbageKind kind;
	const char *path;			/* as the metadata has it */
} GarbageFile;

typedef struct Garbage Garbage;

/*
 * Begins with the table as it is with the snapshots that shall go; all in arena.
 * Reads the manifest lists of the others, and throws where one cannot be read.
 * Then garbage_read() until it is false, then garbage_settle(): nothing may be
 * deleted before.
 */
extern Garbage *garbage_create(LakeArena *arena, LakeStore *store,
							   const LakeTable *table, const int64_t *expired,
							   int count);

/*
 * Reads one of the lists and manifests that go.  What is absent is passed over.
 * A throw concerns that one alone: who catches it can call again, and the files
 * that it names stay.
 */
extern bool garbage_read(Garbage *garbage);

/*
 * Finds the files that snapshots still need among those that may go.  With newer,
 * those of another version of the table too; what both have is not read again.
 * Throws where a manifest that stays cannot be read: then nothing may be deleted.
 */
extern void garbage_settle(Garbage *garbage, const LakeTable *newer);

extern size_t garbage_count(const Garbage *garbage, GarbageKind kind);

/* all but foreign files, from position 0 on; NULL at the end */
extern const GarbageFile *garbage_next(const Garbage *garbage,
									   size_t *position);

/* ---- history_tree.c ---- */

/*
 * What a snapshot has changed, by its summary; ICEBERG_NONE: it does not say.
 * Rows of files that were written anew count on both sides; a compaction
 * changes none.  Equality deletes do not tell how many rows they remove.
 */
typedef struct IcebergChangeCounts
{
	int64_t		files_added;	/* delete files too */
	int64_t		files_removed;
	int64_t		rows_added;
	int64_t		rows_removed;
} IcebergChangeCounts;

extern void iceberg_count_changes(const IcebergSnapshotInfo *info,
								  IcebergChangeCounts *counts);

/* ---- history_lanes.c: the snapshots as a picture ---- */

typedef enum HistoryFormat
{
	HISTORY_TEXT,				/* as logs of version control have it */
	HISTORY_MERMAID,
	HISTORY_DOT					/* Graphviz */
} HistoryFormat;

typedef struct HistoryPicture
{
	HistoryFormat format;
	size_t		limit;			/* snapshots that are shown, the newest ones */
	bool		is_ascii;		/* other characters are escaped */

	/* a time in arena, as the user reads it; any number must do */
	const char *(*time_text) (LakeArena *arena, int64_t milliseconds);

	/* gets the lines in order, in UTF-8 and without their ends */
	void		(*put_line) (void *arg, const char *line);
	void	   *arg;
} HistoryPicture;

/*
 * What metadata calls its refs and writers is escaped: whatever it is, it
 * neither ends a line nor a label, nor moves a terminal's cursor.
 */
extern void iceberg_draw_history(LakeArena *arena, const LakeTable *table,
								 const HistoryPicture *picture);

/* ---- changelog.c: what happened between two snapshots ---- */

/* a snapshot and the one that it follows; -1: an empty table */
typedef struct IcebergStep
{
	int64_t		before_id;
	int64_t		after_id;
} IcebergStep;

/* the way from one snapshot to another */
typedef struct IcebergLineage
{
	/*
	 * Does the way lead there?  If not, it ends at end_id, whose parent is
	 * unknown or has expired.
	 */
	bool		is_complete;
	int64_t		end_id;

	/*
	 * The oldest first, without the snapshots that have rewritten files and
	 * changed no row (operation "replace").
	 */
	size_t		count;
	const IcebergStep *steps;
} IcebergLineage;

/* from -1: the empty table; to: a snapshot of the table.  In arena. */
extern IcebergLineage iceberg_lineage(LakeArena *arena, const LakeTable *table,
									  int64_t from, int64_t to);

/* a file whose rows are not the same in two snapshots */
typedef struct ChangedFile
{
	bool		is_added;		/* the rows are new, else they are gone */
	const ScanTask *task;		/* as the snapshot plans it that has them */

	/*
	 * The same file as planned for the other one, if it is there too, with
	 * other deletes: only what these remove counts.  NULL: all rows count.
	 */
	const ScanTask *other;
} ChangedFile;

typedef struct ChangePlan
{
	int			file_count;
	const ChangedFile *files;	/* gone rows first */
	int			added_count;	/* of files */
	double		rows;			/* about, before they are compared */
	double		bytes;			/* of the files */
} ChangePlan;

/*
 * Files that may hold rows of the predicate (normalised, NULL = all) in which
 * two snapshots of a table differ; either may be NULL, an empty table.  Rows
 * that were only written anew are in both a file that is gone and a new one.
 */
extern const ChangePlan *iceberg_plan_changes(LakeArena *arena,
											  const LakeTable *table,
											  LakeStore *store,
											  const LakeSnapshot *before,
											  const LakeSnapshot *after,
											  const Predicate *predicate);

/* ---- orphans.c: files that no version of a table has ---- */

typedef struct OrphanFile
{
	const char *path;			/* as the store has it, after path_map */
	const char *location;		/* as metadata would say it */
	const char *name;			/* its last component */
	bool		is_temporary;	/* its writer has not published it */
	int64_t		modified_ms;	/* since 1970 */
	bool		is_needed;		/* the caller may set it, too */
} OrphanFile;

typedef struct OrphanSearch OrphanSearch;

/*
 * Lists the files below a directory, without hidden ones, links, and directories
 * that hold the metadata of another table in any format.  In arena.  Throws
 * MISSING if there is no such directory.  The caller must have checked that the
 * table is the only owner of the directory.
 */
extern OrphanSearch *orphans_list(LakeArena *arena, LakeStore *store,
								  const LakeTable *table, const char *location);

/* the file of that path, if it is listed, is needed for another reason */
extern void orphans_need(const OrphanSearch *search, const char *path);

/* from position 0 on; NULL at the end */
extern OrphanFile *orphans_next(const OrphanSearch *search, size_t *position);

/*
 * Finds out which of the files a version of the table has.  The table must have
 * been read after the files were listed, and after whoever wrote them was known to
 * be done.  Throws MISSING where lists or manifests are gone: what they named
 * cannot be told then.
 */
extern void orphans_match(OrphanSearch *search, const LakeTable *table);

/* ---- manifest_filter.c ---- */

/*
 * Throws UNSUPPORTED if a commit could not remove all files of the snapshot
 * (NULL for an empty table), because a manifest's partition spec cannot be
 * written.  Reads the manifest list into arena.
 */
extern void iceberg_check_truncate(LakeArena *arena, LakeStore *store,
								   const LakeTable *table,
								   const LakeSnapshot *snapshot);

/* ---- property_rules.c ---- */

/*
 * Validates a property that a user sets, without regard to a table.  Throws
 * INVALID for a bad value, CORRUPT for a malformed name mapping, and UNSUPPORTED
 * for a key in one of Iceberg's namespaces that is not implemented.  Any other
 * key is user-defined and accepted.  Allocates in arena.
 */
extern void iceberg_check_property(LakeArena *arena, const char *key,
								   const char *value);

/*
 * Checks that count changes (key, value, key, value, ...; a NULL value removes
 * the key) can take effect on the table: its columns, format version, codecs and
 * allowed locations.  The values must have passed iceberg_check_property.
 * Properties unrelated to the changes are not examined, so bad ones can be
 * repaired one at a time.  Allocates in arena.
 */
extern void iceberg_check_property_changes(LakeArena *arena, LakeStore *store,
										   const LakeTable *table, int count,
										   const char *const *changes);

/*
 * Throws INVALID if a stored property has a value that would make a write or its
 * commit fail.  Properties that are not implemented are not examined.
 */
extern void iceberg_check_write_properties(const LakeTable *table);

/* ---- creation_match.c ---- */

/*
 * Returns the name of the first member of "creation" that the existing table does
 * not satisfy, or NULL.  The schema and members that are NULL or 0 are ignored.
 * Allocates in arena.  Throws INVALID for a bad partition_by or sort_by.
 */
extern const char *iceberg_creation_mismatch(LakeArena *arena, LakeStore *store,
											 const LakeTable *table,
											 const TableCreation *creation);

/* ---- properties.c ---- */

/*
 * A table property; NULL when it is not set, or null.  Throws CORRUPT when it is
 * not a string, or has a NUL character.
 */
extern const char *iceberg_property(const LakeTable *table, const char *key);

/* Is the value the string "true", in any case?  A malformed value is no error. */
extern bool iceberg_property_is_true(const LakeTable *table, const char *key);

/* as Java reads it: everything but "true", in any case, is false */
extern bool iceberg_property_bool(const LakeTable *table, const char *key,
								  bool if_unset);

/* all of them, which must be well-formed keys and strings or null (CORRUPT) */
extern int	iceberg_property_count(const LakeTable *table);
extern void iceberg_property_at(const LakeTable *table, int index,
								const char **key, const char **value);

/* Returns all *count partition specs; the array belongs to the table. */
extern const LakePartitionSpec *iceberg_specs(const LakeTable *table,
											  int *count);

extern const LakePartitionSpec *iceberg_find_spec(const LakeTable *table,
												  int32_t spec_id);

/*
 * Totals from a snapshot's manifest list alone (no manifest is opened): live
 * data files and rows, -1 where a writer left counts out.  For estimates.
 * arena is for what is needed meanwhile: the table's own may be a cache's, where
 * a throw would leave it, with the open file.
 */
typedef struct IcebergTotals
{
	int64_t		data_files;
	int64_t		data_rows;
	int64_t		delete_manifests;	/* with live entries */
} IcebergTotals;

extern void iceberg_totals(LakeArena *arena, LakeStore *store,
						   const LakeSnapshot *snapshot, IcebergTotals *totals);

/* ---- manifest_list.c ---- */

/* of the values of one partition field in a manifest */
typedef struct FieldSummary
{
	bool		has_null;		/* false: surely none is NULL */
	bool		has_nan;		/* false: surely none is NaN */
	bool		nan_is_known;	/* the list says has_nan */
	LakeBytes	lower;			/* data NULL: unknown */
	LakeBytes	upper;
} FieldSummary;

typedef struct ManifestFile
{
	const char *path;
	int64_t		length;			/* bytes; -1 unknown */
	int32_t		spec_id;		/* -1: only the manifest says it */
	bool		has_deletes;	/* content is 1 */
	int64_t		sequence_number;
	int64_t		min_sequence_number;	/* of live files' data */
	int64_t		snapshot_id;	/* that added the manifest; -1 unknown */
	int64_t		first_row_id;	/* -1 none */
	int64_t		added_files;	/* -1 unknown, as are the next */
	int64_t		existing_files;
	int64_t		deleted_files;
	int64_t		added_rows;
	int64_t		existing_rows;
	int64_t		deleted_rows;
	int64_t		live_files;		/* added and existing */
	int64_t		live_rows;
	LakeBytes	key_metadata;	/* data NULL: none */
	bool		has_summaries;	/* false: the list has none, not even 0 */
	int			summary_count;	/* 0: nothing is known */
	const FieldSummary *summaries;	/* in order of the spec's fields */
} ManifestFile;

/* the manifests of a snapshot, in arena */
extern const ManifestFile *manifest_list_read(LakeArena *arena,
											  LakeStore *store,
											  const LakeSnapshot *snapshot,
											  size_t *count);

/* ---- entry_walk.c: all that a manifest says of its files ---- */

/* an integer that is not there */
#define ICEBERG_NONE INT64_MIN

typedef enum EntryStatus
{
	STATUS_EXISTING,
	STATUS_ADDED,
	STATUS_DELETED
} EntryStatus;

typedef enum FileContent
{
	CONTENT_DATA,
	CONTENT_POSITION_DELETES,	/* deletion vectors too */
	CONTENT_EQUALITY_DELETES
} FileContent;

/* a column's part of a map of counts or bounds */
typedef struct FieldMetric
{
	int32_t		field_id;
	uint32_t	position;		/* in the map as it was written */
	int64_t		count;
	LakeBytes	bound;
} FieldMetric;

/* one of those maps: ascending by field id; of equal ones the last counts */
typedef struct FieldMetrics
{
	size_t		count;
	const FieldMetric *fields;	/* NULL: the file has no such map */
} FieldMetrics;

typedef enum MetricKind
{
	METRIC_COLUMN_SIZE,
	METRIC_VALUE_COUNT,
	METRIC_NULL_COUNT,
	METRIC_NAN_COUNT,
	METRIC_LOWER_BOUND,
	METRIC_UPPER_BOUND,
	METRIC_COUNT
} MetricKind;

/* a list of integers */
typedef struct IntegerList
{
	size_t		count;
	const int64_t *values;		/* NULL: the file has no such list */
} IntegerList;

/*
 * An entry of a manifest, deleted ones too, with what it inherits from the
 * manifest list.  Integers may be ICEBERG_NONE and the data of bytes NULL,
 * except for status, content and path.  All of it is the walk's until its next
 * call.
 */
typedef struct IcebergEntry
{
	EntryStatus status;
	int64_t		snapshot_id;	/* that added, or deleted, the file */
	int64_t		sequence_number;
	int64_t		file_sequence_number;
	FileContent content;
	LakeBytes	path;
	LakeBytes	format;			/* in any case */
	int64_t		record_count;
	int64_t		size;			/* bytes */
	FieldMetrics metrics[METRIC_COUNT];
	LakeBytes	key_metadata;
	IntegerList split_offsets;
	IntegerList equality_ids;	/* each fits 32 bits */
	int64_t		sort_order_id;	/* fits 32 bits */
	int64_t		first_row_id;
	LakeBytes	referenced_file;
	int64_t		content_offset;
	int64_t		content_size;
} IcebergEntry;

typedef struct EntryWalk EntryWalk;

/*
 * The entries of a manifest in order.  type: what entry_walk_partition gives,
 * see iceberg_partition_type.  Without metrics, maps and lists are left out.
 * All in arena.
 */
extern EntryWalk *entry_walk_open(LakeArena *arena, const LakeTable *table,
								  LakeStore *store,
								  const ManifestFile *manifest,
								  const LakePartitionSpec *type,
								  bool metrics);

/* of the manifest: the list may not know it */
extern int32_t entry_walk_spec_id(const EntryWalk *walk);

/* NULL at the end */
extern const IcebergEntry *entry_walk_next(EntryWalk *walk);

/*
 * The current entry's values of the type's fields, in arena: NULL where the
 * manifest's spec lacks the field.
 */
extern LakeValue *entry_walk_partition(const EntryWalk *walk,
									   LakeArena *arena);

/* appends bytes that are equal exactly for equal values of the type's fields */
extern void entry_walk_partition_key(const EntryWalk *walk, LakeBuffer *key);

/* ---- partition_type.c ---- */

/*
 * One partition type for the files of all specs, as a spec of id -1: the fields
 * whose source is in the current schema, ascending by field id, by their newest
 * names (Iceberg spec, "Partition Evolution").  Names are made unique by the
 * field id.  Throws UNSUPPORTED for unknown transforms and where specs give one
 * id to different fields, as v1 tables may.
 */
extern const LakePartitionSpec *iceberg_partition_type(LakeArena *arena,
													   const LakeTable *table);

/* ---- partition_totals.c ---- */

/* the live files of a partition */
typedef struct PartitionTotals
{
	const LakeValue *values;	/* of the partition type's fields */
	int32_t		spec_id;		/* of the newest file */
	int64_t		records;		/* of data files, deleted ones included */
	int32_t		files;
	int64_t		size;			/* bytes */
	int64_t		position_delete_records;
	int32_t		position_delete_files;
	int64_t		equality_delete_records;
	int32_t		equality_delete_files;

	/*
	 * The newest of the snapshots that added the files and are still in the
	 * metadata, if there is any.
	 */
	bool		has_update;
	int64_t		updated_ms;
	int64_t		updated_snapshot_id;
} PartitionTotals;

/*
 * By the partition type, in the order in which the manifests have them; in
 * arena.  Throws OUT_OF_RANGE when a total does.
 */
extern const PartitionTotals *iceberg_partition_totals(LakeArena *arena,
													   const LakeTable *table,
													   LakeStore *store,
													   const LakeSnapshot *snapshot,
													   const LakePartitionSpec *type,
													   size_t *count);

/* ---- table_files.c ---- */

typedef enum IcebergFileKind
{
	ICEBERG_DATA_FILE,
	ICEBERG_DELETE_FILE,		/* vectors, too */
	ICEBERG_MANIFEST,
	ICEBERG_MANIFEST_LIST,
	ICEBERG_METADATA_FILE,
	ICEBERG_STATISTICS_FILE
} IcebergFileKind;

typedef void (*IcebergFileVisitor) (void *arg, IcebergFileKind kind,
									const char *location);

/*
 * Calls visitor once for every file that any snapshot of the table, its log of
 * metadata files and its statistics lead to; without contents not for data and
 * delete files.  Returns how many lists and manifests are gone: what they alone
 * led to is not visited.
 */
extern size_t iceberg_visit_files(LakeArena *arena, LakeStore *store,
								  const LakeTable *table, bool with_contents,
								  IcebergFileVisitor visitor, void *arg);

/* the same without files that manifests only mention as deleted */
extern size_t iceberg_visit_live_files(LakeArena *arena, LakeStore *store,
									   const LakeTable *table,
									   bool with_contents,
									   IcebergFileVisitor visitor, void *arg);

/* ---- snapshot_check.c ---- */

/*
 * Throws MISSING unless target's manifest list, its manifests and their live data
 * and delete files exist.  Manifests that are shared with current, which may be
 * NULL, are not read.  Leaves working memory in arena.
 */
extern void iceberg_check_snapshot(LakeArena *arena, LakeStore *store,
								   const LakeTable *table,
								   const LakeSnapshot *target,
								   const LakeSnapshot *current);

/* ---- human_string.c ---- */

/*
 * A partition value as Java's Transform.toHumanString has it: "2026-03" of a
 * month, base64 of bytes, "null".
 */
extern const char *iceberg_human_string(LakeArena *arena,
										const PartitionField *field,
										const LakeValue *value);

#endif							/* LAKE_ICEBERG_H */
