/*
 * The address and settings of an S3 bucket.
 *
 * Bucket names come from table metadata, and regions from roles that may not
 * choose an endpoint.  Both become part of a host name, so they are validated.
 */
#include <string.h>
#include <strings.h>

#include "base/hash.h"
#include "base/text.h"
#include "io/aws/sigv4.h"
#include "io/http/digest.h"
#include "io/http/url.h"
#include "io/s3/s3_bucket.h"

#define DEFAULT_REGION	"us-east-1"
#define LABEL_CHARS		"abcdefghijklmnopqrstuvwxyz0123456789-"
#define NAME_CHARS		LABEL_CHARS "ABCDEFGHIJKLMNOPQRSTUVWXYZ_"
#define SSE_HEADER		"x-amz-server-side-encryption"
#define MAX_REGION_LENGTH 63

/* How many buckets a process remembers as being outside the configured region */
#define MAX_LEARNED		64

typedef struct LearnedRegion
{
	uint64_t	identity;		/* of the bucket; 0 if the entry is unused */
	char		region[MAX_REGION_LENGTH + 1];
} LearnedRegion;

static LearnedRegion learned[MAX_LEARNED];
static size_t learned_count;

static bool
consists_of(const char *text, const char *allowed, size_t max_len)
{
	size_t		len = strspn(text, allowed);

	return len > 0 && len <= max_len && text[len] == '\0';
}

bool
s3_region_is_valid(const char *text)
{
	return text != NULL && consists_of(text, NAME_CHARS, MAX_REGION_LENGTH);
}

const char *
s3_configured_region(const Properties *properties)
{
	const char *region = properties_get(properties, "s3.region");

	if (region == NULL)
		region = properties_get(properties, "client.region");
	if (region == NULL)
		return DEFAULT_REGION;
	if (!s3_region_is_valid(region))
		lake_throw(LAKE_ERROR_INVALID, "invalid S3 region \"%s\"", region);
	return region;
}

/* A name with dots would not match the service's wildcard certificate. */
static bool
allows_virtual_host(const Url *endpoint, const char *name)
{
	return consists_of(name, LABEL_CHARS, 63) && name[0] != '-' &&
		endpoint->host[0] != '[' && !consists_of(endpoint->host, "0123456789.", 15) &&
		strcmp(endpoint->host, "localhost") != 0;
}

/* See the S3 User Guide, "Virtual hosting of buckets". */
static const char *
bucket_url(LakeArena *arena, const Properties *properties, const char *region,
		   const char *name)
{
	const char *custom = properties_get(properties, "s3.endpoint");
	const char *text = custom != NULL ? custom : aws_default_endpoint(arena, "s3", region);
	Url			endpoint = url_require(arena, text, "S3 endpoint");

	if (strchr(text, '?') != NULL)
		lake_throw(LAKE_ERROR_INVALID, "S3 endpoint cannot have a query string");
	if (!consists_of(name, NAME_CHARS ".", 255) || name[0] == '.')
		lake_throw(LAKE_ERROR_INVALID, "invalid bucket name \"%s\"", name);
	if (properties_get_bool(properties, "s3.path-style-access", custom != NULL) ||
		!allows_virtual_host(&endpoint, name))
		return url_join(arena, text, name);
	return lake_printf(arena, "%s://%s.%s%s", endpoint.is_https ? "https" : "http", name,
					   endpoint.authority, endpoint.path[0] == '\0' ? "/" : endpoint.path);
}

/*
 * Is the bucket's name the first label or a path segment of a custom endpoint?
 * That is a common mistake, but it can also be a coincidence.
 */
static bool
endpoint_has_name(LakeArena *arena, const Properties *properties, const char *name)
{
	const char *custom = properties_get(properties, "s3.endpoint");
	size_t		len = strlen(name);
	Url			endpoint;

	if (custom == NULL || !url_parse(arena, custom, &endpoint))
		return false;
	return (strncmp(endpoint.host, name, len) == 0 && endpoint.host[len] == '.') ||
		strstr(url_join(arena, endpoint.path, ""), lake_printf(arena, "/%s/", name)) != NULL;
}

static HttpHeaders
add_customer_key(LakeArena *arena, HttpHeaders headers, const char *key)
{
	LakeBytes	raw;

	if (key == NULL || !digest_from_base64(arena, key, &raw) || raw.len != 32)
		lake_throw(LAKE_ERROR_INVALID,
				   "encryption with a customer key requires a 256-bit key in base64");
	http_header_set(arena, &headers, SSE_HEADER "-customer-algorithm", "AES256");
	http_header_set(arena, &headers, SSE_HEADER "-customer-key", key);
	http_header_set(arena, &headers, SSE_HEADER "-customer-key-md5",
					digest_to_base64(arena, digest_md5(arena, raw)));
	return headers;
}

static void
configure_encryption(S3Bucket *bucket)
{
	const char *type = properties_get(bucket->properties, "s3.sse.type");
	const char *key = properties_get(bucket->properties, "s3.sse.key");
	HttpHeaders *headers = &bucket->create_headers;

	/* Ignoring the key would silently store data without it. */
	if (key != NULL && (type == NULL || strcasecmp(type, "none") == 0 ||
						strcasecmp(type, "s3") == 0))
		lake_throw(LAKE_ERROR_INVALID,
				   "server-side encryption key requires type kms, dsse-kms or custom");
	if (type == NULL || strcasecmp(type, "none") == 0)
		return;
	if (strcasecmp(type, "s3") == 0)
		http_header_set(bucket->arena, headers, SSE_HEADER, "AES256");
	else if (strcasecmp(type, "kms") == 0 || strcasecmp(type, "dsse-kms") == 0)
	{
		/* Unlike a customer key, an ID is not secret and has no padding. */
		if (key != NULL && strchr(key, '=') != NULL)
			lake_throw(LAKE_ERROR_INVALID, "cannot use a customer key for encryption with KMS");
		http_header_set(bucket->arena, headers, SSE_HEADER,
						strcasecmp(type, "kms") == 0 ? "aws:kms" : "aws:kms:dsse");
		http_header_set(bucket->arena, headers, SSE_HEADER "-aws-kms-key-id", key);
	}
	else if (strcasecmp(type, "custom") == 0)
		*headers = bucket->access_headers = add_customer_key(bucket->arena, bucket->headers, key);
	else
		lake_throw_hint(LAKE_ERROR_INVALID,
						"Valid types are none, s3, kms, dsse-kms and custom.",
						"invalid type of server-side encryption");
}

RemoteBucket *
s3_bucket_open(LakeArena *arena, const char *root, const Properties *properties,
			   const HttpOptions *http)
{
	S3Bucket   *bucket = lake_alloc(arena, sizeof *bucket);
	const char *name = strstr(root, "://") + 3;
	const char *service = properties_get(properties, "s3.endpoint");

	bucket->arena = arena;
	bucket->properties = properties;
	bucket->http = http;
	bucket->region = s3_configured_region(properties);
	bucket->url = bucket_url(arena, properties, bucket->region, name);
	bucket->name = name;
	if (service == NULL)
		service = aws_region_domain(bucket->region);
	bucket->identity = hash_xxh64(name, strlen(name), hash_xxh64(service, strlen(service), 0)) | 1;
	bucket->is_named_twice = endpoint_has_name(arena, properties, name);
	bucket->sends_md5 = properties_get_bool(properties, "s3.checksum-enabled", false);
	if (properties_get_bool(properties, "s3.requester-pays-enabled", false))
		http_header_set(arena, &bucket->headers, "x-amz-request-payer", "requester");
	bucket->create_headers = bucket->access_headers = bucket->headers;
	configure_encryption(bucket);
	return bucket;
}

static LearnedRegion *
find_learned(const S3Bucket *bucket)
{
	for (int i = 0; i < MAX_LEARNED; i++)
	{
		if (learned[i].identity == bucket->identity)
			return &learned[i];
	}
	return NULL;
}

static const char *
actual_region(const S3Bucket *bucket)
{
	const LearnedRegion *entry = find_learned(bucket);

	return entry != NULL ? entry->region : bucket->region;
}

bool
s3_bucket_learn_region(const S3Bucket *bucket, const char *region)
{
	LearnedRegion *entry = find_learned(bucket);

	if (entry == NULL && strcmp(region, bucket->region) == 0)
		return false;
	if (properties_get(bucket->properties, "s3.endpoint") == NULL &&
		!strings_equal(aws_region_domain(region), aws_region_domain(bucket->region)))
		return false;
	if (entry == NULL)
		entry = &learned[learned_count++ % MAX_LEARNED];
	entry->identity = bucket->identity;
	strcpy(entry->region, region);
	return true;
}

/* Only AWS has a host for each region.  A response never chooses more than that label. */
const char *
s3_bucket_locate(RemoteBucket *remote, LakeArena *arena, HttpRequest *request)
{
	const S3Bucket *bucket = remote;
	const char *region = lake_strdup(arena, actual_region(bucket));

	if (find_learned(bucket) != NULL && properties_get(bucket->properties, "s3.endpoint") == NULL)
	{
		const char *url = bucket_url(arena, bucket->properties, region, bucket->name);

		request->url = lake_printf(arena, "https://%s%s",
								   url_require(arena, url, "S3 endpoint").authority,
								   strchr(strstr(request->url, "://") + 3, '/'));
	}
	return region;
}

/* The signature covers the SHA-256 of the body, which the service verifies. */
void
s3_bucket_authorize(RemoteBucket *remote, LakeArena *arena, HttpRequest *request)
{
	S3Bucket   *bucket = remote;
	AwsCredentials credentials;

	if (bucket->credentials == NULL)
		bucket->credentials = aws_credentials_create(bucket->arena, bucket->properties,
													 "s3.", bucket->http);
	credentials = aws_credentials_get(bucket->credentials, arena);
	sigv4_sign(arena, request, &credentials, actual_region(bucket), "s3", lake_now_ms());
}

bool
s3_bucket_invalidate(RemoteBucket *remote)
{
	S3Bucket   *bucket = remote;

	return bucket->credentials != NULL && aws_credentials_invalidate(bucket->credentials);
}
