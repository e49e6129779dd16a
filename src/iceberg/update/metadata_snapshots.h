/*
 * Snapshots of a metadata file: new ones come last, and others go, with what is
 * known of them elsewhere in the file.
 */
#ifndef LAKE_METADATA_SNAPSHOTS_H
#define LAKE_METADATA_SNAPSHOTS_H

#include "iceberg/update/metadata_edit.h"

/* adds snapshots, and removes others with their statistics */
extern void edit_snapshots(MetadataEditor *editor);

/* is the snapshot one that goes? */
extern bool edit_removes_snapshot(const MetadataEditor *editor, int64_t id);

/* when snapshots go: is it one of those that are left? */
extern bool edit_keeps_snapshot(const MetadataEditor *editor, int64_t id);

#endif							/* LAKE_METADATA_SNAPSHOTS_H */
