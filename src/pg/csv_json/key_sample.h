/*
 * Recognizing a JSON key that some files have renamed.
 *
 * Any key can be rare, so a file without one proves nothing.  Such a file is compared with a sample
 * of the others, which is taken only then.
 */
#ifndef LAKE_KEY_SAMPLE_H
#define LAKE_KEY_SAMPLE_H

#include "pg/csv_json/text_rows.h"
#include "pg/csv_json/text_survey.h"

typedef struct KeySample KeySample;

/* Does the finished file lack a requested column, while its records have keys without one? */
extern bool key_sample_is_needed(const TextRows *rows);

/* Reads the first records of a few files.  The result is in arena.  Bad data ends a file. */
extern KeySample *key_sample_take(LakeArena *arena, const TextSurvey *survey);

/*
 * Raises 42703 if such a column is in most records of a sampled file, such a key is in most records
 * of the finished one, and no sampled file has both.  location, in UTF-8, names the latter.
 */
extern void key_sample_check(const KeySample *sample, const TextRows *rows, const char *location);

#endif							/* LAKE_KEY_SAMPLE_H */
