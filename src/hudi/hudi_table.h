/*
 * A version of a Hudi table: its settings, timeline and files.
 */
#ifndef LAKE_HUDI_TABLE_H
#define LAKE_HUDI_TABLE_H

#include "hudi/hudi_config.h"
#include "hudi/hudi_digest.h"
#include "hudi/hudi_files.h"
#include "hudi/hudi_listing.h"
#include "hudi/hudi_schema.h"
#include "hudi/hudi_timeline.h"
#include "table/format.h"

/* A file group that a commit may have changed */
typedef struct HudiChangedGroup
{
	struct HudiChangedGroup *next;
	size_t		position;		/* in HudiFiles.groups */
} HudiChangedGroup;

/* The table as of one commit.  Its id is the commit's instant. */
typedef struct HudiSnapshot
{
	LakeSnapshot base;
	const HudiAction *commit;
	uint64_t	file_version;	/* of that commit when it was read */
	bool		has_metadata;	/* does the commit list its files? */
	bool		has_schema_on_read;
	const HudiSchema *schema;
	const char *operation;		/* in Hudi's terms; may be NULL */
	int64_t		written_files;
	HudiWrite	written;		/* sums over those files */

	/* Complete only if has_metadata is set and the commit is not the first */
	HudiChangedGroup *changed_groups;
} HudiSnapshot;

typedef enum HudiLockProvider
{
	HUDI_LOCK_UNKNOWN,			/* the table cannot be written */
	HUDI_LOCK_NONE,
	HUDI_LOCK_FILESYSTEM,
	HUDI_LOCK_STORAGE
} HudiLockProvider;

/* How a table is accessed.  Its files do not record this. */
typedef struct HudiOptions
{
	bool		read_optimized; /* ignore log files? */
	HudiLockProvider lock_provider;
	const char *lock_path;		/* a directory, or NULL */
	bool		has_zone;		/* is the other writers' time zone known? */
	int			zone_offset;	/* its current seconds east of UTC */
} HudiOptions;

typedef struct HudiTable
{
	LakeTable	base;
	const HudiConfig *config;
	bool		reads_logs;
	const HudiTimeline *timeline;
	HudiSnapshot *snapshots;	/* one for each commit of the timeline */
	int			first_snapshot; /* earlier ones were archived after locating */
	HudiFiles	files;
	LakePartitionSpec spec;		/* the columns whose values directories show */
	HudiBoundedKeys bounded_keys;
	int			undigested_commits; /* those with metadata that the digest
									 * lacks */
} HudiTable;

/* Like a TableLocator.  Throws like hudi_config_parse() and hudi_listing_get(). */
extern bool hudi_locate(LakeArena *arena, ObjectStore *store, const char *location,
						bool read_optimized, TableHandle *handle);

/*
 * Likewise, but returns the listing, which is valid as long as holder, or NULL for false.
 * may_reuse is as for hudi_listing_get().
 */
extern const HudiListing *hudi_locate_listing(LakeArena *arena, LakeArena *holder,
											  ObjectStore *store, const char *location,
											  bool read_optimized, bool may_reuse,
											  TableHandle *handle);

/*
 * TableFormat.open for a result of hudi_locate().  Lists the table's files and
 * reads its commits.  Throws MISSING if the version has been rolled back
 * or archived since.
 */
extern LakeTable *hudi_open(LakeArena *arena, ObjectStore *store, const TableHandle *handle);

/*
 * Returns the contents of a snapshot's commit, which are valid as long as holder, or NULL if its
 * file is empty or gone.  Throws like hudi_commit_read().
 */
extern const HudiCommit *hudi_snapshot_commit(LakeArena *holder, ObjectStore *store,
											  const HudiTable *table, const HudiSnapshot *snapshot);

#endif							/* LAKE_HUDI_TABLE_H */
