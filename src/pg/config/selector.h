/*
 * Which version of a table is asked for: texts and Datums to selectors.
 */
#ifndef LAKE_SELECTOR_H
#define LAKE_SELECTOR_H

#include "datatype/timestamp.h"

#include "table/format.h"

/* the version at a time; throws 22023 for infinity */
extern void selector_set_time(LakeSelector *selector, TimestampTz time);

/*
 * The same for a timestamptz literal in the session's time zone, or digits:
 * milliseconds since 1970.  Throws 22007, 22008, 22023.
 */
extern void selector_parse_time(LakeSelector *selector, const char *text);

/* an integer in digits; throws 22P02, 22003 */
extern void selector_parse_snapshot(LakeSelector *selector, const char *text);

/*
 * Throws 42501 if the setting has a value that the outer user may not apply to
 * the foreign table.
 */
extern void selector_check_setting(Oid relid, const char *name,
								   const char *value);

/* The same for all three settings that redirect a table. */
extern void selector_check_settings(Oid relid);

/* If they select a version, reports in a notice that the command ignores it. */
extern void selector_report_unused(const char *command);

/* Is any of lakefdw.as_of, lakefdw.branch and lakefdw.wap_id set? */
extern bool selector_has_settings(void);

/*
 * Checks those settings for the foreign table, and returns the version that
 * they select; false if they select none.
 */
extern bool selector_of_settings(Oid relid, LakeSelector *selector);

#endif							/* LAKE_SELECTOR_H */
