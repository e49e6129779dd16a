/*
 * The address and credentials of a Google Cloud Storage bucket.
 *
 * Tokens are used with the JSON API.  HMAC keys work only with the XML API,
 * which is compatible with S3.
 */
#include <string.h>

#include "io/gcs/gcs_bucket.h"
#include "io/gcs/google_identity.h"
#include "io/http/url.h"
#include "io/s3/s3_dialect.h"

#define PUBLIC_ENDPOINT		"https://storage.googleapis.com"

static const char *
service_url(LakeArena *arena, const Properties *properties)
{
	const char *endpoint = properties_get(properties, "gcs.service.host");

	if (endpoint == NULL)
		return PUBLIC_ENDPOINT;
	(void) url_require(arena, endpoint, "GCS endpoint");
	if (strchr(endpoint, '?') != NULL)
		lake_throw(LAKE_ERROR_INVALID, "GCS endpoint cannot have a query string");
	return endpoint;
}

/* ---- tokens ---- */

RemoteBucket *
gcs_bucket_open(LakeArena *arena, const char *root, const Properties *properties,
				const HttpOptions *http)
{
	GcsBucket  *bucket = lake_alloc(arena, sizeof *bucket);
	const char *name = strstr(root, "://") + 3;
	const char *service = service_url(arena, properties);

	if (name[0] == '.' || strcmp(url_encode(arena, name), name) != 0)
		lake_throw(LAKE_ERROR_INVALID, "invalid bucket name \"%s\"", name);
	bucket->arena = arena;
	bucket->objects_url = url_join(arena, service, lake_printf(arena, "storage/v1/b/%s/o", name));
	bucket->upload_url = url_join(arena, service,
								  lake_printf(arena, "upload/storage/v1/b/%s/o", name));
	bucket->user_project = properties_get(properties, "gcs.user-project");
	bucket->token = properties_get(properties, "gcs.oauth2.token");
	if (bucket->token != NULL)
		return bucket;
	bucket->service_account = google_identity_grant(arena, properties, GOOGLE_STORAGE_SCOPE, http);
	if (bucket->service_account == NULL &&
		!properties_get_bool(properties, "client.anonymous", false))
		lake_throw_hint(LAKE_ERROR_AUTH,
						"Add gcs_service_account_key, gcs_token, an HMAC key or use_server_credentials to the user mapping.",
						"no credentials are configured for Google Cloud Storage");
	return bucket;
}

void
gcs_bucket_authorize(RemoteBucket *remote, LakeArena *arena, HttpRequest *request)
{
	const GcsBucket *bucket = remote;

	http_header_set(arena, &request->headers, "x-goog-user-project", bucket->user_project);
	if (bucket->token != NULL)
		oauth2_set_bearer(arena, request, bucket->token);
	else if (bucket->service_account != NULL)
		oauth2_set_bearer(arena, request, oauth2_cached_token(arena, bucket->service_account));
}

bool
gcs_bucket_invalidate(RemoteBucket *remote)
{
	const GcsBucket *bucket = remote;

	if (bucket->service_account != NULL)
		oauth2_invalidate(bucket->arena, bucket->service_account);
	return bucket->service_account != NULL;
}

/* ---- HMAC keys ---- */

/* Starts from empty properties, so that no AWS credentials go to Google. */
static RemoteBucket *
hmac_open(LakeArena *arena, const char *root, const Properties *properties,
		  const HttpOptions *http)
{
	Properties *s3 = properties_create(arena);
	const char *region = properties_get(properties, "client.region");

	if (properties_get(properties, "gcs.oauth2.token") != NULL)
		lake_throw_hint(LAKE_ERROR_UNSUPPORTED,
						"Remove the key from the user mapping, or set the server's option access_delegation to 'none'.",
						"a GCS HMAC key cannot be used with access delegated by a catalog");
	if (properties_get(properties, "gcs.user-project") != NULL)
		lake_throw(LAKE_ERROR_UNSUPPORTED, "a GCS HMAC key cannot be used with a billing project");
	properties_set(s3, "s3.endpoint", service_url(arena, properties));
	properties_set(s3, "s3.region", region != NULL ? region : "auto");
	properties_set(s3, "s3.access-key-id", properties_get(properties, "gcs.hmac.access-id"));
	properties_set(s3, "s3.secret-access-key", properties_get(properties, "gcs.hmac.secret"));
	return s3_dialect.open(arena, root, s3, http);
}

/*
 * Google defines If-None-Match only for reads.  If it were ignored, one commit
 * would silently overwrite another.
 */
static void
hmac_check_condition(bool if_absent)
{
	if (if_absent)
		lake_throw(LAKE_ERROR_UNSUPPORTED,
				   "conditional writes to GCS require a service account key or a token, not an HMAC key");
}

static HttpRequest
hmac_put(RemoteBucket *remote, LakeArena *arena, const char *key, LakeBytes bytes,
		 bool if_absent)
{
	hmac_check_condition(if_absent);
	return s3_dialect.put(remote, arena, key, bytes, false);
}

static HttpRequest
hmac_begin_upload(RemoteBucket *remote, LakeArena *arena, const RemoteUpload *upload)
{
	hmac_check_condition(upload->if_absent);
	return s3_dialect.begin_upload(remote, arena, upload);
}

const RemoteDialect *
gcs_substitute(const Properties *properties)
{
	static RemoteDialect hmac_dialect;

	if (properties_get(properties, "gcs.hmac.access-id") == NULL)
		return NULL;
	hmac_dialect = s3_dialect;
	hmac_dialect.open = hmac_open;
	hmac_dialect.put = hmac_put;
	hmac_dialect.begin_upload = hmac_begin_upload;
	hmac_dialect.remove_batch = NULL;
	return &hmac_dialect;
}
