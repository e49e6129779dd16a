/*
 * The storage backend for the local file system.
 *
 * It has no read_start, since the kernel reads ahead by itself.  Cache hits
 * need a stat, because a path can become a symbolic link to a forbidden file.
 */
#include "io/local/local_path.h"
#include "io/local/local_read.h"
#include "io/local/local_store.h"
#include "io/local/local_sync.h"
#include "io/local/local_write.h"

static StoreBackend *
local_connect(LakeArena *arena, const char *root, void *options)
{
	LocalStore *local = lake_alloc(arena, sizeof *local);

	(void) root;
	(void) options;
	local->arena = arena;
	return &local->backend;
}

const ObjectStoreOps local_store_ops = {
	.is_local = true,
	.connect = local_connect,
	.open = local_open,
	.open_deferred = local_open_deferred,
	.read = local_read,
	.stat = local_stat,
	.list = local_list,
	.create = local_create,
	.adopt = local_adopt,
	.write = local_write,
	.finish = local_finish,
	.discard = local_discard,
	.sync = local_sync,
	.put = local_put,
	.replace = local_replace,
	.remove = local_remove,
	.real_path = local_real_path,
	.directory_version = local_directory_version,
	.check_writable = local_check_writable,
	.remove_directory = local_remove_directory,
};
