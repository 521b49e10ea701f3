// Which writes are owed from memory or from files, and how far the cursor advances.
#include "core/features/uplink/backlog/write_queue.h"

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
void write(WriteQueue& queue, uint64_t offset, size_t bytes = 10, size_t into = 0, uint64_t rows = 1) {
  const Timestamp time{static_cast<int64_t>(offset)};
  queue.written(
      {std::make_shared<Table>(), memtable(into), Bytes(bytes, 'x'), at(offset), Token{}, {rows, time, time}, {}});
}

void settle_first(WriteQueue& queue) { queue.settle_write(queue.buffer().begin()->first, 1); }

}  // namespace

TEST_SUITE("uplink queue") {
  TEST_CASE("what is acknowledged needs no file, and is not sent after a restart") {
    WriteQueue queue(kRoom, {});
    write(queue, 1), write(queue, 2);
    settle_first(queue), settle_first(queue);
    CHECK_EQ(queue.cursor(), at(2));
    CHECK_FALSE(queue.begin_flush(memtable(0)));
    WriteQueue later(kRoom, queue.cursor());
    write(later, 2), write(later, 3);  // replayed
    CHECK_EQ(later.buffer().size(), 1);
  }

  TEST_CASE("the cursor stays before a write that is passed by later ones, until it is in a file") {
    WriteQueue queue(kRoom, {});
    write(queue, 1), write(queue, 2), write(queue, 3);
    settle_first(queue);
    queue.settle_write(queue.buffer().rbegin()->first, 1);
    CHECK_EQ(queue.cursor(), at(1));
    CHECK(queue.begin_flush(memtable(0)));
    queue.flushed(memtable(0), file(1), {});
    CHECK_EQ(queue.cursor(), at(3));
    const UplinkFileProgress owed = queue.progress_of(queue.segments().begin()->first);
    CHECK_EQ(owed.rows.rows, 1);
    CHECK_EQ(owed.from, Timestamp{2});
  }

  TEST_CASE("the cursor stays before a reading block until all of its writes are acknowledged") {
    WriteQueue queue(kRoom, {});
    write(queue, 1), write(queue, 2), write(queue, 2);
    settle_first(queue), settle_first(queue);
    CHECK_EQ(queue.cursor(), at(1));
    settle_first(queue);
    write(queue, 3), write(queue, 3, kRoom);  // the second one spills
    settle_first(queue);
    CHECK_EQ(queue.cursor(), at(2));
  }

  TEST_CASE("a deferred write takes no memory, and stays owed through a flush and a restart") {
    WriteQueue queue(kRoom, {});
    write(queue, 1), write(queue, 2), write(queue, 3);
    settle_first(queue);
    queue.defer_write(queue.buffer().begin()->first, {1, Timestamp{2}, Timestamp{2}});
    settle_first(queue), settle_first(queue);
    CHECK_FALSE(queue.has_due_rows());
    CHECK_EQ(queue.cursor(), at(1));
    REQUIRE(queue.begin_flush(memtable(0)));
    queue.flushed(memtable(0), file(1), {});
    CHECK(queue.take_unneeded().empty());
    CHECK_EQ(queue.progress_of(queue.segments().begin()->first).from, Timestamp{2});
    CHECK_EQ(WriteQueue(queue).evict(queue.segments().begin()->first).rows, 1);
    CHECK(queue.resume_deferred());
    CHECK(queue.has_due_rows());
  }

  TEST_CASE("a file stays until memory has sent what is in it") {
    WriteQueue queue(kRoom, {});
    write(queue, 1), write(queue, 2);
    CHECK(queue.begin_flush(memtable(0)));
    write(queue, 3, 10, 1);
    queue.flushed(memtable(0), file(1), {});
    settle_first(queue);
    CHECK(queue.take_unneeded().empty());
    settle_first(queue);
    CHECK_EQ(queue.take_unneeded().size(), 1);
  }

  TEST_CASE("what memory has no room for is counted, and sent from the file from its first timestamp on") {
    WriteQueue queue(kRoom, {});
    write(queue, 1), write(queue, 2, kRoom, 0, 40), write(queue, 3), write(queue, 4, 10, 1);
    CHECK_EQ(queue.buffer().size(), 2);
    CHECK_EQ(queue.waiting().rows, 43);
    settle_first(queue), settle_first(queue);
    CHECK_EQ(queue.cursor(), at(1));
    CHECK(queue.begin_flush(memtable(0)));
    queue.flushed(memtable(0), file(1), {});
    CHECK_EQ(queue.cursor(), at(4));
    CHECK_EQ(queue.segments().begin()->second.file.owed.from, Timestamp{2});
    CHECK(queue.take_unneeded().empty());
    queue.settle_segment(queue.segments().begin()->first);
    CHECK_EQ(queue.take_unneeded().size(), 1);
    CHECK(queue.is_empty());
  }

  TEST_CASE("writes that a filter excludes are not owed, and a file that is given up loses only what is") {
    WriteQueue queue(kRoom, {});
    write(queue, 1, kRoom, 0, 0);
    CHECK(queue.is_empty());
    write(queue, 2), write(queue, 3, kRoom, 0, 5);
    queue.flushed(memtable(0), file(1), {});
    CHECK_EQ(queue.evict(queue.segments().begin()->first).rows, 6);
    CHECK(queue.is_empty());
  }
}

}  // namespace ringlet
