/*
 * What a commit to a Hudi table consists of, and its encoding.
 */
#ifndef LAKE_HUDI_COMMIT_WRITER_H
#define LAKE_HUDI_COMMIT_WRITER_H

#include "hudi/hudi_table.h"

typedef struct HudiInstant HudiInstant;

/* A base or log file of a commit. */
typedef struct HudiWrittenFile
{
	/* set by hudi_instant_new_base() and hudi_instant_new_log() */
	const char *partition;		/* directory; empty for the table's own */
	const char *file_id;
	const char *name;
	const char *location;
	bool		is_log;
	int64_t		previous;		/* instant of the file slice that it follows,
								 * or HUDI_NO_INSTANT in a new file group */
	int64_t		log_version;
	const char *base_name;		/* of the base file that a log follows, or
								 * NULL */

	/* set by the writer */
	int64_t		size;			/* in bytes */
	int64_t		rows;			/* in the file, not counting deletes */
	int64_t		inserts;
	int64_t		updates;
	int64_t		deletes;
	int			metric_count;
	const ColumnMetrics *metrics;	/* by the field ids of
									 * HudiUpdates.file_schema */
} HudiWrittenFile;

/* The TableUpdates of a Hudi table. */
typedef struct HudiUpdates
{
	HudiInstant *instant;
	const char *operation;		/* such as "UPSERT" */
	const char *schema;			/* in Avro's JSON, without the meta columns */
	const LakeSchema *file_schema;	/* with them; describes the metrics */
	size_t		file_count;
	const HudiWrittenFile *files;
	size_t		replaced_count; /* 0 unless the instant is a replacecommit */
	const HudiReplacement *replaced;
} HudiUpdates;

static inline const HudiUpdates *
hudi_updates(const TableUpdates *updates)
{
	return (const HudiUpdates *) updates;
}

/*
 * Returns the contents of a completed commit, in arena: Avro if the table has completion
 * times, and otherwise JSON.  updates->instant is not used, so this also serves the
 * metadata table.
 */
extern LakeBytes hudi_commit_encode(LakeArena *arena, const HudiConfig *config,
									const HudiUpdates *updates, bool is_replace);

#endif							/* LAKE_HUDI_COMMIT_WRITER_H */
