/*
 * Reading and listing local files.
 *
 * We first resolve a path with O_PATH, which does not open the file itself,
 * and get its real path from /proc/self/fd.  Only a regular file or directory
 * within the allowed prefixes is then opened, through that same descriptor.
 * This prevents the file from being swapped after the check, and ensures that
 * we never open a pipe or a device.
 */
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/hash.h"
#include "io/local/local_path.h"
#include "io/local/local_read.h"
#include "runtime/array.h"

/* Maximum bytes to read between checks for interrupts. */
#define READ_CHUNK		((size_t) 8 << 20)

typedef struct LocalFile
{
	InputFile	file;
	int			fd;				/* -1 until the first read, if deferred */
	uint64_t	identity;		/* see LakeFileStatus */
	LakeArena  *arena;			/* these two are for opening it then */
	const char *path;
} LocalFile;

/* Descriptors to close when an arena is reset; -1 or NULL if not open. */
typedef struct Handle
{
	int			path_fd;		/* O_PATH */
	int			fd;
	DIR		   *dir;			/* owns its descriptor */
	bool		acquired;		/* counted by lake_fd_acquire() */
} Handle;

typedef struct LocalListing
{
	LocalStore *local;
	LakeArena  *arena;
	const ListRequest *request;
	LAKE_ARRAY(LakeListEntry) entries;
	LakeBuffer	pending;		/* names of subdirectories still to be read */
} LocalListing;

static void
close_handle(void *arg)
{
	Handle	   *handle = arg;

	if (handle->dir != NULL)
		closedir(handle->dir);
	if (handle->fd >= 0)
		close(handle->fd);
	if (handle->path_fd >= 0)
		close(handle->path_fd);
	if (handle->acquired)
		lake_fd_release();
	handle->dir = NULL;
	handle->fd = handle->path_fd = -1;
	handle->acquired = false;
}

static Handle *
create_handle(LakeArena *arena)
{
	Handle	   *handle = lake_alloc(arena, sizeof *handle);

	handle->path_fd = handle->fd = -1;
	lake_defer(arena, close_handle, handle);
	lake_fd_acquire();
	handle->acquired = true;
	return handle;
}

/*
 * Resolves path and checks that its target is allowed.  Sets handle->path_fd,
 * real and *status, or returns false if the path does not exist.
 */
static bool
resolve_path(LocalStore *local, Handle *handle,
			 const char *path, char real[PATH_MAX], struct stat *status)
{
	StoreError	error;

	/* The root directory is represented as "". */
	handle->path_fd = open(path[0] == '\0' ? "/" : path, O_PATH | O_CLOEXEC);
	if (handle->path_fd < 0)
	{
		if (errno == ENOENT || errno == ENOTDIR)
			return false;
		local_throw_errno(errno, "open", path);
	}
	if (!local_check_fd(local, handle->path_fd, path, real, &error))
		store_error_throw(&error);
	lake_store_check_link(local->backend.store, path, real);
	if (fstat(handle->path_fd, status) < 0)
		local_throw_errno(errno, "stat", path);
	return true;
}

/* Replaces handle->path_fd with a readable descriptor for the same file. */
static void
open_resolved(Handle *handle, int flags, const char *path)
{
	char		proc_path[PROC_PATH_SIZE];

	local_proc_path(proc_path, handle->path_fd);
	handle->fd = open(proc_path, O_RDONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC |
					  flags);
	if (handle->fd < 0)
		local_throw_errno(errno, "open", path);
	close(handle->path_fd);
	handle->path_fd = -1;
}

static uint64_t
file_identity(const struct stat *status)
{
	const int64_t fields[] = {
		(int64_t) status->st_dev, (int64_t) status->st_ino, status->st_size,
		status->st_mtim.tv_sec, status->st_mtim.tv_nsec
	};

	return hash_xxh64(fields, sizeof fields, 0);
}

/* Copying tools restore the modification time, but cannot set the change time. */
static uint64_t
file_version(const struct stat *status)
{
	const int64_t fields[] = {status->st_ctim.tv_sec, status->st_ctim.tv_nsec};

	return hash_xxh64(fields, sizeof fields, file_identity(status));
}

static int64_t
modified_ms(const struct stat *status)
{
	return (int64_t) status->st_mtim.tv_sec * 1000 +
		status->st_mtim.tv_nsec / 1000000;
}

/* Like resolve_path(), but throw unless the target is a regular file. */
static bool
resolve_file(LocalStore *local, Handle *handle,
			 const char *path, char real[PATH_MAX], struct stat *status)
{
	local->backend.store->counters.requests++;
	if (!resolve_path(local, handle, path, real, status))
	{
		close_handle(handle);
		return false;
	}
	if (!S_ISREG(status->st_mode))
		lake_throw(LAKE_ERROR_CORRUPT, "\"%s\" is not a regular file", path);
	return true;
}

InputFile *
local_open(StoreBackend *backend, LakeArena *arena, const char *path,
		   int64_t size)
{
	LocalStore *local = (LocalStore *) backend;
	LocalFile  *file = lake_alloc(arena, sizeof *file);
	Handle	   *handle = create_handle(arena);
	char		real[PATH_MAX];
	struct stat status;

	if (!resolve_file(local, handle, path, real, &status))
		return NULL;
	open_resolved(handle, 0, path);
	(void) size;				/* the actual size is known at no cost */
	file->file.size = (uint64_t) status.st_size;
	file->file.version = file_version(&status);
	file->identity = file_identity(&status);
	file->fd = handle->fd;
	return &file->file;
}

InputFile *
local_open_deferred(StoreBackend *backend, LakeArena *arena, const LakeFileStatus *status)
{
	LocalFile  *file = lake_alloc(arena, sizeof *file);

	file->file.backend = backend;
	file->file.size = status->size;
	file->file.version = status->version;
	file->identity = status->identity;
	file->fd = -1;
	file->arena = arena;
	file->path = lake_strdup(arena, status->path);
	return &file->file;
}

/* Opens a deferred file, with all checks.  Its reader relies on the version that it has seen. */
static void
open_for_first_read(LocalFile *file)
{
	const InputFile *opened = local_open(file->file.backend, file->arena, file->path, 0);

	if (opened == NULL)
		store_throw_missing(file->file.backend, "file", file->file.location);
	if (((const LocalFile *) opened)->identity != file->identity)
		lake_throw(LAKE_ERROR_IO, "file \"%s\" was replaced while it was being read",
				   file->file.location);
	file->fd = ((const LocalFile *) opened)->fd;
}

/*
 * Slow path of local_stat(): resolve and check the path as local_open() does.
 */
static bool
stat_resolved(LocalStore *local, LakeArena *arena, const char *path,
			  LakeFileStatus *status)
{
	Handle	   *handle = create_handle(arena);
	char		real[PATH_MAX];
	struct stat found;

	if (!resolve_file(local, handle, path, real, &found))
		return false;
	close_handle(handle);
	status->path = lake_strdup(arena, real);
	status->size = (uint64_t) found.st_size;
	status->version = file_version(&found);
	status->identity = file_identity(&found);
	status->modified_ms = modified_ms(&found);
	return true;
}

/*
 * Is an absolute path a directory without links, as shown by the real path of something else below
 * its parent?  That takes one system call, and the partitions of a table are such siblings.
 */
static bool
is_real_sibling(const char *path, const char *real)
{
	const char *name = strrchr(path, '/') + 1;
	struct stat status;

	return name[0] != '\0' && name[0] != '.' && strncmp(path, real, (size_t) (name - path)) == 0 &&
		lstat(path, &status) == 0 && S_ISDIR(status.st_mode);
}

/* Replaces the cached directory, and returns the copy of its real path. */
static const char *
remember_directory(LocalStore *local, const char *path, const char *real)
{
	size_t		path_size = strlen(path) + 1;
	ResolvedDirectory *cached = lake_alloc_raw(local->arena,
											   sizeof *cached + path_size + strlen(real) + 1);

	memcpy(cached->path, path, path_size);
	cached->real = strcpy(cached->path + path_size, real);
	if (local->last_directory != NULL)
		lake_free(local->arena, local->last_directory);
	local->last_directory = cached;
	return cached->real;
}

/*
 * Returns the real path of the directory named by the first len bytes of path,
 * or NULL if it is absent or not allowed.  The last result is cached.
 */
static const char *
resolve_directory(LocalStore *local, const char *path, size_t len)
{
	const ResolvedDirectory *cached = local->last_directory;
	char		directory[PATH_MAX];
	char		real[PATH_MAX];
	StoreError	error;
	int			fd;
	bool		is_allowed;

	if (cached != NULL && strncmp(cached->path, path, len) == 0 && cached->path[len] == '\0')
		return cached->real;
	memcpy(directory, path, len);
	directory[len] = '\0';

	if (cached != NULL && is_real_sibling(directory, cached->real) &&
		local_may_read(local, directory))
		return remember_directory(local, directory, directory);

	/* realpath() would make a system call for each component. */
	fd = local_open_path(directory);
	is_allowed = fd >= 0 && local_check_fd(local, fd, directory, real, &error);
	if (fd >= 0)
		close(fd);
	return is_allowed ? remember_directory(local, directory, real) : NULL;
}

/*
 * A query can stat hundreds of manifests, mostly regular files in a single
 * directory.  We check that directory once, after which one lstat() per file
 * both identifies it and shows that it is not a link.  Even if the directory
 * is replaced concurrently, the path we return is an allowed one.
 */
bool
local_stat(StoreBackend *backend, LakeArena *arena, const char *path,
		   LakeFileStatus *status)
{
	LocalStore *local = (LocalStore *) backend;
	const char *slash = strrchr(path, '/');
	const char *directory;
	struct stat found;

	/* path_map can produce an overlong path; the slow path reports that. */
	directory = slash == NULL || slash == path || strlen(path) >= PATH_MAX ?
		NULL : resolve_directory(local, path, (size_t) (slash - path));
	if (directory == NULL || lstat(path, &found) < 0 ||
		!S_ISREG(found.st_mode))
		return stat_resolved(local, arena, path, status);
	backend->store->counters.requests++;
	status->path = lake_printf(arena, "%s%s", directory, slash);
	lake_store_check_link(backend->store, path, status->path);
	status->size = (uint64_t) found.st_size;
	status->version = file_version(&found);
	status->identity = file_identity(&found);
	status->modified_ms = modified_ms(&found);
	return true;
}

void
local_read(const ReadRange *range)
{
	LocalFile  *file = (LocalFile *) range->file;
	size_t		done = 0;

	if (file->fd < 0)
		open_for_first_read(file);
	range->file->backend->store->counters.requests++;
	while (done < range->len)
	{
		size_t		left = range->len - done;
		ssize_t		nread = pread(file->fd, (char *) range->dst + done,
								  left < READ_CHUNK ? left : READ_CHUNK,
								  (off_t) (range->offset + done));

		if (nread < 0 && errno != EINTR)
			local_throw_errno(errno, "read", file->file.location);
		if (nread == 0)
			lake_throw(LAKE_ERROR_CORRUPT,
					   "file \"%s\" ends at byte %llu, expected %llu bytes",
					   file->file.location,
					   (unsigned long long) (range->offset + done),
					   (unsigned long long) file->file.size);
		if (nread > 0)
			done += (size_t) nread;
		lake_check_interrupts();
	}
}

/*
 * Stat a directory entry.  Links are followed, since their targets are
 * checked when they are opened.  Returns false unless it is a file or a
 * directory.
 */
static bool
stat_entry(int dir_fd, const char *name, LakeListEntry *entry)
{
	struct stat status;

	if (fstatat(dir_fd, name, &status, AT_SYMLINK_NOFOLLOW) < 0)
		return false;			/* deleted concurrently */
	entry->is_link = S_ISLNK(status.st_mode);
	if (entry->is_link && fstatat(dir_fd, name, &status, 0) < 0)
		return false;			/* a dangling link */
	entry->modified_ms = modified_ms(&status);
	entry->is_directory = S_ISDIR(status.st_mode);
	if (!entry->is_directory && !S_ISREG(status.st_mode))
		return false;
	entry->is_temporary = !entry->is_directory && local_is_temporary(name);
	entry->size = entry->is_directory ? 0 : (uint64_t) status.st_size;
	return true;
}

/*
 * Is this the directory that fsck keeps at the top of a file system?  Failing to
 * list it would stop every search for tables and files below a mount point.  Any
 * other unreadable directory may hold a table, and remains an error.
 */
static bool
is_lost_and_found(DIR *dir, const char *name, const LakeListEntry *entry)
{
	return strcmp(name, "lost+found") == 0 && entry->is_directory && !entry->is_link &&
		faccessat(dirfd(dir), name, X_OK, 0) < 0 && errno == EACCES;
}

/*
 * Adds an entry of the listed directory, or of a subdirectory if not NULL.  Most file systems
 * report the type of an entry, so that an omitted file needs no system call.
 */
static void
add_entry(LocalListing *listing, DIR *dir, const char *subdirectory,
		  const struct dirent *found)
{
	const ListRequest *request = listing->request;
	const char *name = found->d_name;
	const char *start = subdirectory == NULL ? location_name(request->prefix) : "";
	LakeListEntry entry = {0};

	if (strcmp(name, ".") == 0 || strcmp(name, "..") == 0 ||
		strncmp(name, start, strlen(start)) != 0 ||
		(request->is_delimited && request->filter != NULL &&
		 !request->filter(name)) ||
		(request->is_delimited && request->after != NULL && strcmp(name, request->after) <= 0) ||
		(found->d_type == DT_REG && list_request_omits(request, &entry, name)) ||
		!stat_entry(dirfd(dir), name, &entry) || is_lost_and_found(dir, name, &entry) ||
		list_request_omits(request, &entry, name))
		return;
	entry.name = subdirectory == NULL ? lake_strdup(listing->arena, name) :
		location_join(listing->arena, subdirectory, name);
	if (request->is_delimited || !entry.is_directory)
		lake_array_append(&listing->entries, entry);
	else if (!entry.is_link)
		buffer_append(&listing->pending, &entry.name, sizeof entry.name);
}

/* Adds a directory's entries.  Returns false if path is not a directory. */
static bool
read_directory(LocalListing *listing, const char *path, const char *subdirectory)
{
	Handle	   *handle = create_handle(listing->arena);
	char		real[PATH_MAX];
	struct stat status;
	struct dirent *next;

	if (!resolve_path(listing->local, handle, path, real, &status) ||
		!S_ISDIR(status.st_mode))
	{
		close_handle(handle);
		return false;
	}
	open_resolved(handle, O_DIRECTORY, path);
	handle->dir = fdopendir(handle->fd);
	if (handle->dir == NULL)
		local_throw_errno(errno, "list", path);
	handle->fd = -1;
	for (errno = 0; (next = readdir(handle->dir)) != NULL; errno = 0)
	{
		lake_check_interrupts();
		if (listing->entries.count >= LAKE_MAX_LIST_ENTRIES)
			lake_throw(LAKE_ERROR_LIMIT,
					   "directory \"%s\" has more than %d entries", path,
					   LAKE_MAX_LIST_ENTRIES);
		add_entry(listing, handle->dir, subdirectory, next);
	}
	if (errno != 0)
		local_throw_errno(errno, "list", path);
	close_handle(handle);
	return true;
}

/* A closed directory cannot be resumed reliably, so there is only one page. */
ListPage
local_list(StoreBackend *backend, LakeArena *arena, const ListRequest *request)
{
	LocalListing listing = {(LocalStore *) backend, arena, request, {0}, {0}};
	const char *path = location_parent(arena, request->prefix);
	ListPage	page = {0};

	backend->store->counters.requests++;
	lake_array_init(&listing.entries, arena);
	buffer_init(&listing.pending, arena);
	page.directory_exists = read_directory(&listing, path, NULL);
	for (size_t at = 0; at < listing.pending.len; at += sizeof(char *))
	{
		const char *name;

		memcpy(&name, listing.pending.data + at, sizeof name);
		(void) read_directory(&listing, location_join(arena, path, name), name);
	}
	page.entries = listing.entries.items;
	page.count = listing.entries.count;
	return page;
}

/*
 * A second change within one tick of the file system's clock leaves the timestamps
 * as they are, so a directory that has just changed has no version.
 */
uint64_t
local_directory_version(const char *path)
{
	struct timespec now;
	struct stat status;
	int64_t		age_ms;
	int			tick_ms;

	if (clock_gettime(CLOCK_REALTIME, &now) < 0 || stat(path, &status) < 0)
		return 0;
	age_ms = (int64_t) now.tv_sec * 1000 + now.tv_nsec / 1000000 -
		modified_ms(&status);
	tick_ms = status.st_mtim.tv_nsec == 0 ? 2000 : 20;
	return llabs(age_ms) <= tick_ms ? 0 : file_version(&status);
}

char *
local_real_path(LakeArena *arena, const char *path)
{
	char		real[PATH_MAX];

	if (path[0] != '/' || realpath(path, real) == NULL)
		return NULL;
	return lake_strdup(arena, strcmp(real, "/") == 0 ? "" : real);
}
