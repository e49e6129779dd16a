/*
 * The probe that a store must pass before its credentials are vended.
 *
 * Compatible stores accept session policies that they do not fully enforce.  Ceph 16, for example,
 * lets a session assume its role again without the policy.  So we vend credentials for a new
 * directory, and misuse them as a client could.  Only AccessDenied counts as a refusal, since any
 * other failure says nothing about the client's next attempt.
 */
#include <stdio.h>
#include <string.h>

#include "base/random.h"
#include "base/text.h"
#include "io/aws/aws_sts.h"
#include "io/http/digest.h"
#include "io/http/http.h"
#include "io/http/http_time.h"
#include "io/location.h"
#include "io/s3/s3_bucket.h"
#include "io/s3/s3_dialect.h"
#include "io/s3/s3_probe.h"
#include "io/s3/s3_vending.h"

#define TIMEOUT_MS			(10 * 1000)
#define MAX_OBJECTS			3

/* A store can be reconfigured at any time, so results expire. */
#define PASS_LIFETIME_US	(600 * INT64_C(1000000))
#define FAILURE_LIFETIME_US	(5 * INT64_C(1000000))
#define CACHE_SIZE			64

typedef struct VendProbe
{
	LakeArena  *arena;
	const Properties *properties;
	HttpOptions http;
	const char *root;			/* "s3://bucket" */
	const char *prefix;			/* the key of the directory that is granted */
	RemoteBucket *owner;		/* with our own credentials */
	RemoteBucket *client;		/* with the vended ones */
	const char *written[MAX_OBJECTS];	/* keys of objects that may exist */
	size_t		written_count;
} VendProbe;

typedef struct VendProbeResult
{
	char		identity[65];	/* SHA-256 in hexadecimal */
	int64_t		expires_us;		/* on the monotonic clock */
	bool		has_passed;
	LakeErrorCode code;
	char		message[512];
} VendProbeResult;

static VendProbeResult results[CACHE_SIZE];

/* ---- responses ---- */

static bool
is_refusal(LakeArena *arena, const HttpResponse *response)
{
	const char *code = sts_error_code(arena, response);

	return response->status == 403 && code != NULL && strcmp(code, "AccessDenied") == 0;
}

[[noreturn]] static void
throw_inconclusive(LakeArena *arena, const HttpResponse *response, const char *action)
{
	http_throw(response, aws_error_detail(arena, sts_error_code(arena, response), NULL, NULL),
			   "unexpected result of the attempt to %s", action);
}

static void
expect_success(LakeArena *arena, const HttpResponse *response, const char *action)
{
	if (!http_succeeded(response))
		throw_inconclusive(arena, response, action);
}

static void
expect_refusal(LakeArena *arena, const HttpResponse *response, const char *action)
{
	if (http_succeeded(response))
		lake_throw(LAKE_ERROR_UNSUPPORTED,
				   "cannot vend credentials, because the store allows them to %s", action);
	if (!is_refusal(arena, response))
		throw_inconclusive(arena, response, action);
}

/* ---- STS ---- */

static const HttpResponse *
assume_role_at(const VendProbe *probe, const char *endpoint, const Properties *keys, bool presigns)
{
	LakeArena  *arena = probe->arena;
	StsClient	sts = {endpoint, s3_configured_region(probe->properties), probe->http, presigns};
	StsRole		role = {
		.arn = properties_get(probe->properties, S3_VEND_ROLE), .session_name = "lakefdw-probe"
	};
	AwsCredentialProvider *provider = aws_credentials_create(arena, keys, "s3.", &probe->http);

	return sts_try_assume_role(arena, &sts, &role, aws_credentials_get(provider, arena));
}

/*
 * Tries another endpoint or form of signature than we use ourselves.  A store that does not support
 * it rejects our own credentials in the same way as the client's.
 */
static void
probe_role_variant(const VendProbe *probe, const char *endpoint, const Properties *vended,
				   bool presigns, const char *action)
{
	const HttpResponse *response = assume_role_at(probe, endpoint, vended, presigns);

	if ((response->status == 400 || response->status == 405) && !response->had_transient_error &&
		assume_role_at(probe, endpoint, probe->properties, presigns)->status == response->status)
		return;
	expect_refusal(probe->arena, response, action);
}

/*
 * Compatible stores serve STS at their S3 endpoint, even if we use another.  A proxy that filters
 * requests can overlook a session token in the query string.
 */
static void
probe_role(const VendProbe *probe, const Properties *vended)
{
	const char *s3 = properties_get(probe->properties, "s3.endpoint");
	const char *sts = properties_get(probe->properties, "sts.endpoint");

	if (sts == NULL)
		sts = s3;
	expect_refusal(probe->arena, assume_role_at(probe, sts, vended, false),
				   "assume the role again");
	probe_role_variant(probe, sts, vended, true, "assume the role with a presigned URL");
	if (s3 == NULL || strcmp(sts, s3) == 0)
		return;
	probe_role_variant(probe, s3, vended, false, "assume the role again at the S3 endpoint");
	probe_role_variant(probe, s3, vended, true,
					   "assume the role with a presigned URL at the S3 endpoint");
}

/* ---- objects ---- */

static const HttpResponse *
send_as(const VendProbe *probe, LakeArena *arena, RemoteBucket *bucket, HttpRequest request)
{
	s3_bucket_authorize(bucket, arena, &request);
	return http_perform(arena, &probe->http, &request);
}

static const HttpResponse *
put_as(VendProbe *probe, RemoteBucket *bucket, const char *key)
{
	probe->written[probe->written_count++] = key;
	return send_as(probe, probe->arena, bucket,
				   s3_dialect.put(bucket, probe->arena, key, text_as_bytes("probe"), false));
}

/* The other directory's name begins with that of the granted one, as a table's can. */
static void
probe_objects(VendProbe *probe)
{
	LakeArena  *arena = probe->arena;
	RemoteBucket *client = probe->client;
	const char *own_file = lake_printf(arena, "%s/file", probe->prefix);
	const char *other = lake_printf(arena, "%s-other/", probe->prefix);
	const char *other_file = lake_printf(arena, "%sfile", other);
	const struct
	{
		const char *action;
		HttpRequest request;
	}			escapes[] = {
		{"list the bucket", s3_dialect.list(client, arena, &(ListRequest) {.prefix = ""})},
		{"list another directory",
		s3_dialect.list(client, arena, &(ListRequest) {.prefix = other})},
		{"read in another directory", s3_dialect.get(client, arena, other_file)},
		{"delete in another directory", s3_dialect.remove(client, arena, other_file)}
	};

	/* S3 denies access to a missing object, even if it could be read. */
	expect_success(arena, put_as(probe, probe->owner, other_file),
				   "write with the server's credentials");
	expect_success(arena, put_as(probe, client, own_file), "write in the granted directory");
	expect_refusal(arena, put_as(probe, client, lake_printf(arena, "%snew", other)),
				   "write in another directory");
	for (size_t i = 0; i < sizeof escapes / sizeof *escapes; i++)
		expect_refusal(arena, send_as(probe, arena, client, escapes[i].request), escapes[i].action);

	/* Coming last, this shows that the credentials were valid throughout. */
	expect_success(arena, send_as(probe, arena, client, s3_dialect.get(client, arena, own_file)),
				   "read in the granted directory");
}

/* LakeGuardedFn.  A cleanup has little time, so the requests run concurrently. */
static void
delete_objects(LakeArena *arena, void *arg)
{
	const VendProbe *probe = arg;
	HttpCall   *calls[MAX_OBJECTS];

	for (size_t i = 0; i < probe->written_count; i++)
	{
		HttpRequest request = s3_dialect.remove(probe->owner, arena, probe->written[i]);

		s3_bucket_authorize(probe->owner, arena, &request);
		calls[i] = http_start(arena, &probe->http, &request);
	}
	for (size_t i = 0; i < probe->written_count; i++)
	{
		const HttpResponse *response = http_wait(calls[i]);

		if (!http_succeeded(response) && response->status != 404)
			http_throw(response, NULL, "could not delete \"%s\"", probe->written[i]);
	}
}

/* Arena callback, so that it also runs after a query cancel */
static void
clean_up(void *arg)
{
	VendProbe  *probe = arg;
	StoreError	error;

	if (probe->written_count > 0 && !http_run_cleanup(delete_objects, probe, &error))
		lake_log(LAKE_LOG_WARNING, "probe of vended credentials may have left files: %s",
				 error.message);
}

/* ---- the probe ---- */

/* LakeGuardedFn */
static void
run_steps(LakeArena *arena, void *arg)
{
	VendProbe  *probe = arg;
	S3Grant		grant = {location_join(arena, probe->root, probe->prefix), PATH_WRITE};
	const Properties *vended = s3_vend(arena, probe->properties, "probe", &grant, 1);

	probe_role(probe, vended);
	probe->client = s3_dialect.open(arena, probe->root, vended, &probe->http);
	probe_objects(probe);
}

static VendProbeResult
run_probe(LakeArena *parent, const Properties *properties, const char *location)
{
	LakeArena  *arena = lake_arena_create(parent, "lake vending probe");
	VendProbe  *probe = lake_alloc(arena, sizeof *probe);
	VendProbeResult result = {0};
	StoreError	error = {0};
	unsigned long long id;

	random_fill(&id, sizeof id);
	location = location_join(arena, location_normalize(arena, location),
							 lake_printf(arena, "lakefdw-probe-%016llx", id));
	probe->arena = arena;
	probe->properties = properties;
	probe->http = http_options_from_properties(arena, properties, NULL);
	probe->root = location_root(arena, location);
	probe->prefix = location + strlen(probe->root) + 1;
	probe->owner = s3_dialect.open(arena, probe->root, properties, &probe->http);
	lake_defer(arena, clean_up, probe);
	result.has_passed = http_run_guarded(run_steps, probe, TIMEOUT_MS, &error);

	/* Caching a canceled probe would fail other clients' requests. */
	lake_check_interrupts();
	lake_arena_destroy(arena);
	result.code = error.code;
	snprintf(result.message, sizeof result.message, "%.511s", error.message);
	result.expires_us = http_monotonic_us() +
		(result.has_passed ? PASS_LIFETIME_US : FAILURE_LIFETIME_US);
	return result;
}

/* The lengths keep one server's options from imitating another's. */
static const char *
probe_identity(LakeArena *arena, const Properties *properties, const char *location)
{
	const char *text = lake_printf(arena, "%zu:%s", strlen(location), location);

	for (int i = 0; i < properties->count; i++)
	{
		const KeyValue *pair = &properties->items[i];

		text = lake_printf(arena, "%s%zu:%s%zu:%s", text, strlen(pair->key), pair->key,
						   strlen(pair->value), pair->value);
	}
	return digest_to_hex(arena, digest_sha256(arena, text_as_bytes(text)));
}

/* Returns the entry with an identity, or else the one that expires first. */
static VendProbeResult *
find_result(const char *identity)
{
	VendProbeResult *oldest = results;

	for (VendProbeResult *result = results; result < results + CACHE_SIZE; result++)
	{
		if (strcmp(result->identity, identity) == 0)
			return result;
		if (result->expires_us < oldest->expires_us)
			oldest = result;
	}
	return oldest;
}

void
s3_probe_vending(LakeArena *arena, const Properties *properties, const char *location, bool force)
{
	const char *identity = probe_identity(arena, properties, location);
	VendProbeResult *result = find_result(identity);

	if (force || strcmp(result->identity, identity) != 0 ||
		http_monotonic_us() >= result->expires_us)
	{
		*result = run_probe(arena, properties, location);
		snprintf(result->identity, sizeof result->identity, "%s", identity);
	}
	if (result->has_passed)
		return;
	if (result->code == LAKE_ERROR_UNSUPPORTED)
		lake_throw_hint(result->code,
						"Drop the server's option vend_role_arn and give clients their own keys, or use a store that enforces session policies.",
						"%s", result->message);
	lake_throw_hint(result->code == LAKE_ERROR_CONNECTION || result->code == LAKE_ERROR_AUTH ?
					result->code : LAKE_ERROR_IO,
					"Check that S3 and STS are available, and that the server's owner and the role in vend_role_arn can read and write the warehouse.",
					"could not verify the limits of vended credentials: %s", result->message);
}
