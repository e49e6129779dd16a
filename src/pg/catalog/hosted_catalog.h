/*
 * Reading and inserting rows of the hosted catalog, which consists of tables
 * in this database with the layout of Iceberg's JDBC catalog.
 *
 * Strings are UTF-8 unless noted otherwise.  Results are allocated in the
 * current memory context.
 */
#ifndef LAKE_HOSTED_CATALOG_H
#define LAKE_HOSTED_CATALOG_H

#include "access/htup.h"
#include "access/genam.h"
#include "nodes/parsenodes.h"

#include "pg/config/option.h"
#include "pg/util/identity.h"
#include "table/catalog.h"

/* True while this module inserts a row, so that a trigger can tell it from those of others */
extern bool hosted_catalog_is_inserting;

/*
 * Reads a table's row under an MVCC snapshot, so that SSI tracks the read.
 * Returns a copy of its tuple, or NULL if there is none.  See hosted_heap_open() for errors.
 */
extern HeapTuple hosted_catalog_find(const LakeServerOptions *options,
									 TableIdent ident,
									 Snapshot snapshot, CatalogEntry *row);

/*
 * Returns a CatalogEntry for each table and view of a namespace, or of all
 * namespaces if it is NULL, sorted by namespace and name.  Uses the active
 * snapshot.  *exists is set if the namespace or one of its descendants has an
 * entry or a property.  For is_sample, see Catalog.lists_sample.
 */
extern List *hosted_catalog_list(const LakeServerOptions *options,
								 const char *name_space, bool is_sample, bool *exists);

/*
 * Inserts a row as the server's owner, and creates its namespace if that has no
 * properties yet.  Returns false if the name is taken.
 */
extern bool hosted_catalog_insert(const LakeServerOptions *options,
								  const CatalogEntry *row);

/*
 * Creates a namespace as the server's owner, with count properties.
 * Returns false if it exists, even implicitly.
 * Raises 42P01 if the catalog has no iceberg_namespace_properties.
 */
extern bool hosted_catalog_create_namespace(const LakeServerOptions *options,
											const char *name_space, int count,
											const KeyValue *properties);

/* Returns the latest properties of a namespace, as a list of KeyValue. */
extern List *hosted_catalog_properties(const LakeServerOptions *options, const char *name_space);

/*
 * Sets a property of a namespace, and returns whether it existed.  A NULL value removes it, and
 * with a NULL key removes all.  The caller must check privileges and exclude other writers.
 */
extern bool hosted_catalog_set_property(const LakeServerOptions *options, const char *name_space,
										KeyValue pair);

/* Columns of iceberg_tables, starting with the primary key in key order */
enum
{
	HOSTED_CATALOG_NAME,
	HOSTED_TABLE_NAMESPACE,
	HOSTED_TABLE_NAME,
	HOSTED_METADATA_LOCATION,
	HOSTED_PREVIOUS_LOCATION,
	HOSTED_ICEBERG_TYPE,		/* layout V1 only */
	HOSTED_COLUMNS
};

#define HOSTED_KEY_COLUMNS 3

/* An open catalog table whose layout has been verified */
typedef struct HostedHeap
{
	const char *schema;			/* both names are in the database encoding */
	const char *table;
	Relation	rel;
	Oid			key_index;
	bool		index_ok;		/* is the index valid for our snapshots? */
	AttrNumber	columns[HOSTED_COLUMNS];	/* 0 for a missing column */
} HostedHeap;

/*
 * Opens iceberg_tables in the server's catalog_schema.  Raises 42P01 if it
 * does not exist, 42501 if the server's owner cannot read all of it, and
 * 42809, 42703, 42804 or 42P16 if it has the wrong layout.  The current user
 * needs no privileges on it.
 */
extern void hosted_heap_open(HostedHeap *heap,
							 const LakeServerOptions *options);

/* Closes the table, keeping its lock until the end of the transaction. */
extern void hosted_heap_close(HostedHeap *heap);

/* Raises 42501 unless the server's owner has ACL_INSERT, ACL_UPDATE or ACL_DELETE. */
extern void hosted_heap_check_privilege(const HostedHeap *heap, const LakeServerOptions *options,
										AclMode privilege);

/*
 * Locks the table for writing and checks the privilege.  Call identity_restore() after the write.
 * Raises 0A000 unless it is a plain table, and 42501 if no role could safely run its code.
 */
extern SavedIdentity hosted_heap_begin_write(const HostedHeap *heap,
											 const LakeServerOptions *options, AclMode privilege);

/*
 * Begins a scan of the rows whose first count key columns equal values.  The
 * caller must end it with systable_endscan().
 */
extern SysScanDesc hosted_heap_scan(const HostedHeap *heap, Snapshot snapshot,
									const char *const *values, int count);

/* Returns a column's value in UTF-8, or NULL if it is null or the column is missing. */
extern const char *hosted_heap_text(const HostedHeap *heap, HeapTuple tuple, int column);

/* Decodes a row of iceberg_tables; a missing iceberg_type means "TABLE". */
extern void hosted_heap_entry(const HostedHeap *heap, HeapTuple tuple,
							  CatalogEntry *row);

/*
 * Checks that the row describes a readable table.  Raises 42809 for a view,
 * 0A000 for another type, and XX001 if it has no metadata location.
 */
extern void hosted_table_check(const LakeServerOptions *options,
							   const CatalogEntry *row);

#endif							/* LAKE_HOSTED_CATALOG_H */
