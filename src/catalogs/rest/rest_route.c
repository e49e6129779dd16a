/*
 * The names of namespaces and tables in the URLs and bodies of REST requests.
 */
#include <string.h>

#include "base/json_writer.h"
#include "catalogs/rest/rest_route.h"
#include "io/http/url.h"

const char **
rest_namespace_levels(LakeArena *arena, const char *name_space, int *depth)
{
	const char **levels = lake_alloc_array(arena, REST_MAX_NAMESPACE_DEPTH, sizeof *levels);
	const char *rest = name_space;

	*depth = 0;
	do
	{
		size_t		len = strcspn(rest, ".");

		if (len == 0 || *depth == REST_MAX_NAMESPACE_DEPTH)
			lake_throw(LAKE_ERROR_INVALID, "invalid namespace \"%s\"", name_space);
		levels[(*depth)++] = lake_strndup(arena, rest, len);
		rest += len;
	} while (*rest++ == '.');
	return levels;
}

const char *
rest_namespace_encode(RestClient *client, LakeArena *arena, const char *name_space)
{
	int			depth;
	const char **levels = rest_namespace_levels(arena, name_space, &depth);
	LakeBuffer	result = {.arena = arena};

	for (int i = 0; i < depth; i++)
		buffer_printf(&result, "%s%s", i == 0 ? "" : rest_client_config(client)->separator,
					  url_encode(arena, levels[i]));
	return buffer_cstring(&result);
}

const char *
rest_namespace_route(RestClient *client, LakeArena *arena, const char *name_space,
					 const char *resource)
{
	return lake_printf(arena, "namespaces/%s/%s",
					   rest_namespace_encode(client, arena, name_space), resource);
}

const char *
rest_table_route(RestClient *client, LakeArena *arena, TableIdent ident)
{
	if (!rest_is_valid_name(ident.name))
		lake_throw(LAKE_ERROR_INVALID, "invalid table name \"%s\"", ident.name);
	return url_join(arena, rest_namespace_route(client, arena, ident.name_space, "tables"),
					url_encode(arena, ident.name));
}

const char *
rest_table_name(LakeArena *arena, TableIdent ident)
{
	return lake_printf(arena, "%s.%s", ident.name_space, ident.name);
}

void
rest_add_namespace(LakeArena *arena, LakeJson *object, const char *name_space)
{
	LakeJson   *array = json_add_array(object, "namespace");
	int			depth;
	const char **levels = rest_namespace_levels(arena, name_space, &depth);

	for (int i = 0; i < depth; i++)
		json_push_string(array, levels[i]);
}
