// A row that one INSERT has written becomes that INSERT again; what was written otherwise, one UPDATE or DELETE for each time.
#include "core/formats/cassandra/statements.h"

#include <algorithm>
#include <bit>
#include <utility>

#include "core/base/limits.h"
#include "core/cql/expr/multi_cell.h"
#include "core/data/identifier.h"
#include "core/data/keys.h"
#include "core/data/value.h"
#include "core/formats/cassandra/bound.h"
#include "core/formats/cassandra/items.h"

namespace ringlet::cassandra {
namespace {

constexpr size_t kListElementsAtOnce = 32;

template <class T>
Bytes big_bytes(T value) {
  Bytes bytes;
  ByteWriter(bytes).big(value);
  return bytes;
}

Bytes ttl_bytes(Seconds expires, Seconds now) {
  const int64_t left = expires == kNoExpiry ? 0 : std::clamp<int64_t>(expires.raw - now.raw, 1, kTtlSecondsMax);
  return big_bytes(static_cast<int32_t>(left));
}

void append(std::string& list, const std::string& text, const char* separator = ", ") {
  list += (list.empty() ? "" : separator) + text;
}

std::vector<const Column*> by_id(const std::vector<Column>& columns) {
  std::vector<const Column*> ordered;
  for (const Column& column : columns) ordered.push_back(&column);
  std::ranges::sort(ordered, {}, &Column::id);
  return ordered;
}

Bytes joined(const Type& type, const std::vector<Bytes>& parts) {
  return join_elements(type, {parts.begin(), parts.end()});
}

// Of a set, a map or a user type, all of whose cells are here.
Bytes whole_value(const Type& type, const std::vector<CellView>& cells) {
  std::vector<Bytes> keys(cells.size());
  std::vector<std::optional<BytesView>> parts(type.kind == TypeKind::user ? type.parameters.size() : 0);
  for (size_t i = 0; i < cells.size(); ++i) {
    if (type.kind == TypeKind::user) {
      if (const size_t field = cql::path_field(cells[i]); field < parts.size()) parts[field] = cells[i].value;
      continue;
    }
    keys[i] = cql::path_key(type, cells[i]);
    parts.emplace_back(keys[i]);
    if (type.kind == TypeKind::map) parts.emplace_back(cells[i].value);
  }
  return join_elements(type, parts);
}

}  // namespace

void Statement::renew(Seconds now) {
  if (expires != kNoExpiry) values[ttl] = ttl_bytes(expires, now);
}

Statements::Statements(TableRef table)
    : table_(std::move(table)),
      name_(quote_if_needed(table_->keyspace) + "." + quote_if_needed(table_->name)),
      statics_(by_id(table_->statics)),
      regulars_(by_id(table_->regulars)) {
  for (const Column& column : table_->partition_key) {
    append(partition_names_, quote_if_needed(column.name));
    append(where_partition_, quote_if_needed(column.name) + " = ?", " AND ");
  }
  where_row_ = where_partition_;
  for (const Column& column : table_->clustering) {
    append(where_row_, quote_if_needed(column.name) + " = ?", " AND ");
  }
}

Status Statements::add(const Fragment& fragment, Seconds now, std::vector<Statement>& out) {
  switch (fragment.kind) {
    case Fragment::Kind::partition:
      begin_partition(fragment, out);
      return {};
    case Fragment::Kind::marker:
      pass_marker(fragment, out);
      return {};
    default:
      return add_row(fragment, now, out);
  }
}

void Statements::delete_where(const std::string& what, const std::string& where, Timestamp at, const Values& keys,
                              std::vector<Statement>& out) const {
  Statement statement{"DELETE " + what + "FROM " + name_ + " USING TIMESTAMP ? WHERE " + where, {big_bytes(at.raw)}};
  statement.values.insert(statement.values.end(), keys.begin(), keys.end());
  out.push_back(std::move(statement));
}

void Statements::begin_partition(const Fragment& fragment, std::vector<Statement>& out) {
  partition_.clear();
  const auto prefix = read_partition_prefix(fragment.prefix);
  for (const BytesView value : split_partition_key(*table_, prefix->partition_key)) partition_.emplace_back(value);
  if (!fragment.deletion.none()) delete_where("", where_partition_, fragment.deletion.at, partition_, out);
}

// --- ranges --------------------------------------------------------------------------------------------------------------

void Statements::pass_marker(const Fragment& fragment, std::vector<Statement>& out) {
  if (!fragment.before.none()) delete_range(open_from_, fragment.position, fragment.before.at, out);
  open_from_ = fragment.position;
}

// WHERE takes one column's interval behind others' single values. So a range from (1, 5) to 3 is three: the first column 1 and the
// second from 5 on, the first between 1 and 3, and so forth.
void Statements::delete_range(BytesView from, BytesView to, Timestamp at, std::vector<Statement>& out) {
  const Bound start = bound_at(*table_, from).value_or(Bound{}), end = bound_at(*table_, to).value_or(Bound{});
  if (start.values.empty() && end.values.empty()) return delete_all_rows(at, out);
  const size_t starts = start.values.size(), ends = end.values.size();
  const auto differ = std::ranges::mismatch(start.values, end.values);
  const auto common = static_cast<size_t>(differ.in1 - start.values.begin());

  // Columns before `column` as in `values`, and that one behind `start` or before `end`, or both.
  const auto add = [&](const std::vector<Bytes>& values, size_t column, bool has_start, bool has_end) {
    std::string where = where_partition_;
    Values keys = partition_;
    for (size_t i = 0; i < column; ++i) {
      where += " AND " + quote_if_needed(table_->clustering[i].name) + " = ?";
      keys.emplace_back(values[i]);
    }
    const auto limit = [&](const Bound& bound, bool is_start) {
      const Column& limited = table_->clustering[column];
      const bool inclusive = column + 1 == bound.values.size() && bound.after != is_start;
      where += " AND " + quote_if_needed(limited.name) + (is_start != limited.descending ? " >" : " <") +
               (inclusive ? "= ?" : " ?");
      keys.emplace_back(bound.values[column]);
    };
    if (has_start) limit(start, true);
    if (has_end) limit(end, false);
    delete_where("", where, at, keys, out);
  };
  for (size_t i = starts; i-- > common + (common < ends ? 1 : 0);) add(start.values, i, true, false);
  if (common < starts && common < ends) add(start.values, common, true, true);
  if (common == starts && common == ends) add(start.values, common, false, false);
  for (size_t i = common + (common < starts ? 1 : 0); i < ends; ++i) add(end.values, i, false, true);
}

// A DELETE of the partition would take its static row, too. So: the rows below some value, and the others.
void Statements::delete_all_rows(Timestamp at, std::vector<Statement>& out) {
  const Column& first = table_->clustering.front();
  Values keys = partition_;
  keys.emplace_back(Bytes());
  for (const size_t zeros : {4, 8, 16, 1, 2})
    if (keys.back()->empty() && validate(*first.type, Bytes(zeros, '\0'))) keys.back()->assign(zeros, '\0');
  for (const char* side : {" < ?", " >= ?"})
    delete_where("", where_partition_ + " AND " + quote_if_needed(first.name) + side, at, keys, out);
}

// --- rows ----------------------------------------------------------------------------------------------------------------

// Of a time to live. By a clock that was not trusted then, its end tells nothing: all of it is left.
Seconds Statements::end_of(uint32_t ttl, Seconds expires, uint32_t boot, Seconds now) const {
  if (boot != 0) return Seconds{now.raw + ttl};
  return keep_expired_ ? std::max(expires, Seconds{now.raw + 1}) : expires;
}

std::string Statements::clustering_names(const char* before, const char* after) const {
  std::string names;
  for (size_t i = 0; partition_.size() + i < keys_.size(); ++i)
    names.append(before).append(quote_if_needed(table_->clustering[i].name)).append(after);
  return names;
}

Status Statements::add_row(const Fragment& fragment, Seconds now, std::vector<Statement>& out) {
  const bool is_static = fragment.kind == Fragment::Kind::static_row;
  RowReader row(fragment.row);
  keys_ = partition_;
  where_ = is_static ? where_partition_ : where_row_;
  if (!is_static) {
    TRY(std::vector<Bytes> clustering, split_position(*table_, fragment.position, row.clustering_as_written()));
    for (Bytes& value : clustering) keys_.emplace_back(std::move(value));
  }
  const bool is_short = !is_static && keys_.size() < partition_.size() + table_->clustering.size();
  if (is_short) where_ = where_partition_ + clustering_names(" AND ", " = ?");
  // A DELETE by a short key would also delete the rows whose keys begin with it. Such a row is its one value, if it has any.
  if (!row.deletion().none() && !is_short) delete_where("", where_, row.deletion().at, keys_, out);
  if (!row.deletion().none() && is_short && !regulars_.empty())
    alone_.push_back(
        {row.deletion().at, kNoExpiry, {{quote_if_needed(regulars_.front()->name) + " = ?", {std::nullopt}}}});
  insert_.reset();
  const Liveness& live = row.liveness();
  if (const Seconds end = end_of(live.ttl, live.expires, live.boot, now); !live.none() && end > now)
    insert_ = Group{live.at, end, {}};

  std::vector<CellView> cells;
  CellView next;
  bool more = row.next(next);
  for (const Column* column : is_static ? statics_ : regulars_) {
    cells.clear();
    for (; more && next.column <= column->id; more = row.next(next)) {
      if (next.column != column->id) continue;  // of a column that this table has not
      if (next.kind == CellKind::expiring) next.local = end_of(next.ttl, next.local, std::exchange(next.boot, 0), now);
      cells.push_back(next);
    }
    const Deletion emptied = row.complex_deletion(column->id);
    if (!cells.empty() || !emptied.none()) add_column(*column, cells, emptied, now);
  }
  finish_row(now, out);
  return {};
}

void Statements::add_column(const Column& column, const std::vector<CellView>& cells, const Deletion& deletion,
                            Seconds now) {
  const std::string name = quote_if_needed(column.name);
  if (!column.type->is_multi_cell()) {
    const CellView& cell = cells.front();
    const bool live = cell.live_at(now);
    return assign_whole(cell, live, name, live ? std::optional(Bytes(cell.value)) : std::nullopt);
  }
  // Written whole, which clears what was there a microsecond before.
  const auto written_whole = [&](const CellView& cell) {
    return cell.live_at(now) && cell.at > deletion.at && cell.at.raw - 1 == deletion.at.raw &&
           cell.local == cells.front().local;
  };
  if (!deletion.none() && !cells.empty() && column.type->kind != TypeKind::list &&
      std::ranges::all_of(cells, written_whole))
    return assign_whole(cells.front(), true, name, whole_value(*column.type, cells));
  if (!deletion.none()) {
    const auto same = std::ranges::find(emptied_, deletion.at, &std::pair<Timestamp, std::string>::first);
    if (same == emptied_.end() || separate_)
      emptied_.emplace_back(deletion.at, name);
    else
      append(same->second, name);
  }
  if (column.type->kind != TypeKind::user) return add_elements(column, cells, now);
  for (const CellView& cell : cells) {
    const size_t field = cql::path_field(cell);
    if (field >= column.type->field_names.size()) continue;
    const bool live = cell.live_at(now);
    assign(cell.at, cell.local, live,
           {name + "." + quote_if_needed(column.type->field_names[field]) + " = ?",
            {live ? std::optional(Bytes(cell.value)) : std::nullopt}});
  }
}

// Elements of one time go together.
void Statements::add_elements(const Column& column, const std::vector<CellView>& cells, Seconds now) {
  const Type& type = *column.type;
  std::vector<Elements> all;
  for (const CellView& cell : cells) {
    const bool live = cell.live_at(now);
    const Seconds expires = live ? cell.local : kNoExpiry;
    auto same = std::ranges::find_if(
        all, [&](const Elements& e) { return e.at == cell.at && e.expires == expires && e.live == live; });
    if (same == all.end()) same = all.insert(all.end(), Elements{cell.at, expires, live, {}});
    same->parts.push_back(path_bytes(type, cell));
    if (live && type.kind != TypeKind::set) same->parts.emplace_back(cell.value);
  }
  const std::string name = quote_if_needed(column.name);
  for (const Elements& elements : all) {
    if (type.kind == TypeKind::list)
      add_list(column, elements);
    else if (elements.live)
      assign(elements.at, elements.expires, true, {name + " = " + name + " + ?", {joined(type, elements.parts)}});
    else
      assign(elements.at, elements.expires, false,
             {name + " = " + name + " - ?", {joined(*set_type(type.parameters[0], true), elements.parts)}});
  }
}

// As many as a power of two at a time, for the sake of few texts.
void Statements::add_list(const Column& column, const Elements& elements) {
  const size_t step = elements.live ? 2 : 1;
  const std::string one = quote_if_needed(column.name) + "[scylla_timeuuid_list_index(?)] = ?";
  for (size_t at = 0; at < elements.parts.size();) {
    const size_t count = std::min(kListElementsAtOnce, std::bit_floor((elements.parts.size() - at) / step));
    Assignment assignment;
    for (size_t i = 0; i < count; ++i, at += step) {
      append(assignment.text, one);
      assignment.values.emplace_back(elements.parts[at]);
      assignment.values.push_back(elements.live ? std::optional(elements.parts[at + 1]) : std::nullopt);
    }
    alone_.push_back({elements.at, elements.expires, {std::move(assignment)}});
  }
}

// Deletions live for ever, in whatever statement they stand.
void Statements::assign(Timestamp at, Seconds expires, bool live, Assignment assignment) {
  const auto fits = [&](const Group& group) { return group.at == at && (!live || group.expires == expires); };
  if (insert_ && !separate_ && !assignment.column.empty() && fits(*insert_)) {
    insert_->assignments.push_back(std::move(assignment));
    return;
  }
  const auto group = std::ranges::find_if(groups_, fits);
  if (group != groups_.end() && !separate_)
    group->assignments.push_back(std::move(assignment));
  else
    groups_.push_back({at, live ? expires : kNoExpiry, {std::move(assignment)}});
}

void Statements::assign_whole(const CellView& as, bool live, const std::string& column, std::optional<Bytes> value) {
  assign(as.at, as.local, live, {column + " = ?", {std::move(value)}, column});
}

void Statements::finish_row(Seconds now, std::vector<Statement>& out) {
  for (const auto& [at, names] : emptied_) delete_where(names + " ", where_, at, keys_, out);
  emptied_.clear();
  if (insert_) {
    Statement statement{{}, keys_};
    std::string names = partition_names_ + clustering_names(", ", "");
    for (Assignment& each : insert_->assignments) {
      append(names, each.column);
      statement.values.push_back(std::move(each.values[0]));
    }
    std::string markers;
    for (size_t i = 0; i < statement.values.size(); ++i) append(markers, "?");
    statement.text = "INSERT INTO " + name_ + " (" + names + ") VALUES (" + markers + ") USING TIMESTAMP ? AND TTL ?";
    statement.values.emplace_back(big_bytes(insert_->at.raw));
    statement.ttl = statement.values.size();
    statement.expires = insert_->expires;
    statement.values.emplace_back(ttl_bytes(insert_->expires, now));
    out.push_back(std::move(statement));
  }
  for (std::vector<Group>* groups : {&groups_, &alone_}) {
    for (Group& group : *groups) {
      Statement statement{{}, {big_bytes(group.at.raw), ttl_bytes(group.expires, now)}, 1, group.expires};
      std::string assignments;
      for (Assignment& each : group.assignments) {
        append(assignments, each.text);
        std::ranges::move(each.values, std::back_inserter(statement.values));
      }
      statement.text = "UPDATE " + name_ + " USING TIMESTAMP ? AND TTL ? SET " + assignments + " WHERE " + where_;
      statement.values.insert(statement.values.end(), keys_.begin(), keys_.end());
      out.push_back(std::move(statement));
    }
    groups->clear();
  }
}

}  // namespace ringlet::cassandra
