/*
 * Put sets: files that a transaction has written and nobody may see yet.
 */
#ifndef LAKE_UNCOMMITTED_FILES_H
#define LAKE_UNCOMMITTED_FILES_H

#include "io/store.h"

/*
 * Of one transaction.  The set owns its outputs on arena: what has not been
 * published when arena ends is removed then, as far as that goes quickly.
 */
extern UncommittedFiles *uncommitted_create(LakeArena *arena);

/*
 * Begins a new file in the store's set (store->puts must be set).  Throws
 * DENIED as path_rules_resolve does, INVALID when the set has the location
 * already.
 */
extern OutputFile *lake_output_create(ObjectStore *store, const char *location);
extern void lake_output_write(OutputFile *output, const void *data,
							  size_t size);
extern uint64_t lake_output_size(const OutputFile *output);

/*
 * Ends the file.  From now on lake_file_open finds it by its location, through
 * stores with this set alone.
 */
extern void lake_output_finish(OutputFile *output);

/* create, write and finish in one */
extern void lake_store_put(ObjectStore *store, const char *location,
						   LakeBytes bytes);

/*
 * Publishes all finished files of the set (in one pass, so that the disk sees
 * them together).  Afterwards the set is empty but for those published, which
 * uncommitted_remove_synced can still remove.  Throws IO, DENIED; then none of
 * them is published: names that were given by then are taken back when the
 * store's arena ends, at the latest.
 */
extern void uncommitted_sync(ObjectStore *store, UncommittedFiles *set);

/*
 * Drops one location, whether it is finished or published or not; nothing if it
 * is absent.
 */
extern void uncommitted_discard(UncommittedFiles *set, const char *location);

/*
 * How many files the set has had; and drops all that came after that, published
 * or not.
 */
extern size_t uncommitted_mark(const UncommittedFiles *set);
extern void uncommitted_discard_since(UncommittedFiles *set, size_t mark);

/*
 * Removes files that were published but turned out not to be needed (a lost
 * race, an abort): at most limit of them, never throws; returns how many are
 * left behind.  The last ones go first: metadata files, whose names do not tell
 * whoever looks for orphans which transaction they are of.
 */
extern size_t uncommitted_remove_synced(UncommittedFiles *set, size_t limit);

/*
 * Throws the error that creating a file in the directory would throw, as far as
 * that is known without writing.  The directory need not exist yet.  arena is
 * only used for temporary memory.
 */
extern void lake_store_check_writable(ObjectStore *store, LakeArena *arena,
									  const char *directory);

/*
 * Gives a published file of the store's set another name in its directory, which
 * replaces nothing, beside its own; false: another file has that name.
 *
 * What the name is worth is the caller's to know: from when the file may have it,
 * also after a throw, other files of the set may be referenced, and
 * uncommitted_remove_synced removes none of them until uncommitted_release.  Throws
 * UNKNOWN_OUTCOME when it cannot be told whether it has the name.
 */
extern bool lake_store_link(ObjectStore *store, const char *location,
							const char *name);
extern bool uncommitted_is_kept(const UncommittedFiles *set);

/* the name was taken back before anybody could rely on it */
extern void uncommitted_release(UncommittedFiles *set);

/*
 * Renames a published file of the store's set within its directory, in place of
 * whatever has the name; it leaves the set.  Never throws; false: it could not.
 */
extern bool lake_store_replace(ObjectStore *store, const char *location,
							   const char *name);

/* the temporary path of a finished file that is not published; else NULL */
extern const char *uncommitted_path(const UncommittedFiles *set, const char *location);

#endif							/* LAKE_UNCOMMITTED_FILES_H */
