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
 * Allocates in the current memory context.
 */
extern void scan_member_bind(LakeScan *scan);

/*
 * Replaces count converted values of a column that has an "extract"
 * expression, from index first, with their members.  Allocates in the current
 * memory context.
 */
extern void scan_member_extract(ScanColumn *column, uint32 first, uint32 count);

#endif							/* LAKE_SCAN_MEMBER_H */
