/*
 * Endpoints and error responses of AWS services.
 */
#include <string.h>

#include "io/aws/aws_service.h"

#define MAX_DETAIL_LENGTH 500

/* The domains of the partitions in botocore's partitions.json, by the start of their regions */
static const struct
{
	const char *prefix;
	const char *domain;
}			partitions[] = {
	{"cn-", "amazonaws.com.cn"},
	{"eusc-", "amazonaws.eu"},
	{"eu-isoe-", "cloud.adc-e.uk"},
	{"us-iso-", "c2s.ic.gov"},
	{"us-isob-", "sc2s.sgov.gov"},
	{"us-isof-", "csp.hci.ic.gov"},
};

/* Customers control some other names below amazonaws.com, such as "x.s3". */
const char *
aws_region_domain(const char *region)
{
	const char *number = region + strspn(region, "abcdefghijklmnopqrstuvwxyz-");
	size_t		digits = strspn(number, "0123456789");

	if (number == region || number[-1] != '-' || strchr(region, '-') == number - 1 ||
		digits < 1 || digits > 2 || number[digits] != '\0')
		return NULL;
	for (size_t i = 0; i < sizeof partitions / sizeof *partitions; i++)
	{
		if (strncmp(region, partitions[i].prefix, strlen(partitions[i].prefix)) == 0)
			return partitions[i].domain;
	}
	return "amazonaws.com";
}

const char *
aws_default_endpoint(LakeArena *arena, const char *service, const char *region)
{
	const char *domain = aws_region_domain(region);

	if (domain == NULL)
		lake_throw_hint(LAKE_ERROR_INVALID,
						"For a service outside AWS, set its endpoint in the server's options.",
						"invalid AWS region \"%s\"", region);
	return lake_printf(arena, "https://%s.%s.%s", service, region, domain);
}

const char *
aws_error_detail(LakeArena *arena, const char *code, const char *message,
				 const char *secret)
{
	char	   *detail;

	if (code == NULL)
		return NULL;
	if (message == NULL || (secret != NULL && strstr(message, secret) != NULL))
		detail = lake_strdup(arena, code);
	else
		detail = lake_printf(arena, "%s: %s", code, message);
	detail[strcspn(detail, "\r\n")] = '\0';
	detail[strnlen(detail, MAX_DETAIL_LENGTH)] = '\0';
	for (char *c = detail; *c != '\0'; c++)
	{
		if (*c < ' ' || *c > '~')
			*c = '?';
	}
	return detail;
}

typedef struct ParseAttempt
{
	LakeArena  *arena;
	LakeBytes	text;
	LakeJson   *result;
} ParseAttempt;

static void
parse_guarded(LakeArena *scratch, void *arg)
{
	ParseAttempt *attempt = arg;

	(void) scratch;
	attempt->result = json_parse(attempt->arena, attempt->text, "response");
}

LakeJson *
aws_try_parse_object(LakeArena *arena, LakeBytes text)
{
	ParseAttempt attempt = {arena, text, NULL};
	LakeCaughtError ignored;

	(void) lake_run_guarded(parse_guarded, &attempt, &ignored);
	return json_kind(attempt.result) == JSON_OBJECT ? attempt.result : NULL;
}

const char *
aws_optional_string(LakeJson *object, const char *key)
{
	LakeJson   *value = json_kind(object) == JSON_OBJECT ? json_find(object, key) : NULL;

	return json_kind(value) == JSON_STRING ? (const char *) json_string(value, key).data : NULL;
}
