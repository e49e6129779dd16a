/*
 * The summary entry that links the snapshots of one transaction.
 *
 * All of them get the same text, "count:digest:filter".
 *
 * The filter is a Bloom filter of the tables, which tells a reader where to look.  A list would
 * disclose them, and would make a commit to many partitions quadratic in size.
 *
 * The digest covers every table UUID and snapshot id.  It proves that a reader has found the whole
 * transaction, and that no other writer has copied the entry to an unrelated snapshot.
 */
#include <stdlib.h>
#include <string.h>

#include <openssl/sha.h>

#include "base/bytes.h"
#include "base/hash.h"
#include "base/sort.h"
#include "data/conflict/transaction_record.h"

#define MAX_COUNT_DIGITS	9
#define DIGEST_BYTES		16

/* Up to 128 keys, about one in 400 other tables passes the filter. */
#define FILTER_HASHES		4
#define DIGITS_PER_KEY		4
#define SPARE_DIGITS		24
#define MAX_FILTER_DIGITS	512

static const char hex_digits[] = "0123456789abcdef";

void
transaction_members_init(TransactionMembers *members, LakeArena *arena)
{
	*members = (TransactionMembers) {.arena = arena};
	lake_array_init(&members->snapshots, arena);
	lake_array_init(&members->keys, arena);
}

void
transaction_members_add(TransactionMembers *members, const LakeTable *table, const char *alias,
						const int64_t *ids, size_t count)
{
	const char *uuid = table->uuid == NULL ? "" : table->uuid;

	members->table_count++;
	lake_array_append(&members->keys, uuid);
	if (alias != NULL)
		lake_array_append(&members->keys, alias);
	for (size_t i = 0; i < count; i++)
	{
		const char *text = lake_printf(members->arena, "%s %lld", uuid, (long long) ids[i]);

		lake_array_append(&members->snapshots, text);
	}
}

static int
compare_snapshots(const void *a, const void *b)
{
	return strcmp(*(const char *const *) a, *(const char *const *) b);
}

/* Returns the part of the record that precedes the filter. */
static const char *
encode_identity(TransactionMembers *members)
{
	const char **snapshots = members->snapshots.items;
	uint8_t		digest[SHA256_DIGEST_LENGTH];
	LakeBuffer	input;
	LakeBuffer	text;

	lake_sort(snapshots, members->snapshots.count, sizeof *snapshots, compare_snapshots);
	buffer_init(&input, members->arena);
	for (size_t i = 0; i < members->snapshots.count; i++)
		buffer_append(&input, snapshots[i], strlen(snapshots[i]) + 1);
	if (SHA256(input.data, input.len, digest) == NULL)
		lake_throw(LAKE_ERROR_INTERNAL, "could not compute a SHA-256 digest");
	buffer_init(&text, members->arena);
	buffer_printf(&text, "%d:", members->table_count);
	for (int i = 0; i < DIGEST_BYTES; i++)
		buffer_printf(&text, "%02x", digest[i]);
	buffer_append_text(&text, ":");
	return buffer_cstring(&text);
}

static size_t
filter_bit(const char *key, uint64_t seed, size_t digits)
{
	return (size_t) (hash_xxh64(key, strlen(key), seed) % (digits * 4));
}

const char *
transaction_record_encode(TransactionMembers *members)
{
	size_t		digits = SPARE_DIGITS + DIGITS_PER_KEY * members->keys.count;
	uint8_t		filter[MAX_FILTER_DIGITS + 1] = {0};

	if (members->snapshots.count < 2)
		return NULL;
	if (digits > MAX_FILTER_DIGITS)
		digits = MAX_FILTER_DIGITS;
	for (size_t i = 0; i < members->keys.count; i++)
	{
		for (uint64_t seed = 0; seed < FILTER_HASHES; seed++)
		{
			size_t		bit = filter_bit(members->keys.items[i], seed, digits);

			filter[bit / 4] |= (uint8_t) (1 << bit % 4);
		}
	}
	for (size_t i = 0; i < digits; i++)
		filter[i] = (uint8_t) hex_digits[filter[i]];
	return lake_printf(members->arena, "%s%s", encode_identity(members), (const char *) filter);
}

int
transaction_record_table_count(const char *record)
{
	static const size_t limits[] = {MAX_COUNT_DIGITS, 2 * DIGEST_BYTES, MAX_FILTER_DIGITS};
	const char *part = record;

	if (record == NULL)
		return 0;
	for (int i = 0; i < 3; i++)
	{
		size_t		len = strspn(part, hex_digits);

		if (len == 0 || len > limits[i] || part[len] != (i < 2 ? ':' : '\0'))
			return 0;
		part += len + 1;
	}
	return (int) strtol(record, NULL, 10);
}

bool
transaction_record_may_have(const char *record, const char *key)
{
	const char *filter = strrchr(record, ':') + 1;

	if (key == NULL)
		return false;
	for (uint64_t seed = 0; seed < FILTER_HASHES; seed++)
	{
		size_t		bit = filter_bit(key, seed, strlen(filter));

		if (((strchr(hex_digits, filter[bit / 4]) - hex_digits) & (1 << bit % 4)) == 0)
			return false;
	}
	return true;
}

bool
transaction_record_matches(const char *record, TransactionMembers *members)
{
	const char *identity = encode_identity(members);

	return strncmp(record, identity, strlen(identity)) == 0;
}
