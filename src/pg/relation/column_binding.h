/*
 * Column binding: which field of a lake table a PostgreSQL column stands for.
 */
#ifndef LAKE_COLUMN_BINDING_H
#define LAKE_COLUMN_BINDING_H

#include "access/tupdesc.h"
#include "nodes/primnodes.h"

#include "pg/relation/relation.h"
#include "table/format.h"
#include "types/type.h"

/* Whether the field_id options of a foreign table can be trusted. */
typedef enum FieldIdState
{
	FIELD_IDS_VALID,			/* they belong to this lake table */
	FIELD_IDS_STALE,			/* they belong to another one: use names */
	FIELD_IDS_UNVERIFIED		/* no UUID is recorded: names must agree */
} FieldIdState;

/* Where columns are searched for.  All pointers are borrowed. */
typedef struct ColumnScope
{
	const LakeTable *table;
	const char *relation_name;	/* for messages */
	FieldIdState ids;
	const LakeSchema *declared; /* the schema that the table options select */
	const LakeSchema *read;		/* the schema of the version being read */
	bool		in_history;		/* also search all earlier schemas? */
	bool		any_version;	/* may files of later versions be read, too? */
} ColumnScope;

/* How one column identifies its field. */
typedef struct ColumnKey
{
	const char *attribute;		/* attname, in the database encoding */
	const char *column_name;	/* the option, in UTF-8, or NULL */
	int32		field_id;		/* the option, or -1 */
} ColumnKey;

/*
 * Compares the option table_uuid (NULL if not set) with a lake table.  Field
 * ids are unique only within one table (Iceberg spec, "Schemas and Data
 * Types").
 */
extern FieldIdState binding_id_state(const LakeTable *table,
									 const char *table_uuid);

/*
 * Returns the field of a column, which lives as long as the scope's table.  If
 * there is none, returns NULL if missing_ok, and otherwise raises 42703, 42702
 * for an ambiguous name, or 55000 for a field id that cannot be verified.
 */
extern const LakeField *binding_find_field(const ColumnScope *scope,
										   const ColumnKey *key,
										   bool missing_ok);

/*
 * Fills in relation->columns, in the current memory context.  Raises the
 * errors of binding_find_field(), except that a column which a lake table lacks is
 * only marked as missing.  If scope is NULL, each column gets a field of type "unknown".
 */
extern void binding_bind_columns(LakeRelation *relation,
								 const ColumnScope *scope, TupleDesc descriptor);

/* Raise 42703 if a column, or any column, is missing.  Call these before using its values. */
extern void binding_require_column(const LakeColumn *column);
extern void binding_require_all(const LakeRelation *relation);

/*
 * Raises 42703 or 42804, worded like the executor's errors, unless a Var matches its table's
 * descriptor.  The table can change after parse analysis: before it is locked, or in a
 * function that the parser or the planner evaluates.
 */
extern void binding_check_var(const Var *var, TupleDesc desc);

/* For a column without a field: raises 40001 if it has changed since the active snapshot. */
extern void binding_check_unaltered(const ColumnScope *scope, Oid relid, AttrNumber attnum);

/*
 * Would the values of a field that were written as "stored" be unreadable as "type", or mean
 * something else?  Delta Lake can replace a field's type and keep its id.
 */
extern bool binding_misreads(const LakeTable *table, const LakeType *stored, const LakeType *type);

/* Is this a table of Parquet files, whose sample has no name that resembles the column's? */
extern bool binding_is_unsampled(const ColumnScope *scope, const ColumnKey *key);

/* Is a column null because this version, of a mirror for example, has no field for it? */
extern bool binding_lacks_fields(const LakeRelation *relation);

/*
 * Returns the field of a struct, or the key or value of a map, for an
 * attribute of a composite type; NULL if there is none.  These are always
 * bound by name.
 */
extern const LakeField *binding_find_member(const LakeType *type,
											const char *attribute);

/* Raises 42702 for two columns of a foreign table that share a field. */
[[noreturn]] extern void binding_report_duplicate(const char *relation_name,
												  const char *first,
												  const char *second,
												  const LakeField *field);

/* Returns the index of the top-level field with this ID, or -1. */
extern int	binding_field_index(const LakeSchema *schema, int32 id);

/*
 * Returns the relation of the composite type within arrays and domains, or
 * InvalidOid.
 */
extern Oid	binding_composite_relid(Oid type_oid);

/*
 * Returns the name under which a column is stored: name itself, or a palloc'd
 * one such as "lakefdw_file" if name is reserved for a metadata column.
 */
extern const char *binding_escape_name(const char *name);

/* Reverses binding_escape_name().  The result points into name. */
extern const char *binding_unescape_name(const char *name);

/*
 * Returns a palloc'd copy of a field, with the members that the wanted type has appended to its
 * structs at any depth.  They all get the given id.
 */
extern LakeField *binding_extend_field(const LakeField *field, const LakeType *wanted, int32 id);

#endif							/* LAKE_COLUMN_BINDING_H */
