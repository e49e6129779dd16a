/*
 * Writing and deleting local files.
 *
 * A file has a temporary name in its final directory until it is synced.  It is
 * open only during each write, because a transaction can write to more
 * partitions at once than it has file descriptors.
 */
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <unistd.h>

#include "io/local/local_path.h"
#include "io/local/local_write.h"

/* Small writes are buffered, up to this many bytes per file. */
#define WRITE_BUFFER	((size_t) 32 << 10)
#define WRITE_CHUNK		((size_t) 8 << 20)

#define CREATE_ATTEMPTS	50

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

/* ---- directories ---- */

static int
open_directory(StoreBackend *backend, const char *path)
{
	StoreError	error;
	int			fd = local_open_directory((LocalStore *) backend, path, false, &error);

	if (fd < 0)
		store_error_throw(&error);
	return fd;
}

void
local_check_writable(StoreBackend *backend, LakeArena *arena, const char *path)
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
		close(open_directory(backend, path));
}

/* ---- files ---- */

int
local_create_file(int directory_fd, const char *name, const char *path,
				  struct stat *status, StoreError *error)
{
	mode_t		saved_umask;
	int			fd;

	if (fstat(directory_fd, status) < 0)
	{
		local_fail(error, errno, "stat the directory of", path);
		return -1;
	}
	saved_umask = umask(0);
	fd = openat(directory_fd, name,
				O_WRONLY | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC,
				local_inherited_mode(status) & 0666);
	(void) umask(saved_umask);
	if (fd < 0)
		local_fail_write(error, errno, "create", path);
	else if (fstat(fd, status) < 0)
	{
		local_fail(error, errno, "stat", path);
		close(fd);
		(void) unlinkat(directory_fd, name, 0);
		return -1;
	}
	return fd;
}

/*
 * Creates a file and its directories, and returns its descriptor.  Starts again if
 * another process has removed a directory that was still empty.
 */
static int
create_with_directories(LocalStore *local, const char *directory, const char *name,
						const char *path, struct stat *status)
{
	for (int attempt = 1;; attempt++)
	{
		StoreError	error;
		int			directory_fd = local_open_directory(local, directory, true, &error);
		int			fd = directory_fd < 0 ? -1 :
			local_create_file(directory_fd, name, path, status, &error);
		bool		has_vanished = fd < 0 && errno == ENOENT;

		if (directory_fd >= 0)
			close(directory_fd);
		if (fd >= 0)
			return fd;
		if (!has_vanished || attempt == CREATE_ATTEMPTS)
			store_error_throw(&error);
	}
}

OutputFile *
local_create(StoreBackend *backend, LakeArena *arena, const char *path)
{
	LocalOutput *output = lake_alloc(arena, sizeof *output);
	const char *name = location_name(path);
	char		temporary[NAME_MAX + 1];
	struct stat status;
	StoreError	error;

	if (name[0] == '\0' || strlen(name) > NAME_MAX)
		lake_throw(LAKE_ERROR_INVALID, "invalid file name \"%s\"", path);
	if (!local_temporary_name(path, temporary, &error))
		store_error_throw(&error);
	output->arena = arena;
	output->fd = -1;
	output->path = path;
	output->directory = location_parent(arena, path);
	output->output.read_path = location_join(arena, output->directory, temporary);
	buffer_init(&output->buffer, arena);
	lake_defer(arena, close_output, output);

	close(create_with_directories((LocalStore *) backend, output->directory, temporary, path,
								  &status));
	output->device = status.st_dev;
	output->inode = status.st_ino;
	return &output->output;
}

OutputFile *
local_adopt(StoreBackend *backend, LakeArena *arena, const char *path)
{
	LocalOutput *output = lake_alloc(arena, sizeof *output);

	(void) backend;
	output->fd = -1;
	output->path = path;
	return &output->output;
}

/* Reopens the temporary file, and verifies that it is the one we created. */
static void
open_output(LocalOutput *output)
{
	struct stat status;

	lake_fd_acquire();
	output->acquired = true;
	output->fd = open(output->output.read_path,
					  O_WRONLY | O_APPEND | O_NOFOLLOW | O_CLOEXEC);
	if (output->fd < 0 || fstat(output->fd, &status) < 0)
		local_throw_write(errno, "open", output->output.location);
	if (status.st_dev != output->device || status.st_ino != output->inode)
		lake_throw(LAKE_ERROR_IO, "file \"%s\" was replaced while it was being written",
				   output->output.location);
}

bool
local_write_all(int fd, const uint8_t *data, size_t size)
{
	for (size_t done = 0; done < size;)
	{
		ssize_t		written = write(fd, data + done, size - done);

		if (written < 0 && errno != EINTR)
			return false;
		if (written > 0)
			done += (size_t) written;
	}
	return true;
}

/* Writes in pieces, so that a large write can be canceled. */
static void
write_out(LocalOutput *output, const uint8_t *data, size_t size)
{
	for (size_t done = 0; done < size; done += WRITE_CHUNK)
	{
		size_t		len = size - done < WRITE_CHUNK ? size - done : WRITE_CHUNK;

		if (!local_write_all(output->fd, data + done, len))
			local_throw_write(errno, "write", output->output.location);
		lake_check_interrupts();
	}
}

/* Opens the file and writes the buffer followed by data, leaving it open. */
static void
flush(LocalOutput *output, const void *data, size_t size)
{
	open_output(output);
	write_out(output, output->buffer.data, output->buffer.len);
	output->buffer.len = 0;
	write_out(output, data, size);
}

/* Checks the result of close(), where some file systems report a full disk. */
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
		/*
		 * The arena would keep the pieces of a growing buffer until the
		 * commit.
		 */
		buffer_reserve(&output->buffer, WRITE_BUFFER - output->buffer.len);
		buffer_append(&output->buffer, data, size);
		return;
	}
	flush(output, data, size);
	close_written(output);
}

/* Start writeback now, so that local_sync() has less to wait for. */
void
local_finish(OutputFile *out)
{
	LocalOutput *output = (LocalOutput *) out;

	flush(output, NULL, 0);
	lake_free(output->arena, output->buffer.data);
	buffer_init(&output->buffer, output->arena);
	if (out->backend->store->durable)
		(void) sync_file_range(output->fd, 0, 0, SYNC_FILE_RANGE_WRITE);
	close_written(output);
}

static bool
remove_entry(LocalStore *local, const char *path, int flags, StoreError *error)
{
	char		directory[PATH_MAX];
	char		real[PATH_MAX];
	bool		ok = true;
	int			fd;

	if (!local_parent(path, directory, error))
		return false;
	fd = local_open_path(directory);
	if (fd < 0)
		return errno == ENOENT || local_fail(error, errno, "remove", path);
	if (!local_check_fd(local, fd, directory, real, error))
		ok = local_fail(error, EACCES, "remove", path);
	else if (unlinkat(fd, location_name(path), flags) < 0 && errno != ENOENT)
		ok = local_fail(error, errno, "remove", path);
	close(fd);
	return ok;
}

size_t
local_remove(StoreBackend *backend, const char *const *paths, size_t count,
			 StoreError *error)
{
	size_t		failures = 0;

	for (size_t i = 0; i < count; i++)
		failures += !remove_entry((LocalStore *) backend, paths[i], 0, error);
	return failures;
}

void
local_remove_directory(StoreBackend *backend, const char *path)
{
	StoreError	error;

	(void) remove_entry((LocalStore *) backend, path, AT_REMOVEDIR, &error);
}

size_t
local_discard(StoreBackend *backend, OutputFile **outputs, size_t count)
{
	size_t		failures = 0;
	StoreError	error;

	for (size_t i = 0; i < count; i++)
	{
		LocalOutput *output = (LocalOutput *) outputs[i];

		close_output(output);
		if (outputs[i]->is_synced)
			failures += !remove_entry((LocalStore *) backend, output->path, 0, &error);
		else
			(void) unlink(outputs[i]->read_path);
	}
	return failures;
}
