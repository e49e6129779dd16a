/*
 * Decides which version of each record of a Hudi file slice is current.
 *
 * As in Hudi, the log records of a key are reduced to one, which is then compared
 * with the base row.  A hash table holds that record for each key.  If the table
 * outgrows its memory, all records go through a stable external sort instead, which
 * brings the versions of each key together in their original order.
 *
 * When a partial update wins a comparison, it takes the columns that it lacks from
 * the loser.  Like Hudi, this does not keep an ordering value for each column.
 */
#include "base/bytes.h"
#include "base/key_set.h"
#include "base/roaring/bitmap_build.h"
#include "data/sort/record_sorter.h"
#include "hudi/hudi_resolver.h"

#define KEYS_PER_CHECK 1024

/* Winners get ranks below this, and losers above. */
#define MIDDLE_RANK (UINT64_C(1) << 63)

/* A version of a record, without its key. */
typedef struct Version
{
	int64_t		row;
	uint64_t	record;			/* HudiFragment.record, or 0 unless partial */
	int32_t		part;
	uint32_t	ordering_offset;	/* in HudiResolver.orderings */
	uint32_t	ordering_len;
	uint8_t		kind;			/* a HudiRecordKind */
	bool		is_base;
	bool		has_met_base;
	bool		is_fragment;	/* has it been reported? */
} Version;

struct HudiResolver
{
	LakeArena  *arena;
	size_t		memory;
	LakeBitmap *const *obsolete;
	HudiFragmentVisitor visit;
	void	   *arg;
	uint64_t	partial_rows;
	uint64_t	fragments;

	LakeArena  *hash_arena;		/* owns the next three */
	KeySet	   *keys;
	LakeBuffer	versions;		/* a Version for each key */
	LakeBuffer	orderings;

	RecordSorter *sorter;		/* replaces the hash table, or NULL */
	LakeBuffer	payload;		/* a Version, then its ordering value */
};

HudiResolver *
hudi_resolver_create(LakeArena *arena, size_t memory, LakeBitmap *const *obsolete,
					 HudiFragmentVisitor visit,
					 void *arg)
{
	HudiResolver *resolver = lake_alloc(arena, sizeof *resolver);

	resolver->arena = arena;
	resolver->memory = memory < KEY_SET_MAX_BYTES / 2 ? memory : KEY_SET_MAX_BYTES / 2;
	resolver->obsolete = obsolete;
	resolver->visit = visit;
	resolver->arg = arg;
	resolver->hash_arena = lake_arena_create(arena, "Hudi record keys");
	lake_arena_exempt(resolver->hash_arena, resolver->memory);
	resolver->keys = key_set_create(resolver->hash_arena);
	buffer_init(&resolver->versions, resolver->hash_arena);
	buffer_init(&resolver->orderings, resolver->hash_arena);
	buffer_init(&resolver->payload, arena);
	return resolver;
}

/* ---- the merge rule ---- */

static void
discard(HudiResolver *resolver, const Version *version)
{
	if (version->row >= 0)
		bitmap_add(resolver->obsolete[version->part], (uint64_t) version->row);
}

/* Reports a fragment that precedes or follows all earlier ones of its record. */
static void
add_fragment(HudiResolver *resolver, const Version *version, uint64_t record, bool is_winner)
{
	uint64_t	distance = ++resolver->fragments;
	HudiFragment fragment = {record, is_winner ? MIDDLE_RANK - distance : MIDDLE_RANK + distance,
	version->row, version->part};

	resolver->visit(resolver->arg, &fragment);
}

/* Discards a row, whose columns remain in use if the winner is partial. */
static void
lose(HudiResolver *resolver, const Version *loser, const Version *winner)
{
	discard(resolver, loser);
	if (winner->record != 0 && loser->kind == HUDI_RECORD_ROW && !loser->is_fragment)
		add_fragment(resolver, loser, winner->record, false);
}

static LakeBytes
ordering_of(const HudiResolver *resolver, const Version *version)
{
	return (LakeBytes) {version->ordering_len == 0 ?
						NULL : resolver->orderings.data + version->ordering_offset,
						version->ordering_len};
}

/* Stores a version in *current, reusing the space of its ordering value if possible. */
static void
keep(HudiResolver *resolver, Version *current, Version version, LakeBytes ordering)
{
	if (version.record != 0 && !version.is_fragment)
		add_fragment(resolver, &version, version.record, true);
	version.is_fragment = version.record != 0;
	version.ordering_offset = current->ordering_offset;
	if (ordering.len > current->ordering_len)
	{
		version.ordering_offset = (uint32_t) resolver->orderings.len;
		buffer_append(&resolver->orderings, ordering.data, ordering.len);
	}
	else if (ordering.len > 0)
		memcpy(resolver->orderings.data + version.ordering_offset, ordering.data, ordering.len);
	*current = version;
}

/* Merges the next version of a key, from a log or from the base file, into *current. */
static void
merge(HudiResolver *resolver, Version *current, const Version *next, LakeBytes ordering)
{
	int			order = value_compare_bytes(ordering, ordering_of(resolver, current));
	bool		is_unordered = current->kind == HUDI_RECORD_UNORDERED_DELETE;

	if (next->is_base)
	{
		/*
		 * If the base file has duplicates, the first decides the fate of the
		 * log row.
		 */
		if (is_unordered || order <= 0)
			lose(resolver, next, current);
		else if (!current->has_met_base)
			discard(resolver, current);
		current->has_met_base = true;
	}
	else if (is_unordered ? next->kind == HUDI_RECORD_ROW :
			 next->kind == HUDI_RECORD_UNORDERED_DELETE || order >= 0)
	{
		Version		winner = *next;

		if (winner.record != 0 && current->record != 0)
			winner.record = current->record;
		lose(resolver, current, &winner);
		keep(resolver, current, winner, ordering);
	}
	else
		lose(resolver, next, current);
}

/* ---- sorting ---- */

static void
add_to_sorter(HudiResolver *resolver, LakeBytes key, const Version *version, LakeBytes ordering)
{
	resolver->payload.len = 0;
	buffer_append(&resolver->payload, version, sizeof *version);
	if (ordering.len > 0)
		buffer_append(&resolver->payload, ordering.data, ordering.len);
	record_sorter_add(resolver->sorter, key,
					  (LakeBytes) {resolver->payload.data, resolver->payload.len});
}

static void
spill(HudiResolver *resolver)
{
	const Version *versions = (const Version *) (void *) resolver->versions.data;

	resolver->sorter = record_sorter_create(resolver->arena, resolver->memory / 2);
	for (uint32_t i = 0; i < key_set_count(resolver->keys); i++)
	{
		if (i % KEYS_PER_CHECK == 0)
			lake_check_interrupts();
		add_to_sorter(resolver, key_set_get(resolver->keys, i), &versions[i],
					  ordering_of(resolver, &versions[i]));
	}
	lake_arena_reset(resolver->hash_arena);
	buffer_init(&resolver->orderings, resolver->hash_arena);
}

void
hudi_resolver_finish(HudiResolver *resolver)
{
	Version		current = {.is_base = true};
	LakeBuffer	current_key;
	LakeBytes	key;
	LakeBytes	payload;

	buffer_init(&current_key, resolver->arena);
	for (uint64_t i = 0; resolver->sorter != NULL &&
		 record_sorter_next(resolver->sorter, &key, &payload); i++)
	{
		LakeBytes	ordering = {payload.data + sizeof(Version), payload.len - sizeof(Version)};
		Version		next;

		if (i % KEYS_PER_CHECK == 0)
			lake_check_interrupts();
		memcpy(&next, payload.data, sizeof next);
		if (!current.is_base &&
			value_compare_bytes(key, (LakeBytes) {current_key.data, current_key.len}) == 0)
			merge(resolver, &current, &next, ordering);
		else if (!next.is_base)
		{
			current_key.len = resolver->orderings.len = current.ordering_len = 0;
			buffer_append(&current_key, key.data, key.len);
			keep(resolver, &current, next, ordering);
		}
	}
}

/* ---- adding records ---- */

static Version
version_of(int part, const HudiRecord *record, bool is_base)
{
	return (Version)
	{
		.row = record->row, .part = part, .ordering_len = (uint32_t) record->ordering.len,
			.kind = (uint8_t) record->kind, .is_base = is_base
	};
}

static Version *
version_at(HudiResolver *resolver, uint32_t number)
{
	return (Version *) (void *) resolver->versions.data + number;
}

void
hudi_resolver_add_log(HudiResolver *resolver, int part, const HudiRecord *record)
{
	Version		version = version_of(part, record, false);
	Version		added = {0};
	uint32_t	number;

	/* A row that is marked as deleted is never returned. */
	if (record->kind != HUDI_RECORD_ROW)
		discard(resolver, &version);
	else if (record->is_partial)
		version.record = ++resolver->partial_rows;
	if (resolver->sorter != NULL)
	{
		add_to_sorter(resolver, record->key, &version, record->ordering);
		return;
	}
	number = key_set_add(resolver->keys, record->key);
	if (number < resolver->versions.len / sizeof version)
		merge(resolver, version_at(resolver, number), &version, record->ordering);
	else
	{
		keep(resolver, &added, version, record->ordering);
		buffer_append(&resolver->versions, &added, sizeof added);
	}
	if (key_set_size(resolver->keys) + resolver->versions.capacity + resolver->orderings.capacity >
		resolver->memory)
		spill(resolver);
}

void
hudi_resolver_add_base(HudiResolver *resolver, int part, const HudiRecord *record)
{
	Version		version = version_of(part, record, true);
	uint32_t	number;

	if (resolver->sorter != NULL)
		add_to_sorter(resolver, record->key, &version, record->ordering);
	else if ((number = key_set_find(resolver->keys, record->key)) != KEY_SET_NONE)
		merge(resolver, version_at(resolver, number), &version, record->ordering);
}
