/*
 * The tiering policy of a mirror.
 */
#ifndef LAKE_SET_TIERING_H
#define LAKE_SET_TIERING_H

#include "pg/mirror/mirror.h"

/* Raises an error if the rows of a table that has become transparent violate its keys */
extern void (*tiering_verify_keys) (Oid source);

/*
 * Checks a policy as lake.set_tiering() does, and puts it in *mirror without copying or storing
 * it.  Either interval may be NULL.  A NULL time zone stands for
 * the session's.
 */
extern void tiering_set_policy(Mirror *mirror, const char *column, const Interval *keep_local,
							   const Interval *keep_lake, const char *time_zone);

/*
 * Applies the argument "transparent" to *mirror, without storing it.  If that is null, a new policy
 * is transparent, and an existing one stays as it is.  Raises 22023 if it is null for a new policy
 * of a subscribed table, which is as likely to be an archive as a copy.
 */
extern void tiering_choose_transparency(Mirror *mirror, NullableDatum choice, bool is_new);

#endif							/* LAKE_SET_TIERING_H */
