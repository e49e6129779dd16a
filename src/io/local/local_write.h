/*
 * Local files that are written.
 */
#ifndef LAKE_LOCAL_WRITE_H
#define LAKE_LOCAL_WRITE_H

#include "base/bytes.h"
#include "io/store.h"

typedef struct LocalOutput
{
	OutputFile	output;			/* first: the two are cast to each other */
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
extern void local_open_directory(ObjectStore *store, LakeArena *arena,
								 Directory *directory, const char *path,
								 bool make);
extern void local_close_directory(void *directory);

/*
 * The same of a path's directory, as a plain descriptor, -1: it is not there or
 * not allowed.  Never throws.
 */
extern int	local_find_directory(ObjectStore *store, const char *path);

/* the ObjectStoreOps of the same names */
extern void local_check_writable(ObjectStore *store, LakeArena *arena,
								 const char *path);
extern OutputFile *local_create(ObjectStore *store, LakeArena *arena,
								const char *path);
extern void local_write(OutputFile *output, const void *data, size_t size);
extern void local_finish(OutputFile *output);
extern void local_discard(OutputFile *output);
extern bool local_remove(ObjectStore *store, const char *path);

#endif							/* LAKE_LOCAL_WRITE_H */
