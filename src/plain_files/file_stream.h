/*
 * Reading a possibly compressed file from start to end, with bounded memory.
 */
#ifndef LAKE_FILE_STREAM_H
#define LAKE_FILE_STREAM_H

#include "codec/codec.h"
#include "io/store.h"

typedef struct FileStream FileStream;

/* Returns CODEC_GZIP for a name that ends in .gz, CODEC_ZSTD for .zst, and otherwise CODEC_NONE. */
extern LakeCodec file_stream_codec(const char *location);

/*
 * Opens a file until arena is reset.  size is the number of bytes that a listing has shown, or
 * LAKE_SIZE_UNKNOWN.  Throws MISSING if the file is gone, and IO if its size has changed.
 */
extern FileStream *file_stream_open(LakeArena *arena, ObjectStore *store, const char *location,
									int64_t size, LakeCodec codec);

/*
 * Makes a new stream convert its bytes to UTF-8, from an encoding that iconv() knows.  Reading then
 * throws ENCODING for invalid input.
 */
extern void file_stream_convert(FileStream *stream, const char *encoding);

/*
 * Stores the next size decompressed bytes in buffer and returns their number, which is less only
 * at the end.  Throws the errors of codec_stream_run() and of the store.
 */
extern size_t file_stream_read(FileStream *stream, void *buffer, size_t size);

/* Discards up to count lines, which end with LF, CRLF or CR. */
extern void file_stream_skip_lines(FileStream *stream, int count);

/* Returns how many of the stored bytes have been consumed. */
extern int64_t file_stream_position(const FileStream *stream);

#endif							/* LAKE_FILE_STREAM_H */
