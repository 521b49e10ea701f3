// A false zero of a daily counter is harmless or in doubt, however short the series is and however seldom the counter is read.
//
// The generator knows what flowed, and nothing of the rules. RINGLET_METER_SEEDS sets the number of seeds.
#include <doctest/doctest.h>

#include <cstdlib>
#include <numbers>
#include <random>

#include "tests/unit/series/meter_query.h"

namespace ringlet::series::meter_model {
namespace {

class DailyCounter {
 public:
  // Between four hours and six days of readings, which begin at any time of day.
  explicit DailyCounter(uint64_t seed) : rng_(seed) {
    const Time interval = std::array{5, 15, 30, 60, 120, 180, 240, 300, 360}[rng_() % 9] * kMinute;
    const Time begin = kDay + (rng_() % 2 == 0 ? below(kDay / interval) * interval : below(kDay / kTick) * kTick);
    const Time end = begin + std::max(3 * interval, 4 * kHour) + below(rng_() % 2 == 0 ? kDay : 5 * kDay);
    double level = 0;
    for (Time time = 0; time <= end; time += kTick) {
      level += flow(time);
      if (time % kDay == 0) level = 0;
      if (time < begin || (time - begin) % interval != 0) continue;
      const bool sleeps = load_ == Load::sleeping_roof && sun(time) == 0;
      healthy_.push_back({time + below(1000), sleeps ? 0 : std::round(level * 100) / 100, 0});
    }
    add_flows(healthy_);
    max_rate_ = kPowerMax * std::pow(10, between(0.01, 1.5)) / kHour;
  }

  const Readings& healthy() const { return healthy_; }
  std::array<MeterFacts, 4> options() const {
    return {{{}, {MeterKind::resetting}, {MeterKind::inferred, max_rate_}, {MeterKind::resetting, max_rate_}}};
  }

  // Nothing shows that a series' first reading is false, so that one stays.
  Readings with_false_zeros() {
    Readings readings = healthy_;
    for (Time faults = 1 + below(3); faults > 0; --faults) {
      const Time first = 1 + below(std::ssize(readings) - 1), length = rng_() % 2 == 0 ? 1 : 1 + below(4);
      for (Time i = first; i < std::min(first + length, std::ssize(readings)); ++i)
        readings[static_cast<size_t>(i)].shown = 0;
    }
    add_flows(readings);
    return readings;
  }

  Time below(Time limit) { return static_cast<Time>(rng_() % static_cast<uint64_t>(limit)); }

 private:
  enum class Load : uint8_t { steady, roof, sleeping_roof, machine };
  static constexpr Time kTick = 5 * kMinute;
  static constexpr double kPowerMax = 8;

  double between(double low, double high) { return low + ((high - low) * static_cast<double>(rng_() >> 11) * 0x1p-53); }
  static double sun(Time time) {
    const double hours = (static_cast<double>(time % kDay) / kHour) - 6;
    return hours > 0 && hours < 12 ? std::sin(hours * std::numbers::pi / 12) : 0;
  }

  double flow(Time time) {
    if (time % kDay == 0) weather_ = between(0.05, 1);
    if (rng_() % 40 == 0) is_on_ = !is_on_;
    const double power = load_ == Load::steady    ? between(0.5, 4)
                         : load_ == Load::machine ? (is_on_ ? between(2, 3) : 0.24)
                                                  : kPowerMax * weather_ * between(0.5, 1) * sun(time);
    return power * kTick / kHour;
  }

  static void add_flows(Readings& readings) {
    const Reading* previous = readings.data();
    for (Reading& one : readings) {
      one.flowed = 0;
      if (one.shown == 0) continue;
      one.flowed = one.shown - (one.time / kDay == previous->time / kDay ? previous->shown : 0);
      previous = &one;
    }
  }

  std::mt19937_64 rng_;
  Load load_ = static_cast<Load>(rng_() % 4);
  Readings healthy_;
  double weather_ = 1, max_rate_ = 0;
  bool is_on_ = false;
};

// Whether a restart lies between two readings of which the second is about as high as the first, or higher.
bool hides_a_restart(const Readings& readings) {
  const auto hides = [](const Reading& one, const Reading& next) {
    return one.time / kDay != next.time / kDay && one.shown > 0 && next.shown >= 0.9 * one.shown;
  };
  return std::ranges::adjacent_find(readings, hides) != readings.end();
}

struct DailyOutcome {
  bool warns = false, is_silently_wrong = false, adds_up = false;
};

// Asks for the whole series, and for three parts of it.
DailyOutcome audit_parts(DailyCounter& counter, const Readings& readings, MeterFacts facts) {
  DailyOutcome outcome;
  const auto check = [&](Time from, Time until) {
    const Answer answer = ask(readings, from, until, facts, kDay);
    double flowed = 0;
    for (const Reading& one : readings) flowed += one.time >= from && one.time < until ? one.flowed : 0;
    outcome.warns |= !answer.doubts.empty();
    outcome.is_silently_wrong |= answer.doubts.empty() && !is_same(answer.total, flowed);
    return answer.total;
  };
  const auto any_time = [&] { return readings[static_cast<size_t>(counter.below(std::ssize(readings)))].time; };
  const auto [first, second] = std::minmax({any_time(), any_time()});
  outcome.adds_up = is_same(check(0, first) + check(first, second) + check(second, INT64_MAX), check(0, INT64_MAX));
  return outcome;
}

Readings six_hourly(std::initializer_list<double> values) {
  Readings readings = hourly(values);
  for (Reading& one : readings) one.time *= 6;
  return readings;
}

constexpr MeterFacts kDescribed{MeterKind::resetting, 100. / kHour};

TEST_SUITE("meters") {
  TEST_CASE("a zero between two readings of one day is in doubt, whatever the option says") {
    for (const MeterFacts facts : {MeterFacts{}, {MeterKind::resetting}, kDescribed}) {
      CHECK_EQ(doubted(hourly({40, 55, 0, 70, 85}), facts).value_or(0), 100);
      CHECK(doubted(hourly({0, 15, 0, 30}), facts));
      CHECK(doubted(hourly({20, 40, 40, 0, 40, 40, 0}), facts));
      CHECK(doubted(six_hourly({5, 19, 33, 48, 5, 0, 32, 44, 5, 19, 0, 0, 0, 0, 0, 0, 0}), facts));
    }
  }

  TEST_CASE("a bright day may begin above the total of a dull one") {
    for (const MeterFacts facts : {MeterFacts{}, {MeterKind::resetting}, kDescribed}) {
      const Answer answer = ask(six_hourly({0, 9, 20, 29, 0, 3, 6, 8, 0, 10, 21, 30, 0}), 0, INT64_MAX, facts);
      CHECK((answer.total == 67 && answer.doubts.empty()));
    }
    const Answer dawn = ask(six_hourly({0, 0.01, 14.5, 0}), 0, INT64_MAX, kDescribed);
    CHECK((dawn.total == 14.5 && dawn.doubts.empty()));
  }

  TEST_CASE("a generous rate does not excuse a monthly counter's false zero") {
    const Readings readings = series_of(kHour, 100, [](int i) { return i == 60 ? 0 : i; });
    CHECK(doubted(readings, kDescribed));
  }

  TEST_CASE("a counter that climbs back to its old level after a restart is not silently taken for a glitch") {
    CHECK_EQ(doubted(hourly({12, 12.5, 0, 2, 7, 12, 17, 22})), 22.5);
    CHECK(doubted(six_hourly({37, 40, 0, 12, 41})));
    CHECK(doubted(six_hourly({12.4, 0, 0, 0, 12.5})));
  }

  TEST_CASE("every total of a daily counter with false zeros is right or in doubt, and a healthy one's is right") {
    const char* const given = std::getenv("RINGLET_METER_SEEDS");
    for (uint64_t seed = 0; seed < (given != nullptr ? std::stoull(given) : 300); ++seed) {
      CAPTURE(seed);
      DailyCounter counter(seed);
      const Readings &healthy = counter.healthy(), faulty = counter.with_false_zeros();
      if (hides_a_restart(healthy)) continue;
      const bool has_days = healthy.back().time - healthy[0].time >= 2 * kDay;
      const bool is_read_often = healthy[1].time - healthy[0].time < 150 * kMinute;
      for (const MeterFacts facts : counter.options()) {
        const DailyOutcome good = audit_parts(counter, healthy, facts), bad = audit_parts(counter, faulty, facts);
        CHECK((!good.is_silently_wrong && good.adds_up));
        CHECK((!bad.is_silently_wrong && bad.adds_up));
        const bool is_described = facts.kind == MeterKind::resetting && facts.max_rate > 0;
        if (has_days && (is_read_often || is_described)) CHECK_FALSE(good.warns);
      }
    }
  }
}

}  // namespace
}  // namespace ringlet::series::meter_model
