/*
 * The kernel for md5().
 *
 * PostgreSQL sets up OpenSSL for each value, which takes several times as long as hashing a key.
 */
#include "postgres.h"

#include <openssl/err.h>
#include <openssl/evp.h>

#include "utils/builtins.h"

#include "pg/util/runtime_pg.h"
#include "pg/vector/function/digest_kernels.h"

static void
free_context(void *arg)
{
	EVP_MD_CTX_free(*(EVP_MD_CTX **) arg);
}

/* In FIPS mode this fails, and the server reports why. */
static bool
prepare_md5(FunctionKernel *kernel, const Word *args)
{
	EVP_MD_CTX **context = palloc0(sizeof *context);

	lake_defer(lake_current_arena(), free_context, context);
	kernel->state = *context = EVP_MD_CTX_new();
	if (*context != NULL && EVP_DigestInit_ex(*context, EVP_md5(), NULL))
		return true;
	/* The server uses the same error queue for its TLS connection. */
	ERR_clear_error();
	return false;
}

static RowResult
compute_digest(FunctionKernel *kernel, const Word *args, Word *result)
{
	LakeBytes	data = kernel_bytes(args[0]);
	uint8		digest[EVP_MAX_MD_SIZE];
	unsigned	len;

	if (!EVP_DigestInit_ex(kernel->state, NULL, NULL) ||
		!EVP_DigestUpdate(kernel->state, data.data, data.len) ||
		!EVP_DigestFinal_ex(kernel->state, digest, &len))
	{
		ERR_clear_error();
		return ROW_DECLINED;
	}
	hex_encode((const char *) digest, len, (char *) kernel_alloc_text(kernel, 2 * len, result));
	return ROW_VALUE;
}

const KernelSpec digest_kernels[] = {
	{"md5_text", compute_digest, 0, 0, prepare_md5},
	{"md5_bytea", compute_digest, 0, 0, prepare_md5},
	{NULL}
};
