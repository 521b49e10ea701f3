#include "core/features/ingest/rejection_log.h"

#include <doctest/doctest.h>

namespace ringlet::ingest {

TEST_SUITE("rejection log") {
  TEST_CASE("the stored list has its golden bytes, and a cut one is an error") {
    RejectionLog log;
    log.add({Protocol::mqtt, Timestamp{1}, "t", "c", "r", "a", "x", "p", "w", 3, 0, 4});
    const Bytes bytes = log.encode();
    CHECK_EQ(to_hex(bytes), "0101020174016301720161017801700177030004");
    CHECK_EQ(RejectionLog::decode(bytes).value().encode(), bytes);
    CHECK_FALSE(RejectionLog::decode(bytes.substr(0, bytes.size() - 1)));
  }
  TEST_CASE("a flood of long bad lines keeps the list small, and displaces no MQTT message") {
    RejectionLog log;
    log.add({.protocol = Protocol::mqtt, .topic = "first"});
    const std::string text(5000, 'x');
    for (uint64_t line = 1; line <= 300; ++line) log.add({.payload = text, .reason = text, .line = line});
    CHECK_EQ(log.entries().size(), 101);
    CHECK_EQ(log.entries().front().topic, "first");
    CHECK_EQ(log.entries().back().line, 300);
    CHECK_LT(log.encode().size(), 80'000);
  }
}

}  // namespace ringlet::ingest
