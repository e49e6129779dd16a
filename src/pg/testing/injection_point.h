/*
 * Stop points: named places where a test holds a transaction, so that a race is
 * made certain.  Compiled by make STOP_POINTS=1 only.
 */
#ifndef LAKE_INJECTION_POINT_H
#define LAKE_INJECTION_POINT_H

/*
 * Places where tests hold a transaction (make STOP_POINTS=1); nothing in the
 * library that is installed.
 */
#ifdef LAKE_STOP_POINTS
extern void stop_points_init(void);
extern void stop_calls_init(void);
extern void stop_point(const char *name);
#else
#define stop_points_init() ((void) 0)
#define stop_point(name) ((void) 0)
#endif

#endif							/* LAKE_INJECTION_POINT_H */
