/*
 * Examining CSV and JSON files for a table whose columns are declared.
 */
#ifndef LAKE_TEXT_SURVEY_H
#define LAKE_TEXT_SURVEY_H

#include "nodes/pg_list.h"

#include "io/file_pattern.h"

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
	unsigned	undecided;		/* readings to decide among, or 0 */
} TextSurvey;

/*
 * Returns a palloc'd copy of the options, with the spelling of numbers and dates if the files show
 * it.  Reads the start of the first file, and goes on only while a value has two readings or a
 * column lacks its key.  Bad data is left for the reader to report.
 */
extern List *text_survey(const TextSurvey *survey);

#endif							/* LAKE_TEXT_SURVEY_H */
