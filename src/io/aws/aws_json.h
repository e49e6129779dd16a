/*
 * A client for services that use the AWS JSON protocol, such as Glue and
 * DynamoDB (Smithy specification, "AWS JSON 1.0 protocol" and 1.1).
 */
#ifndef LAKE_AWS_JSON_H
#define LAKE_AWS_JSON_H

#include "io/aws/aws_credentials.h"
#include "io/backend.h"

typedef struct AwsJsonService
{
	const char *name;			/* in signatures, hosts and property keys */
	const char *title;			/* in messages */
	const char *target;			/* prefix of X-Amz-Target */
	const char *content_type;
} AwsJsonService;

typedef struct AwsJsonClient AwsJsonClient;

typedef struct AwsJsonRequest
{
	const char *action;			/* such as "GetTable" */
	LakeJson   *body;
	bool		at_most_once;	/* see HttpRequest */
} AwsJsonRequest;

typedef struct AwsJsonResponse
{
	const char *operation;		/* for messages */
	const HttpResponse *http;
	LakeJson   *result;			/* an object, or NULL after a failure */
	const char *error;			/* the service's error code, or NULL */
	const char *detail;			/* code and message, safe to show; or NULL */
	bool		is_ambiguous;	/* did it fail, but possibly take effect? */
} AwsJsonResponse;

/*
 * Creates a client in arena from client.region, NAME.endpoint, http.* and the
 * credentials, without making a request.  The arguments must outlive it.
 * Throws INVALID without a region, and AUTH without credentials.
 */
extern AwsJsonClient *aws_json_client(LakeArena *arena, const AwsJsonService *service,
									  const Properties *properties, IoCounters *counters);

/*
 * Sends a request, retrying after throttling and expired credentials, and returns
 * the response in arena.  Failed requests are returned too.
 */
extern AwsJsonResponse aws_json_send(AwsJsonClient *client, LakeArena *arena,
									 AwsJsonRequest request);

/*
 * Interprets a response.  secret, which may be NULL, is kept out of the detail.
 * Throws CORRUPT if a successful response is neither empty nor a JSON object.
 */
extern AwsJsonResponse aws_json_parse(LakeArena *arena, const HttpResponse *http,
									  const char *secret);

/* Is the error code one of codes, which are separated by spaces? */
extern bool aws_json_error_is(const AwsJsonResponse *response, const char *codes);

/* Describes a failed request in *error, as aws_json_result() would throw it. */
extern void aws_json_describe(const AwsJsonResponse *response, StoreError *error);

/* Returns the result, or throws AUTH or another error of http_throw(). */
extern LakeJson *aws_json_result(const AwsJsonResponse *response);

#endif							/* LAKE_AWS_JSON_H */
