// What repeats is counted on the request's way, and told by keep() once a minute.
#include "core/query/trouble_log.h"

#include <algorithm>
#include <utility>

#include "core/base/numbers.h"
#include "core/cql/syntax/hide_passwords.h"
#include "core/replication/rules/quorum.h"
#include "core/storage/shard/statement_run.h"

namespace ringlet {
namespace {

constexpr Duration kTellEvery = seconds(60);

// The sstable that the error names, or all of its words where it names none.
std::string file_in(const std::string& words) {
  constexpr std::string_view kSuffix = ".sst";
  const size_t at = words.find(kSuffix);
  return at == std::string::npos ? words : words.substr(0, at + kSuffix.size());
}

std::string span_of(Duration took) { return time_span(static_cast<double>(took.nanos) / 1e9); }

}  // namespace

void TroubleLog::tell(Duration took, const Asked& asked, const Error* error) {
  const Errc code = error != nullptr ? counted_code(*error) : Errc{};
  if (error != nullptr && code == Errc::corrupt) tell_damage(*error);
  if (error != nullptr && code == Errc::timeout) {
    timed_out_.fetch_add(1, std::memory_order_relaxed);
    note_late(ringlet::late_nodes(*error));
  }
  if (error != nullptr && code == Errc::overloaded) refused_.fetch_add(1, std::memory_order_relaxed);
  if (took >= slow_) tell_slow(took, asked, error);
}

void TroubleLog::tell_slow(Duration took, const Asked& asked, const Error* error) {
  const std::string asked_by = " by " + std::string(asked.name) + " from " + std::string(asked.address);
  std::string shown = cql::hide_passwords(asked.statement);
  if (shown.size() > kLogStatementBytesMax) shown = shown.substr(0, kLogStatementBytesMax) + "...";
  if (asked.further_statements > 0) shown += " and " + counted(asked.further_statements, "more statement");
  if (!asked.keyspace.empty()) shown.insert(0, "in " + std::string(asked.keyspace) + ": ");
  const std::string shape = cql::without_constants(shown);
  lock();
  const auto known = slow_statements_.find(shape);
  const bool news = known == slow_statements_.end() && slow_statements_.size() < kSlowStatementsTold;
  if (news) slow_statements_[shape] = {};
  if (known != slow_statements_.end())
    known->second = {known->second.times + 1, std::max(known->second.longest, took), asked_by, shown};
  else if (!news)
    ++slow_left_out_;
  unlock();
  if (!news) return;
  const std::string late = error != nullptr ? ringlet::late_nodes(*error) : std::string();
  env_.log.warning("query", "took " + span_of(took) + (error != nullptr ? " and failed" : "") +
                                (late.empty() ? "" : ", with no response in time from " + late) + ", requested" +
                                asked_by + ": " + shown);
}

void TroubleLog::note_late(const std::string& nodes) {
  if (nodes.empty()) return;
  lock();
  if (late_.size() < kLateNodesTold || late_.contains(nodes)) {
    Late& late = late_[nodes];
    ++late.times;
    late.last = env_.clock.now();
  }
  unlock();
}

std::string TroubleLog::late_nodes(Duration within) {
  std::set<std::string> nodes;
  lock();
  std::erase_if(late_, [&](const auto& one) { return one.second.last + within < env_.clock.now(); });
  for (const auto& [some, late] : late_)
    for (size_t at = 0; at < some.size();) {
      const size_t end = std::min(some.find(", ", at), some.size());
      nodes.insert(some.substr(at, end - at));
      at = end + 2;
    }
  unlock();
  std::string all;
  for (const std::string& node : nodes) all += (all.empty() ? "" : ", ") + node;
  return all;
}

// ", 45 of them without an answer from 10.0.0.7"
std::string TroubleLog::tell_late() {
  std::string told;
  lock();
  for (auto& [nodes, late] : late_)
    if (const uint64_t times = std::exchange(late.times, 0); times > 0)
      told += ", " + std::to_string(times) + (told.empty() ? " of them" : "") + " without a response from " + nodes;
  unlock();
  return told;
}

// Those that did not come again are new the next time.
void TroubleLog::tell_slow_again() {
  lock();
  std::erase_if(slow_statements_, [](const auto& one) { return one.second.times == 0; });
  const std::map<std::string, Slow> again = slow_statements_;
  for (auto& [shape, slow] : slow_statements_) slow = {};
  const uint64_t left_out = std::exchange(slow_left_out_, 0);
  unlock();
  for (const auto& [shape, slow] : again)
    env_.log.warning("query", "took up to " + span_of(slow.longest) + ", " + counted(slow.times, "time") +
                                  " within the last minute, last requested" + slow.asked_by + ": " + slow.shown);
  if (left_out > 0)
    env_.log.warning("query", counted(left_out, "more slow statement") + " in the last minute not logged");
}

void TroubleLog::tell_damage(const Error& error) {
  lock();
  const bool news = damaged_.size() < kDamagedFilesTold && damaged_.insert(file_in(error.detail)).second;
  unlock();
  if (!news) return;
  env_.log.error("storage", "a read failed on corrupt data, as will every read of the same part: " + error.detail);
  if (on_damage) on_damage();
}

void TroubleLog::tell_counted() {
  const auto take = [](std::atomic<uint32_t>& count) { return count.exchange(0, std::memory_order_relaxed); };
  tell_slow_again();
  if (const uint32_t count = take(timed_out_); count > 0)
    env_.log.warning("query", counted(count, "request") + " timed out within the last minute" + tell_late());
  if (const uint32_t count = take(refused_); count > 0)
    env_.log.warning("query", counted(count, "request") +
                                  " rejected within the last minute because the node was overloaded: send fewer "
                                  "concurrent requests, or increase --memory");
}

Task<void> TroubleLog::keep() {
  while (!stopping_) {
    co_await stopped_.wait_until(env_.clock.now() + kTellEvery);
    tell_counted();
  }
}

void TroubleLog::stop() {
  stopping_ = true;
  stopped_.notify_all();
}

}  // namespace ringlet
