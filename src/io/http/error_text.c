/*
 * Explanations from the error responses of web services.
 */
#include "base/bytes.h"
#include "base/json.h"
#include "base/text.h"
#include "io/http/error_text.h"

/* Signatures, session tokens and customer keys are all longer than this. */
#define MAX_WORD	39
#define MAX_DETAIL	400

typedef struct ErrorParse
{
	LakeArena  *arena;
	LakeBytes	body;
	const char *text;
} ErrorParse;

static void
parse_error(LakeArena *scratch, void *arg)
{
	ErrorParse *parse = arg;
	LakeJson   *json = json_parse(scratch, parse->body, "error response");
	LakeJson   *error = json_get(json, "error");
	const char *description = json_find_string(json, "error_description");
	const char *text = json_kind(error) == JSON_OBJECT ?
		json_get_string(error, "message") : json_get_string(json, "error");

	parse->text = lake_strdup(parse->arena, description != NULL ? description : text);
}

const char *
error_text_from_json(LakeArena *arena, LakeBytes body)
{
	ErrorParse	parse = {.arena = arena, .body = body};
	LakeCaughtError ignored;

	(void) lake_run_guarded(parse_error, &parse, &ignored);
	return parse.text;
}

void
error_text_mask(char *text, const char *secret)
{
	size_t		len = secret == NULL ? 0 : strlen(secret);

	for (; len > 0 && (text = strstr(text, secret)) != NULL; text += len)
		memset(text, '*', len);
}

const char *
error_text_sanitize(LakeArena *arena, const char *text, const char *secret)
{
	LakeBuffer	out;
	char	   *rest;

	if (text == NULL || !text_is_valid(text_as_bytes(text)))
		return NULL;
	rest = lake_strndup(arena, text, strcspn(text, "\r\n"));
	buffer_init(&out, arena);
	while (*rest != '\0' && out.len < MAX_DETAIL)
	{
		size_t		len = strcspn(rest, " ");
		const char *word = lake_strndup(arena, rest, len);

		if (len > MAX_WORD || strpbrk(word, "/=%") != NULL ||
			(secret != NULL && secret[0] != '\0' && strstr(word, secret) != NULL))
			word = "...";
		buffer_printf(&out, "%s%s", out.len > 0 ? " " : "", word);
		rest += len + strspn(rest + len, " ");
	}
	return buffer_cstring(&out);
}
