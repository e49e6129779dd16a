/*
 * Storage and lookup of equality delete keys.
 *
 * Each key is encoded as a byte string, one column ("part") at a time, so
 * that keys can be compared bytewise.  NULL equals NULL, NaN equals NaN, and
 * -0.0 differs from 0.0, as in Java's total order of floats.
 *
 * Delete files with equal field ids share one set, in which each key has a
 * list of the files that contain it.  A row therefore needs a single lookup,
 * however many delete files there are.  It is deleted if the list includes a
 * file that applies to its data file.
 *
 * Iceberg spec, "Equality Delete Files".
 */
#include <string.h>

#include "base/bytes.h"
#include "base/key_set.h"
#include "data/read/delete_keys.h"
#include "runtime/interrupts.h"
#include "types/batch.h"

#define NO_LINK			UINT32_MAX
#define FIRST_LINKS		64

/* For functions that must be specialized on constant arguments to be fast. */
#define ALWAYS_INLINE	inline __attribute__((always_inline))

/* ---- key encoding ---- */

/* The encoded keys of a batch; row i is bytes[starts[i]..starts[i + 1]). */
typedef struct EncodedRows
{
	LakeBuffer	bytes;
	uint32_t	starts[BATCH_MAX_ROWS + 1];
	uint32_t	ends[BATCH_MAX_ROWS];	/* write offsets during encoding */
	uint32_t	numbers[BATCH_MAX_ROWS];	/* key numbers in the set */
} EncodedRows;

static inline const uint8_t *
part_slot(const LakeVector *part, uint32_t row, size_t width)
{
	if (part->dict != NULL)
		return (const uint8_t *) part->dict->values +
			(size_t) part->codes[row] * width;
	return (const uint8_t *) part->values + (size_t) row * width;
}

/*
 * Returns the encoded size of a part, excluding variable-length data.  A part
 * is a NULL flag followed by the value, which is zeroed if NULL.  A byte
 * string is stored as its length followed by its data.
 */
static uint32_t
fixed_size(const LakeVector *part)
{
	return 1 + (part->layout == VECTOR_BYTES ? (uint32_t) sizeof(uint32_t) :
				(uint32_t) vector_layout_width(part->layout));
}

[[noreturn]] static void
throw_too_long(void)
{
	lake_throw(LAKE_ERROR_LIMIT,
			   "equality delete keys exceed the limit of %zu bytes",
			   KEY_SET_MAX_BYTES);
}

/* Adds the lengths of a byte string part to the row sizes in rows->ends. */
static void
add_lengths(EncodedRows *rows, const LakeVector *part, uint32_t count)
{
	for (uint32_t i = 0; i < count; i++)
	{
		const LakeBytes *value;

		if (vector_is_null(part, i))
			continue;
		value = (const LakeBytes *) part_slot(part, i, sizeof(LakeBytes));
		if (value->len > KEY_SET_MAX_BYTES - rows->ends[i])
			throw_too_long();
		rows->ends[i] += (uint32_t) value->len;
	}
}

/* Sets starts[] and ends[] to each row's offset; returns the total bytes. */
static size_t
measure_rows(EncodedRows *rows, const LakeVector *parts, int part_count,
			 uint32_t count)
{
	uint32_t	fixed = 0;
	size_t		total = 0;

	for (int i = 0; i < part_count; i++)
		fixed += fixed_size(&parts[i]);
	for (uint32_t i = 0; i < count; i++)
		rows->ends[i] = fixed;
	for (int i = 0; i < part_count; i++)
		if (parts[i].layout == VECTOR_BYTES)
			add_lengths(rows, &parts[i], count);
	for (uint32_t i = 0; i < count; i++)
	{
		rows->starts[i] = (uint32_t) total;
		total += rows->ends[i];
		if (total > KEY_SET_MAX_BYTES)
			throw_too_long();
		rows->ends[i] = rows->starts[i];
	}
	rows->starts[count] = (uint32_t) total;
	return total;
}

/* Copies a value, canonicalizing NaN so that all NaNs compare equal. */
static ALWAYS_INLINE void
copy_value(uint8_t *dst, const uint8_t *src, VectorLayout layout,
		   size_t width)
{
	static const float nan_single = __builtin_nanf("");
	static const double nan_double = __builtin_nan("");
	float		single;
	double		number;

	memcpy(dst, src, width);
	if (layout == VECTOR_F32)
	{
		memcpy(&single, src, sizeof single);
		if (single != single)
			memcpy(dst, &nan_single, sizeof single);
	}
	else if (layout == VECTOR_F64)
	{
		memcpy(&number, src, sizeof number);
		if (number != number)
			memcpy(dst, &nan_double, sizeof number);
	}
}

static void
append_bytes_part(EncodedRows *rows, const LakeVector *part, uint32_t count)
{
	for (uint32_t i = 0; i < count; i++)
	{
		uint8_t    *dst = rows->bytes.data + rows->ends[i];
		LakeBytes	value = {0};
		uint32_t	len;

		*dst = vector_is_null(part, i);
		if (!vector_is_null(part, i))
			value = *(const LakeBytes *) part_slot(part, i, sizeof value);
		len = (uint32_t) value.len;
		lake_check_long_value(len);
		memcpy(dst + 1, &len, sizeof len);
		if (len > 0)
			memcpy(dst + 1 + sizeof len, value.data, len);
		rows->ends[i] += 1 + (uint32_t) sizeof len + len;
	}
}

/* Inlined for each width, so that each copy compiles to a single move. */
static ALWAYS_INLINE void
append_fixed_part(EncodedRows *rows, const LakeVector *part, uint32_t count,
				  size_t width)
{
	for (uint32_t i = 0; i < count; i++)
	{
		uint8_t    *dst = rows->bytes.data + rows->ends[i];
		bool		is_null = vector_is_null(part, i);

		*dst++ = is_null;
		if (is_null)
			memset(dst, 0, width);
		else
			copy_value(dst, part_slot(part, i, width), part->layout, width);
		rows->ends[i] += 1 + (uint32_t) width;
	}
}

static void
append_part(EncodedRows *rows, const LakeVector *part, uint32_t count)
{
	switch (part->layout)
	{
		case VECTOR_BYTES:
			append_bytes_part(rows, part, count);
			break;
		case VECTOR_BOOL:
			append_fixed_part(rows, part, count, 1);
			break;
		case VECTOR_I32:
		case VECTOR_F32:
			append_fixed_part(rows, part, count, 4);
			break;
		case VECTOR_I64:
		case VECTOR_F64:
			append_fixed_part(rows, part, count, 8);
			break;
		case VECTOR_I128:
			append_fixed_part(rows, part, count, 16);
			break;
		case VECTOR_LIST:
		case VECTOR_MAP:
		case VECTOR_STRUCT:
			lake_throw(LAKE_ERROR_INTERNAL,
					   "nested column cannot be an equality delete key");
	}
}

/* Encodes up to BATCH_MAX_ROWS keys.  The result points into rows. */
static KeyRows
encode_rows(EncodedRows *rows, const LakeVector *parts, int part_count,
			uint32_t count)
{
	size_t		total = measure_rows(rows, parts, part_count, count);

	rows->bytes.len = 0;
	buffer_reserve(&rows->bytes, total);
	for (int i = 0; i < part_count; i++)
		append_part(rows, &parts[i], count);
	return (KeyRows)
	{
		count, rows->bytes.data, rows->starts
	};
}

/* ---- keys of delete files ---- */

/* An entry in the list of delete files that contain a key. */
typedef struct KeyLink
{
	uint32_t	file;
	uint32_t	next;			/* NO_LINK at the end */
} KeyLink;

struct DeleteKeys
{
	LakeArena  *arena;
	int			part_count;
	KeySet	   *set;
	uint32_t   *heads;			/* first link of each key's list */
	uint32_t	head_capacity;
	uint32_t	link_count;
	uint32_t	link_capacity;
	KeyLink    *links;
	EncodedRows rows;
};

DeleteKeys *
delete_keys_create(LakeArena *arena, int part_count)
{
	DeleteKeys *keys = lake_alloc(arena, sizeof(DeleteKeys));

	keys->arena = arena;
	keys->part_count = part_count;
	keys->set = key_set_create(arena);
	buffer_init(&keys->rows.bytes, arena);
	return keys;
}

uint64_t
delete_keys_size(const DeleteKeys *keys)
{
	return key_set_size(keys->set) + keys->head_capacity * sizeof(uint32_t) +
		keys->link_capacity * sizeof(KeyLink);
}

static void
add_link(DeleteKeys *keys, uint32_t key, uint32_t file)
{
	KeyLink    *link;

	if (keys->link_count == keys->link_capacity)
	{
		uint32_t	capacity = keys->link_capacity == 0 ? FIRST_LINKS :
			keys->link_capacity * 2;

		if (keys->link_count >= KEY_SET_MAX_KEYS)
			lake_throw(LAKE_ERROR_LIMIT, "delete files have more than %u keys",
					   KEY_SET_MAX_KEYS);
		keys->links = lake_realloc(keys->arena, keys->links,
								   keys->link_capacity * sizeof(KeyLink),
								   capacity * sizeof(KeyLink));
		keys->link_capacity = capacity;
	}
	link = &keys->links[keys->link_count];
	link->file = file;
	link->next = keys->heads[key];
	keys->heads[key] = keys->link_count++;
}

/* Grows heads[] from known to count keys, giving the new keys empty lists. */
static void
reserve_heads(DeleteKeys *keys, uint32_t known, uint32_t count)
{
	uint32_t	capacity = keys->head_capacity;

	if (count > capacity)
	{
		capacity = capacity > count / 2 ? capacity * 2 : count;
		keys->heads = lake_realloc(keys->arena, keys->heads,
								   known * sizeof(uint32_t),
								   capacity * sizeof(uint32_t));
		keys->head_capacity = capacity;
	}
	for (uint32_t i = known; i < count; i++)
		keys->heads[i] = NO_LINK;
}

void
delete_keys_add(DeleteKeys *keys, uint32_t file, const LakeVector *parts,
				uint32_t count)
{
	EncodedRows *rows = &keys->rows;
	uint32_t	known = key_set_count(keys->set);
	KeyRows		encoded = encode_rows(rows, parts, keys->part_count, count);

	key_set_add_rows(keys->set, &encoded, rows->numbers);
	reserve_heads(keys, known, key_set_count(keys->set));
	for (uint32_t i = 0; i < count; i++)
	{
		uint32_t	key = rows->numbers[i];
		uint32_t	head = keys->heads[key];

		/* Link the file only once, even if it repeats the key. */
		if (head == NO_LINK || keys->links[head].file != file)
			add_link(keys, key, file);
	}
}

/* ---- probing ---- */

struct KeyProbe
{
	LakeArena  *arena;
	DeleteKeys *keys;
	const uint8_t *applies;		/* flags, indexed by file number */
	/* cached results for a dictionary-encoded, single-column key */
	uint64_t	dictionary;		/* id of the cached dictionary */
	uint8_t    *entry_deleted;	/* deleted flag per entry, or NULL */
	size_t		entry_deleted_size;
	uint8_t		null_deleted;
};

KeyProbe *
key_probe_create(LakeArena *arena, DeleteKeys *keys, const uint8_t *applies)
{
	KeyProbe   *probe = lake_alloc(arena, sizeof(KeyProbe));

	probe->arena = arena;
	probe->keys = keys;
	probe->applies = applies;
	return probe;
}

static inline uint8_t
is_deleted(const KeyProbe *probe, uint32_t key)
{
	const DeleteKeys *keys = probe->keys;

	if (key == KEY_SET_NONE)
		return 0;
	for (uint32_t link = keys->heads[key]; link != NO_LINK;
		 link = keys->links[link].next)
		if (probe->applies[keys->links[link].file])
			return 1;
	return 0;
}

/* Looks up every row and sets mask[i] if row i is deleted. */
static void
probe_rows(KeyProbe *probe, const LakeVector *parts, uint32_t count,
		   uint8_t *mask)
{
	EncodedRows *rows = &probe->keys->rows;
	KeyRows		encoded = encode_rows(rows, parts, probe->keys->part_count,
									  count);

	key_set_find_rows(probe->keys->set, &encoded, rows->numbers);
	for (uint32_t i = 0; i < count; i++)
		mask[i] |= is_deleted(probe, rows->numbers[i]);
}

/* Looks up NULL and every dictionary entry, and caches the results. */
static void
probe_dictionary(KeyProbe *probe, const LakeDictionary *dictionary)
{
	static const uint8_t is_null = 1;
	size_t		width = vector_layout_width(dictionary->layout);
	LakeVector	part = {.layout = dictionary->layout, .count = 1,
	.nulls = &is_null, .values = dictionary->values};

	if (probe->entry_deleted_size < dictionary->count)
	{
		if (probe->entry_deleted != NULL)
			lake_free(probe->arena, probe->entry_deleted);
		probe->entry_deleted = NULL;
		probe->entry_deleted = lake_alloc(probe->arena, dictionary->count);
		probe->entry_deleted_size = dictionary->count;
	}
	else if (probe->entry_deleted != NULL)
		memset(probe->entry_deleted, 0, dictionary->count);
	probe->null_deleted = 0;
	probe_rows(probe, &part, 1, &probe->null_deleted);
	part.nulls = NULL;
	for (uint32_t done = 0; done < dictionary->count; done += part.count)
	{
		part.count = dictionary->count - done < BATCH_MAX_ROWS ?
			dictionary->count - done : BATCH_MAX_ROWS;
		part.values = (const char *) dictionary->values + done * width;
		probe_rows(probe, &part, part.count, probe->entry_deleted + done);
	}
	probe->dictionary = dictionary->id;
}

/* Should we look up the dictionary's entries instead of the rows? */
static bool
should_probe_dictionary(const LakeVector *part, const KeyProbe *probe)
{
	/* A large dictionary could cost more lookups than it saves. */
	return part->dict != NULL && part->dict->count > 0 &&
		(probe->dictionary == part->dict->id ||
		 part->dict->count <= 4 * BATCH_MAX_ROWS);
}

void
key_probe_mark(KeyProbe *probe, const LakeVector *parts, uint32_t count,
			   uint8_t *mask)
{
	const LakeVector *part = &parts[0];

	if (probe->keys->part_count != 1 || !should_probe_dictionary(part, probe))
	{
		probe_rows(probe, parts, count, mask);
		return;
	}
	if (probe->entry_deleted == NULL || probe->dictionary != part->dict->id)
		probe_dictionary(probe, part->dict);
	if (part->nulls == NULL)
	{
		for (uint32_t i = 0; i < count; i++)
			mask[i] |= probe->entry_deleted[part->codes[i]];
		return;
	}
	for (uint32_t i = 0; i < count; i++)
		mask[i] |= part->nulls[i] ? probe->null_deleted :
			probe->entry_deleted[part->codes[i]];
}

/* ---- hidden keys ---- */

/*
 * Few rows have such a key, and encoding each row's key for an exact lookup would take longer
 * than the rest of a scan.  So the keys' range excludes row groups, and a Bloom filter rows.
 */

/* With two bits set for each key, the filter passes less than 1% of the other rows. */
#define KEYS_PER_WORD	2
#define MULTIPLIER		UINT64_C(0x9e3779b97f4a7c15)

/* A batch of lists as byte strings */
typedef struct FlatList
{
	LakeBuffer	elements;
	LakeBytes  *values;			/* BATCH_MAX_ROWS of them */
} FlatList;

typedef struct HiddenSet
{
	LakeArena  *arena;
	DeleteKeys *keys;
	LakeBuffer	key_hashes;		/* a uint64_t for each key */
	LakeValue  *bounds;			/* each field's least and greatest value */
	bool		lacks_bounds;	/* because of a NULL, or a type without an
								 * order */

	/* Set by hidden_keys_finish() */
	KeyProbe   *probe;
	uint64_t	word_count;
	uint64_t   *words;

	/* Working space for one batch */
	LakeVector *flat_parts;		/* see flatten_parts() */
	FlatList   *flat_lists;		/* one for each field; used for lists */
	LakeVector *candidates;		/* the keys that have passed the filter */
	uint64_t	hashes[BATCH_MAX_ROWS];
	uint32_t	rows[BATCH_MAX_ROWS];
} HiddenSet;

HiddenKeys *
hidden_keys_create(LakeArena *arena, const LakeField *const *fields, int count)
{
	HiddenKeys *hidden = lake_alloc(arena, sizeof *hidden);
	HiddenSet  *set = lake_alloc(arena, sizeof *set);

	*hidden = (HiddenKeys) {.field_count = count, .fields = fields, .set = set};
	set->arena = arena;
	set->keys = delete_keys_create(arena, count);
	buffer_init(&set->key_hashes, arena);
	set->bounds = lake_alloc_array(arena, 2 * (size_t) count, sizeof *set->bounds);
	set->candidates = lake_alloc_array(arena, (size_t) count, sizeof *set->candidates);
	set->flat_parts = lake_alloc_array(arena, (size_t) count, sizeof *set->flat_parts);
	set->flat_lists = lake_alloc_array(arena, (size_t) count, sizeof *set->flat_lists);
	for (int i = 0; i < count; i++)
	{
		LakeVector *part = &set->candidates[i];

		set->lacks_bounds |= value_form(fields[i]->type) == VALUE_NONE;
		part->layout = lake_type_layout(fields[i]->type);
		if (part->layout == VECTOR_LIST)
		{
			part->layout = VECTOR_BYTES;
			buffer_init(&set->flat_lists[i].elements, arena);
			set->flat_lists[i].values = lake_alloc_array(arena, BATCH_MAX_ROWS, sizeof(LakeBytes));
		}
		part->nulls = lake_alloc(arena, BATCH_MAX_ROWS);
		part->values = lake_alloc_array(arena, BATCH_MAX_ROWS, vector_layout_width(part->layout));
	}
	return hidden;
}

/* Returns a vector in which each listed row has the bytes of a list's elements, except NULLs. */
static LakeVector
flatten_list(FlatList *flat, const LakeVector *list, const uint32_t *rows, uint32_t count)
{
	const LakeVector *elements = list->children[0];
	size_t		width = vector_layout_width(elements->layout);

	/* The buffer must neither move while it is filled, nor be NULL. */
	flat->elements.len = 0;
	buffer_reserve(&flat->elements, (list->offsets[list->count] - list->offsets[0]) * width + 1);
	for (uint32_t i = 0; i < count; i++)
	{
		size_t		start = flat->elements.len;

		lake_check_interrupts();
		for (uint32_t j = list->offsets[rows[i]]; j < list->offsets[rows[i] + 1]; j++)
		{
			if (!vector_is_null(elements, j))
				buffer_append(&flat->elements, vector_value(elements, j), width);
		}
		flat->values[rows[i]] =
			(LakeBytes) {flat->elements.data + start, flat->elements.len - start};
	}
	return (LakeVector)
	{
		.layout = VECTOR_BYTES, .count = list->count, .nulls = list->nulls, .values = flat->values
	};
}

/* Returns the parts of the listed rows, with byte strings in place of lists, such as embeddings. */
static const LakeVector *
flatten_parts(const HiddenKeys *hidden, const LakeVector *parts, const uint32_t *rows,
			  uint32_t count)
{
	HiddenSet  *set = hidden->set;

	for (int i = 0; i < hidden->field_count; i++)
		set->flat_parts[i] = parts[i].layout != VECTOR_LIST ? parts[i] :
			flatten_list(&set->flat_lists[i], &parts[i], rows, count);
	return set->flat_parts;
}

/* Inlined for each layout.  Floats are ignored, because equal NaNs can have different bits. */
static ALWAYS_INLINE
void
hash_part(LakeVector part, VectorLayout layout, const uint32_t *rows, uint32_t count,
		  uint64_t *hashes)
{
	const uint8_t *values = part.dict != NULL ? part.dict->values : part.values;

	for (uint32_t i = 0; i < count; i++)
	{
		size_t		index = part.dict != NULL ? part.codes[rows[i]] : rows[i];
		const uint8_t *slot;
		uint64_t	word;

		if (vector_is_null(&part, rows[i]))
			continue;
		slot = values + vector_layout_width(layout) * index;
		if (layout == VECTOR_BYTES)
			word = key_hash(((const LakeBytes *) slot)->data, ((const LakeBytes *) slot)->len, 0);
		else
			word = layout == VECTOR_I32 ? bits_load_u32le(slot) : bits_load_u64le(slot);
		hashes[i] = key_hash_mix(hashes[i] ^ word, MULTIPLIER);
	}
}

/* Sets set->hashes for the listed rows. */
static void
hash_rows(const HiddenKeys *hidden, const LakeVector *parts, const uint32_t *rows, uint32_t count)
{
	uint64_t   *hashes = memset(hidden->set->hashes, 0, count * sizeof *hashes);

	for (int i = 0; i < hidden->field_count; i++)
	{
		if (parts[i].layout == VECTOR_I32)
			hash_part(parts[i], VECTOR_I32, rows, count, hashes);
		else if (parts[i].layout == VECTOR_I64)
			hash_part(parts[i], VECTOR_I64, rows, count, hashes);
		else if (parts[i].layout == VECTOR_I128)
			hash_part(parts[i], VECTOR_I128, rows, count, hashes);
		else if (parts[i].layout == VECTOR_BYTES)
			hash_part(parts[i], VECTOR_BYTES, rows, count, hashes);
	}
}

static inline uint64_t
filter_bits(uint64_t hash)
{
	return UINT64_C(1) << (hash & 63) | UINT64_C(1) << (hash >> 6 & 63);
}

static void
extend_bounds(HiddenSet *set, const LakeType *type, const LakeVector *part, uint32_t count,
			  LakeValue *bounds)
{
	for (uint32_t row = 0; row < count; row++)
	{
		LakeValue	value = {0};

		set->lacks_bounds |= vector_is_null(part, row);
		if (set->lacks_bounds)
			return;
		lake_value_from_slot(type, vector_value(part, row), &value);
		for (int side = 0; side < 2; side++)
		{
			if (set->key_hashes.len + row > 0 &&
				lake_value_compare(type, &value, &bounds[side]) * (side == 0 ? -1 : 1) <= 0)
				continue;
			bounds[side] = value;
			if (lake_type_has_bytes(type) && value.bytes.len > 0)
				bounds[side].bytes.data = memcpy(lake_alloc(set->arena, value.bytes.len),
												 value.bytes.data, value.bytes.len);
		}
	}
}

void
hidden_keys_add(HiddenKeys *hidden, const LakeVector *parts, uint32_t count)
{
	HiddenSet  *set = hidden->set;

	for (uint32_t i = 0; i < count; i++)
		set->rows[i] = i;
	parts = flatten_parts(hidden, parts, set->rows, count);
	delete_keys_add(set->keys, 0, parts, count);
	for (int i = 0; i < hidden->field_count; i++)
		extend_bounds(set, hidden->fields[i]->type, &parts[i], count, &set->bounds[2 * i]);
	hash_rows(hidden, parts, set->rows, count);
	buffer_append(&set->key_hashes, set->hashes, count * sizeof *set->hashes);
}

uint64_t
hidden_keys_size(const HiddenKeys *hidden)
{
	return delete_keys_size(hidden->set->keys) + hidden->set->key_hashes.capacity;
}

void
hidden_keys_finish(HiddenKeys *hidden)
{
	static const uint8_t applies = true;
	HiddenSet  *set = hidden->set;
	const uint64_t *hashes = (const uint64_t *) set->key_hashes.data;
	size_t		count = set->key_hashes.len / sizeof *hashes;
	int			term_count = 2 * hidden->field_count;
	Predicate **terms = lake_alloc_array(set->arena, (size_t) term_count, sizeof *terms);

	set->probe = key_probe_create(set->arena, set->keys, &applies);
	set->word_count = count / KEYS_PER_WORD + 1;
	set->words = lake_alloc_array(set->arena, set->word_count, sizeof *set->words);
	for (size_t i = 0; i < count; i++)
		set->words[(hashes[i] >> 32) * set->word_count >> 32] |= filter_bits(hashes[i]);
	if (count == 0 || set->lacks_bounds)
		return;
	for (int i = 0; i < term_count; i++)
		terms[i] = predicate_leaf(set->arena, i % 2 == 0 ? PREDICATE_GE : PREDICATE_LE,
								  hidden->fields[i / 2], &set->bounds[i], 1);
	hidden->range = predicate_normalize(set->arena,
										predicate_combine(set->arena, PREDICATE_AND, terms,
														  term_count));
}

/* Copies the listed rows of a vector into the arrays of another. */
static void
gather(const LakeVector *from, const uint32_t *rows, uint32_t count, LakeVector *to)
{
	size_t		width = vector_layout_width(to->layout);

	to->count = count;
	for (uint32_t i = 0; i < count; i++)
	{
		((uint8_t *) to->nulls)[i] = vector_is_null(from, rows[i]);
		if (!to->nulls[i])
			memcpy((uint8_t *) to->values + i * width, vector_value(from, rows[i]), width);
	}
}

uint32_t
hidden_keys_drop(const HiddenKeys *hidden, const LakeVector *parts, uint32_t *selection,
				 uint32_t count)
{
	HiddenSet  *set = hidden->set;
	uint8_t		matches[BATCH_MAX_ROWS];
	uint8_t		is_hidden[BATCH_MAX_ROWS] = {0};
	uint32_t	found = 0;
	uint32_t	left = 0;

	parts = flatten_parts(hidden, parts, selection, count);
	hash_rows(hidden, parts, selection, count);
	for (uint32_t i = 0; i < count; i++)
	{
		uint64_t	bits = filter_bits(set->hashes[i]);

		if ((set->words[(set->hashes[i] >> 32) * set->word_count >> 32] & bits) == bits)
			set->rows[found++] = selection[i];
	}
	if (found == 0)
		return count;
	for (int i = 0; i < hidden->field_count; i++)
		gather(&parts[i], set->rows, found, &set->candidates[i]);
	key_probe_mark(set->probe, set->candidates, found, memset(matches, 0, found));
	for (uint32_t i = 0; i < found; i++)
		is_hidden[set->rows[i]] = matches[i];
	for (uint32_t i = 0; i < count; i++)
	{
		selection[left] = selection[i];
		left += is_hidden[selection[i]] == 0;
	}
	return left;
}
