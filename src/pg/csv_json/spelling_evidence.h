/*
 * Learning from the values of files how they spell numbers and dates.
 *
 * A value with only one reading, such as 19,50 or 25.12.2024, refutes the others.  It counts only
 * if its whole column looks like numbers or dates, or is declared so.  A column whose values could
 * all be lists or codes, such as 1,5, decides only for itself.
 */
#ifndef LAKE_SPELLING_EVIDENCE_H
#define LAKE_SPELLING_EVIDENCE_H

#include "pg/csv_json/text_file.h"
#include "pg/csv_json/text_spelling.h"

/* A value, and where it was found */
typedef struct Witness
{
	const char *text;
	const char *location;
	uint64		line;
	const char *column;
} Witness;

/* What values of one kind show.  Zero it to begin. */
typedef struct KindEvidence
{
	bool		is_excluded;	/* does the column have other values? */
	unsigned	refuted;		/* a set of readings */
	Witness    *decisive;		/* the last value that added to them */
	Witness    *contrary;		/* the first that only they would fit */
	Witness    *ambiguous;		/* the first with several readings */

	/* For TextSpelling.prefers_point */
	Witness    *preferred;		/* the first such as 1.234 */
	Witness    *padded;			/* the first such as 1.200 */
	bool		has_small_integer;

	/* For columns that could have lists or codes; see note_form() */
	bool		is_conclusive;	/* are the values certainly numbers? */
	bool		has_other_scale;	/* is any unlike an amount? */
	bool		has_integer;	/* has any no separator? */
	char		separator;		/* the first point or comma, or 0 */
	Witness    *dependent;		/* the first that needs another column */
} KindEvidence;

typedef struct SpellingEvidence
{
	bool		is_declared;	/* keep other values from excluding a kind? */
	bool		is_integer;		/* is it declared so? */
	KindEvidence kinds[SPELLED_KINDS];
} SpellingEvidence;

/* Where values come from */
typedef struct EvidenceSource
{
	TextSpelling spelling;		/* according to the options */
	MemoryContext context;		/* for witnesses */
	const char *location;
	const TextFile *file;
} EvidenceSource;

/* Adds a value of the current line.  Returns a plain form of it, palloc'd, or text itself. */
extern const char *spelling_evidence_add(SpellingEvidence *evidence, const EvidenceSource *source,
										 const char *text);

/* Adds the evidence of a column to that of all.  If they conflict, the earlier one prevails. */
extern void spelling_evidence_merge(SpellingEvidence *all, const SpellingEvidence *evidence,
									const char *column);

/* Do only columns that could have lists or codes show the decimal mark? */
extern bool spelling_evidence_is_weak(const SpellingEvidence *all);

/* Is there a value with several readings, which no other value has decided? */
extern bool spelling_evidence_is_lacking(const SpellingEvidence *all);

/* Raises the error of text_spelling_apply() for such a value, or for a contrary one. */
extern void spelling_evidence_check(const SpellingEvidence *all);

/* Likewise, only for a contrary value of one kind. */
extern void spelling_evidence_check_contrary(const SpellingEvidence *all, SpelledKind kind);

/* Returns a copy of options, with those that the evidence decides. */
extern List *spelling_evidence_options(const SpellingEvidence *all, List *options);

#endif							/* LAKE_SPELLING_EVIDENCE_H */
