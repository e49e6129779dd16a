/*
 * Access to storage, confined by path rules.
 *
 * A location is a URI or file name as written in metadata.  The path rules
 * turn it into a path: they apply path_map and check the allowed prefixes.  The
 * path's scheme and bucket then select a backend, so one ObjectStore can reach
 * files in several storage systems.
 *
 * Unless noted otherwise, results are allocated in the arena passed in, and
 * functions throw the errors of lake_store_resolve() and of the backend.
 */
#ifndef LAKE_STORE_H
#define LAKE_STORE_H

#include "io/backend.h"
#include "io/io_counters.h"
#include "io/location.h"
#include "io/path_limit.h"

typedef struct UncommittedFiles UncommittedFiles;

/* An entry in the registry of storage systems. */
typedef struct StoreScheme
{
	const char *scheme;			/* lower case; NULL ends the array */
	const ObjectStoreOps *ops;
	void	   *options;		/* passed to connect, such as credentials */
	const struct RemoteDialect *dialect;	/* for remote_store_ops */
} StoreScheme;

typedef struct ObjectStore
{
	LakeArena  *arena;			/* owns the backends */
	const LakePathRules *rules;
	const PathLimit *limit;		/* narrows the rules, or NULL */
	const StoreScheme *schemes;
	StoreBackend *backends;		/* list of those used so far */
	struct LakeCache *cache;	/* of parsed files, or NULL */
	UncommittedFiles *uncommitted;	/* NULL if read-only */
	struct Prefetch *prefetches;	/* see prefetch.h */
	struct Confinement *confinement;	/* the host's state, or NULL */
	BytesMap   *versions;		/* see object_versions_declare(), or NULL */
	BytesMap   *known_files;	/* see lake_store_remember_files(), or NULL */

	/* Optional: return the open disk cache, or NULL.  Never throws. */
	struct BlockCache *(*disk_cache) (void);

	/* NULL if unknown; see cache_access_region(). */
	const char *table_identity;
	const char *metadata_directory; /* a canonical path */
	const char *table_path;		/* likewise, if the table is addressed by path */

	/* NULL if unknown; see object_is_identified_by_name(). */
	const char *table_uuid;
	const char *own_prefix;		/* of data files that are not imported */

	/*
	 * 48 bits that identify the writing database in the names of metadata
	 * files, or 0 for an anonymous writer.
	 */
	uint64_t	writer_id;
	bool		durable;		/* must writes survive a system crash? */

	/*
	 * Has a catalog said that its service deletes unused files?  We may then
	 * be unable even to list them, and leave all cleanup to the service.
	 */
	bool		is_managed;

	/*
	 * Returns a nonzero number that identifies the host's current statement,
	 * without throwing.  If it is NULL, caches are used without an access
	 * check.
	 */
	int64_t		(*current_statement) (void);

	/* Put off that check until cache_access_finish(); see cache_access.h. */
	bool		defers_checks;
	IoCounters	counters;
} ObjectStore;

/* Creates a store.  rules and schemes must outlive it. */
extern ObjectStore *object_store_create(LakeArena *arena,
										const LakePathRules *rules,
										const StoreScheme *schemes);

/*
 * Prepares a store for scanning the same files repeatedly.  It then stats a committed local file
 * only once to find its cached contents, and so goes on using those if the file is deleted or
 * replaced.  The path rules, the limit and cache_access_check() still apply to each use.
 *
 * Readers of such a store also cache the footers of delete files, and read a small Parquet file
 * from the copy that was cached with its footer.
 */
extern void lake_store_remember_files(ObjectStore *store);

/*
 * Applies the path rules to a location, and returns the backend that serves its
 * candidate paths.  Throws UNSUPPORTED for an unregistered scheme, DENIED for a
 * location outside the limit, and the errors of path_rules_check().
 */
extern StoreBackend *lake_store_resolve(ObjectStore *store, LakeArena *arena,
										const char *location,
										PathCandidates *candidates);

/* Likewise, for a location that is to be written. */
extern StoreBackend *lake_store_resolve_write(ObjectStore *store, LakeArena *arena,
											  const char *location, PathCandidates *candidates);

/* Is a location in an object store?  This does not check access. */
extern bool lake_store_is_remote(ObjectStore *store, LakeArena *arena,
								 const char *location);

/*
 * Returns a hash of a location's path, endpoint and credentials.  It keeps equal
 * listings from different storage apart in the cache.
 */
extern uint64_t lake_store_identify(ObjectStore *store, LakeArena *arena, const char *location);

/* Is the location within the writable part of the store's limit, however it is decoded? */
extern bool lake_store_owns(ObjectStore *store, LakeArena *arena, const char *location);

/*
 * Like lake_store_real_path(), but follows only the links that no table's writer can redirect:
 * those that lead to an allowed directory, or to a namespace directly inside one.
 */
extern char *lake_store_trusted_path(ObjectStore *store, LakeArena *arena, const char *path);

/* Returns the share of the store's limit that contains a location, or NULL.  Throws DENIED. */
extern PathShare *lake_store_find_share(ObjectStore *store, LakeArena *arena,
										const char *location);

/* For backends: throws DENIED if a link has led from outside a share to a real path within it. */
extern void lake_store_check_link(ObjectStore *store, const char *path, const char *real);

/* Returns the path that a new file at this location would get. */
extern const char *lake_store_new_path(ObjectStore *store, LakeArena *arena,
									   const char *location);

/* Returns the candidate path at which a file exists, or else the first one. */
extern const char *lake_store_path(ObjectStore *store, LakeArena *arena,
								   const char *location);

/*
 * Returns the canonical path of a location: mapped, normalized, and with
 * symbolic links resolved as far as it exists.  It serves to compare locations,
 * so it is also returned for those that are denied or not supported.
 */
extern char *lake_store_canonical(ObjectStore *store, LakeArena *arena,
								  const char *location);

/* Returns the canonical form of a path, without applying path_map again. */
extern char *lake_store_real_path(ObjectStore *store, LakeArena *arena,
								  const char *path);

/* Adds an allowed prefix, without affecting stores with the same rules. */
extern void lake_store_allow(ObjectStore *store, const char *location);

/* Is a location in the local file system, after applying path_map? */
extern bool lake_store_maps_to_local(const ObjectStore *store, LakeArena *arena,
									 const char *location);

/* Is a canonical path within the allowed prefixes and the limit? */
extern bool lake_store_allows(ObjectStore *store, LakeArena *arena,
							  const char *path);

/*
 * Lists the files and subdirectories of a directory, sorted by name.  Returns
 * false if it does not exist, which in an object store means that it is empty.
 */
extern bool lake_store_list(ObjectStore *store, LakeArena *arena,
							const char *location, LakeListEntry **entries,
							size_t *count);

/*
 * Like lake_store_list(), but only for names that begin with prefix and that filter
 * accepts.  Only the prefix makes the listing cheaper in an object store.
 */
extern bool lake_store_list_matching(ObjectStore *store, LakeArena *arena,
									 const char *location, const char *prefix,
									 LakeNameFilter filter,
									 LakeListEntry **entries, size_t *count);

/* Any member can be NULL or 0. */
typedef struct ListOptions
{
	const char *prefix;			/* as for lake_store_list_matching() */
	LakeNameFilter filter;
	const char *after;			/* omit the names up to this one; not with a
								 * prefix */

	/*
	 * NULL-terminated prefixes of names that may be left out to save
	 * requests; likewise
	 */
	const char *const *skipped;
	const OmittedFiles *omitted;
	int			max_pages;		/* return an incomplete result after so many */

	/*
	 * If the service turns out to ignore "after", set this and return an
	 * incomplete result
	 */
	bool	   *is_after_ignored;
} ListOptions;

/* The general form of those functions */
extern bool lake_store_list_with(ObjectStore *store, LakeArena *arena, const char *location,
								 ListOptions options, LakeListEntry **entries, size_t *count);

/* Like lake_store_list(), but for a canonical path. */
extern bool lake_store_list_path(ObjectStore *store, LakeArena *arena,
								 const char *path, LakeListEntry **entries,
								 size_t *count);

/*
 * Returns a number that changes when an entry is added to or removed from the
 * directory with this canonical path, or 0 if that cannot be guaranteed.
 */
extern uint64_t lake_store_directory_version(ObjectStore *store,
											 const char *path);

/*
 * Throws the error that creating a file in the directory would throw, as far as
 * that is known without writing.  The directory need not exist yet.
 */
extern void lake_store_check_writable(ObjectStore *store, LakeArena *arena,
									  const char *directory);

/*
 * Creates or replaces a file atomically, outside of any transaction.  Returns
 * false if the backend reports a failure.
 */
extern bool lake_store_try_overwrite(ObjectStore *store, LakeArena *arena,
									 const char *location, LakeBytes bytes);

/*
 * Creates a file atomically and durably, unless it exists.  Sets *error for any result but
 * PUT_OK and PUT_EXISTS.  Throws the errors of lake_store_resolve().
 */
extern PutResult lake_store_put_if_absent(ObjectStore *store, LakeArena *arena,
										  const char *location, LakeBytes bytes,
										  StoreError *error);

/*
 * Throws UNSUPPORTED if the service would let lake_store_put_if_absent() overwrite a
 * file.  location is a synced file of the caller's that contains bytes; the test
 * may write it again.  Also throws the errors of writing.
 */
extern void lake_store_check_conditional_put(ObjectStore *store, LakeArena *arena,
											 const char *location, LakeBytes bytes);

/* Is that test unnecessary, or has this process made it already? */
extern bool lake_store_is_put_checked(ObjectStore *store, LakeArena *arena, const char *location);

/* Does the storage system of a location support lake_store_replace()? */
extern bool lake_store_can_replace(ObjectStore *store, LakeArena *arena, const char *location);

/* Like lake_store_put_if_absent(), for ObjectStoreOps.replace. */
extern PutResult lake_store_replace(ObjectStore *store, LakeArena *arena, const char *location,
									LakeBytes expected, LakeBytes bytes, StoreError *error);

/* Removes a directory if it is empty.  Failures are ignored, and path_map is not applied again. */
extern void lake_store_remove_directory(ObjectStore *store, LakeArena *arena, const char *path);

/* Deletes a file if it exists.  path_map is not applied to path again. */
extern void lake_store_remove(ObjectStore *store, LakeArena *arena,
							  const char *path);

/*
 * Deletes a file by a path that this store has resolved.  Returns false on
 * failure instead of throwing, so it can be used during an abort.
 */
extern bool lake_store_try_remove(ObjectStore *store, const char *path);

/*
 * Like lake_store_remove(), but keep the file if it was modified after
 * written_until (Unix time in milliseconds).
 */
extern void lake_store_remove_old(ObjectStore *store, LakeArena *arena,
								  const char *path, int64_t written_until);

/*
 * Like lake_store_remove() for count files, in as few requests as the backends
 * allow.  After an error, any of the files may have been deleted.
 */
extern void lake_store_remove_all(ObjectStore *store, LakeArena *arena,
								  const char *const *paths, size_t count);

/* Is there a file that lake_store_remove_old() would delete? */
extern bool lake_store_has_old(ObjectStore *store, LakeArena *arena,
							   const char *path, int64_t written_until);

#endif							/* LAKE_STORE_H */
