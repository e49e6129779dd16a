/*
 * Non-cryptographic hashes and checksums required by the file formats.
 */
#ifndef LAKE_HASH_H
#define LAKE_HASH_H

#include "runtime/runtime.h"

/*
 * Returns the 32-bit x86 Murmur3 hash of len bytes.  The bucket transform uses
 * it with seed 0 (Iceberg specification, Appendix B).
 */
extern int32_t hash_murmur3(const void *data, size_t len, uint32_t seed);

/*
 * Returns the XXH64 hash of len bytes.  It is used for Parquet Bloom filters
 * (with seed 0) and for in-memory hash tables.
 */
extern uint64_t hash_xxh64(const void *data, size_t len, uint64_t seed);

/* Returns the 64-bit XXH3 hash of len bytes, which is faster than XXH64 on short keys. */
extern uint64_t hash_xxh3(const void *data, size_t len);

/*
 * Updates a zlib-compatible CRC-32 with len bytes; pass 0 as crc to start.
 * Parquet pages and deletion vectors use this checksum.
 */
extern uint32_t hash_crc32(uint32_t crc, const void *data, size_t len);

#endif							/* LAKE_HASH_H */
