/*
 * Fuzzer for the spelling of numbers and dates.  A plain form must be its own plain form, narrowing
 * the readings must not change a value, and a whole number must equal what strtold() reads.
 */
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

#include "plain_files/spelling.h"

int			LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static void
check_kind(SpelledKind kind, const char *text)
{
	const Spelling unknown = {.readings = READINGS_OF_NUMBERS | READING_DMY | READING_MDY};
	const Spelling plain = {.readings = READING_POINT | READING_YMD, .thousands = ""};
	SpelledValue any;
	SpelledValue one;

	spelling_read(&unknown, kind, text, &any);
	if ((any.plain[0] != '\0') != ((any.readings & unknown.readings) != 0))
		abort();
	for (unsigned reading = READING_POINT; reading <= READING_MDY; reading <<= 1)
	{
		spelling_read(&(Spelling) {.readings = reading}, kind, text, &one);
		if (one.is_ambiguous ||
			(one.plain[0] != '\0' && !any.is_ambiguous && strcmp(one.plain, any.plain) != 0))
			abort();
	}
	if (any.plain[0] == '\0' || strlen(any.plain) > SPELLING_MAX_LENGTH)
		return;

	/* What follows a date is arbitrary. */
	if (kind == SPELLED_DATE)
		any.plain[strlen("2024-03-04")] = '\0';
	spelling_read(&plain, kind, any.plain, &one);
	if (strcmp(one.plain, any.plain) != 0)
		abort();
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	char	   *text = strndup(size > 0 ? (const char *) data : "", size);
	char		whole[SPELLING_WHOLE_SIZE];

	check_kind(SPELLED_NUMBER, text);
	check_kind(SPELLED_DATE, text);
	if (spelling_make_whole(text, whole) && strtold(text, NULL) != strtold(whole, NULL))
		abort();
	free(text);
	return 0;
}
