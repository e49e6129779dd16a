/*
 * The object store against a real S3 server.
 *
 * Servers: s3
 */
#include "base/random.h"
#include "io/aws/sigv4.h"
#include "io/http/digest.h"
#include "io/http/http.h"
#include "io/http/http_time.h"
#include "io/remote/remote_store.h"
#include "io/s3/s3_dialect.h"
#include "store_suite.h"

#define MB ((size_t) 1 << 20)

/* The settings of the current test, which it may change between requests. */
static Properties *properties;

static const char *
store_suite_setup(LakeArena *arena, const StoreScheme **schemes)
{
	static RemoteOptions options;
	static const StoreScheme s3[] = {{"s3", &remote_store_ops, &options, &s3_dialect}, {0}};
	uint8_t		id[8];

	options.properties = properties = properties_create(arena);
	properties_set(properties, "http.proxy", "");
	properties_set(properties, "s3.endpoint", getenv("S3_ENDPOINT"));
	properties_set(properties, "client.region", getenv("S3_REGION"));
	properties_set(properties, "s3.access-key-id", getenv("S3_ACCESS_KEY_ID"));
	properties_set(properties, "s3.secret-access-key", getenv("S3_SECRET_ACCESS_KEY"));
	*schemes = s3;
	random_fill(id, sizeof id);
	return lake_printf(arena, "s3://%s/%s", getenv("S3_BUCKET"),
					   digest_to_hex(arena, (LakeBytes) {id, sizeof id}));
}

static const UnitTest tests[] = {
	STORE_SUITE_TESTS,
};

UNIT_MAIN(tests)
