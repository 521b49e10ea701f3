// The pure parts of an uplink's options for fleets: their records, the month, and the history of what was sent.
#include <doctest/doctest.h>

#include "core/features/uplink/backlog/backfill.h"
#include "core/features/uplink/backlog/budget.h"
#include "core/features/uplink/messages.h"

namespace ringlet {

TEST_SUITE("uplink options for fleets") {
  TEST_CASE("an entry has version 3 only with one of the options") {
    UplinkSettings one{.name = "c", .to = {{"h", 1}}, .tables = {{"k", "t", {"k", "t", {}}}}, .id = 1};
    const std::string plain = to_hex(encode_uplink_entry(one));
    one.every_seconds = 5;
    one.bytes_per_month = 6;
    one.site = "n";
    CHECK_EQ(to_hex(encode_uplink_entry(one)), "03" + plain.substr(2) + "000506016e");
    CHECK(decode_uplink_entry(encode_uplink_entry(one)).value() == one);
    one.every_seconds = UINT64_MAX;
    CHECK_FALSE(decode_uplink_entry(encode_uplink_entry(one)).has_value());
  }

  TEST_CASE("progress has version 6 only with a meter or a history") {
    UplinkProgress progress;
    auto& sent = progress.ranges["t"].sent;
    const std::string plain = to_hex(encode_progress(progress, kBackfillFormat));
    sent = {
        {.rows = {3, Timestamp{1}, Timestamp{2}}, .expires = Seconds{4}, .deleted = Seconds{5}, .is_doubted = true}};
    progress.meter = {1, 2, 3, 4, 5};
    progress.resend_id = 6;
    const Bytes stored = encode_progress(progress, kBackfillFormat);
    CHECK_EQ(to_hex(stored), "06" + plain.substr(2) + "01" + std::string(32, '0') + "030204080a000008010203040506");
    CHECK(decode_progress(stored).value() == progress);
    for (size_t n = 0; n < stored.size(); ++n) CHECK_FALSE(decode_progress(BytesView(stored).substr(0, n)).has_value());
  }

  TEST_CASE("a URL, gathering and unsent deletions have frozen bytes") {
    UplinkSettings one{.name = "c", .to = {{"h", 1}}, .tables = {{"k", "t", {"k", "t", {}}}}, .id = 1};
    const std::string plain = to_hex(encode_uplink_entry(one));
    one.format = UplinkFormat::json;
    one.url = "u";
    one.authorization = "a";
    one.gather_seconds = 5;
    CHECK_EQ(to_hex(encode_uplink_entry(one)), "04" + plain.substr(2) + "00000000020175016105");
    CHECK(decode_uplink_entry(encode_uplink_entry(one)).value() == one);

    const UplinkProgress progress{.serials = {{1, 2}}, .unsent_deletions = 9};
    const Bytes stored = encode_progress(progress, kUrlUplinksFormat);
    CHECK_EQ(to_hex(stored), "07" + to_hex(encode_progress({}, kUrlUplinksFormat)).substr(2) + "000000000000090102");
    CHECK(decode_progress(stored).value() == progress);

    const UplinkAnswer answer{.report = {.unsent_deletions = 9}};
    CHECK(to_hex(encode_uplink_answer(answer)).ends_with("2100000900"));
    CHECK(decode_uplink_answer(encode_uplink_answer(answer)).value() == answer);
  }

  TEST_CASE("a stall is stored from format version 5 on, and outlasts another number of shards") {
    const UplinkProgress progress{.serials = {{1, 2}}, .stalled_seconds = 70};
    const Bytes stored = encode_progress(progress, kStoredStallFormat);
    CHECK_EQ(to_hex(stored), "08" + to_hex(encode_progress({}, kUrlUplinksFormat)).substr(2) + "00000000000000460102");
    CHECK(decode_progress(stored).value() == progress);
    CHECK_EQ(encode_progress({.stalled_seconds = 70}, kUrlUplinksFormat), encode_progress({}, kUrlUplinksFormat));
    for (const UplinkProgress& heir : spread_progress({{}, progress}, 3)) CHECK_EQ(heir.stalled_seconds, 70);
  }

  TEST_CASE("a peer's report has the month's bytes") {
    const UplinkAnswer answer{.report = {.month_bytes = 9, .is_over_budget = true}};
    CHECK(to_hex(encode_uplink_answer(answer)).ends_with("0d00000900"));
    CHECK(decode_uplink_answer(encode_uplink_answer(answer)).value() == answer);
  }

  TEST_CASE("a month ends by a trusted clock or after 31 days of running, and a jumping clock grants bytes once") {
    constexpr int64_t kDay = 86400;
    const Seconds january{20'468 * kDay}, february{january.raw + (31 * kDay)}, future{january.raw * 2};
    const UplinkMeter unknown{.bytes = 100}, used = meter_after(unknown, 1, january);
    CHECK_EQ(meter_after(unknown, 30 * kDay, std::nullopt).bytes, 100);
    CHECK_EQ(meter_after(unknown, 31 * kDay, std::nullopt).bytes, 0);
    CHECK_EQ(used.bytes, 100);
    CHECK_EQ(meter_after(used, 1, february).bytes, 0);
    CHECK_EQ(meter_after(meter_after(used, 1, Seconds{0}), 1, january).bytes, 100);
    UplinkMeter ahead = meter_after(used, 1, future);
    ahead.bytes = 70;
    const UplinkMeter back = meter_after(ahead, 1, january);
    CHECK_EQ(back.bytes, 100);
    CHECK_EQ(meter_after(back, 1, future).bytes, 70);
    CHECK_EQ(meter_after(back, 1, february).bytes, 0);
  }

  TEST_CASE("after a year, a restore makes a site send all rows since the backup, and at most three times as many") {
    constexpr int64_t kHours = int64_t{365} * 24;
    BackfillLedger year;
    for (int64_t hour = 0; hour < kHours; ++hour) {
      year.note_sent({.rows = {1, Timestamp{hour}, Timestamp{hour}}}, 24);
      year.age_sent(3600);
    }
    for (const int64_t hours : {1, 5, 24, 168, 720}) {
      BackfillLedger ledger = year;
      CHECK_EQ(ledger.owe_again(static_cast<uint64_t>(hours) * 3600).rows, 0);
      CHECK_LE(ledger.waiting().first.raw, kHours - hours);
      CHECK_LE(ledger.waiting().rows, 3 * hours);
    }
  }

  TEST_CASE("no two columns get the same name beside a site") {
    CHECK_EQ(name_beside_site("site"), "site::tag");
    CHECK_EQ(name_beside_site("site::tag"), "site::tag::tag");
    CHECK_EQ(name_beside_site("time::tag"), "time::tag");
  }
}

}  // namespace ringlet
