/*
 * The blocks of Hudi log files.
 */
#ifndef LAKE_HUDI_LOG_H
#define LAKE_HUDI_LOG_H

#include "base/cache.h"
#include "data/column/column_map.h"

/* The limit on a block's header, an Avro record and a block of deletes */
#define HUDI_MAX_LOG_ITEM_BYTES ((size_t) 512 << 20)

/* The values are those in the file. */
typedef enum HudiBlockType
{
	HUDI_BLOCK_COMMAND,			/* a rollback */
	HUDI_BLOCK_DELETE,
	HUDI_BLOCK_DAMAGED,			/* incomplete, or invalid in some other way */
	HUDI_BLOCK_AVRO,
	HUDI_BLOCK_HFILE,
	HUDI_BLOCK_PARQUET,
	HUDI_BLOCK_CDC,
	HUDI_BLOCK_UNKNOWN			/* stands for all higher values */
} HudiBlockType;

typedef struct HudiBlock
{
	HudiBlockType type;
	int64_t		instant;		/* HUDI_NO_INSTANT if absent or invalid */
	int64_t		target;			/* the instant that a command rolls back */
	int64_t		base;			/* instant of the base file that it changes,
								 * or HUDI_NO_INSTANT if not recorded */
	bool		is_compacted;	/* does it only repeat earlier blocks? */
	bool		is_partial;		/* do its records lack unchanged columns? */
	LakeBytes	schema;			/* in Avro's JSON */
	uint64_t	offset;			/* byte range of the content */
	uint64_t	size;
} HudiBlock;

/*
 * Reads the header of the block at *position into arena, and advances *position to
 * the next block.  Returns false at the end of the file.  Damage is not an error,
 * since failed writers leave it behind.  Throws UNSUPPORTED for a new log format.
 */
extern bool hudi_log_next(LakeArena *arena, InputFile *file, uint64_t *position, HudiBlock *block);

/*
 * Opens an Avro or Parquet block like a data file; see file_schema_open().  file is
 * borrowed, and cache, which may be NULL, keeps Avro schemas.  Sets *rows, unless it is NULL,
 * to the number of records.
 */
extern FileSchema *hudi_log_open_block(LakeArena *arena, InputFile *file, const HudiBlock *block,
									   const NameMapping *mapping, LakeCache *cache, int64_t *rows);

/* Receives an encoded Avro record, which is valid only during the call. */
typedef void (*HudiAvroVisitor) (void *arg, LakeBytes record);

/* Visits the records of an Avro block, using arena for buffers.  Throws CORRUPT or UNSUPPORTED. */
extern void hudi_log_read_records(LakeArena *arena, InputFile *file, const HudiBlock *block,
								  HudiAvroVisitor visit,
								  void *arg);

#endif							/* LAKE_HUDI_LOG_H */
