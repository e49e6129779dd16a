/*
 * Locations: how they are compared, and what they mean as paths.
 */
#ifndef LAKE_LOCATION_H
#define LAKE_LOCATION_H

struct ObjectStore;

#include "runtime/runtime.h"

/*
 * A location without scheme and authority, "./" and doubled slashes: the form
 * in which locations are compared with each other (decisions: a delete file
 * says hdfs://host:port/x where the manifest says /x).  Returns location itself
 * if there is nothing to remove, else text in arena.  No percent-decoding, no
 * "..": those belong to opening.
 */
extern const char *location_comparable(LakeArena *arena, const char *location);

/* dir + "/" + name, with one slash between */
extern char *location_join(LakeArena *arena, const char *dir, const char *name);

/* the last component of a location; points into it */
extern const char *location_name(const char *location);

/* the location without its last component, in arena; "" if it has only one */
extern char *location_parent(LakeArena *arena, const char *location);

/*
 * Is path a prefix itself, or below it?  Both without trailing slash; "" is
 * the root directory.
 */
extern bool path_is_below(const char *path, const char *prefix);

typedef struct LakePathMap
{
	const char *from;			/* comparable form, no trailing slash */
	const char *to;				/* plain path or URI, no trailing slash */
} LakePathMap;

/* zeroed, it allows nothing; the functions below fill it */
typedef struct LakePathRules
{
	int			map_count;
	LakePathMap *maps;			/* a table's before its server's */
	int			allowed_count;
	/* directories: normalised plain paths ("" is the root), or other URIs */
	const char **allowed;
} LakePathRules;

/*
 * Parses 'from=to[,from=to]' and appends to rules; the targets become allowed
 * prefixes too.  from may be relative, to may not.  Neither can contain a
 * comma, and from no equals sign.  Throws INVALID.
 */
extern void path_rules_add_map(LakeArena *arena, LakePathRules *rules,
							   const char *text);

/* one directory; throws INVALID when it is not absolute */
extern void path_rules_allow(LakeArena *arena, LakePathRules *rules,
							 const char *location);

/*
 * The path that a location means: longest matching map (at a path separator,
 * compared in comparable form; of equal ones the first), else the location
 * itself; a file: URI's path, ".." resolved.  A local path below the map's
 * target stays as it is where the target is below "from".  Throws DENIED,
 * naming location and prefixes, when it is not below an allowed one, neither as
 * it stands nor with percent-encoding decoded; UNSUPPORTED, naming the scheme,
 * when no store serves it.  A relative location is DENIED unless a map matches.
 *
 * The result is the name as it stands: Hadoop and pyarrow do not encode the
 * names in their URIs.  Opening a URI tries the decoded name next.
 */
extern char *path_rules_resolve(LakeArena *arena, const LakePathRules *rules,
								const char *location);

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

/*
 * The canonical path of a location: after path_map, with symbolic links resolved
 * as far as the path exists, and without a trailing slash.  It serves to compare
 * locations, so it is also returned for those that the rules deny.  In arena.
 */
extern char *lake_store_canonical(struct ObjectStore *store, LakeArena *arena,
								  const char *location);

/* the same for a path to which path_map has already been applied */
extern char *lake_store_real_path(struct ObjectStore *store, LakeArena *arena,
								  const char *path);

/* Is a canonical path within the allowed directories? */
extern bool lake_store_allows(struct ObjectStore *store, LakeArena *arena,
							  const char *path);

#endif							/* LAKE_LOCATION_H */
