/*
 * SERIALIZABLE for tables of the hosted catalog.
 *
 * SSI links the reader of a row version only to the transaction that replaces that version.  If
 * that one is not SERIALIZABLE, as with maintenance, a later writer of the table would conflict
 * with nobody, and write skew would go undetected.  So a reader also locks a page that stands
 * for the table, and looks at the writers of all later versions of its row.
 */
#include "postgres.h"

#include "access/genam.h"
#include "access/htup_details.h"
#include "access/subtrans.h"
#include "access/transam.h"
#include "access/xact.h"
#include "common/hashfn.h"
#include "storage/predicate.h"
#include "utils/snapmgr.h"

#include "pg/catalog/hosted_ssi.h"

/* The catalog's real pages are far below this. */
#define FIRST_PAGE ((BlockNumber) 1 << 30)

/* A hash collision can only cause a needless retry. */
static BlockNumber
table_page(const LakeServerOptions *options, TableIdent ident)
{
	char	   *name = psprintf("%s.%s.%s", options->catalog_name, ident.name_space, ident.name);
	uint32		hash = hash_bytes((const unsigned char *) name, (int) strlen(name));

	pfree(name);
	return FIRST_PAGE + hash % FIRST_PAGE;
}

void
hosted_ssi_read(const LakeServerOptions *options, TableIdent ident, Snapshot snapshot)
{
	const char *key[HOSTED_KEY_COLUMNS] = {options->catalog_name, ident.name_space, ident.name};
	HostedHeap	heap;
	SysScanDesc scan;
	HeapTuple	version;

	if (!IsolationIsSerializable())
		return;
	hosted_heap_open(&heap, options);

	/* Lock first: then a writer finds our lock, or we find its version. */
	PredicateLockPage(heap.rel, table_page(options, ident), snapshot);
	scan = hosted_heap_scan(&heap, SnapshotAny, key, HOSTED_KEY_COLUMNS);
	while ((version = systable_getnext(scan)) != NULL)
	{
		TransactionId xid = HeapTupleHeaderGetXmin(version->t_data);

		if (XidInMVCCSnapshot(xid, snapshot) && !TransactionIdDidAbort(xid))
			CheckForSerializableConflictOut(heap.rel, SubTransGetTopmostTransaction(xid), snapshot);
	}
	systable_endscan(scan);
	hosted_heap_close(&heap);
}

void
hosted_ssi_write(const HostedHeap *heap, const LakeServerOptions *options, TableIdent ident)
{
	CheckForSerializableConflictIn(heap->rel, NULL, table_page(options, ident));
}
