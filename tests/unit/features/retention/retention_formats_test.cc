// The option, the stored record and the envelope of peer messages.
#include <doctest/doctest.h>

#include "core/data/eviction_key.h"
#include "core/data/horizon_reset.h"
#include "core/data/retention_limits.h"
#include "core/features/health/disk_forecast.h"
#include "core/features/retention/retention_record.h"
#include "core/query/retention_rules.h"
#include "core/replication/rpc/messages.h"
#include "core/time/timestamp_policy.h"

namespace ringlet {

TEST_CASE("retention: limits are read in any common spelling and shown in the largest unit") {
  using Option = std::map<std::string, std::string>;
  const auto shown = [](const Option& option) {
    return retention_option(parse_retention(option).value_or(RetentionLimits{}));
  };
  for (const char* size : {"1G", "1g", "1GB", "1 GiB", "1024M", "1073741824", "1073741824B"})
    CHECK_EQ(shown({{"max_bytes", size}}), Option{{"max_bytes", "1G"}});
  CHECK_EQ(shown({{"max_age", "2w"}}), Option{{"max_age", "14d"}});
  CHECK_EQ(shown({{"max_age", "1mo"}}), Option{{"max_age", "31d"}});
  for (const char* age : {"24mo", "2y"}) CHECK_EQ(shown({{"max_age", age}}), Option{{"max_age", "730d"}});
  CHECK_EQ(shown({{"max_age", "90m"}}), Option{{"max_age", "90m"}});
  for (const char* size : {"", "0", "-1G", "1X", "G", "99999999999999999999", "18446744073709551615T", "1023K"})
    CHECK_FALSE(parse_retention({{"max_bytes", size}}));
  for (const char* age : {"", "0d", "-1d", "30", "6M", "101y", "1201mo", "18446744073709551615mo", "36501d", "1d2h"})
    CHECK_FALSE(parse_retention({{"max_age", age}}));
}

TEST_CASE("retention: the option has golden bytes, and needs format version 2") {
  const auto table = std::make_shared<Table>();
  set_retention_limits(table->options, {});
  CHECK(table->options.extensions.empty());
  set_retention_limits(table->options, {.max_bytes = 1u << 20, .max_age_seconds = 60});
  CHECK_EQ(to_hex(table->options.extensions.at("ringlet.retention")), "d000003c");
  const CatalogCommand command{SchemaVersion{1}, {PutTable{table}}};
  CHECK(check_retention(command, FormatVersion{2}));
  const Status early = check_retention(command, FormatVersion{1});
  REQUIRE_FALSE(early);
  CHECK_NE(early.error().detail.find("ringlet ring finalize"), std::string::npos);
}

TEST_CASE("retention: a keyspace's options have golden bytes, and need format version 3") {
  const CatalogCommand command{{}, {PutKeyspace{"k", {}, true, {1u << 20, 60, "d", "p"}}}};
  Bytes bytes;
  ByteWriter out(bytes);
  encode_command(command, out);
  CHECK_EQ(to_hex(bytes), "0300010f016b0001d000003c01640170");
  CHECK_FALSE(ringlet::apply(CatalogState{.format = FormatVersion{2}}, command));
  CatalogState state = ringlet::apply(CatalogState{.format = FormatVersion{3}}, decode_command(bytes).value()).value();
  bytes.clear();
  encode_keyspace(*state.schema->keyspace("k"), out);
  CHECK_EQ(to_hex(bytes), "02016b010000d000003c01640170");
  for (size_t size = 0; size <= bytes.size(); ++size) {
    ByteReader in(BytesView(bytes).substr(0, size));
    CHECK_EQ(decode_keyspace(in).has_value(), size == bytes.size());
  }
  const auto table = std::make_shared<Table>(Table{.keyspace = "k", .name = "t"});
  set_retention_limits(table->options, {.is_shared = true});
  const CatalogCommand join{state.schema->version, {PutTable{table}}};
  CHECK_EQ(to_hex(ringlet::apply(state, join)->schema->table("k", "t")->options.extensions.at("ringlet.retention")),
           "d000003c01");
  state.format = FormatVersion{2};
  CHECK_FALSE(ringlet::apply(state, join));
}

TEST_CASE("retention: the forecast counts a shared max_bytes once") {
  const std::vector<TableGrowth> tables(
      10, {.bytes_per_day = 1, .bytes_left = 99, .shared_in = "k", .bytes = 1, .shared_max_bytes = 100});
  CHECK_FALSE(days_until_full(tables, 91));
  CHECK_EQ(days_until_full(tables, 80).value_or(0), doctest::Approx(8));
}

TEST_CASE("retention: the stored record has golden bytes, and no part of it decodes") {
  const RetentionRecord record{
      {{TableId{{7}}, Timestamp{3}}}, Timestamp{4}, Timestamp{5}, {{Timestamp{1}, Timestamp{2}, 6}}};
  const Bytes bytes = encode_retention_record(record);
  CHECK_EQ(to_hex(bytes), "0101070000000000000000000000000000000608010a0102040c");
  CHECK(decode_retention_record(bytes).value_or(RetentionRecord{}) == record);
  for (size_t size = 0; size < bytes.size(); ++size) CHECK_FALSE(decode_retention_record(bytes.substr(0, size)));

  RetentionRecord doubted = record;
  doubted.steps.front().doubt = ClockStep::Doubt::lasting;
  CHECK_EQ(to_hex(encode_retention_record(doubted)), "0201070000000000000000000000000000000608010a0102040c02");
  CHECK(decode_retention_record(encode_retention_record(doubted)).value_or(RetentionRecord{}) == doubted);
}

TEST_CASE("retention: a peer message carries horizons in an envelope with its own checksum") {
  const Horizons horizons({{TableId{{7}}, Timestamp{3}}});
  const Bytes bare = encode_done({RingVersion{1}, SchemaVersion{2}});
  const Bytes listed = with_horizons(bare, horizons, true), brief = with_horizons(bare, horizons, false);
  CHECK_EQ(to_hex(listed.substr(0, listed.size() - bare.size())),
           "1b1c1c6f3097257c20f1e3f5ce010700000000000000000000000000000006");
  const auto full = decode_message(listed), digest_only = decode_message(brief);
  REQUIRE((full && digest_only));
  CHECK(full->retention.horizons == horizons.by_table());
  CHECK(digest_only->retention.horizons.empty());
  CHECK_EQ(digest_only->retention.digest, horizons.digest());
  for (size_t at = 0; at < listed.size(); ++at) {
    Bytes damaged = listed;
    damaged[at] ^= 2;
    CHECK_FALSE(decode_message(damaged));
  }
}

TEST_CASE("retention: only a timestamp from a wrong clock is lifted above the horizon") {
  struct FixedClock final : Clock {
    Instant now() const override { return {}; }
    Timestamp wall() const override { return Timestamp{2 * kUnsetClockBelow.raw}; }
    uint64_t boot() const override { return 1; }
  } clock;
  Stamps stamps(clock, ShardId{0}, 1);
  const Timestamp horizon{clock.wall().raw - 1000};
  const auto is_lifted = [&](StampedBy by, int64_t at, int64_t client_behind_us = 0) {
    WriteStamp stamp{Timestamp{at}, client_behind_us, by};
    return TimestampPolicy(clock, stamps).lift_above(horizon, stamp) && stamp.at >= clock.wall();
  };
  CHECK(is_lifted(StampedBy::client, 5));
  CHECK(is_lifted(StampedBy::client, horizon.raw - 1, 1001));
  CHECK_FALSE(is_lifted(StampedBy::client, horizon.raw - 1));
  CHECK_FALSE(is_lifted(StampedBy::statement, 5));
}

TEST_CASE("retention: a reset has golden bytes, keeps the lowest floor, and changes the horizon's key") {
  Table table;
  add_horizon_reset(table, Timestamp{5});
  add_horizon_reset(table, Timestamp{9});
  CHECK_EQ(to_hex(table.options.extensions.at("ringlet.horizon")), "020a");
  CHECK_EQ(horizon_key(table.id, 0), table.id);
  CHECK_EQ(to_hex(horizon_key(TableId{}, 1).bytes()), "00000000000000009e3779b97f4a7c15");
  CHECK_EQ(to_hex(eviction_key(TableId{}).bytes()), "000000000000000061c8864680b583eb");
  CHECK_EQ(table_of_eviction(eviction_key(table.id)), table.id);
  const RetentionRecord record{.resets = {{TableId{}, 2}}};
  CHECK_EQ(to_hex(encode_retention_record(record)), "030000000001" + std::string(32, '0') + "02");
  CHECK(decode_retention_record(encode_retention_record(record)).value() == record);
}

}  // namespace ringlet
