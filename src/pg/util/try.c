/*
 * Catching an error in a subtransaction, which releases whatever the failed code
 * held: locks, buffers and snapshots.  Memory, and the lake files that it keeps
 * open, remain until the caller resets its context.
 */
#include "postgres.h"

#include "access/xact.h"
#include "miscadmin.h"
#include "utils/resowner.h"

#include "pg/util/runtime_pg.h"
#include "pg/util/try.h"

bool
error_concerns_session(const ErrorData *error)
{
	int			category = ERRCODE_TO_CATEGORY(error->sqlerrcode);

	return category == ERRCODE_OPERATOR_INTERVENTION ||
		category == ERRCODE_TRANSACTION_ROLLBACK ||
		category == ERRCODE_INSUFFICIENT_RESOURCES ||
		error->sqlerrcode == ERRCODE_LOCK_NOT_AVAILABLE;
}

static ErrorData *
run_subtransaction(void (*function) (void *arg), void *arg, bool keeps_changes)
{
	MemoryContext context = CurrentMemoryContext;
	ResourceOwner owner = CurrentResourceOwner;
	ErrorData  *volatile error = NULL;

	BeginInternalSubTransaction(NULL);
	MemoryContextSwitchTo(context);
	PG_TRY();
	{
		function(arg);
		if (keeps_changes)
			ReleaseCurrentSubTransaction();
		else
			RollbackAndReleaseCurrentSubTransaction();
	}
	PG_CATCH();
	{
		MemoryContextSwitchTo(context);
		error = CopyErrorData();
		FlushErrorState();
		RollbackAndReleaseCurrentSubTransaction();
	}
	PG_END_TRY();
	MemoryContextSwitchTo(context);
	CurrentResourceOwner = owner;
	return error;
}

ErrorData *
lake_try_all(void (*function) (void *arg), void *arg)
{
	return run_subtransaction(function, arg, true);
}

ErrorData *
lake_try_and_undo(void (*function) (void *arg), void *arg)
{
	return run_subtransaction(function, arg, false);
}

static ErrorData *
rethrow_session_error(ErrorData *error)
{
	if (error != NULL && error_concerns_session(error))
		ReThrowError(error);
	return error;
}

ErrorData *
lake_try(void (*function) (void *arg), void *arg)
{
	return rethrow_session_error(lake_try_all(function, arg));
}

ErrorData *
lake_try_briefly(void (*function) (void *arg), void *arg, int max_wait_ms)
{
	int64		outer_allowance = lake_wait_allowance_us;
	ErrorData  *volatile error;

	lake_wait_allowance_us = max_wait_ms < 0 ? -1 : max_wait_ms * INT64CONST(1000);
	PG_TRY();
	{
		error = lake_try(function, arg);
	}
	PG_FINALLY();
	{
		lake_wait_allowance_us = outer_allowance;
	}
	PG_END_TRY();
	return error;
}

/*
 * RollbackAndReleaseCurrentSubTransaction asserts that the parent is not
 * executing COMMIT, so interpose a level that is always released.
 */
ErrorData *
lake_try_all_in_commit(void (*function) (void *arg), void *arg)
{
	MemoryContext context = CurrentMemoryContext;
	ResourceOwner owner = CurrentResourceOwner;
	ErrorData  *error;

	BeginInternalSubTransaction(NULL);
	MemoryContextSwitchTo(context);
	error = lake_try_all(function, arg);
	ReleaseCurrentSubTransaction();
	MemoryContextSwitchTo(context);
	CurrentResourceOwner = owner;
	return error;
}

ErrorData *
lake_try_in_commit(void (*function) (void *arg), void *arg)
{
	return rethrow_session_error(lake_try_all_in_commit(function, arg));
}

const char *
lake_try_access(void (*function) (void *arg), void *arg)
{
	ErrorData  *error = lake_try_all(function, arg);

	if (error != NULL && !error_is_denial(error))
		ReThrowError(error);
	return error == NULL ? NULL : error->message;
}

bool
lake_try_in_place(void (*function) (void *arg), void *arg, bool (*catches) (int sqlstate))
{
	MemoryContext caller = CurrentMemoryContext;
	uint32		holdoff = InterruptHoldoffCount;
	Oid			user = GetUserId();
	volatile bool has_succeeded = true;

	PG_TRY();
	{
		function(arg);
	}
	PG_CATCH();
	{
		MemoryContextSwitchTo(caller);
		/* Only an abort would undo a switch to another role. */
		if (!catches(geterrcode()) || GetUserId() != user)
			PG_RE_THROW();
		FlushErrorState();
		InterruptHoldoffCount = holdoff;
		has_succeeded = false;
	}
	PG_END_TRY();
	return has_succeeded;
}

static bool
is_data_exception(int sqlstate)
{
	return ERRCODE_TO_CATEGORY(sqlstate) == ERRCODE_DATA_EXCEPTION;
}

bool
lake_try_data(void (*function) (void *arg), void *arg)
{
	return lake_try_in_place(function, arg, is_data_exception);
}

const char *
error_text(const ErrorData *error)
{
	return error->detail == NULL ? error->message :
		psprintf("%s: %s", error->message, error->detail);
}
