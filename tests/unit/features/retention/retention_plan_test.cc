// The pure decisions of retention: horizons by size and by age, slices, and the forecast.
#include <doctest/doctest.h>

#include <algorithm>

#include "core/features/health/disk_forecast.h"
#include "core/features/retention/horizon_plan.h"
#include "core/storage/retention/slice_plan.h"
#include "core/time/clock_history.h"

namespace ringlet {
namespace {

constexpr int64_t kRetentionDay = 86'400'000'000, kRetentionToday = 20'000 * kRetentionDay;

// `count` samples of 10,000 bytes from `first` on, `apart` microseconds apart.
AgeSamples age_samples(int64_t first, int count, int64_t apart = 1, AgeSamples samples = {}) {
  for (int i = 0; i < count; ++i) samples.push_back({Timestamp{first + i * apart}, 10'000});
  return samples;
}

SizePlan size_plan(const AgeSamples& samples, Timestamp horizon = kNoTimestamp) {
  return plan_for_size(samples, {1'000'000, 10'000 * samples.size() + 1, horizon, Timestamp{5000}});
}

ClockReading clock_reading(int64_t wall, int64_t monotonic, bool is_trusted = false) {
  return {.wall = Timestamp{wall}, .monotonic_micros = monotonic, .is_trusted = is_trusted};
}

SliceFile slice_file(uint64_t id, uint64_t bytes) {
  const auto at = static_cast<int64_t>(id) * 10;
  return {.id = FileId{id}, .bytes = bytes, .oldest = Timestamp{at}, .newest = Timestamp{at + 9}, .arrival = id};
}

}  // namespace

TEST_CASE("retention: a table over max_bytes loses its oldest rows, a little more than the excess") {
  CHECK_EQ(size_plan(age_samples(100, 99)).horizon, kNoTimestamp);
  const SizePlan plan = size_plan(age_samples(100, 105));
  CHECK_EQ(plan.horizon, Timestamp{114});
  CHECK_FALSE(plan.eviction);
}

TEST_CASE("retention: old cells of rows that stay count with the rows that can go") {
  const SizePlan plan = size_plan(age_samples(100, 55, 1, age_samples(1, 55)), Timestamp{100});
  CHECK_EQ(plan.horizon, Timestamp{110});
}

TEST_CASE("retention: the horizon does not pass a timestamp that most rows share") {
  const SizePlan tied = size_plan(age_samples(100, 110, 0));
  CHECK_EQ(tied.horizon, kNoTimestamp);
  CHECK_EQ(tied.eviction.value_or(Eviction{}).keep_from, Timestamp{101});
  const SizePlan older_first = size_plan(age_samples(100, 105, 0, age_samples(1, 5)));
  CHECK_EQ(older_first.horizon, Timestamp{6});
  CHECK_FALSE(older_first.eviction);
}

TEST_CASE("retention: the horizon does not pass the present, and rows from the future get half of the limit") {
  const SizePlan few = size_plan(age_samples(9000, 40, 1, age_samples(100, 70)));
  CHECK_LT(few.horizon, Timestamp{130});
  CHECK_FALSE(few.eviction);
  const SizePlan many = size_plan(age_samples(9000, 70, 1, age_samples(100, 40)));
  CHECK_EQ(many.horizon, kNoTimestamp);
  CHECK_EQ(many.eviction.value_or(Eviction{}).keep_through, Timestamp{4999});
}

TEST_CASE("retention: a jump of an untrusted clock does not age the rows that it has stamped") {
  ClockHistory history;
  CHECK_FALSE(history.observe(clock_reading(kRetentionToday, 0)));
  CHECK_FALSE(history.observe(clock_reading(kRetentionToday + 2 * kRetentionDay, 2 * kRetentionDay)));
  CHECK(history.observe(clock_reading(kRetentionToday + 42 * kRetentionDay, 2 * kRetentionDay, true)));
  const auto aged = [&](int64_t day) {
    return (history.aged_below(Timestamp{kRetentionToday + day * kRetentionDay}, 7 * kRetentionDay).raw -
            kRetentionToday) /
           kRetentionDay;
  };
  CHECK_EQ(aged(42), 0);
  CHECK_EQ(aged(48), 1);
  CHECK_EQ(aged(50), 43);
  CHECK(history.observe(clock_reading(kRetentionToday + 2 * kRetentionDay, 2 * kRetentionDay, true)));
  CHECK(history.steps.empty());
}

TEST_CASE("retention: many starts with an unset clock keep the history bounded and every row its time") {
  ClockHistory history;
  for (int64_t day = 1; day <= 100; ++day) {
    const Timestamp data{kRetentionToday + (day - 1) * kRetentionDay};
    history.observe({.wall = Timestamp{5}, .newest_stamp = data, .is_behind_data = true});
    history.observe({.wall = Timestamp{data.raw + kRetentionDay},
                     .newest_stamp = Timestamp{data.raw + kRetentionDay},
                     .is_trusted = true});
  }
  CHECK_EQ(history.steps.size(), ClockHistory::kStepsMax);
  const Timestamp aged = history.aged_below(Timestamp{kRetentionToday + 100 * kRetentionDay + 1000}, 7 * kRetentionDay);
  CHECK_LE(aged.raw, kRetentionToday + 93 * kRetentionDay);
  CHECK_GE(aged.raw, kRetentionToday + 88 * kRetentionDay);
}

TEST_CASE("retention: nights without power age the rows of a node that has no time source") {
  std::vector<ClockStep> stored;
  for (int64_t day = 1; day <= 100; ++day) {
    const Timestamp morning{kRetentionToday + day * kRetentionDay};
    ClockHistory history;
    history.steps = stored;
    CHECK(history.observe({.wall = morning, .alone_ran_until = Timestamp{morning.raw - kRetentionDay / 2}}));
    CHECK_EQ(history.aged_below(morning, 7 * kRetentionDay).raw, morning.raw - 7 * kRetentionDay);
    stored = history.steps;
  }
  CHECK_EQ(stored.size(), ClockHistory::kDoubtedStepsMax);
}

TEST_CASE("retention: the agreed time needs a second clock, and goes on alone by monotonic time") {
  AgreedTime time;
  CHECK_EQ(time.advance(Timestamp{1000}, std::nullopt, 0), Timestamp{0});
  CHECK_EQ(time.advance(Timestamp{1000}, Timestamp{9000}, 0), Timestamp{1000});
  CHECK_EQ(time.advance(Timestamp{9000}, Timestamp{1010}, 10), Timestamp{1010});
  CHECK_EQ(time.advance(Timestamp{9050}, std::nullopt, 60), Timestamp{1060});
  CHECK_EQ(time.advance(Timestamp{1070}, Timestamp{5}, 70), Timestamp{1070});
}

TEST_CASE("retention: merges keep few files of at most one slice, and rewrite each byte a few times") {
  const SliceContext context{.bounds = {.bytes = 10'000}, .now = Timestamp{INT64_MAX}};
  SliceFiles files;
  uint64_t rewritten = 0;
  for (uint64_t id = 1; id <= 1600; ++id) {
    files.push_back(slice_file(id, 100));
    while (const auto job = plan_slice_merge(files, context)) {
      CHECK_LE(job->bytes, context.bounds.bytes);
      rewritten += job->bytes;
      const auto first = std::ranges::find(files, job->inputs.front(), &SliceFile::id);
      const auto end = first + static_cast<ptrdiff_t>(job->inputs.size());
      REQUIRE_EQ((end - 1)->id, job->inputs.back());
      first->bytes = job->bytes;
      first->newest = (end - 1)->newest;
      files.erase(first + 1, end);
    }
  }
  CHECK_LE(files.size(), 36);
  CHECK_LE(rewritten, 4 * 160'000);
}

TEST_CASE("retention: one of very many tables keeps four files, and rarely rewrites the large ones") {
  const SliceContext context{.bounds = shared_slice_bounds({.micros = 100}, 4'000'000, 4), .now = Timestamp{INT64_MAX}};
  SliceFiles files;
  uint64_t rewritten = 0;
  for (uint64_t id = 1; id <= 1000; ++id) {
    files.push_back(slice_file(id, 4000));
    while (const auto job = plan_slice_merge(files, context)) {
      rewritten += job->bytes;
      const auto first = std::ranges::find(files, job->inputs.front(), &SliceFile::id);
      first->bytes = job->bytes;
      files.erase(first + 1, first + static_cast<ptrdiff_t>(job->inputs.size()));
    }
    REQUIRE_LE(files.size(), 4);
  }
  CHECK_LE(rewritten, 20 * 4'000'000);
}

TEST_CASE("retention: a cut takes old files together, but only one that it has to rewrite") {
  SliceFiles files{slice_file(1, 90), slice_file(2, 90), slice_file(3, 90), slice_file(4, 90)};
  const SliceContext context{.bounds = {.bytes = 100}, .horizon = Timestamp{35}, .now = Timestamp{1000}};
  CHECK_EQ(plan_cut(files, context), std::vector{FileId{1}, FileId{2}});
  files[0].is_carried = files[1].is_carried = true;
  CHECK_EQ(plan_cut(files, context), std::vector{FileId{3}});
}

TEST_CASE("retention: an eviction takes files in the order of arrival, and only a share of a large one") {
  const SliceContext context{.bounds = {.bytes = 100}, .now = Timestamp{1000}};
  SliceFiles files{slice_file(3, 100), slice_file(1, 100), slice_file(2, 100)};
  for (SliceFile& file : files) file.oldest = file.newest = Timestamp{7};
  sort_slices(files, context.now);
  CHECK_EQ(plan_eviction(files, {.first = Timestamp{8}}, 150, context).files, std::vector{FileId{1}, FileId{2}});
  files[0].bytes = 1000;
  CHECK_EQ(plan_eviction(files, {.first = Timestamp{8}}, 250, context).share, 0.25);
}

TEST_CASE("retention: files that all cover the same time are evicted one by one, and then together") {
  const SliceContext context{.bounds = {.bytes = 100}, .now = Timestamp{1000}};
  SliceFiles files;
  for (uint64_t id = 1; id <= 16; ++id) files.push_back(slice_file(id, 100));
  const auto plan = [&] { return plan_eviction(files, {.first = Timestamp{35}}, UINT64_MAX, context); };
  CHECK(
      (plan().files.size() == 3 && !plan().is_partial));  // in the order of writing, only one leaves anything to write

  for (SliceFile& file : files) {
    file.oldest = Timestamp{10};
    file.newest = Timestamp{169};
  }
  for (SliceFile& file : files) {
    CHECK((plan().files == std::vector{file.id} && plan().is_partial));
    file.is_carried = true;
    if (file.id.raw > 2) file.oldest = Timestamp{35};  // the first two share an old row
  }
  CHECK((plan().files == std::vector{FileId{1}, FileId{2}} && !plan().is_partial));
}

TEST_CASE("retention: the disk fills at the tables' rates until their limits stop them") {
  Table free, limited;
  set_retention_limits(limited.options, {.max_bytes = 20'000'000});
  const auto growth = [](const Table& table) {
    return table_growth(table, 10'000'000, 7'000'000, Timestamp{kRetentionToday - 10 * kRetentionDay},
                        Timestamp{kRetentionToday});
  };
  const TableGrowth both[] = {growth(limited), growth(free)};
  CHECK_EQ(days_until_full(both, 10'000'000).value_or(0), doctest::Approx(5).epsilon(0.01));
  CHECK_EQ(days_until_full(both, 40'000'000).value_or(0), doctest::Approx(30).epsilon(0.01));
  CHECK_FALSE(days_until_full(std::span(both).first(1), 11'000'000));
}

}  // namespace ringlet
