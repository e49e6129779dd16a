/*
 * Assembly of Parquet data pages (version 1) and dictionary pages. A leaf's
 * buffered levels and values are encoded, compressed and prefixed with a
 * header. Statistics and the Bloom filter are updated along the way.
 */
#ifndef LAKE_PAGE_WRITER_H
#define LAKE_PAGE_WRITER_H

#include "parquet/write/writer_state.h"

/* Returns the size in bytes of the current page's codes if bit-packed. */
extern size_t page_code_bytes(const LeafWriter *leaf);

/* Returns the bits needed for one entry's repetition and definition levels. */
extern size_t page_level_width(const LeafWriter *leaf);

/* Estimates the uncompressed size of the current page, in bytes. */
extern size_t page_size(const LeafWriter *leaf);

/*
 * Encodes and compress the current page, which must not be empty, appends it to
 * leaf->blocks and starts a new one. Throws LIMIT if the page is too large, and
 * OUT_OF_RANGE if a decimal exceeds its precision.
 */
extern void page_finish(LeafWriter *leaf);

/*
 * Would the plain page that has just been finished, which has this many rows, take little more
 * space and time as several short ones?
 */
extern bool page_may_be_divided(LeafWriter *leaf, uint32_t rows);

/*
 * Prepends the dictionary page to leaf->blocks, after the last data page has
 * been finished. Throws LIMIT if the page is too large.
 */
extern void page_add_dictionary(LeafWriter *leaf);

#endif							/* LAKE_PAGE_WRITER_H */
