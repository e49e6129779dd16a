/*
 * Editing the text of a JSON object or array without parsing all of it.
 *
 * Table metadata can hold tens of thousands of snapshots, and a commit changes
 * very little of it.  Copying the rest as text is many times faster than a
 * round trip through json-c, and preserves members that we do not understand.
 * Only brackets and separators are generated here; json-c serializes all new
 * values.
 *
 * Text is borrowed, not copied, and must outlive the editor.  Text of length 0
 * stands for an absent value.  Malformed text throws CORRUPT.
 */
#ifndef LAKE_JSON_SPLICE_H
#define LAKE_JSON_SPLICE_H

#include "base/bytes_map.h"
#include "base/json.h"
#include "base/json_scan.h"

typedef struct SplicedMember
{
	struct SplicedMember *next;
	LakeBytes	name;			/* the key, decoded */
	LakeBytes	key;			/* JSON text, including the quotes */
	LakeBytes	value;			/* JSON text; length 0 if removed */
	LakeBytes	suffix;			/* the rest of value, after splice_append() */
	struct SharedText *shared;	/* see splice_share(); can be NULL */
} SplicedMember;

/* An object whose members are kept as text, in their original order. */
typedef struct SplicedObject
{
	LakeArena  *arena;
	BytesMap	by_name;
	SplicedMember *first;
	SplicedMember **tail;
} SplicedObject;

/*
 * Splits an object, which is empty if text is absent, into members.  The last
 * of duplicate keys wins.  The result and all text made from it are in arena.
 */
extern SplicedObject *splice_open(LakeArena *arena, LakeBytes text);

/* Returns an editable copy in arena.  The original must outlive it. */
extern SplicedObject *splice_copy(LakeArena *arena, const SplicedObject *original);

/* Returns the text of a member, with length 0 if it is absent or null. */
extern LakeBytes splice_get(const SplicedObject *object, const char *name);

/*
 * Like splice_get(), for the result of splice_open(), splice_finish() or
 * splice_share(), but never copies.  A shared array lacks its closing bracket.
 */
extern LakeBytes splice_peek(const SplicedObject *object, const char *name);

/* Like json_scan_next(), for an array from splice_peek(). */
static inline bool
splice_next_element(JsonScan *scan, LakeBytes *element)
{
	return scan->pos < scan->end && json_scan_next(scan, element);
}

/* Returns an integer member.  Throws CORRUPT if it has another type. */
extern int64_t splice_get_int(const SplicedObject *object, const char *name,
							  int64_t if_absent);

/* Returns a string member, or NULL if it is absent or has another type. */
extern const char *splice_get_string(const SplicedObject *object, const char *name);

/*
 * Sets a member to raw JSON text.  All splice_set functions replace an existing
 * member in place, and add a new one at the end.
 */
extern void splice_set_text(SplicedObject *object, const char *name, LakeBytes text);

/* Sets a member to the serialized form of value. */
extern void splice_set(SplicedObject *object, const char *name, LakeJson *value);

/* Sets a member to an integer. */
extern void splice_set_int(SplicedObject *object, const char *name, int64_t number);

/* Sets a member to a string, which is quoted and escaped. */
extern void splice_set_string(SplicedObject *object, const char *name,
							  const char *text);

/* Removes a member if it exists. */
extern void splice_remove(SplicedObject *object, const char *name);

/* Returns an upper bound on the length of splice_text(), in bytes. */
extern size_t splice_size(const SplicedObject *object);

/* Returns the text of the edited object, allocated in arena. */
extern LakeBytes splice_text(LakeArena *arena, const SplicedObject *object);

/*
 * Sets *text as splice_text() does, and returns what splice_open() would make of
 * it, without scanning it.  Both are in arena, and do not reference object.
 */
extern SplicedObject *splice_finish(LakeArena *arena, const SplicedObject *object,
									LakeBytes *text);

/*
 * Returns a copy in arena that does not reference object, and has no removed
 * members.  Appended arrays with one of the names, which end with NULL, are kept in
 * reference-counted buffers.  If such an array is extended in a splice_copy() of the
 * result and shared again, only the new elements have to be copied.
 */
extern SplicedObject *splice_share(LakeArena *arena, const SplicedObject *object,
								   const char *const *names);

/*
 * Returns the text of each element of an array member; none if it is absent.
 */
extern LakeBytes *splice_get_elements(const SplicedObject *object,
									  const char *name, size_t *count);

/* Sets a member to the array of the given elements. */
extern void splice_set_elements(SplicedObject *object, const char *name,
								const LakeBytes *elements, size_t count);

/* Appends values to an array member, creating it if necessary. */
extern void splice_append(SplicedObject *object, const char *name,
						  LakeJson *const *values, size_t count);

#endif							/* LAKE_JSON_SPLICE_H */
