/*
 * A tuple slot that fills its attributes when somebody asks for them.
 */
#ifndef LAKE_SLOT_H
#define LAKE_SLOT_H

#include "pg/executor/scan/scan_state.h"

/*
 * The slot that shows the scan's current row; lives as long as the executor
 * state.  Attributes that the scan does not return must be set to NULL once.
 */
extern TupleTableSlot *scan_slot_create(LakeScan *scan);

#endif							/* LAKE_SLOT_H */
