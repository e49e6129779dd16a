/*
 * Reading and comparing the definitions of a clone and its source.
 *
 * Results are in the current memory context.  SQL text is for table_script_begin().
 */
#ifndef LAKE_CLONE_DEFINITION_H
#define LAKE_CLONE_DEFINITION_H

#include "catalog/pg_attribute.h"

#include "pg/relation/relation.h"

typedef struct CloneColumn
{
	const char *name;
	FormData_pg_attribute attribute;
	const char *expression;		/* its default or generation, or NULL */
	Node	   *tree;			/* the same, analyzed */
	Oid			sequence;		/* of a serial or identity column */
	const char *comment;		/* may be NULL */
	List	   *options;		/* DefElems */
	const LakeField *field;		/* NULL if it is virtual */
} CloneColumn;

typedef struct CloneConstraint
{
	Oid			oid;
	const char *name;
	const char *text;			/* as in ADD CONSTRAINT */
	Node	   *tree;			/* of a CHECK constraint, or NULL */
} CloneConstraint;

typedef struct Definition
{
	const LakeRelation *relation;
	List	   *columns;		/* CloneColumns */
	List	   *constraints;	/* CloneConstraints */
	List	   *key_options;	/* DefElems */
} Definition;

/* Describes a locked table, which must have been opened with its columns. */
extern Definition *definition_read(const LakeRelation *relation);

/*
 * Returns the definition with the columns of an earlier schema.  Those that have not changed keep
 * their types and defaults.  The constraints are the present ones, and need not hold.
 */
extern Definition *definition_rewind(const Definition *definition, const LakeSchema *schema);

/* Returns the column of this name, or NULL. */
extern CloneColumn *definition_column(const Definition *definition, const char *name);

/* Returns the CloneColumns of a clone that its source lacks. */
extern List *definition_added_columns(const Definition *clone, const Definition *source);

/*
 * Returns a DETAIL about the first difference, or NULL.  Ignores added columns, comments, the
 * names of constraints, and the order of columns.
 */
extern const char *definition_compare(const Definition *clone, const Definition *source);

/* Returns a hash of all that would be compared, and of the lake schema's id. */
extern int64 definition_digest(const Definition *definition);

/* Returns the description of an object in a schema that the columns or constraints use, or NULL. */
extern const char *definition_find_dependency(const Definition *definition, Oid schema);

/* Could validating rows run code that a role with fewer privileges than the user has chosen? */
extern bool definition_has_untrusted_code(const Definition *definition);

#endif							/* LAKE_CLONE_DEFINITION_H */
