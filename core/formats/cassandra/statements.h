// Fragments as CQL: statements that bring about in another table what a partition's rows, ranges and deletions are in this one, each
// cell with its own timestamp, and with what is left of its time to live. Pure.
//
// Always holds
//   - in whatever order the statements arrive, and however often, the table ends the same: elements of lists, too, are written by their
//     own time uuids (l[scylla_timeuuid_list_index(t)] = v, which Ringlet and ScyllaDB know)
//   - what has expired is written as deleted, for it hides what is older; a row's own marker that has expired is left out. Whoever sends
//     a table's writes one after the other needs keep_expired(), or an earlier one may stay
//   - their texts are few, so that all may be prepared: values are bound. Where columns have values in too many combinations, let each
//     have a statement of its own with separate()
// Counters cannot be written so: CQL only counts them up.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "core/data/schema.h"
#include "core/storage/stream/fragment.h"

namespace ringlet::cassandra {

struct Statement {
  std::string text;
  std::vector<std::optional<Bytes>> values;
  size_t ttl = 0;               // which of them is a time to live
  Seconds expires = kNoExpiry;  // when that ends

  void renew(Seconds now);  // the time to live: the statement may have waited
};

class Statements {
 public:
  explicit Statements(TableRef table);
  void separate() { separate_ = true; }
  // What has expired is written to end within a second.
  void keep_expired() { keep_expired_ = true; }
  const TableRef& table() const { return table_; }

  // Fragments in the order of their stream, after merging. Appends what each means.
  Status add(const Fragment& fragment, Seconds now, std::vector<Statement>& out);

 private:
  using Values = std::vector<std::optional<Bytes>>;
  struct Assignment {
    std::string text;  // c = ?
    Values values;
    std::string column = {};  // where all of it is set: INSERT can do that, too
  };
  // One statement's worth: written at one time, to live as long.
  struct Group {
    Timestamp at;
    Seconds expires;
    std::vector<Assignment> assignments;
  };
  struct Elements {  // of a collection
    Timestamp at;
    Seconds expires;
    bool live;
    std::vector<Bytes> parts;  // paths; between them values, if it is a map or a list
  };

  void begin_partition(const Fragment& fragment, std::vector<Statement>& out);
  void pass_marker(const Fragment& fragment, std::vector<Statement>& out);
  void delete_range(BytesView from, BytesView to, Timestamp at, std::vector<Statement>& out);
  void delete_all_rows(Timestamp at, std::vector<Statement>& out);
  Status add_row(const Fragment& fragment, Seconds now, std::vector<Statement>& out);
  std::string clustering_names(const char* before, const char* after) const;  // of the values in keys_
  Seconds end_of(uint32_t ttl, Seconds expires, uint32_t boot, Seconds now) const;
  void add_column(const Column& column, const std::vector<CellView>& cells, const Deletion& deletion, Seconds now);
  void add_elements(const Column& column, const std::vector<CellView>& cells, Seconds now);
  void add_list(const Column& column, const Elements& elements);
  void assign(Timestamp at, Seconds expires, bool live, Assignment assignment);
  void assign_whole(const CellView& as, bool live, const std::string& column, std::optional<Bytes> value);
  void finish_row(Seconds now, std::vector<Statement>& out);
  void delete_where(const std::string& what, const std::string& where, Timestamp at, const Values& keys,
                    std::vector<Statement>& out) const;

  const TableRef table_;
  const std::string name_;                               // ks.t
  const std::vector<const Column*> statics_, regulars_;  // by id, as cells are
  std::string where_partition_, where_row_, partition_names_;
  bool separate_ = false, keep_expired_ = false;
  Values partition_;
  Bytes open_from_;  // of a range deletion
  // Of the row at hand:
  Values keys_;
  std::string where_;
  std::optional<Group> insert_;
  std::vector<Group> groups_, alone_;  // alone_: statements that share none
  std::vector<std::pair<Timestamp, std::string>> emptied_;
};

}  // namespace ringlet::cassandra
