/*
 * HTTP requests, responses and headers.  See http.h for sending them.
 */
#ifndef LAKE_HTTP_MESSAGE_H
#define LAKE_HTTP_MESSAGE_H

#include "io/io_counters.h"

#define HTTP_DEFAULT_MAX_BODY ((size_t) 16 << 20)

#define HTTP_NOT_MODIFIED 304

/* Transport settings.  Zero or NULL selects the default. */
typedef struct HttpOptions
{
	const char *ca_file;		/* default: the system's trust store */
	const char *proxy;			/* URL; "" disables the environment's proxy */
	int			connect_timeout_ms;
	int			stall_timeout_ms;	/* longest time without progress */
	int			deadline_ms;	/* no retry starts after waiting this long */
	int			max_attempts;	/* the default does not count throttled ones */
	int			backoff_ms;		/* delay before the first retry; then doubled */
	IoCounters *counters;		/* must outlive the requests; may be NULL */
} HttpOptions;

typedef struct HttpHeader
{
	const char *name;
	const char *value;
} HttpHeader;

typedef struct HttpHeaders
{
	int			count;
	HttpHeader *items;
} HttpHeaders;

typedef enum HttpFailureKind
{
	HTTP_NO_FAILURE,
	HTTP_TRANSIENT,				/* network failure or timeout; is retried */
	HTTP_PERMANENT,				/* such as an untrusted certificate */
	HTTP_TOO_LARGE,
	HTTP_NO_MEMORY,
	HTTP_ABANDONED				/* see http_run_guarded() */
} HttpFailureKind;

typedef struct HttpResponse
{
	int			status;			/* 0 if no complete response arrived */
	const char *failure;		/* the reason, if status is 0 */
	HttpFailureKind failure_kind;
	int			attempts;		/* including the one that gave this response */
	int64_t		requested_ms;	/* Unix time of the first attempt */
	HttpHeaders headers;
	LakeBytes	body;			/* followed by a NUL, unless it is in dst */

	/*
	 * The server may have executed an attempt that ended in a transport
	 * failure or in status 408, 499 or 5xx, whether an earlier attempt or the
	 * last one.
	 */
	bool		is_ambiguous;

	/* Has any attempt been sent?  If not, nothing can have executed it. */
	bool		was_sent;

	/*
	 * Has the server answered any attempt with an error that calls for a
	 * retry, other than a rejection of the credentials?
	 */
	bool		had_transient_error;
} HttpResponse;

/* Kinds of requests that are harmless to duplicate.  Each has its own usual latency. */
typedef enum HedgeClass
{
	HEDGE_NEVER,
	HEDGE_READ,
	HEDGE_LIST,
	HEDGE_WRITE
} HedgeClass;

/* Whether a response calls for another attempt */
typedef enum HttpRetry
{
	HTTP_NO_RETRY,
	HTTP_RETRY,
	HTTP_THROTTLED				/* like status 429 */
} HttpRetry;

typedef struct HttpRequest HttpRequest;
struct HttpRequest
{
	const char *method;
	const char *url;			/* already percent-encoded; sent unchanged */
	HttpHeaders headers;
	LakeBytes	body;

	/* If not NULL, the body of a 2xx response is stored here. */
	void	   *dst;

	/*
	 * The limit in bytes for a 2xx body: the size of dst, if there is one, or
	 * else 0 for the default.  Other bodies are truncated to 1 MB.
	 */
	size_t		max_body;

	/* Ask for a compressed response and decompress it.  Not for objects. */
	bool		accept_compression;

	/*
	 * Never send the request again once the server may have executed it,
	 * unless one of the next two members allows that.
	 */
	bool		at_most_once;

	/* Does status 503 with Retry-After permit a repeat? */
	bool		repeats_if_asked;

	/*
	 * If positive, the server recognizes a repeat for this long after the
	 * first attempt.  No repeat is sent later.
	 */
	int64_t		repeat_window_ms;

	/*
	 * The part of the deadline that is already used up.  It is current in the
	 * copy that authorize receives, which can pass it to its own requests.
	 */
	int64_t		waited_us;

	/* May it be sent again while in progress, or before it is awaited? */
	HedgeClass	hedge;

	/*
	 * For a request without side effects, a string that is equal only for
	 * equal credentials.  If it is not NULL, the request may be sent ahead of
	 * time.
	 */
	const char *identity;

	/*
	 * Called before every attempt to add credentials to a private copy of the
	 * request.  It may change the URL, make other requests and throw.
	 */
	void		(*authorize) (void *arg, LakeArena *arena, HttpRequest *copy);

	/*
	 * Recognizes service-specific reasons to retry, such as an expired token.
	 * Transport failures, 408, 429, 500, 502, 503 and 504 need no callback.
	 * It sees every other response, including successful ones.  arena is
	 * destroyed when it returns.
	 */
	HttpRetry	(*should_retry) (void *arg, LakeArena *arena,
								 const HttpResponse *response);
	void	   *arg;
};

/* Does the response have a 2xx status? */
static inline bool
http_succeeded(const HttpResponse *response)
{
	return response->status / 100 == 2;
}

/* Returns the first value of a header, or NULL.  Names are case-insensitive. */
extern const char *http_header_get(const HttpHeaders *headers, const char *name);

/* Returns a header's value as a nonnegative integer, or -1 if it is not one. */
extern int64_t http_header_get_int(const HttpHeaders *headers, const char *name);

/*
 * Adds or replaces a header, or removes it if value is NULL.  The strings are
 * not copied.  A new array is allocated in arena, so copies of *headers are
 * unaffected.
 */
extern void http_header_set(LakeArena *arena, HttpHeaders *headers,
							const char *name, const char *value);

/* Parses "name: value" lines into arena, ignoring all other lines. */
extern HttpHeaders http_headers_parse(LakeArena *arena, LakeBytes text);

/*
 * Parses "Content-Range: bytes first-last/size" (RFC 9110, section 14.4).
 * Returns false if the header is absent or has another form.
 */
extern bool http_content_range(const HttpHeaders *headers, int64_t *first,
							   int64_t *last, int64_t *size);

/*
 * Throws INVALID unless the method, URL and headers are well-formed.  This
 * prevents the injection of headers and requests through line breaks.
 */
extern void http_request_check(LakeArena *arena, const HttpRequest *request);

#endif							/* LAKE_HTTP_MESSAGE_H */
