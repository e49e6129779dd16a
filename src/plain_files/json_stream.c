/*
 * Finding the records of a JSON file, in constant memory.
 */
#include <string.h>

#include "base/json_scan.h"
#include "plain_files/json_stream.h"

typedef uint8_t ByteBlock __attribute__((vector_size(16)));

enum
{
	ORDINARY, QUOTE, OPENING, CLOSING, BACKSLASH, NEWLINE
};

static const uint8_t classes[256] = {
	['"'] = QUOTE,['{'] = OPENING,['['] = OPENING,['}'] = CLOSING,[']'] = CLOSING,
	['\\'] = BACKSLASH,['\n'] = NEWLINE
};

/* Interprets a byte between records that is not white space. */
static void
read_punctuation(JsonStream *stream, uint8_t c)
{
	JsonPlace	place = stream->place;

	stream->line = stream->newlines + 1;
	if (c == ']' && (place == JSON_AFTER_BRACKET || place == JSON_AFTER_ELEMENT))
		stream->place = JSON_AT_TOP;
	else if (c == ',' && place == JSON_AFTER_ELEMENT)
		stream->place = JSON_AFTER_COMMA;
	else if (place == JSON_AFTER_ELEMENT)
		stream->error = "Expected \",\" or \"]\" after an element of the outer array.";
	else if (c == ',' || c == '\0' || classes[c] == CLOSING)
		stream->error = "Expected a JSON value.";
	else if (place == JSON_AT_TOP && stream->has_bare_elements)
	{
		/* Lines such as [1, "a"] are rows, which unwrapping would take apart. */
		stream->error = "An outer array must contain only objects, or end the file.";
	}
	else if (place == JSON_AT_TOP && c == '[')
		stream->place = JSON_AFTER_BRACKET;
	else
	{
		stream->first = c;
		stream->depth = classes[c] == OPENING;
		stream->in_string = c == '"';
		stream->is_escaped = false;
		stream->has_bare_elements |= place != JSON_AT_TOP && c != '{';
		stream->place = place == JSON_AT_TOP ? JSON_AT_TOP : JSON_AFTER_ELEMENT;
	}
}

/* Returns the end of a number or a literal, or NULL if it may continue. */
static const uint8_t *
skip_word(const uint8_t *at, const uint8_t *end)
{
	for (; at < end; at++)
	{
		if (classes[*at] != ORDINARY || *at == ',' || json_is_space(*at))
			return at;
	}
	return NULL;
}

/* Skips text and quotes.  Quotes are too frequent and irregular to branch on. */
static inline const uint8_t *
skip_text(JsonStream *stream, const uint8_t *at, const uint8_t *end)
{
	unsigned	in_string = stream->in_string;
	ByteBlock	quotes = {0};
	uint64_t	words[2];

	for (; (size_t) (end - at) >= sizeof(ByteBlock); at += sizeof(ByteBlock))
	{
		ByteBlock	block;
		ByteBlock	special;

		/* The characters [\] and {|} are adjacent, and differ in one bit. */
		memcpy(&block, at, sizeof block);
		special = (ByteBlock) (((block | 0x20) - '{' < 3) | (block == '\n'));
		memcpy(words, &special, sizeof words);
		if ((words[0] | words[1]) != 0)
			break;
		quotes ^= (ByteBlock) (block == '"') & 1;
	}
	memcpy(words, &quotes, sizeof words);
	in_string ^= (unsigned) __builtin_parityll(words[0] ^ words[1]);
	for (; at < end && classes[*at] <= QUOTE; at++)
		in_string ^= classes[*at];
	stream->in_string = in_string;
	return at;
}

/* Returns the end of an object, an array or a string, or NULL if it continues. */
static const uint8_t *
skip_delimited(JsonStream *stream, const uint8_t *at, const uint8_t *end)
{
	for (; at < end; at++)
	{
		uint8_t		class;

		if (stream->depth > 0 && !stream->is_escaped && (at = skip_text(stream, at, end)) == end)
			break;
		class = classes[*at];

		/*
		 * This is invalid.  Stop, lest the record swallow the rest of the
		 * file.
		 */
		if (class == NEWLINE && stream->in_string)
			return at;
		if (stream->is_escaped)
			stream->is_escaped = false;
		else if (class == QUOTE)
			return at + 1;
		else if (stream->in_string)
			stream->is_escaped = class == BACKSLASH;
		else if (class == NEWLINE)
			stream->newlines++;
		else if (class == OPENING)
			stream->depth++;
		else if (class == CLOSING && --stream->depth == 0)
			return at + 1;
	}
	return NULL;
}

bool
json_stream_next(JsonStream *stream, LakeBytes *input, LakeBytes *piece)
{
	const uint8_t *at = input->data;
	const uint8_t *end = at + input->len;
	const uint8_t *start = at;
	const uint8_t *stop = NULL;

	for (; at < end && stream->first == 0 && stream->error == NULL; at++)
	{
		start = at;
		if (json_is_space(*at))
			stream->newlines += *at == '\n';
		else
			read_punctuation(stream, *at);
	}
	if (stream->first == 0)
		start = end;
	else if (stream->first == '"' || classes[stream->first] == OPENING)
		stop = skip_delimited(stream, at, end);
	else
		stop = skip_word(at, end);
	if (stop != NULL)
		stream->first = 0;
	at = stop != NULL ? stop : end;
	*piece = (LakeBytes) {start, (size_t) (at - start)};
	*input = (LakeBytes) {at, (size_t) (end - at)};
	return stop != NULL;
}

bool
json_stream_finish(JsonStream *stream)
{
	bool		ends_record = stream->first != 0;

	stream->first = 0;
	if (stream->error == NULL && stream->place != JSON_AT_TOP)
		stream->error = "The file ends within the outer array.";
	return ends_record && stream->error == NULL;
}
