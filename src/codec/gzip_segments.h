/*
 * Gzip files that can be rewritten without compressing unchanged text again.
 */
#ifndef LAKE_GZIP_SEGMENTS_H
#define LAKE_GZIP_SEGMENTS_H

#include "base/bytes.h"

/* Bytes of text in a segment.  Anything shorter fits in one stored block. */
#define GZIP_SEGMENT_SIZE ((size_t) 60 << 10)

/* Consecutive bytes of the text to compress. */
typedef struct GzipPart
{
	LakeBytes	text;
	LakeBytes	origin;			/* what text was copied from; either can be a
								 * prefix of the other */
} GzipPart;

/* Records where a file's segments are, and the address of the text of each. */
typedef struct GzipSegments GzipSegments;

/*
 * Sets *file to one gzip member (RFC 1952) with the concatenation of count parts,
 * and returns its segments.  Both are in arena, and the segments are valid as long
 * as the text of the parts.
 *
 * Segments of base, which can be NULL, are reused where a part's origin is their
 * text.  The end of a part that does not fill a segment is left uncompressed.
 */
extern const GzipSegments *gzip_segments_compress(LakeArena *arena, const GzipPart *parts,
												  size_t count, const GzipSegments *base,
												  LakeBytes *file);

/*
 * Decompresses a file that gzip_segments_compress() wrote, and returns its
 * segments, which point into file.  They and *text are in arena.  Returns NULL for
 * any other file, including one that is damaged or has more than limit bytes of text.
 * The text of segments that are also in base, which can be NULL, is copied from there.
 */
extern const GzipSegments *gzip_segments_decompress(LakeArena *arena, LakeBytes file,
													size_t limit, const GzipSegments *base,
													LakeBytes *text);

#endif							/* LAKE_GZIP_SEGMENTS_H */
