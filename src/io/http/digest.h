/*
 * Cryptographic digests and their text encodings, for signatures and checksums.
 *
 * Results are allocated in arena.  The digest functions throw UNSUPPORTED if
 * OpenSSL cannot provide the algorithm, as with MD5 in FIPS mode.
 */
#ifndef LAKE_DIGEST_H
#define LAKE_DIGEST_H

#include "runtime/runtime.h"

/* Returns the binary digest of data.  Long inputs are interruptible. */
extern LakeBytes digest_sha256(LakeArena *arena, LakeBytes data);

/* Returns the 16-byte MD5 digest (RFC 1321) of data. */
extern LakeBytes digest_md5(LakeArena *arena, LakeBytes data);

/* Returns the 32-byte HMAC (RFC 2104) of data. */
extern LakeBytes digest_hmac_sha256(LakeArena *arena, LakeBytes key,
									LakeBytes data);

/*
 * Signs data with RSASSA-PKCS1-v1_5 (RFC 8017).  Returns false unless pem is an
 * unencrypted RSA private key of at most 4096 bits.
 */
extern bool digest_sign_rsa_sha256(LakeArena *arena, const char *pem,
								   LakeBytes data, LakeBytes *signature);

/* Encodes data as lowercase hexadecimal digits. */
extern char *digest_to_hex(LakeArena *arena, LakeBytes data);

/* Encodes data as padded base64 (RFC 4648, section 4). */
extern char *digest_to_base64(LakeArena *arena, LakeBytes data);

/* Encodes data as unpadded base64url (RFC 4648, section 5), as in a JWT. */
extern char *digest_to_base64url(LakeArena *arena, LakeBytes data);

/* Decodes padded base64.  Returns false if text is malformed. */
extern bool digest_from_base64(LakeArena *arena, const char *text,
							   LakeBytes *result);

#endif							/* LAKE_DIGEST_H */
