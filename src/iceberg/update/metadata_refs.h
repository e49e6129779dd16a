/*
 * Refs of a metadata file, and the two logs: which snapshot was main's when, and
 * which metadata files came before.
 */
#ifndef LAKE_METADATA_REFS_H
#define LAKE_METADATA_REFS_H

#include "iceberg/update/metadata_edit.h"

extern void edit_refs(MetadataEditor *editor);
extern void edit_snapshot_log(MetadataEditor *editor);

/* base_location NULL: the base is no version that readers have seen */
extern void edit_metadata_log(MetadataEditor *editor,
							  const char *base_location);

#endif							/* LAKE_METADATA_REFS_H */
