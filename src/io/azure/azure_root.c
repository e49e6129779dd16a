/*
 * The container and the account in an Azure location.
 */
#include <string.h>

#include "io/azure/azure_root.h"

#define ONELAKE_DOMAIN		"fabric.microsoft.com"
#define ONELAKE_ACCOUNT		"onelake"
#define HEX_DIGITS			"0123456789abcdef"
#define LABEL_CHARS			"abcdefghijklmnopqrstuvwxyz0123456789-"

/* In OneLake, a container is a workspace, whose name is less restricted. */
#define CONTAINER_CHARS		LABEL_CHARS "ABCDEFGHIJKLMNOPQRSTUVWXYZ_"

/* Consumes a name and the separator after it. */
static const char *
take_name(LakeArena *arena, const char *root, const char **rest, const char *allowed,
		  const char *separator)
{
	const char *name = *rest;
	size_t		len = strspn(name, allowed);

	if (len == 0 || strncmp(name + len, separator, strlen(separator)) != 0)
		lake_throw_hint(LAKE_ERROR_INVALID,
						"The syntax is abfss://container@account.dfs.core.windows.net/path.",
						"invalid Azure location \"%s\"", root);
	*rest += len + strlen(separator);
	return lake_strndup(arena, name, len);
}

/* Consumes "workspace.zNN.dfs." if the host is a private link to OneLake, or returns NULL. */
static const char *
take_private_link(LakeArena *arena, const char **rest)
{
	const char *host = *rest;
	const char *zone = host + strspn(host, HEX_DIGITS);
	const char *end;

	if (zone == host || strncmp(zone, ".z", 2) != 0 || strspn(zone + 2, HEX_DIGITS) != 2)
		return NULL;
	end = zone + strlen(".zNN");
	if (strcmp(end, ".dfs." ONELAKE_DOMAIN) != 0)
		return NULL;
	*rest = end + strlen(".dfs.");
	return lake_strndup(arena, host, (size_t) (end - host));
}

AzureRoot
azure_root_parse(LakeArena *arena, const char *root)
{
	const char *rest = strstr(root, "://") + 3;
	const char *hyphen;
	AzureRoot	parts;

	parts.container = take_name(arena, root, &rest, CONTAINER_CHARS, "@");
	parts.label = take_private_link(arena, &rest);
	parts.is_onelake = parts.label != NULL;
	if (parts.label == NULL)
		parts.label = take_name(arena, root, &rest, LABEL_CHARS, ".dfs.");
	parts.domain = rest;
	hyphen = strrchr(parts.label, '-');
	parts.is_onelake |= strcmp(parts.domain, ONELAKE_DOMAIN) == 0 &&
		strcmp(hyphen != NULL ? hyphen + 1 : parts.label, ONELAKE_ACCOUNT) == 0;
	parts.account = parts.is_onelake ? ONELAKE_ACCOUNT : parts.label;
	return parts;
}
