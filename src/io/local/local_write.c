/*
 * Local files that are written.
 *
 * A file is written under a temporary name in its own directory, a dot file,
 * which no engine takes for data, until it is published.
 *
 * A file is open while bytes go to it and no longer: a transaction may write
 * to a thousand partitions at a time, with descriptors for some hundred.
 *
 * Directories are walked by descriptors from an ancestor whose real place is
 * below an allowed prefix; links are not followed on the way down.  New files
 * and directories get the permissions that their directory gives: other
 * engines' users read what the server writes, or do not, as its owner set up.
 */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/bytes.h"
#include "io/local/local_sync.h"
#include "io/local/local_read.h"
#include "io/local/local_write.h"
#include "io/location.h"
#include "io/store.h"

/* small writes are put together up to this size, a file */
#define WRITE_BUFFER	((size_t) 32 << 10)
#define WRITE_PIECE		((size_t) 8 << 20)

void
local_close_directory(void *arg)
{
	Directory  *directory = arg;

	if (directory->fd >= 0)
		close(directory->fd);
	directory->fd = -1;
	if (directory->acquired)
		lake_fd_release();
	directory->acquired = false;
}

static void
close_output(void *arg)
{
	LocalOutput *output = arg;

	if (output->fd >= 0)
		close(output->fd);
	output->fd = -1;
	if (output->acquired)
		lake_fd_release();
	output->acquired = false;
}

_Noreturn void
local_throw_write(int error, const char *what, const char *path)
{
	if (error == ENOSPC || error == EDQUOT)
		lake_throw_hint(LAKE_ERROR_IO,
						"Free space on the file system, then run the transaction again.",
						"could not %s \"%s\": %s", what, path,
						strerror(error));
	if (error == EACCES || error == EPERM || error == EROFS)
		lake_throw_hint(LAKE_ERROR_DENIED,
						"The operating system's user that runs the server needs to write there.",
						"could not %s \"%s\": %s", what, path,
						strerror(error));
	local_throw_errno(error, what, path);
}

/* ---- directories ---- */

/* the directory as a path; "" is the root */
static int
open_path(const char *directory)
{
	return open(directory[0] == '\0' ? "/" : directory,
				O_PATH | O_DIRECTORY | O_CLOEXEC);
}

/*
 * Makes the next component of path below fd, which it replaces.  Another session
 * may make it at the same time.  It gets those of the parent's permissions that
 * are in mask.
 */
static void
descend(Directory *directory, const char *path, char *component, mode_t mask)
{
	struct stat parent;
	mode_t		umask_before;
	int			error = 0;
	int			fd;

	if (fstat(directory->fd, &parent) < 0)
		local_throw_errno(errno, "inspect the directory of", path);
	/* at once: others take its permissions for theirs as soon as it is there */
	umask_before = umask(0);
	if (mkdirat(directory->fd, component, parent.st_mode & mask) < 0)
		error = errno;
	(void) umask(umask_before);
	if (error != 0 && error != EEXIST)
		local_throw_write(error, "make the directory of", path);
	fd = openat(directory->fd, component,
				O_PATH | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
	if (fd < 0)
		local_throw_write(errno, "open the directory of", path);
	close(directory->fd);
	directory->fd = fd;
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

void
local_open_directory(ObjectStore *store, LakeArena *arena, Directory *directory,
					 const char *path, bool make)
{
	char		real[PATH_MAX];
	char	   *copy = lake_strdup(arena, path);
	size_t		len = strlen(copy);
	char	   *component;

	directory->fd = -1;
	lake_defer(arena, local_close_directory, directory);
	lake_fd_acquire();
	directory->acquired = true;
	for (;;)
	{
		directory->fd = open_path(copy);
		if (directory->fd >= 0)
			break;
		if (errno != ENOENT || !make || copy[0] == '\0')
			local_throw_write(errno, "open the directory", path);
		*strrchr(copy, '/') = '\0';
	}
	if (!is_in_missing_root(store->rules, path, strlen(copy)))
		local_check_place((LocalStore *) store, arena, directory->fd, path,
						  real);
	for (size_t at = strlen(copy); at < len;)
	{
		size_t		end = at + 1 + strcspn(path + at + 1, "/");
		bool		is_root = is_in_missing_root(store->rules, path, at);

		component = lake_strndup(arena, path + at + 1, end - at - 1);
		/* a warehouse created in /tmp must not be world-writable */
		descend(directory, path, component, is_root ? 0775 : 01777);
		/* publishing flushes directories only up to the allowed one */
		if (is_root && store->durable)
			local_sync_directory(lake_strndup(arena, path, at), false);
		at = end;
	}
}

void
local_check_writable(ObjectStore *store, LakeArena *arena, const char *path)
{
	char	   *existing = lake_strdup(arena, path);

	/* A missing directory will be created in its nearest existing ancestor. */
	while (access(lake_printf(arena, "%s/", existing), W_OK | X_OK) < 0)
	{
		if (errno != ENOENT || existing[0] == '\0')
			local_throw_write(errno, "write to directory", path);
		*strrchr(existing, '/') = '\0';
	}
	/* It may be a link that leads out of the allowed locations. */
	if (strcmp(existing, path) == 0)
		local_open_directory(store, arena, lake_alloc(arena, sizeof(Directory)),
							 path, false);
}

/* ---- a file ---- */

static void
make_temporary(LocalOutput *output)
{
	uint64_t	random;

	if (getrandom(&random, sizeof random, 0) != (ssize_t) sizeof random)
		lake_throw(LAKE_ERROR_IO, "could not get random bytes: %s",
				   strerror(errno));
	output->temporary = lake_printf(output->arena, ".%.200s.%016llx.tmp",
									output->name,
									(unsigned long long) random);
	output->output.temporary = lake_printf(output->arena, "%s/%s",
										   output->directory,
										   output->temporary);
}

/* the new file, with the permissions that its directory gives */
static void
create_temporary(LocalOutput *output, const Directory *directory,
				 const char *path)
{
	struct stat status;
	mode_t		umask_before;
	int			error;

	if (fstat(directory->fd, &status) < 0)
		local_throw_errno(errno, "inspect the directory of", path);
	umask_before = umask(0);
	output->fd = openat(directory->fd, output->temporary,
						O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC,
						(status.st_mode & 0666) | 0600);
	error = errno;
	(void) umask(umask_before);
	if (output->fd < 0)
		local_throw_write(error, "create", path);
	if (fstat(output->fd, &status) < 0)
	{
		error = errno;
		(void) unlinkat(directory->fd, output->temporary, 0);
		local_throw_errno(error, "inspect", path);
	}
	output->device = status.st_dev;
	output->inode = status.st_ino;
}

OutputFile *
local_create(ObjectStore *store, LakeArena *arena, const char *path)
{
	LocalOutput *output = lake_alloc(arena, sizeof *output);
	LakeArena  *scratch = lake_arena_create(arena, "lake directories");
	Directory	directory;
	const char *slash = strrchr(path, '/');

	output->arena = arena;
	output->fd = -1;
	output->directory = lake_strndup(arena, path, (size_t) (slash - path));
	output->name = lake_strdup(arena, slash + 1);
	if (output->name[0] == '\0' || strlen(output->name) > NAME_MAX)
		lake_throw(LAKE_ERROR_INVALID, "\"%s\" cannot be a file's name", path);
	make_temporary(output);
	buffer_init(&output->buffer, arena);
	local_open_directory(store, scratch, &directory, output->directory, true);
	lake_defer(arena, close_output, output);
	lake_fd_acquire();
	output->acquired = true;
	create_temporary(output, &directory, path);
	close_output(output);
	lake_arena_destroy(scratch);
	return &output->output;
}

/* the file that was created, or none */
static void
open_output(LocalOutput *output)
{
	struct stat status;

	lake_fd_acquire();
	output->acquired = true;
	output->fd = open(output->output.temporary,
					  O_WRONLY | O_APPEND | O_NOFOLLOW | O_CLOEXEC);
	if (output->fd < 0 || fstat(output->fd, &status) < 0)
		local_throw_write(errno, "open", output->output.location);
	if (status.st_dev != output->device || status.st_ino != output->inode)
		lake_throw(LAKE_ERROR_IO, "file \"%s\" was replaced while it was written",
				   output->output.location);
}

static void
write_out(LocalOutput *output, const uint8_t *data, size_t size)
{
	while (size > 0)
	{
		ssize_t		written = write(output->fd, data,
									size < WRITE_PIECE ? size : WRITE_PIECE);

		if (written < 0 && errno != EINTR)
			local_throw_write(errno, "write", output->output.location);
		if (written > 0)
		{
			data += written;
			size -= (size_t) written;
		}
		lake_check_interrupts();
	}
}

/* what is buffered, and more */
static void
flush(LocalOutput *output, const void *data, size_t size)
{
	open_output(output);
	write_out(output, output->buffer.data, output->buffer.len);
	output->buffer.len = 0;
	write_out(output, data, size);
}

/* some file systems say no earlier that there is no room */
static void
close_written(LocalOutput *output)
{
	int			fd = output->fd;

	output->fd = -1;
	close_output(output);
	if (close(fd) < 0)
		local_throw_write(errno, "write", output->output.location);
}

void
local_write(OutputFile *out, const void *data, size_t size)
{
	LocalOutput *output = (LocalOutput *) out;

	if (output->buffer.len + size <= WRITE_BUFFER)
	{
		buffer_append(&output->buffer, data, size);
		return;
	}
	flush(output, data, size);
	close_written(output);
}

/* the disk can begin: publishing waits for all files together */
void
local_finish(OutputFile *out)
{
	LocalOutput *output = (LocalOutput *) out;

	flush(output, NULL, 0);
	lake_free(output->arena, output->buffer.data);
	buffer_init(&output->buffer, output->arena);
	if (output->output.store->durable)
		(void) sync_file_range(output->fd, 0, 0, SYNC_FILE_RANGE_WRITE);
	close_written(output);
}

void
local_discard(OutputFile *out)
{
	LocalOutput *output = (LocalOutput *) out;

	close_output(output);
	(void) unlink(output->output.temporary);
}

int
local_find_directory(ObjectStore *store, const char *path)
{
	const char *slash = strrchr(path, '/');
	char		directory[PATH_MAX];
	char		proc_path[64];
	char		real[PATH_MAX];
	ssize_t		len;
	int			fd;

	errno = ENAMETOOLONG;
	if (slash - path >= PATH_MAX)
		return -1;
	memcpy(directory, path, (size_t) (slash - path));
	directory[slash - path] = '\0';
	fd = open_path(directory);
	if (fd < 0)
		return -1;
	snprintf(proc_path, sizeof proc_path, "/proc/self/fd/%d", fd);
	len = readlink(proc_path, real, sizeof real - 1);
	real[len < 0 ? 0 : len] = '\0';
	if (len > 0 && local_is_allowed((LocalStore *) store, real))
		return fd;
	close(fd);
	errno = EACCES;
	return -1;
}

/*
 * Does not throw: it is called when a transaction has failed already.  A
 * directory that really is outside of the allowed prefixes counts as one without
 * permission.
 */
bool
local_remove(ObjectStore *store, const char *path)
{
	int			fd = local_find_directory(store, path);
	int			error = errno;

	if (fd >= 0)
	{
		error = unlinkat(fd, strrchr(path, '/') + 1, 0) == 0 ? 0 : errno;
		close(fd);
	}
	errno = error;
	return error == 0 || error == ENOENT;
}
