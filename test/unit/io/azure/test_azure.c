/*
 * The parts of the Azure dialect that an emulator does not exercise.
 */
#include "base/text.h"
#include "io/azure/azure_dialect.h"
#include "io/location.h"
#include "unit.h"

#define ROOT		"abfss://c@a.dfs.core.windows.net"
#define BLOB_URL	"https://a.blob.core.windows.net/c/k"
#define ACCOUNT		"adls.account-name", "a"
#define SAS			"adls.sas-token", "sig=1"

/* The arguments after the location are property keys and values. */
#define OPEN(location, ...) open_container(arena, location, (const char *[]) {__VA_ARGS__, NULL})
#define URL(...) authorized_url(arena, OPEN(__VA_ARGS__))

static RemoteBucket *
open_container(LakeArena *arena, const char *location, const char **pairs)
{
	Properties *properties = properties_create(arena);

	for (; *pairs != NULL; pairs += 2)
		properties_set(properties, pairs[0], pairs[1]);
	return azure_dialect.open(arena, location_root(arena, location), properties, NULL);
}

static const char *
authorized_url(LakeArena *arena, RemoteBucket *container)
{
	HttpRequest request = azure_dialect.get(container, arena, "k");

	azure_dialect.authorize(container, arena, &request);
	return request.url;
}

static void
location_cannot_choose_a_host(LakeArena *arena)
{
	CHECK_STRING(URL("abfs://c@a.dfs.core.windows.net", ACCOUNT, SAS), BLOB_URL "?sig=1");
	CHECK_STRING(URL("WASB://c@a.blob.core.windows.net", ACCOUNT, SAS), BLOB_URL "?sig=1");
	CHECK_STRING(URL("abfss://c@a.dfs.example.com", ACCOUNT, SAS, "adls.endpoint", "http://e/"),
				 "http://e/c/k?sig=1");
	CHECK_THROWS(LAKE_ERROR_DENIED, "domain", OPEN(ROOT ".example.com", ACCOUNT, SAS));
	CHECK_THROWS(LAKE_ERROR_DENIED, "domain", OPEN(ROOT "@example.com", ACCOUNT, SAS));
	CHECK_THROWS(LAKE_ERROR_INVALID, "location", OPEN("abfss://c@x?.dfs.core.windows.net", SAS));
	CHECK_THROWS(LAKE_ERROR_INVALID, "location", OPEN("abfss://..@a.dfs.core.windows.net", SAS));
}

static void
credentials_belong_to_one_account(LakeArena *arena)
{
	const char *keys[] = {"adls.sas-token", "adls.token", "adls.account-key",
	"adls.client-secret", "adls.sas-token.ab", "adls.sas-token.a.dfs.example.com"};

	for (size_t i = 0; i < sizeof keys / sizeof *keys; i++)
	{
		CHECK_THROWS(LAKE_ERROR_AUTH, "no credentials", OPEN(ROOT, keys[i], "x"));
		CHECK_THROWS(LAKE_ERROR_AUTH, "no credentials",
					 OPEN(ROOT, keys[i], "x", "adls.account-name", "b"));
	}
	CHECK_THROWS(LAKE_ERROR_DENIED, "account",
				 OPEN(ROOT, "adls.account-name", "b", "adls.endpoint", "http://e"));
	CHECK_STRING(URL(ROOT, SAS, "client.anonymous", "true"), BLOB_URL);
	CHECK_STRING(URL(ROOT, ACCOUNT, SAS, "adls.sas-token.a", "sig=2"), BLOB_URL "?sig=2");
	CHECK_STRING(URL(ROOT, "adls.sas-token.a.blob.core.windows.net", "sig=3"), BLOB_URL "?sig=3");
}

static void
onelake_needs_no_options(LakeArena *arena)
{
	const char *root = "abfss://My_Space@onelake.dfs.fabric.microsoft.com";
	const char *url = "https://onelake.blob.fabric.microsoft.com/My_Space/k?sig=1";

	CHECK_STRING(URL(root, SAS), url);
	CHECK_STRING(URL(root, "adls.sas-token.onelake.dfs.fabric.microsoft.com", "sig=1"), url);
	CHECK_STRING(URL("https://westus-onelake.dfs.fabric.microsoft.com/w", SAS),
				 "https://westus-onelake.blob.fabric.microsoft.com/w/k?sig=1");
	CHECK_THROWS(LAKE_ERROR_AUTH, "no credentials", OPEN(root, ACCOUNT, SAS));
	CHECK_THROWS(LAKE_ERROR_AUTH, "no credentials",
				 OPEN("abfss://w@onelake.dfs.core.windows.net", SAS));
	CHECK_THROWS(LAKE_ERROR_DENIED, "domain", OPEN("abfss://w@a.dfs.fabric.microsoft.com", SAS));
}

static void
requests_cannot_be_redirected(LakeArena *arena)
{
	CHECK_THROWS(LAKE_ERROR_AUTH, "SAS", OPEN(ROOT, "adls.sas-token.a", "sig=1&comp=block"));
	CHECK_THROWS(LAKE_ERROR_AUTH, "SAS", OPEN(ROOT, "adls.sas-token.a", "sig=1&snapshot=1"));
	CHECK_THROWS(LAKE_ERROR_AUTH, "tenant",
				 OPEN(ROOT, ACCOUNT, "adls.client-id", "i", "adls.client-secret", "s",
					  "adls.tenant-id", "t/../x?"));
	CHECK_THROWS(LAKE_ERROR_INVALID, "backslash",
				 azure_dialect.get(OPEN(ROOT, ACCOUNT, SAS), arena, "t/..\\u"));
}

static void
directories_are_not_listed_as_files(LakeArena *arena)
{
	const char *xml = "\xef\xbb\xbf<EnumerationResults><Blobs>"
	"<Blob><Name>d</Name><Properties><ResourceType>directory</ResourceType></Properties></Blob>"
	"<Blob><Name>e</Name><Metadata><hdi_isfolder>true</hdi_isfolder></Metadata></Blob>"
	"<BlobPrefix><Name>d%41/</Name></BlobPrefix>"
	"<Blob><Name Encoded='true'>f%41</Name><Properties><Content-Length>0</Content-Length>"
	"<Last-Modified>Thu, 01 Jan 1970 00:00:01 GMT</Last-Modified></Properties></Blob>"
	"</Blobs><NextMarker/></EnumerationResults>";
	ListPage	page = azure_dialect.parse_list(arena,
												&(HttpResponse) {.body = text_as_bytes(xml)});

	CHECK_INT(page.count, 2);
	CHECK(page.entries[0].is_directory && page.next_token == NULL);
	CHECK_STRING(page.entries[0].name, "d%41/");
	CHECK_STRING(page.entries[1].name, "fA");
	CHECK_INT(page.entries[1].modified_ms, 1000);
}

static RemoteVerdict
classify(LakeArena *arena, int status, const char *body)
{
	return azure_dialect.classify(OPEN(ROOT, ACCOUNT, SAS), arena, &(HttpRequest) {.method = "GET"},
								  &(HttpResponse) {.status = status, .body = text_as_bytes(body)});
}

static void
errors_are_distinguished(LakeArena *arena)
{
	CHECK_INT(classify(arena, 404, "<Error><Code>BlobNotFound</Code></Error>").outcome,
			  REMOTE_ABSENT);
	CHECK_INT(classify(arena, 404, "<Error><Code>ContainerNotFound</Code></Error>").outcome,
			  REMOTE_FAILED);
	CHECK_INT(classify(arena, 412, "<Error><Code>LeaseIdMissing</Code></Error>").outcome,
			  REMOTE_FAILED);
	CHECK_INT(classify(arena, 403, "<Error><Code>AuthenticationFailed</Code></Error>").outcome,
			  REMOTE_DENIED);
	CHECK_INT(classify(arena, 403,
					   "<Error><Code>AuthorizationPermissionMismatch</Code></Error>").outcome,
			  REMOTE_FORBIDDEN);
	CHECK_STRING(classify(arena, 403,
						  "<Error><AuthenticationErrorDetail>Request date header too old"
						  "</AuthenticationErrorDetail></Error>").detail,
				 "clock skew is too large");
}

static void
onelake_has_private_links(LakeArena *arena)
{
	const char *url = "https://c0ffee.zc0.blob.fabric.microsoft.com/w/k?sig=1";

	CHECK_STRING(URL("abfss://w@c0ffee.zc0.dfs.fabric.microsoft.com", SAS), url);
	CHECK_STRING(URL("https://c0ffee.zc0.blob.fabric.microsoft.com/w", SAS), url);
	CHECK_THROWS(LAKE_ERROR_INVALID, "location",
				 OPEN("abfss://w@c0ffee.zc0.dfs.fabric.microsoft.com.example.com", SAS));
}

static void
onelake_is_listed_from_the_start(LakeArena *arena)
{
	ListRequest list = {.prefix = "d/", .after = "5", .is_trial = true};
	RemoteBucket *onelake = OPEN("abfss://w@onelake.dfs.fabric.microsoft.com", SAS);

	CHECK_STRING(strstr(azure_dialect.list(OPEN(ROOT, ACCOUNT, SAS), arena, &list).url, "prefix"),
				 "prefix=d%2F&startFrom=d%2F5");
	CHECK_STRING(strstr(azure_dialect.list(onelake, arena, &list).url, "prefix"),
				 "prefix=d%2F&maxresults=50");
}

static const UnitTest tests[] = {
	UNIT(onelake_has_private_links),
	UNIT(onelake_is_listed_from_the_start),
	UNIT(location_cannot_choose_a_host),
	UNIT(credentials_belong_to_one_account),
	UNIT(onelake_needs_no_options),
	UNIT(requests_cannot_be_redirected),
	UNIT(directories_are_not_listed_as_files),
	UNIT(errors_are_distinguished),
};

UNIT_MAIN(tests)
