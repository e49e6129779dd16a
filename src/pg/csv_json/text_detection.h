/*
 * Completing the definition of a new foreign table on CSV or JSON files.
 */
#ifndef LAKE_TEXT_DETECTION_H
#define LAKE_TEXT_DETECTION_H

#include "table/format.h"

/*
 * Samples the files of a table in a text format, and returns the palloc'd actions of an ALTER
 * TABLE that records the result, or "" if there is nothing to record.  With adds_columns, they
 * also add the inferred columns.  Raises the errors of text_infer().
 */
extern char *text_detect(const LakeTable *table, ObjectStore *store, int sample_size,
						 bool adds_columns);

#endif							/* LAKE_TEXT_DETECTION_H */
