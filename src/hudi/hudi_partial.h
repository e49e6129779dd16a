/*
 * Assembles the records of a Hudi file slice that have partial updates.
 */
#ifndef LAKE_HUDI_PARTIAL_H
#define LAKE_HUDI_PARTIAL_H

#include "data/read/task_reader.h"
#include "hudi/hudi_resolver.h"

typedef struct HudiAssembler HudiAssembler;

/*
 * Creates an assembler in arena for the columns in options.  schema is the
 * snapshot's.  *options is copied, and the rest is borrowed.  Beyond about "memory"
 * bytes, or a quarter of that while fragments are added, it uses temporary files.
 */
extern HudiAssembler *hudi_assembler_create(LakeArena *arena, const ScanTask *task,
											const TaskReaderOptions *options,
											const LakeSchema *schema, size_t memory);

/* A HudiFragmentVisitor, whose argument is the assembler. */
extern void hudi_assembler_add(void *assembler, const HudiFragment *fragment);

/* Returns the next part that has fragments, or -1.  No fragment may be added afterwards. */
extern int	hudi_assembler_next_part(HudiAssembler *assembler);

/*
 * Reads the fragments of that part from file.  obsolete has the part's obsolete
 * rows.  Throws the errors of task_reader_next().
 */
extern void hudi_assembler_read_part(HudiAssembler *assembler, struct FileSchema *file,
									 bool is_partial,
									 const LakeBitmap *obsolete);

/*
 * After all parts have been read, returns a batch of complete records, or NULL at
 * the end.  It is valid until the next call.  The order does not depend on the
 * columns or on the amount of memory.
 */
extern RowBuffer *hudi_assembler_next_rows(HudiAssembler *assembler);

#endif							/* LAKE_HUDI_PARTIAL_H */
