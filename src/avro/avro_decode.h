/*
 * Interpreter that decodes one Avro record by running a compiled program. See
 * "Binary Encoding" in the Avro specification.
 */
#ifndef LAKE_AVRO_DECODE_H
#define LAKE_AVRO_DECODE_H

#include "avro/avro.h"
#include "avro/avro_program.h"

/* Execution state of a program. */
typedef struct AvroDecoder
{
	LakeArena  *arena;			/* owns items */
	const char *what;			/* file description for error messages */
	const uint8_t *end;			/* end of the current block */
	AvroSlot   *slots;			/* output slots of the current record */
	size_t	   *list_starts;	/* per slot, index of its first list item */
	AvroSlot   *items;			/* items of all lists in the record */
	size_t		item_count;
	size_t		item_capacity;
} AvroDecoder;

/*
 * Decodes the record at pos into decoder->slots, which the caller must have
 * zeroed, and returns the position after it. The caller must then set each
 * list's items pointer from list_starts. Throws CORRUPT or LIMIT.
 */
extern const uint8_t *avro_decode_record(AvroDecoder *decoder,
										 const AvroOp *ops,
										 const uint8_t *pos);

#endif							/* LAKE_AVRO_DECODE_H */
