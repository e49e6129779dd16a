/*
 * The profiles that configure AWS SDKs on this machine.
 *
 * These bypass the path rules of stores, so no path may come from SQL.  Results
 * are allocated in arena.  Unreadable or oversized files throw AUTH.
 */
#ifndef LAKE_AWS_CONFIG_H
#define LAKE_AWS_CONFIG_H

#include "base/property_map.h"

/* Returns the settings of a profile, which are empty if it does not exist. */
extern const Properties *aws_profile_load(LakeArena *arena, const char *name);

/*
 * Adds the settings of a profile in text to settings, ignoring malformed lines.
 * is_config selects the section names of the config file, "[profile name]",
 * rather than those of the credentials file.  text is overwritten.
 */
extern void aws_profile_parse(Properties *settings, char *text, const char *name,
							  bool is_config);

#endif							/* LAKE_AWS_CONFIG_H */
