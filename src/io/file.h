/*
 * Files of any store, and files over memory.
 */
#ifndef LAKE_FILE_H
#define LAKE_FILE_H

#include "io/store.h"

/* NULL when absent; DENIED, IO as the rules say.  Closed with arena. */
extern InputFile *lake_file_find(ObjectStore *store, LakeArena *arena,
								 const char *location);

/* throws MISSING, naming location, when absent; what: "data file" */
extern InputFile *lake_file_open(ObjectStore *store, LakeArena *arena,
								 const char *location, const char *what);

/* as lake_file_open, for who may not have to read the file */
extern void lake_file_stat(ObjectStore *store, LakeArena *arena,
						   const char *location, const char *what,
						   LakeFileStatus *status);

/*
 * What was parsed from a file before, held for holder.  what names file and
 * value, as in lake_file_open.  Finding it is no way around the path rules: the
 * location is resolved and the file inspected in any case.
 *
 * NULL: parse the file, after this call, and hand the result to lake_file_cache_insert
 * with the same status; what was read meanwhile from a file that took its place
 * is then never found again.  status is in holder.
 */
extern void *lake_file_cache_lookup(ObjectStore *store, LakeArena *holder,
									const char *location, const char *what,
									LakeFileStatus *status);

/*
 * Hands the arena of a complete value to the store's cache, and holds it for
 * holder; to holder alone if the store has no cache.
 */
extern void lake_file_cache_insert(ObjectStore *store, LakeArena *holder,
								   const char *what, const LakeFileStatus *status,
								   LakeArena *entry, void *value);
extern void lake_file_read(InputFile *file, uint64_t offset, size_t len,
						   void *dst);
extern void lake_file_read_ranges(InputFile *file, const ReadRange *ranges,
								  size_t count);

/* the whole file, at most limit bytes (LIMIT) */
extern LakeBytes lake_file_read_all(InputFile *file, LakeArena *arena,
									size_t limit);
extern bool lake_store_list(ObjectStore *store, LakeArena *arena,
							const char *location, LakeListEntry **entries,
							size_t *count);

/* The same for the names that filter accepts; NULL accepts all. */
extern bool lake_store_list_matching(ObjectStore *store, LakeArena *arena,
									 const char *location,
									 LakeNameFilter filter,
									 LakeListEntry **entries, size_t *count);

/*
 * Returns a number that changes when an entry is added to or removed from the
 * directory with this canonical path, or 0 if that cannot be guaranteed.
 */
extern uint64_t lake_store_directory_version(ObjectStore *store, const char *path);

/*
 * The path that a location has now, to be kept: of its names the one that is
 * there.  In arena; throws as path_rules_resolve.
 */
extern const char *lake_store_path(ObjectStore *store, LakeArena *arena,
								   const char *location);

/*
 * Removes a file by such a path, if it is there still; no map applies to it
 * again.  Throws DENIED outside of the allowed prefixes, DENIED and IO when it
 * cannot be removed.  What that takes is on arena until it is done.
 */
extern void lake_store_remove(ObjectStore *store, LakeArena *arena,
							  const char *path);

/* the same, unless the file has been written after that time (ms since 1970) */
extern void lake_store_remove_old(ObjectStore *store, LakeArena *arena,
								  const char *path, int64_t written_until);

/* Is there a file that lake_store_remove_old would remove? */
extern bool lake_store_has_old(ObjectStore *store, LakeArena *arena,
							   const char *path, int64_t written_until);

/* a file over memory: for unit tests and fuzzers */
extern InputFile *lake_file_from_memory(LakeArena *arena, const char *name,
										LakeBytes bytes);

#endif							/* LAKE_FILE_H */
