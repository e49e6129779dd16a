/*
 * Keeps column values out of error messages.
 */
#ifndef LAKE_REDACTION_H
#define LAKE_REDACTION_H

/* Keeps column values out of messages until the end of the transaction. */
extern void redaction_start(void);

/* Has redaction_start() been called in the current transaction? */
extern bool redaction_is_active(void);

/*
 * If redaction is active, removes the paths from the text, in place.  Only a
 * generated file name is kept: "?/00001-<uuid>.parquet".  Returns text;
 * cannot fail.  lake_throw() and lake_context_push() redact automatically,
 * but code that passes a data file's path to ereport() must call this.
 */
extern char *redact_paths(char *text);

/*
 * An error context callback for code that converts stored values.  If redaction
 * is active, it replaces the message of a data exception.  arg is unused.
 */
extern void redact_value_error(void *arg);

#endif							/* LAKE_REDACTION_H */
