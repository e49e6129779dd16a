/*
 * The tiering policy of a mirror.
 */
#ifndef LAKE_SET_TIERING_H
#define LAKE_SET_TIERING_H

#include "pg/mirror/mirror.h"

/*
 * Checks a policy as lake.set_tiering() does, and puts it in *mirror without copying or storing
 * it.  Either interval may be NULL.  A NULL time zone stands for
 * the session's.
 */
extern void tiering_set_policy(Mirror *mirror, const char *column, const Interval *keep_local,
							   const Interval *keep_lake, const char *time_zone);

#endif							/* LAKE_SET_TIERING_H */
