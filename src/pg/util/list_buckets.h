/*
 * Lists that are searched by a key.
 *
 * A transaction can touch thousands of tables, and a single list of their entries would make it
 * quadratic.  Unlike a hash table, these buckets allow equal keys and never allocate, so they can
 * be changed in callbacks and during abort.
 */
#ifndef LAKE_LIST_BUCKETS_H
#define LAKE_LIST_BUCKETS_H

#include "common/hashfn.h"
#include "lib/ilist.h"

/* A zeroed struct is empty.  Remove an entry with dlist_delete(). */
typedef struct ListBuckets
{
	dlist_head	lists[1024];
} ListBuckets;

/* Returns the list for the entries with a key.  It can also have other keys. */
static inline dlist_head *
bucket_of_text(ListBuckets *buckets, const char *key)
{
	uint32		hash = hash_bytes((const unsigned char *) key, strlen(key));

	return &buckets->lists[hash % lengthof(buckets->lists)];
}

/* Likewise for an OID. */
static inline dlist_head *
bucket_of_oid(ListBuckets *buckets, Oid key)
{
	return &buckets->lists[murmurhash32(key) % lengthof(buckets->lists)];
}

#endif							/* LAKE_LIST_BUCKETS_H */
