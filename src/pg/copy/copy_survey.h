/*
 * Completing the options of a COPY FROM from its CSV, text or JSON files.
 */
#ifndef LAKE_COPY_SURVEY_H
#define LAKE_COPY_SURVEY_H

#include "pg/copy/copy_reader.h"

/*
 * Returns a palloc'd copy of the reader's options, with the dialect and the spelling that its files
 * show.  Raises the errors of csv_dialect_detect().
 */
extern List *copy_survey(const CopyReader *reader);

/* Lets a reader with text rows search all files for what decides a value with two readings. */
extern void copy_survey_enable(CopyReader *reader);

/* Returns the nodes that a worker needs to find the files of a leader, or NIL for STDIN. */
extern List *copy_survey_source(const CopyReader *reader);

/* Like copy_survey_enable(), in a worker.  Borrows source. */
extern void copy_survey_enable_worker(CopyReader *reader, List *source);

/* At the end of a chunk, raises the error of key_sample_check(), if the survey is enabled. */
extern void copy_survey_check_keys(CopyReader *reader);

#endif							/* LAKE_COPY_SURVEY_H */
