// Two nodes may store a span for one roll-up at once. A reader joins them, and so does the next change.
#include "core/features/rollup/rollup_losses.h"

#include <algorithm>
#include <charconv>

#include "core/catalog/reminder_entry.h"
#include "core/data/time_text.h"
#include "core/features/rollup/rollup_end.h"

namespace ringlet {
namespace {

constexpr int64_t kLastLossMillis = 253'402'300'799'999;  // of the year 9999

std::string loss_subject(const TableId& target, TimeSpan span) {
  return to_hex(target.bytes()) + ' ' + std::to_string(span.first) + ' ' + std::to_string(span.last);
}

// A time that cannot be read makes the span wider.
TimeSpan span_in_subject(std::string_view subject) {
  TimeSpan span{0, kLastLossMillis};
  const char* const end = subject.data() + subject.size();
  std::from_chars(subject.data() + subject.find(' ') + 1, end, span.first);
  std::from_chars(subject.data() + subject.rfind(' ') + 1, end, span.last);
  return span;
}

}  // namespace

void add_rollup_loss(RollupLosses& losses, const TableId& target, TimeSpan span) {
  const int64_t a = std::clamp<int64_t>(span.first, 0, kLastLossMillis),
                b = std::clamp<int64_t>(span.last, 0, kLastLossMillis);
  TimeSpan& known = losses.try_emplace(target, TimeSpan{a, a}).first->second;
  known = {std::min({known.first, a, b}), std::max({known.last, a, b})};
}

RollupLosses rollup_losses_in(const CatalogEntries& entries, const Schema& schema) {
  RollupLosses losses;
  for (const Reminder& reminder : reminders_in(entries, kRollupIncomplete))
    for (const auto& [name, keyspace] : schema.keyspaces)
      for (const auto& [table_name, table] : keyspace->tables)
        if (rollup_window_seconds(*table) != 0 && reminder.subject.starts_with(to_hex(table->id.bytes())))
          add_rollup_loss(losses, table->id, span_in_subject(reminder.subject));
  return losses;
}

std::string rollup_loss_setting(const TableId& target) { return "rollup_loss/" + to_hex(target.bytes()); }

Bytes encode_rollup_loss(const TableId& target, TimeSpan span) {
  return encode_reminder({loss_subject(target, span), {}});
}

std::optional<TimeSpan> decode_rollup_loss(BytesView bytes) {
  const Result<Reminder> reminder = decode_reminder(bytes);
  return reminder ? std::optional(span_in_subject(reminder->subject)) : std::nullopt;
}

std::string rollup_loss_text(const Table& target, TimeSpan span) {
  const std::string since =
      span.first == 0 ? "from before " : "between " + timestamp_text(span.first).substr(0, 19) + " and ";
  return target.keyspace + '.' + target.name + " lacks readings " + since +
         timestamp_text(std::min(span.last + 999, kLastLossMillis)).substr(0, 19) + " UTC";
}

CatalogCommand plan_rollup_losses(const CatalogEntries& entries, const Schema& schema, const RollupLosses& more) {
  RollupLosses all = rollup_losses_in(entries, schema);
  for (const auto& [target, span] : more) add_rollup_loss(all, target, span);
  std::map<std::string, Bytes> wanted;
  for (const auto& [target, span] : all)
    if (const TableRef table = schema.table(target)) {
      const Reminder reminder{loss_subject(target, span), rollup_loss_text(*table, span)};
      wanted[reminder_name(kRollupIncomplete, reminder)] = encode_reminder(reminder);
    }
  CatalogCommand command{schema.version, {}};
  for (const Reminder& stored : reminders_in(entries, kRollupIncomplete))
    if (std::string name = reminder_name(kRollupIncomplete, stored); wanted.erase(name) == 0)
      command.changes.emplace_back(SetEntry{std::move(name), std::nullopt});
  for (const auto& [name, value] : wanted) command.changes.emplace_back(SetEntry{name, value});
  return command;
}

}  // namespace ringlet
