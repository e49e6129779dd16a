/*
 * The columns of a scan that are members of structs.
 */
#ifndef LAKE_SCAN_MEMBER_H
#define LAKE_SCAN_MEMBER_H

#include "pg/executor/scan/scan_state.h"

/* Does fdw_scan_tlist consist of the table's columns followed by members? */
extern bool scan_has_members(const LakeScan *scan);

/*
 * Appends the members to scan->binding.columns, which must have room for them.
 * They are in attribute order, which the slot relies on.  Allocates in the current
 * memory context.
 */
extern void scan_member_bind(LakeScan *scan);

/*
 * Replaces count converted values of a column that has an "extract"
 * expression, from index first, with their members.  Allocates in the current
 * memory context.
 */
extern void scan_member_extract(ScanColumn *column, uint32 first, uint32 count);

/*
 * Computes count values of a column that has a json_route, from index first, for the selected
 * rows of a vector.  Returns their number, which is smaller once budget bytes of the current
 * memory context have been used.
 */
extern uint32 scan_member_search(ScanColumn *column, const LakeVector *vector,
								 const uint32 *selection, uint32 first, uint32 count, Size budget);

#endif							/* LAKE_SCAN_MEMBER_H */
