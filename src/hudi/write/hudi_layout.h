/*
 * Whether a Hudi table can be written, and what its new rows and files must look like.
 */
#ifndef LAKE_HUDI_LAYOUT_H
#define LAKE_HUDI_LAYOUT_H

#include "hudi/write/hudi_keygen.h"

typedef struct HudiLayout
{
	WriteOptions staging;		/* for the files of statements */
	WriteOptions files;			/* for base and log files */
	const HudiTable *table;
	const HudiSchema *schema;
	HudiKeygen	keygen;
	HudiColumns ordering;
	int			deleted_flag;	/* position of _hoodie_is_deleted, or -1 */

	/* The columns of base files, which have no field ids */
	const ParquetField **columns;
	int			leaf_count;
	const ParquetField **leaves;	/* copies with ids, for metrics */

	size_t		rule_count;
	uint8_t    *rules;			/* what check_value tests, by field id */
} HudiLayout;

/*
 * Returns the layout of a table, which is borrowed, in arena.  Throws UNSUPPORTED, naming the
 * feature, if we cannot write to it.
 */
extern HudiLayout *hudi_layout_create(LakeArena *arena, const HudiTable *table);

/* TableFormat.write_options.  Throws the same errors. */
extern const WriteOptions *hudi_write_options(LakeArena *arena, const LakeTable *table);

#endif							/* LAKE_HUDI_LAYOUT_H */
