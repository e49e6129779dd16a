/*
 * The store conformance suite against fake-gcs-server.
 *
 * Servers: gcs
 */
#include "base/random.h"
#include "io/gcs/gcs_dialect.h"
#include "io/http/digest.h"
#include "io/remote/remote_store.h"
#include "store_suite.h"

static const char *
store_suite_setup(LakeArena *arena, const StoreScheme **schemes)
{
	static RemoteOptions options;
	static const StoreScheme gcs[] = {{"gs", &remote_store_ops, &options, &gcs_dialect}, {0}};
	Properties *properties = properties_create(arena);
	uint8_t		id[8];

	properties_set(properties, "http.proxy", "");
	properties_set(properties, "gcs.service.host", getenv("GCS_ENDPOINT"));
	properties_set(properties, "gcs.oauth2.token", "not-verified");
	options.properties = properties;
	*schemes = gcs;
	random_fill(id, sizeof id);
	return lake_printf(arena, "gs://%s/%s", getenv("GCS_BUCKET"),
					   digest_to_hex(arena, (LakeBytes) {id, sizeof id}));
}

static const UnitTest tests[] = {
	STORE_SUITE_TESTS,
};

UNIT_MAIN(tests)
