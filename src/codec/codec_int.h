/*
 * Interface between the dispatch table in codec.c and the wrappers around each
 * compression library.
 *
 * The functions named *_decompress, *_append and *_compress follow the
 * contracts of CodecDecompress, CodecAppend and CodecCompress below.  None of
 * them throws while library code is on the stack.
 */
#ifndef LAKE_CODEC_INT_H
#define LAKE_CODEC_INT_H

#include "base/bytes.h"
#include "codec/codec.h"

/*
 * Library states are created on first use and freed with the arena.  They are
 * void pointers so that this header needs no library headers.
 */
struct CodecContext
{
	LakeArena  *arena;			/* owns the context and the states below */
	void	   *deflate;		/* struct libdeflate_decompressor */
	void	   *inflate;		/* z_stream, set up for gzip and zlib */
	void	   *inflate_raw;	/* z_stream, set up for raw deflate */
	void	   *zstd;			/* ZSTD_DCtx */
	size_t		zstd_charged;	/* bytes of it that arena is charged for */
	void	   *lz4_frame;		/* LZ4F_dctx */
	void	   *zstd_out;		/* ZSTD_CCtx */
	void	   *deflate_out;	/* struct libdeflate_compressor */
	int			deflate_level;	/* level that deflate_out was created with */
};

/*
 * Decompress src into dst, writing at most dst_size bytes.  Returns true only
 * if the input is valid and yields exactly dst_size bytes.  dst is never NULL,
 * even if dst_size is 0.
 */
typedef bool (*CodecDecompress) (CodecContext *context,
								 const uint8_t *src, size_t src_size,
								 uint8_t *dst, size_t dst_size);

/*
 * Decompress src and append the result to dst.  Returns false if the input is
 * corrupt.  Throws LIMIT if more than limit bytes would be appended.
 */
typedef bool (*CodecAppend) (CodecContext *context,
							 const uint8_t *src, size_t src_size,
							 LakeBuffer *dst, size_t limit);

/*
 * Compress src and append the result to dst, growing it as needed.  The caller
 * has validated level.  Returns false if the input is too large or the library
 * fails.
 */
typedef bool (*CodecCompress) (CodecContext *context, int level,
							   const uint8_t *src, size_t src_size,
							   LakeBuffer *dst);

/* Inclusive range of a codec's compression levels. */
typedef struct CodecLevels
{
	int			lowest;
	int			highest;
	int			standard;		/* level used for CODEC_DEFAULT_LEVEL */
} CodecLevels;

/* Maximum bytes of streaming output between two interrupt checks. */
#define CODEC_CHUNK_MAX	((size_t) 2 << 20)

/* Beyond this input or output, a library that can stream does so, in order to be interrupted. */
#define CODEC_SINGLE_CALL_MAX ((size_t) 16 << 20)

static inline size_t
codec_chunk(size_t left)
{
	return left < CODEC_CHUNK_MAX ? left : CODEC_CHUNK_MAX;
}

/* Throws LIMIT to report that decompressed data exceeds limit bytes. */
[[noreturn]] extern void codec_throw_limit(size_t limit);

/* Throws NO_MEMORY to report that the library could not allocate memory. */
[[noreturn]] extern void codec_throw_no_state(const char *library);

/*
 * Reserves space in dst for the next chunk of streaming output.  start is the
 * length of dst when decompression began, and limit is the most that may be
 * appended after that point.  Returns the number of bytes the caller may
 * write, from 1 to CODEC_CHUNK_MAX.  Throws LIMIT if the limit has been
 * reached.
 */
extern size_t codec_reserve_output(LakeBuffer *dst, size_t start, size_t limit);

#endif							/* LAKE_CODEC_INT_H */
