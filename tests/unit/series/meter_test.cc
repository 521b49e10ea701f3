// A meter's total equals what flowed or is in doubt, a healthy meter's is never in doubt, and the parts of a period add up.
//
// The only exception is a fault that a healthy meter's readings could equal, as is_indistinguishable() defines it.
// The generator knows what flowed, and nothing of the rules. RINGLET_METER_SEEDS sets the number of seeds for each kind of meter.
#include <doctest/doctest.h>

#include <algorithm>
#include <cstdlib>
#include <numbers>
#include <optional>
#include <random>
#include <set>
#include <tuple>

#include "tests/unit/series/meter_query.h"

namespace ringlet::series::meter_model {
namespace {

enum class Story : uint8_t {
  lifetime,
  young,
  jittering,
  daily,
  sessions,  // these are healthy
  sleeps_nightly,
  sleeps_for_weeks,
  young_sleeper,
  glitches,
  drifting_glitch,
  garbage,
  daily_glitches,
  rolls_over,
  reset,
  replaced,
};
constexpr std::array kStoryNames{"lifetime",   "young",           "jittering",        "daily",
                                 "sessions",   "sleeps nightly",  "sleeps for weeks", "young sleeper",
                                 "glitches",   "drifting glitch", "garbage",          "daily with glitches",
                                 "rolls over", "reset",           "replaced"};

// How often the meter is read. Daily and monthly readings are those of an hourly story that takes so much longer.
enum class Reader : uint8_t { often, daily, monthly };
struct Setting {
  Reader reader = Reader::often;
  bool tells_kind = false, tells_rate = false;  // the owner sets the option `series`, truthfully
};

class Generator {
 public:
  Generator(Story story, uint64_t seed, Reader reader)
      : story_(story), reader_(reader), rng_(seed * 100 + static_cast<uint64_t>(story)) {}

  Readings readings() {
    using enum Story;
    const bool is_monthly = reader_ == Reader::monthly;
    const Time interval = reader_ == Reader::often ? std::array{15 * kMinute, 30 * kMinute, kHour}[rng_() % 3] : kHour;
    const Time length = (story_ == sleeps_for_weeks ? 24 : is_monthly ? 2 : 6) * kDay;
    std::vector<std::pair<Time, double>> flows;
    double all = 0;
    for (Time time = below(interval); time < length; time += interval + below(2000) - 1000)
      all += flows.emplace_back(time, flow(time, interval)).second;
    for (const auto& [time, amount] : flows) largest_step_ = std::max(largest_step_, amount);
    level_ = starts_at_zero() ? 0 : std::round(all * std::pow(10, between(is_monthly ? 0 : 0.7, 3)));
    if (story_ == rolls_over) {
      limit_ = std::array{1e5, 1e6, 65536., 0x1p32, 6553.6, 0x1p32 / 1000}[rng_() % 6];
      level_ = limit_ - all * between(0.1, 0.9);
    }
    has_shown_ = story_ == young_sleeper;  // it was new, so its first zeros are true
    event_ = below(length - kDay) + kDay / 2;
    for (const auto& [time, amount] : flows) read(time, amount);
    const Time stretch = reader_ == Reader::often ? 1 : is_monthly ? 30 * 24 : 24;
    for (Reading& one : readings_) one.time *= stretch;
    interval_ = interval * stretch;
    max_rate_ = largest_step_ * std::pow(10, between(0.01, 2)) / static_cast<double>(interval_);
    return std::move(readings_);
  }

  MeterFacts facts(Setting setting) const {
    const MeterKind kind = is_daily() || story_ == Story::sessions ? MeterKind::resetting : MeterKind::lifetime;
    return {setting.tells_kind ? kind : MeterKind::inferred, setting.tells_rate ? max_rate_ : 0};
  }
  Time interval() const { return interval_; }
  double largest_step() const { return largest_step_; }
  bool starts_at_zero() const {
    return story_ == Story::young || story_ == Story::young_sleeper || is_daily() || story_ == Story::sessions;
  }

 private:
  Time below(Time limit) { return static_cast<Time>(rng_() % static_cast<uint64_t>(limit)); }
  double between(double low, double high) { return low + (high - low) * static_cast<double>(rng_() >> 11) * 0x1p-53; }
  bool is_daily() const { return story_ == Story::daily || story_ == Story::daily_glitches; }

  // A steady load, a roof under changing skies, a machine with a standby draw, or water that is drawn now and then.
  double flow(Time time, Time interval) {
    const double hours = static_cast<double>(interval) / kHour, hour = static_cast<double>(time % kDay) / kHour;
    if (time / kDay != day_) weather_ = between(0.1, 1);
    day_ = time / kDay;
    if (rng_() % 6 == 0) is_on_ = !is_on_;
    const double power =
        load_ == 0   ? between(0.5, 4)
        : load_ == 1 ? 8 * weather_ * between(0.5, 1) * std::max(0., std::sin((hour - 6) * std::numbers::pi / 12))
        : load_ == 2 ? (is_on_ ? between(2, 3) : 0.02)
                     : (rng_() % 3 == 0 ? between(0.1, 3) : 0);
    return std::round(power * hours * 1000) / 1000;
  }

  void read(Time time, double amount) {
    using enum Story;
    const bool is_new_day = !readings_.empty() && time / kDay != readings_.back().time / kDay;
    const bool is_event = !readings_.empty() && readings_.back().time < event_ && time >= event_;
    if (story_ == jittering && rng_() % 10 == 0) amount = -0.002;
    if ((is_daily() && is_new_day) || (story_ == reset && is_event)) level_ = 0;
    if (story_ == sessions && level_ > 1 && rng_() % 12 == 0) level_ = amount = 0;
    if (story_ == replaced && is_event)
      level_ = std::round(level_ * std::pow(10, rng_() % 2 == 0 ? between(-3, -0.01) : between(0.01, 1)));
    level_ += amount;
    if (level_ >= limit_) level_ -= limit_;
    unseen_ += amount;
    const bool was_drifting = story_ == drifting_glitch && glitch_left_ > 0;
    const std::optional<double> shown = false_reading(time);
    if (was_drifting && has_shown_) {  // it counts properly, but from the wrong level
      readings_.push_back({time, *shown, amount, true, *shown - level_});
      unseen_ -= amount;
      return;
    }
    readings_.push_back({time, shown.value_or(level_), shown || !has_shown_ ? 0 : unseen_, shown.has_value(),
                         shown.value_or(level_) - level_});
    if (shown) return;
    has_shown_ = true;
    unseen_ = 0;
  }

  std::optional<double> false_reading(Time time) {
    using enum Story;
    const Time hour = time % kDay / kHour;
    if ((story_ == sleeps_nightly || story_ == young_sleeper) && (hour < 6 || hour >= 18)) return 0;
    if (story_ == sleeps_for_weeks && time > 2 * kDay && time < 2 * kDay + event_ / 2 + 7 * kDay) return 0;
    if (story_ < glitches || story_ > daily_glitches) return {};
    if (glitch_left_ == 0 && rng_() % 100 == 0 && (has_shown_ || story_ == glitches)) {
      glitch_left_ = 1 + below(rng_() % 2 == 0 ? 2 : 40);
      glitch_ = std::array{0., -1., 14.21, 65535., 4294967.295, level_ * between(0, 3)}[rng_() % 6];
      glitch_offset_ = rng_() % 2 == 0 ? -level_ : level_ * between(-0.9, 3);
    }
    if (glitch_left_ == 0) return {};
    --glitch_left_;
    return story_ == drifting_glitch ? level_ + glitch_offset_ : story_ == garbage ? between(0, 0x1p32) : glitch_;
  }

  Story story_;
  Reader reader_;
  std::mt19937_64 rng_;
  uint64_t load_ = rng_() % 4;
  Readings readings_;
  double level_ = 0, limit_ = 1e300, unseen_ = 0, weather_ = 1, glitch_ = 0, glitch_offset_ = 0, largest_step_ = 0;
  double max_rate_ = 0;
  Time interval_ = 0, day_ = -1, event_ = 0, glitch_left_ = 0;
  bool is_on_ = false, has_shown_ = false;
};

struct Tally {
  int answers = 0, right = 0, warned = 0, indistinguishable = 0, silently_wrong = 0, periods = 0, not_adding_up = 0;
};

constexpr double kFewSteps = 4;
constexpr std::array kRegisterSizes{1e3, 1e4, 1e5, 1e6, 65.536, 655.36, 6553.6, 65536., 0x1p24 / 1000, 0x1p24 / 100};

// Whether a healthy meter with the same load could have sent every fault that the readings from `begin` to `end` take part in. Such a
// meter rises by at most a few of its largest steps, jitters, or starts again if it is a counter that began at zero.
//
// A fault is a run of false readings with the true one after it. All its steps must pass. Only a fault that has not fallen by the end of
// the range is cut off there, as it is for a query that ends now. Two true restarts pass as well: one that leaves the reading at nine
// tenths or more, and one that comes just when a register would roll over. So does a new meter that is a few steps above the old one.
bool is_indistinguishable(const Generator& meter, double few, const Readings& readings, size_t begin, size_t end) {
  const auto rise = [&](size_t i) { return readings[i].shown - readings[i - 1].shown; };
  const auto is_faulty = [&](size_t i) { return readings[i].is_false || readings[i - 1].is_false; };
  const auto could_be_healthy = [&](size_t i) {
    if (rise(i) >= 0) return rise(i) <= few && readings[i].shown >= 0;
    return -rise(i) <= meter.largest_step() / 8 ||
           (meter.starts_at_zero() && readings[i].shown >= 0 && readings[i].shown <= few);
  };
  bool has_fault = false;
  for (size_t i = std::max<size_t>(begin, 1); i < end; ++i) {
    if (is_same(rise(i), readings[i].flowed)) continue;
    if (!is_faulty(i)) {
      const double before = readings[i - 1].shown;
      const auto is_about_full = [&](double size) { return before < size && size - before <= few; };
      has_fault |= meter.starts_at_zero() ? readings[i].shown >= 0.9 * before
                                          : could_be_healthy(i) || (readings[i].shown <= few &&
                                                                    std::ranges::any_of(kRegisterSizes, is_about_full));
      continue;
    }
    has_fault = true;
    size_t step = i;
    while (step > 1 && readings[step - 1].is_false) --step;
    for (bool has_fallen = false; step < (has_fallen ? readings.size() : end); ++step) {
      if (!could_be_healthy(step)) return false;
      has_fallen |= readings[step].shown < 0.9 * readings[step - 1].shown;
      if (!readings[step].is_false) break;
    }
  }
  return has_fault;
}

// Whether the series ends with a false value within a few steps of the true one, and the total is off by no more than that.
bool ends_nearly_true(double few, const Readings& readings, double excess) {
  const Reading& last = readings.back();
  return last.is_false && std::max(std::abs(last.error), std::abs(excess)) <= few;
}

void audit(Story story, uint64_t seed, Setting setting, Tally& tally) {
  Generator meter(story, seed, setting.reader);
  const Readings readings = meter.readings();
  const MeterFacts facts = meter.facts(setting);
  // An owner who describes a meter fully has said that any step within the rate is healthy.
  const double allowed = facts.kind != MeterKind::inferred && setting.reader == Reader::often
                             ? facts.max_rate * static_cast<double>(meter.interval() + 1000)
                             : 0;
  const double few = std::max(kFewSteps * meter.largest_step(), allowed);
  const auto index_at = [&](Time time) {
    return static_cast<size_t>(std::ranges::lower_bound(readings, time, {}, &Reading::time) - readings.begin());
  };
  std::mt19937_64 rng(seed);
  const Time end = readings.back().time + 1, bucket_length = std::array{INT64_MAX, kDay, 5 * kHour}[seed % 3];
  std::set<Time> cuts{0, end};
  std::vector<Time> awkward;
  for (size_t i = 1; i < readings.size(); ++i)
    if (!is_same(readings[i].shown - readings[i - 1].shown, readings[i].flowed)) awkward.push_back(readings[i].time);
  for (int i = 0; i < 3; ++i) {
    cuts.insert(readings[rng() % readings.size()].time);
    if (!awkward.empty()) cuts.insert(awkward[rng() % awkward.size()] + static_cast<Time>(rng() % 2));
  }
  const auto check = [&](Time from, Time until, Time buckets) {
    const Answer answer = ask(readings, from, until, facts, buckets);
    double flowed = 0;
    for (const Reading& one : readings) flowed += one.time >= from && one.time < until ? one.flowed : 0;
    const bool is_right = is_same(answer.total, flowed);
    ++tally.answers;
    tally.right += is_right ? 1 : 0;
    tally.warned += answer.doubts.empty() ? 0 : 1;
    if (!is_right && answer.doubts.empty())
      ++(is_indistinguishable(meter, few, readings, index_at(from), index_at(until)) ||
                 (until == end && ends_nearly_true(few, readings, answer.total - flowed))
             ? tally.indistinguishable
             : tally.silently_wrong);
    return answer.total;
  };
  double parts = 0;
  for (auto cut = cuts.begin(); *cut != end; ++cut) parts += check(*cut, *std::next(cut), bucket_length);
  ++tally.periods;
  tally.not_adding_up += is_same(parts, check(0, end, INT64_MAX)) ? 0 : 1;
}

Tally audit_all(Story story, Setting setting, uint64_t seeds) {
  const char* const given = std::getenv("RINGLET_METER_SEEDS");
  Tally tally;
  for (uint64_t seed = 0; seed < (given != nullptr ? std::stoull(given) : seeds); ++seed)
    audit(story, seed, setting, tally);
  if (given != nullptr)
    std::printf(
        "%-7s %-4s %-4s %-20s %6d answers: %6d right, %5d warn, %3d indistinguishable, %d wrong without a warning; "
        "%d of %d periods do not add up\n",
        std::array{"often", "daily", "monthly"}[static_cast<size_t>(setting.reader)], setting.tells_kind ? "kind" : "-",
        setting.tells_rate ? "rate" : "-", kStoryNames[static_cast<size_t>(story)], tally.answers, tally.right,
        tally.warned, tally.indistinguishable, tally.silently_wrong, tally.not_adding_up, tally.periods);
  return tally;
}

TEST_SUITE("meters") {
  TEST_CASE("a meter that leaves its level and jumps back counts the difference, without doubt") {
    const std::vector<std::pair<Readings, double>> cases{{hourly({5000, 5001, 0, 0, 5002, 5003}), 3},
                                                         {hourly({5000, 5001, 0, 0, 5002}), 2},
                                                         {hourly({5000, 5001, 14.21, 5002, 5003}), 3},
                                                         {hourly({5000, 5001, -1, 5002}), 2},
                                                         {hourly({5000, 5001, 5000.9, 5002}), 2},
                                                         {hourly({859.1, 859.3, 429490176, 859.4, 859.5}), 0.4},
                                                         {hourly({5000, 5001, 0, 4294967295, 0, 5002}), 2},
                                                         {hourly({5000, 5001, 0, 1, 2, 5004, 5005}), 5},
                                                         {hourly({50000, 65535, 50001, 65535, 50002, 65535, 50003}), 3},
                                                         {hourly({12000, 0, 12010, 0, 12020, 0}), 20},
                                                         {hourly({0, 12000, 12001, 0, 12002, 12003}), 3},
                                                         {hourly({99997, 99998, 99999, 1, 2}), 5},
                                                         {hourly({65533, 65534, 65535, 0, 1}), 4},
                                                         {hourly({0, 4, 9, 0, 5, 11, 1, 6}), 26},
                                                         {hourly({0, 1, 0, 1, 0, 1}), 3}};
    for (size_t i = 0; i < cases.size(); ++i) {
      CAPTURE(i);
      const Answer answer = ask(cases[i].first, 0, INT64_MAX);
      CHECK_EQ(answer.total, doctest::Approx(cases[i].second));
      CHECK(answer.doubts.empty());
    }
  }

  TEST_CASE("a restart or a new meter counts what flowed, and names its time") {
    const std::vector<std::pair<Readings, double>> cases{
        {hourly({5000, 5001, 3}), 4},          {hourly({5000, 5001, 212, 213}), 2},
        {hourly({5000, 5001, 4800, 4801}), 2}, {hourly({5000, 5001, 80000, 80001}), 2},
        {hourly({5000, 5001, 4294967295}), 1}, {hourly({0, 0, 12000, 12001}), 1}};
    for (size_t i = 0; i < cases.size(); ++i) {
      CAPTURE(i);
      const Answer answer = ask(cases[i].first, 0, INT64_MAX);
      CHECK_EQ(answer.total, cases[i].second);
      CHECK((answer.doubts.size() == 1 && answer.doubts[0].time == 2 * kHour));
    }
  }

  TEST_CASE("a zero before an outage is no restart if the meter comes back at its level") {
    Readings readings = hourly({140, 142, 2, 4, 5});
    for (Time hour = 5; hour < 80; ++hour) readings.push_back({hour * kHour, readings.back().shown + 2, 2});
    readings.insert(readings.end(), {{80 * kHour, 0, 0}, {140 * kHour, 157, 2}, {141 * kHour, 159, 2}});
    CHECK_EQ(ask(readings, 80 * kHour, INT64_MAX).total, 4);
  }

  TEST_CASE("a month of an inverter that sends 0 at night is exact and without doubt") {
    Readings readings;
    double level = 12'000;
    for (Time hour = 0; hour < 31 * 24; ++hour) {
      const bool is_day = hour % 24 >= 7 && hour % 24 < 17;
      readings.push_back({hour * kHour, is_day ? ++level : 0, 0});
    }
    const Answer month = ask(readings, 0, INT64_MAX), day = ask(readings, 9 * kDay, 10 * kDay);
    CHECK((month.total == 309 && month.doubts.empty()));
    CHECK((day.total == 10 && day.doubts.empty()));
  }

  TEST_CASE("the kind of meter and its largest rate settle what the readings leave open") {
    const Readings batches = hourly({100, 0, 100, 0, 100});
    CHECK_FALSE(ask(batches, 0, INT64_MAX).doubts.empty());
    const auto settled = [](const Readings& readings, MeterFacts facts) {
      const Answer answer = ask(readings, 0, INT64_MAX, facts);
      return answer.doubts.empty() ? answer.total : -1e9;
    };
    CHECK_EQ(settled(batches, {MeterKind::resetting}), 200);
    CHECK_EQ(settled(batches, {MeterKind::lifetime}), 0);
    CHECK_EQ(settled(hourly({1, 2, 3, 4, 400, 401, 90, 91}), {MeterKind::resetting, 500. / kHour}), 491);
    CHECK_EQ(settled(hourly({3, 1, -2, -4, -1}), {MeterKind::net}), -4);
    const Answer too_fast = ask(hourly({5000, 5001, 5400, 5401}), 0, INT64_MAX, {MeterKind::lifetime, 5. / kHour});
    CHECK((too_fast.total == 2 && too_fast.doubts.size() == 1));
  }

  TEST_CASE("the examples of the specification have the increase and the warning that it states") {
    const std::tuple<Readings, double, bool> examples[] = {
        {hourly({5000, 5001, 5000.9, 5002}), 2, false}, {hourly({5000, 5001, 0, 0, 5002}), 2, false},
        {hourly({99997, 99998, 99999, 1}), 4, false},   {hourly({0, 4, 9, 0, 5, 11, 1, 6}), 26, false},
        {hourly({40, 55, 0, 70, 85}), 100, true},       {hourly({5000, 5001, 3}), 4, true},
        {hourly({5000, 5001, 4990, 4991}), 2, true},    {hourly({0, 12000}), 12000, true},
        {hourly({5000, 5001, 5400, 5401}), 401, true}};
    for (const auto& [readings, increase, warns] : examples) {
      const Answer answer = ask(readings, 0, INT64_MAX);
      CHECK_EQ(answer.total, doctest::Approx(increase));
      CHECK_MESSAGE(answer.doubts.empty() != warns, "the increase of " << increase);
    }
  }

  TEST_CASE("a drop in a short series gives no negative total") {
    CHECK_EQ(doubted(hourly({5000, 4990, 4991})), 1);
    CHECK_EQ(doubted(hourly({5000, 5001, 4990})), 1);
    CHECK_EQ(doubted(hourly({5000, 4990})), 0);
    CHECK_EQ(doubted(hourly({5000, 5000, 4999, 4999})), 0);
  }

  TEST_CASE("a meter that has only gone backwards is in doubt") {
    for (const Readings& readings : {hourly({5000, 4999.9}), hourly({500000, 499990}), hourly({5000, 4999.9, 4999.8}),
                                     hourly({5000, 0, 4999}), hourly({50000, 0, 49990}), hourly({5000, 9000, 4999.9})})
      CHECK_MESSAGE(doubted(readings), readings.front().shown << " to " << readings.back().shown);
    for (const double level : {5000., 123456.78, 1e7})
      for (const int count : {2, 30, 1000})
        CHECK(doubted(series_of(kHour, count, [=](int i) { return level * (1 - (i * 1e-7)); })));
    CHECK_FALSE(doubted(hourly({5000, 4999.99, 5000, 4999.99, 5000})));  // the last digit of an idle meter
  }

  TEST_CASE("a small meter's repeated leaps back to its level do not count without a warning") {
    for (const Time interval : {kHour, kDay})
      for (const int level : {100, 200, 500, 1000})
        for (const int run : {4, 5, 6, 18}) {
          const int count = 13 * run;
          const Readings readings =
              series_of(interval, count, [=](int i) { return (i / run) % 2 == 0 ? level + (5 * i) : 5 * (i % run); });
          const Answer answer = ask(readings, 0, INT64_MAX);
          CHECK_MESSAGE((answer.total == 5 * (count - 1) || !answer.doubts.empty()), level << ", " << run);
        }
  }

  TEST_CASE("a reading that a wrong clock has dated years ago warns, also if it is not 0") {
    for (const double shown : {0.01, 500., 3900.})
      for (const auto& [interval, step] : {std::pair{kHour, 1.}, {30 * kDay, 300.}, {365 * kDay, 3500.}})
        for (const int count : {1, 3, 100}) {
          Readings readings{{0, shown, 0}};
          for (int i = 0; i < count; ++i) readings.push_back({(9000 * kDay) + (i * interval), 4000 + (i * step), 0});
          CHECK_FALSE(ask(readings, 9000 * kDay, INT64_MAX).doubts.empty());
        }
  }

  TEST_CASE("a gap of years warns wherever it lies in a glitch, and however small the rise is") {
    for (const MeterFacts facts : {MeterFacts{}, {MeterKind::lifetime}, {MeterKind::lifetime, 5. / kHour}})
      for (const Readings& shown : {hourly({4000, 4001, 0, 5000, 5001}), hourly({5000, 5001, 0, 5002, 5003}),
                                    hourly({5e6, 5e6 + 1, 5e6 + 2, 5e6 + 3, 5e6 + 4})})
        for (size_t after = 1; after < shown.size(); ++after) {
          Readings readings = shown;
          for (size_t i = after; i < readings.size(); ++i) readings[i].time += 9000 * kDay;
          CHECK_MESSAGE(doubted(readings, facts), shown.back().shown << ", gap before reading " << after);
        }
  }

  TEST_CASE("a zero that a wrong clock has dated long ago does not enter a total without a warning") {
    for (const MeterFacts facts :
         {MeterFacts{}, {MeterKind::lifetime}, {MeterKind::lifetime, 5. / kHour}, {MeterKind::net}})
      for (const Time days : {90, 365, 20'000})
        for (const int count : {3, 100, 1000}) {
          Readings readings{{0, 0, 0}};
          for (int i = 0; i < count; ++i) readings.push_back({days * kDay + i * kHour, 5001. + i, 0});
          const Answer answer = ask(readings, days * kDay, INT64_MAX, facts);
          CHECK_MESSAGE((answer.total == count - 1 || !answer.doubts.empty()), days << " days, " << count);
        }
    Readings monthly{{0, 0, 0}};
    for (int i = 0; i < 3; ++i) monthly.push_back({(9000 + 30 * i) * kDay, 800. + 300 * i, 0});
    CHECK(doubted(monthly));
    CHECK_FALSE(doubted(series_of(91 * kDay, 8, [](int i) { return 900 * i; })));  // a new meter that is read quarterly
  }

  TEST_CASE("the kind and the largest rate settle a lifetime meter's burst") {
    const Readings burst = hourly({5000, 5001, 5400, 5401});
    CHECK_EQ(doubted(burst, {}), 401);
    const Answer settled = ask(burst, 0, kDay, {MeterKind::lifetime, 500. / kHour});
    CHECK_EQ(settled.total, 401);
    CHECK(settled.doubts.empty());
  }

  TEST_CASE("a largest rate settles neither a lifetime meter's fall nor a step over a long gap") {
    const std::array monthly{5000, 5300, 5600, 5900, 4000, 4300, 4600};
    const std::array glitch{5000., 5010., 5020., 5030., 14.21};
    for (const MeterKind kind : {MeterKind::inferred, MeterKind::lifetime}) {
      const MeterFacts facts{kind, 50. / kHour};
      CHECK_EQ(doubted(series_of(30 * kDay, 7, [&](size_t i) { return monthly[i]; }), facts), 1500);
      CHECK_EQ(doubted(series_of(kDay, 31, [](int i) { return 5000 + 10 * i - (i > 15 ? 4260 : 0); }), facts), 290);
      CHECK(doubted(series_of(kDay, 31, [](int i) { return 5000 + 10 * i + (i > 15 ? 900 : 0); }), facts));
      CHECK(doubted(series_of(kDay, 5, [&](size_t i) { return glitch[i]; }), facts));
      CHECK_EQ(doubted(hourly({5000, 5001, 3}), facts), 4);
    }
  }

  TEST_CASE("a drop beyond jitter that does not return is in doubt, unless the meter is a net meter") {
    for (const MeterFacts facts : {MeterFacts{}, {MeterKind::lifetime}, {MeterKind::inferred, 60. / kHour}}) {
      CHECK_EQ(doubted(series_of(kDay, 31, [](int i) { return 5000 + 10 * i - (i > 15 ? 90 : 0); }), facts), 290);
      CHECK_EQ(doubted(series_of(kHour, 101, [](int i) { return 5000 + i - 8 * (i / 20); }), facts), 95);
      CHECK_EQ(doubted(series_of(kHour, 101, [](int i) { return 5000 + i - (i > 50 ? 60 : 0); }), facts), 99);
      for (const int level : {500, 50'000, 5'000'000})
        for (const int loss : {15, 30, 90})
          CHECK(doubted(series_of(kDay, 31, [&](int i) { return level + 10 * i - (i > 15 ? loss : 0); }), facts));
    }
    const Answer net = ask(hourly({5000, 5004, 5008, 5001, 5005, 5009}), 0, INT64_MAX, {MeterKind::net});
    CHECK((net.total == 9 && net.doubts.empty()));
  }

  TEST_CASE("a leap from a first reading of 0 is in doubt, but a young counter's first step is not") {
    for (const MeterFacts facts : {MeterFacts{}, {MeterKind::lifetime}, {MeterKind::lifetime, 1e6 / kHour}}) {
      CHECK(doubted(hourly({0, 12000}), facts));
      CHECK(doubted(hourly({0, 2000, 2300, 2600}), facts));
      CHECK(doubted(series_of(kHour, 60, [](int i) { return i < 30 ? 0 : 12000; }), facts));
      CHECK_FALSE(doubted(hourly({0, 2}), facts));
      CHECK_FALSE(doubted(hourly({0, 500, 1000, 1500}), facts));
    }
    CHECK_FALSE(doubted(hourly({0, 12000}), {MeterKind::resetting}));
  }

  TEST_CASE("a counter with one use a day counts each use, and a sleeping meter with one value a day does not") {
    const auto once_a_day = [](double first, double growth) {
      return series_of(kHour, 480, [=](int i) {
        const int day = i / 24;
        return i % 24 < 8 ? 0 : first + growth * day;
      });
    };
    CHECK_EQ(doubted(once_a_day(2, 0)), 40);
    CHECK_EQ(doubted(once_a_day(5, 0.5)), 195);
    CHECK_EQ(ask(once_a_day(12'000, 10), 0, INT64_MAX).total, 190);
    CHECK_EQ(doubted(hourly({5000, 0, 0, 5000})), 0);
  }

  TEST_CASE("a daily counter that is read once a day is in doubt, whatever the option says") {
    const std::array totals{20, 24, 11, 30, 35, 14, 10, 9, 6, 25, 27, 12};
    for (const MeterFacts facts : {MeterFacts{}, {MeterKind::resetting}, {MeterKind::resetting, 5. / kHour}})
      for (Time day = 1; day < std::ssize(totals); ++day) {
        const Answer answer = ask(series_of(kDay, totals.size(), [&](size_t i) { return totals[i]; }), day * kDay,
                                  (day + 1) * kDay, facts);
        CHECK((answer.total == totals[static_cast<size_t>(day)] || !answer.doubts.empty()));
      }
  }

  TEST_CASE("the step after a false value is in doubt, also if the value was held until the meter caught up") {
    // The meter counts 2 an hour. From hour 50 on it shows what it reaches only in hour 80.
    for (const double shown : {5161., 5162.1}) {
      const Readings readings =
          series_of(kHour, 120, [=](int i) { return i >= 50 && i <= 80 ? shown : 5000 + (2 * i); });
      CHECK_FALSE(ask(readings, 70 * kHour, INT64_MAX).doubts.empty());
    }
  }

  TEST_CASE("a rise far beyond every step of several days is in doubt, however high the reading is") {
    const auto with_rise = [](int extra) {
      return series_of(kHour, 200, [=](int i) { return 50'000 + i + (i > 150 ? extra : 0); });
    };
    CHECK_EQ(doubted(with_rise(5)), 204);
    CHECK_FALSE(doubted(with_rise(2)));
    CHECK_FALSE(doubted(with_rise(5), {MeterKind::lifetime, 10. / kHour}));
    Readings outage = with_rise(0);
    outage.erase(outage.begin() + 150, outage.begin() + 170);
    CHECK_FALSE(doubted(outage));
  }

  TEST_CASE("rare faults of the model are right or in doubt, and add up") {
    struct Case {
      const char* name;
      Story story;
      uint64_t seed;
      Setting setting = {};
    };
    using enum Story;
    for (const Case& one : std::initializer_list<Case>{
             {"a new meter is no restart just because the old one was young", replaced, 12841},
             {"a new meter is no restart just because the old one grew like a monthly counter", replaced, 20428},
             {"garbage counts the same in every range", garbage, 33186},
             {"a long stretch of garbage is in doubt throughout", garbage, 20212},
             {"a restart within a long glitch counts the same in every range", daily_glitches, 20998},
             {"the range begins within a false value that the counter catches up with", daily_glitches, 8361},
             {"the range begins with a slight drop from a held false value", glitches, 12452},
             {"a high reading shifts by five steps and stays there", drifting_glitch, 8668},
             {"repeated returns after counting from zero are no bursts", drifting_glitch, 1240, {Reader::daily}},
             {"two false rises in a row do not vouch for each other", drifting_glitch, 1621, {Reader::daily}},
             {"a short series rises by five steps", daily_glitches, 7684, {Reader::monthly, true}},
             {"a short series rises within a rate that allows anything",
              daily_glitches,
              9988,
              {Reader::monthly, true, true}},
             {"a slight drop of a small counter counts the same in every range", daily_glitches, 3627}}) {
      INFO(std::string(one.name));
      Tally tally;
      audit(one.story, one.seed, one.setting, tally);
      CHECK_EQ(tally.silently_wrong, 0);
      CHECK_EQ(tally.not_adding_up, 0);
    }
  }

  TEST_CASE("memory does not grow with the readings, and an ordinary meter needs one reading before the range") {
    Readings ordinary, sessions;
    for (Time i = 0; i < 20'000; ++i) {
      ordinary.push_back({i * kMinute, static_cast<double>(5000 + i), 1});
      sessions.push_back({i * kMinute, static_cast<double>(1 + i % 7), 1});
    }
    const Answer plain = ask(ordinary, kDay, 10 * kDay), restarting = ask(sessions, kDay, 10 * kDay);
    CHECK((plain.total == 9 * 1440 && plain.edges == 1 && plain.bytes_max < 2000));
    CHECK((restarting.total == 9 * 1440 && restarting.doubts.empty() && restarting.edges < 300));
    CHECK_LT(restarting.bytes_max, 48'000);
  }

  TEST_CASE("every total of a modelled meter is right or in doubt, and a healthy one's is right without doubt") {
    for (const Reader reader : {Reader::often, Reader::daily, Reader::monthly})
      for (const int told : {0, 1, 2, 3})
        for (size_t i = 0; i < kStoryNames.size(); ++i) {
          const auto story = static_cast<Story>(i);
          const Setting setting{reader, (told & 1) != 0, (told & 2) != 0};
          INFO(std::string(kStoryNames[i]), ", reader ", static_cast<int>(reader), ", option ", told);
          const Tally tally = audit_all(story, setting, reader == Reader::often && told == 0 ? 100 : 20);
          CHECK_EQ(tally.silently_wrong, 0);
          CHECK_EQ(tally.not_adding_up, 0);
          if (story <= Story::sessions && reader == Reader::often) CHECK_EQ(tally.warned, 0);
        }
  }
}

}  // namespace
}  // namespace ringlet::series::meter_model
