/*
 * Wrappers for OpenSSL's hash functions and base64 codec.
 */
#include <limits.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/pem.h>
#include <string.h>

#include "io/http/digest.h"

/* Bytes hashed between checks for interrupts. */
#define CHUNK_SIZE ((size_t) 1 << 20)

/* Signing cannot be interrupted, so the size of keys is limited. */
#define MAX_SIGNATURE_SIZE	512
#define MAX_PEM_SIZE		4096

static void
check_result(bool succeeded, const char *algorithm)
{
	if (succeeded)
		return;
	/* The host uses the same error queue for its own TLS connection. */
	ERR_clear_error();
	lake_throw(LAKE_ERROR_UNSUPPORTED, "could not compute %s with OpenSSL",
			   algorithm);
}

static int
checked_length(size_t len)
{
	if (len > INT_MAX / 2)
		lake_throw(LAKE_ERROR_LIMIT, "value of %zu bytes is too long to encode", len);
	return (int) len;
}

static void
free_context(void *arg)
{
	EVP_MD_CTX **context = arg;

	EVP_MD_CTX_free(*context);
	*context = NULL;
}

static LakeBytes
compute(LakeArena *arena, const EVP_MD * type, const char *name, LakeBytes data)
{
	EVP_MD_CTX **context = lake_alloc(arena, sizeof *context);
	uint8_t    *out = lake_alloc(arena, EVP_MAX_MD_SIZE);
	unsigned	len;

	lake_defer(arena, free_context, context);
	*context = EVP_MD_CTX_new();
	check_result(*context != NULL && EVP_DigestInit_ex(*context, type, NULL), name);
	for (size_t done = 0; done < data.len; done += CHUNK_SIZE)
	{
		size_t		left = data.len - done;

		lake_check_interrupts();
		check_result(EVP_DigestUpdate(*context, data.data + done,
									  left < CHUNK_SIZE ? left : CHUNK_SIZE), name);
	}
	check_result(EVP_DigestFinal_ex(*context, out, &len), name);
	free_context(context);
	return (LakeBytes) {out, len};
}

LakeBytes
digest_sha256(LakeArena *arena, LakeBytes data)
{
	return compute(arena, EVP_sha256(), "SHA-256", data);
}

LakeBytes
digest_md5(LakeArena *arena, LakeBytes data)
{
	return compute(arena, EVP_md5(), "MD5", data);
}

LakeBytes
digest_hmac_sha256(LakeArena *arena, LakeBytes key, LakeBytes data)
{
	uint8_t    *out = lake_alloc(arena, EVP_MAX_MD_SIZE);
	unsigned	len;

	check_result(HMAC(EVP_sha256(), key.data, checked_length(key.len),
					  data.data, data.len, out, &len) != NULL, "HMAC-SHA-256");
	return (LakeBytes) {out, len};
}

bool
digest_sign_rsa_sha256(LakeArena *arena, const char *pem, LakeBytes data,
					   LakeBytes *signature)
{
	/* Without a passphrase, OpenSSL would prompt for one on the terminal. */
	char		passphrase[] = "";
	size_t		len = MAX_SIGNATURE_SIZE;
	uint8_t    *out = lake_alloc(arena, len);
	BIO		   *input = strlen(pem) > MAX_PEM_SIZE ? NULL : BIO_new_mem_buf(pem, -1);
	EVP_PKEY   *key = input == NULL ? NULL : PEM_read_bio_PrivateKey(input, NULL, NULL, passphrase);
	EVP_MD_CTX *context = EVP_MD_CTX_new();
	bool		succeeded = key != NULL && context != NULL &&
		EVP_PKEY_base_id(key) == EVP_PKEY_RSA && EVP_PKEY_size(key) <= MAX_SIGNATURE_SIZE &&
		EVP_DigestSignInit(context, NULL, EVP_sha256(), NULL, key) == 1 &&
		EVP_DigestSign(context, out, &len, data.data, data.len) == 1;

	EVP_MD_CTX_free(context);
	EVP_PKEY_free(key);
	BIO_free(input);
	ERR_clear_error();
	*signature = (LakeBytes) {out, len};
	return succeeded;
}

char *
digest_to_hex(LakeArena *arena, LakeBytes data)
{
	static const char digits[] = "0123456789abcdef";
	char	   *text = lake_alloc_array(arena, data.len + 1, 2);

	for (size_t i = 0; i < data.len; i++)
	{
		text[2 * i] = digits[data.data[i] >> 4];
		text[2 * i + 1] = digits[data.data[i] & 15];
	}
	return text;
}

char *
digest_to_base64(LakeArena *arena, LakeBytes data)
{
	uint8_t    *text = lake_alloc_array(arena, data.len / 3 + 2, 4);

	EVP_EncodeBlock(text, data.data, checked_length(data.len));
	return (char *) text;
}

char *
digest_to_base64url(LakeArena *arena, LakeBytes data)
{
	char	   *text = digest_to_base64(arena, data);

	text[strcspn(text, "=")] = '\0';
	for (char *c = text; (c = strpbrk(c, "+/")) != NULL; c++)
		*c = *c == '+' ? '-' : '_';
	return text;
}

bool
digest_from_base64(LakeArena *arena, const char *text, LakeBytes *result)
{
	size_t		digits = strspn(text, "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
								"abcdefghijklmnopqrstuvwxyz0123456789+/");
	size_t		padding = strspn(text + digits, "=");
	size_t		len = digits + padding;
	uint8_t    *out;

	if (text[len] != '\0' || len % 4 != 0 || padding > 2)
		return false;
	out = lake_alloc(arena, len + 1);
	*result = (LakeBytes) {out, len / 4 * 3 - padding};
	return EVP_DecodeBlock(out, (const uint8_t *) text, checked_length(len)) >= 0;
}
