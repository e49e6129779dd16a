/*
 * Keys whose rows a reader leaves out, like an equality delete that applies to every file.
 */
#ifndef LAKE_HIDDEN_KEYS_H
#define LAKE_HIDDEN_KEYS_H

#include "compute/predicate.h"
#include "types/type.h"
#include "types/vector.h"

/* Keys are passed as for DeleteKeys, with one vector for each field. */
typedef struct HiddenKeys
{
	int			field_count;
	const LakeField *const *fields; /* top-level and primitive */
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

#endif							/* LAKE_HIDDEN_KEYS_H */
