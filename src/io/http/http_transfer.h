/*
 * One attempt at an HTTP request.  Private to this folder.
 */
#ifndef LAKE_HTTP_TRANSFER_H
#define LAKE_HTTP_TRANSFER_H

#include <curl/curl.h>
#include <sys/queue.h>

#include "base/bytes.h"
#include "io/http/http_message.h"

typedef enum TransferState
{
	TRANSFER_IDLE,				/* not submitted, or finished */
	TRANSFER_QUEUED,
	TRANSFER_ACTIVE
} TransferState;

typedef struct HttpTransfer
{
	LakeArena  *arena;
	const HttpOptions *options; /* with the defaults filled in */
	HttpRequest request;
	CURL	   *easy;
	struct curl_slist *header_list;
	int64_t		prepared_us;	/* monotonic time */
	int64_t		finished_us;

	/* A ring of concurrent copies of the request; see http_hedge.c. */
	struct HttpTransfer *rival;
	int			rival_sends;	/* by those that have left it */
	int64_t		latency_us;		/* until a decisive status; 0 once sampled */

	/* Maintained by the pool. */
	TransferState state;
	TAILQ_ENTRY (HttpTransfer) link;

	int64_t		waited_us;		/* time waited since the request began */
	int64_t		stalled_us;		/* time waited since the last progress */
	int			sends;			/* how often libcurl began to send the request */
	uint64_t	bytes_sent;
	uint64_t	bytes_received;

	int			status;
	LakeBuffer	headers;
	LakeBuffer	body;
	size_t		dst_len;
	bool		is_truncated;	/* the rest of an error body was not read */
	HttpFailureKind failure_kind;
	char		failure[CURL_ERROR_SIZE];
	char		curl_error[CURL_ERROR_SIZE];
} HttpTransfer;

/*
 * Initializes *transfer and creates its libcurl handle.  The caller must have
 * arranged for transfer_finish() to run even if this throws.  *transfer must be
 * zeroed except for rival, or hold the previous attempt at the same request.
 */
extern void transfer_prepare(HttpTransfer *transfer, LakeArena *arena,
							 const HttpOptions *options,
							 const HttpRequest *request);

/* Is the signature of a transfer's request recent enough for transfer_repeat()? */
extern bool transfer_can_repeat(const HttpTransfer *transfer);

/* Like transfer_prepare(), with the signed request of original, which can be transfer itself. */
extern void transfer_repeat(HttpTransfer *transfer, const HttpTransfer *original);

/* Has a status arrived that makes its rivals unnecessary? */
extern bool transfer_is_decisive(const HttpTransfer *transfer);

/* Records a failure, unless there already is one.  Never throws. */
extern void transfer_fail(HttpTransfer *transfer, HttpFailureKind kind,
						  const char *fmt,...)
			__attribute__((format(printf, 3, 4)));

/* Records libcurl's result and frees its handle, if any.  Never throws. */
extern void transfer_finish(HttpTransfer *transfer, CURLcode result);

/* Returns the outcome of a finished transfer, allocated in its arena. */
extern HttpResponse transfer_response(HttpTransfer *transfer);

#endif							/* LAKE_HTTP_TRANSFER_H */
