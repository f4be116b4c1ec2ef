// PostgreSQL's client library. It is loaded on first use, so a node without such an actor does not need it.
#pragma once

#include <libpq-fe.h>

namespace troupe::builtin {

// clang-format off
#define TROUPE_LIBPQ_FUNCTIONS(F) \
  F(backendPID) F(clear) F(cmdTuples) F(connectPoll) F(connectStart) F(consumeInput) F(errorMessage) F(finish) \
  F(flush) F(freemem) F(getCopyData) F(getResult) F(getisnull) F(getlength) F(getvalue) F(isBusy) F(nfields) \
  F(ntuples) F(putCopyData) F(resultErrorField) F(resultErrorMessage) F(resultStatus) F(sendQuery) F(sendQueryParams) \
  F(serverVersion) F(setErrorVerbosity) F(setNoticeProcessor) F(setnonblocking) F(socket) F(status)
// clang-format on

/// The functions, without their prefix PQ.
struct libpq_functions {
#define TROUPE_LIBPQ_MEMBER(name) decltype(&::PQ##name) name = nullptr;
  TROUPE_LIBPQ_FUNCTIONS(TROUPE_LIBPQ_MEMBER)
#undef TROUPE_LIBPQ_MEMBER
};

/// Throws postgres_error if the library is missing. A later call tries again.
const libpq_functions& libpq();

} // namespace troupe::builtin
