/*
 * Comparing ASCII text without calling the collation's library.
 *
 * A collation first compares the primary weights of two strings, which disregard case and
 * accents (Unicode Technical Standard #10, "Multi-Level Comparison").  In most locales, each
 * printable ASCII character has one such weight, whichever of them surround it, or is ignored, as
 * glibc does with punctuation.  The first weights that differ then decide.
 *
 * We derive the weights from comparisons, so this works for every provider, and does not trust
 * strxfrm().  They must explain the order of all strings of one or two characters.  That rules
 * out locales with contractions, such as the Czech "ch", or with numeric ordering.  The locales of
 * ICU and glibc have longer contractions only together with those of two characters.  Custom
 * rules need not, so their collations get no weights.
 */
#include "postgres.h"

#include "catalog/pg_collation.h"
#include "catalog/pg_database.h"
#include "miscadmin.h"
#include "port/pg_bitutils.h"
#include "utils/lsyscache.h"
#include "utils/syscache.h"
#include "utils/varlena.h"

#include "base/bits.h"
#include "pg/util/collation_order.h"
#include "pg/util/compat.h"
#include "pg/util/system_scan.h"
#include "pg/vector/function/ascii_order.h"
#include "pg/vector/function/function_kernel.h"

#define FIRST_PRINTABLE ' '
#define PRINTABLE_COUNT ('~' - FIRST_PRINTABLE + 1)

/* Besides 0 for unknown, these are below all other weights. */
#define END_WEIGHT	1
#define IGNORED		ASCII_IGNORED

#define HIGH_BITS	UINT64CONST(0x8080808080808080)

/* Determining the weights takes about this many comparisons, which a short query should save. */
#define CALLS_BEFORE_WEIGHTS 10000

/* Those are of short strings.  A longer one counts as another call for each so many bytes. */
#define BYTES_PER_CALL 4

/* A string of one or two characters */
typedef struct Sample
{
	char		text[3];
} Sample;

/* ---- determining the weights ---- */

static int
compare_samples(const void *left, const void *right, void *order)
{
	const char *a = ((const Sample *) left)->text;
	const char *b = ((const Sample *) right)->text;

	return varstr_cmp(a, strlen(a), b, strlen(b), ((AsciiOrder *) order)->collation);
}

/* Checks that a sample, unless empty, follows another.  Updates the greatest one so far. */
static bool
check_sample(AsciiOrder *order, Sample sample, const Sample *previous, Sample *greatest)
{
	if (sample.text[0] == '\0')
		return true;
	if (compare_samples(greatest, &sample, order) < 0)
		*greatest = sample;
	return compare_samples(previous, &sample, order) < 0;
}

/*
 * Checks that all samples with given weights follow *last, and makes that the greatest of them.
 * The characters with weight w are those from starts[w] to before starts[w + 1].
 */
static bool
samples_follow(AsciiOrder *order, const Sample *characters, const int *starts, int first,
			   int second, Sample *last)
{
	Sample		previous = *last;

	for (int i = starts[first]; i < starts[first + 1]; i++)
	{
		for (int j = starts[second]; j < starts[second + 1]; j++)
		{
			char		x = characters[i].text[0];
			char		y = characters[j].text[0];

			if (!check_sample(order, (Sample) {{x, y}}, &previous, last) ||
				(second == IGNORED && !check_sample(order, (Sample) {{y, x}}, &previous, last)))
				return false;
		}
	}
	return true;
}

static bool
precedes(AsciiOrder *order, char a1, char a2, char b1, char b2)
{
	return compare_samples(&(Sample) {{a1, a2}}, &(Sample) {{b1, b2}}, order) < 0;
}

/* Sets the weights and ranks.  Returns false if the weights cannot be used. */
static bool
determine_weights(AsciiOrder *order)
{
	Sample		characters[PRINTABLE_COUNT + 1] = {0};	/* the first is empty */
	int			starts[PRINTABLE_COUNT + IGNORED + 2] = {0};
	int			weight = IGNORED;
	Sample		last = {0};

	for (int i = 1; i <= PRINTABLE_COUNT; i++)
		characters[i].text[0] = FIRST_PRINTABLE + i - 1;
	qsort_arg(characters + 1, PRINTABLE_COUNT, sizeof(Sample), compare_samples, order);
	for (int i = 1; i <= PRINTABLE_COUNT; i++)
	{
		char		character = characters[i].text[0];

		/* The second character decides only if the first is ignored, or ties. */
		if (weight == IGNORED ? precedes(order, character, 'c', 'b', '\0') :
			precedes(order, characters[i - 1].text[0], 'b', character, 'a'))
			starts[++weight] = i;
		order->weights[(uint8) character] = weight;
		order->ranks[(uint8) character] = FIRST_PRINTABLE + i - 1;
	}
	starts[weight + 1] = PRINTABLE_COUNT + 1;
	for (int first = IGNORED; first <= weight; first++)
	{
		for (int second = IGNORED; second <= (first == IGNORED ? IGNORED : weight); second++)
		{
			if (!samples_follow(order, characters, starts, first, second, &last))
				return false;
		}
	}
	return true;
}

/* Only PostgreSQL 16 and later have the catalog columns. */
static bool
has_custom_rules(Oid collation)
{
	bool		is_default = collation == DEFAULT_COLLATION_OID;
	int			cache = is_default ? DATABASEOID : COLLOID;
	AttrNumber	column = is_default ? get_attnum(DatabaseRelationId, "daticurules") :
		get_attnum(CollationRelationId, "collicurules");
	bool		is_null = true;

	if (column != InvalidAttrNumber)
		SysCacheGetAttr(cache, system_cached_row(cache, is_default ? MyDatabaseId : collation),
						column, &is_null);
	return !is_null;
}

AsciiOrder *
ascii_order_create(Oid collation)
{
	AsciiOrder *order;

	if (!OidIsValid(collation) || !get_collation_isdeterministic(collation))
		return NULL;
	order = palloc(sizeof *order);
	*order = (AsciiOrder) {collation, collation_is_bytewise(collation)};
	order->calls_left = CALLS_BEFORE_WEIGHTS;
	for (int i = 0; i < lengthof(order->ranks); i++)
		order->ranks[i] = i;
	return order;
}

bool
ascii_order_expect(AsciiOrder *order, uint32 count)
{
	if (order->is_bytewise || order->calls_left == 0)
		return false;
	order->calls_left -= Min(count, order->calls_left);
	if (order->calls_left > 0)
		return false;
	order->has_weights = !has_custom_rules(order->collation) && determine_weights(order);
	elog(DEBUG1, "collation %s weights for ASCII", order->has_weights ? "has" : "has no");
	return order->has_weights;
}

/* ---- comparing ---- */

static inline int
weight_at(const AsciiOrder *order, LakeBytes string, size_t position)
{
	return position < string.len ? order->weights[string.data[position]] : END_WEIGHT;
}

static inline int
next_weight(const AsciiOrder *order, LakeBytes string, size_t *position)
{
	int			weight;

	do
		weight = weight_at(order, string, (*position)++);
	while (weight == IGNORED);
	return weight;
}

static inline int
compare_weights(const AsciiOrder *order, LakeBytes a, LakeBytes b)
{
	size_t		length = Min(a.len, b.len);
	size_t		i = 0;
	size_t		j;
	int			left;
	int			right;

	for (; i + sizeof(uint64) <= length; i += sizeof(uint64))
	{
		uint64		bytes = bits_load_u64le(a.data + i);
		uint64		stops = (bytes ^ bits_load_u64le(b.data + i)) | (bytes & HIGH_BITS);

		if (stops != 0)
		{
			i += pg_rightmost_one_pos64(stops) / BITS_PER_BYTE;
			break;
		}
	}
	j = i;
	do
	{
		left = next_weight(order, a, &i);
		right = next_weight(order, b, &j);
	} while (left == right && left > END_WEIGHT);

	/* In Swedish, "a" followed by a combining ring sorts after "z". */
	if (left == 0 || right == 0 || weight_at(order, a, i) == 0 || weight_at(order, b, j) == 0)
		return 0;
	return left - right;
}

int
ascii_order_compare(AsciiOrder *order, Word a, Word b)
{
	LakeBytes	left;
	LakeBytes	right;

	if (!kernel_can_read(a) || !kernel_can_read(b))
		return 0;
	left = kernel_bytes(a);
	right = kernel_bytes(b);
	if (order->has_weights)
		return compare_weights(order, left, right);
	if (order->is_bytewise)
	{
		int			result = memcmp(left.data, right.data, Min(left.len, right.len));

		return result != 0 ? result : (int) left.len - (int) right.len;
	}
	(void) ascii_order_expect(order, 1 + Min(left.len, right.len) / BYTES_PER_CALL);
	return 0;
}
