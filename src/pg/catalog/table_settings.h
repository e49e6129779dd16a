/*
 * The value of the option table_settings, with which a dump keeps a table's layout and properties.
 */
#ifndef LAKE_TABLE_SETTINGS_H
#define LAKE_TABLE_SETTINGS_H

#include "table/format.h"

#define OPTION_TABLE_SETTINGS "table_settings"

/*
 * Returns the option's palloc'd value for an Iceberg table that the foreign table relid maps, or ""
 * if it has only the defaults.
 */
extern const char *table_settings_describe(Oid relid, const LakeTable *table);

/*
 * Gives a new Iceberg table, whose location and schema are set, the settings in the option's value.
 * That is NULL for the defaults.  Omits any part of the layout whose column the schema lacks.
 * Raises an error for an invalid value, and 0A000 for one of a later release.
 */
extern void table_settings_apply(TableCreation *creation, const char *value);

/* Returns the format version that table_settings_apply() starts from. */
extern int	table_settings_version(const char *value);

#endif							/* LAKE_TABLE_SETTINGS_H */
