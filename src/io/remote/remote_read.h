/*
 * Ranged reads of objects.  Private to this folder.
 */
#ifndef LAKE_REMOTE_READ_H
#define LAKE_REMOTE_READ_H

#include "io/remote/remote_call.h"

/* The status of an object, and its first bytes. */
typedef struct ObjectHead
{
	LakeFileStatus status;
	LakeBytes	bytes;
	const char *etag;			/* or NULL */
	bool		is_gzip_encoded;
} ObjectHead;

/*
 * Fetches an object's status and up to len (at least 1) of its first bytes into
 * arena.  Returns false if it is absent.  This is used instead of a HEAD
 * request, whose errors have no body to explain them.
 */
extern bool remote_fetch_head(StoreBackend *backend, LakeArena *arena,
							  const char *path, size_t len, ObjectHead *head);

/*
 * Creates a file in arena, which must own head->bytes.  Reads within those bytes
 * need no request.  Of the status, only the size is required.
 */
extern InputFile *remote_input_create(LakeArena *arena, const char *path,
									  const ObjectHead *head);

/* Copies an ETag without its quotes.  Returns NULL if it is NULL, weak or malformed. */
extern const char *remote_copy_etag(LakeArena *arena, const char *etag);

/* Likewise copies the ETag of a finished call's response, or what the service uses instead. */
extern const char *remote_response_etag(LakeArena *arena, const RemoteCall *call);

/* Operations of ObjectStoreOps. */

/* Requests the first bytes of an object.  Returns NULL for an invalid key. */
extern void *remote_open_start(StoreBackend *backend, LakeArena *arena, const char *path,
							   size_t len);

/* Creates a file from the response, or returns NULL if it is absent or empty. */
extern InputFile *remote_open_wait(void *opening, LakeArena *arena);

/* Reads one range into its destination, and waits for it. */
extern void remote_read(const ReadRange *range);

/*
 * Starts reading ranges, combining nearby ones into one request.  Returns a
 * batch in arena; the ranges and their buffers must stay valid while it is in
 * use.
 */
extern void *remote_read_start(StoreBackend *backend, LakeArena *arena,
							   const ReadRange *ranges, int count);

/* Waits until the batch's range at index has been read, or throws its error. */
extern void remote_read_wait(void *batch, int index);

#endif							/* LAKE_REMOTE_READ_H */
