/*
 * The interface between the HTTP object store and a service's protocol.
 *
 * A dialect builds requests and parses responses.  Sending, retrying, buffering
 * and verification are common to all services.  A key is a path without the
 * root and the slash after it, and is not percent-encoded.  Results are
 * allocated in the arena passed in, and any callback may throw.
 */
#ifndef LAKE_DIALECT_H
#define LAKE_DIALECT_H

#include "base/property_map.h"
#include "io/backend.h"
#include "io/http/http_message.h"

/* The address of a bucket and the credentials for it; private to a dialect. */
typedef void RemoteBucket;

/* What a response means. */
typedef enum RemoteOutcome
{
	REMOTE_OK,
	REMOTE_ABSENT,				/* no such object, though the bucket exists */
	REMOTE_EXISTS,				/* the condition of a put failed */
	REMOTE_RETRY,				/* transient, whatever the HTTP status */
	REMOTE_MOVED,				/* the dialect has learned the bucket's region */
	REMOTE_DENIED,				/* credentials are wrong or have expired */
	REMOTE_FORBIDDEN,			/* they are valid, but lack a permission */
	REMOTE_FAILED
} RemoteOutcome;

typedef struct RemoteVerdict
{
	RemoteOutcome outcome;
	const char *detail;			/* for messages, so without secrets; or NULL */
	const char *hint;			/* a string literal, or NULL */
} RemoteVerdict;

/* An object that is uploaded in two or more parts. */
typedef struct RemoteUpload
{
	const char *key;
	const char *id;				/* from parse_upload, or NULL */
	uint64_t	nonce;			/* random, for a service that gives no ID */
	bool		if_absent;		/* fail rather than replace an object */
} RemoteUpload;

/* All parts but the last have the same size, a multiple of 1 MB. */
typedef struct RemotePart
{
	int			number;			/* from 1 to 10000 */
	uint64_t	offset;			/* within the object */
	LakeBytes	bytes;			/* never empty */
	bool		is_last;
} RemotePart;

/* Request builders set only the method, URL, headers and body. */
typedef struct RemoteDialect
{
	/*
	 * Optional: return the dialect to use instead of this one with a store's
	 * own properties, or NULL.  The choice is made before the first request.
	 */
	const struct RemoteDialect *(*substitute) (const Properties *properties);

	/*
	 * Validate the root and the properties, without making a request.  The
	 * arguments live as long as arena.  When vended credentials change, the
	 * bucket is opened again, and continues the requests and uploads of its
	 * predecessor.
	 */
	RemoteBucket *(*open) (LakeArena *arena, const char *root,
						   const Properties *properties, const HttpOptions *http);

	/*
	 * Optional: address one attempt to the bucket's region, as far as that is
	 * known by now, and return the region.
	 */
	const char *(*locate) (RemoteBucket *bucket, LakeArena *arena, HttpRequest *request);

	/* Add credentials to one attempt; see HttpRequest. */
	void		(*authorize) (RemoteBucket *bucket, LakeArena *arena,
							  HttpRequest *request);

	/*
	 * Optional: discard cached credentials after REMOTE_DENIED or
	 * REMOTE_FORBIDDEN.  Return true if others can be obtained.
	 */
	bool		(*invalidate) (RemoteBucket *bucket);

	/*
	 * Interpret any response that has a status, except for the contents of an
	 * object.  The parsers below see only responses that are REMOTE_OK.
	 */
	RemoteVerdict (*classify) (RemoteBucket *bucket, LakeArena *arena,
							   const HttpRequest *request,
							   const HttpResponse *response);

	/*
	 * Download an object.  The caller adds a Range header, and also uses the
	 * Content-Range, ETag and Last-Modified headers to get an object's
	 * status.
	 */
	HttpRequest (*get) (RemoteBucket *bucket, LakeArena *arena, const char *key);

	/*
	 * Optional: if the service's listings identify versions by something
	 * other than the ETag of a download, the response header that has it, and
	 * the query parameter that takes the place of If-Match.
	 */
	const char *version_header;
	const char *version_parameter;

	/* Store a whole object, which may be empty. */
	HttpRequest (*put) (RemoteBucket *bucket, LakeArena *arena, const char *key,
						LakeBytes bytes, bool if_absent);

	/* Does such a request honor the header If-Match? */
	bool		has_if_match;

	/*
	 * List one page.  Here, request->prefix and the names of the entries are
	 * whole keys; a directory's name keeps its final slash.
	 */
	HttpRequest (*list) (RemoteBucket *bucket, LakeArena *arena,
						 const ListRequest *request);
	ListPage	(*parse_list) (LakeArena *arena, const HttpResponse *response);

	/* Delete one object. */
	HttpRequest (*remove) (RemoteBucket *bucket, LakeArena *arena, const char *key);

	/*
	 * Optional: delete up to 1000 objects.  Unless the parser returns true to
	 * confirm that all are gone, they are then deleted individually.
	 */
	HttpRequest (*remove_batch) (RemoteBucket *bucket, LakeArena *arena,
								 const char *const *keys, size_t count);
	bool		(*parse_remove_batch) (LakeArena *arena,
									   const HttpResponse *response);

	/* Optional: start an upload, and return its ID or session URL. */
	HttpRequest (*begin_upload) (RemoteBucket *bucket, LakeArena *arena,
								 const RemoteUpload *upload);
	const char *(*parse_upload) (RemoteBucket *bucket, LakeArena *arena,
								 const HttpResponse *response);

	/*
	 * Upload a part.  The parser is optional; it verifies the response, and
	 * returns the part's tag for complete_upload, or NULL.
	 */
	HttpRequest (*put_part) (RemoteBucket *bucket, LakeArena *arena,
							 const RemoteUpload *upload, const RemotePart *part);
	const char *(*parse_part) (LakeArena *arena, const RemotePart *part,
							   const HttpResponse *response);

	/* Must each part be stored before the next one is sent? */
	bool		has_sequential_parts;

	/* Optional: create the object from parts 1 to count. */
	HttpRequest (*complete_upload) (RemoteBucket *bucket, LakeArena *arena,
									const RemoteUpload *upload,
									const char *const *tags, int count);

	/* Optional: discard the parts.  The response is ignored. */
	HttpRequest (*abort_upload) (RemoteBucket *bucket, LakeArena *arena,
								 const RemoteUpload *upload);
} RemoteDialect;

#endif							/* LAKE_DIALECT_H */
