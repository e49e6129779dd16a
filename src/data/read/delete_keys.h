/*
 * Storage and lookup of equality delete keys.
 */
#ifndef LAKE_DELETE_KEYS_H
#define LAKE_DELETE_KEYS_H

#include "compute/predicate.h"
#include "types/vector.h"

/*
 * The keys of all equality delete files that have one set of field ids.
 *
 * Keys are passed as one primitive vector per key column ("part"), in the
 * layouts of batch.h, at most BATCH_MAX_ROWS rows at a time.  The type of a
 * part must not change between calls.
 */
typedef struct DeleteKeys DeleteKeys;

/* Creates an empty set of keys with part_count columns, in arena. */
extern DeleteKeys *delete_keys_create(LakeArena *arena, int part_count);

/*
 * Copies count keys into the set and records that they occur in the delete
 * file that the caller numbers "file".  Throws LIMIT if the keys are too many
 * or too long.
 */
extern void delete_keys_add(DeleteKeys *keys, uint32_t file,
							const LakeVector *parts, uint32_t count);

/* Returns the approximate memory used by the keys, in bytes. */
extern uint64_t delete_keys_size(const DeleteKeys *keys);

/* State for testing rows against the keys of a subset of the delete files. */
typedef struct KeyProbe KeyProbe;

/*
 * Creates a probe in arena for the files with applies[file] != 0.  applies
 * needs an element for every file in keys.  Both must outlive the probe.
 */
extern KeyProbe *key_probe_create(LakeArena *arena, DeleteKeys *keys,
								  const uint8_t *applies);

/*
 * Sets mask[i] to 1 for each of the count rows that is deleted, leaving other
 * elements unchanged.  Throws LIMIT if the rows' keys are too long.
 */
extern void key_probe_mark(KeyProbe *probe, const LakeVector *parts,
						   uint32_t count, uint8_t *mask);

/* Keys whose rows a reader leaves out, like an equality delete that applies to every file */
typedef struct HiddenKeys
{
	int			field_count;
	const LakeField *const *fields; /* top-level; primitives or lists of
									 * numbers */
	const Predicate *range;		/* true for every key; NULL if unknown */
	struct HiddenSet *set;
} HiddenKeys;

/* Creates an empty set in arena.  The fields are borrowed. */
extern HiddenKeys *hidden_keys_create(LakeArena *arena, const LakeField *const *fields, int count);

/* Copies count keys into the set.  Throws LIMIT if the keys are too many or too long. */
extern void hidden_keys_add(HiddenKeys *hidden, const LakeVector *parts, uint32_t count);

/* Returns the approximate memory used by the keys, in bytes. */
extern uint64_t hidden_keys_size(const HiddenKeys *hidden);

/* Prepares the set for reading.  No key can be added afterward. */
extern void hidden_keys_finish(HiddenKeys *hidden);

/* Removes the rows with hidden keys from a selection, in place.  Returns the number left. */
extern uint32_t hidden_keys_drop(const HiddenKeys *hidden, const LakeVector *parts,
								 uint32_t *selection, uint32_t count);

#endif							/* LAKE_DELETE_KEYS_H */
