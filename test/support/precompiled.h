/*
 * The headers that most of src/pg includes.  Parsing them takes half of the time of an
 * unoptimized build, which therefore precompiles them.  Other builds do not use this file.
 *
 * Every file sees these declarations, so avoid utils/builtins.h, whose many short names
 * conflict with static functions.
 */
#include "postgres.h"

#include "access/htup_details.h"
#include "access/table.h"
#include "access/tableam.h"
#include "access/xact.h"
#include "catalog/namespace.h"
#include "catalog/pg_type.h"
#include "funcapi.h"
#include "nodes/nodeFuncs.h"
#include "storage/lmgr.h"
#include "utils/array.h"
#include "utils/fmgroids.h"
#include "utils/snapmgr.h"
#include "utils/syscache.h"
#include "utils/timestamp.h"

#include "pg/util/compat.h"
