/*
 * Compatibility wrappers for the server's date and time functions; see compat.h.
 */
#ifndef LAKE_COMPAT_TIME_H
#define LAKE_COMPAT_TIME_H

#include "utils/datetime.h"

/*
 * Looks up a time zone abbreviation in lower case.  Returns its field type, and for TZ and
 * DTZ sets *offset to the seconds east of UTC.
 */
static inline int
compat_zone_abbreviation(char *name, int *offset)
{
	pg_tz	   *zone;
#if PG_VERSION_NUM >= 160000
	DateTimeErrorExtra extra;
	int			type;

	return DecodeTimezoneAbbrev(0, name, &type, offset, &zone, &extra) == 0 ? type : DYNTZ;
#else
	return DecodeTimezoneAbbrev(0, name, offset, &zone);
#endif
}

#endif							/* LAKE_COMPAT_TIME_H */
