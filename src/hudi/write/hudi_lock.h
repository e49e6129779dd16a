/*
 * The lock that the writers of a Hudi table share.
 */
#ifndef LAKE_HUDI_LOCK_H
#define LAKE_HUDI_LOCK_H

#include "hudi/hudi_table.h"

/* The longest text of a lock file that we write */
#define HUDI_LOCK_TEXT_SIZE 160

typedef struct HudiLock
{
	ObjectStore *store;
	HudiLockProvider provider;
	const char *location;		/* of the lock file; NULL without a provider */
	int64_t		lease_ms;
	char		owner[37];		/* a UUID that is in all of our texts */
	unsigned	writes;			/* how many texts we have tried to write */
	bool		may_be_held;	/* have we tried since the last release? */
	int64_t		trusted_until;	/* in ms since 1970; 0 if it is not held */
	char		text[HUDI_LOCK_TEXT_SIZE];	/* what we last wrote to the file */
} HudiLock;

/*
 * Initializes an unlocked lock, without I/O.  Allocates in arena, and borrows store.  Throws
 * DENIED for a location that is not allowed, and UNSUPPORTED if the table has no lock
 * provider or the storage system cannot support it.
 */
extern void hudi_lock_init(HudiLock *lock, LakeArena *arena, ObjectStore *store,
						   const char *table_location, const HudiOptions *options);

/*
 * Takes the lock, or returns false if another writer holds it.  Like the following
 * functions, uses arena for temporary memory and throws the errors of the store.
 */
extern bool hudi_lock_try(HudiLock *lock, LakeArena *arena);

/* Throws LOCKED if a writer that has waited since start_ms should give up. */
extern void hudi_lock_check_timeout(const HudiLock *lock, int64_t start_ms);

/* Renews the lease.  Throws CONFLICT if it has expired, or if the lock has been taken from us. */
extern void hudi_lock_renew(HudiLock *lock, LakeArena *arena);

/* Releases the lock if it is still ours. */
extern void hudi_lock_release(HudiLock *lock, LakeArena *arena);

/*
 * Returns the time, in ms since 1970, at which the lease in a lock file ends.  That is 0 if it
 * has been released, and INT64_MAX if the text records no lease.
 */
extern int64_t hudi_lock_parse(LakeBytes text);

#endif							/* LAKE_HUDI_LOCK_H */
