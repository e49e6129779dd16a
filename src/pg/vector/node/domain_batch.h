/*
 * Testing a batch of values against the constraints of a domain.
 */
#ifndef LAKE_DOMAIN_BATCH_H
#define LAKE_DOMAIN_BATCH_H

#include "nodes/execnodes.h"

#include "kernel/word.h"

typedef struct DomainBatchCheck DomainBatchCheck;

/*
 * Compiles the constraints that scans check (see domain_check.h) for an attribute of a node's scan
 * tuple, given by its index.  The current memory context must last as long as the node.
 */
extern DomainBatchCheck *domain_batch_create(ScanState *node, int attribute);

/*
 * Do all count values satisfy the constraints?  Also returns false if one raises a data exception.
 * Allocates in the current memory context.
 */
extern bool domain_batch_passes(DomainBatchCheck *check, const WordColumn *values, uint32 count);

/* Frees the cached results. */
extern void domain_batch_rewind(DomainBatchCheck *check);

#endif							/* LAKE_DOMAIN_BATCH_H */
