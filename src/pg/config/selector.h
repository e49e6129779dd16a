/*
 * Building selectors, which identify the version of a table to read.
 */
#ifndef LAKE_SELECTOR_H
#define LAKE_SELECTOR_H

#include "datatype/timestamp.h"
#include "nodes/pg_list.h"

#include "table/format.h"

/* Selects the version as of a time.  Raises an error if it is infinite. */
extern void selector_set_time(LakeSelector *selector, TimestampTz time);

/*
 * Selects the version as of a time given as text: a timestamptz literal,
 * interpreted in the session's time zone, or milliseconds since 1970.  Raises
 * an error if the time is invalid, ambiguous or out of range.
 */
extern void selector_parse_time(LakeSelector *selector, const char *text);

/*
 * Returns a form of such a time that selects the same version in every session: one with a
 * zone, in ISO style, and without words such as "now".  The result is palloc'd.
 */
extern char *selector_absolute_time(const char *text);

/* Selects a snapshot by ID.  Raises an error if text is not a valid bigint. */
extern void selector_parse_snapshot(LakeSelector *selector, const char *text);

/*
 * Finds the option that selects a version in a list of DefElem, and sets *value to its
 * text in UTF-8.  Returns LAKE_SELECT_CURRENT if there is none, and raises 22023 if there
 * are several.
 */
extern LakeSelectorKind selector_find_option(List *options, const char **value);

/*
 * Does the role have INSERT, UPDATE, DELETE and TRUNCATE on the foreign table?  Making
 * another version current can have the same effect as any of these commands.
 */
extern bool selector_may_roll_back(Oid relid, Oid role);

/*
 * Throws 42501 if the setting has a value that the outer user may not apply to
 * the foreign table.
 */
extern void selector_check_setting(Oid relid, const char *name,
								   const char *value);

/* Applies that check to lakefdw.branch, lakefdw.as_of and lakefdw.wap_id. */
extern void selector_check_settings(Oid relid);

/*
 * If lakefdw.branch or lakefdw.as_of is set, issue a notice that the named
 * command ignores it.
 */
extern void selector_report_unused(const char *command);

/* Is any of lakefdw.as_of, lakefdw.branch and lakefdw.wap_id set? */
extern bool selector_has_settings(void);

/* Does lakefdw.branch select anything but main? */
extern bool selector_has_branch(void);

/* Returns the name of the setting that keeps the session's changes away from main, or NULL. */
extern const char *selector_private_setting(void);

/* Returns the palloc'd command that clears such a setting, for a hint. */
extern char *selector_reset_command(const char *name);

/*
 * Raises 55000 if there is such a setting.  action is a verb for the named table, such as "drop",
 * or the name of a function if table is NULL.
 */
extern void selector_protect_main(const char *action, const char *table);

/*
 * Fills *selector from lakefdw.branch or lakefdw.as_of.  Returns false if neither is set, and
 * raises 0A000 if both are.  Checks the privilege for a time.  That for a branch, whose name is
 * palloc'd, is left to lake_relation_bind(), which knows whether the table has it.
 */
extern bool selector_of_settings(Oid relid, LakeSelector *selector);

#endif							/* LAKE_SELECTOR_H */
