/*
 * The offset between the epoch of lake values, 1970, and PostgreSQL's, 2000.
 */
#ifndef LAKE_EPOCH_H
#define LAKE_EPOCH_H

#include "datatype/timestamp.h"

#define DAYS_1970_TO_2000	(POSTGRES_EPOCH_JDATE - UNIX_EPOCH_JDATE)
#define USECS_1970_TO_2000	(DAYS_1970_TO_2000 * USECS_PER_DAY)

/*
 * The days since 1970 whose midnights stand for the infinities, if LakeType.has_infinity is set:
 * -10000-01-01 and 70000-01-01.  Applications use the years 1 and 9999 as ordinary values, and
 * Trino's timestamps with a time zone end in the year 73326.
 */
#define MINUS_INFINITY_DAY	INT64CONST(-4371953)
#define INFINITY_DAY		INT64CONST(24847447)

/* How many of the stored units of a LakeType for dates or microseconds make a day? */
#define UNITS_PER_DAY(type)	((type)->kind == LAKE_DATE ? 1 : USECS_PER_DAY)

#endif							/* LAKE_EPOCH_H */
