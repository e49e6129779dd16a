/*
 * Telling the user what tiering changes for the application.
 */
#ifndef LAKE_TIERING_CHOICE_H
#define LAKE_TIERING_CHOICE_H

/*
 * Sends a warning for each key and foreign key of a locked table or of one of its partitions, since
 * they cover only hot rows.
 */
extern void tiering_warn_of_constraints(Oid source);

#endif							/* LAKE_TIERING_CHOICE_H */
