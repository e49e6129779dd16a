/*
 * Tests for delete blocks in Kryo's format.  SerializationUtils of Hudi 0.13.1
 * produced the inputs.
 */
#include "unit.h"

#include "base/bytes.h"
#include "base/text.h"
#include "hudi/hudi_keys.h"
#include "hudi/hudi_kryo.h"

/* Returns "key=ordering" for each delete, with keys cut to four bytes. */
static const char *
decode(LakeArena *arena, const char *hex, size_t omitted)
{
	static const LakeType types[] = {
		[VALUE_INTEGER] = {
			.kind = LAKE_LONG
		},[VALUE_FLOAT] = {.kind = LAKE_DOUBLE},[VALUE_BYTES] = {.kind = LAKE_STRING}
	};
	const HudiDelete *deletes;
	LakeBytes	bytes;
	LakeBuffer	out;
	size_t		count;

	CHECK(text_parse_hex(arena, hex, strlen(hex) - 2 * omitted, &bytes));
	deletes = hudi_kryo_read_deletes(arena, bytes, &count);
	buffer_init(&out, arena);
	for (const HudiDelete *d = deletes; d < deletes + count; d++)
		buffer_printf(&out, "%.4s=%s;", (const char *) d->key.data,
					  d->form == VALUE_NONE ?
					  "" : lake_value_text(arena, &types[d->form], &d->ordering));
	return buffer_cstring(&out);
}

static void
decodes_integers_and_all_forms_of_strings(LakeArena *arena)
{
	const char *hex =
		"01005b4c6f72672e6170616368652e687564692e636f6d6d6f6e2e6d6f64656c2e44656c6574655265636f7264bb01060101"
	"6f72672e6170616368652e687564692e636f6d6d6f6e2e6d6f64656c2e44656c6574655265636f72e40101026f72672e6170"
	"616368652e687564692e636f6d6d6f6e2e6d6f64656c2e486f6f6469654b65f9010182700182320916010101010201018101"
	"8233091a010101010201090182340200010101010201050135b509d00f010101010201000182c3a909d00f";

	CHECK_STRING(decode(arena, hex, 0), "2=11;3=13;4=;55=1000;\xc3\xa9=1000;");
	CHECK_THROWS(LAKE_ERROR_CORRUPT, "Hudi delete block", decode(arena, hex, 1));
}

static void
decodes_other_ordering_values(LakeArena *arena)
{
	const char *mixed =
		"01005b4c6f72672e6170616368652e687564692e636f6d6d6f6e2e6d6f64656c2e44656c6574655265636f7264bb01070101"
	"6f72672e6170616368652e687564692e636f6d6d6f6e2e6d6f64656c2e44656c6574655265636f72e40101026f72672e6170"
	"616368652e687564692e636f6d6d6f6e2e6d6f64656c2e486f6f6469654b65f9010182700161e103016f72e4010101010201"
	"050162e20307010101010201050163e30a3ff8000000000000010101010201050164e4043fc00000010101010201050165e5"
	"000101010102010501c701787878787878787878787878787878787878787878787878787878787878787878787878787878"
	"787878787878787878787878787878787878787878787878787878787878780205";
	const char *utf8 =
		"01005b4c6f72672e6170616368652e687564692e636f6d6d6f6e2e6d6f64656c2e44656c6574655265636f7264bb01030101"
	"6f72672e6170616368652e687564692e636f6d6d6f6e2e6d6f64656c2e44656c6574655265636f72e40101026f72672e6170"
	"616368652e687564692e636f6d6d6f6e2e6d6f64656c2e486f6f6469654b65f9010182700161e11d01046f72640101010102"
	"0105061d01046f7278";

	CHECK_STRING(decode(arena, mixed, 0), "aa=ord;bb=ord;cc=1.5;dd=1.5;ee=;xxxx=-3;");
	CHECK_STRING(decode(arena, utf8, 0), "aa=ord;aa=orx;");
}

static int	visits;

static void
count_visit(void *arg, const HudiRecord *record)
{
	(void) arg;
	(void) record;
	visits++;
}

static bool
cancel_after_visit(void)
{
	return visits > 0;
}

/* The records of a block can all refer to one long key. */
static void
cancel_is_noticed_between_deletes(LakeArena *arena)
{
	const char *hex = "0000000200000000"
	"01005b4c6f72672e6170616368652e687564692e636f6d6d6f6e2e6d6f64656c2e44656c6574655265636f7264bb01030101"
	"6f72672e6170616368652e687564692e636f6d6d6f6e2e6d6f64656c2e44656c6574655265636f72e40101026f72672e6170"
	"616368652e687564692e636f6d6d6f6e2e6d6f64656c2e486f6f6469654b65f9010182700161e11d01046f72640101010102"
	"0105061d01046f7278";
	LakeField	fields[4] = {0};
	HudiKeyColumns columns = {.count = 3, .fields = fields};
	LakeBytes	bytes;

	CHECK(text_parse_hex(arena, hex, strlen(hex), &bytes));
	lake_cancel_hook = cancel_after_visit;
	CHECK_THROWS(LAKE_ERROR_INTERNAL, "",
				 hudi_keys_read_deletes(arena, &columns, bytes, count_visit, NULL));
	lake_cancel_hook = NULL;
	CHECK_INT(visits, 1);
}

static const UnitTest tests[] = {
	UNIT(cancel_is_noticed_between_deletes),
	UNIT(decodes_integers_and_all_forms_of_strings),
	UNIT(decodes_other_ordering_values),
};

UNIT_MAIN(tests)
