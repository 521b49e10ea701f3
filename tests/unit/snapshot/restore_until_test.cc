// The time of `restore --until`, and the edges of its filter.
#include "core/snapshot/restore_until.h"

#include <doctest/doctest.h>

namespace ringlet {
namespace {

class OneRowStream final : public FragmentStream {
 public:
  explicit OneRowStream(Bytes row) : row_(std::move(row)) {}
  Result<Step> next(Fragment& out) override {
    out = {.kind = Fragment::Kind::row, .row = row_};
    return Step::fragment;
  }
  Task<Status> load(const RequestContext&) override { co_return Status{}; }
  void skip_partition() override {}

 private:
  const Bytes row_;
};

// A collection that was deleted at 99, and perhaps got an element at 100.
Bytes collection_row(bool is_assigned) {
  Bytes row;
  RowBuilder builder(row);
  builder.complex_deletion(ColumnId{2}, {Timestamp{99}, Seconds{1}});
  if (is_assigned) builder.cell({.column = ColumnId{2}, .at = Timestamp{100}, .has_path = true, .path = "a"});
  builder.finish();
  return row;
}

Bytes row_kept_until(const Bytes& row, int64_t until) {
  const auto stream = stream_until(std::make_unique<OneRowStream>(row), Timestamp{until});
  Fragment fragment;
  return stream->next(fragment) == Step::fragment ? Bytes(fragment.row) : Bytes();
}

}  // namespace

TEST_SUITE("restore_until") {
  TEST_CASE("the time is a CQL timestamp with up to six decimals, or a write timestamp") {
    CHECK_EQ(parse_until("1970-01-01 00:01").value().raw, 60'000'000);
    CHECK_EQ(parse_until("1970-01-01T01:00:01.2345+01:00").value().raw, 1'234'500);
    CHECK_EQ(parse_until("1767623400000001").value().raw, 1'767'623'400'000'001);
    for (const char* text : {"", "yesterday", "-1", "99999999999999999999", "1969-12-31", "2026-13-01", "12:30"})
      CHECK_FALSE_MESSAGE(parse_until(text), text);
  }

  TEST_CASE("the assignment of a collection is kept or ignored as a whole") {
    CHECK_EQ(row_kept_until(collection_row(true), 100), collection_row(true));
    CHECK_EQ(row_kept_until(collection_row(true), 99), "");
    CHECK_EQ(row_kept_until(collection_row(false), 99), collection_row(false));
    CHECK_EQ(row_kept_until(collection_row(false), 98), "");
  }
}

}  // namespace ringlet
