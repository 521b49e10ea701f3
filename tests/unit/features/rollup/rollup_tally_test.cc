// The bytes of a roll-up's tally (frozen), and its test for lost values.
#include "core/features/rollup/rollup_tally.h"

#include <doctest/doctest.h>

#include "core/base/checksum.h"

namespace ringlet {

TEST_CASE("a roll-up's tally is read again, and nothing that is cut short") {
  const Counted rows{.count = 3, .weight = 3, .digest = 5, .witness = 6, .newest = 7};
  const Counted vib{.count = 1, .weight = 1, .digest = 6, .witness = 6, .newest = 7};
  const Bytes stored = encode_tally({rows, {{"temp", rows}, {"vib", vib}}});
  CHECK_EQ(to_hex(stored), "011f0303050607010376696207010106");
  const Tally read = decode_tally(stored).value();
  CHECK((read.rows == rows && read.of("temp") == rows && read.of("vib") == vib));
  for (size_t n = 0; n < stored.size(); ++n) CHECK_FALSE(decode_tally(stored.substr(0, n)).has_value());
}

TEST_CASE("a tally with the oldest write and the first expiry has version 2") {
  const Tally tally{.rows = {.count = 1, .span = 2, .expires = 3}, .columns = {}};
  CHECK_EQ(to_hex(encode_tally(tally)), "026101020300");
  CHECK(decode_tally(encode_tally(tally)).value().rows == tally.rows);
}

TEST_CASE("among a hundred late values, a recount still notices one that retention or its TTL has removed") {
  const auto item = [](int key, int64_t written, int32_t ttl = INT32_MAX) {
    return Recount::Item{.key_hash = hash64(std::to_string(key)), .written = written, .ttl = ttl};
  };
  Recount first({}, Seconds{1000});
  first.add(item(0, 10, 60));
  first.add(item(1, 20, 50));
  const auto recount_at = [&](Seconds time) {
    Recount again(first.counted(), time);
    for (int key = 1; key <= 100; ++key) again.add(item(key, 100));  // the first to expire is overwritten
    return again;
  };
  CHECK(recount_at(Seconds{1001}).has_lost(Timestamp{11}));
  CHECK(recount_at(Seconds{1060}).has_lost());

  Recount whole = recount_at(Seconds{1001});
  whole.add(item(0, 100));
  CHECK_FALSE(whole.has_lost(Timestamp{10}));
}

TEST_CASE("a recount finds a lost value among any mix of kept, overwritten and late ones") {
  constexpr int kValues = 5, kFates = 3, kMixes = 243;  // kept, overwritten or lost, for each value
  const auto item = [](int key, int64_t written) {
    return Recount::Item{.key_hash = hash64(std::to_string(key)), .written = written};
  };
  Recount first({});
  for (int key = 0; key < kValues; ++key) first.add(item(key, 10 + key));
  for (int mix = 0; mix < kMixes; ++mix)
    for (const int late : {0, 1, 2, 30}) {
      Recount again(first.counted());
      bool is_lost = false;
      for (int key = 0, fates = mix; key < kValues; ++key, fates /= kFates) {
        is_lost |= fates % kFates == 2;
        if (fates % kFates != 2) again.add(item(key, fates % kFates == 0 ? 10 + key : 100));
      }
      for (int i = 0; i < late; ++i) again.add(item(kValues + i, 100));
      CHECK_MESSAGE(again.has_lost() == is_lost, "mix ", mix, ", late ", late);
    }
}

}  // namespace ringlet
