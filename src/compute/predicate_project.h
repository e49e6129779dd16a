/*
 * Inclusive projection of row predicates onto partition tuples, for partition
 * pruning. Iceberg spec, "Scan Planning".
 */
#ifndef LAKE_PREDICATE_PROJECT_H
#define LAKE_PREDICATE_PROJECT_H

#include "compute/predicate.h"
#include "compute/transform.h"

/*
 * Computes the inclusive projection of a normalized predicate onto spec: if a
 * row matches the predicate, its partition tuple matches the result. The
 * result is normalized, is allocated in arena, and uses the IDs and borrows
 * the types of the partition fields. Iceberg spec, "Scan Planning".
 */
extern Predicate *predicate_project(LakeArena *arena,
									const Predicate *predicate,
									const LakePartitionSpec *spec);

#endif							/* LAKE_PREDICATE_PROJECT_H */
