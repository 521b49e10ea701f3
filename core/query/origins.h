// Origins: where the rows of a node's tables come from, through which time each origin has delivered them, and which it has lost.
// This is the one notion of "complete through", for answers, alerts and uplinks. core/features/origins builds it. Pure.
//
// Always holds
//   - times are milliseconds since 1970 by this node's clock
//   - a published Origins never changes, so every shard reads it without a lock
//   - an origin that is current and has lost nothing causes no warning and no work, however old its time is
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/fields.h"
#include "core/data/schema.h"
#include "core/series/windows.h"

namespace ringlet {

using TimeSpan = series::Window;
using TimeSpans = std::vector<TimeSpan>;  // ascending and disjoint

inline constexpr int64_t kUnknownThrough = 0, kOriginMillisMax = int64_t{1} << 55;
inline constexpr size_t kLostSpansMax = 8, kOriginDepthMax = 8;

// Joins spans that are at most `gap_ms` apart, and then the oldest ones until `count_max` are left. No time is ever dropped.
void add_span(TimeSpans& spans, TimeSpan span, size_t count_max = kLostSpansMax, int64_t gap_ms = 0);
void origin_time_field(Fields& f, int64_t& time_ms);  // limits it to 0 ... kOriginMillisMax
void span_fields(Fields& f, TimeSpans& spans, size_t count_max);

// Stands for a table, or with an empty name for all tables of the keyspace. Sites send these to their hub, so the hash is frozen.
uint32_t table_scope(std::string_view keyspace, std::string_view table);

struct Origin {
  enum class Kind : uint8_t { site, source, rollup, replaced_box, removed_rollup, former_site };  // frozen values
  enum class State : uint8_t {                                                                    // frozen values
    current,  // it delivers as promptly as its settings say
    unknown,  // it sends no progress
    lagging,  // it is known to hold rows back
    overdue,  // it should have been heard from
  };

  bool is_behind() const { return state >= State::lagging; }
  bool needs_warning() const { return is_behind() || !lost.empty(); }
  bool is_same_as(const Origin& other) const {
    return kind == other.kind && name == other.name && sites == other.sites;
  }
  bool feeds(uint32_t table, uint32_t keyspace) const;  // both from table_scope()
  std::string title() const;                            // such as "the MQTT source plant of the site north"

  Kind kind = Kind::site;
  std::string name = {};                // of a source or a roll-up
  std::vector<std::string> sites = {};  // through which its rows come, the nearest first. Empty: it is at this node
  std::vector<uint32_t> scopes = {};    // sorted; empty: all tables
  State state = State::current;
  int64_t through_ms = kUnknownThrough;  // every reading from before this time has arrived, or is lost
  // For alerts: the same for live readings. It does not wait for imports, copies, or idle sites behind a regional hub.
  int64_t live_ms = kUnknownThrough;
  TimeSpans lost = {};
};
void origin_fields(Fields& f, Origin& origin);

class OriginList {
 public:
  explicit OriginList(std::vector<Origin> origins);
  const std::vector<Origin>& all() const { return all_; }
  const std::vector<size_t>& troubled() const { return troubled_; }  // the indexes of those that need a warning

 private:
  std::vector<Origin> all_;
  std::vector<size_t> troubled_;
};
using OriginListRef = std::shared_ptr<const OriginList>;

// Whether a query may select rows whose key column `column` holds that site. Empty: it selects all sites.
using SiteFilter = std::function<bool(const std::string& column, const std::string& site)>;

struct Completeness {
  int64_t through_ms = INT64_MAX;  // the lowest Origin::live_ms; INT64_MAX: there is no origin, and nothing to wait for
  std::string overdue = {};        // the title of the overdue origin that is furthest behind; empty: none is overdue
  bool has_unknown = false;        // an origin sends no progress. It does not count in `through_ms`
};

struct TableOrigins {
  // The origins of a list that feed one table. A roll-up has those of its source.
  struct Part {
    OriginListRef list;
    uint32_t table = 0, keyspace = 0;
  };

  void visit(bool only_troubled, const SiteFilter& selects, const std::function<void(const Origin&)>& take) const;
  bool may_warn() const;
  // Why an answer about these times may lack rows. Empty: no origin is behind or has lost any.
  std::string warning(TimeSpan times, const SiteFilter& selects) const;
  // The same, but each origin must have confirmed the end of the times, even if it is healthy.
  std::string missing_proof(TimeSpan times, const SiteFilter& selects) const;
  // `sites` are a series' values of `site`, `site::tag` and so on, or the first of them. Empty: of all series.
  // In a roll-up, the windows that end by Completeness::through_ms are complete.
  Completeness completeness(std::span<const std::string> sites = {}) const;

  std::vector<Part> parts;
  int64_t window_ms = 0;  // of a roll-up, whose rows have the time at which their window begins
};

struct Origins {
  const TableOrigins* of(const TableId& table) const;  // null: it has none

  std::map<TableId, TableOrigins> tables;
};
using OriginsRef = std::shared_ptr<const Origins>;

class QueryProcessor;
// What a shard's queries are checked against. Use it on that shard. Null: no table has origins.
OriginsRef& origins_in(QueryProcessor& processor);

}  // namespace ringlet
