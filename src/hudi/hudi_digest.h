/*
 * The digest of a Hudi table: one file with the contents of its commits and the key ranges of its
 * base files.
 */
#ifndef LAKE_HUDI_DIGEST_H
#define LAKE_HUDI_DIGEST_H

#include "compute/predicate_bounds.h"
#include "hudi/hudi_files.h"
#include "hudi/hudi_timeline.h"

/* relative to the table */
#define HUDI_DIGEST_PATH ".hoodie/.lakefdw-cache/digest"

/* A larger digest is neither written nor read. */
#define HUDI_MAX_DIGEST_BYTES ((size_t) 32 << 20)

typedef struct HudiDigest HudiDigest;

/* The fields to which HudiFile.key_bounds refers */
typedef struct HudiBoundedKeys
{
	int			count;
	const LakeField **fields;
} HudiBoundedKeys;

/*
 * Reads the digest of the table at location into arena.  Returns NULL if it is missing, damaged or
 * of another version of the format, or if it cannot be read for any other reason.
 */
extern const HudiDigest *hudi_digest_read(LakeArena *arena, ObjectStore *store,
										  const char *location);

/* Returns the contents of a commit's file in this version, or NULL.  digest may be NULL. */
extern const HudiCommit *hudi_digest_find(const HudiDigest *digest, const char *file_name,
										  uint64_t file_version);

/* Sets key_bounds, in their arena, for the files that a digest describes.  Throws CORRUPT. */
extern void hudi_digest_set_bounds(const HudiDigest *digest, const HudiBoundedKeys *keys,
								   HudiFiles *files);

/* Encodes a digest.  Add the commits and files in any order. */
typedef struct HudiDigestEncoder
{
	const HudiBoundedKeys *keys;
	const char *schema;			/* the last one among the commits */
	LakeBuffer	commits;
	LakeBuffer	files;
} HudiDigestEncoder;

extern void hudi_digest_begin(HudiDigestEncoder *encoder, LakeArena *arena,
							  const HudiBoundedKeys *keys);
extern void hudi_digest_add_commit(HudiDigestEncoder *encoder, const char *file_name,
								   uint64_t file_version, const HudiCommit *commit);
extern void hudi_digest_add_file(HudiDigestEncoder *encoder, const HudiGroup *group,
								 const HudiFile *file, const LakeBounds *key_bounds);

/* Returns the contents of the file, in the encoder's arena. */
extern LakeBytes hudi_digest_finish(const HudiDigestEncoder *encoder);

#endif							/* LAKE_HUDI_DIGEST_H */
