/*
 * A set-associative block cache in a sparse file.
 *
 * The file is an array of sets.  A set has a directory page and SET_SLOTS block
 * slots.  A key's hash selects its set, in which the least recently used slot is
 * replaced.  The layout alone bounds the size, so no process has to keep count.
 *
 * Uploaded blocks may never be read.  Once they fill a quarter of a set, they are
 * replaced first, so that a large load or many commits cannot flush the cache.
 *
 * There are no locks and no fsync calls.  Each directory entry has a checksum
 * of its key and its block, which every read verifies.  Concurrent writers, a
 * crash or a partial write can thus lose blocks, but cannot produce wrong data.
 */
#include <fcntl.h>
#include <openssl/sha.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "base/hash.h"
#include "io/cache/block_cache.h"

#define SET_SLOTS		32
#define MAX_UNREAD		(SET_SLOTS / 4)
#define DIRECTORY_BYTES	4096
#define SET_BYTES		(DIRECTORY_BYTES + SET_SLOTS * CACHE_BLOCK_BYTES)

/* Seeds the checksums; change it whenever the layout changes. */
#define FORMAT_VERSION	2

/* A hit updates an entry's time at most this often, to avoid disk writes. */
#define TOUCH_MS		60000

/* The file does not grow into the last tenth of the disk, up to this much. */
#define MAX_RESERVE_BYTES ((uint64_t) 16 << 30)

typedef struct SlotEntry
{
	BlockKey	key;
	uint64_t	checksum;
	uint64_t	used_ms;		/* Unix time; 0 if the slot was never written */
	uint32_t	len;			/* bytes */
	uint32_t	is_unread;
} SlotEntry;

/* The result of looking up a key. */
typedef struct Lookup
{
	uint64_t	hash;
	uint64_t	set_offset;
	int			slot;			/* -1 if the key is absent */
	SlotEntry	entries[SET_SLOTS];
} Lookup;

BlockKey
block_cache_key(const char *name)
{
	unsigned char digest[SHA256_DIGEST_LENGTH];
	BlockKey	key = {0};

	memcpy(key.file, SHA256((const unsigned char *) name, strlen(name), digest), sizeof key.file);
	return key;
}

void
block_cache_close(BlockCache *cache)
{
	if (!cache->is_open)
		return;
	close(cache->fd);
	lake_fd_release();
	cache->is_open = false;
}

static bool
open_file(BlockCache *cache, const char *path, bool create)
{
	if (!lake_fd_try_acquire())
		return false;
	cache->fd = open(path, O_RDWR | O_CLOEXEC | (create ? O_CREAT : 0), 0640);
	cache->is_open = cache->fd >= 0;
	if (cache->is_open)
		(void) posix_fadvise(cache->fd, 0, 0, POSIX_FADV_RANDOM);
	else
		lake_fd_release();
	return cache->is_open;
}

bool
block_cache_open(BlockCache *cache, const char *path, uint64_t limit)
{
	off_t		size = (off_t) (limit - limit % SET_BYTES);
	struct stat status;

	cache->set_count = limit / SET_BYTES;
	if (cache->is_open && (fstat(cache->fd, &status) != 0 || status.st_nlink == 0))
		block_cache_close(cache);
	if (!cache->is_open && !open_file(cache, path, size > 0))
		return false;
	if (fstat(cache->fd, &status) != 0 ||
		(status.st_size > size && ftruncate(cache->fd, size) != 0) || size == 0)
		block_cache_close(cache);
	return cache->is_open;
}

/* Reads the directory of a key's set.  Returns false if that is impossible. */
static bool
look_up(const BlockCache *cache, const BlockKey *key, Lookup *lookup)
{
	if (!cache->is_open)
		return false;
	memset(lookup, 0, sizeof *lookup);
	lookup->hash = hash_xxh64(key, sizeof *key, FORMAT_VERSION);
	lookup->set_offset = lookup->hash % cache->set_count * SET_BYTES;
	if (pread(cache->fd, lookup->entries, sizeof lookup->entries,
			  (off_t) lookup->set_offset) < 0)
		return false;
	lookup->slot = SET_SLOTS - 1;
	while (lookup->slot >= 0 && memcmp(&lookup->entries[lookup->slot].key, key, sizeof *key) != 0)
		lookup->slot--;
	return true;
}

static uint64_t
block_offset(const Lookup *lookup)
{
	return lookup->set_offset + DIRECTORY_BYTES + (size_t) lookup->slot * CACHE_BLOCK_BYTES;
}

static uint64_t
entry_offset(const Lookup *lookup)
{
	return lookup->set_offset + (size_t) lookup->slot * sizeof(SlotEntry);
}

static bool
write_at(const BlockCache *cache, const void *data, size_t len, uint64_t offset)
{
	return pwrite(cache->fd, data, len, (off_t) offset) == (ssize_t) len;
}

size_t
block_cache_length(BlockCache *cache, const BlockKey *key)
{
	Lookup		lookup;

	return look_up(cache, key, &lookup) && lookup.slot >= 0 ?
		lookup.entries[lookup.slot].len : 0;
}

bool
block_cache_read(BlockCache *cache, const BlockKey *key, void *dst, size_t len)
{
	uint64_t	now = (uint64_t) lake_now_ms();
	SlotEntry  *entry;
	Lookup		lookup;

	if (!look_up(cache, key, &lookup) || lookup.slot < 0)
		return false;
	entry = &lookup.entries[lookup.slot];
	if (pread(cache->fd, dst, len, (off_t) block_offset(&lookup)) != (ssize_t) len ||
		hash_xxh64(dst, len, lookup.hash) != entry->checksum)
	{
		/* The slot may now hold another user's data. */
		memset(dst, 0, len);
		return false;
	}
	if (entry->is_unread || now - entry->used_ms > TOUCH_MS)
	{
		entry->used_ms = now;
		entry->is_unread = false;
		(void) write_at(cache, entry, sizeof *entry, entry_offset(&lookup));
	}
	return true;
}

/* The disk may also hold the host's own data, which matters more. */
static bool
has_free_space(const BlockCache *cache)
{
	struct statvfs disk;

	return fstatvfs(cache->fd, &disk) == 0 &&
		(disk.f_bavail > disk.f_blocks / 10 ||
		 (uint64_t) disk.f_bavail * disk.f_frsize > MAX_RESERVE_BYTES);
}

/* A damaged time in the future wraps around, and so counts as very old. */
static int
choose_victim(const Lookup *lookup, uint64_t now)
{
	const SlotEntry *entries = lookup->entries;
	int			oldest = 0;
	int			oldest_unread = 0;
	int			unread = 0;

	for (int i = 0; i < SET_SLOTS; i++)
	{
		uint64_t	age = now - entries[i].used_ms;

		if (entries[i].used_ms == 0)
			return i;
		if (age > now - entries[oldest].used_ms)
			oldest = i;
		if (entries[i].is_unread && (unread++ == 0 || age > now - entries[oldest_unread].used_ms))
			oldest_unread = i;
	}
	return unread >= MAX_UNREAD ? oldest_unread : oldest;
}

uint64_t
block_cache_unread_limit(const BlockCache *cache)
{
	return cache->set_count * MAX_UNREAD * CACHE_BLOCK_BYTES;
}

void
block_cache_write(BlockCache *cache, const BlockKey *key, const void *data, size_t len,
				  bool is_unread)
{
	SlotEntry	entry = {.key = *key, .len = (uint32_t) len, .is_unread = is_unread};
	Lookup		lookup;

	if (!look_up(cache, key, &lookup) || !has_free_space(cache))
		return;
	entry.used_ms = (uint64_t) lake_now_ms();
	entry.checksum = hash_xxh64(data, len, lookup.hash);
	if (lookup.slot < 0)
		lookup.slot = choose_victim(&lookup, entry.used_ms);
	if (write_at(cache, data, len, block_offset(&lookup)))
		(void) write_at(cache, &entry, sizeof entry, entry_offset(&lookup));
}
