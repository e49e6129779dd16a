/*
 * Learning from the values of files how they spell numbers and dates.
 */
#include "postgres.h"

#include "catalog/pg_type.h"
#include "port/pg_bitutils.h"

#include "pg/csv_json/fast_input.h"
#include "pg/csv_json/inferred_type.h"
#include "pg/csv_json/spelling_evidence.h"
#include "pg/util/runtime_pg.h"

#define DIGITS			"0123456789"

/* Except between commas, a column is taken for amounts if all fractions have this many digits. */
#define AMOUNT_SCALE	2

static Witness *
make_witness(const EvidenceSource *source, const char *text)
{
	Witness    *witness = MemoryContextAlloc(source->context, sizeof *witness);

	*witness = (Witness) {MemoryContextStrdup(source->context, text), source->location,
						  text_file_line(source->file)};
	return witness;
}

/* Is text already plain, and unable to change the evidence? */
static inline bool
is_uninformative(const KindEvidence *evidence, const Spelling *known, SpelledKind kind,
				 const char *text)
{
	int			points;

	if (kind == SPELLED_DATE)
		return fast_input_is_iso(text, DATEOID) || fast_input_is_iso(text, TIMESTAMPOID) ||
			fast_input_is_iso(text, TIMESTAMPTZOID);
	points = text_spelling_count_points(text);
	if (points != 1)
		return points == 0;
	return (known->readings & READING_COMMA) == 0 ||
		((evidence->refuted & READING_COMMA) != 0 && evidence->is_conclusive);
}

/* Without a declaration, 192.168.100.200 is an address, (1) a label, and 1.2.10 a version. */
static bool
is_code(const Spelling *known, SpelledKind kind, const char *text, const SpelledValue *value)
{
	if (kind == SPELLED_NUMBER)
		return (text_spelling_count_points(text) == 3 && known->thousands == NULL) ||
			(strpbrk(text, ".,") == NULL && (*text == '(' || text[strlen(text) - 1] == '-'));
	return value->has_short_year && (known->readings & READINGS_OF_DATES) == READINGS_OF_DATES &&
		value->readings != READINGS_OF_DATES && strchr(text, '/') == NULL;
}

/* Notes which readings a value refutes. */
static void
weigh(KindEvidence *evidence, const EvidenceSource *source, SpelledKind kind, const char *text,
	  const SpelledValue *value)
{
	unsigned	possible = source->spelling.known.readings & spelling_readings_of(kind) &
		~evidence->refuted;

	if ((possible & value->readings) == 0)
	{
		if (evidence->contrary == NULL)
			evidence->contrary = make_witness(source, text);
	}
	else if ((possible & ~value->readings) != 0)
	{
		evidence->refuted |= possible & ~value->readings;
		evidence->decisive = make_witness(source, text);
	}
}

/*
 * Notes whether a number could be something else: 1,5 a list, or between semicolons, 1.5 a code.
 * It cannot if it has a sign, groups or a padded fraction, or if its column has both separators.
 */
static void
note_form(SpellingEvidence *evidence, const EvidenceSource *source, const char *text)
{
	KindEvidence *own = &evidence->kinds[SPELLED_NUMBER];
	const char *mark = strpbrk(text, ".,");
	size_t		scale;
	bool		is_pair;

	if (mark == NULL)
		return;
	text += strspn(text, " ");
	scale = strspn(mark + 1, DIGITS);
	is_pair = mark > text && mark == text + strspn(text, DIGITS) &&
		mark[1 + scale + strspn(mark + 1 + scale, " ")] == '\0' && (mark[1] != '0' || scale == 1);
	if (own->separator == '\0')
		own->separator = *mark;
	own->has_other_scale |= scale != AMOUNT_SCALE || source->spelling.assumes_point;
	own->is_conclusive |= evidence->is_declared || !is_pair || *mark != own->separator ||
		(*mark == '.' && source->spelling.prefers_point);
}

/* Notes a value with several readings.  Among integers, 1.000 is as likely a thousand as one. */
static void
note_ambiguous(SpellingEvidence *evidence, const EvidenceSource *source, SpelledKind kind,
			   const char *text)
{
	KindEvidence *own = &evidence->kinds[kind];

	if (kind == SPELLED_NUMBER && own->dependent == NULL)
		own->dependent = make_witness(source, text);
	if (kind == SPELLED_DATE || evidence->is_integer || !source->spelling.prefers_point ||
		strchr(text, ',') != NULL)
	{
		if (own->ambiguous == NULL)
			own->ambiguous = make_witness(source, text);
	}
	else if (!source->spelling.assumes_point)
	{
		if (own->preferred == NULL)
			own->preferred = make_witness(source, text);
		if (own->padded == NULL && text[strlen(text) - 1] == '0')
			own->padded = make_witness(source, text);
	}
}

static inline void
note_integer(KindEvidence *evidence, const char *text)
{
	size_t		digits = strspn(text += *text == '-', DIGITS);

	if (digits == 0 || text[digits] != '\0')
		return;
	evidence->has_integer = true;
	evidence->has_small_integer = digits <= 3;
}

const char *
spelling_evidence_add(SpellingEvidence *evidence, const EvidenceSource *source, const char *text)
{
	const Spelling *known = &source->spelling.known;
	const char *plain = text;

	if (text[strspn(text, " ")] == '\0')
		return "";
	if (!evidence->kinds[SPELLED_NUMBER].has_small_integer && !source->spelling.assumes_point)
		note_integer(&evidence->kinds[SPELLED_NUMBER], text);
	for (SpelledKind kind = 0; kind < SPELLED_KINDS; kind++)
	{
		KindEvidence *own = &evidence->kinds[kind];
		SpelledValue value;

		if (own->is_excluded || is_uninformative(own, known, kind, text))
			continue;
		text_spelling_read(known, kind, text, &value);
		if (value.plain[0] != '\0' &&
			(evidence->is_declared || !is_code(known, kind, text, &value)))
		{
			weigh(own, source, kind, text, &value);
			if (kind == SPELLED_NUMBER)
				note_form(evidence, source, text);
			if (value.is_ambiguous)
				note_ambiguous(evidence, source, kind, text);
			plain = pstrdup(value.plain);
		}
		else if (!evidence->is_declared && !inferred_type_is_special(text))
			own->is_excluded = true;
	}
	return plain;
}

static Witness *
first_witness(Witness *earlier, Witness *later, const char *column)
{
	if (earlier == NULL && later != NULL)
		later->column = column;
	return earlier != NULL ? earlier : later;
}

void
spelling_evidence_merge(SpellingEvidence *all, const SpellingEvidence *evidence, const char *column)
{
	for (SpelledKind kind = 0; kind < SPELLED_KINDS; kind++)
	{
		const KindEvidence *own = &evidence->kinds[kind];
		KindEvidence *total = &all->kinds[kind];

		if (own->is_excluded)
			continue;
		if ((total->refuted | own->refuted) == spelling_readings_of(kind))
			total->contrary = first_witness(total->contrary, own->decisive, column);
		else if (own->refuted != 0)
		{
			/* A program that writes amounts as 1,25 would not write 7. */
			total->refuted |= own->refuted;
			total->is_conclusive |= own->is_conclusive ||
				(!own->has_other_scale && !own->has_integer);
		}
		else
			total->dependent = first_witness(total->dependent, own->dependent, column);
		total->contrary = first_witness(total->contrary, own->contrary, column);
		total->ambiguous = first_witness(total->ambiguous, own->ambiguous, column);
		total->preferred = first_witness(total->preferred, own->preferred, column);

		/*
		 * A program that writes fractions as 1.200 would not write 3, but
		 * 3.000.
		 */
		if (own->has_small_integer)
			total->ambiguous = first_witness(total->ambiguous, own->padded, column);
	}
}

static bool
is_undecided(const SpellingEvidence *all, SpelledKind kind)
{
	return (all->kinds[kind].ambiguous != NULL || all->kinds[kind].preferred != NULL) &&
		pg_popcount32(spelling_readings_of(kind) & ~all->kinds[kind].refuted) > 1;
}

bool
spelling_evidence_is_weak(const SpellingEvidence *all)
{
	return all->kinds[SPELLED_NUMBER].refuted != 0 && !all->kinds[SPELLED_NUMBER].is_conclusive;
}

/* Would the value of a number depend on such a column? */
static bool
is_doubtful(const SpellingEvidence *all)
{
	return spelling_evidence_is_weak(all) && all->kinds[SPELLED_NUMBER].dependent != NULL;
}

bool
spelling_evidence_is_lacking(const SpellingEvidence *all)
{
	return is_undecided(all, SPELLED_NUMBER) || is_undecided(all, SPELLED_DATE) || is_doubtful(all);
}

/* An error context callback */
static void
describe_witness(void *arg)
{
	const Witness *witness = arg;

	errcontext("line %llu, column %s", (unsigned long long) witness->line, witness->column);
}

static void
report_witness(Witness *witness, SpelledKind kind, bool is_contrary)
{
	ErrorContextCallback callback = {NULL, describe_witness, witness};
	LakeErrorContext error_context;

	lake_context_push(&error_context, "sampling file", witness->location);
	callback.previous = error_context_stack;
	error_context_stack = &callback;
	if (is_contrary)
		text_spelling_report_contrary(kind, witness->text);
	text_spelling_report_ambiguous(kind, witness->text);
}

void
spelling_evidence_check_contrary(const SpellingEvidence *all, SpelledKind kind)
{
	if (all->kinds[kind].contrary != NULL)
		report_witness(all->kinds[kind].contrary, kind, true);
}

void
spelling_evidence_check(const SpellingEvidence *all)
{
	for (SpelledKind kind = 0; kind < SPELLED_KINDS; kind++)
	{
		spelling_evidence_check_contrary(all, kind);
		if (all->kinds[kind].ambiguous != NULL && is_undecided(all, kind))
			report_witness(all->kinds[kind].ambiguous, kind, false);
	}
	if (is_doubtful(all))
		report_witness(all->kinds[SPELLED_NUMBER].dependent, SPELLED_NUMBER, false);
}

List *
spelling_evidence_options(const SpellingEvidence *all, List *options)
{
	options = list_copy(options);
	for (SpelledKind kind = 0; kind < SPELLED_KINDS; kind++)
	{
		bool		is_preferred = is_undecided(all, kind) && all->kinds[kind].ambiguous == NULL;

		/* With declared columns, it comes from fields that are not read. */
		if (kind == SPELLED_NUMBER && all->is_declared && spelling_evidence_is_weak(all))
			continue;
		text_spelling_record(&options, kind,
							 is_preferred ? READING_POINT : ~all->kinds[kind].refuted);
	}
	return options;
}
