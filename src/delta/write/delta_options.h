/*
 * Whether and how we can write data files to a Delta table.
 */
#ifndef LAKE_DELTA_OPTIONS_H
#define LAKE_DELTA_OPTIONS_H

#include "delta/read/delta_table.h"

/*
 * Throws UNSUPPORTED, naming the feature, unless we can honor everything that the
 * table requires of its writers.  Delta protocol, "Writer Version Requirements".
 */
extern void delta_check_writable(const DeltaDefinition *definition);

/* Throws UNSUPPORTED if the table does not allow rows to be removed. */
extern void delta_check_removal(const DeltaDefinition *definition);

/* TableFormat.write_options */
extern const WriteOptions *delta_write_options(LakeArena *arena, const LakeTable *table);

/* What the footer of each Parquet file must say */
extern const KeyValue delta_footer_entry;

/* Converts a value of DELTA_CODEC_PROPERTY.  Returns false if it is unknown. */
extern bool delta_find_codec(const char *name, LakeCodec *codec);

/* Returns the codec for new data files and checkpoints. */
extern LakeCodec delta_codec(const DeltaDefinition *definition);

#endif							/* LAKE_DELTA_OPTIONS_H */
