/*
 * The hosted catalog: tables of this database in the layout of Iceberg's JDBC
 * catalog, which other engines share (reference: "JDBC catalog").
 */
#ifndef LAKE_HOSTED_CATALOG_H
#define LAKE_HOSTED_CATALOG_H

#include "access/genam.h"

#include "pg/config/option.h"
#include "table/catalog.h"

/*
 * The row of a table as the snapshot sees it, an MVCC read that SSI tracks.
 * False when there is none.  The user needs
 * no grants on the catalog's tables, the server's owner does (42501).  Throws
 * 42P01 when catalog_schema has no iceberg_tables; 42809, 42703, 42804, 42P16
 * when it has one of another shape (decisions 2.1).
 */
extern bool hosted_catalog_find(const LakeServerOptions *options,
								TableIdent ident,
								Snapshot snapshot, CatalogEntry *row);

/*
 * CatalogEntry rows of a namespace (NULL: of all), views among them, by
 * namespace and name; *exists: is there such a namespace (by a table of its own
 * or a property)?
 */
extern List *hosted_catalog_list(const LakeServerOptions *options,
								 const char *name_space, bool *exists);

/*
 * Adds a row, and its namespace if that has no properties yet, by INSERTs with
 * the rights of the server's owner.  Returns false when there is one by that name.
 */
extern bool hosted_catalog_insert(const LakeServerOptions *options,
								  const CatalogEntry *row);

/*
 * Adds a namespace with properties, pairs of names and values, by the same
 * rights.  Returns false when it exists, be it by a table or a namespace in it.
 */
extern bool hosted_catalog_create_namespace(const LakeServerOptions *options,
											const char *name_space, int count,
											const char *const *properties);

/* columns of iceberg_tables; the key's come first, in its order */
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

/* one of the two tables, open and of the shape that is expected */
typedef struct HostedHeap
{
	const char *schema;			/* in the database's encoding, as is table */
	const char *table;
	Relation	rel;
	Oid			key_index;
	bool		index_ok;		/* may the snapshot use it? */
	AttrNumber	columns[HOSTED_COLUMNS];	/* 0: there is none */
} HostedHeap;

/* iceberg_tables; throws as hosted_catalog_find does */
extern void hosted_heap_open(HostedHeap *heap,
							 const LakeServerOptions *options);
extern void hosted_heap_close(HostedHeap *heap);

/* rows whose first key columns (UTF-8) are those */
extern SysScanDesc hosted_heap_scan(const HostedHeap *heap, Snapshot snapshot,
									const char *const *values, int count);

/* Decode a row of iceberg_tables; a missing iceberg_type means "TABLE". */
extern void hosted_heap_entry(const HostedHeap *heap, HeapTuple tuple,
							  CatalogEntry *row);

/* UTF-8; NULL for NULL and for a column that the layout lacks */
extern const char *hosted_heap_text(const HostedHeap *heap, HeapTuple tuple,
									int column);

/*
 * Throws unless the row is of a table that can be read: 42809 for a view, 0A000
 * for another type, XX001 when it has no metadata location.
 */
extern void hosted_table_check(const LakeServerOptions *options,
							   const CatalogEntry *row);

#endif							/* LAKE_HOSTED_CATALOG_H */
