/*
 * The sources of Microsoft Entra tokens.
 *
 * Those of this machine are tried in the order of the Azure SDKs' DefaultAzureCredential.
 * A source that is configured but fails is an error, since continuing with the next one
 * would silently switch to another identity.
 */
#include <string.h>

#include "io/azure/azure_identity.h"
#include "io/http/ambient.h"
#include "io/http/url.h"

#define PUBLIC_AUTHORITY	"https://login.microsoftonline.com"
#define IMDS_ENDPOINT		"http://169.254.169.254"
#define STORAGE_RESOURCE	"https://storage.azure.com/"

/* Completes a client credentials grant of the Microsoft identity platform. */
static void
use_authority(LakeArena *arena, OAuth2Grant *grant, const char *authority, const char *tenant)
{
	if (grant->client_id == NULL || tenant == NULL || tenant[0] == '.' ||
		strcmp(url_encode(arena, tenant), tenant) != 0)
		lake_throw(LAKE_ERROR_AUTH,
				   "Azure service principal requires a client ID and a valid tenant ID");
	grant->scope = STORAGE_RESOURCE ".default";
	grant->url = url_join(arena, authority != NULL ? authority : PUBLIC_AUTHORITY,
						  lake_printf(arena, "%s/oauth2/v2.0/token", tenant));
}

/*
 * App Service and Container Apps have their own endpoint, and virtual machines have the
 * Instance Metadata Service.  Without a client ID, the identity is system-assigned.
 */
static void
use_managed_identity(LakeArena *arena, OAuth2Grant *grant)
{
	const char *url = ambient_getenv("IDENTITY_ENDPOINT", NULL);
	const char *secret = ambient_getenv("IDENTITY_HEADER", NULL);

	if (url != NULL && secret != NULL)
	{
		url = url_add_query(arena, url, "api-version", "2019-08-01");
		http_header_set(arena, &grant->headers, "X-IDENTITY-HEADER", secret);
	}
	else
	{
		url = url_join(arena, ambient_getenv("AZURE_POD_IDENTITY_AUTHORITY_HOST", IMDS_ENDPOINT),
					   "metadata/identity/oauth2/token?api-version=2018-02-01");
		http_header_set(arena, &grant->headers, "Metadata", "true");
	}
	url = url_add_query(arena, url, "resource", STORAGE_RESOURCE);
	grant->url = url_add_query(arena, url, "client_id", grant->client_id);
	grant->is_metadata_service = true;
	grant->service = "the database server's Azure managed identity";
}

static void
use_environment(LakeArena *arena, OAuth2Grant *grant, const char *authority, const char *tenant)
{
	/* The environment's secret belongs to the environment's client. */
	if (grant->client_id == NULL)
	{
		grant->client_id = ambient_getenv("AZURE_CLIENT_ID", NULL);
		grant->client_secret = ambient_getenv("AZURE_CLIENT_SECRET", NULL);
	}
	if (grant->client_secret == NULL)
		grant->assertion_file = ambient_getenv("AZURE_FEDERATED_TOKEN_FILE", NULL);
	if (grant->client_secret == NULL && grant->assertion_file == NULL)
		use_managed_identity(arena, grant);
	else
		use_authority(arena, grant,
					  authority != NULL ? authority : ambient_getenv("AZURE_AUTHORITY_HOST", NULL),
					  tenant != NULL ? tenant : ambient_getenv("AZURE_TENANT_ID", NULL));
}

OAuth2Grant *
azure_identity_grant(LakeArena *arena, const Properties *properties, const HttpOptions *http)
{
	OAuth2Grant *grant = lake_alloc(arena, sizeof *grant);
	const char *authority = properties_get(properties, "adls.authority-host");
	const char *tenant = properties_get(properties, "adls.tenant-id");

	grant->service = "Azure Storage";
	grant->http = http;
	grant->client_id = properties_get(properties, "adls.client-id");
	grant->client_secret = properties_get(properties, "adls.client-secret");
	if (grant->client_secret != NULL)
		use_authority(arena, grant, authority, tenant);
	else if (properties_get_bool(properties, "client.use-server-credentials", false))
		use_environment(arena, grant, authority, tenant);
	else
		return NULL;
	return grant;
}
