/*
 * Steps of a fuzz harness, which fail and are timed independently.  See limits.c.
 */
#ifndef LAKE_FUZZ_STEP_H
#define LAKE_FUZZ_STEP_H

#include "runtime/runtime.h"

/*
 * Runs step in a temporary arena, and returns false if it throws.  That is a
 * failure if the input is marked as valid.
 */
extern bool fuzz_run_step(const char *name, LakeGuardedFn step, void *arg);

#define fuzz_step(step, arg) fuzz_run_step(#step, step, arg)

#endif							/* LAKE_FUZZ_STEP_H */
