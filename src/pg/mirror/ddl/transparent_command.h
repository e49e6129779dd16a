/*
 * The steps around a utility command that may concern a transparent table.
 */
#ifndef LAKE_TRANSPARENT_COMMAND_H
#define LAKE_TRANSPARENT_COMMAND_H

#include "pg/util/ddl_command.h"

/* Passes a command on to the next ProcessUtility hook. */
typedef void (*RunUtility) (UtilityCall *call, bool is_read_only_tree);

/*
 * Runs a command by calling "run", with the steps that a transparent table needs before and after
 * it.  Can replace the call's statement, or skip one that must do nothing.
 */
extern void transparent_command_run(UtilityCall *call, bool is_read_only_tree, RunUtility run);

#endif							/* LAKE_TRANSPARENT_COMMAND_H */
