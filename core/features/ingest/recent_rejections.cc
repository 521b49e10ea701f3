// An error's text may quote a value, so its code and its advice select one of the fixed causes below.
#include "core/features/ingest/recent_rejections.h"

#include <algorithm>
#include <array>

#include "core/base/error_payload.h"
#include "core/base/numbers.h"
#include "core/features/ingest/advice.h"
#include "core/features/ingest/limits.h"

namespace ringlet::ingest {
namespace {

struct Kind {
  std::string_view advice;  // with which that of the error begins
  Errc code;
  const char* cause;
  const char* fix;
};

constexpr std::array kKinds{
    Kind{kTypeAdvice, Errc::invalid, "a value does not fit the column",
         "Send values of the column's type, or send them under another name."},
    Kind{"", Errc::unauthorized, "the role lacks a permission",
         "Grant the role `MODIFY`, `ALTER` for new columns and `CREATE` for new tables."},
    Kind{kOtherSourcesAdvice, Errc::not_found, "the rule for the topic is bound to other sources",
         "If you need these messages, add `--source @listener` to the rule's sources with `ringlet mqtt set`."},
    Kind{"", Errc::not_found, "no rule matches the topic", "If you need these topics, run `ringlet mqtt add`."},
    Kind{kUnknownMemberAdvice, Errc::invalid, "a member has no column",
         "Run `ringlet mqtt set FILTER --unknown-members add`, or `ignore`."},
    Kind{kCreationLimitAdvice, Errc::invalid, "writes may create no more keyspaces, tables or columns",
         "Drop some, or create further ones with CQL. For more tables, raise `--ingest-tables-max` and `--memory`."},
    Kind{kMajorityAdvice, Errc::invalid, "new tables and columns need the first of two boxes",
         "Start that box, or run `ringlet ring recover` if it is lost."},
    Kind{kCollisionAdvice, Errc::invalid, "two members get the same name when flattened", "Rename one on the device."},
    Kind{kSameRowAdvice, Errc::invalid, "objects of one message have the same key and time",
         "Give the rule a new table, and name what tells them apart with `--key`."},
    Kind{kSparkplugAdvice, Errc::invalid, "Sparkplug B is not supported",
         "Have the device or a gateway publish JSON, or leave the topics under `spBv1.0` out of the rule."},
    Kind{kBadPacketAdvice, Errc::invalid, "a broker passed on a topic or properties that MQTT forbids",
         "Correct the device that publishes them."},
    Kind{"", Errc::unavailable, "the node could not store at the time, and QoS 0 is not sent again",
         "Publish at QoS 1."},
    Kind{"", Errc::invalid, "the data is malformed or does not suit the table", "Correct the sender or its rule."}};

std::string_view advice_of(const Error& error) {
  const auto* const advice = error.payload.get<Advice>();
  return advice == nullptr ? std::string_view() : advice->text;
}

size_t kind_of(const Error& error) {
  const auto matches = [&error](const Kind& kind) {
    return kind.code == error.code && advice_of(error).starts_with(kind.advice);
  };
  return std::min(static_cast<size_t>(std::ranges::find_if(kKinds, matches) - kKinds.begin()), kKinds.size() - 1);
}

std::string column_in(std::string_view advice) {
  constexpr std::string_view kBefore = kTypeAdvice;
  return advice.starts_with(kBefore) ? " " + std::string(advice.substr(kBefore.size())) : "";
}

bool is_recent(Instant last, Instant now) { return now - last < seconds(kRejectionRecentSeconds); }

}  // namespace

void RecentRejections::note(Rejected rejected, std::string_view table, const Error& error, Instant now) {
  std::erase_if(entries_, [now](const Entry& entry) { return !is_recent(entry.last, now); });
  const size_t kind = kind_of(error);
  auto entry = std::ranges::find_if(entries_, [&](const Entry& known) {
    return known.rejected == rejected && known.kind == kind && known.table == table;
  });
  if (entry == entries_.end()) {
    if (entries_.size() == kRejectionCausesKept) entries_.erase(std::ranges::min_element(entries_, {}, &Entry::last));
    entry = entries_.insert(entries_.end(), {.rejected = rejected, .kind = kind, .table = std::string(table)});
  }
  entry->column = column_in(advice_of(error));
  entry->last = now;
  ++entry->count;
}

std::vector<RejectionCause> RecentRejections::causes(Instant now) const {
  constexpr std::array kNouns{"line", "MQTT message", "JSON member"};
  std::vector<RejectionCause> causes;
  for (const Entry& entry : entries_) {
    if (!is_recent(entry.last, now)) continue;
    const Kind& kind = kKinds[entry.kind];
    std::string what = counted(entry.count, kNouns[static_cast<size_t>(entry.rejected)]);
    if (!entry.table.empty()) what.append(" for ").append(entry.table);
    what.append(": ").append(kind.cause).append(entry.column);
    causes.push_back({std::move(what), kind.fix, kind.code == Errc::not_found});
  }
  return causes;
}

}  // namespace ringlet::ingest
