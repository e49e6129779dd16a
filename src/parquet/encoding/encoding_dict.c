/*
 * Decoder for the codes (dictionary indexes) in dictionary-encoded pages.
 *
 * Codes are range-checked here, so that users of a vector can index the
 * dictionary without further checks.
 *
 * Parquet format: Encodings.md, "Dictionary Encoding".
 */
#include "parquet/encoding/encoding_dict.h"

void
codes_init(CodeDecoder *decoder, LakeBytes data, uint32_t dict_count)
{
	int			width = 1;

	if (data.len > 0)
	{
		width = data.data[0];
		data.data++;
		data.len--;
	}
	if (width > 32)
		lake_throw(LAKE_ERROR_CORRUPT,
				   "invalid dictionary index bit width %d", width);
	hybrid_init(&decoder->hybrid, data, width);
	decoder->dict_count = dict_count;
}

/*
 * Returns true if all codes are less than dict_count.  An invalid code sets
 * the top bit of either (dict_count - 1 - code) or the code itself.  Working
 * in blocks of eight lets compilers vectorize the loop at -O2.
 */
static bool
all_below(const uint32_t *codes, size_t count, uint32_t dict_count)
{
	uint32_t	wrong[8] = {0};
	uint32_t	any = 0;
	size_t		i = 0;

	if (dict_count == 0 || dict_count > (uint32_t) INT32_MAX)
		return count == 0;
	for (; i + 8 <= count; i += 8)
	{
		for (int k = 0; k < 8; k++)
			wrong[k] |= (dict_count - 1 - codes[i + (size_t) k]) |
				codes[i + (size_t) k];
	}
	for (; i < count; i++)
		any |= (dict_count - 1 - codes[i]) | codes[i];
	for (int k = 0; k < 8; k++)
		any |= wrong[k];
	return any >> 31 == 0;
}

void
codes_read(CodeDecoder *decoder, uint32_t *out, size_t count)
{
	hybrid_read(&decoder->hybrid, out, count);
	if (!all_below(out, count, decoder->dict_count))
		lake_throw(LAKE_ERROR_CORRUPT,
				   "index is out of range for a dictionary of %u entries",
				   decoder->dict_count);
}

void
codes_skip(CodeDecoder *decoder, uint64_t count)
{
	hybrid_skip(&decoder->hybrid, count);
}
