/*
 * Installing local files under their final names, atomically and durably.
 *
 * We fsync the temporary file, link it to its final name, and fsync the
 * directories.  After a crash, any file with a final name is thus complete.
 * Unlike rename(), link() fails instead of replacing another writer's file.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "base/sort.h"
#include "io/local/local_path.h"
#include "io/local/local_sync.h"
#include "io/local/local_write.h"

static void
sync_files(OutputFile *const *outputs, size_t count)
{
	for (size_t i = 0; i < count; i++)
	{
		int			fd = open(outputs[i]->read_path,
							  O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
		int			error = 0;

		if (fd < 0)
			local_throw_write(errno, "open", outputs[i]->location);

		/*
		 * Never retry fsync(): the kernel may have dropped the dirty pages.
		 */
		if (fsync(fd) < 0)
			error = errno;
		close(fd);
		if (error != 0)
			local_throw_write(error, "fsync", outputs[i]->location);
		lake_check_interrupts();
	}
}

/*
 * Flushes a directory and its ancestors up to the allowed prefix, skipping the
 * ancestors of "done" if that is not NULL.  Even existing directories need
 * this, since another session may have just created them.
 */
static bool
sync_directories(const LakePathRules *rules, const char *directory,
				 const char *done, StoreError *error)
{
	char		path[PATH_MAX];

	snprintf(path, sizeof path, "%s", directory);
	while (local_sync_directory(path, strcmp(path, directory) == 0, error))
	{
		if (names_contain(rules->allowed, (size_t) rules->allowed_count, path))
			return true;
		if (path[0] == '\0')
			return true;
		*strrchr(path, '/') = '\0';
		if (done != NULL && path_is_below(done, path))
			return true;
	}
	return false;
}

static const char *
directory_of(const OutputFile *output)
{
	return ((const LocalOutput *) output)->directory;
}

static int
compare_directories(const void *a, const void *b)
{
	return strcmp(directory_of(*(OutputFile *const *) a),
				  directory_of(*(OutputFile *const *) b));
}

static bool
starts_directory(OutputFile *const *outputs, size_t i)
{
	return i == 0 || compare_directories(&outputs[i - 1], &outputs[i]) != 0;
}

static bool
link_file(int directory_fd, const OutputFile *output, StoreError *error)
{
	const char *temporary = location_name(output->read_path);
	const char *name = location_name(((const LocalOutput *) output)->path);

	if (linkat(directory_fd, temporary, directory_fd, name, 0) == 0)
	{
		(void) unlinkat(directory_fd, temporary, 0);
		return true;
	}
	if (errno != EEXIST)
		return local_fail_write(error, errno, "link", output->location);
	store_error_set(error, LAKE_ERROR_IO, "file \"%s\" already exists",
					output->location);
	return false;
}

/*
 * Links outputs, which are sorted by directory, to their final names.  Stops
 * at the first failure, and returns the number linked.
 */
static size_t
link_files(LocalStore *local, OutputFile *const *outputs, size_t count,
		   StoreError *error)
{
	int			fd = -1;
	size_t		i;

	for (i = 0; i < count; i++)
	{
		if (starts_directory(outputs, i))
		{
			if (fd >= 0)
				close(fd);
			fd = local_open_directory(local, directory_of(outputs[i]), false, error);
		}
		if (fd < 0 || !link_file(fd, outputs[i], error))
			break;
	}
	if (fd >= 0)
		close(fd);
	return i;
}

void
local_sync(StoreBackend *backend, OutputFile **outputs, size_t count)
{
	const ObjectStore *store = backend->store;
	StoreError	error;
	size_t		linked;
	bool		ok;

	if (store->durable)
		sync_files(outputs, count);
	qsort(outputs, count, sizeof *outputs, compare_directories);
	linked = link_files((LocalStore *) backend, outputs, count, &error);
	ok = linked == count;
	for (size_t i = 0; ok && store->durable && i < count; i++)
	{
		if (starts_directory(outputs, i))
			ok = sync_directories(store->rules, directory_of(outputs[i]),
								  i == 0 ? NULL : directory_of(outputs[i - 1]),
								  &error);
	}
	if (ok)
		return;

	/* Discarding the outputs will delete only their temporary names. */
	for (size_t i = 0; i < linked; i++)
		(void) unlink(((LocalOutput *) outputs[i])->path);
	store_error_throw(&error);
}

/* ---- atomic put ---- */

typedef struct LocalPut
{
	const char *path;
	int			directory_fd;
	char		temporary[NAME_MAX + 1];
	struct stat status;			/* of the temporary file */
} LocalPut;

static bool
write_temporary(LocalPut *put, LakeBytes bytes, bool durable, StoreError *error)
{
	int			fd = local_create_file(put->directory_fd, put->temporary,
									   put->path, &put->status, error);
	bool		ok = true;

	if (fd < 0)
		return false;
	if (!local_write_all(fd, bytes.data, bytes.len))
		ok = local_fail_write(error, errno, "write", put->path);
	else if (durable && fsync(fd) < 0)
		ok = local_fail_write(error, errno, "fsync", put->path);
	if (close(fd) < 0 && ok)
		ok = local_fail_write(error, errno, "write", put->path);
	return ok;
}

/* Does this errno guarantee that the operation had no effect? */
static bool
is_definite_failure(int error)
{
	static const int errors[] = {
		EEXIST, EACCES, EPERM, EROFS, ENOSPC, EDQUOT, ENOENT, ENOTDIR, EMLINK,
		ENAMETOOLONG, ENOMEM, EOPNOTSUPP
	};

	for (size_t i = 0; i < sizeof errors / sizeof *errors; i++)
	{
		if (error == errors[i])
			return true;
	}
	return false;
}

/* Links the temporary file to its final name, or rename it if !if_absent. */
static PutResult
install_temporary(const LocalPut *put, bool if_absent, StoreError *error)
{
	const char *name = location_name(put->path);
	int			fd = put->directory_fd;
	struct stat found;
	int			errnum;

	if ((if_absent ? linkat(fd, put->temporary, fd, name, 0) :
		 renameat(fd, put->temporary, fd, name)) == 0)
		return PUT_OK;
	errnum = errno;

	/* NFS can report an error, even EEXIST, after losing a successful reply. */
	if (fstatat(fd, name, &found, AT_SYMLINK_NOFOLLOW) == 0 &&
		found.st_dev == put->status.st_dev && found.st_ino == put->status.st_ino)
		return PUT_OK;
	if (errnum == EEXIST && if_absent)
		return PUT_EXISTS;
	if (is_definite_failure(errnum))
	{
		local_fail_write(error, errnum, "create", put->path);
		return PUT_FAILED;
	}
	store_error_set(error, LAKE_ERROR_UNKNOWN_OUTCOME,
					"could not determine whether \"%s\" was created: %s",
					put->path, strerror(errnum));
	return PUT_UNKNOWN;
}

PutResult
local_put(StoreBackend *backend, const char *path, LakeBytes bytes,
		  bool if_absent, StoreError *error)
{
	const ObjectStore *store = backend->store;
	LocalPut	put = {.path = path};
	char		directory[PATH_MAX];
	PutResult	result = PUT_FAILED;

	if (!local_parent(path, directory, error) ||
		!local_temporary_name(path, put.temporary, error))
		return PUT_FAILED;
	put.directory_fd = local_open_directory((LocalStore *) backend, directory,
											true, error);
	if (put.directory_fd < 0)
		return PUT_FAILED;
	if (write_temporary(&put, bytes, store->durable, error))
		result = install_temporary(&put, if_absent, error);
	(void) unlinkat(put.directory_fd, put.temporary, 0);
	close(put.directory_fd);

	/* The file is visible now, but might not survive a crash. */
	if (result == PUT_OK && store->durable &&
		!sync_directories(store->rules, directory, NULL, error))
		return PUT_UNKNOWN;
	return result;
}

/* Is fd still the file with this name, and does it contain exactly these bytes? */
static bool
has_contents(int fd, int directory_fd, const char *name, LakeBytes bytes)
{
	struct stat opened;
	struct stat named;
	uint8_t		chunk[512];

	if (fstat(fd, &opened) < 0 || fstatat(directory_fd, name, &named, AT_SYMLINK_NOFOLLOW) < 0 ||
		opened.st_ino != named.st_ino || (uint64_t) opened.st_size != bytes.len)
		return false;
	for (size_t done = 0; done < bytes.len;)
	{
		ssize_t		len = read(fd, chunk, sizeof chunk);

		if (len <= 0 || (size_t) len > bytes.len - done ||
			memcmp(chunk, bytes.data + done, (size_t) len) != 0)
			return false;
		done += (size_t) len;
	}
	return true;
}

/* The advisory lock on the old file excludes other callers, and does not survive a crash. */
PutResult
local_replace(StoreBackend *backend, const char *path, LakeBytes expected, LakeBytes bytes,
			  StoreError *error)
{
	char		directory[PATH_MAX];
	PutResult	result = PUT_EXISTS;
	int			directory_fd;
	int			fd;

	if (!local_parent(path, directory, error) ||
		(directory_fd = local_open_directory((LocalStore *) backend, directory, false, error)) < 0)
		return PUT_FAILED;
	fd = openat(directory_fd, location_name(path), O_RDWR | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC, 0);
	if (fd < 0 ? errno != ENOENT : flock(fd, LOCK_EX | LOCK_NB) < 0)
	{
		result = errno == EWOULDBLOCK ? PUT_EXISTS : PUT_FAILED;
		local_fail_write(error, errno, "lock", path);
	}
	else if (fd >= 0 && has_contents(fd, directory_fd, location_name(path), expected))
		result = local_put(backend, path, bytes, false, error);
	if (fd >= 0)
		close(fd);
	close(directory_fd);
	return result;
}
