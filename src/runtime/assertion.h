/*
 * Assertions for the core.  Every test build defines LAKE_ASSERTIONS; "make install" does not.
 *
 * Assert only what our own code guarantees.  If a file, a response or a user can violate a
 * condition, throw an error instead.  Include this only in .c files, because the Makefile searches
 * those for it to know what to rebuild.
 */
#ifndef LAKE_ASSERTION_H
#define LAKE_ASSERTION_H

/* Prints the condition and aborts.  An error could be caught, or pass for an expected one. */
[[noreturn]] extern void lake_assertion_failed(const char *condition, const char *file, int line);

/* The condition must have no side effects.  It is always compiled, but may not be evaluated. */
#ifdef LAKE_ASSERTIONS
#define lake_assert(condition) \
	((condition) ? (void) 0 : lake_assertion_failed(#condition, __FILE__, __LINE__))
#else
#define lake_assert(condition) ((void) (0 && (condition)))
#endif

#endif							/* LAKE_ASSERTION_H */
