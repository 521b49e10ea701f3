// The texts have no commas or semicolons, because a report puts them into one cell.
#include "core/query/origins.h"

#include <algorithm>
#include <set>

#include "core/base/checksum.h"
#include "core/base/utf8.h"
#include "core/data/time_text.h"
#include "core/series/description.h"

namespace ringlet {
namespace {

constexpr size_t kOriginsExplainedMax = 3, kOriginsNamedMax = 20, kOriginNameBytesMax = 256, kOriginScopesMax = 64;

void origin_name_field(Fields& f, std::string& name) {
  f(name);
  f.require(name.size() <= kOriginNameBytesMax);
}

std::string origin_time_text(int64_t ms) { return timestamp_text(ms).substr(0, 19) + " UTC"; }

// One origin's reasons to doubt an answer.
struct OriginDoubt {
  const Origin* behind = nullptr;
  const Origin* loser = nullptr;
  TimeSpan lost{INT64_MAX, INT64_MIN};
};

bool is_of_rollup(const Origin& origin) {
  return origin.kind == Origin::Kind::rollup || origin.kind == Origin::Kind::removed_rollup;
}

std::string delay_sentence(const Origin& origin) {
  using enum Origin::State;
  const bool is_removed = origin.kind == Origin::Kind::removed_rollup;
  const bool is_rollup = is_of_rollup(origin);
  if (origin.state == unknown && !is_rollup)
    return origin.title() + " has sent no progress so its deliveries are unknown";
  std::string text = origin.title();
  if (is_removed)
    text += " was removed and";
  else if (origin.is_behind())
    text += origin.state == overdue ? " is overdue and" : " is lagging and";
  if (origin.through_ms <= kUnknownThrough)
    return text + (is_rollup ? " has not computed all of its windows" : " has not confirmed any delivery");
  return text + (is_rollup ? " has computed its windows" : " has delivered its rows") + " only through " +
         origin_time_text(origin.through_ms);
}

std::string loss_sentence(const Origin& origin, TimeSpan lost) {
  constexpr int64_t kEndOfYear9999Ms = 253'402'300'799'000;
  const std::string last = origin_time_text(std::min(lost.last + 999, kEndOfYear9999Ms));
  const std::string text = origin.title() + (is_of_rollup(origin) ? " lacks readings" : " has lost rows");
  if (lost.first <= 0) return text + " from before " + last;
  return text + " between " + origin_time_text(lost.first) + " and " + last;
}

std::string origin_advice(const Origin& origin, bool is_loss) {
  using enum Origin::Kind;
  const std::string there = origin.sites.empty() ? "" : " at the site";
  if (is_loss) {
    if (is_of_rollup(origin)) return "To accept the loss run `ringlet status --dismiss rollup_incomplete`" + there;
    const std::string site = origin.sites.empty() ? "NAME" : printable(origin.sites.back());
    const std::string noted = "`ringlet site noted " + site + "` at the site's hub";
    if (origin.kind == replaced_box) return "To accept the loss run " + noted;
    if (origin.kind == former_site) return "To accept the loss make sure that the site is revoked and run " + noted;
    return origin.kind == source ? "To accept the loss run `ringlet status --dismiss mqtt_session_lost`" + there
                                 : "To accept the loss run `ringlet uplink noted hub` at the site";
  }
  if (origin.kind == source) return "Check `ringlet mqtt source list`" + there;
  if (origin.kind == removed_rollup) return "Select earlier times or run `ringlet rollup add`" + there;
  if (origin.kind == rollup) return "Check `ringlet rollup list`" + there;
  return origin.state == Origin::State::current ? "Wait for its next report or run `ringlet hub report` at the site"
                                                : "Check `ringlet site list`";
}

std::string doubts_text(const std::map<std::string, OriginDoubt>& doubts) {
  std::string text, others;
  std::set<std::string> advice;
  size_t count = 0;
  const auto add = [&text](const std::string& sentence) {
    text += text.empty() ? sentence : ". T" + sentence.substr(1);  // each begins with "the"
  };
  for (const auto& [title, doubt] : doubts) {
    if (++count > kOriginsNamedMax) break;
    if (count > kOriginsExplainedMax) {
      others += (others.empty() ? "" : " and ") + title;
      continue;
    }
    if (doubt.behind != nullptr) {
      add(delay_sentence(*doubt.behind));
      advice.insert(origin_advice(*doubt.behind, false));
    }
    if (doubt.loser != nullptr) {
      add(loss_sentence(*doubt.loser, doubt.lost));
      advice.insert(origin_advice(*doubt.loser, true));
    }
  }
  if (!others.empty()) text += ". Rows may also be missing from " + others;
  if (doubts.size() > kOriginsNamedMax) text += " and " + std::to_string(doubts.size() - kOriginsNamedMax) + " more";
  for (const std::string& sentence : advice) text += ". " + sentence;
  return text;
}

std::string doubts_about(const TableOrigins& table, TimeSpan times, const SiteFilter& selects, bool needs_proof) {
  if (times.first > times.last) return {};
  // The last row of a roll-up stands for the readings up to the end of its window.
  if (table.window_ms > 0 && times.last >= 0 && times.last < kOriginMillisMax)
    times.last += table.window_ms - 1 - (times.last % table.window_ms);
  std::map<std::string, OriginDoubt> doubts;
  table.visit(!needs_proof, selects, [&](const Origin& origin) {
    const bool has_delivered = origin.state != Origin::State::unknown && origin.through_ms > times.last;
    if (!has_delivered && (needs_proof || origin.is_behind())) {
      const Origin*& worst = doubts[origin.title()].behind;
      if (worst == nullptr || origin.through_ms < worst->through_ms) worst = &origin;
    }
    for (const TimeSpan& span : origin.lost) {
      if (span.first > times.last || span.last < times.first) continue;
      OriginDoubt& doubt = doubts[origin.title()];
      doubt.loser = &origin;
      doubt.lost = {std::min(doubt.lost.first, span.first), std::max(doubt.lost.last, span.last)};
    }
  });
  return doubts_text(doubts);
}

}  // namespace

void add_span(TimeSpans& spans, TimeSpan span, size_t count_max, int64_t gap_ms) {
  MUST(count_max > 0);
  span = {std::clamp<int64_t>(span.first, 0, kOriginMillisMax), std::clamp<int64_t>(span.last, 0, kOriginMillisMax)};
  if (span.first > span.last) std::swap(span.first, span.last);  // the clock was set back meanwhile
  std::erase_if(spans, [&span, gap_ms](const TimeSpan& other) {
    if (other.first > span.last + gap_ms || span.first > other.last + gap_ms) return false;
    span = {std::min(span.first, other.first), std::max(span.last, other.last)};
    return true;
  });
  spans.insert(std::ranges::upper_bound(spans, span.first, {}, &TimeSpan::first), span);
  while (spans.size() > count_max) {
    spans[1].first = spans[0].first;
    spans.erase(spans.begin());
  }
}

void origin_time_field(Fields& f, int64_t& time_ms) {
  auto limited = static_cast<uint64_t>(std::clamp<int64_t>(time_ms, 0, kOriginMillisMax));
  f(limited);
  f.require(limited <= kOriginMillisMax);
  if (f.is_reading() && f.is_valid()) time_ms = static_cast<int64_t>(limited);
}

void span_fields(Fields& f, TimeSpans& spans, size_t count_max) {
  int64_t previous = -1;
  f.list(spans, [&f, &previous](TimeSpan& span) {
    origin_time_field(f, span.first);
    origin_time_field(f, span.last);
    f.require(previous < span.first && span.first <= span.last);
    previous = span.last;
  });
  f.require(spans.size() <= count_max);
}

uint32_t table_scope(std::string_view keyspace, std::string_view table) {
  return checksum32(std::string(keyspace).append(".").append(table), 0);
}

bool Origin::feeds(uint32_t table, uint32_t keyspace) const {
  return scopes.empty() || std::ranges::binary_search(scopes, table) || std::ranges::binary_search(scopes, keyspace);
}

std::string Origin::title() const {
  std::string site;
  for (const std::string& one : sites) site += (site.empty() ? "the site " : "/") + one;
  if (kind == Kind::site) return printable(name.empty() && !site.empty() ? site : "the " + name + " of " + site);
  if (kind == Kind::former_site && !site.empty()) return printable("the former" + site.substr(3));
  const std::string own = kind == Kind::source                                   ? "the MQTT source " + name
                          : kind == Kind::rollup || kind == Kind::removed_rollup ? "the roll-up " + name
                                                                                 : std::string("the previous box");
  return printable(site.empty() ? own : own + " of " + site);
}

void origin_fields(Fields& f, Origin& origin) {
  f.choice(origin.kind, Origin::Kind::former_site);
  f.choice(origin.state, Origin::State::overdue);
  origin_name_field(f, origin.name);
  f.list(origin.sites, [&f](std::string& site) { origin_name_field(f, site); });
  f(origin.scopes);
  f.require(origin.sites.size() <= kOriginDepthMax && origin.scopes.size() <= kOriginScopesMax &&
            std::ranges::is_sorted(origin.scopes));
  origin_time_field(f, origin.through_ms);
  origin_time_field(f, origin.live_ms);
  span_fields(f, origin.lost, kLostSpansMax);
}

OriginList::OriginList(std::vector<Origin> origins) : all_(std::move(origins)) {
  for (size_t i = 0; i < all_.size(); ++i)
    if (all_[i].needs_warning()) troubled_.push_back(i);
}

void TableOrigins::visit(bool only_troubled, const SiteFilter& selects,
                         const std::function<void(const Origin&)>& take) const {
  const auto is_selected = [&selects](const Origin& origin) {
    std::string column = series::kSiteColumn;
    for (size_t i = 0; selects && i < origin.sites.size(); ++i) {
      if (!selects(column, origin.sites[i])) return false;
      column += series::kTagSuffix;
    }
    return true;
  };
  for (const Part& part : parts) {
    const std::vector<Origin>& all = part.list->all();
    const std::vector<size_t>& troubled = part.list->troubled();
    for (size_t i = 0; i < (only_troubled ? troubled.size() : all.size()); ++i)
      if (const Origin& origin = all[only_troubled ? troubled[i] : i];
          origin.feeds(part.table, part.keyspace) && is_selected(origin))
        take(origin);
  }
}

bool TableOrigins::may_warn() const {
  return std::ranges::any_of(parts, [](const Part& part) { return !part.list->troubled().empty(); });
}

std::string TableOrigins::warning(TimeSpan times, const SiteFilter& selects) const {
  const std::string doubts = doubts_about(*this, times, selects, false);
  return doubts.empty() ? doubts : "The result may be incomplete: " + doubts;
}

std::string TableOrigins::missing_proof(TimeSpan times, const SiteFilter& selects) const {
  return doubts_about(*this, times, selects, true);
}

Completeness TableOrigins::completeness(std::span<const std::string> sites) const {
  Completeness found;
  const Origin* overdue = nullptr;
  visit(false, {}, [&](const Origin& origin) {
    for (size_t i = 0; i < std::min(sites.size(), origin.sites.size()); ++i)
      if (sites[i] != origin.sites[i]) return;
    if (origin.state == Origin::State::unknown)
      found.has_unknown = true;
    else
      found.through_ms = std::min(found.through_ms, origin.live_ms);
    if (origin.state == Origin::State::overdue && (overdue == nullptr || origin.live_ms < overdue->live_ms))
      overdue = &origin;
  });
  if (overdue != nullptr) found.overdue = overdue->title();
  return found;
}

const TableOrigins* Origins::of(const TableId& table) const {
  const auto found = tables.find(table);
  return found == tables.end() ? nullptr : &found->second;
}

}  // namespace ringlet
