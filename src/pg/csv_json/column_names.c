/*
 * Naming columns after the fields of files, and matching the two.
 */
#include "postgres.h"

#include <locale.h>
#include <wctype.h>

#include "catalog/heap.h"
#include "common/unicode_norm.h"
#include "mb/pg_wchar.h"
#include "utils/builtins.h"

#include "base/bytes_map.h"
#include "base/name_match.h"
#include "base/text.h"
#include "pg/csv_json/column_names.h"
#include "pg/util/compat.h"
#include "pg/util/redaction.h"
#include "pg/util/runtime_pg.h"
#include "plain_files/spelling.h"

/* Separates a repeated field's name from the number of its occurrence. */
#define REPEAT_MARK "__"

static char **
allocate_names(int count)
{
	if (count > MaxHeapAttributeNumber)
		ereport(ERROR,
				errcode(ERRCODE_TOO_MANY_COLUMNS),
				errmsg("files can have at most %d columns", MaxHeapAttributeNumber));
	return palloc_array(char *, count);
}

/* Could as_typed() change a name in UTF-8?  Few need its allocations. */
static bool
needs_retyping(const char *name)
{
	for (const char *at = name; *at != '\0'; at++)
	{
		const unsigned char *bytes = (const unsigned char *) at;
		pg_wchar	character[2] = {0};
		int			length;

		if (!IS_HIGHBIT_SET(*at) || (length = pg_utf_mblen(bytes)) == 1 ||
			strnlen(at, length) < length)
			continue;
		character[0] = utf8_to_unicode(bytes);
		if (spelling_space_length(at) > 0 ||
			unicode_is_normalized_quickcheck(UNICODE_NFC, character) != UNICODE_NORM_QC_YES)
			return pg_verifymbstr(name, strlen(name), true);
	}
	return false;
}

/*
 * Returns a name as it would be typed: with composed accents, where macOS separates them, and with
 * ordinary spaces for no-break ones.  The result is name itself, or palloc'd.
 */
static const char *
as_typed(const char *name)
{
	char	   *typed;
	char	   *out;

	if (GetDatabaseEncoding() != PG_UTF8 || !needs_retyping(name))
		return name;
	typed = TextDatumGetCString(DirectFunctionCall2(unicode_normalize_func,
													CStringGetTextDatum(name),
													CStringGetTextDatum("NFC")));
	out = typed;
	for (const char *at = typed; *at != '\0'; out++)
	{
		size_t		space = spelling_space_length(at);

		*out = space > 0 && *at != '\t' ? ' ' : *at;
		at += Max(space, 1);
	}
	*out = '\0';
	return typed;
}

/* Advances past leading spaces, and returns the length without trailing ones. */
static int
trim(const char **name)
{
	int			length;

	*name += strspn(*name, " ");
	for (length = strlen(*name); length > 0 && (*name)[length - 1] == ' ';)
		length--;
	return length;
}

static char *
name_or_position(const char *field, int index)
{
	int			length = field == NULL ? 0 : trim(&field);

	return length == 0 ? psprintf("column%d", index + 1) : pnstrdup(field, length);
}

/* Returns how many bytes of a name leave room for a number in an identifier. */
static int
stem_length(const char *name)
{
	return pg_mbcliplen(name, strlen(name), NAMEDATALEN - sizeof "_9999");
}

char	  **
column_names_of_header(char *const *fields, int count)
{
	char	  **keys = allocate_names(count);
	int		   *occurrences = palloc0_array(int, count);
	BytesMap	taken;

	bytes_map_init(&taken, lake_current_arena());
	for (int i = 0; i < count; i++)
	{
		int		   *earlier;

		CHECK_FOR_INTERRUPTS();
		keys[i] = name_or_position(fields[i], i);
		while ((earlier = bytes_map_find(&taken, text_as_bytes(keys[i]))) != NULL)
			keys[i] = psprintf("%s" REPEAT_MARK "%d", keys[i], ++*earlier);
		occurrences[i] = 1;
		bytes_map_add(&taken, text_as_bytes(keys[i]), &occurrences[i]);
	}
	return keys;
}

char	  **
column_names_choose(char *const *fields, int count)
{
	char	  **names = allocate_names(count);
	BytesMap	taken;

	bytes_map_init(&taken, lake_current_arena());
	for (int i = 0; i < count; i++)
	{
		char	   *stem = name_or_position(fields[i] != NULL ? as_typed(fields[i]) : NULL, i);
		int			len = strlen(stem);

		names[i] = pnstrdup(stem, pg_mbcliplen(stem, len, NAMEDATALEN - 1));
		for (int n = i + 1; bytes_map_find(&taken, text_as_bytes(names[i])) != NULL ||
			 SystemAttributeByName(names[i]) != NULL; n++)
			names[i] = psprintf("%.*s_%d", stem_length(stem), stem, n);
		bytes_map_add(&taken, text_as_bytes(names[i]), names[i]);
	}
	return names;
}

const char *
column_names_original(const char *name)
{
	const char *suffix = strchr(name, '_');
	char		stem[NAMEDATALEN];
	const FormData_pg_attribute *reserved;

	if (suffix == NULL || suffix[1] == '\0' || suffix[1 + strspn(suffix + 1, "0123456789")] != '\0')
		return name;
	strlcpy(stem, name, Min(suffix - name + 1, NAMEDATALEN));
	reserved = SystemAttributeByName(stem);
	return reserved != NULL ? NameStr(reserved->attname) : name;
}

/* Reads a character in lower case.  No locale of the database may decide which names match. */
static pg_wchar
next_folded(const char **at)
{
	static locale_t unicode = (locale_t) 0;
	const unsigned char *bytes = (const unsigned char *) *at;

	if (!IS_HIGHBIT_SET(*bytes) || GetDatabaseEncoding() != PG_UTF8 ||
		strnlen(*at, MAX_MULTIBYTE_CHAR_LEN) < pg_utf_mblen(bytes))
		return pg_ascii_tolower(*(*at)++);
	*at += pg_utf_mblen(bytes);
	if (unicode == (locale_t) 0)
		unicode = newlocale(LC_CTYPE_MASK, "C.UTF-8", (locale_t) 0);
	if (unicode == (locale_t) 0)
		return utf8_to_unicode(bytes);

	/* Some letters, such as sigma, have two lower cases. */
	return towlower_l(towupper_l(utf8_to_unicode(bytes), unicode), unicode);
}

static bool
are_equal_folded(const char *a, const char *b)
{
	int			a_length = trim(&a);
	int			b_length = trim(&b);
	const char *a_end = a + a_length;
	const char *b_end = b + b_length;

	while (a < a_end && b < b_end)
	{
		if (next_folded(&a) != next_folded(&b))
			return false;
	}
	return a == a_end && b == b_end;
}

bool
column_names_are_similar(const char *a, const char *b)
{
	a = as_typed(a);
	b = as_typed(b);
	return are_equal_folded(a, b) || are_equal_folded(column_names_original(a), b) ||
		are_equal_folded(a, column_names_original(b));
}

void
column_names_report_ambiguous(const char *column, const char *first, const char *second)
{
	ereport(ERROR,
			errcode(ERRCODE_AMBIGUOUS_COLUMN),
			errmsg("column \"%s\" could refer to \"%s\" or \"%s\"", column, first, second),
			Max(strlen(first), strlen(second)) < NAMEDATALEN ?
			errhint("Include a column for each of them.") :
			errhint("Use load_from, or a foreign table with the column option column_name."));
}

/* Is a column's name the truncation of a key that is too long for an identifier? */
static bool
is_truncation(const char *column, const char *key)
{
	int			len = strlen(column);

	return strnlen(key, NAMEDATALEN) == NAMEDATALEN &&
		len == pg_mbcliplen(key, NAMEDATALEN, NAMEDATALEN - 1) &&
		pg_strncasecmp(column, key, len) == 0;
}

bool
column_names_look_alike(const char *a, const char *b)
{
	/* _id is not id. */
	while (*a != '\0' && pg_ascii_tolower(*a) == pg_ascii_tolower(*b))
	{
		size_t		a_gap = strspn(++a, "_- ");
		size_t		b_gap = strspn(++b, "_- ");

		/* Nor is q1_1 the same as q11. */
		if ((a_gap > 0) != (b_gap > 0) && isdigit((unsigned char) a[-1]) &&
			isdigit((unsigned char) a[a_gap]))
			return false;
		a += a[a_gap] != '\0' ? a_gap : 0;
		b += b[b_gap] != '\0' ? b_gap : 0;
	}
	return *a == '\0' && *b == '\0';
}

bool
column_names_fit(const char *column, const char *field)
{
	return column_names_are_similar(column, field) || is_truncation(column, field);
}

typedef struct FreeFields
{
	char	   *const *names;
	const bool *is_taken;		/* does the field have a column already? */
	bool		(*fits) (const char *column, const char *field);
} FreeFields;

/* NameComparator for FreeFields, after match_exactly() */
static NameMatchKind
compare_free(const char *column, const void *candidates, int index)
{
	const FreeFields *fields = candidates;
	const char *name = fields->names[index];

	return !fields->is_taken[index] && fields->fits(column, name) ? NAME_FOLDED : NAME_MISSING;
}

/* Returns the index of the field with each column's name, or -1, and marks those in is_taken. */
static int *
match_exactly(char *const *columns, int column_count, char *const *fields, int field_count,
			  bool *is_taken)
{
	int		   *positions = palloc_array(int, column_count);

	for (int i = 0; i < column_count; i++)
	{
		CHECK_FOR_INTERRUPTS();
		positions[i] = -1;
		for (int j = 0; j < field_count && positions[i] < 0; j++)
		{
			if (!is_taken[j] && strcmp(columns[i], fields[j]) == 0)
				is_taken[positions[i] = j] = true;
		}
	}
	return positions;
}

/* Could a name such as v_3 have been made for a long or repeated key, from its position? */
static bool
is_numbered(const char *column, const char *key)
{
	const char *suffix = strrchr(column, '_');

	if (suffix == NULL || !isdigit((unsigned char) suffix[1]) || strlen(column) >= NAMEDATALEN ||
		pg_strncasecmp(column, key, suffix - column) != 0)
		return false;
	return strcmp(key + (suffix - column), REPEAT_MARK "2") == 0 ||
		(strlen(key) >= NAMEDATALEN && suffix - column == stem_length(key));
}

/* Raises 42702 for such a name.  A guess would move values to another column if files differ. */
static void
reject_numbered(const char *column, char *const *keys, int count, const char *hint)
{
	for (int i = 0; i < count; i++)
	{
		if (is_numbered(column, keys[i]))
			ereport(ERROR,
					errcode(ERRCODE_AMBIGUOUS_COLUMN),
					errmsg("column \"%s\" could refer to several fields of the header", column),
					errdetail("One of them is \"%s\".", keys[i]),
					errhint("%s", hint));
	}
}

/* Gives each name the field that equals it, or else the only remaining one that fits it. */
static int *
match_names(char *const *names, int count, char *const *fields, int field_count,
			bool (*fits) (const char *column, const char *field))
{
	bool	   *is_taken = palloc0_array(bool, field_count);
	int		   *positions = match_exactly(names, count, fields, field_count, is_taken);

	for (int i = 0; i < count; i++)
	{
		NameMatch	match;

		if (positions[i] >= 0)
			continue;
		match = name_match(names[i], true, &(FreeFields) {fields, is_taken, fits}, field_count,
						   compare_free);
		if (match.kind == NAME_AMBIGUOUS)
			column_names_report_ambiguous(names[i], fields[match.index], fields[match.rival]);
		if (match.kind != NAME_MISSING)
			is_taken[positions[i] = match.index] = true;
	}
	pfree(is_taken);
	return positions;
}

int *
column_names_match(char *const *columns, int column_count, char *const *fields, int field_count)
{
	return match_names(columns, column_count, fields, field_count, column_names_fit);
}

int *
column_names_match_keys(char *const *keys, int key_count, char *const *others, int other_count)
{
	return match_names(keys, key_count, others, other_count, column_names_are_similar);
}

void
column_names_check_missing(const char *column, char *const *fields, int count)
{
	reject_numbered(column, fields, count,
					_("Use load_from, or a foreign table with the column option column_name."));
}

/*
 * Returns the index of a column's key, or -1.  found is the key with exactly its name, or -1, and
 * is_taken marks the keys that have a column.
 */
static int
find_key(const char *column, bool is_wanted, int found, char *const *keys, const bool *is_taken,
		 int count)
{
	NameMatch	match = name_match(column, true, &(FreeFields) {keys, is_taken, column_names_fit},
								   count, compare_free);
	int			rival = found >= 0 ? match.index : match.rival;

	if (found < 0)
		found = match.index;
	if (rival >= 0 && is_wanted)
		column_names_report_ambiguous(column, keys[found], keys[rival]);
	if (found < 0 && is_wanted)
		reject_numbered(column, keys, count,
						_("To match columns by position, set header to false and skip to 1.  A foreign table can also use the column option column_name."));
	return found;
}

int *
column_names_match_header(char *const *columns, const Oid *types, int column_count,
						  char *const *keys, int key_count)
{
	bool	   *is_taken = palloc0_array(bool, key_count);
	int		   *positions = match_exactly(columns, column_count, keys, key_count, is_taken);

	for (int i = 0; i < column_count; i++)
	{
		CHECK_FOR_INTERRUPTS();
		positions[i] = find_key(columns[i], OidIsValid(types[i]), positions[i], keys, is_taken,
								key_count);
		if (positions[i] >= 0)
			is_taken[positions[i]] = true;
	}
	return positions;
}

void
column_names_report_unmatched(const char *column, const char *field)
{
	ereport(ERROR,
			errcode(ERRCODE_UNDEFINED_COLUMN),
			errmsg("column \"%s\" is not in the data, while field \"%s\" has no column",
				   column, field),
			errhint("If they are the same, rename the column, or give a foreign table the column option column_name.  Otherwise omit the column from the column list, or add one for the field."));
}

void
column_names_report_renamed(const char *column, const char *field, const char *location)
{
	ereport(ERROR,
			errcode(ERRCODE_UNDEFINED_COLUMN),
			errmsg("column \"%s\" is not in file \"%s\", while field \"%s\" has no column",
				   column, redact_paths(pstrdup(name_from_lake(location))), field),
			errdetail("Other files have the column but not the field, so one may be a new name of the other."),
			errhint("Add a column for the field. COPY can also load the two kinds of files separately."));
}
