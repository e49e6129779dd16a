/*
 * Sparing a recalled row the check of a foreign key that an update does not change.
 */
#ifndef LAKE_KEPT_REFERENCES_H
#define LAKE_KEPT_REFERENCES_H

#include "nodes/execnodes.h"

/*
 * Applies that to the tables that an executor has opened for writing so far.  Does nothing unless
 * the transaction has recalled a row.
 */
extern void kept_references_skip(EState *estate);

#endif							/* LAKE_KEPT_REFERENCES_H */
