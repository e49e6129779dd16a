/*
 * Completing the options of a COPY FROM from its CSV, text or JSON files.
 */
#ifndef LAKE_COPY_SURVEY_H
#define LAKE_COPY_SURVEY_H

#include "commands/copy.h"

#include "pg/copy/copy_input.h"

/*
 * Returns a palloc'd copy of the options, with the dialect and the spelling that the files show.
 * keys has the name of each column of the parser.  Raises the errors of csv_dialect_detect().
 */
extern List *copy_survey(const CopyInput *input, CopyFromState parser, char *const *keys,
						 List *options);

#endif							/* LAKE_COPY_SURVEY_H */
