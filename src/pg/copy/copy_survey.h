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

/* A TextSpelling.survey whose arg is a CopyReader with an input.  It searches the current file. */
extern List *copy_survey_current(void *arg, SpelledKind kind);

#endif							/* LAKE_COPY_SURVEY_H */
