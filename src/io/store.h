/*
 * Where files are: stores, locations and the rules that confine them.
 *
 * A location is what metadata says (URI, absolute or relative path).  It
 * becomes a path of a store only through LakePathRules: path_map first, then
 * the allowed prefixes, checked again on what was really opened.  No caller
 * opens a file in any other way.
 */
#ifndef LAKE_STORE_H
#define LAKE_STORE_H

#include "io/location.h"

typedef struct ObjectStore ObjectStore;
typedef struct InputFile InputFile;
typedef struct OutputFile OutputFile;
typedef struct UncommittedFiles UncommittedFiles;

typedef struct ReadRange
{
	uint64_t	offset;
	size_t		len;
	void	   *dst;			/* caller's, len bytes */
} ReadRange;

typedef struct LakeListEntry
{
	const char *name;			/* last component, without slash */
	bool		is_directory;
	bool		is_link;		/* symbolic; the rest is of its target */
	uint64_t	size;			/* bytes, files only */
	int64_t		modified_ms;	/* since 1970 */
} LakeListEntry;

/* Should a listing include the entry with this name? */
typedef bool (*LakeNameFilter) (const char *name);

/* which file a location leads to, without what it takes to read it */
typedef struct LakeFileStatus
{
	const char *path;			/* where it was really found; in arena */
	uint64_t	version;		/* see InputFile */
	uint64_t	identity;		/* likewise, but unaffected by link and chmod */
	int64_t		modified_ms;	/* since 1970 */
} LakeFileStatus;

/*
 * What a store must offer.  Local files implement it now, object stores later.
 * path is a result of path_rules_resolve.
 */
typedef struct ObjectStoreOps
{
	const char *name;
	/* NULL when absent; the file is closed with arena */
	InputFile  *(*open) (ObjectStore *store, LakeArena *arena, const char *path);
	/* fills every range or throws; short files are CORRUPT */
	void		(*read_ranges) (InputFile *file, const ReadRange *ranges,
								size_t count);
	/* entries of one directory, sorted by name; false when absent */
	bool		(*list) (ObjectStore *store, LakeArena *arena, const char *path,
						 LakeNameFilter filter, LakeListEntry **entries,
						 size_t *count);
	/* see lake_store_directory_version; NULL if the store cannot tell */
	uint64_t	(*directory_version) (const char *path);

	/*
	 * As open, rules included, but false when absent; NULL: the store has
	 * nothing that is cheaper than to open the file.
	 */
	bool		(*inspect) (ObjectStore *store, LakeArena *arena,
							const char *path, LakeFileStatus *status);

	/*
	 * The path with symbolic links resolved, in arena; NULL if it does not
	 * exist.  The rules are not checked.  NULL: the store has no links.
	 */
	char	   *(*real_path) (ObjectStore *store, LakeArena *arena,
							  const char *path);

	/* ---- writing; NULL: the store cannot ---- */

	/*
	 * A new file, of which nobody sees anything before publish.  Its
	 * directories are made.  Unfinished output vanishes with arena.
	 */
	OutputFile *(*create) (ObjectStore *store, LakeArena *arena,
						   const char *path);
	/* see lake_store_check_writable; NULL if the store cannot tell */
	void		(*check_writable) (ObjectStore *store, LakeArena *arena,
								   const char *path);
	void		(*write) (OutputFile *output, const void *data, size_t size);
	/* no more writes: the bytes have left the process */
	void		(*finish) (OutputFile *output);

	/*
	 * Makes finished files durable, then visible under their names, without
	 * replacing a file.  All of them in one pass; throws IO when one exists.
	 */
	void		(*publish) (ObjectStore *store, OutputFile *const *outputs,
							size_t count);
	/* an output that is not published goes; never throws */
	void		(*discard) (OutputFile *output);
	/* a file, if it is there; false: it could not be removed, by errno */
	bool		(*remove) (ObjectStore *store, const char *path);

	/*
	 * Gives a published file another name in its directory, which replaces
	 * nothing, and waits for the disk; false: another file has that name.
	 * *is_named is true from when the file may have it until it surely has
	 * not, also when it throws.
	 */
	bool		(*link) (ObjectStore *store, const char *path,
						 const char *name, bool *is_named);

	/*
	 * Renames a file within its directory, in place of whatever has the name.
	 * Never throws; false: it could not.
	 */
	bool		(*replace) (ObjectStore *store, const char *path,
							const char *name);
} ObjectStoreOps;

struct ObjectStore
{
	const ObjectStoreOps *ops;
	const LakePathRules *rules;
	/* what was parsed from immutable files before; NULL: nothing is kept */
	struct LakeCache *cache;

	/*
	 * Files that the current transaction wrote and has not published: they
	 * can be opened by their locations already.  NULL: there are none.
	 */
	UncommittedFiles *puts;

	/*
	 * 48 bits that identify the writing database in the names of metadata
	 * files; 0: anonymous.
	 */
	uint64_t	writer_id;
	bool		durable;		/* publish waits for the disk (fsync) */
	uint64_t	bytes_read;		/* by all files of this store object */
	uint64_t	bytes_written;
	uint64_t	requests;
	uint64_t	cache_hits;		/* files that the cache made unnecessary */
};

/* a store's own outputs begin with this */
struct OutputFile
{
	ObjectStore *store;
	const char *location;		/* as metadata will say it */
	const char *temporary;		/* path to read it by before it is published */
	uint64_t	size;			/* bytes written */
	bool		is_finished;
};

struct InputFile
{
	ObjectStore *store;
	const char *location;		/* as metadata says it: for messages */
	uint64_t	size;			/* bytes */
	/* another one after the file was replaced, as far as the store can tell */
	uint64_t	version;
};

#endif							/* LAKE_STORE_H */
