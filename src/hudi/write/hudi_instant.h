/*
 * A write to a Hudi table, from the request of its instant to its completion.
 *
 * The writer calls hudi_instant_begin(), and then hudi_instant_new_base() or
 * hudi_instant_new_log() for each file, which it writes as an uncommitted file of the
 * store.  It describes the result in a HudiUpdates, which the catalog completes.  If
 * the store's uncommitted files are deleted instead, the instant is removed after them.
 */
#ifndef LAKE_HUDI_INSTANT_H
#define LAKE_HUDI_INSTANT_H

#include "hudi/write/hudi_conflicts.h"

/*
 * Requests an instant that follows all others of the table, under its lock, and starts the
 * heartbeat.  The action is a replacecommit if is_replace is set, and otherwise depends
 * on the type of the table.  head may be freed afterwards.  The result belongs to
 * store->uncommitted, and store must live as long.  Throws like hudi_instant_lock().
 */
extern HudiInstant *hudi_instant_begin(ObjectStore *store, const HudiTable *head,
									   const HudiOptions *options, bool is_replace);

/* Returns the instant as a number, which is also the id of its snapshot. */
extern int64_t hudi_instant_id(const HudiInstant *instant);

/*
 * Renews the heartbeat if that is due, and otherwise only reads the clock.  Call this for
 * every batch of rows.  Throws CONFLICT if the heartbeat has expired, because other
 * writers may then be rolling the instant back.
 */
extern void hudi_instant_heartbeat(HudiInstant *instant);

/*
 * Names a base file and creates its marker, which lets other writers delete the file if
 * we crash.  Also creates the partition's metadata file if there is none.  file_id is NULL
 * for a new file group, and previous is then HUDI_NO_INSTANT.  The strings of the result
 * live as long as the instant.  Throws like hudi_instant_heartbeat().
 */
extern HudiWrittenFile hudi_instant_new_base(HudiInstant *instant, const char *partition,
											 const char *file_id, int64_t previous);

/* Likewise for the next log file of a file slice, of which an instant can write one. */
struct HudiSlice;
extern HudiWrittenFile hudi_instant_new_log(HudiInstant *instant, const struct HudiSlice *slice);

/*
 * The remaining steps are the catalog's, in this order.  They use arena for their results
 * and for temporary memory.  After an error, the abort releases the lock.
 */

/*
 * Waits for the table's lock.  Returns false if a cancel is pending that cannot be processed.
 * Throws LOCKED after a timeout.
 */
extern bool hudi_instant_lock(HudiInstant *instant);

/* Releases it, so that the commit can be retried. */
extern void hudi_instant_unlock(HudiInstant *instant, LakeArena *arena);

/*
 * Returns the completion time.  Throws CONFLICT if the instant has been rolled back, or if
 * a pending action conflicts with updates.  The listing must have been made under the lock.
 */
extern int64_t hudi_instant_validate(HudiInstant *instant, LakeArena *arena,
									 const HudiListing *listing, const HudiUpdates *updates);

/* Notes that only Hudi's rollback can undo the instant.  Throws CONFLICT the second time. */
extern void hudi_instant_require_rollback(HudiInstant *instant);

/*
 * Returns the location of the completed file, which the caller must create at once, and sets
 * *contents.  Throws CONFLICT if the lock or the heartbeat has been lost.
 */
extern const char *hudi_instant_prepare(HudiInstant *instant, LakeArena *arena,
										const HudiConfig *config, const HudiUpdates *updates,
										int64_t completed, LakeBytes *contents);

/* Releases the lock and cleans up after the completion.  Never throws. */
extern void hudi_instant_finish(HudiInstant *instant);

/*
 * Creates a file outside of the transaction.  Returns false if it exists, unless its contents
 * are the same and not empty: a request that is delivered twice finds the file of the first.
 * Throws IO after a lost response, and the other errors of the store.
 */
extern bool hudi_create_file(ObjectStore *store, LakeArena *arena, const char *location,
							 LakeBytes contents);

/* TableFormat.commit_evidence */
extern const char *hudi_commit_evidence(LakeArena *arena, const TableUpdates *updates);

#endif							/* LAKE_HUDI_INSTANT_H */
