/*
 * Recognizing expressions that select a primitive member of a struct column.
 */
#ifndef LAKE_STRUCT_MEMBER_H
#define LAKE_STRUCT_MEMBER_H

#include "nodes/primnodes.h"

#include "pg/relation/relation.h"
#include "types/type.h"

/* "(column).a.b" on a composite type, or "column -> 'a' ->> 'b'" on jsonb */
typedef struct MemberPath
{
	Var		   *column;
	List	   *names;			/* C strings, outermost first */
	bool		is_json;
} MemberPath;

/*
 * Returns true and fills *path, in the current memory context, if node has one
 * of those forms, for a column with the given varno.
 */
extern bool member_path_match(Node *node, Index varno, MemberPath *path);

/*
 * Returns the field that a path selects, or NULL unless it leads through
 * structs to a primitive field.  The expression is NULL exactly if the field
 * or one of the structs is.
 */
extern const LakeField *member_path_field(const LakeRelation *relation, const MemberPath *path);

/* Does the path start at a jsonb column that is stored as text, which is then searched? */
extern bool member_path_is_in_text(const LakeRelation *relation, const MemberPath *path);

/* Should a scan return the path as a column of its own? */
extern bool member_path_is_column(const LakeRelation *relation, const MemberPath *path);

#endif							/* LAKE_STRUCT_MEMBER_H */
