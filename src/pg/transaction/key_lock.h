/*
 * A table of locks on primary key values, in shared memory.
 */
#ifndef LAKE_KEY_LOCK_H
#define LAKE_KEY_LOCK_H

/* The number of keys that one transaction can lock, in all tables together */
#define KEY_LOCK_LIMIT	20000

typedef enum KeyLockResult
{
	KEY_LOCK_GRANTED,
	KEY_LOCK_HELD,				/* the transaction had it already */
	KEY_LOCK_BUSY,				/* only with nowait */
	KEY_LOCK_NO_ROOM
} KeyLockResult;

/* Returns how many more keys the transaction can lock. */
extern int	key_lock_room(void);

/*
 * Locks the key with this hash until the end of the current (sub)transaction, which gets a
 * transaction ID.  Raises the errors of any lock wait, such as 40P01.
 */
extern KeyLockResult key_lock_acquire(uint64 hash, bool is_exclusive, bool nowait);

#endif							/* LAKE_KEY_LOCK_H */
