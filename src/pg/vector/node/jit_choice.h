/*
 * Whether JIT compilation pays for a plan that has vector nodes.
 */
#ifndef LAKE_JIT_CHOICE_H
#define LAKE_JIT_CHOICE_H

#include "nodes/plannodes.h"

/* Clears those of the statement's jitFlags that its row-wise nodes do not justify. */
extern void jit_choice_revise(PlannedStmt *statement);

#endif							/* LAKE_JIT_CHOICE_H */
