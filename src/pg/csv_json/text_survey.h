/*
 * Examining CSV and JSON files for a table whose columns are declared.
 */
#ifndef LAKE_TEXT_SURVEY_H
#define LAKE_TEXT_SURVEY_H

#include "nodes/pg_list.h"

#include "io/file_pattern.h"
#include "plain_files/spelling.h"

typedef struct TextSurvey
{
	ObjectStore *store;
	FileList	files;
	bool		is_json;
	List	   *options;		/* for text_file_open(), and header */
	int			count;			/* of columns */
	char	   *const *keys;
	const Oid  *types;
	bool		checks_keys;	/* call key_usage_check()? */
} TextSurvey;

/*
 * Returns a palloc'd copy of the options, with the spelling of numbers and dates if the files show
 * it.  Reads the start of the first file, and goes on only while a value has two readings or a
 * column lacks its key.  Bad data is left for the reader to report.
 */
extern List *text_survey(const TextSurvey *survey);

/*
 * Likewise, for a later value with two readings.  Reads the files to their end, and raises 22P02 or
 * 22007 if values of that kind contradict each other, since no reader has compared them.
 */
extern List *text_survey_all(const TextSurvey *survey, SpelledKind kind);

#endif							/* LAKE_TEXT_SURVEY_H */
