/*
 * Translation of PostgreSQL's regular expressions for PCRE2.
 */
#ifndef LAKE_REGEX_TRANSLATE_H
#define LAKE_REGEX_TRANSLATE_H

#include "runtime/runtime.h"

typedef struct RegexTranslation
{
	/*
	 * To be compiled as anchored, with a dot that matches newlines.  Group 1
	 * is the whole match, and the original's groups follow.
	 */
	const char *pattern;
	int			group_count;	/* of the original */
	bool		needs_ascii;	/* it is valid only for ASCII subjects */

	/*
	 * Are the positions of the match and its groups PostgreSQL's?  Otherwise,
	 * only the existence of a match is.
	 */
	bool		has_positions;
	LakeBytes	literal;		/* is part of every match; may be empty */
} RegexTranslation;

/*
 * Translates an advanced regular expression in UTF-8, under a deterministic collation.
 * Returns false if it is invalid or unsupported.  Allocates in the current memory context.
 */
extern bool regex_translate(LakeBytes pattern, bool ignores_case, Oid collation,
							RegexTranslation *result);

#endif							/* LAKE_REGEX_TRANSLATE_H */
