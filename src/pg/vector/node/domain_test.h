/*
 * Testing a batch of values against the constraints of a domain.
 */
#ifndef LAKE_DOMAIN_TEST_H
#define LAKE_DOMAIN_TEST_H

#include "nodes/execnodes.h"

#include "kernel/word.h"

typedef struct DomainTest DomainTest;

/*
 * Compiles the constraints that scans check (see domain_check.h) for an attribute of a node's scan
 * tuple, given by its index.  The current memory context must last as long as the node.
 */
extern DomainTest *domain_test_create(ScanState *node, int attribute);

/*
 * Do all count values satisfy the constraints?  Also returns false if one raises a data exception.
 * Allocates in the current memory context.
 */
extern bool domain_test_passes(DomainTest *test, const WordColumn *values, uint32 count);

/* Frees the cached results. */
extern void domain_test_rewind(DomainTest *test);

#endif							/* LAKE_DOMAIN_TEST_H */
