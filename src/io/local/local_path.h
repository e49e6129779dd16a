/*
 * Confinement of local paths, directories and temporary names.
 *
 * Functions that take a StoreError return false or -1 after setting it.  The
 * root directory is written as "".
 */
#ifndef LAKE_LOCAL_PATH_H
#define LAKE_LOCAL_PATH_H

#include <limits.h>
#include <sys/stat.h>

#include "io/store.h"

#define PROC_PATH_SIZE	64

/* A directory and its path with symbolic links resolved. */
typedef struct ResolvedDirectory
{
	const char *real;			/* follows path, in the same allocation */
	char		path[];
} ResolvedDirectory;

typedef struct LocalStore
{
	StoreBackend backend;
	LakeArena  *arena;
	ResolvedDirectory *last_directory;	/* directory of the last stat, or NULL */
} LocalStore;

/* Sets error to "could not <what> <path>" for an errno, and returns false. */
extern bool local_fail(StoreError *error, int errnum, const char *what,
					   const char *path);

/* Like local_fail(), with hints about free space and write permission. */
extern bool local_fail_write(StoreError *error, int errnum, const char *what,
							 const char *path);

/* Throws the error of local_fail(). */
[[noreturn]] extern void local_throw_errno(int errnum, const char *what,
										   const char *path);

/* Throws the error of local_fail_write(). */
[[noreturn]] extern void local_throw_write(int errnum, const char *what,
										   const char *path);

/* Formats the path in /proc that refers to a file descriptor. */
extern void local_proc_path(char out[PROC_PATH_SIZE], int fd);

/* Gets the real path of fd, opened as path, and checks that it is allowed. */
extern bool local_check_fd(LocalStore *local, int fd, const char *path,
						   char real[PATH_MAX], StoreError *error);

/* Makes the same check for a path that is known to have no symbolic links. */
extern bool local_may_read(LocalStore *local, const char *real);

/* Copies the parent of an absolute path, failing if the path is too long. */
extern bool local_parent(const char *path, char parent[PATH_MAX],
						 StoreError *error);

/*
 * Opens a directory with O_PATH, without checking that it is allowed.  On
 * failure, returns -1 and sets errno.
 */
extern int	local_open_path(const char *directory);

/*
 * Returns the permissions for a new subdirectory of a directory.  It passes on those of its group,
 * so that a warehouse can be shared with other engines, and none for other users.
 */
extern mode_t local_inherited_mode(const struct stat *directory);

/*
 * Opens an allowed directory with O_PATH, optionally creating it and its
 * ancestors.  The caller must close the descriptor before anything can throw.
 */
extern int	local_open_directory(LocalStore *local, const char *path,
								 bool create, StoreError *error);

/* Flushes a directory to disk.  An unreadable one is an error if must_open. */
extern bool local_sync_directory(const char *directory, bool must_open,
								 StoreError *error);

/* Chooses a random name, which engines ignore, for writing the file at path. */
extern bool local_temporary_name(const char *path, char name[NAME_MAX + 1],
								 StoreError *error);

/* Does a file name look like a result of local_temporary_name()? */
extern bool local_is_temporary(const char *name);

#endif							/* LAKE_LOCAL_PATH_H */
