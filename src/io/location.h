/*
 * Manipulation of locations (URIs and file names), and the path rules that
 * map them to storage paths and restrict access.
 */
#ifndef LAKE_LOCATION_H
#define LAKE_LOCATION_H

#include "runtime/runtime.h"

/*
 * Returns a location without scheme, authority, "." components and repeated
 * slashes.  Percent escapes and ".." are left alone.  The result points into
 * location or is allocated in arena.  It does not identify an object, because
 * it lacks the bucket.
 */
extern const char *location_path(LakeArena *arena, const char *location);

/*
 * Returns the "comparable form", which identifies a file within a table: the
 * result of location_path(), preceded by "//bucket" in an object store.  The
 * host of a file system is ignored, since a delete file may refer to
 * hdfs://host:port/x where the manifest has /x.
 */
extern const char *location_comparable(LakeArena *arena, const char *location);

/*
 * Does a location have this scheme, ignoring case?  A plain path counts as "file", "s3a"
 * and "s3n" as "s3", "gcs" as "gs", and every spelling of an Azure location as "abfss".
 */
extern bool location_has_scheme(const char *location, const char *scheme);

/*
 * Returns the standard spelling of a location's scheme and bucket, such as "s3://bucket" or
 * "abfss://container@account.dfs.domain", in arena.  The root of local files is "".
 */
extern const char *location_root(LakeArena *arena, const char *location);

/*
 * Returns the root followed by the path without ".", "..", and repeated or
 * trailing slashes, in arena.  A relative location is copied unchanged.
 */
extern char *location_normalize(LakeArena *arena, const char *location);

/*
 * Joins dir and name with exactly one slash, allocating the result in arena.
 */
extern char *location_join(LakeArena *arena, const char *dir, const char *name);

/* Returns a pointer to the last component of location. */
extern const char *location_name(const char *location);

/* Returns the text before the last slash, or "" if there is none, in arena. */
extern char *location_parent(LakeArena *arena, const char *location);

/*
 * Is path equal to prefix or below it?  Neither may have a trailing slash, so
 * the root directory is "".
 */
extern bool path_is_below(const char *path, const char *prefix);

typedef struct LakePathMap
{
	const char *bucket;			/* root of "from"; "" for file systems */
	const char *from;			/* see location_path(); no trailing slash */
	const char *to;				/* plain path or URI, no trailing slash */
} LakePathMap;

/* Path maps and allowed prefixes.  A zeroed struct allows nothing. */
typedef struct LakePathRules
{
	int			map_count;
	LakePathMap *maps;			/* table maps precede server maps */
	int			allowed_count;
	/* results of location_normalize() */
	const char **allowed;
	const char *hint;			/* literal to show with a denial; NULL for the
								 * default */
} LakePathRules;

/*
 * Parses 'from=to[,from=to]' and appends the maps to rules, allocating in
 * arena.  The targets also become allowed prefixes.  "from" may be relative,
 * but "to" may not.  Neither can contain a comma, and "from" cannot contain
 * an equals sign.  Throws INVALID.
 */
extern void path_rules_add_map(LakeArena *arena, LakePathRules *rules,
							   const char *text);

/*
 * Adds an allowed prefix, allocating in arena.  Throws INVALID if it is
 * relative, and UNSUPPORTED for a file URI on another host.
 */
extern void path_rules_allow(LakeArena *arena, LakePathRules *rules,
							 const char *location);

/*
 * Applies the longest matching map, or the first of equally long ones.  Maps
 * match whole components within one bucket.  Returns a string in arena, or
 * location itself if no map applies.
 */
extern const char *path_rules_map(LakeArena *arena, const LakePathRules *rules,
								  const char *location);

/*
 * The allowed paths that a location can mean, in the order to try them.
 *
 * Writers disagree, so the literal name comes first and an alternative second.
 * For a local URI that is the percent-decoded name: Hadoop and pyarrow do not
 * encode paths, while others follow RFC 3986.  For an object it is the key
 * without repeated slashes, which Hadoop removes and other clients preserve.
 */
typedef struct PathCandidates
{
	int			count;			/* 1 or 2 */
	char	   *paths[2];
} PathCandidates;

/*
 * Computes the candidates, in arena, for a location that maps to "mapped".
 * Throws DENIED if that is relative or outside the allowed prefixes, whose
 * scheme and bucket must match too, and UNSUPPORTED for a file on another host.
 */
extern void path_rules_check(LakeArena *arena, const LakePathRules *rules,
							 const char *location, const char *mapped,
							 PathCandidates *candidates);

/* Is any allowed prefix in the local file system? */
extern bool path_rules_have_local(const LakePathRules *rules);

/* Is any allowed prefix outside the local file system? */
extern bool path_rules_have_remote(const LakePathRules *rules);

/* Lists the allowed prefixes in text, truncated to size bytes, and returns it. */
extern const char *path_rules_describe(const LakePathRules *rules, char *text,
									   size_t size);

#endif							/* LAKE_LOCATION_H */
