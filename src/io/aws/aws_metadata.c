/*
 * The container and IMDS credential providers of the AWS SDKs and Tools
 * Reference Guide.  There is no fallback to IMDSv1.
 */
#include <arpa/inet.h>
#include <string.h>

#include "base/sort.h"
#include "base/text.h"
#include "io/aws/aws_metadata.h"
#include "io/http/ambient.h"
#include "io/http/http.h"
#include "io/http/http_time.h"
#include "io/http/url.h"

#define ECS_HOST			"169.254.170.2"
#define IMDS_TOKEN_HEADER	"X-aws-ec2-metadata-token"
#define MAX_RESPONSE_SIZE	(64 * 1024)

AwsCredentials
aws_metadata_parse(LakeArena *arena, LakeBytes body)
{
	LakeJson   *json = aws_try_parse_object(arena, body);
	const char *expiration = aws_optional_string(json, "Expiration");
	AwsCredentials keys = {
		.access_key_id = aws_optional_string(json, "AccessKeyId"),
		.secret_access_key = aws_optional_string(json, "SecretAccessKey"),
		.session_token = aws_optional_string(json, "Token")
	};

	if (keys.access_key_id == NULL || keys.secret_access_key == NULL ||
		(expiration != NULL && !http_parse_iso_date(expiration, &keys.expires_ms)))
		lake_throw(LAKE_ERROR_AUTH, "AWS metadata service returned invalid credentials");
	return keys;
}

static const HttpResponse *
send_request(LakeArena *arena, const HttpOptions *http, const char *method,
			 const char *url, const char *header, const char *value)
{
	HttpRequest request = {.method = method, .url = url, .max_body = MAX_RESPONSE_SIZE};
	HttpOptions options = ambient_http_options(http);

	http_header_set(arena, &request.headers, header, value);
	return http_perform(arena, &options, &request);
}

static LakeBytes
require_body(const HttpResponse *response)
{
	if (!http_succeeded(response))
		http_throw(response, NULL, "could not get credentials from AWS metadata service");
	return response->body;
}

static const char *
first_line(LakeArena *arena, const HttpResponse *response)
{
	const char *text = (const char *) require_body(response).data;

	return lake_strndup(arena, text, strcspn(text, "\r\n"));
}

/* May the authorization token be sent to this host without TLS? */
static bool
is_local_agent(const char *host)
{
	static const char *const hosts[] = {
		"localhost", "[::1]", ECS_HOST, "169.254.170.23", "[fd00:ec2::23]"
	};
	uint8_t		address[4];

	return names_contain(hosts, sizeof hosts / sizeof *hosts, host) ||
		(inet_pton(AF_INET, host, address) == 1 && address[0] == 127);
}

bool
aws_container_credentials(LakeArena *arena, const HttpOptions *http, AwsCredentials *keys)
{
	const char *relative = ambient_getenv("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI", NULL);
	const char *uri = ambient_getenv("AWS_CONTAINER_CREDENTIALS_FULL_URI", NULL);
	const char *token_file = ambient_getenv("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE", NULL);
	const char *token = ambient_getenv("AWS_CONTAINER_AUTHORIZATION_TOKEN", NULL);
	const HttpResponse *response;
	Url			url;

	if (relative != NULL)
		uri = lake_printf(arena, "http://" ECS_HOST "%s", relative);
	if (uri == NULL)
		return false;
	url = url_require(arena, uri, "container credentials URI");
	if (!url.is_https && !is_local_agent(url.host))
		lake_throw(LAKE_ERROR_AUTH, "container credentials URI must use HTTPS or a local address");
	if (token_file != NULL)
		token = ambient_read_token(arena, token_file);
	response = send_request(arena, http, "GET", uri, "Authorization", token);
	*keys = aws_metadata_parse(arena, require_body(response));
	return true;
}

bool
aws_instance_credentials(LakeArena *arena, const HttpOptions *http, AwsCredentials *keys)
{
	const char *mode = ambient_getenv("AWS_EC2_METADATA_SERVICE_ENDPOINT_MODE", "IPv4");
	const char *endpoint = ambient_getenv("AWS_EC2_METADATA_SERVICE_ENDPOINT",
										  text_equal_ignore_case(mode, "IPv6") ?
										  "http://[fd00:ec2::254]" : "http://169.254.169.254");
	const char *url = url_join(arena, endpoint, "latest/api/token");
	const HttpResponse *response;
	const char *token;

	if (text_equal_ignore_case(ambient_getenv("AWS_EC2_METADATA_DISABLED", ""), "true"))
		return false;
	response = send_request(arena, http, "PUT", url, IMDS_TOKEN_HEADER "-ttl-seconds", "300");
	if (!http_succeeded(response))
		return false;
	token = first_line(arena, response);

	url = url_join(arena, endpoint, "latest/meta-data/iam/security-credentials/");
	response = send_request(arena, http, "GET", url, IMDS_TOKEN_HEADER, token);
	if (response->status == 404)
		return false;

	url = url_join(arena, url, first_line(arena, response));
	response = send_request(arena, http, "GET", url, IMDS_TOKEN_HEADER, token);
	*keys = aws_metadata_parse(arena, require_body(response));
	return true;
}
