/*
 * Reading a CSV or JSON file of a foreign table as batches of rows.
 */
#ifndef LAKE_TEXT_SCAN_H
#define LAKE_TEXT_SCAN_H

#include "nodes/pg_list.h"

#include "data/read/task_reader.h"
#include "plain_files/dataset.h"

typedef enum ColumnSource
{
	SOURCE_CONTENTS,
	SOURCE_DIRECTORY,
	SOURCE_FILE_NAME
} ColumnSource;

typedef struct DeclaredColumn
{
	char	   *name;
	char	   *key;			/* its name in files or directories */
	Oid			type;			/* not a domain */
	int32		typmod;
	bool		is_inferred;	/* does inferred_type_check() apply? */
	bool		is_not_null;
	ColumnSource source;
	int			partition;		/* for SOURCE_DIRECTORY, an index or -1 */
} DeclaredColumn;

typedef struct TextTable
{
	Dataset		dataset;
	bool		is_json;
	bool		has_header;
	List	   *options;		/* for text_file_open() */
	int			column_count;
	DeclaredColumn *columns;	/* for the first fields of the schema */
	struct KeySample *key_sample;	/* NULL until a scan needs it */
} TextTable;

/*
 * Returns the merger through which a task reader reads one of the table's
 * tasks.  It is palloc'd.
 */
extern const TaskMerger *text_scan_merger(const TextTable *table, const ScanTask *task);

#endif							/* LAKE_TEXT_SCAN_H */
