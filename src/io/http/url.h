/*
 * Building and parsing HTTP URLs (RFC 3986).  Results are allocated in arena.
 */
#ifndef LAKE_URL_H
#define LAKE_URL_H

#include "runtime/runtime.h"

typedef struct Url
{
	bool		is_https;
	const char *host;			/* lower case; an IPv6 address has brackets */
	int			port;
	const char *authority;		/* host, and port unless it is the default */
	const char *path;			/* still encoded; empty or starts with "/" */
	const char *query;			/* still encoded, without "?"; can be empty */
} Url;

typedef struct UrlParameter
{
	const char *name;
	const char *value;
} UrlParameter;

/*
 * Parses an http or https URL, or returns false.  User information, fragments,
 * backslashes, spaces and non-ASCII characters are rejected, so that libcurl
 * cannot disagree with the result about the host.
 */
extern bool url_parse(LakeArena *arena, const char *text, Url *url);

/* Like url_parse(), but throw INVALID.  The message shows what, not text. */
extern Url	url_require(LakeArena *arena, const char *text, const char *what);

/* Do two URLs have the same scheme, host and port? */
extern bool url_same_origin(const Url *a, const Url *b);

/* Percent-encode everything except letters, digits and "-._~". */
extern char *url_encode(LakeArena *arena, const char *text);

/* Like url_encode(), but keep slashes. */
extern char *url_encode_path(LakeArena *arena, const char *path);

/* Like text_percent_decode(), but also decode "+" as a space. */
extern char *url_decode_form(LakeArena *arena, const char *text);

/* Appends an encoded path to base, adding a slash unless base ends with one. */
extern char *url_join(LakeArena *arena, const char *base, const char *path);

/* Encodes and appends a query parameter, unless value is NULL. */
extern const char *url_add_query(LakeArena *arena, const char *url,
								 const char *name, const char *value);

/* Likewise for an application/x-www-form-urlencoded body; start with "". */
extern const char *url_add_form(LakeArena *arena, const char *form,
								const char *name, const char *value);

/* Splits and decodes a query string or form.  A missing value becomes "". */
extern UrlParameter *url_parse_query(LakeArena *arena, const char *query,
									 size_t *count);

/* Sorts parameters bytewise by name and then value, as signatures require. */
extern void url_sort_parameters(UrlParameter *parameters, size_t count);

#endif							/* LAKE_URL_H */
