/*
 * Replays inputs against a fuzz harness without libFuzzer.  Each argument is
 * an input file or a directory of input files.
 *
 * An input counts as failed unless the harness returns.  After a crash, the
 * driver still prints the name of the current input and the totals.
 */
#include <dirent.h>
#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* Call the entry point in limits.c, not the harness's own. */
#undef LLVMFuzzerTestOneInput

int			LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

static const char *current = "(none)";
static int	started;
static int	passed;

/* Sanitizers exit without raising a signal, but run this callback first. */
extern void __sanitizer_set_death_callback(void (*callback) (void))
			__attribute__((weak));

/* Report a crash. Uses write(), since stdio may be in any state. */
static void
report_crash(void)
{
	char		line[4200];
	int			len = snprintf(line, sizeof line,
							   "FAILED %s\n%d passed, %d failed\n",
							   current, passed, started - passed);

	if (len > 0 && write(STDOUT_FILENO, line, (size_t) len) < 0)
		_exit(3);
}

static void
handle_fatal_signal(int signo)
{
	(void) signo;
	report_crash();
	_exit(2);
}

static void
install_crash_handlers(void)
{
	static const int signals[] = {SIGSEGV, SIGBUS, SIGFPE, SIGILL};

	/* A harness aborts when one of its checks fails. */
	signal(SIGABRT, handle_fatal_signal);
	if (__sanitizer_set_death_callback != NULL)
	{
		__sanitizer_set_death_callback(report_crash);
		return;
	}
	for (size_t i = 0; i < sizeof signals / sizeof signals[0]; i++)
		signal(signals[i], handle_fatal_signal);
}

static void
run_file(const char *path)
{
	FILE	   *file = fopen(path, "rb");
	uint8_t    *data;
	long		size;

	current = path;
	started++;
	if (file == NULL || fseek(file, 0, SEEK_END) != 0 ||
		(size = ftell(file)) < 0 || fseek(file, 0, SEEK_SET) != 0)
	{
		printf("FAILED %s (cannot be read)\n", path);
		if (file != NULL)
			fclose(file);
		return;
	}
	/* Allocate the exact size, so that sanitizers catch overreads. */
	data = malloc(size == 0 ? 1 : (size_t) size);
	if (data != NULL && fread(data, 1, (size_t) size, file) == (size_t) size)
	{
		LLVMFuzzerTestOneInput(data, (size_t) size);
		passed++;
	}
	else
		printf("FAILED %s (cannot be read)\n", path);
	free(data);
	fclose(file);
}

static int
is_visible(const struct dirent *entry)
{
	return entry->d_name[0] != '.';
}

static void
run_directory(const char *path)
{
	struct dirent **entries;
	int			count = scandir(path, &entries, is_visible, alphasort);

	for (int i = 0; i < count; i++)
	{
		char		name[4096];

		snprintf(name, sizeof name, "%s/%s", path, entries[i]->d_name);
		run_file(name);
		free(entries[i]);
	}
	if (count >= 0)
		free(entries);
}

int
main(int argc, char **argv)
{
	install_crash_handlers();
	for (int i = 1; i < argc; i++)
	{
		struct stat st;

		if (stat(argv[i], &st) == 0 && S_ISDIR(st.st_mode))
			run_directory(argv[i]);
		else
			run_file(argv[i]);
	}
	printf("%d passed, %d failed\n", passed, started - passed);
	return passed != started;
}
