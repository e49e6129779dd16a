/*
 * A table of locks on primary key values, in shared memory.
 */
#ifndef LAKE_KEY_LOCK_H
#define LAKE_KEY_LOCK_H

/* The number of keys that one transaction can lock, in all tables together */
#define KEY_LOCK_LIMIT	20000

/* In ascending order of strength.  Only shared locks are compatible with each other. */
typedef enum KeyLockMode
{
	KEY_LOCK_SHARE,				/* FOR SHARE or FOR KEY SHARE */
	KEY_LOCK_EXCLUSIVE,			/* the other locking clauses */
	KEY_LOCK_WRITE				/* the holder adds, changes or deletes the row */
} KeyLockMode;

typedef enum KeyLockResult
{
	KEY_LOCK_GRANTED,
	KEY_LOCK_BUSY,				/* only with nowait */
	KEY_LOCK_NO_ROOM
} KeyLockResult;

/* The steps of shmem_request_hook and shmem_startup_hook */
extern void key_lock_request_memory(void);
extern void key_lock_attach_memory(void);

/* Does the server have key locks?  They require shared_preload_libraries. */
extern bool key_lock_is_available(void);

/* Returns how many more keys the transaction can lock. */
extern int	key_lock_room(void);

/*
 * Locks the key with this hash until the end of the current (sub)transaction, which gets a
 * transaction ID.  Raises the errors of any lock wait, such as 40P01.
 */
extern KeyLockResult key_lock_acquire(uint64 hash, KeyLockMode mode, bool nowait);

/* Waits for any other transaction that has KEY_LOCK_WRITE on the key, without locking it. */
extern void key_lock_await_writer(uint64 hash);

/* Releases the locks that have been taken since key_lock_room() returned room. */
extern void key_lock_release(int room);

#endif							/* LAKE_KEY_LOCK_H */
