/*
 * The settings of a Hudi table, from .hoodie/hoodie.properties.
 */
#ifndef LAKE_HUDI_CONFIG_H
#define LAKE_HUDI_CONFIG_H

#include "base/property_map.h"

typedef struct HudiNames
{
	int			count;
	const char **names;
} HudiNames;

typedef enum HudiKeyGenerator
{
	HUDI_KEYS_OTHER,
	HUDI_KEYS_SIMPLE,
	HUDI_KEYS_COMPLEX,
	HUDI_KEYS_UNPARTITIONED
} HudiKeyGenerator;

typedef struct HudiConfig
{
	Properties *properties;
	int			version;
	const char *timeline_path;	/* relative to the table */
	const char *history_path;	/* of the LSM archive; NULL before version 8 */
	const char *archive_path;	/* of the archive of earlier versions */
	bool		has_completion_times;	/* timeline layout 2? */
	bool		is_merge_on_read;
	bool		has_meta_fields;	/* do rows store _hoodie_record_key etc.? */
	HudiKeyGenerator key_generator;
	const char *key_generator_name; /* its class or type; can be empty */
	HudiNames	key_fields;
	HudiNames	precombine_fields;	/* as configured, in any merge mode */
	HudiNames	ordering_fields;	/* none under commit-time ordering */
	HudiNames	partition_fields;	/* none for other key generators */
	bool	   *shows_value;	/* does a field's directory have it unchanged? */
	bool		drops_partition_columns;	/* are they missing from files? */
	bool		is_hive_style;
	bool		is_url_encoded;

	/* Describes the merge rule if it is not supported; otherwise NULL. */
	const char *custom_merge;
} HudiConfig;

/*
 * Parses the text of the file into arena.  Throws CORRUPT if it is invalid, and
 * UNSUPPORTED, naming the feature, for a table that cannot be read at all.
 */
extern const HudiConfig *hudi_config_parse(LakeArena *arena, const char *text);

#endif							/* LAKE_HUDI_CONFIG_H */
