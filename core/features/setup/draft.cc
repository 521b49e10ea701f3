// The schema keeps the version that the draft began with, because all changes become one command.
#include "core/features/setup/draft.h"

#include <memory>
#include <optional>
#include <tuple>
#include <variant>

#include "core/cql/syntax/parser.h"
#include "core/query/ddl/schema_statements.h"
#include "core/query/retention_rules.h"

namespace ringlet::setup {
namespace {

// The deleter of entries that a draft has copied. It owns them, and lets a draft change them while nobody else refers to them.
struct DraftedEntries {
  void operator()(const CatalogEntries* /*unused*/) { entries.reset(); }

  // set_entry() adds up all sizes, which only matters near the limit. REQUIRES: the name is valid.
  Status set(const SetEntry& change, FormatVersion format) {
    if (const auto found = entries->find(change.name); found != entries->end()) {
      bytes -= found->first.size() + found->second.size();
      entries->erase(found);
    }
    if (!change.value) return {};
    bytes += change.name.size() + change.value->size();
    entries->emplace(change.name, *change.value);
    const size_t bytes_max = format < kGrowingLimitsFormat ? kCatalogEntriesBytesMax : kGrownEntriesBytesMax;
    return bytes <= bytes_max ? Status{} : set_entry(*entries, change, format);
  }

  std::shared_ptr<CatalogEntries> entries;
  size_t bytes = 0;  // of all names and values
};

// Copying all entries for each change would make the time for a file grow with the square of its rules.
DraftedEntries& entries_to_change(CatalogEntriesRef& entries) {
  if (entries.use_count() > 1 || std::get_deleter<DraftedEntries>(entries) == nullptr) {
    const auto copy = std::make_shared<CatalogEntries>(*entries);
    size_t bytes = 0;
    for (const auto& [name, value] : *copy) bytes += name.size() + value.size();
    entries = CatalogEntriesRef(copy.get(), DraftedEntries{copy, bytes});
  }
  return *std::get_deleter<DraftedEntries>(entries);
}

Status set_all_or_none(CatalogEntriesRef& shared, const std::vector<CatalogChange>& changes, FormatVersion format) {
  std::map<std::string, std::optional<Bytes>> former;
  for (const CatalogChange& change : changes) {
    const auto* const set = std::get_if<SetEntry>(&change);
    if (set == nullptr) continue;
    DraftedEntries& drafted = entries_to_change(shared);
    const auto found = shared->find(set->name);
    former.try_emplace(set->name, found == shared->end() ? std::nullopt : std::optional(found->second));
    Status done = drafted.set(*set, format);
    if (done) continue;
    for (auto& [name, value] : former) std::ignore = drafted.set({name, std::move(value)}, format);
    return done;
  }
  return {};
}

}  // namespace

uint64_t Draft::new_id() const { return surroundings_->planning.dice.next() | 1U; }

size_t Draft::data_nodes() const {
  size_t nodes = 0;
  for (const auto& [name, count] : surroundings_->planning.data_centers) nodes += count;
  return nodes;
}

Status Draft::change(CatalogChange one) { return change_all({std::move(one)}); }

Status Draft::change_all(std::vector<CatalogChange> all) {
  const SchemaVersion base = schema().version;
  CatalogState next = state_;
  next.entries = std::make_shared<const CatalogEntries>();
  TRY(next, ringlet::apply(next, {base, all}));
  TRY_STATUS(set_all_or_none(state_.entries, all, next.format));
  next.entries = std::move(state_.entries);
  state_ = std::move(next);
  auto rebased = std::make_shared<Schema>(schema());
  rebased->version = base;
  state_.schema = std::move(rebased);
  for (CatalogChange& one : all) changes_.push_back(std::move(one));
  return {};
}

Status Draft::set(Result<SetEntry> planned) {
  if (!planned) return fail(planned.error());
  return change(*std::move(planned));
}

Status Draft::execute(std::string_view statement) {
  TRY(const cql::ParsedStatement parsed, cql::parse_statement(statement));
  TRY(auto planned, plan_for_format(parsed.statement, schema(), surroundings_->planning, format()));
  if (!planned) return {};
  // Only minutes are spelled out, because '6m' may have been meant as months.
  if (const auto limits = retention_change(planned->command, schema());
      limits && limits->after.max_age_seconds % 3600 != 0)
    if (std::string age = spelled_max_age(*limits); !age.empty()) planned->warnings.push_back(std::move(age));
  TRY_STATUS(change_all(std::move(planned->command.changes)));
  warnings_.insert(warnings_.end(), planned->warnings.begin(), planned->warnings.end());
  return {};
}

}  // namespace ringlet::setup
