/*
 * The sources of Google's access tokens.  Those of this machine are a subset of
 * Application Default Credentials (AIP-4110): a key file, or else the metadata server.
 */
#include <string.h>

#include "base/text.h"
#include "io/aws/aws_service.h"
#include "io/gcs/google_identity.h"
#include "io/http/ambient.h"
#include "io/http/url.h"

#define PUBLIC_TOKEN_URL	"https://oauth2.googleapis.com/token"

/* Unlike the name metadata.google.internal, this cannot resolve to a remote host. */
#define METADATA_HOST		"169.254.169.254"

/* The key's token_uri is ignored: a user mapping must not choose a host. */
static void
use_key(LakeArena *arena, OAuth2Grant *grant, const char *key, const char *url)
{
	/* The usual parser's errors could quote the key. */
	LakeJson   *json = aws_try_parse_object(arena, text_as_bytes(key));
	const char *type = aws_optional_string(json, "type");

	if (type != NULL && strcmp(type, "service_account") != 0)
		lake_throw_hint(LAKE_ERROR_UNSUPPORTED, "Use the key of a service account.",
						"Google credentials of type \"%s\" are not supported", type);
	grant->service = "a Google service account";
	grant->url = url != NULL ? url : PUBLIC_TOKEN_URL;
	grant->audience = PUBLIC_TOKEN_URL;
	grant->client_id = aws_optional_string(json, "client_email");
	grant->private_key = aws_optional_string(json, "private_key");
	if (grant->client_id == NULL || grant->private_key == NULL)
		lake_throw(LAKE_ERROR_AUTH,
				   "service account key must contain \"client_email\" and \"private_key\"");
}

/* See AIP-4115.  Compute Engine ignores the scope, and uses those of the instance. */
static void
use_metadata_server(LakeArena *arena, OAuth2Grant *grant)
{
	const char *url = lake_printf(arena,
								  "http://%s/computeMetadata/v1/instance/service-accounts/default/token",
								  ambient_getenv("GCE_METADATA_HOST", METADATA_HOST));

	grant->service = "the database server's Google service account";
	grant->url = url_add_query(arena, url, "scopes", grant->scope);
	grant->is_metadata_service = true;
	http_header_set(arena, &grant->headers, "Metadata-Flavor", "Google");
}

OAuth2Grant *
google_identity_grant(LakeArena *arena, const Properties *properties, const char *scope,
					  const HttpOptions *http)
{
	OAuth2Grant *grant = lake_alloc(arena, sizeof *grant);
	const char *key = properties_get(properties, "gcs.service-account-key");
	const char *url = properties_get(properties, "gcs.oauth2.server-uri");
	const char *key_file = ambient_getenv("GOOGLE_APPLICATION_CREDENTIALS", NULL);

	grant->http = http;
	grant->scope = scope;
	if (key != NULL)
		use_key(arena, grant, key, url);
	else if (!properties_get_bool(properties, "client.use-server-credentials", false))
		return NULL;
	else if (key_file != NULL)
		use_key(arena, grant, ambient_read_file(arena, key_file, false), url);
	else
		use_metadata_server(arena, grant);
	return grant;
}
