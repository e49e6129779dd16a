/*
 * Issuing and checking tokens.
 *
 * A token is a role, its password and an expiration time, encrypted with AES-256-GCM.  The
 * program thus stores no sessions, and even a forged token needs a password that PostgreSQL
 * accepts.
 *
 * An exchange does not extend a token's life, or a stolen one would last forever.  But Iceberg's
 * Java client refreshes by exchange, and gives up if that fails.  It sends its password again
 * only for a JWT whose claim "exp" has passed.  So a token has the form of a JWT (RFC 7519), and
 * claims half of its real lifetime.
 */
#include <err.h>
#include <microhttpd.h>
#include <openssl/evp.h>
#include <openssl/rand.h>
#include <string.h>

#include "gateway/access_token.h"
#include "gateway/gateway_options.h"
#include "gateway/login_limit.h"
#include "gateway/session_pool.h"

/* Sent in hexadecimal as the JWT's signature, without most of the password's padding */
typedef struct AccessToken
{
	unsigned char nonce[16];
	unsigned char tag[16];
	int64_t		expires;		/* Unix time; encrypted from here on */
	int64_t		claimed_expires;
	Login		login;
} AccessToken;

/* Passwords are padded to a multiple of this, to hide their length. */
#define PASSWORD_BLOCK	64

/* {"typ":"JWT"} */
#define JWT_HEADER		"eyJ0eXAiOiJKV1QifQ"
#define PREFIX_SIZE		80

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

/* Writes the JWT's header and claims.  For these, base64 and base64url are the same. */
static void
format_prefix(const AccessToken *token, char prefix[PREFIX_SIZE])
{
	char		claims[32];

	snprintf(claims, sizeof(claims), "{\"exp\":%lld}", (long long) token->claimed_expires);
	EVP_EncodeBlock((unsigned char *) stpcpy(prefix, JWT_HEADER "."), (unsigned char *) claims,
					(int) strlen(claims));
	strcat(prefix, ".");
}

static void
issue_token(AccessToken token, time_t now, Reply *reply)
{
	char		prefix[PREFIX_SIZE];
	char		text[2 * sizeof(token) + 1];
	size_t		size = offsetof(AccessToken, login.password);
	int			lifetime = (int) (token.expires - now);

	format_prefix(&token, prefix);
	size += (strlen(token.login.password) / PASSWORD_BLOCK + 1) * PASSWORD_BLOCK;
	if (RAND_bytes(token.nonce, sizeof(token.nonce)) == 1 && apply_cipher(&token, size, true) &&
		OPENSSL_buf2hexstr_ex(text, sizeof(text), NULL, (unsigned char *) &token, size, '\0'))
		reply_printf(reply, 200,
					 "{\"access_token\":\"%s%s\",\"token_type\":\"bearer\",\"expires_in\":%d,"
					 "\"issued_token_type\":\"urn:ietf:params:oauth:token-type:access_token\"}",
					 prefix, text, lifetime);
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

/* Returns whether we have issued a token, which may have expired since. */
static bool
read_token(const char *text, AccessToken *token)
{
	const char *dot = strrchr(text, '.');
	char		prefix[PREFIX_SIZE];
	size_t		size;

	memset(token, 0, sizeof(*token));
	if (!dot ||
		!OPENSSL_hexstr2buf_ex((unsigned char *) token, sizeof(*token), &size, dot + 1, '\0') ||
		size <= offsetof(AccessToken, login.password) || !apply_cipher(token, size, false))
		return false;
	format_prefix(token, prefix);
	return strlen(prefix) == (size_t) (dot + 1 - text) && memcmp(text, prefix, strlen(prefix)) == 0;
}

static bool
use_token(const char *text, AccessToken *token, Login *login)
{
	return read_token(text, token) && time(NULL) <= token->expires &&
		set_login(login, token->login.role, token->login.password);
}

static const char *
bearer_token(const char *authorization)
{
	return authorization && strncasecmp(authorization, "Bearer ", 7) == 0 ? authorization + 7 : "";
}

bool
token_authenticate(const char *authorization, Login *login)
{
	AccessToken token;

	return use_token(bearer_token(authorization), &token, login);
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

static void
exchange_token(const char *subject, Login *login, Reply *reply)
{
	time_t		now = time(NULL);
	AccessToken token;
	PoolSlot   *slot;

	if (use_token(subject, &token, login) && (slot = pool_acquire(login, reply)) != NULL)
	{
		pool_release(slot);
		issue_token(token, now, reply);
	}
}

/* An earlier token of the role, even an expired one, sets a client apart from strangers. */
static void
grant_for_password(const Login *login, const char *address, const char *earlier, Reply *reply)
{
	AccessToken token;
	time_t		now;

	if (read_token(earlier, &token) && strcmp(token.login.role, login->role) == 0)
		address = "";
	if (!login_check(login, address, reply))
		return;
	now = time(NULL);
	token.expires = now + options.token_lifetime;
	token.claimed_expires = now + options.token_lifetime / 2;
	token.login = *login;
	issue_token(token, now, reply);
}

void
token_grant(const char *address, const char *authorization, char *form, Login *login, Reply *reply)
{
	const char *grant = "";
	const char *role = "";
	const char *password = "";
	const char *subject = "";
	bool		exchange;
	bool		basic = authorization && strncasecmp(authorization, "Basic ", 6) == 0;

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
		reply_oauth_error(reply, 400, "unsupported_grant_type", "use client_credentials");
		return;
	}

	if (exchange && !basic)
		exchange_token(subject, login, reply);
	else if (basic ? read_basic(authorization + 6, login) : set_login(login, role, password))
		grant_for_password(login, address, exchange ? subject : bearer_token(authorization), reply);

	if (reply->status != 200)
		explicit_bzero(login, sizeof(*login));
	if (reply->status == 0 || reply->status == 401)
		reply_oauth_error(reply, 401, "invalid_client",
						  "authentication failed; the credentials are a PostgreSQL role and its "
						  "password, and a superuser requires --allow-superusers");
}
