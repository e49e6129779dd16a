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

/* Tells the user that lines of only delimiters were skipped, at most once in a statement. */
extern void text_scan_report_unused_rows(void);

/* Makes a parallel worker leave that report to its leader, and tells whether there is one. */
extern void text_scan_defer_report(void);
extern bool text_scan_has_report(void);

#endif							/* LAKE_TEXT_SCAN_H */
