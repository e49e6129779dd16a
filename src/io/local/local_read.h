/*
 * Local files.
 */
#ifndef LAKE_LOCAL_READ_H
#define LAKE_LOCAL_READ_H

#include <limits.h>
#include <sys/types.h>

#include "io/location.h"
#include "io/store.h"

/* a store for local files below rules' prefixes; rules are borrowed */
extern ObjectStore *local_store_create(LakeArena *arena,
									   const LakePathRules *rules);

/* where a directory really is */
typedef struct KnownDirectory
{
	char		path[PATH_MAX];
	char		real[PATH_MAX];
} KnownDirectory;

typedef struct LocalStore
{
	ObjectStore store;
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

#endif							/* LAKE_LOCAL_READ_H */
