/*
 * What location.c and the stores share.
 */
#ifndef LAKE_IO_INT_H
#define LAKE_IO_INT_H

#include "io/store.h"

#include <limits.h>
#include <sys/types.h>

#include "base/bytes.h"

/*
 * A location's possible names: as it stands, and percent-decoded.
 *
 * Writers disagree.  Hadoop's Path and pyarrow take a file: URI's path as it
 * stands (Iceberg's partition directories are URL-encoded names, such as
 * "day=a%2Fb"), others encode it as RFC 3986 says.  So the name as it stands
 * is looked for first.  Both are NULL or below an allowed prefix.
 */
typedef struct PathCandidates
{
	int			count;			/* 1 or 2 */
	char	   *paths[2];
} PathCandidates;

/* throws as path_rules_resolve */
extern void path_rules_candidates(LakeArena *arena, const LakePathRules *rules,
								  const char *location,
								  PathCandidates *candidates);

/* "/a, /b" for messages */
extern const char *path_rules_describe(LakeArena *arena,
									   const LakePathRules *rules);

/* ---- put_set.c ---- */

/* the temporary path of a finished file that is not published; else NULL */
extern const char *put_set_path(const LakePutSet *set, const char *location);

/* ---- store_local.c ---- */

/* where a directory really is */
typedef struct KnownDirectory
{
	char		path[PATH_MAX];
	char		real[PATH_MAX];
} KnownDirectory;

typedef struct LocalStore
{
	LakeStore	store;
	LakeArena  *arena;
	/* real paths of rules->allowed, NULL where absent; NULL = not yet known */
	char	  **roots;
	int			root_count;
	KnownDirectory *inspected;	/* the newest one; NULL: none */
} LocalStore;

/* code by errno; "could not <what> <path>" */
extern _Noreturn void local_throw_errno(int error, const char *what,
										const char *path);

/* is a real path below the real path of an allowed prefix? */
extern bool local_is_allowed(LocalStore *local, const char *real);

/* real gets where path_fd is; throws DENIED unless that is below a root */
extern void local_check_place(LocalStore *local, LakeArena *arena,
							  int path_fd, const char *path,
							  char real[PATH_MAX]);

/* ---- store_local_write.c ---- */

typedef struct LocalOutput
{
	LakeOutput	output;			/* first: the two are cast to each other */
	LakeArena  *arena;
	char	   *directory;		/* of both names, without a slash at the end */
	char	   *name;			/* the final one */
	char	   *temporary;		/* in the directory */
	dev_t		device;			/* which file it is, under whatever name */
	ino_t		inode;
	int			fd;				/* -1 while nothing is written */
	bool		acquired;
	LakeBuffer	buffer;			/* not written yet */
} LocalOutput;

/* a directory's descriptor, closed by its arena at the latest */
typedef struct Directory
{
	int			fd;
	bool		acquired;
} Directory;

/* as local_throw_errno, with the cure where users can do something about it */
extern _Noreturn void local_throw_write(int error, const char *what,
										const char *path);

/*
 * Opens a directory below the store's prefixes; with make, what is missing is
 * made.
 */
extern void local_open_directory(LakeStore *store, LakeArena *arena,
								 Directory *directory, const char *path,
								 bool make);
extern void local_close_directory(void *directory);

/*
 * The same of a path's directory, as a plain descriptor, -1: it is not there or
 * not allowed.  Never throws.
 */
extern int	local_find_directory(LakeStore *store, const char *path);

/* the LakeStoreOps of the same names */
extern void local_check_writable(LakeStore *store, LakeArena *arena,
								 const char *path);
extern LakeOutput *local_create(LakeStore *store, LakeArena *arena,
								const char *path);
extern void local_write(LakeOutput *output, const void *data, size_t size);
extern void local_finish(LakeOutput *output);
extern void local_discard(LakeOutput *output);
extern bool local_remove(LakeStore *store, const char *path);

/* ---- store_local_publish.c: the same ---- */

extern void local_publish(LakeStore *store, LakeOutput *const *outputs,
						  size_t count);
extern bool local_link(LakeStore *store, const char *path, const char *name,
					   bool *is_named);
extern bool local_replace(LakeStore *store, const char *path,
						  const char *name);

/* Flushes a directory to disk.  An unreadable one is an error if must_open. */
extern void local_sync_directory(const char *directory, bool must_open);

#endif							/* LAKE_IO_INT_H */
