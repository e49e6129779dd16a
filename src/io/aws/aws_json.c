/*
 * The AWS JSON protocol.
 *
 * Nearly all errors have HTTP status 400, so they are classified by their code.
 */
#include "base/json_writer.h"
#include "base/text.h"
#include "io/aws/aws_json.h"
#include "io/aws/sigv4.h"
#include "io/http/http.h"

#define THROTTLING_ERRORS \
	"ThrottlingException ProvisionedThroughputExceededException RequestLimitExceeded"
#define EXPIRATION_ERRORS	"ExpiredTokenException ExpiredToken"
#define AUTH_ERRORS \
	EXPIRATION_ERRORS " AccessDeniedException UnrecognizedClientException " \
	"InvalidSignatureException IncompleteSignatureException MissingAuthenticationTokenException"

/* Whatever the status, these do not say that the request had no effect. */
#define AMBIGUOUS_ERRORS	"OperationTimeoutException InternalServiceException"

struct AwsJsonClient
{
	const AwsJsonService *service;
	const char *url;
	const char *region;
	HttpOptions http;
	AwsCredentialProvider *credentials;
};

/* The state of one request across its attempts */
typedef struct Call
{
	AwsJsonClient *client;
	bool		at_most_once;
	bool		has_refreshed;
	const char *session_token;	/* of the latest attempt */
} Call;

AwsJsonClient *
aws_json_client(LakeArena *arena, const AwsJsonService *service,
				const Properties *properties, IoCounters *counters)
{
	AwsJsonClient *client = lake_alloc(arena, sizeof *client);
	const char *prefix = lake_printf(arena, "%s.", service->name);

	client->service = service;
	client->region = properties_get(properties, "client.region");
	if (client->region == NULL)
		lake_throw(LAKE_ERROR_INVALID, "%s requires a region", service->title);
	client->url = properties_get(properties, lake_printf(arena, "%sendpoint", prefix));
	if (client->url == NULL)
		client->url = aws_default_endpoint(arena, service->name, client->region);
	client->http = http_options_from_properties(arena, properties, counters);
	client->credentials = aws_credentials_create(arena, properties, prefix, &client->http);
	return client;
}

bool
aws_json_error_is(const AwsJsonResponse *response, const char *codes)
{
	while (response->error != NULL && *codes != '\0')
	{
		size_t		len = strcspn(codes, " ");

		if (strlen(response->error) == len && memcmp(response->error, codes, len) == 0)
			return true;
		codes += len + (codes[len] == ' ');
	}
	return false;
}

/* The full form of an error type is "namespace#Code:URI". */
static const char *
error_code(LakeArena *arena, const HttpResponse *http, LakeJson *body)
{
	const char *type = http_header_get(&http->headers, "X-Amzn-ErrorType");

	if (type == NULL)
		type = aws_optional_string(body, "__type");
	if (type == NULL)
		return NULL;
	type = lake_strndup(arena, type, strcspn(type, ":"));
	return strchr(type, '#') != NULL ? strchr(type, '#') + 1 : type;
}

AwsJsonResponse
aws_json_parse(LakeArena *arena, const HttpResponse *http, const char *secret)
{
	AwsJsonResponse response = {.operation = "AWS request", .http = http};
	LakeJson   *body;
	const char *message;

	if (!http_succeeded(http))
		body = aws_try_parse_object(arena, http->body);
	else
	{
		body = http->body.len == 0 ? json_new_object(arena) :
			json_parse(arena, http->body, "AWS response");
		if (json_find(body, "__type") == NULL)
		{
			response.result = body;
			return response;
		}
	}
	message = aws_optional_string(body, "message");
	if (message == NULL)
		message = aws_optional_string(body, "Message");
	response.error = error_code(arena, http, body);
	response.detail = aws_error_detail(arena, response.error, message, secret);
	response.is_ambiguous = http->is_ambiguous || http_succeeded(http) ||
		aws_json_error_is(&response, AMBIGUOUS_ERRORS);
	return response;
}

static void
authorize(void *arg, LakeArena *arena, HttpRequest *request)
{
	Call	   *call = arg;
	AwsJsonClient *client = call->client;
	AwsCredentials keys = aws_credentials_get(client->credentials, arena);

	call->session_token = keys.session_token;
	sigv4_sign(arena, request, &keys, client->region, client->service->name, lake_now_ms());
}

static HttpRetry
should_retry(void *arg, LakeArena *arena, const HttpResponse *http)
{
	Call	   *call = arg;
	AwsJsonResponse response;

	if (http_succeeded(http))
		return HTTP_NO_RETRY;
	response = aws_json_parse(arena, http, NULL);
	if (aws_json_error_is(&response, EXPIRATION_ERRORS) && !call->has_refreshed)
	{
		call->has_refreshed = true;
		return aws_credentials_invalidate(call->client->credentials) ? HTTP_RETRY : HTTP_NO_RETRY;
	}
	if (aws_json_error_is(&response, THROTTLING_ERRORS))
		return HTTP_THROTTLED;
	if (aws_json_error_is(&response, "FederationSourceRetryableException") ||
		(aws_json_error_is(&response, AMBIGUOUS_ERRORS) && !call->at_most_once))
		return HTTP_RETRY;
	return HTTP_NO_RETRY;
}

AwsJsonResponse
aws_json_send(AwsJsonClient *client, LakeArena *arena, AwsJsonRequest request)
{
	const AwsJsonService *service = client->service;
	Call		call = {.client = client, .at_most_once = request.at_most_once};
	const HttpResponse *http;
	AwsJsonResponse response;
	HttpRequest post = {
		.method = "POST",
		.url = client->url,
		.body = text_as_bytes(json_to_cstring(arena, request.body)),
		.at_most_once = request.at_most_once,
		.authorize = authorize,
		.should_retry = should_retry,
		.arg = &call
	};

	if (strncmp(request.action, "Get", 3) == 0)
		post.identity = aws_credentials_identity(client->credentials);
	http_header_set(arena, &post.headers, "Content-Type", service->content_type);
	http_header_set(arena, &post.headers, "X-Amz-Target",
					lake_printf(arena, "%s.%s", service->target, request.action));
	http = http_perform(arena, &client->http, &post);
	response = aws_json_parse(arena, http, call.session_token);
	response.operation = lake_printf(arena, "%s request %s", service->title, request.action);
	return response;
}

void
aws_json_describe(const AwsJsonResponse *response, StoreError *error)
{
	if (aws_json_error_is(response, AUTH_ERRORS))
	{
		bool		is_forbidden = aws_json_error_is(response, "AccessDeniedException");

		store_error_set(error, is_forbidden ? LAKE_ERROR_FORBIDDEN : LAKE_ERROR_AUTH,
						"%s failed: %s", response->operation, response->detail);
		error->hint = is_forbidden ?
			"Allow the action in IAM, and in Lake Formation if it applies." :
			"Check the credentials in the user mapping, and the server's option region.";
	}
	else
		http_error_set(error, response->http, response->detail, "%s failed", response->operation);
}

LakeJson *
aws_json_result(const AwsJsonResponse *response)
{
	StoreError	error;

	if (response->result == NULL)
	{
		aws_json_describe(response, &error);
		store_error_throw(&error);
	}
	return response->result;
}
