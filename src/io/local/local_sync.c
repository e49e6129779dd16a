/*
 * Local files that get their names.
 *
 * Publishing waits for the disk, then links the final name, which replaces
 * nothing, and waits for the directories: after a crash, what has a final name is
 * complete.
 */
#include "io/local/local_sync.h"
#include "io/local/local_read.h"
#include "io/local/local_write.h"
#include "io/location.h"
#include "io/store.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

static void
sync_files(OutputFile *const *outputs, size_t count)
{
	for (size_t i = 0; i < count; i++)
	{
		int			fd = open(outputs[i]->temporary,
							  O_RDONLY | O_NOFOLLOW | O_CLOEXEC);
		int			error = 0;

		if (fd < 0)
			local_throw_write(errno, "open", outputs[i]->location);
		/* a failure is final: nobody will ever look at these pages again */
		if (fsync(fd) < 0)
			error = errno;
		close(fd);
		if (error != 0)
			local_throw_write(error, "flush to disk", outputs[i]->location);
		lake_check_interrupts();
	}
}

void
local_sync_directory(const char *directory, bool must_open)
{
	int			fd = open(directory[0] == '\0' ? "/" : directory,
						  O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	int			error = 0;

	if (fd < 0 && errno == EACCES && !must_open)
		return;
	if (fd < 0)
		local_throw_write(errno, "open directory", directory);
	/* file systems that cannot do it say EINVAL, as PostgreSQL knows too */
	if (fsync(fd) < 0 && errno != EINVAL && errno != EBADF)
		error = errno;
	close(fd);
	if (error != 0)
		local_throw_write(error, "flush directory to disk", directory);
}

/*
 * A file's directory and all above it, up to the allowed prefix.  That they
 * were there before does not say that they are on disk: another session may
 * have made them a moment ago and not be that far, or have failed.  What is
 * there costs next to nothing.  done: a directory whose turn was before, NULL:
 * none.
 */
static void
sync_directories(LakeArena *arena, const LakePathRules *rules,
				 const char *directory, const char *done)
{
	char	   *path = lake_strdup(arena, directory);

	for (;;)
	{
		local_sync_directory(path, strcmp(path, directory) == 0);
		for (int i = 0; i < rules->allowed_count; i++)
		{
			if (strcmp(path, rules->allowed[i]) == 0)
				return;
		}
		if (path[0] == '\0')
			return;
		*strrchr(path, '/') = '\0';
		if (done != NULL && path_is_below(done, path))
			return;
	}
}

static int
compare_directories(const void *a, const void *b)
{
	const LocalOutput *left = *(LocalOutput *const *) a;
	const LocalOutput *right = *(LocalOutput *const *) b;

	return strcmp(left->directory, right->directory);
}

/* links in a directory that has been checked again */
static void
link_file(const Directory *directory, const LocalOutput *output)
{
	if (linkat(directory->fd, output->temporary, directory->fd, output->name,
			   0) < 0)
	{
		if (errno == EEXIST)
			lake_throw(LAKE_ERROR_IO, "file \"%s\" exists already",
					   output->output.location);
		local_throw_write(errno, "name", output->output.location);
	}
	(void) unlinkat(directory->fd, output->temporary, 0);
}

/*
 * What has been linked when a later file fails.  Names are its own: the outputs
 * may be gone before it.
 */
typedef struct Links
{
	char	  **paths;
	size_t		count;
	bool		is_complete;
} Links;

static void
undo_links(void *arg)
{
	const Links *links = arg;

	for (size_t i = 0; !links->is_complete && i < links->count; i++)
		(void) unlink(links->paths[i]);
}

/* is it the first of its directory? */
static bool
is_first(LocalOutput *const *outputs, size_t i)
{
	return i == 0 ||
		strcmp(outputs[i - 1]->directory, outputs[i]->directory) != 0;
}

/* outputs are sorted by directory */
static void
link_files(ObjectStore *store, LakeArena *arena, LocalOutput *const *outputs,
		   size_t count, Links *links)
{
	Directory  *directory = NULL;

	for (size_t i = 0; i < count; i++)
	{
		if (is_first(outputs, i))
		{
			if (directory != NULL)
				local_close_directory(directory);
			directory = lake_alloc(arena, sizeof *directory);
			local_open_directory(store, arena, directory, outputs[i]->directory,
								 false);
		}
		links->paths[i] = lake_printf(arena, "%s/%s", outputs[i]->directory,
									  outputs[i]->name);
		link_file(directory, outputs[i]);
		links->count = i + 1;
	}
}

void
local_publish(ObjectStore *store, OutputFile *const *outputs, size_t count)
{
	LakeArena  *scratch = lake_arena_create(((LocalStore *) store)->arena,
											"lake publish");
	LocalOutput **sorted = lake_alloc_array(scratch, count, sizeof *sorted);
	Links	   *links = lake_alloc(scratch, sizeof *links);

	if (store->durable)
		sync_files(outputs, count);
	for (size_t i = 0; i < count; i++)
		sorted[i] = (LocalOutput *) outputs[i];
	qsort(sorted, count, sizeof *sorted, compare_directories);
	links->paths = lake_alloc_array(scratch, count, sizeof *links->paths);
	lake_defer(scratch, undo_links, links);
	link_files(store, scratch, sorted, count, links);
	for (size_t i = 0; store->durable && i < count; i++)
	{
		if (is_first(sorted, i))
			sync_directories(scratch, store->rules, sorted[i]->directory,
							 i == 0 ? NULL : sorted[i - 1]->directory);
	}
	links->is_complete = true;
	lake_arena_destroy(scratch);
}

/* ---- names that are given later ---- */

static bool
is_file(const Directory *directory, const char *name, const struct stat *file)
{
	struct stat status;

	return fstatat(directory->fd, name, &status, AT_SYMLINK_NOFOLLOW) == 0 &&
		status.st_dev == file->st_dev && status.st_ino == file->st_ino;
}

/* after the others the file system may still do what it was asked for */
static bool
is_final(int error)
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

/*
 * A network file system may say that a name is taken when it has given it
 * itself, and its answer was lost: the file tells.
 */
bool
local_link(ObjectStore *store, const char *path, const char *name,
		   bool *is_named)
{
	LakeArena  *scratch = lake_arena_create(((LocalStore *) store)->arena,
											"lake link");
	const char *slash = strrchr(path, '/');
	char	   *place = lake_strndup(scratch, path, (size_t) (slash - path));
	Directory	directory;
	struct stat file;
	int			error = 0;

	local_open_directory(store, scratch, &directory, place, false);
	if (fstatat(directory.fd, slash + 1, &file, AT_SYMLINK_NOFOLLOW) < 0)
		local_throw_write(errno, "inspect", path);
	*is_named = true;
	if (linkat(directory.fd, slash + 1, directory.fd, name, 0) < 0)
		error = errno;
	if (error != 0 && is_file(&directory, name, &file))
		error = 0;
	*is_named = error == 0 || !is_final(error);
	if (error != 0 && error != EEXIST)
	{
		if (*is_named)
			lake_throw(LAKE_ERROR_UNKNOWN_OUTCOME,
					   "it is not known whether \"%s\" has become \"%s\": %s",
					   path, name, strerror(error));
		local_throw_write(error, "name", path);
	}
	if (error == 0 && store->durable)
		local_sync_directory(place, true);
	lake_arena_destroy(scratch);
	return error == 0;
}

bool
local_replace(ObjectStore *store, const char *path, const char *name)
{
	int			fd = local_find_directory(store, path);
	bool		done;

	if (fd < 0)
		return false;
	done = renameat(fd, strrchr(path, '/') + 1, fd, name) == 0;
	close(fd);
	return done;
}
