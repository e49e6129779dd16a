/*
 * A tuple table slot that fills its attributes on demand.
 */
#ifndef LAKE_SLOT_H
#define LAKE_SLOT_H

#include "pg/executor/scan/scan_state.h"

/*
 * Creates the slot for the scan's current row, which is freed with the
 * executor state.  The caller must initialize the attributes that the scan
 * does not return to NULL.
 */
extern TupleTableSlot *scan_slot_create(LakeScan *scan);

#endif							/* LAKE_SLOT_H */
