/*
 * AWS signatures and static credentials.
 */
#include "unit.h"

#include "base/text.h"
#include "io/aws/aws_credentials.h"
#include "io/aws/sigv4.h"

#define SIGNING_TIME INT64_C(1440938160000) /* 2015-08-30 12:36:00 */

/* The expected values were computed with botocore. */
static const struct
{
	const char *service;
	const char *method;
	const char *url;
	const char *headers;
	const char *body;
	const char *token;
	const char *signed_headers;
	const char *signature;
}			cases[] = {

	{
		"service", "GET", "https://example.amazonaws.com",
		"", "", NULL,
		"host;x-amz-date",
		"5fa00fa31553b73ebf1942676e86291e8372ff2a2260956d9b8aae1d763fbf31"
	},
	{
		"s3", "GET", "https://h:443/b?prefix=a%2Bb%2F&list-type=2&a-b=1&a=2&a=1",
		"", "", NULL,
		"host;x-amz-content-sha256;x-amz-date",
		"79e40a27776e422ba614337e122e6ee12422af9d8e5ca77afd25bdcd196b5394"
	},
	{
		"s3", "POST", "http://127.0.0.1:9000/b/s%3Db%2Bc//../k?uploads",
		"", "", "to/ken=",
		"host;x-amz-content-sha256;x-amz-date;x-amz-security-token",
		"281ff8d15d518786093ad10376bfacd8a2aa3736b6c86b4a373aea04619c7540"
	},
	{
		"s3", "PUT", "https://h/k",
		"x-amz-meta-a-b: 1\nX-Amz-Meta-A: x   y\nx-amz-meta-a: a\nUser-Agent: u", "data", NULL,
		"host;x-amz-content-sha256;x-amz-date;x-amz-meta-a;x-amz-meta-a-b",
		"9fbdc22ca23d31898260739c24d541177a64655a79d8b66d3512fba2e4cfca74"
	},
	{
		"glue", "GET", "https://h/v1//catalogs/123%3Acat/./x/../a%1Fb/",
		"", "", NULL,
		"host;x-amz-date",
		"8b10ec6998a73f852c8dd7e5d08285077ce73797396120487230f1d72b4c1cae"
	},
	{
		"execute-api", "PUT", "https://h/k",
		"x-amz-content-sha256: UNSIGNED-PAYLOAD", "data", NULL,
		"host;x-amz-content-sha256;x-amz-date",
		"8f42e434ae1c9a678556ae80431f1c8c8daae5d3f7834ecbe6b10d7bf96b8cce"
	},
	{
		"dynamodb", "POST", "https://h/",
		"X-Amz-Target: DynamoDB_20120810.GetItem", "{}", "token",
		"host;x-amz-date;x-amz-security-token;x-amz-target",
		"a4bbf704eaffffa8c7b8045125526c73daefcf34508783f9e238b5e59e058bb7"
	},
};

static void
agrees_with_botocore(LakeArena *arena)
{
	for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++)
	{
		AwsCredentials keys = {
			"AKIDEXAMPLE", "wJalrXUtnFEMI/K7MDENG+bPxRfiCYEXAMPLEKEY", cases[i].token, 0
		};
		HttpRequest request = {.method = cases[i].method, .url = cases[i].url};

		request.headers = http_headers_parse(arena, text_as_bytes(cases[i].headers));
		request.body = text_as_bytes(cases[i].body);
		sigv4_sign(arena, &request, &keys, "us-east-1", cases[i].service, SIGNING_TIME);
		CHECK_STRING(http_header_get(&request.headers, "Authorization"),
					 lake_printf(arena,
								 "AWS4-HMAC-SHA256 Credential=AKIDEXAMPLE/20150830/us-east-1/"
								 "%s/aws4_request, SignedHeaders=%s, Signature=%s",
								 cases[i].service, cases[i].signed_headers, cases[i].signature));
	}
}

static void
selects_credentials(LakeArena *arena)
{
	Properties *map = properties_create(arena);
	HttpRequest request = {.method = "GET", .url = "https://h"};
	AwsCredentialProvider *glue;
	AwsCredentialProvider *s3;
	AwsCredentials keys;

	CHECK_THROWS(LAKE_ERROR_AUTH, "no AWS", aws_credentials_create(arena, map, "s3.", NULL));
	properties_set(map, "client.access-key-id", "id");
	properties_set(map, "client.secret-access-key", "shared");
	properties_set(map, "s3.access-key-id", "id");
	CHECK_THROWS(LAKE_ERROR_AUTH, "both", aws_credentials_create(arena, map, "s3.", NULL));
	properties_set(map, "s3.secret-access-key", "own");
	glue = aws_credentials_create(arena, map, "glue.", NULL);
	s3 = aws_credentials_create(arena, map, "s3.", NULL);
	CHECK_STRING(aws_credentials_get(glue, arena).secret_access_key, "shared");
	CHECK_STRING(aws_credentials_get(s3, arena).secret_access_key, "own");
	CHECK(strcmp(aws_credentials_identity(s3), aws_credentials_identity(glue)) != 0);
	CHECK(strstr(aws_credentials_identity(s3), "own") == NULL);

	properties_set(map, "s3.anonymous", "true");
	keys = aws_credentials_get(aws_credentials_create(arena, map, "s3.", NULL), arena);
	sigv4_sign(arena, &request, &keys, "us-east-1", "s3", SIGNING_TIME);
	CHECK_INT(request.headers.count, 0);
}

static const UnitTest tests[] = {
	UNIT(agrees_with_botocore),
	UNIT(selects_credentials),
};

UNIT_MAIN(tests)
