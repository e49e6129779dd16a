/*
 * The representation of JSON values, shared by the parser and the writer.
 *
 * Values live in arenas, so freeing a document takes no time per value.  A
 * cancel cannot interrupt that, and a document can have millions of them.
 */
#ifndef LAKE_JSON_INT_H
#define LAKE_JSON_INT_H

#include "base/bytes.h"
#include "base/bytes_map.h"
#include "base/json.h"

/* An array's element or an object's member */
typedef struct JsonMember
{
	LakeBytes	key;			/* followed by a NUL; unused in an array */
	LakeJson   *value;
} JsonMember;

struct json_object
{
	LakeArena  *arena;			/* also owns the members */
	JsonKind	kind;
	uint32_t	count;			/* of members */
	LakeBuffer *serialized;		/* see json_text(); NULL until first needed */
	union
	{
		struct
		{
			/* A string, or the literal of a number that integer cannot hold */
			LakeBytes	text;	/* followed by a NUL */
			int64_t		integer;	/* or a boolean */
		};
		struct
		{
			JsonMember *members;
			BytesMap   *index;	/* of a large object's keys, or NULL */
		};
	};
};

/* Create a value in arena.  It is empty, zero or false. */
extern LakeJson *json_create(LakeArena *arena, JsonKind kind);

/* Copy bytes into arena, followed by a NUL. */
extern LakeBytes json_copy_text(LakeArena *arena, LakeBytes text);

/* Return the member of an object that has this key, or NULL. */
extern JsonMember *json_lookup(const LakeJson *object, LakeBytes key);

/*
 * Append an element to an array, or add or replace a member of an object.
 * member must already be in the container's arena.
 */
extern void json_insert(LakeJson *container, JsonMember member);

#endif							/* LAKE_JSON_INT_H */
