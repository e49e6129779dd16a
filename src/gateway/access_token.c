/*
 * Issuing and checking tokens.
 *
 * A token is a role, its password and an expiration time, encrypted with AES-256-GCM.  The
 * program thus stores no sessions, and even a forged token needs a password that PostgreSQL
 * accepts.
 */
#include <err.h>
#include <microhttpd.h>
#include <openssl/evp.h>
#include <openssl/rand.h>
#include <string.h>

#include "gateway/access_token.h"
#include "gateway/gateway_options.h"
#include "gateway/session_pool.h"

/* Sent in hexadecimal, without most of the password's padding */
typedef struct AccessToken
{
	unsigned char nonce[16];
	unsigned char tag[16];
	int64_t		expires;		/* Unix time; encrypted from here on */
	Login		login;
} AccessToken;

/* Passwords are padded to a multiple of this, to hide their length. */
#define PASSWORD_BLOCK	64

static unsigned char key[32];

void
token_init(const char *secret, size_t length)
{
	if (secret && length < sizeof(key))
		errx(1, "the token key must have at least %zu bytes", sizeof(key));
	if ((secret ? EVP_Digest(secret, length, key, NULL, EVP_sha256(), NULL) :
		 RAND_bytes(key, sizeof(key))) != 1)
		errx(1, "could not generate the token key");
}

/* Encrypts or decrypts the first "size" bytes of a token in place. */
static bool
apply_cipher(AccessToken *token, size_t size, bool encrypt)
{
	EVP_CIPHER_CTX *cipher = check_allocation(EVP_CIPHER_CTX_new());
	unsigned char *data = (unsigned char *) token + offsetof(AccessToken, expires);
	int			length = (int) (size - offsetof(AccessToken, expires));
	int			tag_size = sizeof(token->tag);
	bool		ok;

	ok = EVP_CipherInit_ex(cipher, EVP_aes_256_gcm(), NULL, NULL, NULL, encrypt) == 1 &&
		EVP_CIPHER_CTX_ctrl(cipher, EVP_CTRL_GCM_SET_IVLEN, sizeof(token->nonce), NULL) == 1 &&
		EVP_CipherInit_ex(cipher, NULL, NULL, key, token->nonce, encrypt) == 1 &&
		EVP_CipherUpdate(cipher, data, &length, data, length) == 1 &&
		(encrypt || EVP_CIPHER_CTX_ctrl(cipher, EVP_CTRL_GCM_SET_TAG, tag_size, token->tag) == 1) &&
		EVP_CipherFinal_ex(cipher, data + length, &length) == 1 &&
		(!encrypt || EVP_CIPHER_CTX_ctrl(cipher, EVP_CTRL_GCM_GET_TAG, tag_size, token->tag) == 1);
	EVP_CIPHER_CTX_free(cipher);
	return ok;
}

static void
issue_token(const Login *login, Reply *reply)
{
	AccessToken token = {.expires = time(NULL) + options.token_lifetime + 1, .login = *login};
	char		text[2 * sizeof(token) + 1];
	size_t		size = offsetof(AccessToken, login.password);

	size += (strlen(login->password) / PASSWORD_BLOCK + 1) * PASSWORD_BLOCK;
	if (RAND_bytes(token.nonce, sizeof(token.nonce)) == 1 && apply_cipher(&token, size, true) &&
		OPENSSL_buf2hexstr_ex(text, sizeof(text), NULL, (unsigned char *) &token, size, '\0'))
		reply_printf(reply, 200,
					 "{\"access_token\":\"%s\",\"token_type\":\"bearer\",\"expires_in\":%d,"
					 "\"issued_token_type\":\"urn:ietf:params:oauth:token-type:access_token\"}",
					 text, options.token_lifetime);
	else
		reply_unavailable(reply, "could not encrypt the token");
}

/* libpq would replace an empty role or password with that of the operating system user. */
static bool
set_login(Login *login, const char *role, const char *password)
{
	if (*role == '\0' || strnlen(role, sizeof(login->role)) == sizeof(login->role) ||
		*password == '\0' || strnlen(password, sizeof(login->password)) == sizeof(login->password))
		return false;
	memset(login, 0, sizeof(*login));
	strcpy(login->role, role);
	strcpy(login->password, password);
	return true;
}

static bool
read_token(const char *text, Login *login)
{
	AccessToken token = {0};
	size_t		size;

	return OPENSSL_hexstr2buf_ex((unsigned char *) &token, sizeof(token), &size, text, '\0') &&
		size > offsetof(AccessToken, login.password) && apply_cipher(&token, size, false) &&
		time(NULL) < token.expires && set_login(login, token.login.role, token.login.password);
}

bool
token_authenticate(const char *authorization, Login *login)
{
	return authorization && strncasecmp(authorization, "Bearer ", 7) == 0 &&
		read_token(authorization + 7, login);
}

/* RFC 7617.  Iceberg's clients omit the percent-encoding that RFC 6749 adds to it. */
static bool
read_basic(const char *text, Login *login)
{
	char		pair[2 * sizeof(Login)] = {0};
	char	   *password = pair;
	size_t		length = strlen(text);

	if (length >= sizeof(pair) ||
		EVP_DecodeBlock((unsigned char *) pair, (const unsigned char *) text, (int) length) < 0)
		return false;
	strsep(&password, ":");
	return password && set_login(login, pair, password);
}

/* Decodes a field of a form into *result, if it has that name and no zero byte. */
static void
match_field(char *field, const char *name, const char **result)
{
	size_t		length = strlen(name);

	if (strncmp(field, name, length) != 0 || field[length] != '=' || strstr(field, "%00"))
		return;
	for (char *plus = field; (plus = strchr(plus, '+')) != NULL;)
		*plus = ' ';
	MHD_http_unescape(field);
	*result = field + length + 1;
}

/* RFC 6749, section 5.2 */
static void
oauth_error(Reply *reply, unsigned status, const char *error, const char *description)
{
	reply_printf(reply, status, "{\"error\":\"%s\",\"error_description\":\"%s\"}",
				 error, description);
}

void
token_grant(const char *authorization, char *form, Login *login, Reply *reply)
{
	const char *grant = "";
	const char *role = "";
	const char *password = "";
	const char *subject = "";
	bool		exchange;
	bool		found;
	PoolSlot   *slot;

	for (char *field; (field = strsep(&form, "&")) != NULL;)
	{
		match_field(field, "grant_type", &grant);
		match_field(field, "client_id", &role);
		match_field(field, "client_secret", &password);
		match_field(field, "subject_token", &subject);
	}
	exchange = strcmp(grant, "urn:ietf:params:oauth:grant-type:token-exchange") == 0;
	if (!exchange && strcmp(grant, "client_credentials") != 0)
	{
		oauth_error(reply, 400, "unsupported_grant_type", "use client_credentials");
		return;
	}

	/* Java clients refresh by exchange, with Basic if the token has expired. */
	if (authorization && strncasecmp(authorization, "Basic ", 6) == 0)
		found = read_basic(authorization + 6, login);
	else
		found = exchange ? read_token(subject, login) : set_login(login, role, password);

	if (found && (slot = pool_acquire(login, reply)) != NULL)
	{
		pool_release(slot);
		issue_token(login, reply);
		return;
	}
	explicit_bzero(login, sizeof(*login));
	if (!found || reply->status == 401)
		oauth_error(reply, 401, "invalid_client",
					"authentication failed; the credentials are a PostgreSQL role and its password");
}
