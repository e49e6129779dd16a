/*
 * The file groups of a Hudi table, from a listing and from its commits.
 *
 * A file group holds a set of record keys.  Its versions are base files, each
 * followed by log files with later changes.
 */
#ifndef LAKE_HUDI_FILES_H
#define LAKE_HUDI_FILES_H

#include "base/bytes_map.h"
#include "hudi/hudi_commit.h"

/* The position of a commit that does not exist; it follows all others. */
#define HUDI_NEVER INT32_MAX

/* The bytes from start up to end, which a commit appended to a log file. */
typedef struct HudiAppend
{
	struct HudiAppend *next;
	int			order;			/* position of the commit */
	uint64_t	start;
	uint64_t	end;
} HudiAppend;

typedef struct HudiFile
{
	struct HudiFile *next;
	const char *name;
	bool		is_log;
	int64_t		instant;		/* as in the name */
	int64_t		version;		/* of a log file */
	const char *token;			/* identifies the writer's attempt */
	int64_t		size;			/* in bytes; -1 if the listing lacks the file */
	int64_t		completed;		/* of an archived log file; 0 if unknown */

	/*
	 * What the commits record.  The position of an archived commit is that of
	 * the first active one that includes it.
	 */
	int			recorded_at;	/* position of the first one, or HUDI_NEVER */
	int64_t		recorded_size;
	int64_t		rows;			/* for estimates */
	HudiAppend *appends;
	const char *etag;			/* from the listing, or NULL */
	uint64_t	listed_version; /* see hudi_entry_version() */

	/* One for each of HudiTable.bounded_keys, or NULL if the digest has none */
	const struct LakeBounds *key_bounds;
} HudiFile;

/* A commit that changed a file group, and the instant of the slice it changed. */
typedef struct HudiSuccessor
{
	struct HudiSuccessor *next;
	int			order;
	int64_t		previous;
} HudiSuccessor;

typedef struct HudiGroup
{
	const char *partition;		/* directory; empty for the table's own */
	const char *file_id;
	HudiFile   *files;			/* in no particular order */
	BytesMap   *by_name;		/* the same files if they are many, or NULL */
	HudiSuccessor *successors;
	int			replaced_at;	/* position of the commit, or HUDI_NEVER */
} HudiGroup;

/*
 * A replacement in a partition whose name has extra slashes.  Hudi's readers overlook
 * it, and return the group's rows unless the cleaner has deleted its files.
 */
typedef struct HudiOverlooked
{
	struct HudiOverlooked *next;
	HudiGroup  *group;
	int			order;			/* position of the commit */
} HudiOverlooked;

typedef struct HudiFiles
{
	LakeArena  *arena;			/* owns the groups */
	BytesMap	by_name;
	HudiOverlooked *overlooked;
	size_t		count;			/* these are set by hudi_files_sort() */
	HudiGroup **groups;
} HudiFiles;

/* The parts of a file's path, relative to the table.  They borrow from it. */
typedef struct HudiPath
{
	LakeBytes	partition;
	LakeBytes	file_id;
	HudiFile	file;			/* only what the name tells */
} HudiPath;

/* Splits a path.  Returns false unless it is that of a base or log file. */
extern bool hudi_path_parse(const char *text, HudiPath *path);

/* Returns the key of a group in HudiFiles.by_name, in arena. */
extern LakeBytes hudi_group_key(LakeArena *arena, LakeBytes partition, LakeBytes file_id);

/* Initializes files, in arena, with the base and log files below a directory. */
extern void hudi_files_list(HudiFiles *files, LakeArena *arena, ObjectStore *store,
							const char *location);

/*
 * Adds what the commit at position order records.  Throws UNSUPPORTED if it
 * refers to a file that Hudi did not name.
 */
extern void hudi_files_add_commit(HudiFiles *files, const HudiCommit *commit, int order);

/* Likewise for one file of a commit. */
extern void hudi_files_add_write(HudiFiles *files, const HudiWrite *write, int order);

/*
 * Applies the overlooked replacements whose groups have been cleaned.  The keys of
 * cleaned are the paths of the deleted files, relative to the table.
 */
extern void hudi_files_apply_cleans(HudiFiles *files, LakeArena *scratch, const BytesMap *cleaned);

/* Fills in the array of groups, in an order that every process agrees on. */
extern void hudi_files_sort(HudiFiles *files);

/* Returns the location of a file of the table at location, in arena. */
extern const char *hudi_file_location(LakeArena *arena, const char *location,
									  const HudiGroup *group,
									  const HudiFile *file);

/*
 * Returns the listed versions of the sorted files of the table at location, in their arena,
 * and sets *count.  Names cannot identify them: two copies of a table can choose the same instant.
 */
extern const ObjectVersion *hudi_files_versions(const HudiFiles *files, const char *location,
												size_t *count);

#endif							/* LAKE_HUDI_FILES_H */
