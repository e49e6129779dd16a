/*
 * What the files of this folder share that write: manifests, metadata, and the
 * commits that are made of them.
 */
#ifndef LAKE_COMMIT_INT_H
#define LAKE_COMMIT_INT_H

#include "iceberg/iceberg_int.h"

/* ---- partition_summary.c: of the tuples of a new manifest ---- */

typedef struct PartitionSummary PartitionSummary;

extern PartitionSummary *partition_summary_create(LakeArena *arena,
												  const LakePartitionSpec *spec);
extern void partition_summary_add(PartitionSummary *summary,
								  const LakeValue *partition);

/* one of each field, in the summary's arena */
extern const FieldSummary *partition_summary_finish(PartitionSummary *summary);

/* ---- manifest_writer.c ---- */

/*
 * What a manifest list says of a manifest, as the writer knows it: all of it
 * but what the list gives (sequence_number and first_row_id are -1).
 * min_sequence_number is of the live entries that were carried, -1: of none.
 */
typedef struct NewManifest
{
	ManifestFile file;
} NewManifest;

typedef struct ManifestWriter ManifestWriter;

/*
 * Begins a manifest of one spec and content in the store's put set.
 * schema: the table's current one.  codec as write.manifest.compression-codec
 * says.  Throws UNSUPPORTED, naming the field, when values of the spec cannot
 * be written.
 */
extern ManifestWriter *manifest_writer_create(LakeArena *arena,
											  LakeStore *store,
											  const char *location,
											  int format_version,
											  const LakeSchema *schema,
											  const LakePartitionSpec *spec,
											  bool has_deletes,
											  int64_t snapshot_id,
											  LakeCodec codec, int32_t level);

/* ADDED by this commit: numbers that are inherited are left out */
extern void manifest_writer_add(ManifestWriter *writer,
								const WrittenFile *file);

/*
 * An entry of another manifest, with all that it inherited made explicit:
 * STATUS_EXISTING, or STATUS_DELETED by this commit's snapshot.  CORRUPT when it
 * lacks what must be explicit.  Or STATUS_ADDED: this commit adds the file anew,
 * and the numbers of then are left out.  partition: of the spec's fields.
 */
extern void manifest_writer_carry(ManifestWriter *writer,
								  const IcebergEntry *entry,
								  const LakeValue *partition,
								  EntryStatus status);

/* bytes so far, without those of the block that is not full yet */
extern uint64_t manifest_writer_size(const ManifestWriter *writer);
extern const NewManifest *manifest_writer_finish(ManifestWriter *writer);

/* ---- manifest_list_writer.c ---- */

/* one row: an old manifest, carried over as its list had it, or a new one */
typedef struct ListedManifest
{
	const ManifestFile *old;	/* NULL: it is a new one */
	const NewManifest *added;
} ListedManifest;

typedef struct ManifestListHeader
{
	int			format_version;
	int64_t		snapshot_id;
	int64_t		parent_id;		/* -1 none */
	int64_t		sequence_number;
	int64_t		first_row_id;	/* v3: the table's next-row-id */
} ManifestListHeader;

/*
 * Writes a list into the store's put set and returns the next row id after all
 * of its manifests (v3; else first_row_id).  What newer versions require of old
 * rows is looked up in their manifests, which may throw as reading them does.
 */
extern int64_t manifest_list_write(LakeArena *arena, LakeStore *store,
								   const char *location,
								   const ManifestListHeader *header,
								   const ListedManifest *manifests,
								   size_t count, LakeCodec codec,
								   int32_t level);

/* ---- metadata_writer.c: the next metadata file out of the last one's text ---- */

typedef struct NewSnapshot
{
	int64_t		id;
	int64_t		parent_id;		/* -1 none */
	int64_t		sequence_number;	/* 0 in v1 */
	int64_t		timestamp_ms;
	const char *operation;
	int			summary_count;	/* pairs: key, value, ... */
	const char *const *summary;
	const char *manifest_list;
	int32_t		schema_id;
	int64_t		first_row_id;	/* v3 */
	int64_t		added_rows;
} NewSnapshot;

/* all of it is optional: NULL, 0 or -1 */
typedef struct MetadataUpdate
{
	int64_t		last_updated_ms;	/* required; raised to the base's */
	int			snapshot_count;
	const NewSnapshot *snapshots;
	/* moved to a snapshot; created when it is new */
	const char *ref;
	int64_t		ref_snapshot_id;
	bool		ref_is_tag;		/* of a new one */
	/* retention of the ref: what is not set stays as it was */
	int64_t		max_ref_age_ms;
	int64_t		max_snapshot_age_ms;
	int64_t		min_snapshots_to_keep;
	int			dropped_count;
	const char *const *dropped; /* refs that go */
	int			removed_count;
	const int64_t *removed;		/* snapshots that go, with refs to them */
	int			property_count; /* pairs: key, value (NULL: unset), ... */
	const char *const *properties;

	/*
	 * For the snapshot log, when main moves: since when it is there (else
	 * last_updated_ms).  And where readers have seen it last, if the base is
	 * of the same change, whose entry is replaced.
	 */
	int64_t		main_since_ms;
	bool		is_main_logged;
	int64_t		seen_main_id;
} MetadataUpdate;

/*
 * The base's text with the update applied (reference, 1.4): last sequence
 * number, next row id, logs and all; members that are not concerned keep their
 * bytes.  base_location goes to the metadata log (NULL: nobody has seen the base).
 */
extern LakeBytes metadata_apply(LakeArena *arena, LakeBytes base,
								const char *base_location,
								const MetadataUpdate *update);

/*
 * Puts a metadata file for the text into a directory, named after the version
 * that follows base_location's (NULL: the first one), compressed as the text's
 * properties say; returns its location.  With a hidden name (CommitOptions) it is where the base
 * is: a file catalog knows its tables' directories, not what metadata says.
 */
extern const char *metadata_put(LakeArena *arena, LakeStore *store,
								const char *directory,
								const char *base_location, bool hidden_name,
								LakeBytes text);

/* metadata_directory once the update's property changes have been applied */
extern const char *metadata_directory_after(LakeArena *arena,
											const LakeTable *table,
											const MetadataUpdate *update);

/* throws INVALID for names that no table property can have */
extern void metadata_check_property(const char *key);

/* ---- field_term.c: partition and sort fields in the words of DDL ---- */

typedef struct LakeTerm
{
	const LakeField *source;
	const char *path;			/* its full name, "a.b" */
	LakeTransform transform;	/* one that the source can take */
	bool		descending;
	bool		nulls_first;
} LakeTerm;

/*
 * The terms of 'day(a), bucket(16, b), c', with order 'a DESC NULLS LAST, b'; in
 * arena.  Ids of the schema's fields are set.  what: the option, for messages.
 * Throws INVALID.
 */
extern const LakeTerm *lake_terms_parse(LakeArena *arena,
										const LakeSchema *schema,
										const char *what, const char *text,
										bool ordered, int *count);

/* ---- table_creation.c ---- */

/* LakeFormat.create */
extern const char *iceberg_create(LakeArena *arena, LakeStore *store,
								  const TableCreation *creation);

/* ---- write_options.c ---- */

/* LakeFormat.retry_policy and write_options */
extern RetryPolicy iceberg_retry_policy(const LakeTable *table);
extern const WriteOptions *iceberg_write_options(LakeArena *arena,
												 const LakeTable *table);

/* parses none, counts, truncate(n) or full into column; false for other text */
extern bool metrics_mode_parse(const char *text, ColumnWriteOptions *column);

/* a property as a number; throws INVALID, naming it */
extern int64_t iceberg_property_int64(const LakeTable *table, const char *key,
									  int64_t minimum, int64_t if_unset);

/* ---- commit.c ---- */

/* LakeFormat.commit_create, commit_build */
extern LakeCommit *iceberg_commit_create(LakeArena *arena,
										 const CommitOptions *options);
extern CommitAttempt iceberg_commit_build(LakeCommit *commit,
										  const LakeTable *head);

/* LakeFormat.commit_validate, commit_copy, commit_discard_originals */
extern CommitAttempt iceberg_commit_validate(LakeCommit *commit,
											 const LakeTable *head);
extern LakeCommit *iceberg_commit_copy(LakeArena *arena, LakeCommit *original,
									   const LakeCommit *former,
									   const char *file_prefix);
extern void iceberg_commit_discard_originals(LakeCommit *commit);

/* a manifest of a commit's own */
typedef struct OwnManifest OwnManifest;
struct OwnManifest
{
	OwnManifest *next;			/* of all that the commit made */
	LakeArena  *arena;			/* of the manifest */
	const NewManifest *manifest;	/* NULL: not written, or given up */
	int			attempt;		/* that listed it last */
	int			file_count;		/* new files in it */
	const WrittenFile *const *files;
	/* instead: has the new files of a picked snapshot; NULL: none */
	const ManifestFile *picked;
};

/* a manifest of the snapshot that an attempt makes */
typedef struct CommitManifest
{
	const ManifestFile *source; /* of the head's list; NULL: new files alone */
	OwnManifest *own;			/* NULL: source is carried over as it is */
	int			replaced;		/* manifests of the head that own replaces */
} CommitManifest;

typedef struct SnapshotSummary SnapshotSummary;
typedef struct Removal Removal;
typedef struct Pick Pick;
typedef struct SeenHistory SeenHistory;

/* what stands in the way of a commit */
typedef struct Conflict
{
	ConflictKind kind;
	const char *text;			/* a sentence */
} Conflict;
typedef struct ManifestMerge ManifestMerge;

/*
 * Where a commit began: the newest snapshot of its branch that is not of the same
 * transaction, whose earlier commits it may follow.
 */
typedef struct CommitBase
{
	int64_t		snapshot_id;	/* -1: none */
	int64_t		sequence_number;
	int64_t		own_number;		/* the commit's own sequence number then */
} CommitBase;

/* what the commits of one transaction share: a swap is of the last one's file */
typedef struct CommitChain
{
	LakeArena  *arena;
	LakeBuffer	locations;		/* of const char *: all metadata files */
} CommitChain;

struct LakeCommit
{
	LakeArena  *arena;
	const CommitOptions *options;
	CommitChain *chain;
	LakeCommit *original;		/* of a copy; its files are still in use */
	const ChangeSet *changes;	/* those of the options, or put on a newer
								 * head */
	const char *table_uuid;		/* NULL: not known */
	int64_t		snapshot_id;
	LakeBuffer	bases;			/* of CommitBase: of attempts with a snapshot */
	int			manifest_count; /* names that were given */
	OwnManifest *manifests;
	OwnManifest **added[2];		/* of new data files, of new deletes */
	int			added_count[2];
	Removal    *removal;		/* NULL: without changes */
	ManifestMerge *merge;
	int64_t		seen_base_id;	/* see history_update */
	Pick	   *pick;			/* of HISTORY_CHERRYPICK; else NULL */
	SeenHistory *seen_history;	/* of HISTORY_EXPIRE; else NULL */

	/* ---- of the attempt ---- */
	int			attempt;		/* 1.. */
	LakeArena  *scratch;
	const LakeTable *head;
	int			format_version;
	LakeCodec	codec;			/* of manifests and their list */
	int32_t		level;

	/*
	 * The head snapshot of the branch that gets the changes, which the new
	 * one follows; NULL: none.
	 */
	const LakeSnapshot *parent;
	SnapshotSummary *summary;
	/* for the summary: the options', and those that a pick adds */
	int			pair_count;
	const char *const *pairs;
	const char *manifest_list;	/* NULL: not written */
	const char *metadata;
	int64_t		result_id;		/* as in CommitAttempt */

	/*
	 * What readers have seen last: the head, or what the transaction's first
	 * commit began with.
	 */
	bool		is_continued;	/* the head is of the same transaction */
	const char *seen_location;
	int64_t		seen_main_id;	/* -1: none */
	bool		is_main_logged; /* the transaction has an entry in the log */
};

/* of the manifest as it will be listed */
static inline const ManifestFile *
commit_manifest_file(const CommitManifest *manifest)
{
	return manifest->own != NULL ? &manifest->own->manifest->file :
		manifest->source;
}

/* is the snapshot of an earlier commit of the same transaction? */
extern bool commit_is_own(const LakeCommit *commit, int64_t snapshot_id);

/*
 * Where the transaction began to build the head's snapshot: that one, unless it
 * is its own.
 */
extern CommitBase commit_base(const LakeCommit *commit,
							  const LakeSnapshot *snapshot);

/* of others' work, what the statements behind the changes have seen */
extern CommitBase commit_seen_base(const LakeCommit *commit);

/* ---- commit_snapshot.c ---- */

/* milliseconds since 1970 */
extern int64_t iceberg_now_ms(void);

/* the time of the commit: after all that the table has seen, as logs go by it */
extern int64_t commit_time(const LakeCommit *commit);

/*
 * The snapshot that the changes make on the head, with its list and all that it
 * lists; it is not made if nothing changes (manifest_list stays NULL).  NULL, or
 * a conflict.
 */
extern const Conflict *commit_snapshot_build(LakeCommit *commit,
											 NewSnapshot *snapshot);

/* one without files, the first of its branch */
extern void commit_snapshot_build_empty(LakeCommit *commit,
										NewSnapshot *snapshot);

/* ---- commit_history.c ---- */

/*
 * What a change of the table's history does to the head; the update is left as
 * it is if there is nothing to do.  NULL, or a conflict.  The first attempt throws
 * INVALID and UNDEFINED for what the caller has got wrong.
 */
extern const Conflict *history_update(LakeCommit *commit,
									  MetadataUpdate *update);

/* ---- cherrypick.c ---- */

/* Copies the decisions of the first attempt, but none of its files. */
extern Pick *pick_restart(LakeArena *arena, const Pick *original);

/* history_update() for HISTORY_CHERRYPICK */
extern const Conflict *pick_update(LakeCommit *commit,
								   MetadataUpdate *update);

/*
 * Appends manifests of the files that are picked to rows, of CommitManifest, and
 * counts them in the summary; nothing if the commit is no pick.
 */
extern void pick_add_manifests(LakeCommit *commit, LakeBuffer *rows);

/* the files that the picked snapshot has added in one of its manifests */
extern void pick_copy(LakeCommit *commit, const ManifestFile *source,
					  ManifestWriter *writer);

/* ---- commit_expiry.c ---- */

/* history_update() for HISTORY_EXPIRE */
extern const Conflict *expiry_update(LakeCommit *commit,
									 MetadataUpdate *update);

/* ---- own_manifest.c ---- */

extern OwnManifest *own_manifest_create(LakeCommit *commit);
extern ManifestWriter *own_manifest_begin(LakeCommit *commit,
										  OwnManifest *own,
										  const LakePartitionSpec *spec,
										  bool has_deletes);
extern void own_manifest_finish(OwnManifest *own, ManifestWriter *writer);

/* discards those that this attempt has not listed; -1: all */
extern void own_manifests_give_up(LakeCommit *commit, int attempt);

/*
 * Appends manifests of the new files of one content to rows, of CommitManifest:
 * one a spec, or more where they grow large.
 */
extern void own_manifests_add_files(LakeCommit *commit, bool has_deletes,
									LakeBuffer *rows);

/* ---- manifest_filter.c: what a commit removes from its head's manifests ---- */

extern Removal *removal_create(LakeArena *arena, const ChangeSet *changes);

/*
 * Appends the head's manifests of one content to rows, of CommitManifest:
 * rewritten where a live file goes, left out where no file is live.  Data comes
 * before deletes.
 */
extern void removal_apply(LakeCommit *commit, const ManifestFile *manifests,
						  size_t count, bool has_deletes, LakeBuffer *rows);

/* a file that should have been removed and was not live, or another conflict */
extern const Conflict *removal_conflict(LakeCommit *commit);

/*
 * Writes the live entries of a manifest of the head: existing ones, and those
 * that go as deleted, which summary (may be NULL) counts.
 */
extern void removal_copy(LakeCommit *commit, const ManifestFile *source,
						 ManifestWriter *writer, SnapshotSummary *summary);

/* the spec of a manifest of the head */
extern const LakePartitionSpec *commit_source_spec(LakeCommit *commit,
												   const ManifestFile *source);

/* appends what tells a manifest, and what its entries inherit, from others */
extern void commit_source_key(const ManifestFile *source, LakeBuffer *key);

/* ---- vector_rebase.c ---- */

/*
 * The commit's changes on its head: where others have given data files new
 * vectors, which conflict_find has no objections to, with vectors of both's
 * positions that replace them.  The commit's own changes if there are none.
 */
extern const ChangeSet *vectors_rebase(LakeCommit *commit);

/* Discards the files of changes that its rebased form does not use. */
extern void vectors_discard_unused(LakePutSet *puts, const ChangeSet *changes,
								   const ChangeSet *result);

/* ---- manifest_merge.c ---- */

extern ManifestMerge *manifest_merge_create(LakeArena *arena);

/*
 * Replaces groups of small manifests among rows, which are of one content, by
 * one manifest each (reference, 2.9).
 */
extern void manifest_merge_apply(LakeCommit *commit, LakeBuffer *rows);

/* ---- conflict.c ---- */

extern const Conflict *conflict_make(LakeArena *arena, ConflictKind kind,
									 const char *format,...)
			__attribute__((format(printf, 3, 4)));

/*
 * Checks the changes against what others have committed between their base and
 * the branch's head, by reference 6.2-6.4 and decisions 6.1.  NULL, or what
 * stands in the way, in the commit's arena.  That removed files are live is not
 * looked at here, but where they are removed.
 */
extern const Conflict *conflict_find(const LakeCommit *commit);

/* what the checks for conflicts share */
typedef struct ConflictCheck
{
	const LakeCommit *commit;
	LakeArena  *arena;			/* of the sentence */
	LakeArena  *scratch;
	LakeStore  *store;
	const LakeTable *head;
	const ChangeSet *changes;
	CommitBase	base;
	/* others', added between base and head, from old to new */
	int			snapshot_count;
	const LakeSnapshot **snapshots;
	/* of the reads' filters */
	LakeBuffer	columns;		/* of BoundsColumn */
} ConflictCheck;

/* does a check concern this statement? */
typedef bool (*ReadTest) (const ChangeRead *read);

/*
 * The first of those reads whose filter the reader's current entry may match;
 * NULL if there is none.
 */
extern const ChangeRead *conflict_match(const ConflictCheck *check,
										ReadTest test, LakeArena *arena,
										ManifestReader *reader,
										const ManifestEntry *entry);

/* "that match (a = 3), as this transaction's DELETE looked for" */
extern const char *conflict_filter_text(const ConflictCheck *check,
										const ChangeRead *read);

/* ---- conflict_deletes.c ---- */

/* new deletes, of rows that the changes concern; as conflict_find */
extern const Conflict *conflict_find_deletes(const ConflictCheck *check);

/* ---- partition_path.c ---- */

/* "a=1/b=x+y", by the names and values of a spec's fields; in arena */
extern const char *iceberg_partition_path(LakeArena *arena,
										  const LakePartitionSpec *spec,
										  const LakeValue *partition);

/* ---- summary.c: what a snapshot's summary says of its changes ---- */

extern SnapshotSummary *summary_create(LakeArena *arena);
extern void summary_add_file(SnapshotSummary *summary,
							 const WrittenFile *file);

/* an entry of a manifest that the commit removes; partition: of spec */
extern void summary_remove_entry(SnapshotSummary *summary,
								 const IcebergEntry *entry,
								 const LakePartitionSpec *spec,
								 const LakeValue *partition);

/* a data file of another snapshot, which the commit adds anew */
extern void summary_add_entry(SnapshotSummary *summary,
							  const IcebergEntry *entry,
							  const LakePartitionSpec *spec,
							  const LakeValue *partition);

/* adds what another one has counted */
extern void summary_merge(SnapshotSummary *summary,
						  const SnapshotSummary *other);

/* nothing is added or removed */
extern bool summary_is_empty(const SnapshotSummary *summary);

/* of the snapshot's list */
typedef struct ManifestCounts
{
	int64_t		created;
	int64_t		kept;			/* of the parent's */
	int64_t		replaced;		/* of the parent's, by created ones */
} ManifestCounts;

/*
 * The pairs of the reference's 5.8, with totals that follow from the parent's
 * summary (NULL: none), and the caller's own pairs last; count is of pairs.
 * partition_limit: write.summary.partition-limit.
 */
extern const char *const *summary_pairs(SnapshotSummary *summary,
										const IcebergSnapshotInfo *parent,
										int64_t partition_limit,
										const ManifestCounts *manifests,
										const char *const *extra,
										int extra_count, int *pair_count);

/* "append", "delete", "overwrite" (reference, 5.7) */
extern const char *summary_operation(const SnapshotSummary *summary);

#endif							/* LAKE_COMMIT_INT_H */
