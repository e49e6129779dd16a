/*
 * Serialization of the Parquet footer: the metadata of the file, its row
 * groups and their column chunks. The numeric field IDs come from
 * parquet.thrift; see also "File format" in the Parquet format's README.md.
 */
#ifndef LAKE_FOOTER_WRITER_H
#define LAKE_FOOTER_WRITER_H

#include "base/bytes.h"
#include "parquet/format/parquet.h"
#include "parquet/write/file_layout.h"
#include "parquet/write/writer_options.h"
#include "parquet/write/writer_state.h"

typedef struct FooterParts
{
	const ParquetField *const *fields;
	int			field_count;
	int			leaf_count;
	const LeafWriter *leaves;
	int64_t		rows;
	const GroupRecord *groups;
	int			group_count;
	int64_t		column_index;	/* file offset of the first column index */
	int64_t		offset_index;
	const ParquetWriterOptions *options;
} FooterParts;

/*
 * Appends FileMetaData (parquet.thrift), without the length and magic number
 * that follow it in the file.
 */
extern void footer_write(const FooterParts *parts, LakeBuffer *out);

#endif							/* LAKE_FOOTER_WRITER_H */
