/*
 * Injection points: named places where a test can suspend a session to
 * reproduce a race deterministically.
 */
#ifndef LAKE_INJECTION_POINT_H
#define LAKE_INJECTION_POINT_H

/* They exist only in the library built by "make test-library". */
#ifdef LAKE_INJECTION_POINTS

#define LAKE_LIBRARY_NAME "lakefdw_test"

/*
 * Defines the test settings.  Call this before registering other transaction
 * callbacks and before reserving the "lakefdw" prefix.
 */
extern void injection_points_init(void);

/* Waits for the test's advisory lock if lakefdw.injection_point is name. */
extern void injection_point(const char *name);

/* Waits for the advisory lock on a table's OID, whatever the settings are. */
extern void injection_point_table(Oid relid);

/* Is lakefdw.injection_point set to name? */
extern bool injection_point_is(const char *name);

/* Runs the injection point after all other pre-commit callbacks. */
extern void injection_point_defer(const char *name);
#else

#define LAKE_LIBRARY_NAME "lakefdw"
#define injection_point_defer(name) ((void) 0)
#define injection_point_is(name) false
#define injection_point_table(relid) ((void) 0)
#define injection_points_init() ((void) 0)
#define injection_point(name) ((void) 0)
#endif

#endif							/* LAKE_INJECTION_POINT_H */
