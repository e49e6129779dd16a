/*
 * COPY TO with a URL, or with a format or codec that PostgreSQL lacks.
 */
#ifndef LAKE_COPY_TO_H
#define LAKE_COPY_TO_H

#include "pg/copy/copy_target.h"
#include "pg/util/ddl_command.h"

/* An offer to the planner hook to encode a Parquet export within the plan */
typedef struct ExportRequest
{
	const Query *query;
	TupleDesc	desc;			/* the columns of the file */
	LakeCodec	codec;
	bool		is_accepted;	/* if so, the plan's only column is a bytea
								 * from parquet_writer_pack() */
	int			workers;		/* that encode, or 0 */
} ExportRequest;

/* Set while such a query is being planned, and otherwise NULL */
extern ExportRequest *copy_to_request;

/*
 * Locks the table of a COPY TO, and replaces it by the equivalent query.  That omits generated
 * columns, and child tables other than partitions.
 */
extern void copy_to_use_query(CopyStmt *statement);

/* Runs the call's CopyStmt, with PostgreSQL's checks of tables, and sets the command tag. */
extern void copy_to_run(const UtilityCall *call, const CopyTarget *target);

#endif							/* LAKE_COPY_TO_H */
