/*
 * The store conformance suite against Azurite.
 *
 * Servers: azurite
 */
#include "base/random.h"
#include "io/azure/azure_dialect.h"
#include "io/http/digest.h"
#include "io/remote/remote_store.h"
#include "store_suite.h"

static const char *
store_suite_setup(LakeArena *arena, const StoreScheme **schemes)
{
	static RemoteOptions options;
	static const StoreScheme azure[] = {
		{"abfss", &remote_store_ops, &options, &azure_dialect}, {0}
	};
	Properties *properties = properties_create(arena);
	uint8_t		id[8];

	properties_set(properties, "http.proxy", "");
	properties_set(properties, "adls.endpoint", getenv("AZURITE_ENDPOINT"));
	properties_set(properties, "adls.account-name", getenv("AZURITE_ACCOUNT"));
	properties_set(properties, "adls.account-key", getenv("AZURITE_KEY"));
	options.properties = properties;
	*schemes = azure;
	random_fill(id, sizeof id);
	return lake_printf(arena, "abfss://%s@%s.dfs.core.windows.net/%s",
					   getenv("AZURITE_CONTAINER"), getenv("AZURITE_ACCOUNT"),
					   digest_to_hex(arena, (LakeBytes) {id, sizeof id}));
}

static const UnitTest tests[] = {
	STORE_SUITE_TESTS,
};

UNIT_MAIN(tests)
