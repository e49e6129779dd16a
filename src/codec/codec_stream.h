/*
 * Compression and decompression of a whole file in pieces, with bounded memory.
 *
 * The codec is CODEC_GZIP (RFC 1952), CODEC_ZSTD (RFC 8878), or CODEC_NONE, which copies.
 */
#ifndef LAKE_CODEC_STREAM_H
#define LAKE_CODEC_STREAM_H

#include "codec/codec.h"

typedef struct CodecStream CodecStream;

/* Each creates a stream.  arena owns it, and is charged for a decoder's window. */
extern CodecStream *codec_stream_decoder(LakeArena *arena, LakeCodec codec);
extern CodecStream *codec_stream_encoder(LakeArena *arena, LakeCodec codec);

/*
 * Converts some of *input, advances it, and returns the number of bytes stored in output, whose
 * size must not be 0.  is_last says that no input follows.  A result of 0 means that *input is
 * used up: the stream needs more or, with is_last, is complete.
 *
 * A decoder accepts any number of concatenated members.  It throws CORRUPT for malformed or
 * truncated input, and LIMIT for a zstd window above 128 MiB.
 */
extern size_t codec_stream_run(CodecStream *stream, LakeBytes *input, bool is_last,
							   void *output, size_t size);

#endif							/* LAKE_CODEC_STREAM_H */
