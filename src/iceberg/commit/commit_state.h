/*
 * Types shared by the modules of this folder.
 */
#ifndef LAKE_COMMIT_STATE_H
#define LAKE_COMMIT_STATE_H

#include "base/bytes.h"
#include "codec/codec.h"
#include "iceberg/manifest/manifest_list.h"
#include "iceberg/manifest/manifest_writer.h"
#include "table/changes.h"
#include "table/format.h"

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

struct LakeCommit
{
	LakeArena  *arena;
	const CommitOptions *options;
	LakeBuffer *chain_ids;		/* sorted ids of all snapshots that the
								 * commits of the chain have built */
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
	TableUpdates *updates;		/* NULL after a conflict */
	int64_t		result_id;		/* as in CommitAttempt */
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

extern const Conflict *conflict_make(LakeArena *arena, ConflictKind kind,
									 const char *format,...)
			__attribute__((format(printf, 3, 4)));

#endif							/* LAKE_COMMIT_STATE_H */
