/*
 * Table handles: what a catalog knows about one version of a table.
 */
#ifndef LAKE_HANDLE_H
#define LAKE_HANDLE_H

#include "runtime/runtime.h"

/*
 * Everything needed to open one version of a table without asking its catalog
 * again.  Handles are passed by value and borrow their strings, which are
 * UTF-8.  Only format and location are required.
 */
typedef struct TableHandle
{
	const struct TableFormat *format;
	const char *location;		/* metadata file; identifies the version */
	const char *token;			/* what the catalog compares at commit, if the
								 * location is not enough */
	const char *metadata;		/* the file's text, if the catalog sent it */
	const char *storage_config; /* JSON object with the table's own storage
								 * credentials; never show it to users */
} TableHandle;

/* Returns a copy of handle whose strings are allocated in arena. */
extern TableHandle handle_copy(LakeArena *arena, const TableHandle *handle);

/* Returns the number of bytes that handle_pack() writes. */
extern size_t handle_packed_size(const TableHandle *handle);

/*
 * Writes the handle's strings to buffer, which needs no alignment.  The format
 * is omitted, because its address differs between processes.
 */
extern void handle_pack(const TableHandle *handle, char *buffer);

/* Reverses handle_pack().  The result points into buffer. */
extern TableHandle handle_unpack(const struct TableFormat *format,
								 const char *buffer);

#endif							/* LAKE_HANDLE_H */
