/*
 * Checks of which values in a lake table a role is allowed to see.
 *
 * PostgreSQL checks the columns that a query names.  These functions cover
 * everything else that is derived from column values: bounds, partition
 * values, statistics, pruning counts and error details.
 */
#ifndef LAKE_PRIVILEGE_H
#define LAKE_PRIVILEGE_H

#include "base/roaring/bitmap_int.h"
#include "pg/relation/relation.h"

/*
 * If the table is a mirror whose source has row-level security, returns that.  If it has lost its
 * source, returns the mirror, which only its owner and roles with BYPASSRLS may then read.
 * Otherwise returns InvalidOid.
 */
extern Oid	privilege_protected_source(Oid relid);

/*
 * Does that row-level security apply to the role, or to the current user if it is InvalidOid?
 * The role must then see nothing of the mirror.  Policies cannot be applied in its place, because
 * they need not fit the columns of old versions, and do not cover what is derived from rows.
 */
extern bool privilege_hides_rows(Oid relid, Oid role);

/* Raises 42501 if so. */
extern void privilege_check_rows(Oid relid, Oid role);

/*
 * Can the role read the column in every row, directly or through an ancestor
 * whose row-level security does not apply to the role?
 */
extern bool privilege_reads_column(Oid relid, AttrNumber attnum, Oid role);

/* Can the role read every declared column?  The table must be locked. */
extern bool privilege_reads_table(Oid relid, Oid role);

/*
 * Returns the ids of the lake fields, nested ones included, that the role can
 * read through the foreign table, in the current memory context.  NULL stands
 * for all fields: the owner can declare any of them.  The columns of the
 * relation need not be bound.
 */
extern const LakeBitmap *privilege_readable_fields(const LakeRelation *relation,
												   Oid role);

/*
 * Tests a result of privilege_readable_fields().  Reserved fields always pass.
 */
extern bool privilege_has_field(const LakeBitmap *readable, int32 field_id);

/*
 * Can the current user read every field of the current schema that the format does not generate?
 * Only the owner can if the foreign table leaves one out.
 */
extern bool privilege_reads_fields(const LakeRelation *relation);

/*
 * Raises 42501 if not.  Must precede a comparison of whole rows, whose outcome
 * would confirm a guess.  Audits the read.
 */
extern void privilege_check_comparison(const LakeRelation *relation);

/*
 * Can the role read every field that the table has ever been partitioned by?
 */
extern bool privilege_reads_partitions(const LakeRelation *relation, Oid role);

/*
 * Starts redaction unless both the current user and the outer user, who
 * receives the error, may see all that an error about the table could contain.
 */
extern void privilege_protect_errors(const LakeRelation *relation);

#endif							/* LAKE_PRIVILEGE_H */
