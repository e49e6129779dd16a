/*
 * Binary searches among the containers of a bitmap and within a container.
 */
#include "base/roaring/bitmap_int.h"
#include "base/sort.h"

size_t
bitmap_lower_container(const LakeBitmap *bitmap, uint64_t key)
{
	return LOWER_BOUND(size_t, i, bitmap->count, bitmap->containers[i].key < key);
}

uint32_t
container_lower_value(const BitmapContainer *container, uint32_t value)
{
	return LOWER_BOUND(uint32_t, i, container->count, container->values[i] < value);
}

uint32_t
container_lower_run(const BitmapContainer *container, uint32_t value)
{
	return LOWER_BOUND(uint32_t, i, container->count, run_end(&container->runs[i]) <= value);
}
