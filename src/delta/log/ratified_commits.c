/*
 * The text form of the ratified commits of a catalog-managed Delta table.
 *
 * It consists of the members of RatifiedCommits, each followed by a space.
 */
#include <string.h>

#include "base/bytes.h"
#include "base/text.h"
#include "delta/log/ratified_commits.h"
#include "runtime/array.h"

#define VERSION_DIGITS 20
#define MAX_NAME_LENGTH 200
#define NAME_CHARACTERS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_."

/* The members that precede the staged files */
enum
{
	WORD_TABLE_ID, WORD_STORAGE, WORD_COMPACTION, WORD_LATEST, FIXED_WORDS
};

[[noreturn]] static void
throw_invalid(void)
{
	lake_throw(LAKE_ERROR_CORRUPT, "catalog's list of the commits of a Delta table is invalid");
}

/* In particular, a name cannot lead out of its directory. */
static bool
is_word(const char *text)
{
	size_t		len = strspn(text, NAME_CHARACTERS);

	return len > 0 && len <= MAX_NAME_LENGTH && text[len] == '\0';
}

static void
check_commits(LakeArena *arena, const RatifiedCommits *ratified)
{
	if (!is_word(ratified->table_id) || ratified->latest < 0 || ratified->latest > INT64_MAX / 2 ||
		ratified_first_staged(ratified) < 0)
		throw_invalid();
	for (size_t i = 0; i < ratified->staged_count; i++)
	{
		int64_t		version = ratified_first_staged(ratified) + (int64_t) i;
		const char *prefix = lake_printf(arena, "%0*lld.", VERSION_DIGITS, (long long) version);

		if (!is_word(ratified->staged[i]) || !text_has_prefix(ratified->staged[i], prefix))
			throw_invalid();
	}
}

char *
ratified_encode(LakeArena *arena, const RatifiedCommits *ratified)
{
	LakeBuffer	text = {.arena = arena};

	check_commits(arena, ratified);
	buffer_printf(&text, "%s %lld %d %lld ", ratified->table_id, (long long) ratified->storage,
				  ratified->allows_compaction, (long long) ratified->latest);
	for (size_t i = 0; i < ratified->staged_count; i++)
		buffer_printf(&text, "%s ", ratified->staged[i]);
	return buffer_cstring(&text);
}

const RatifiedCommits *
ratified_parse(LakeArena *arena, const char *text)
{
	RatifiedCommits *ratified = lake_alloc(arena, sizeof *ratified);
	LAKE_ARRAY(const char *) words = {.arena = arena};
	int64_t		storage;

	for (const char *end; (end = strchr(text, ' ')) != NULL; text = end + 1)
	{
		const char *word = lake_strndup(arena, text, (size_t) (end - text));

		lake_array_append(&words, word);
	}
	if (words.count < FIXED_WORDS || !text_to_int64(words.items[WORD_STORAGE], &storage) ||
		!text_to_int64(words.items[WORD_LATEST], &ratified->latest))
		throw_invalid();
	ratified->table_id = words.items[WORD_TABLE_ID];
	ratified->storage = (uint64_t) storage;
	ratified->allows_compaction = strcmp(words.items[WORD_COMPACTION], "1") == 0;
	ratified->staged_count = words.count - FIXED_WORDS;
	ratified->staged = words.items + FIXED_WORDS;
	check_commits(arena, ratified);
	return ratified;
}
