/*
 * LIKE matching on UTF-8 strings.
 *
 * A pattern is split at its % signs once, so matching '%a%b%' takes one
 * search per piece. Bytewise matching is correct for UTF-8: a literal piece
 * can match only at a character boundary, and _ consumes a lead byte together
 * with its continuation bytes.
 */
#include "compute/predicate_like.h"

#include <string.h>

#include "base/bits.h"
#include "base/text.h"

/* The bit in which an upper-case ASCII letter differs from a lower-case one */
#define CASE_BIT	0x20

#define EACH_BYTE	UINT64_C(0x0101010101010101)
#define HIGH_BITS	(EACH_BYTE * 0x80)

/* A search for a longer piece checks for interrupts at each candidate. */
#define LONG_PIECE	64

static bool
is_continuation(uint8_t byte)
{
	return (byte & 0xc0) == 0x80;
}

LikePattern *
like_compile(LakeArena *arena, LakeBytes pattern, bool ignore_case)
{
	LikePattern *result = lake_alloc(arena, sizeof *result);
	uint8_t    *bytes = lake_alloc_raw(arena, pattern.len);
	uint8_t    *any = lake_alloc(arena, pattern.len);
	uint8_t    *ignored = lake_alloc(arena, pattern.len);
	size_t		count = 1;
	size_t		used = 0;
	LikePiece  *piece;
	bool		has_any = false;

	for (size_t i = 0; i < pattern.len; i++)
		count += pattern.data[i] == '%';
	result->pieces = lake_alloc_array(arena, count, sizeof(LikePiece));
	piece = result->pieces;
	piece->bytes = bytes;
	piece->ignored = ignored;
	for (size_t i = 0; i < pattern.len; i++)
	{
		uint8_t		c = pattern.data[i];

		if (c == '%')
		{
			piece->any = has_any ? any + (piece->bytes - bytes) : NULL;
			has_any = false;
			/* Consecutive % signs are equivalent to one. */
			if (piece->len > 0 || piece == result->pieces)
				piece++;
			piece->bytes = bytes + used;
			piece->ignored = ignored + used;
			piece->len = 0;
			continue;
		}
		if (c == '_')
			any[used] = has_any = true;
		else if (c == '\\' && i + 1 < pattern.len)
			c = pattern.data[++i];
		if (ignore_case && c >= 'a' && c <= 'z')
			ignored[used] = CASE_BIT;
		bytes[used++] = c;
		piece->len++;
	}
	piece->any = has_any ? any + (piece->bytes - bytes) : NULL;
	result->count = (int) (piece - result->pieces) + 1;
	result->min_length = used;
	return result;
}

static inline bool
byte_matches(const LikePiece *piece, size_t index, uint8_t byte)
{
	return (byte | piece->ignored[index]) == piece->bytes[index];
}

/* Compares a piece without wildcards with as many bytes of text. */
static inline bool
piece_equals(const LikePiece *piece, const uint8_t *text)
{
	size_t		i = 0;

	for (; i + sizeof(uint64_t) <= piece->len; i += sizeof(uint64_t))
	{
		if ((bits_load_u64le(text + i) | bits_load_u64le(piece->ignored + i)) !=
			bits_load_u64le(piece->bytes + i))
			return false;
	}
	while (i < piece->len && byte_matches(piece, i, text[i]))
		i++;
	return i == piece->len;
}

/* Matches piece at the start of text. Returns the bytes consumed, or -1. */
static ptrdiff_t
match_start(const LikePiece *piece, const uint8_t *text, size_t len)
{
	size_t		pos = 0;

	if (piece->len == 0)
		return 0;
	if (piece->any == NULL)
		return len >= piece->len && piece_equals(piece, text) ?
			(ptrdiff_t) piece->len : -1;
	for (size_t i = 0; i < piece->len; i++)
	{
		if (pos == len || (!piece->any[i] && !byte_matches(piece, i, text[pos])))
			return -1;
		pos++;
		while (piece->any[i] && pos < len && is_continuation(text[pos]))
			pos++;
	}
	return (ptrdiff_t) pos;
}

/* Matches piece at the end of text. Returns the bytes consumed, or -1. */
static ptrdiff_t
match_end(const LikePiece *piece, const uint8_t *text, size_t len)
{
	size_t		left = len;

	if (piece->len == 0)
		return 0;
	if (piece->any == NULL)
		return len >= piece->len && piece_equals(piece, text + len - piece->len) ?
			(ptrdiff_t) piece->len : -1;
	for (size_t i = piece->len; i-- > 0;)
	{
		if (left == 0)
			return -1;
		left--;
		if (!piece->any[i])
		{
			if (!byte_matches(piece, i, text[left]))
				return -1;
			continue;
		}
		while (left > 0 && is_continuation(text[left]))
			left--;
	}
	return (ptrdiff_t) (len - left);
}

/*
 * Implements find_piece() for a piece without wildcards that can start at the
 * first "starts" bytes of text, which must be at least eight.
 *
 * The first and the last byte of the piece are compared at eight positions at
 * once.  memmem() takes longer to set up than this takes for a typical string.
 */
static const uint8_t *
find_by_words(const LikePiece *piece, const uint8_t *text, size_t starts)
{
	size_t		last = piece->len - 1;
	uint64_t	head = EACH_BYTE * piece->bytes[0];
	uint64_t	head_ignored = EACH_BYTE * piece->ignored[0];
	uint64_t	tail = EACH_BYTE * piece->bytes[last];
	uint64_t	tail_ignored = EACH_BYTE * piece->ignored[last];

	for (size_t next = 0; next < starts; next += sizeof(uint64_t))
	{
		/* The last word overlaps the previous one. */
		const uint8_t *at = text + (next + sizeof(uint64_t) <= starts ? next :
									starts - sizeof(uint64_t));
		uint64_t	differs = ((bits_load_u64le(at) | head_ignored) ^ head) |
			((bits_load_u64le(at + last) | tail_ignored) ^ tail);

		/* This marks every zero byte, and possibly some others. */
		for (uint64_t marks = (differs - EACH_BYTE) & ~differs & HIGH_BITS; marks != 0;
			 marks &= marks - 1)
		{
			const uint8_t *candidate = at + __builtin_ctzll(marks) / 8;

			if (piece_equals(piece, candidate))
				return candidate + piece->len;
			if (piece->len > LONG_PIECE)
				lake_check_interrupts();
		}
	}
	return NULL;
}

typedef uint8_t ByteBlock __attribute__((vector_size(16)));

/* Returns nonzero for each of a block's positions at which one byte of a piece matches. */
static inline ByteBlock
match_block(const LikePiece *piece, size_t index, const uint8_t *text)
{
	ByteBlock	block;

	memcpy(&block, text + index, sizeof block);
	return (ByteBlock) ((block | piece->ignored[index]) == piece->bytes[index]);
}

/*
 * Returns the number of leading starts that three bytes of a piece rule out, in whole blocks.
 * There must be starts for at least one block.  Most strings do not match, and need nothing else.
 */
static size_t
skip_by_blocks(const LikePiece *piece, const uint8_t *text, size_t starts)
{
	size_t		final = starts - sizeof(ByteBlock);

	for (size_t next = 0; next < starts; next += 2 * sizeof(ByteBlock))
	{
		ByteBlock	marks = {0};
		uint64_t	words[2];

		/* The last blocks overlap the previous ones. */
		for (size_t offset = next; offset <= next + sizeof marks; offset += sizeof marks)
		{
			const uint8_t *at = text + (offset < final ? offset : final);

			marks |= match_block(piece, 0, at) & match_block(piece, piece->len / 2, at) &
				match_block(piece, piece->len - 1, at);
		}
		memcpy(words, &marks, sizeof words);
		if ((words[0] | words[1]) != 0)
			return next < final ? next : final;
	}
	return starts;
}

/* Returns a pointer just past the leftmost match, or NULL if there is none. */
static const uint8_t *
find_piece(const LikePiece *piece, const uint8_t *text, const uint8_t *end)
{
	if ((size_t) (end - text) < piece->len)
		return NULL;
	if (piece->any == NULL)
	{
		size_t		starts = (size_t) (end - text) - piece->len + 1;
		size_t		skipped = starts >= sizeof(ByteBlock) ? skip_by_blocks(piece, text, starts) : 0;

		text += skipped;
		starts -= skipped;
		if (starts >= sizeof(uint64_t))
			return find_by_words(piece, text, starts);
		for (size_t i = 0; i < starts; i++)
		{
			if (byte_matches(piece, 0, text[i]) && piece_equals(piece, text + i))
				return text + i + piece->len;
		}
		return NULL;
	}
	for (; text < end; text++)
	{
		ptrdiff_t	taken;

		if (is_continuation(*text))
			continue;
		taken = match_start(piece, text, (size_t) (end - text));
		if (taken >= 0)
			return text + taken;
	}
	return NULL;
}

bool
like_matches(const LikePattern *pattern, LakeBytes text)
{
	const LikePiece *last = &pattern->pieces[pattern->count - 1];
	const uint8_t *pos = text.data;
	const uint8_t *end = text.data + text.len;
	ptrdiff_t	taken;

	if (text.len < pattern->min_length)
		return false;
	/* The data pointer of an empty string may be NULL. */
	if (text.len == 0)
		return pattern->count > 1 || pattern->pieces[0].len == 0;
	taken = match_start(pattern->pieces, pos, text.len);
	if (taken < 0)
		return false;
	pos += taken;
	if (pattern->count == 1)
		return pos == end;
	taken = match_end(last, pos, (size_t) (end - pos));
	if (taken < 0)
		return false;
	end -= taken;
	for (const LikePiece *piece = pattern->pieces + 1; piece < last; piece++)
	{
		pos = find_piece(piece, pos, end);
		if (pos == NULL)
			return false;
	}
	return true;
}

bool
like_matches_folded(const LikePattern *pattern, const CaseFolding *folding, LakeBytes text)
{
	return text_is_ascii(text) ? like_matches(pattern, text) :
		folding->matches(folding->collation, pattern, text);
}

LakeBytes
like_prefix(const LikePattern *pattern)
{
	const LikePiece *first = pattern->pieces;
	LakeBytes	prefix = {.data = first->bytes, .len = first->len};

	if (first->any != NULL)
		prefix.len = (size_t) ((const uint8_t *)
							   memchr(first->any, 1, first->len) - first->any);
	return prefix;
}

bool
like_is_prefix(const LikePattern *pattern)
{
	return pattern->count == 2 && pattern->pieces[0].any == NULL &&
		pattern->pieces[1].len == 0;
}

LakeBytes
like_from_prefix(LakeArena *arena, LakeBytes prefix)
{
	uint8_t    *pattern = lake_alloc_raw(arena, 2 * prefix.len + 1);
	size_t		len = 0;

	for (size_t i = 0; i < prefix.len; i++)
	{
		uint8_t		c = prefix.data[i];

		if (c == '%' || c == '_' || c == '\\')
			pattern[len++] = '\\';
		pattern[len++] = c;
	}
	pattern[len++] = '%';
	return (LakeBytes) {.data = pattern, .len = len};
}
