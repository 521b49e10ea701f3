// Tries to connect again every kPauseMs, until the patience that its maker gave it is over.
#include "cli/client/cql_session.h"

#include <poll.h>

#include <cstdio>

#include "cli/shell/cql_words.h"
#include "core/data/identifier.h"
#include "net/client/interrupt.h"

namespace ringlet::cli {
namespace {

constexpr int kPauseMs = 200, kTellAfterMs = 2 * kPauseMs;

bool only_reads(std::string_view statement) {
  const std::string word = first_word(statement);
  return word == "SELECT" || word == "DESCRIBE" || word == "DESC" || word == "LIST" || word == "USE";
}

}  // namespace

Result<CqlSession> CqlSession::open(CqlTarget target, int patience_ms) {
  TRY(CqlClient client, CqlClient::connect(target));
  return CqlSession(std::move(target), std::move(client), patience_ms);
}

Result<CqlClient> CqlSession::connect(const CqlTarget& target) const {
  TRY(CqlClient client, CqlClient::connect(target));
  if (keyspace_.empty()) return client;
  TRY(const CqlAnswer used, client.query("USE " + quote_if_needed(keyspace_)));
  if (const auto* error = std::get_if<CqlError>(&used.body)) return fail(as_error(*error));
  return client;
}

Status CqlSession::connect_again() {
  for (int waited_ms = 0;; waited_ms += kPauseMs) {
    auto client = connect(target_);
    if (client) {
      client_ = std::move(*client);
      broken_ = false;
      return {};
    }
    if (client.error().code != Errc::io || waited_ms >= patience_ms_ || was_interrupted()) return fail(client.error());
    if (waited_ms == kTellAfterMs)
      std::fprintf(stderr, "%s: retrying (press Ctrl-C to stop)\n", client.error().detail.c_str());
    ::poll(nullptr, 0, kPauseMs);
  }
}

Result<CqlAnswer> CqlSession::query(std::string_view statement, const CqlOptions& options) {
  if (broken_ || client_.has_ended()) TRY_STATUS(connect_again());
  Result<CqlAnswer> answer = client_.query(statement, options);
  if (!answer && answer.error().code != Errc::cancelled) {
    broken_ = true;
    if (!only_reads(statement))
      return fail(Errc::io, answer.error().detail + ": the statement may or may not have been applied");
    TRY_STATUS(connect_again());
    answer = client_.query(statement, options);
  }
  if (!answer) {
    broken_ = true;  // what still comes on this connection answers something else
    client_ = CqlClient();
    return answer;
  }
  if (const auto* use = std::get_if<CqlSetKeyspace>(&answer->body)) keyspace_ = use->keyspace;
  return answer;
}

Status CqlSession::log_in(const std::string& user, const std::string& password) {
  CqlTarget target = target_;
  target.user = user;
  target.password = password;
  TRY(client_, connect(target));
  target_ = std::move(target);
  broken_ = false;
  return {};
}

}  // namespace ringlet::cli
