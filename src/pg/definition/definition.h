/*
 * Reading the definition of a table from the system catalogs.
 *
 * Results are in the current memory context.  The caller must check privileges.
 */
#ifndef LAKE_DEFINITION_H
#define LAKE_DEFINITION_H

#include "catalog/pg_attribute.h"

#include "pg/relation/relation.h"

/*
 * In these structs, a comment is NULL if there is none.  OIDs of the table's parts and analyzed
 * trees are missing from a saved definition.  See deparsed.h for the SQL text.
 */

typedef struct DefinedSequence
{
	Oid			oid;
	const char *name;
	const char *constant;		/* see deparsed_regclass() */
	const char *parameters;		/* as in ALTER SEQUENCE */
	const char *comment;
	bool		is_identity;
	bool		is_unlogged;
	int64		last_value;		/* these two are as for setval() */
	bool		is_called;
} DefinedSequence;

typedef struct DefinedConstraint
{
	Oid			oid;
	const char *name;
	const char *text;			/* what follows CONSTRAINT and the name */
	Node	   *tree;			/* of a CHECK constraint, or NULL */
	List	   *uses;			/* see definition_part_uses() */
	const char *comment;
} DefinedConstraint;

typedef struct DefinedColumn
{
	const char *name;
	FormData_pg_attribute attribute;	/* attnotnull is false if NOT VALID */
	DefinedConstraint not_null; /* has a name only in PostgreSQL 18 and later */
	const char *expression;		/* its default or generation, or NULL */
	Node	   *tree;			/* the same, analyzed */
	List	   *sequences;		/* the DefinedSequences that it owns */
	List	   *settings;		/* Strings: actions of ALTER COLUMN */
	List	   *options;		/* DefElems */
	const char *comment;
	const LakeField *field;		/* NULL if it is virtual or not bound */
} DefinedColumn;

typedef struct DefinedTrigger
{
	Oid			oid;
	const char *name;
	const char *head;			/* CREATE TRIGGER, before the table's name */
	const char *tail;			/* after it */
	Node	   *tree;			/* its WHEN condition, or NULL */
	const char *state;			/* such as ENABLE ALWAYS */
	List	   *uses;			/* see definition_part_uses() */
	const char *comment;
	bool		is_inherited;
} DefinedTrigger;

typedef struct Definition
{
	Oid			relid;			/* InvalidOid if the table has been dropped */
	Oid			owner;
	const char *name;
	const char *comment;
	List	   *columns;		/* DefinedColumns */
	List	   *constraints;	/* DefinedConstraints: CHECK, and NOT NULL
								 * that is NOT VALID */
	List	   *triggers;		/* DefinedTriggers */

	/* The search_path that the text of a saved definition needs, or NULL */
	const char *operator_path;

	/* Only definition_read_lake() sets these. */
	const LakeRelation *relation;
	List	   *key_options;	/* DefElems */
} Definition;

/* Describes a locked heap or foreign table.  Reads no file, and runs no user-defined code. */
extern Definition *definition_read(Oid relid);

/*
 * Like definition_read(), for a lake table that was opened with its columns.  Adds the fields of
 * those columns, and the primary key.
 */
extern Definition *definition_read_lake(const LakeRelation *relation);

/* Describes a sequence that a locked table owns.  Does not set is_identity. */
extern DefinedSequence *definition_read_sequence(Oid oid);

/*
 * Returns the sorted OIDs of the user-defined objects, except relations, that a constraint or a
 * trigger uses.
 */
extern List *definition_part_uses(Oid class_id, Oid object_id);

/* Returns the analyzed expression of a constraint or a trigger, or NULL if it has none. */
extern Node *definition_part_tree(Oid class_id, Oid object_id);

/* Return the column of this name or with this field, or NULL. */
extern DefinedColumn *definition_column(const Definition *definition, const char *name);
extern const DefinedColumn *definition_column_of_field(const Definition *definition, int32 id);

/* Returns the table options for a key on a list of column names, which may be empty. */
extern List *definition_key_options(List *names, bool is_enforced);

/*
 * Returns the ObjectAddresses of what the columns, constraints and triggers use, other than the
 * table and the sequences that its columns own.  The table must exist.
 */
extern List *definition_dependencies(const Definition *definition);

#endif							/* LAKE_DEFINITION_H */
