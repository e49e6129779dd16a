/*
 * The S3 store against a scripted server, for what real servers do not do on
 * demand.  See also test/remote/test_s3_store.c.
 */
#include "base/text.h"
#include "http_server.h"
#include "io/file.h"
#include "io/remote/remote_store.h"
#include "io/s3/s3_dialect.h"
#include "io/uncommitted_files.h"
#include "unit.h"

#define PATH		"s3://b/d/k"
#define LARGE_SIZE	8388609
#define CUSTOMER_KEY "MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3ODlhYmNkZWY="

#define STORED		{.headers = "ETag: 1\r\n"}
#define LOST		{.fault = FAULT_RESET}
#define FAILURE(http, code) {.status = http, .body = "<Error><Code>" code "</Code></Error>"}
#define RANGE(range, etag, text) \
	{.status = 206, .headers = "ETag: " etag "\r\nContent-Range: bytes " range "\r\n", .body = text}
#define LISTING(xml) {.body = "<ListBucketResult>" xml "</ListBucketResult>"}
#define UPLOAD_STARTED \
	{.body = "<InitiateMultipartUploadResult><UploadId>u</UploadId>" \
	 "</InitiateMultipartUploadResult>"}

typedef struct Client
{
	TestServer *server;
	Properties *properties;
	RemoteOptions options;
	StoreScheme schemes[2];
	LakePathRules rules;
	ObjectStore *store;
} Client;

static Client *
client_create(LakeArena *arena, TestServer *server)
{
	Client	   *c = lake_alloc(arena, sizeof *c);

	c->server = server;
	c->options.properties = c->properties = properties_create(arena);
	properties_set(c->properties, "http.max-attempts", "3");
	properties_set(c->properties, "http.backoff-ms", "1");
	properties_set(c->properties, "s3.endpoint", server->url);
	properties_set(c->properties, "s3.access-key-id", "id");
	properties_set(c->properties, "s3.secret-access-key", "secret");
	c->schemes[0] = (StoreScheme) {"s3", &remote_store_ops, &c->options, &s3_dialect};
	path_rules_allow(arena, &c->rules, "s3://b");
	c->store = object_store_create(arena, &c->rules, c->schemes);
	c->store->uncommitted = uncommitted_create(arena);
	return c;
}

#define CLIENT(...) client_create(arena, TEST_SERVER(arena, __VA_ARGS__))

static StoreBackend *
backend_of(Client *c)
{
	PathCandidates candidates;

	return lake_store_resolve(c->store, c->store->arena, PATH, &candidates);
}

/* ---- addressing ---- */

static const char *
url_of(LakeArena *arena, const char *root, const char *region, const char *endpoint,
	   const char *path_style)
{
	Properties *properties = properties_create(arena);

	properties_set(properties, "client.region", region);
	properties_set(properties, "s3.endpoint", endpoint);
	properties_set(properties, "s3.path-style-access", path_style);
	return s3_dialect.get(s3_dialect.open(arena, root, properties, NULL), arena, "/k+").url;
}

static void
addressing_style_fits_the_bucket(LakeArena *arena)
{
	const char *cases[][5] = {
		{"s3://b", NULL, NULL, NULL, "https://b.s3.us-east-1.amazonaws.com//k%2B"},
		{"s3://b", "cn-north-1", NULL, "true", "https://s3.cn-north-1.amazonaws.com.cn/b//k%2B"},
		{"s3://b", "eusc-de-east-1", NULL, NULL, "https://b.s3.eusc-de-east-1.amazonaws.eu//k%2B"},
		{"s3://b", "us-iso-east-1", NULL, NULL, "https://b.s3.us-iso-east-1.c2s.ic.gov//k%2B"},
		{"s3://b", "us-isob-east-1", NULL, NULL, "https://b.s3.us-isob-east-1.sc2s.sgov.gov//k%2B"},
		{"s3://b", "us-isof-east-1", NULL, NULL,
		"https://b.s3.us-isof-east-1.csp.hci.ic.gov//k%2B"},
		{"s3://b", "eu-isoe-west-1", NULL, NULL,
		"https://b.s3.eu-isoe-west-1.cloud.adc-e.uk//k%2B"},
		{"s3://b", "us-gov-west-1", NULL, NULL, "https://b.s3.us-gov-west-1.amazonaws.com//k%2B"},
		{"s3://a.b", NULL, NULL, NULL, "https://s3.us-east-1.amazonaws.com/a.b//k%2B"},
		{"s3://b", "auto", "http://h:9/p/", NULL, "http://h:9/p/b//k%2B"},
		{"s3://b", NULL, "http://h:9", "false", "http://b.h:9//k%2B"},
		{"s3://B", NULL, "http://h", "false", "http://h/B//k%2B"},
		{"s3://b", NULL, "http://10.0.0.1", "false", "http://10.0.0.1/b//k%2B"},
	};

	for (size_t i = 0; i < sizeof cases / sizeof *cases; i++)
		CHECK_STRING(url_of(arena, cases[i][0], cases[i][1], cases[i][2], cases[i][3]),
					 cases[i][4]);
}

static void
names_cannot_alter_the_host(LakeArena *arena)
{
	const char *roots[] = {
		"s3://x#", "s3://x?", "s3://a@x", "s3://x:1", "s3://..", "s3://x\\", "s3://%2e"
	};
	const char *regions[] = {"x.com/", "s3", "s3-us-west-2", "compute-1", ""};

	for (size_t i = 0; i < sizeof roots / sizeof *roots; i++)
		CHECK_THROWS(LAKE_ERROR_INVALID, "bucket", url_of(arena, roots[i], NULL, NULL, NULL));
	for (size_t i = 0; i < sizeof regions / sizeof *regions; i++)
		CHECK_THROWS(LAKE_ERROR_INVALID, "region", url_of(arena, "s3://b", regions[i], NULL, NULL));
}

static void
directory_buckets_are_refused(LakeArena *arena)
{
	CHECK_THROWS(LAKE_ERROR_UNSUPPORTED, "S3 Express",
				 url_of(arena, "s3://b--use1-az4--x-s3", NULL, NULL, NULL));
	CHECK_STRING(url_of(arena, "s3://b--x-s3-c", NULL, "http://h", NULL),
				 "http://h/b--x-s3-c//k%2B");
}

/* A remote signer bypasses the authorize operation, so the builders must add the header. */
static void
requester_pays_for_every_request(LakeArena *arena)
{
	const char *key = "k";
	RemoteUpload upload = {.key = key, .id = "u"};
	RemotePart	part = {.number = 1, .bytes = text_as_bytes("x")};
	Properties *properties = properties_create(arena);

	properties_set(properties, "s3.sse.type", "custom");
	properties_set(properties, "s3.sse.key", CUSTOMER_KEY);
	for (int pays = 0; pays <= 1; pays++)
	{
		RemoteBucket *bucket = s3_dialect.open(arena, "s3://b", properties, NULL);
		HttpRequest requests[] = {
			s3_dialect.get(bucket, arena, key),
			s3_dialect.put(bucket, arena, key, part.bytes, true),
			s3_dialect.list(bucket, arena, &(ListRequest) {.prefix = ""}),
			s3_dialect.remove(bucket, arena, key),
			s3_dialect.remove_batch(bucket, arena, &key, 1),
			s3_dialect.begin_upload(bucket, arena, &upload),
			s3_dialect.put_part(bucket, arena, &upload, &part),
			s3_dialect.complete_upload(bucket, arena, &upload, &key, 1),
			s3_dialect.abort_upload(bucket, arena, &upload)
		};

		for (size_t i = 0; i < sizeof requests / sizeof *requests; i++)
		{
			const char *payer = http_header_get(&requests[i].headers, "x-amz-request-payer");

			CHECK_STRING(payer != NULL ? payer : "owner", pays ? "requester" : "owner");
		}
		properties_set(properties, "s3.requester-pays-enabled", "true");
	}
}

static void
bucket_is_never_treated_as_an_object(LakeArena *arena)
{
	Client	   *c = CLIENT(STORED);

	CHECK(lake_file_find(c->store, arena, "s3://b/") == NULL);
	CHECK(!lake_store_try_overwrite(c->store, arena, "s3://b", text_as_bytes("")));
	CHECK_THROWS(LAKE_ERROR_INVALID, "name", lake_output_create(c->store, "s3://b/d/.."));
	CHECK_THROWS(LAKE_ERROR_INTERNAL, "not a file", lake_store_remove(c->store, arena, "s3://b//"));
	lake_store_try_remove(c->store, "s3://b/../c/k");
	CHECK_INT(c->server->request_count, 0);
}

/* ---- reading ---- */

/* Read bytes 2 to 4 of a 10-byte file, twice. */
static const char *
read_range(Client *c)
{
	InputFile  *file = lake_file_open_sized(c->store, c->store->arena, PATH, 10, FILE_DATA, "file");
	char	   *text = lake_alloc(c->store->arena, 4);

	lake_file_read(file, 2, 3, text);
	lake_file_read(file, 2, 3, text);
	return text;
}

static void
ranges_are_verified(LakeArena *arena)
{
	CHECK_STRING(read_range(CLIENT(FAILURE(200, "InternalError"), RANGE("2-4/10", "1", "abc"))),
				 "abc");
	CHECK_THROWS(LAKE_ERROR_IO, "range", read_range(CLIENT(RANGE("3-5/10", "1", "abc"))));
	CHECK_THROWS(LAKE_ERROR_IO, "range", read_range(CLIENT(RANGE("2-3/10", "1", "ab"))));
	CHECK_THROWS(LAKE_ERROR_IO, "range", read_range(CLIENT(RANGE("2-4/10", "1", "ab"))));
	CHECK_THROWS(LAKE_ERROR_IO, "range", read_range(CLIENT(RANGE("2-4/*", "1", "abc"))));
	CHECK_THROWS(LAKE_ERROR_IO, "range",
				 read_range(CLIENT({.headers = "ETag: 1\r\n", .body = "0123456789"})));
	CHECK_THROWS(LAKE_ERROR_CORRUPT, "size", read_range(CLIENT(RANGE("2-4/11", "1", "abc"))));
	CHECK_THROWS(LAKE_ERROR_CORRUPT, "size", read_range(CLIENT(FAILURE(416, "InvalidRange"))));
	CHECK_THROWS(LAKE_ERROR_IO, "replaced",
				 read_range(CLIENT(RANGE("2-4/10", "1", "abc"), RANGE("2-4/10", "2", "abc"))));
}

static void
errors_name_their_cause(LakeArena *arena)
{
	Client	   *c = CLIENT({.status = 400, .body = "<Error><Code>InvalidToken</Code>"
	"<Message>bad 'hush' " CUSTOMER_KEY " d/k end</Message></Error>"});

	properties_set(c->properties, "s3.session-token", "hush");
	CHECK_THROWS(LAKE_ERROR_AUTH, "InvalidToken: bad ... ... ... end", read_range(c));
	CHECK_INT(c->server->request_count, 1);
	server_stop(c->server);
	CHECK_THROWS(LAKE_ERROR_CONNECTION, "could not connect", read_range(c));
	CHECK_THROWS(LAKE_ERROR_AUTH, "clock skew",
				 read_range(CLIENT(FAILURE(403, "RequestTimeTooSkewed"))));
	CHECK_THROWS(LAKE_ERROR_IO, "bucket is in region eu-west-1",
				 read_range(CLIENT({.status = 301,
									.headers = "x-amz-bucket-region: eu-west-1\r\n"})));
	CHECK_THROWS(LAKE_ERROR_IO, "404", read_range(CLIENT({.status = 404, .body = "<html/>"})));
}

static void
list_directory(Client *c)
{
	LakeListEntry *entries;
	size_t		count;

	lake_store_list(c->store, c->store->arena, "s3://b/d", &entries, &count);
}

#define ONE_PREFIX(name) \
	LISTING("<IsTruncated>false</IsTruncated>" \
			"<CommonPrefixes><Prefix>" name "</Prefix></CommonPrefixes>")

static void
bad_listings_are_errors(LakeArena *arena)
{
	list_directory(CLIENT(ONE_PREFIX("d/x/")));
	CHECK_THROWS(LAKE_ERROR_CORRUPT, "elsewhere", list_directory(CLIENT(ONE_PREFIX("e/x/"))));
	CHECK_THROWS(LAKE_ERROR_CORRUPT, "elsewhere", list_directory(CLIENT(ONE_PREFIX("d/../x/"))));
	CHECK_THROWS(LAKE_ERROR_IO, "not from S3", list_directory(CLIENT({.body = "<html/>"})));
	CHECK_THROWS(LAKE_ERROR_CORRUPT, "Token",
				 list_directory(CLIENT(LISTING("<IsTruncated>true</IsTruncated>"))));
	CHECK_THROWS(LAKE_ERROR_LIMIT, "repeated",
				 list_directory(CLIENT(LISTING("<IsTruncated>true</IsTruncated>"
											   "<NextContinuationToken>t</NextContinuationToken>"))));
}

/* ---- writing ---- */

static PutResult
put_if_absent(Client *c)
{
	StoreError	error;

	return remote_store_ops.put(backend_of(c), PATH, text_as_bytes("ours"), true, &error);
}

static void
conditional_put_resolves_lost_responses(LakeArena *arena)
{
	const ServerReply exists = FAILURE(412, "PreconditionFailed");
	Client	   *unreachable = CLIENT(STORED);

	CHECK_INT(put_if_absent(CLIENT(LOST, exists, RANGE("0-3/4", "1", "ours"))), PUT_OK);
	CHECK_INT(put_if_absent(CLIENT(LOST, exists, RANGE("0-3/4", "1", "hers"))), PUT_EXISTS);
	CHECK_INT(put_if_absent(CLIENT(LOST, exists, RANGE("0-4/9", "1", "ourse"))), PUT_EXISTS);
	CHECK_INT(put_if_absent(CLIENT(LOST, exists, LOST)), PUT_UNKNOWN);
	CHECK_INT(put_if_absent(CLIENT(LOST, FAILURE(403, "AccessDenied"))), PUT_UNKNOWN);
	CHECK_INT(put_if_absent(CLIENT(LOST, LOST, LOST, FAILURE(404, "NoSuchKey"))), PUT_UNKNOWN);
	CHECK_INT(put_if_absent(CLIENT(FAILURE(200, "InternalError"))), PUT_UNKNOWN);
	CHECK_INT(put_if_absent(CLIENT(FAILURE(409, "ConditionalRequestConflict"), STORED)), PUT_OK);
	CHECK_INT(put_if_absent(CLIENT(FAILURE(403, "AccessDenied"))), PUT_REJECTED);
	server_stop(unreachable->server);
	CHECK_INT(put_if_absent(unreachable), PUT_FAILED);
}

static void
write_large(Client *c)
{
	lake_store_put(c->store, PATH,
				   (LakeBytes) {lake_alloc(c->store->arena, LARGE_SIZE), LARGE_SIZE});
	uncommitted_sync(c->store, c->store->uncommitted);
}

static void
completion_must_be_confirmed(LakeArena *arena)
{
	Client	   *c = CLIENT(UPLOAD_STARTED, STORED, STORED, {.body = "  "},
						   FAILURE(200, "InvalidPart"), FAILURE(404, "NoSuchKey"));

	CHECK_THROWS(LAKE_ERROR_IO, "InvalidPart", write_large(c));
	uncommitted_discard(c->store->uncommitted, PATH);
	/* The upload is aborted while the object is deleted, in either order. */
	CHECK(server_saw(c->server, 6, "DELETE /b/d/k?uploadId=u ") ||
		  server_saw(c->server, 7, "DELETE /b/d/k?uploadId=u "));
}

static void
lost_completion_with_a_customer_key(LakeArena *arena)
{
	Client	   *c = CLIENT(UPLOAD_STARTED, STORED, STORED, LOST, FAILURE(404, "NoSuchUpload"),
						   RANGE("0-0/8388609", "1", "x"));

	properties_set(c->properties, "s3.sse.key", CUSTOMER_KEY);
	CHECK_THROWS(LAKE_ERROR_INVALID, "requires type", read_range(c));
	properties_set(c->properties, "s3.sse.type", "kms");
	CHECK_THROWS(LAKE_ERROR_INVALID, "customer key", read_range(c));
	properties_set(c->properties, "s3.sse.type", "custom");
	write_large(c);
	for (int i = 0; i < 6; i++)
		CHECK(server_saw(c->server, i, "customer-key: " CUSTOMER_KEY));
}

static void
failed_upload_is_sent_again(LakeArena *arena)
{
	Client	   *c = CLIENT(FAILURE(403, "AccessDenied"), STORED);
	size_t		size = 3 << 20;

	/* Opening a file of this size uploads it. */
	lake_store_put(c->store, PATH, (LakeBytes) {lake_alloc(arena, size), size});
	CHECK_THROWS(LAKE_ERROR_FORBIDDEN, "write", lake_file_find(c->store, arena, PATH));
	uncommitted_sync(c->store, c->store->uncommitted);
	CHECK_INT(c->server->requests[1].body.len, size);
}

static void
partial_batch_deletion_is_counted(LakeArena *arena)
{
	Client	   *c = CLIENT({.body = "<DeleteResult><Error/></DeleteResult>"},
						   FAILURE(403, "AccessDenied"), {.status = 204});
	const char *paths[] = {"s3://b/1", "s3://b/2", "s3://b/3"};
	StoreError	error;

	CHECK_INT(remote_store_ops.remove(backend_of(c), paths, 3, &error), 1);
	CHECK_INT(error.code, LAKE_ERROR_FORBIDDEN);
}

/* ---- credentials ---- */

static int	generation;

static const Properties *
vend_token(RemoteDelegate *delegate, LakeArena *arena, const Properties *base, const char *path)
{
	Properties *properties = properties_copy(arena, base);

	(void) delegate;
	(void) path;
	properties_set(properties, "s3.session-token", lake_printf(arena, "token%d", generation));
	return properties;
}

static bool
renew_token(RemoteDelegate *delegate, const char *path)
{
	(void) delegate;
	(void) path;
	generation++;
	return true;
}

static void
reject_first_token(const ServerRequest *request, ServerReply *reply)
{
	if (strstr(request->text, "token0") != NULL)
		*reply = (ServerReply) FAILURE(400, "ExpiredToken");
}

static RemoteDelegate vendor = {"catalog", vend_token, renew_token, NULL};

static void
expired_token_is_renewed_once(LakeArena *arena)
{
	Client	   *c = CLIENT({.headers = "ETag: 1\r\n", .handler = reject_first_token});

	c->options.delegate = &vendor;
	for (int i = 0; i < 5; i++)
		lake_store_put(c->store, lake_printf(arena, PATH "%d", i), text_as_bytes("x"));
	uncommitted_sync(c->store, c->store->uncommitted);
	CHECK_INT(generation, 1);

	/* Each upload was started before the first one was awaited. */
	CHECK_INT(c->server->request_count, 10);
}

static void
cache_scope_depends_on_credentials(LakeArena *arena)
{
	Client	   *first = CLIENT(STORED);
	Client	   *other_secret = client_create(arena, first->server);
	Client	   *vended = client_create(arena, first->server);
	const char *scope = backend_of(first)->cache_scope;

	properties_set(other_secret->properties, "s3.secret-access-key", "guess");
	vended->options.delegate = &vendor;
	CHECK_STRING(backend_of(client_create(arena, first->server))->cache_scope, scope);
	CHECK(strcmp(backend_of(other_secret)->cache_scope, scope) != 0);
	CHECK(strcmp(backend_of(vended)->cache_scope, scope) != 0);
	CHECK(strcmp(backend_of(CLIENT(STORED))->cache_scope, scope) != 0);
}

static void
anonymous_requests_are_not_signed(LakeArena *arena)
{
	Client	   *c = CLIENT(RANGE("2-4/10", "1", "abc"));

	properties_set(c->properties, "s3.anonymous", "true");
	CHECK_STRING(read_range(c), "abc");
	CHECK(!server_saw(c->server, 0, "Signature"));
}

/* Returns the outcome of a redirect to a region, and sets *url to that of the next attempt. */
static RemoteOutcome
redirect(LakeArena *arena, const char *root, const char *region, const char **url)
{
	RemoteBucket *bucket = s3_dialect.open(arena, root, NULL, NULL);
	HttpRequest request = s3_dialect.get(bucket, arena, "k");
	HttpResponse response = {.status = 301};
	RemoteOutcome outcome;

	http_header_set(arena, &response.headers, "x-amz-bucket-region", region);
	outcome = s3_dialect.classify(bucket, arena, &request, &response).outcome;
	(void) s3_dialect.locate(bucket, arena, &request);
	*url = request.url;
	return outcome;
}

static void
region_selects_a_host_of_the_same_partition(LakeArena *arena)
{
	const char *refused[] = {"us-east-1", "cn-north-1", "s3", "x.example.com/"};
	const char *url;

	CHECK_INT(redirect(arena, "s3://away", "eu-west-1", &url), REMOTE_MOVED);
	CHECK_STRING(url, "https://away.s3.eu-west-1.amazonaws.com/k");
	CHECK_INT(redirect(arena, "s3://a.way", "eu-west-2", &url), REMOTE_MOVED);
	CHECK_STRING(url, "https://s3.eu-west-2.amazonaws.com/a.way/k");
	for (size_t i = 0; i < sizeof refused / sizeof *refused; i++)
	{
		CHECK_INT(redirect(arena, "s3://home", refused[i], &url), REMOTE_FAILED);
		CHECK_STRING(url, "https://home.s3.us-east-1.amazonaws.com/k");
	}
}

static void
region_is_learned_once(LakeArena *arena)
{
	Client	   *c = CLIENT({.status = 400,
						   .body = "<Error><Code>AuthorizationHeaderMalformed</Code>"
						   "<Region>ap-south-1</Region></Error>"},
						   RANGE("2-4/10", "1", "abc"));

	CHECK_STRING(read_range(c), "abc");
	CHECK_STRING(read_range(client_create(arena, c->server)), "abc");
	CHECK_INT(c->server->request_count, 5);
	CHECK(server_saw(c->server, 1, "/ap-south-1/s3/"));
	CHECK(server_saw(c->server, 3, "/ap-south-1/s3/"));
}

/* Cloudflare R2 */
static void
etag_is_quoted_if_the_service_insists(LakeArena *arena)
{
	Client	   *c = CLIENT(RANGE("0-2/3", "\"e\"", "old"), FAILURE(400, "InvalidArgument"), STORED);
	StoreError	error;

	CHECK_INT(lake_store_replace(c->store, arena, PATH, text_as_bytes("old"), text_as_bytes("new"),
								 &error), PUT_OK);
	CHECK(server_saw(c->server, 1, "If-Match: e") && server_saw(c->server, 2, "If-Match: \"e\""));
}

static const UnitTest tests[] = {
	UNIT(region_selects_a_host_of_the_same_partition),
	UNIT(region_is_learned_once),
	UNIT(etag_is_quoted_if_the_service_insists),
	UNIT(addressing_style_fits_the_bucket),
	UNIT(names_cannot_alter_the_host),
	UNIT(directory_buckets_are_refused),
	UNIT(requester_pays_for_every_request),
	UNIT(bucket_is_never_treated_as_an_object),
	UNIT(ranges_are_verified),
	UNIT(errors_name_their_cause),
	UNIT(bad_listings_are_errors),
	UNIT(conditional_put_resolves_lost_responses),
	UNIT(completion_must_be_confirmed),
	UNIT(lost_completion_with_a_customer_key),
	UNIT(failed_upload_is_sent_again),
	UNIT(partial_batch_deletion_is_counted),
	UNIT(expired_token_is_renewed_once),
	UNIT(cache_scope_depends_on_credentials),
	UNIT(anonymous_requests_are_not_signed),
};

UNIT_MAIN(tests)
