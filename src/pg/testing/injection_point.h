/*
 * Injection points: named places where a test holds a transaction, so that a race is
 * made certain.  Compiled by make test-library only.
 */
#ifndef LAKE_INJECTION_POINT_H
#define LAKE_INJECTION_POINT_H

/*
 * Places where tests hold a transaction (make test-library); nothing in the
 * library that is installed.
 */
#ifdef LAKE_INJECTION_POINTS
extern void injection_points_init(void);
extern void injection_point(const char *name);

/* Runs the injection point after all other pre-commit callbacks. */
extern void injection_point_defer(const char *name);
#else
#define injection_point_defer(name) ((void) 0)
#define injection_points_init() ((void) 0)
#define injection_point(name) ((void) 0)
#endif

#endif							/* LAKE_INJECTION_POINT_H */
