/*
 * Reading files, and caching what was parsed from them.
 *
 * Functions that take a location also find the transaction's uncommitted files,
 * and throw the errors of lake_store_resolve() and of the backend.  "what"
 * describes the file in messages, for example "data file".
 *
 * A cached copy does not show that a file still exists.  Where that matters, use
 * lake_file_find(), lake_file_open(), lake_files_find_missing() or the file's status.  They
 * always ask the storage, except that lake_file_open() trusts object_versions_declare(),
 * and then reads a data file.  The other functions that use a cache without taking a FileKind
 * are only for metadata.
 */
#ifndef LAKE_FILE_H
#define LAKE_FILE_H

#include "io/store.h"

/* Opens a file until arena is reset.  Returns NULL if it does not exist. */
extern InputFile *lake_file_find(ObjectStore *store, LakeArena *arena,
								 const char *location);

/* Opens a file until arena is reset.  Throws MISSING if it does not exist. */
extern InputFile *lake_file_open(ObjectStore *store, LakeArena *arena,
								 const char *location, const char *what);

/*
 * Like lake_file_open(), for a reader that starts at the beginning, and that decompresses the file
 * if it has is_gzip_encoded.
 */
extern InputFile *lake_file_open_stream(ObjectStore *store, LakeArena *arena, const char *location);

/*
 * Opens a file of a table through the disk cache.  size is in bytes, as recorded in
 * metadata; 0 or less means unknown.  A missing file may be noticed only by a read, or never.
 */
extern InputFile *lake_file_open_sized(ObjectStore *store, LakeArena *arena,
									   const char *location, int64_t size,
									   FileKind kind, const char *what);

/*
 * Combines lake_file_cache_key() with a handle that opens the file only when it is read, for
 * callers that may find all they need in the cache.  Returns NULL, and sets no key, if the backend
 * cannot defer that.
 */
extern InputFile *lake_file_open_deferred(ObjectStore *store, LakeArena *arena,
										  const char *location, FileKind kind, const char *what,
										  LakeFileStatus *key);

/* Like lake_file_open_sized() without a size, but returns NULL instead of throwing MISSING. */
extern InputFile *lake_file_find_cached(ObjectStore *store, LakeArena *arena, const char *location);

/*
 * For a file whose name can be reused, the first read reveals the ETag.  Returns a handle in arena
 * that reads more of that version through the disk cache, or else file itself, which is borrowed.
 */
extern InputFile *lake_file_cache_rest(LakeArena *arena, InputFile *file);

/* Can lake_file_open_sized() read all of a file of unknown size from the disk cache? */
extern bool lake_file_is_cached(ObjectStore *store, LakeArena *arena, const char *location);

/*
 * Starts the request that lake_file_find() would make for a remote file.  Until
 * arena is reset, opening the file uses its response.
 */
extern void lake_file_find_ahead(ObjectStore *store, LakeArena *arena, const char *location);

/*
 * Like lake_file_open_sized(), but for prefetch_start().  Returns NULL if the
 * file cannot be read in the background, or opening it would need a request.
 */
extern InputFile *lake_file_open_ahead(ObjectStore *store, LakeArena *arena,
									   const char *location, int64_t size, FileKind kind);

/* Gets a file's status, in arena.  Returns false if it does not exist. */
extern bool lake_file_find_status(ObjectStore *store, LakeArena *arena,
								  const char *location, LakeFileStatus *status);

/* Gets a file's status, in arena.  Throws MISSING if it does not exist. */
extern void lake_file_stat(ObjectStore *store, LakeArena *arena,
						   const char *location, const char *what,
						   LakeFileStatus *status);

/* Reads len bytes into dst.  Throws CORRUPT if the file is too short. */
extern void lake_file_read(InputFile *file, uint64_t offset, size_t len,
						   void *dst);

/* Reads a whole file into arena.  Throws LIMIT if it exceeds limit bytes. */
extern LakeBytes lake_file_read_all(InputFile *file, LakeArena *arena,
									size_t limit);

typedef struct ReadBatch ReadBatch;

/*
 * Starts reading ranges of any files, in any stores.  The array is copied, but
 * the files and buffers must stay valid until arena is reset, which cancels
 * unfinished reads.  Throws CORRUPT for a range outside of its file.
 */
extern ReadBatch *lake_read_start(LakeArena *arena, const ReadRange *ranges,
								  int count);

/*
 * Waits until one range is filled, or throws its error.  Ranges can be awaited
 * in any order, repeatedly, or not at all.
 */
extern void lake_read_wait(ReadBatch *batch, int index);

/*
 * Does a batch read this file in the background?  If not, each range is read
 * when it is awaited, and starting early gains nothing.
 */
extern bool lake_file_can_prefetch(const InputFile *file);

/*
 * Checks access to a file, and sets key->path (in arena) and key->version to its
 * cache key.  This makes a request only if cache hits need a stat; otherwise
 * key->identity is 0.
 */
extern void lake_file_cache_key(ObjectStore *store, LakeArena *arena,
								const char *location, FileKind kind, const char *what,
								LakeFileStatus *key);

/*
 * Returns a value that is cached for an immutable file, pinned for holder, or
 * NULL.  Unlike lake_file_cache_lookup(), this makes no request and counts no hit.
 */
extern void *lake_file_cache_peek(ObjectStore *store, LakeArena *holder,
								  const char *location, FileKind kind, const char *what);

/*
 * Calls cache_access_check() for a file.  If that finds it absent, throws MISSING
 * unless what is NULL.  Only values that are cached under a key without a version
 * need this, and lake_file_cache_lookup() does it by itself.  arena is for temporary
 * memory.
 */
extern void lake_file_check_access(ObjectStore *store, LakeArena *arena,
								   const char *location, FileKind kind, const char *what);

/*
 * Returns the first of count locations whose file does not exist, or NULL.  The
 * requests overlap.  arena is for temporary memory.
 */
extern const char *lake_files_find_missing(ObjectStore *store, LakeArena *arena,
										   const char *const *locations, size_t count);

/*
 * Returns the value of kind "what" that was parsed from a file, pinned for
 * holder, or NULL.  After a miss, parse the file and pass the same key to
 * lake_file_cache_insert(); if the file was replaced in between, that entry
 * will never match.
 */
extern void *lake_file_cache_lookup(ObjectStore *store, LakeArena *holder,
									const char *location, const char *what,
									LakeFileStatus *key);

/*
 * Transfers entry, the arena of a complete value, to the store's cache and pin
 * it for holder.  If the store has no cache, holder becomes its owner.
 */
extern void lake_file_cache_insert(ObjectStore *store, LakeArena *holder,
								   const char *what, const LakeFileStatus *key,
								   LakeArena *entry, void *value);

/*
 * Caches the parsed form of a file that this transaction has written and synced,
 * and will not write again.  This takes over entry.  value is valid until
 * holder is reset.
 */
extern void lake_file_cache_written(ObjectStore *store, LakeArena *holder,
									const char *location, const char *what,
									LakeArena *entry, void *value);

#endif							/* LAKE_FILE_H */
