/*
 * Keeping another role's code away from the session's cursors.
 */
#ifndef LAKE_CURSOR_GUARD_H
#define LAKE_CURSOR_GUARD_H

/* Makes the open cursors unusable until cursor_guard_end() gets the result, or until an abort. */
extern int	cursor_guard_begin(void);

/* Undoes that.  Raises 42501 if a cursor that was opened in between is still open. */
extern void cursor_guard_end(int mark);

#endif							/* LAKE_CURSOR_GUARD_H */
