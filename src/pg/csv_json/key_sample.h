/*
 * Recognizing a JSON key that some files have renamed.
 *
 * Any key can be rare, so a file without one proves nothing.  Such a file is compared with a sample
 * of the others, which is taken only then.  If the column is rare or absent there, the sample
 * is extended by the whole of the first file that has it.  So the outcome does not depend on which
 * files a process has read before.
 */
#ifndef LAKE_KEY_SAMPLE_H
#define LAKE_KEY_SAMPLE_H

#include "pg/csv_json/text_rows.h"
#include "pg/csv_json/text_survey.h"

typedef struct KeySample KeySample;

/* Returns an empty sample in arena. */
extern KeySample *key_sample_create(LakeArena *arena);

/* Does a finished JSON file lack a requested column, while its records have keys without one? */
extern bool key_sample_is_needed(const TextRows *rows);

/* Must more files be read before the finished one can be compared? */
extern bool key_sample_is_incomplete(const KeySample *sample, const TextRows *rows);

/* Reads those files.  Bad data ends a file. */
extern void key_sample_complete(KeySample *sample, const TextRows *rows, const TextSurvey *survey);

/* If rows has read only a part of its file, must the whole file be read to confirm an error? */
extern bool key_sample_needs_whole(const KeySample *sample, const TextRows *rows,
								   const char *location);

/* Reads that file, which key_sample_check() then judges instead of the part. */
extern void key_sample_read_whole(KeySample *sample, const TextSurvey *survey,
								  const char *location);

/*
 * Raises 42703 if such a column is in most records of a sampled file, such a key is in most records
 * of the other one, they have the same kind of value, and no sampled file has both.  location, in
 * UTF-8, names the finished file.
 */
extern void key_sample_check(const KeySample *sample, const TextRows *rows, const char *location);

#endif							/* LAKE_KEY_SAMPLE_H */
