// Two readers side by side, of which the one that is behind goes on.
#include "cli/transfer/table_comparison.h"

#include <unistd.h>

#include <algorithm>

#include "cli/client/progress.h"
#include "cli/client/table_facts.h"
#include "cli/client/transfer_level.h"
#include "core/base/murmur3.h"
#include "core/data/identifier.h"
#include "core/data/keys.h"
#include "core/data/value.h"
#include "core/features/uplink/route.h"
#include "net/client/type_match.h"

namespace ringlet::cli {
namespace {

constexpr int32_t kPageRows = 1000;
constexpr size_t kLookedAtAgainMax = 1000, kExamplesMax = 10;
constexpr int kLooks = 5;  // a second apart
constexpr uint16_t kLocalQuorum = 6;

// What both sides are asked for: columns of the key first, in the key's order.
struct Question {
  Table key;  // its columns of the key, with types and order
  std::string columns, where;
  std::string partition_columns, where_partition, order;
  std::vector<bool> is_timestamp;  // for each of the columns after the key
  std::string site;                // leads the partition key, and is not among the columns
  size_t key_columns() const { return key.partition_key.size() + key.clustering.size(); }
  const Column& key_column(size_t i) const {
    const size_t of_partition = key.partition_key.size();
    return i < of_partition ? key.partition_key[i] : key.clustering[i - of_partition];
  }
};

// Elements of these have a timestamp each, which no function tells of.
bool has_one_timestamp(const Type& type) {
  return type.kind != TypeKind::list && type.kind != TypeKind::set && type.kind != TypeKind::map &&
         type.kind != TypeKind::user && type.kind != TypeKind::counter;
}

// The client's advice names the flags for this cluster; the other cluster has flags of its own.
Error of_other_cluster(Error error) {
  constexpr std::pair<std::string_view, std::string_view> kFlags[] = {
      {"--user ", "--with-user "}, {"--password-file ", "--with-password-file "}, {"--tls-ca", "--with-ca"}};
  for (const auto& [flag, other] : kFlags)
    if (const size_t at = error.detail.find(flag); at != std::string::npos)
      error.detail.replace(at, flag.size(), other);
  if (error.detail.contains("requires TLS")) error.detail += "; use --with-ca FILE";
  error.detail = "the other cluster: " + error.detail;
  return error;
}

struct Described {
  TableFacts facts;
  CqlPrepared all;
  ColumnRole role_of(const std::string& name) const {
    const auto fact = std::ranges::find(facts.columns, name, &TableColumn::name);
    return fact == facts.columns.end() ? ColumnRole::regular : fact->role;
  }
};

Result<Described> describe_table(const ComparedTable& table, const ComparisonOptions& options) {
  TRY(CqlClient client, CqlClient::connect(table.target, options.silent_seconds_max));
  const auto name = TableName::parse(table.name);
  TRY(TableFacts facts, facts_of(client, *name));
  TRY(CqlPrepared all, client.prepare("SELECT * FROM " + name->cql()));
  return Described{std::move(facts), std::move(all)};
}

// A hub adds a suffix if another site has taken the name for something else (core/features/fleet/intake/site_schema.h).
std::string name_at_hub(const CqlColumn& column, const Described& here, const Described& hub) {
  std::string name = name_beside_site(column.name), suffixed;
  const auto own = [&here](const std::string& other) {
    return std::ranges::find(here.all.columns, other, &CqlColumn::name);
  };
  for (const CqlColumn& there : hub.all.columns) {  // a name comes before those that begin with it
    if (hub.role_of(there.name) != here.role_of(column.name) || there.type->kind != column.type->kind ||
        !check_type_there(name, *column.type, *there.type))
      continue;
    const auto namesake = own(there.name);
    const bool is_own = namesake != here.all.columns.end();
    if (there.name == name || (there.name + "::float" == name && is_own && namesake->type->kind != there.type->kind))
      return there.name;
    if (suffixed.empty() && !is_own && there.name.starts_with(name + "::")) suffixed = there.name;
  }
  return suffixed.empty() ? name : suffixed;
}

Result<Question> question_about(const Described& here, const ComparisonOptions& options, const std::string& site) {
  const auto& [facts, all] = here;
  const Result<Described> hub = site.empty() ? Described{} : describe_table(options.there, options);
  if (!hub) return fail(of_other_cluster(hub.error()));
  for (const std::string& wanted : options.columns)
    if (std::ranges::find(all.columns, wanted, &CqlColumn::name) == all.columns.end())
      return fail(Errc::invalid, options.here.name + " has no column " + wanted);
  Question question{.site = site};
  if (!site.empty()) question.where = "site = " + to_literal(*native_type(TypeKind::text), site);
  std::vector<std::string> further;
  for (const CqlColumn& column : all.columns) {  // those of the key come first, in its order
    const auto fact = std::ranges::find(facts.columns, column.name, &TableColumn::name);
    const ColumnRole role = here.role_of(column.name);
    const std::string quoted = quote_if_needed(site.empty() ? column.name : name_at_hub(column, here, *hub));
    if (role == ColumnRole::partition_key || role == ColumnRole::clustering) {
      auto& of_key = role == ColumnRole::clustering ? question.key.clustering : question.key.partition_key;
      of_key.push_back({.name = column.name, .type = column.type, .descending = fact->is_descending});
      question.where += (question.where.empty() ? "" : " AND ") + quoted + " = ?";
      question.columns += (question.columns.empty() ? "" : ", ") + quoted;
      if (role == ColumnRole::clustering) {
        question.order +=
            (question.order.empty() ? " ORDER BY " : ", ") + quoted + (fact->is_descending ? " DESC" : "");
        continue;
      }
      question.partition_columns = question.columns;
      question.where_partition = question.where;
      continue;
    }
    if (!options.columns.empty() && std::ranges::find(options.columns, column.name) == options.columns.end()) continue;
    further.push_back(quoted);
    question.is_timestamp.push_back(false);
    // Each reading writes its tags again, so one that waits for its round would make all rows of its series differ.
    const bool is_tag = !options.site.empty() && role != ColumnRole::regular;
    if (!has_one_timestamp(*column.type) || is_tag || options.ignores_timestamps) continue;
    further.push_back("writetime(" + quoted + ")");
    question.is_timestamp.push_back(true);
  }
  for (const std::string& one : further) question.columns += ", " + one;
  return question;
}

using Row = std::vector<std::optional<Bytes>>;

std::string shown_cell(const CqlColumn& column, const std::optional<Bytes>& value) {
  constexpr size_t kShownBytesMax = 80;
  if (!value) return "null";
  std::string text = validate(*column.type, *value) ? to_literal(*column.type, *value) : "0x" + to_hex(*value);
  if (text.size() <= kShownBytesMax) return text;
  size_t end = kShownBytesMax;
  while (end > 0 && (static_cast<uint8_t>(text[end]) & 0xC0U) == 0x80U) --end;  // within a character of UTF-8
  return text.substr(0, end) + "... (" + std::to_string(value->size()) + " bytes)";
}

// The table in one of the clusters.
class Side {
 public:
  static Result<Side> open(const ComparedTable& table, const Question& question, const ComparisonOptions& options) {
    TRY(CqlClient client, CqlClient::connect(table.target, options.silent_seconds_max));
    if (const std::string gap = read_gap_of(client, TableName::parse(table.name)->keyspace); !gap.empty())
      std::fprintf(stderr, "warning: at %s, the comparison may miss %s\n", table.target.host.c_str(), gap.c_str());
    Side side(std::move(client), question);
    const std::string from = " FROM " + TableName::parse(table.name)->cql(),
                      select = "SELECT " + question.columns + from;
    TRY(side.all_, side.client_.prepare(
                       options.site.empty() ? select : select + " WHERE " + question.where_partition + question.order));
    if (!options.site.empty()) {
      TRY(side.partitions_, side.client_.prepare("SELECT DISTINCT " + question.partition_columns +
                                                 (question.site.empty() ? "" : ", site") + from));
    }
    TRY(side.one_, side.client_.prepare(select + " WHERE " + question.where + " LIMIT 1"));
    side.asked_.page_size = kPageRows;
    side.asked_.consistency = kLocalQuorum;
    return side;
  }

  const std::vector<CqlColumn>& columns() const { return all_.columns; }
  bool at_end() const { return at_end_; }
  const Row& row() const { return page_.rows[at_]; }
  const Bytes& place() const { return place_; }  // as the order of places is that of rows

  Status begin(const Row& partition) {  // none: the whole table
    partition_ = partition;
    page_ = {};
    at_ = 0;
    began_ = at_end_ = false;
    return go_on();
  }
  Status next() {
    ++at_;
    return go_on();
  }

  Status for_each_partition(const std::function<Status(const Row&)>& visit) {
    CqlOptions asked = asked_;
    for (asked.paging_state.reset();;) {
      TRY(CqlRows keys, rows_of(client_.execute(partitions_.id, {}, asked)));
      for (Row& key : keys.rows) {
        if (!question_->site.empty() && (key.empty() || key.back() != question_->site)) continue;
        key.resize(question_->key.partition_key.size());
        TRY_STATUS(visit(key));
      }
      if (!keys.paging_state) return {};
      asked.paging_state = std::move(keys.paging_state);
    }
  }

  // The row of that key, or nothing.
  Result<Row> find(const Row& key) {
    CqlOptions asked;
    asked.consistency = kLocalQuorum;
    TRY(CqlRows found, rows_of(client_.execute(one_.id, key, asked)));
    return found.rows.empty() ? Row{} : std::move(found.rows.front());
  }

 private:
  Side(CqlClient client, const Question& question) : client_(std::move(client)), question_(&question) {}

  Status go_on() {
    while (at_ == page_.rows.size()) {
      if (began_ && !page_.paging_state) {
        at_end_ = true;
        return {};
      }
      began_ = true;
      asked_.paging_state = std::move(page_.paging_state);
      TRY(page_, rows_of(client_.execute(all_.id, partition_, asked_)));
      at_ = 0;
    }
    return find_place();
  }

  // Of a partition that has nothing but static columns, the one row has no clustering.
  Status find_place() {
    const Table& key = question_->key;
    const size_t of_partition = key.partition_key.size();
    std::vector<BytesView> partition, clustering;
    for (size_t i = 0; i < question_->key_columns(); ++i)
      if (const auto& value = row()[i]) (i < of_partition ? partition : clustering).push_back(*value);
    if (partition.size() != of_partition)
      return fail(Errc::protocol, "the node returned a row without its partition key");
    TRY(const Bytes partition_key, make_partition_key(key, partition));
    place_.clear();
    append_partition_prefix(token_of(partition_key), partition_key, place_);
    append_position(key, clustering, place_);
    return {};
  }

  CqlClient client_;
  const Question* question_;
  CqlPrepared all_, one_, partitions_;
  Row partition_;
  CqlOptions asked_;
  CqlRows page_;
  size_t at_ = 0;
  bool began_ = false, at_end_ = false;
  Bytes place_;
};

class Comparer {
 public:
  Comparer(const Question& question, Side& here, Side& there) : question_(question), here_(here), there_(there) {}

  // `only_if_missing`: a partition that has rows here was compared already.
  Status merge(const Row& partition, bool only_if_missing, Progress& progress) {
    TRY_STATUS(here_.begin(partition));
    if (only_if_missing && !here_.at_end()) return {};
    TRY_STATUS(there_.begin(partition));
    while (!here_.at_end() || !there_.at_end()) {
      const bool is_here = there_.at_end() || (!here_.at_end() && here_.place() <= there_.place());
      const bool is_there = here_.at_end() || (!there_.at_end() && there_.place() <= here_.place());
      if (is_here && is_there && here_.row() == there_.row())
        ++found_.rows;
      else
        note(is_here ? here_.row() : Row{}, is_there ? there_.row() : Row{});
      if (is_here) TRY_STATUS(here_.next());
      if (is_there) TRY_STATUS(there_.next());
      if (found_.rows % kPageRows == 0) progress.update(0, 0, found_.rows);
    }
    return {};
  }

  // A site in the key changes the tokens, so the two tables have their partitions in different orders.
  Result<Comparison> run(bool has_site, Progress& progress) {
    if (has_site) {
      TRY_STATUS(here_.for_each_partition([&](const Row& key) { return merge(key, false, progress); }));
      TRY_STATUS(there_.for_each_partition([&](const Row& key) { return merge(key, true, progress); }));
    } else {
      TRY_STATUS(merge({}, false, progress));
    }
    for (int look = 0; look < kLooks && !differing_.empty(); ++look) {
      if (look > 0) ::sleep(1);
      TRY_STATUS(look_again());
    }
    for (const Row& key : differing_) {
      TRY(const Row here, here_.find(key));
      TRY(const Row there, there_.find(key));
      count(here, there);
    }
    // Rows with other values come first, so that those with other timestamps cannot crowd them out.
    for (const auto* kind : {&of_values_, &of_timestamps_})
      for (const auto& [key, difference] : *kind) {
        if (found_.examples.size() == kExamplesMax) break;
        found_.examples.push_back(key);
        found_.differences.push_back(difference);
      }
    return found_;
  }

 private:
  // Keys that can be asked for again; the others count as they are.
  void note(const Row& here, const Row& there) {
    Row key = key_of(here, there);
    const bool is_whole = std::ranges::all_of(key, [](const auto& value) { return value.has_value(); });
    if (is_whole && differing_.size() < kLookedAtAgainMax)
      differing_.push_back(std::move(key));
    else
      count(here, there);
  }
  Row key_of(const Row& here, const Row& there) const {
    const Row& row = here.empty() ? there : here;
    return {row.begin(), row.begin() + static_cast<ptrdiff_t>(question_.key_columns())};
  }

  // An empty row is a missing one.
  void count(const Row& here, const Row& there) {
    if (here == there) {
      found_.rows += here.empty() ? 0U : 1U;
      return;
    }
    ++(there.empty() ? found_.only_here : here.empty() ? found_.only_there : found_.different);
    std::string difference = there.empty()  ? "only here"
                             : here.empty() ? "only there"
                                            : differences(here, there, false);
    const bool is_of_timestamps = difference.empty();
    if (is_of_timestamps) {
      ++found_.only_timestamps;
      difference = differences(here, there, true);
    }
    auto& examples = is_of_timestamps ? of_timestamps_ : of_values_;
    if (examples.size() < kExamplesMax) examples.emplace_back(text_of(key_of(here, there)), std::move(difference));
  }

  std::string differences(const Row& here, const Row& there, bool of_timestamps) const {
    std::string text;
    for (size_t i = 0; i < std::min({here.size(), there.size(), here_.columns().size(), there_.columns().size()});
         ++i) {
      const bool is_timestamp = i >= question_.key_columns() && question_.is_timestamp[i - question_.key_columns()];
      if (here[i] == there[i] || is_timestamp != of_timestamps) continue;
      text += (text.empty() ? "" : "; ") + here_.columns()[i].name + " is " + shown_cell(here_.columns()[i], here[i]) +
              " here and " + shown_cell(there_.columns()[i], there[i]) + " there";
    }
    return text;
  }

  Status look_again() {
    std::vector<Row> still;
    for (Row& key : differing_) {
      TRY(const Row here, here_.find(key));
      TRY(const Row there, there_.find(key));
      if (here != there)
        still.push_back(std::move(key));
      else if (!here.empty())
        ++found_.rows;
    }
    differing_ = std::move(still);
    return {};
  }

  std::string text_of(const Row& key) const {
    std::string text;
    for (size_t i = 0; i < key.size() && key[i]; ++i)
      text += (i == 0 ? "" : " AND ") + quote_if_needed(question_.key_column(i).name) + " = " +
              to_literal(*question_.key_column(i).type, *key[i]);
    return text;
  }

  const Question& question_;
  Side &here_, &there_;
  std::vector<Row> differing_;                                                  // by their keys
  std::vector<std::pair<std::string, std::string>> of_values_, of_timestamps_;  // examples: a key, and what differs
  Comparison found_;
};

}  // namespace

Result<Comparison> compare_tables(const ComparisonOptions& options) {
  Progress progress("compare", options.quiet);
  TRY(const Described described, describe_table(options.here, options));
  TRY(const Question question, question_about(described, options, ""));
  TRY(const Question question_there, question_about(described, options, options.site));
  TRY(Side here, Side::open(options.here, question, options));
  auto opened = Side::open(options.there, question_there, options);
  if (!opened && options.site.empty() &&
      (opened.error().detail.contains("site") || opened.error().detail.contains("FILTERING")))
    opened.error().detail += ". If an uplink with --site fills the table, add --site NAME";
  const char* const hint =
      options.site.empty() ? "" : ". At a hub, a different primary key gets a table with a suffix: name it with --as";
  if (!opened) opened.error().detail += hint;
  if (!opened) return fail(of_other_cluster(opened.error()));
  Side& there = *opened;
  for (size_t i = 0; i < here.columns().size() && i < there.columns().size(); ++i)
    if (auto same = check_type_there(here.columns()[i].name, *here.columns()[i].type, *there.columns()[i].type); !same)
      return fail(Errc::invalid, same.error().detail + hint);
  Result<Comparison> found = Comparer(question, here, there).run(!options.site.empty(), progress);
  progress.clear();
  if (found) found->seconds = progress.seconds();
  return found;
}

}  // namespace ringlet::cli
