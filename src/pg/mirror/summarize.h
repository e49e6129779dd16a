/*
 * Keeping the summary of a transparent table's keys complete.
 *
 * The caller must exclude refreshes.  Rows are read under the active snapshot.  Nothing is done
 * for a table that is not transparent.
 */
#ifndef LAKE_SUMMARIZE_H
#define LAKE_SUMMARIZE_H

#include "pg/mirror/boundary.h"

/* Adds the rows of the source that are within a span. */
extern void summarize_span(const Mirror *mirror, const Boundary *boundary, TimeSpan span);

/* Adds the source's queued rows that are below the boundary. */
extern void summarize_queued_rows(const Mirror *mirror, const Boundary *boundary);

/* Builds the summaries that are missing or not trusted, and returns whether there were any. */
extern bool summarize_missing_keys(const Mirror *mirror, const Boundary *boundary);

#endif							/* LAKE_SUMMARIZE_H */
