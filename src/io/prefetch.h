/*
 * Fetching parts of remote files before they are needed.
 *
 * A prefetch is a hint.  While it exists, reads of the same file through the
 * same store are served from its buffers, whichever handle they use.  Readers
 * hold no reference to it, so it can be dropped at any time.  A failed request
 * is reported only to a reader of its bytes.
 */
#ifndef LAKE_PREFETCH_H
#define LAKE_PREFETCH_H

#include "io/store.h"

/*
 * Starts fetching ranges of one file, whose backend must have read_start.  Their
 * dst is ignored, and so are ranges that are invalid or already available.  The
 * file must stay open until arena is reset, which drops the prefetch.
 */
extern void prefetch_start(LakeArena *arena, const ReadRange *ranges, int count);

/*
 * Starts opening a file of unknown size and fetching its first len bytes, if its
 * backend has open_start.  path must stay valid until arena is reset, which drops
 * the prefetch.
 */
extern void prefetch_start_open(StoreBackend *backend, LakeArena *arena, const char *path,
								size_t len);

/* Like the backend's open, but use the result of prefetch_start_open() if any. */
extern InputFile *prefetch_open(StoreBackend *backend, LakeArena *arena, const char *path,
								int64_t size);

/* Returns how many bytes at the start of a range have been prefetched. */
extern size_t prefetch_covered(const ReadRange *range);

/*
 * Waits for the bytes that prefetch_covered() counts, copies them to range->dst,
 * and returns their number.  Throws the errors of the backend.
 */
extern size_t prefetch_read(const ReadRange *range);

/* Lets the store's background reads advance, without blocking or throwing. */
extern void prefetch_poll(ObjectStore *store);

#endif							/* LAKE_PREFETCH_H */
