/*
 * Chooses the order in which a top-N scan reads the pages of a row group.
 *
 * If the rows are stored in ascending order and the query wants the greatest, every
 * batch improves the threshold, and all rows would be decoded.  So the row group is read
 * in passes, beginning with the pages that have the best bounds, until the threshold
 * excludes the rest.  The order affects only speed: a page is left out only by the rule
 * that applies to files and row groups too.
 *
 * Each pass decodes the dictionaries again and may wait for remote storage, so passes
 * grow geometrically, in case a condition or deletes remove most rows.  A final threshold
 * takes only one pass, so the rows then keep their order.
 */
#include "base/sort.h"
#include "data/read/page_order.h"
#include "parquet/read/page_index.h"
#include "runtime/array.h"

/* A pass has this many times the rows of all earlier ones. */
#define GROWTH_FACTOR	3

struct PageOrder
{
	const TopN *threshold;
	LAKE_ARRAY(ParquetRows) spans;		/* each within one page, in file order */
	LAKE_ARRAY(TopNBest) best;		/* of the spans, best first */
	size_t		next;			/* index into best */
	int64_t		rows_read;
	ParquetRows *pass;			/* has room for all spans */
};

/*
 * Do the bounds mostly rise, or mostly fall, from one page to the next?  Otherwise the best
 * pages are scattered, and fetching them one by one could take longer than reading all.
 */
static bool
is_clustered(const TopNOrder *order, const TopNBest *pages, int count)
{
	int			better = 0;
	int			worse = 0;

	for (int i = 1; i < count; i++)
	{
		int			result = top_n_compare(order, &pages[i], &pages[i - 1]);

		better += result < 0;
		worse += result > 0;
	}
	return better > 3 * worse || worse > 3 * better;
}

static ParquetRows
intersect(ParquetRows a, ParquetRows b)
{
	return (ParquetRows) {a.first > b.first ? a.first : b.first, a.end < b.end ? a.end : b.end};
}

/* Adds the rows that a page has in common with a range, if any. */
static void
add_span(PageOrder *order, TopNBest best, ParquetRows page, ParquetRows range)
{
	ParquetRows span = intersect(page, range);

	if (span.first >= span.end)
		return;
	best.index = (int) order->spans.count;
	lake_array_append(&order->spans, span);
	lake_array_append(&order->best, best);
}

PageOrder *
page_order_create(LakeArena *arena, const TopN *threshold, const FileSchema *schema,
				  const ReaderColumn *key, int row_group, ParquetRows piece,
				  const ParquetRows *ranges, int range_count)
{
	LakeBounds *bounds;
	const ParquetPageIndex *index = top_n_limit(threshold) == 0 ? NULL :
		reader_column_page_bounds(key, arena, schema, row_group, &bounds);
	int			count = index == NULL ? 0 : parquet_page_index_count(index);
	TopNBest   *pages = lake_alloc_array(arena, (size_t) count, sizeof *pages);
	PageOrder  *order;

	for (int i = 0; i < count; i++)
		top_n_best(top_n_order(threshold), &bounds[i], &pages[i]);
	if (!is_clustered(top_n_order(threshold), pages, count))
		return NULL;
	order = lake_alloc(arena, sizeof *order);
	order->threshold = threshold;
	lake_array_init(&order->spans, arena);
	lake_array_init(&order->best, arena);
	for (int i = 0; i < count; i++)
	{
		ParquetRows page = {parquet_page_index_row(index, i), parquet_page_index_row(index, i + 1)};

		lake_check_interrupts();
		if (range_count == 0)
			add_span(order, pages[i], page, piece);
		for (int r = LOWER_BOUND(int, k, range_count, ranges[k].end <= page.first);
			 r < range_count && ranges[r].first < page.end; r++)
			add_span(order, pages[i], page, intersect(ranges[r], piece));
	}
	top_n_sort(top_n_order(threshold), order->best.items, (int) order->best.count);
	order->pass = lake_alloc_array(arena, order->spans.count, sizeof *order->pass);
	return order;
}

static int
compare_spans(const void *left, const void *right)
{
	const ParquetRows *a = left;
	const ParquetRows *b = right;

	return (a->first > b->first) - (a->first < b->first);
}

int
page_order_next(PageOrder *order, const ParquetRows **ranges)
{
	bool		is_final = top_n_is_final(order->threshold);
	int64_t		limit = is_final ? INT64_MAX : top_n_limit(order->threshold);
	int64_t		before = order->rows_read;
	size_t		count = 0;
	int			merged = 0;

	while (order->next < order->best.count &&
		   (order->rows_read < limit || (order->rows_read - before) / GROWTH_FACTOR < before) &&
		   top_n_may_qualify(order->threshold, &order->best.items[order->next]))
	{
		ParquetRows span = order->spans.items[order->best.items[order->next++].index];

		order->pass[count++] = span;
		order->rows_read += span.end - span.first;
	}
	lake_sort(order->pass, count, sizeof *order->pass, compare_spans);
	for (size_t i = 0; i < count; i++)
	{
		if (merged > 0 && order->pass[merged - 1].end == order->pass[i].first)
			order->pass[merged - 1].end = order->pass[i].end;
		else
			order->pass[merged++] = order->pass[i];
	}
	*ranges = order->pass;
	return merged;
}
