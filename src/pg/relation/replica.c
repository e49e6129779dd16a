/*
 * The hooks through which the wrapper learns about replicas.
 */
#include "postgres.h"

#include "pg/relation/replica.h"

ReplicaTableHooks replica_table;
ReplicaWriteHooks replica_write;
ReplicaScanHooks replica_scan;
