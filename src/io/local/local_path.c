/*
 * Confinement of local paths, directories and temporary names.
 *
 * The path rules check only text, so we ask the kernel where each descriptor
 * really leads.  Missing directories are created relative to a checked
 * ancestor, without following links.  They inherit their parent's permissions,
 * so the owner of the warehouse decides which other users can read it.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>

#include "io/local/local_path.h"

/* ---- errors ---- */

bool
local_fail(StoreError *error, int errnum, const char *what, const char *path)
{
	LakeErrorCode code = LAKE_ERROR_IO;

	if (errnum == EACCES || errnum == EPERM)
		code = LAKE_ERROR_DENIED;
	else if (errnum == EMFILE || errnum == ENFILE)
		code = LAKE_ERROR_LIMIT;
	store_error_set(error, code, "could not %s \"%s\": %s", what, path,
					strerror(errnum));
	errno = errnum;
	return false;
}

bool
local_fail_write(StoreError *error, int errnum, const char *what,
				 const char *path)
{
	local_fail(error, errnum, what, path);
	if (errnum == ENOSPC || errnum == EDQUOT)
		error->hint = "Free space on the file system, then run the transaction again.";
	else if (errnum == EACCES || errnum == EPERM || errnum == EROFS)
	{
		error->code = LAKE_ERROR_DENIED;
		error->hint =
			"The operating system user that runs the server needs write permission on the directory.";
	}
	return false;
}

void
local_throw_errno(int errnum, const char *what, const char *path)
{
	StoreError	error;

	local_fail(&error, errnum, what, path);
	store_error_throw(&error);
}

void
local_throw_write(int errnum, const char *what, const char *path)
{
	StoreError	error;

	local_fail_write(&error, errnum, what, path);
	store_error_throw(&error);
}

/* ---- confinement ---- */

void
local_proc_path(char out[PROC_PATH_SIZE], int fd)
{
	snprintf(out, PROC_PATH_SIZE, "/proc/self/fd/%d", fd);
}

/*
 * The allowed prefixes may themselves lead through symbolic links, which can
 * appear or change at any time.  This allocates nothing, so it cannot throw.
 */
static bool
is_allowed(LocalStore *local, const char *real)
{
	const LakePathRules *rules = local->backend.store->rules;
	char		root[PATH_MAX];

	/* A prefix of a real path has no links, so it need not be resolved. */
	for (int i = 0; i < rules->allowed_count; i++)
	{
		if (path_is_below(real, rules->allowed[i]))
			return true;
	}
	for (int i = 0; i < rules->allowed_count; i++)
	{
		if (rules->allowed[i][0] == '/' &&
			realpath(rules->allowed[i], root) != NULL &&
			path_is_below(real, strcmp(root, "/") == 0 ? "" : root))
			return true;
	}
	return false;
}

/*
 * Sets real to the real path of fd followed by suffix, which names directories that are about
 * to be created, and checks the access to it.  path is for messages.
 */
static bool
check_real_path(LocalStore *local, int fd, const char *suffix, PathAccess access,
				const char *path, char real[PATH_MAX], StoreError *error)
{
	const ObjectStore *store = local->backend.store;
	char		proc_path[PROC_PATH_SIZE];
	char		allowed[PATH_MAX];
	ssize_t		len;

	local_proc_path(proc_path, fd);
	len = readlink(proc_path, real, PATH_MAX);
	if (len < 0)
		return local_fail(error, errno, "find the real path of", path);
	if ((size_t) len + strlen(suffix) >= PATH_MAX)
	{
		store_error_set(error, LAKE_ERROR_DENIED,
						"the real path of \"%s\" is too long", path);
		return false;
	}
	strcpy(real + len, suffix);
	if (!path_limit_allows(store->limit, real, access))
		store_error_set(error, LAKE_ERROR_DENIED,
						"\"%s\" resolves to a path outside the allowed directories of the table",
						path);
	else if (!is_allowed(local, real))
		store_error_set(error, LAKE_ERROR_DENIED,
						"\"%s\" resolves to \"%s\", outside the allowed directories: %s",
						path, real, path_rules_describe(store->rules, allowed, sizeof allowed));
	else
		return true;
	return false;
}

bool
local_check_fd(LocalStore *local, int fd, const char *path, char real[PATH_MAX],
			   StoreError *error)
{
	return check_real_path(local, fd, "", PATH_READ, path, real, error);
}

bool
local_may_read(LocalStore *local, const char *real)
{
	return path_limit_allows(local->backend.store->limit, real, PATH_READ) &&
		is_allowed(local, real);
}

/* ---- directories ---- */

bool
local_parent(const char *path, char parent[PATH_MAX], StoreError *error)
{
	if (path[0] != '/' || strlen(path) >= PATH_MAX)
		return local_fail(error, path[0] == '/' ? ENAMETOOLONG : EISDIR, "open",
						  path);
	strcpy(parent, path);
	*strrchr(parent, '/') = '\0';
	return true;
}

int
local_open_path(const char *directory)
{
	return open(directory[0] == '\0' ? "/" : directory,
				O_PATH | O_DIRECTORY | O_CLOEXEC);
}

bool
local_sync_directory(const char *directory, bool must_open, StoreError *error)
{
	int			fd = open(directory[0] == '\0' ? "/" : directory,
						  O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	bool		ok = true;

	if (fd < 0 && errno == EACCES && !must_open)
		return true;
	if (fd < 0)
		return local_fail_write(error, errno, "open directory", directory);
	/* Like PostgreSQL, tolerate file systems that cannot sync directories. */
	if (fsync(fd) < 0 && errno != EINVAL && errno != EBADF)
		ok = local_fail_write(error, errno, "fsync directory", directory);
	close(fd);
	return ok;
}

mode_t
local_inherited_mode(const struct stat *directory)
{
	/* Otherwise, the group's permissions would pass to another group. */
	bool		keeps_group = (directory->st_mode & S_ISGID) != 0 || directory->st_gid == getegid();

	return S_IRWXU | (keeps_group ? directory->st_mode & (S_IRWXG | S_ISVTX) : 0);
}

/*
 * Creates a subdirectory of *fd, which another session may be doing too, and
 * replaces *fd with it.
 */
static bool
descend(int *fd, const char *path, const char *name, StoreError *error)
{
	struct stat parent;
	mode_t		saved_umask;
	int			result;

	if (fstat(*fd, &parent) < 0)
		return local_fail(error, errno, "stat the directory of", path);
	/* A later chmod would race with sessions that inherit the permissions. */
	saved_umask = umask(0);
	result = mkdirat(*fd, name, local_inherited_mode(&parent));
	(void) umask(saved_umask);
	if (result < 0 && errno != EEXIST)
		return local_fail_write(error, errno, "create the directory of", path);
	result = openat(*fd, name, O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	if (result < 0)
		return local_fail_write(error, errno, "open the directory of", path);
	close(*fd);
	*fd = result;
	return true;
}

/*
 * Does path lie in an allowed directory that does not exist yet?  Only the first
 * existing_len bytes of path name something that exists.
 */
static bool
is_in_missing_root(const LakePathRules *rules, const char *path,
				   size_t existing_len)
{
	for (int i = 0; i < rules->allowed_count; i++)
	{
		if (strlen(rules->allowed[i]) > existing_len &&
			path_is_below(path, rules->allowed[i]))
			return true;
	}
	return false;
}

/* Extends "existing", an ancestor of path that is open as *fd, to all of path. */
static bool
create_directories(const ObjectStore *store, int *fd, const char *path,
				   char *existing, StoreError *error)
{
	for (size_t at = strlen(existing); path[at] != '\0'; at = strlen(existing))
	{
		size_t		len = strcspn(path + at + 1, "/");
		bool		is_root = is_in_missing_root(store->rules, path, at);
		char	   *name = existing + at + 1;

		memcpy(name, path + at + 1, len);
		name[len] = '\0';
		if (!descend(fd, path, name, error))
			return false;
		/* Syncing a file flushes directories only up to the allowed one. */
		if (is_root && store->durable &&
			!local_sync_directory(existing, false, error))
			return false;
		existing[at] = '/';
	}
	return true;
}

int
local_open_directory(LocalStore *local, const char *path, bool create,
					 StoreError *error)
{
	const ObjectStore *store = local->backend.store;
	char		existing[PATH_MAX];
	char		real[PATH_MAX];
	int			fd;

	if (snprintf(existing, sizeof existing, "%s", path) >= PATH_MAX)
	{
		local_fail(error, ENAMETOOLONG, "open the directory", path);
		return -1;
	}
	while ((fd = local_open_path(existing)) < 0)
	{
		if (errno != ENOENT || !create || existing[0] == '\0')
		{
			local_fail_write(error, errno, "open the directory", path);
			return -1;
		}
		*strrchr(existing, '/') = '\0';
	}
	if ((is_in_missing_root(store->rules, path, strlen(existing)) ||
		 check_real_path(local, fd, path + strlen(existing), PATH_WRITE, path, real, error)) &&
		create_directories(store, &fd, path, existing, error))
		return fd;
	close(fd);
	return -1;
}

/* ---- temporary names ---- */

bool
local_temporary_name(const char *path, char name[NAME_MAX + 1],
					 StoreError *error)
{
	unsigned long long random;
	int			len;

	if (getrandom(&random, sizeof random, 0) != (ssize_t) sizeof random)
		return local_fail(error, errno, "choose a temporary name for", path);
	len = snprintf(name, NAME_MAX + 1, ".%.200s", location_name(path));

	/* Hudi takes any name with ".log." or ".marker" for a file of that kind. */
	for (char *dot = name + 1; (dot = strchr(dot, '.')) != NULL;)
		*dot = '-';
	snprintf(name + len, (size_t) (NAME_MAX + 1 - len), ".%016llx.tmp", random);
	return true;
}

bool
local_is_temporary(const char *name)
{
	return name[0] == '.' && strcmp(strrchr(name, '.'), ".tmp") == 0;
}
