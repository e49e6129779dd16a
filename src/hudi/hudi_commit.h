/*
 * The metadata of completed Hudi commits and cleans.
 */
#ifndef LAKE_HUDI_COMMIT_H
#define LAKE_HUDI_COMMIT_H

#include "base/bytes.h"
#include "base/cache.h"
#include "io/store.h"

#define HUDI_MAX_COMMIT_BYTES ((size_t) 512 << 20)

/* A file that a commit wrote.  Counts are 0 if they are not recorded. */
typedef struct HudiWrite
{
	const char *path;			/* relative to the table */
	int64_t		previous;		/* instant of the file slice that it follows */
	int64_t		size;			/* of the file afterwards, in bytes */
	int64_t		written_bytes;
	int64_t		log_offset;		/* where those begin in a log file */
	const char *base_name;		/* of the base file that a log follows, or
								 * NULL */
	int64_t		rows;
	int64_t		inserts;
	int64_t		updates;
	int64_t		deletes;
} HudiWrite;

/* A file group that a commit removed from the table. */
typedef struct HudiReplacement
{
	const char *partition;		/* directory, as in the paths of files */
	const char *file_id;
	bool		had_extra_slashes;	/* in the commit's name for the partition */
} HudiReplacement;

typedef struct HudiCommit
{
	const char *operation;		/* such as "UPSERT"; NULL if unknown */
	const char *schema;			/* in Avro's JSON; NULL if it has none */
	bool		has_schema_on_read;
	size_t		write_count;
	const HudiWrite *writes;
	size_t		replacement_count;
	const HudiReplacement *replacements;
} HudiCommit;

/*
 * Reads a commit in JSON or Avro into arena.  Returns NULL for an empty file,
 * which is valid.  cache, which may be NULL, keeps Avro schemas.  Throws CORRUPT or LIMIT.
 */
extern const HudiCommit *hudi_commit_read(LakeArena *arena, LakeArena *scratch, InputFile *file,
										  LakeCache *cache);

/*
 * Reads a completed clean, and appends the paths that it deleted, relative to the table,
 * to a buffer of string pointers.  They are allocated in its arena.  Uses arena for temporary
 * memory.  Throws CORRUPT or LIMIT.  A file that does not begin like an Avro file is ignored.
 */
extern void hudi_clean_read(LakeArena *arena, InputFile *file, LakeBuffer *paths);

/*
 * Like hudi_commit_read() for a commit in the LSM archive, but omits the schema.
 * Returns NULL if it is empty or cannot be decoded without knowing its writer.
 */
extern const HudiCommit *hudi_commit_read_archived(LakeArena *arena, LakeBytes metadata);

/* A record of a log file of the archive, as written before table version 8. */
typedef struct HudiArchiveEntry
{
	int64_t		instant;
	const char *kind;			/* such as "deltacommit"; NULL if pending */
	const HudiCommit *commit;	/* without the schema; NULL if there is none */
} HudiArchiveEntry;

/* Parses the Avro schema of such records into arena.  Throws like avro_schema_parse(). */
extern const struct AvroNode *hudi_archive_entry_schema(LakeArena *arena, LakeBytes text);

/* Decodes such a record into arena.  Throws CORRUPT or LIMIT. */
extern HudiArchiveEntry hudi_archive_entry_decode(LakeArena *arena, const struct AvroNode *schema,
												  LakeBytes record);

#endif							/* LAKE_HUDI_COMMIT_H */
