/*
 * Binary searches among the containers of a bitmap and within a container.
 */
#include "base/roaring/bitmap.h"
#include "base/roaring/bitmap_int.h"

size_t
bitmap_lower_container(const LakeBitmap *bitmap, uint64_t key)
{
	size_t		low = 0;
	size_t		high = bitmap->count;

	while (low < high)
	{
		size_t		middle = low + (high - low) / 2;

		if (bitmap->containers[middle].key < key)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

uint32_t
container_lower_value(const BitmapContainer *container, uint32_t value)
{
	uint32_t	low = 0;
	uint32_t	high = container->count;

	while (low < high)
	{
		uint32_t	middle = (low + high) / 2;

		if (container->values[middle] < value)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}

uint32_t
container_lower_run(const BitmapContainer *container, uint32_t value)
{
	uint32_t	low = 0;
	uint32_t	high = container->count;

	while (low < high)
	{
		uint32_t	middle = (low + high) / 2;

		if (run_end(&container->runs[middle]) <= value)
			low = middle + 1;
		else
			high = middle;
	}
	return low;
}
