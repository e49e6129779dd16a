/*
 * Deciding which COPY commands lakefdw runs, and on which file, in which format.
 *
 * Locations are in UTF-8.  Results are allocated in the current memory context.
 */
#ifndef LAKE_COPY_TARGET_H
#define LAKE_COPY_TARGET_H

#include "nodes/parsenodes.h"

#include "codec/codec.h"
#include "io/store.h"
#include "pg/config/option.h"

/* PostgreSQL itself implements the first three. */
typedef enum CopyFileFormat
{
	COPY_FILE_TEXT,
	COPY_FILE_CSV,
	COPY_FILE_BINARY,
	COPY_FILE_JSON,
	COPY_FILE_PARQUET,
	COPY_FILE_UNKNOWN
} CopyFileFormat;

/* What the extensions of a file name or pattern imply */
typedef struct CopyFileType
{
	CopyFileFormat format;
	LakeCodec	codec;			/* CODEC_NONE, CODEC_GZIP or CODEC_ZSTD */
	bool		has_tabs;		/* is it CSV that is delimited by tabs? */
} CopyFileType;

typedef struct CopyTarget
{
	CopyFileFormat format;		/* never COPY_FILE_UNKNOWN */
	LakeCodec	codec;			/* for Parquet, that of the pages to write */
	bool		has_compression;	/* was codec given as an option? */
	const char *location;		/* NULL for STDIN and STDOUT */
	LakeServerOptions server;	/* this and store are set only with location */
	ObjectStore *store;
	List	   *partition_by;	/* of an export: column names, as Strings */
	int64		file_size;		/* of an export: bytes, or 0 for no limit */

	/*
	 * The other options, not yet validated.  For PostgreSQL's formats, they
	 * include "format", and the delimiter that the file's name implies.
	 */
	List	   *options;
} CopyTarget;

/* Is it an export into a directory? */
static inline bool
copy_target_is_split(const CopyTarget *target)
{
	return target->partition_by != NIL || target->file_size > 0;
}

/*
 * Returns NULL for a statement that is left to PostgreSQL.  Otherwise checks the privileges on the
 * location as copy_target_server() does, but none on tables.  Raises 22023 for an unknown format
 * or codec.  The result borrows from statement.
 */
extern CopyTarget *copy_target_parse(const CopyStmt *statement);

extern CopyFileType copy_target_file_type(const char *location);

/* Returns a format's name as a static string, such as "csv". */
extern const char *copy_target_format_name(CopyFileFormat format);

/* Does a server allow a location, and has the current user the privileges of its owner? */
extern bool copy_target_is_allowed(Oid server_oid, const char *location);

/*
 * Sets *server to the server with this name or, if name is NULL, to the default or trusted one
 * that allows a location or pattern.  Returns a store for reading.  Raises 42501 unless the current
 * user could map the location, and 22023 if it is relative or if several servers qualify.
 */
extern ObjectStore *copy_target_server(const char *location, const char *name,
									   LakeServerOptions *server);

#endif							/* LAKE_COPY_TARGET_H */
