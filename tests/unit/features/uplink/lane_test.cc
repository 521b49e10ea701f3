#include "core/features/uplink/lane.h"

#include <doctest/doctest.h>

#include <array>

namespace ringlet {
namespace {

constexpr size_t kRoom = 1000;

LogPosition at(uint64_t offset) { return {SegmentId{1}, offset}; }

const Memtable* memtable(size_t number) {
  static const std::array<char, 4> kPlaces{};
  return reinterpret_cast<const Memtable*>(&kPlaces.at(number));
}

WaitingFile file(uint64_t id, uint64_t rows = 100) { return {.id = FileId{id}, .bytes = 10, .owed = {.rows = {rows}}}; }

// Its timestamp is its offset.
void write(UplinkLane& lane, uint64_t offset, size_t bytes = 10, size_t into = 0, uint64_t rows = 1) {
  const Timestamp time{static_cast<int64_t>(offset)};
  lane.written(
      {std::make_shared<Table>(), memtable(into), Bytes(bytes, 'x'), at(offset), Token{}, {rows, time, time}, {}});
}

void settle_first(UplinkLane& lane) { lane.settle_near(lane.near().begin()->first, 1); }

}  // namespace

TEST_SUITE("uplink lane") {
  TEST_CASE("what is acknowledged needs no file, and is not sent after a restart") {
    UplinkLane lane(kRoom, {});
    write(lane, 1), write(lane, 2);
    settle_first(lane), settle_first(lane);
    CHECK_EQ(lane.cursor(), at(2));
    CHECK_FALSE(lane.begin_flush(memtable(0)));
    UplinkLane later(kRoom, lane.cursor());
    write(later, 2), write(later, 3);  // replayed
    CHECK_EQ(later.near().size(), 1);
  }

  TEST_CASE("the cursor stays before a write that is passed by later ones, until it is in a file") {
    UplinkLane lane(kRoom, {});
    write(lane, 1), write(lane, 2), write(lane, 3);
    settle_first(lane);
    lane.settle_near(lane.near().rbegin()->first, 1);
    CHECK_EQ(lane.cursor(), at(1));
    CHECK(lane.begin_flush(memtable(0)));
    lane.flushed(memtable(0), file(1), {});
    CHECK_EQ(lane.cursor(), at(3));
    const UplinkFileProgress owed = lane.progress_of(lane.parts().begin()->first);
    CHECK_EQ(owed.rows.rows, 1);
    CHECK_EQ(owed.from, Timestamp{2});
  }

  TEST_CASE("the cursor stays before a reading block until all of its writes are acknowledged") {
    UplinkLane lane(kRoom, {});
    write(lane, 1), write(lane, 2), write(lane, 2);
    settle_first(lane), settle_first(lane);
    CHECK_EQ(lane.cursor(), at(1));
    settle_first(lane);
    write(lane, 3), write(lane, 3, kRoom);  // the second one spills
    settle_first(lane);
    CHECK_EQ(lane.cursor(), at(2));
  }

  TEST_CASE("a file stays until memory has sent what is in it") {
    UplinkLane lane(kRoom, {});
    write(lane, 1), write(lane, 2);
    CHECK(lane.begin_flush(memtable(0)));
    write(lane, 3, 10, 1);
    lane.flushed(memtable(0), file(1), {});
    settle_first(lane);
    CHECK(lane.take_unneeded().empty());
    settle_first(lane);
    CHECK_EQ(lane.take_unneeded().size(), 1);
  }

  TEST_CASE("what memory has no room for is counted, and sent from the file from its first timestamp on") {
    UplinkLane lane(kRoom, {});
    write(lane, 1), write(lane, 2, kRoom, 0, 40), write(lane, 3), write(lane, 4, 10, 1);
    CHECK_EQ(lane.near().size(), 2);
    CHECK_EQ(lane.waiting().rows, 43);
    settle_first(lane), settle_first(lane);
    CHECK_EQ(lane.cursor(), at(1));
    CHECK(lane.begin_flush(memtable(0)));
    lane.flushed(memtable(0), file(1), {});
    CHECK_EQ(lane.cursor(), at(4));
    CHECK_EQ(lane.parts().begin()->second.file.owed.from, Timestamp{2});
    CHECK(lane.take_unneeded().empty());
    lane.settle_file(lane.parts().begin()->first);
    CHECK_EQ(lane.take_unneeded().size(), 1);
    CHECK(lane.is_empty());
  }

  TEST_CASE("writes that a filter excludes are not owed, and a file that is given up loses only what is") {
    UplinkLane lane(kRoom, {});
    write(lane, 1, kRoom, 0, 0);
    CHECK(lane.is_empty());
    write(lane, 2), write(lane, 3, kRoom, 0, 5);
    lane.flushed(memtable(0), file(1), {});
    CHECK_EQ(lane.give_up(lane.parts().begin()->first).rows, 6);
    CHECK(lane.is_empty());
  }
}

}  // namespace ringlet
