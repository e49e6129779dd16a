/*
 * A client for the AWS Security Token Service, API version 2011-06-15.
 */
#include "base/text.h"
#include "io/aws/aws_sts.h"
#include "io/aws/sigv4.h"
#include "io/http/http.h"
#include "io/http/http_time.h"
#include "io/http/url.h"
#include "io/http/xml_tree.h"

#define MAX_RESPONSE_SIZE	(64 * 1024)

AwsCredentials
sts_parse_response(LakeArena *arena, const char *action, LakeBytes body)
{
	const XmlElement *result = xml_child(xml_tree_parse(arena, body, "STS response"),
										 lake_printf(arena, "%sResult", action));
	const XmlElement *element = xml_child(result, "Credentials");
	AwsCredentials keys = {
		.access_key_id = xml_get_text(element, "AccessKeyId"),
		.secret_access_key = xml_get_text(element, "SecretAccessKey"),
		.session_token = xml_get_text(element, "SessionToken")
	};

	if (!http_parse_iso_date(xml_find_text(element, "Expiration"), &keys.expires_ms))
		lake_throw(LAKE_ERROR_CORRUPT, "invalid expiration time in STS response");
	return keys;
}

/* Some compatible servers omit the enclosing ErrorResponse element. */
static const XmlElement *
find_error(LakeArena *arena, const HttpResponse *response)
{
	const XmlElement *root = xml_tree_try_parse(arena, response->body);

	return xml_child(root, "Error") != NULL ? xml_child(root, "Error") : root;
}

const char *
sts_error_code(LakeArena *arena, const HttpResponse *response)
{
	return response->status < 400 ? NULL : xml_find_text(find_error(arena, response), "Code");
}

static HttpRetry
should_retry(void *arg, LakeArena *arena, const HttpResponse *response)
{
	const char *code = response->status != 400 ? NULL : sts_error_code(arena, response);

	(void) arg;
	if (strings_equal(code, "Throttling"))
		return HTTP_THROTTLED;
	return strings_equal(code, "IDPCommunicationError") ? HTTP_RETRY : HTTP_NO_RETRY;
}

[[noreturn]] static void
throw_failure(LakeArena *arena, const HttpResponse *response, const char *secret)
{
	const XmlElement *error = find_error(arena, response);
	const char *detail = aws_error_detail(arena, xml_find_text(error, "Code"),
										  xml_find_text(error, "Message"), secret);

	if (response->status == 400 && detail != NULL &&
		should_retry(NULL, arena, response) == HTTP_NO_RETRY)
		lake_throw(LAKE_ERROR_AUTH, "could not assume AWS role: %s", detail);
	http_throw(response, detail, "could not assume AWS role");
}

/* Authenticates either with source or, if that is anonymous, with token. */
static const HttpResponse *
send_request(LakeArena *arena, const StsClient *sts, const StsRole *role, const char *action,
			 AwsCredentials source, const char *token)
{
	const char *region = sts->region != NULL ? sts->region : "us-east-1";
	const char *form = url_add_form(arena, "Version=2011-06-15", "Action", action);
	HttpRequest request = {
		.method = "POST",
		.url = sts->endpoint != NULL ? sts->endpoint : aws_default_endpoint(arena, "sts", region),
		.max_body = MAX_RESPONSE_SIZE,
		.should_retry = should_retry
	};

	form = url_add_form(arena, form, "RoleArn", role->arn);
	form = url_add_form(arena, form, "RoleSessionName",
						role->session_name != NULL ? role->session_name : "lakefdw");
	form = url_add_form(arena, form, "ExternalId", token != NULL ? NULL : role->external_id);
	form = url_add_form(arena, form, "Policy", role->policy);
	request.body = text_as_bytes(url_add_form(arena, form, "WebIdentityToken", token));
	http_header_set(arena, &request.headers, "Content-Type", "application/x-www-form-urlencoded");
	if (sts->presigns && source.access_key_id != NULL)
		sigv4_presign(arena, &request, &source, region, "sts", lake_now_ms());
	else
		sigv4_sign(arena, &request, &source, region, "sts", lake_now_ms());
	return http_perform(arena, &sts->http, &request);
}

static AwsCredentials
assume_role(LakeArena *arena, const StsClient *sts, const StsRole *role,
			AwsCredentials source, const char *token)
{
	const char *action = token != NULL ? "AssumeRoleWithWebIdentity" : "AssumeRole";
	const HttpResponse *response = send_request(arena, sts, role, action, source, token);

	if (!http_succeeded(response))
		throw_failure(arena, response, token != NULL ? token : source.session_token);
	return sts_parse_response(arena, action, response->body);
}

AwsCredentials
sts_assume_role(LakeArena *arena, const StsClient *sts, const StsRole *role,
				AwsCredentials source)
{
	return assume_role(arena, sts, role, source, NULL);
}

const HttpResponse *
sts_try_assume_role(LakeArena *arena, const StsClient *sts, const StsRole *role,
					AwsCredentials source)
{
	return send_request(arena, sts, role, "AssumeRole", source, NULL);
}

AwsCredentials
sts_assume_web_role(LakeArena *arena, const StsClient *sts, const StsRole *role,
					const char *token)
{
	return assume_role(arena, sts, role, (AwsCredentials) {0}, token);
}
