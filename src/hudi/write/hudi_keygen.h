/*
 * The record keys and partition paths of new Hudi rows.
 */
#ifndef LAKE_HUDI_KEYGEN_H
#define LAKE_HUDI_KEYGEN_H

#include "hudi/hudi_table.h"

/* Some top-level columns, as positions in the table's schema */
typedef struct HudiColumns
{
	int			count;
	int		   *positions;
} HudiColumns;

typedef struct HudiKeygen
{
	const HudiConfig *config;
	const LakeField *fields;	/* of the table's schema */
	HudiColumns key;
	HudiColumns partition;
	bool		names_fields;	/* is a key "a:1,b:2" rather than "1"? */
	uint64_t	depths;			/* bit n: may a partition value have n
								 * slashes? */
} HudiKeygen;

/*
 * Initializes the generator for a table, which is borrowed, allocating in arena.  Throws
 * UNSUPPORTED, naming the key generator or field, unless we can produce the same text as Hudi.
 */
extern void hudi_keygen_init(HudiKeygen *keygen, LakeArena *arena, const HudiTable *table);

/* Does the table's definition leave names_fields open, so that only its rows can tell? */
extern bool hudi_keygen_is_ambiguous(const HudiKeygen *keygen);

/* Throws INVALID if a value that is not NULL cannot be part of a record key. */
extern void hudi_keygen_check_key(const HudiKeygen *keygen, const LakeField *column,
								  const LakeValue *value);

/* Likewise for a partition path.  Can also throw TOO_LONG. */
extern void hudi_keygen_check_partition(const HudiKeygen *keygen, const LakeField *column,
										const LakeValue *value);

/*
 * Throws INVALID if one of the partition paths is new since base, and lies within or contains
 * another of them or of head's.  Uses arena for temporary memory.
 */
extern void hudi_keygen_check_nesting(LakeArena *arena, const HudiTable *base,
									  const HudiTable *head,
									  const char *const *partitions, size_t count);

/*
 * Appends the record key of a row to out.  columns has a vector for each field of the schema,
 * but only those of the key are used.  Throws INVALID if all of them are NULL or empty.
 */
extern void hudi_keygen_key(const HudiKeygen *keygen, const LakeVector *const *columns,
							uint32_t row, LakeBuffer *out);

/* Likewise for its partition path, which is empty if the table is not partitioned. */
extern void hudi_keygen_partition(const HudiKeygen *keygen, const LakeVector *const *columns,
								  uint32_t row, LakeBuffer *out);

/* Returns one row of a primitive column, borrowing its bytes. */
extern LakeValue hudi_value_at(const LakeField *column, const LakeVector *vector, uint32_t row);

#endif							/* LAKE_HUDI_KEYGEN_H */
