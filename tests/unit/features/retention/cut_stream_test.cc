// Cutting random files, in any order, must leave what hiding them shows.
#include "core/storage/retention/cut_stream.h"

#include <doctest/doctest.h>

#include "core/data/horizons.h"
#include "core/data/timestamps.h"
#include "core/storage/stream/merge_stream.h"
#include "tests/unit/storage/fragment_kit.h"

namespace ringlet::testing {
namespace {

using CutFile = std::vector<OwnedFragment>;

std::unique_ptr<FragmentStream> merged_cut_files(const std::vector<CutFile>& files, size_t without = SIZE_MAX) {
  std::vector<std::unique_ptr<FragmentStream>> streams;
  for (size_t i = 0; i < files.size(); ++i)
    if (i != without) streams.push_back(std::make_unique<VectorStream>(files[i]));
  return merge_streams(std::move(streams), false);
}

CutFile only_rows(CutFile fragments) {
  std::erase_if(fragments, [](const OwnedFragment& f) { return f.kind != Fragment::Kind::row; });
  return fragments;
}

// Markers must form a chain that is closed at the end of each partition.
void check_marker_chain(const CutFile& fragments, bool reversed) {
  Deletion open;
  for (const OwnedFragment& f : fragments) {
    if (f.kind == Fragment::Kind::partition) CHECK(open.none());
    if (f.kind != Fragment::Kind::marker) continue;
    CHECK((reversed ? f.after : f.before) == open);
    open = reversed ? f.before : f.after;
  }
  CHECK(open.none());
}

Timestamp some_row_timestamp(const CutFile& fragments, std::mt19937_64& dice) {
  const CutFile rows = only_rows(fragments);
  return rows.empty() ? Timestamp{1} : newest_timestamp_of_row(rows[dice() % rows.size()].row);
}

}  // namespace

TEST_CASE("retention: a read shows exactly the rows with a timestamp at or above the horizon, in both directions") {
  for (uint64_t seed = 0; seed < 200; ++seed) {
    std::mt19937_64 dice(seed);
    const CutFile all = fragments_of(random_model(dice, {}), true);
    const Timestamp horizon = some_row_timestamp(all, dice);
    const ReadRange range{.slices = {seed % 3 == 0 ? random_slice(dice, 12) : Slice{}}, .reversed = seed % 2 == 1};
    CutFile wanted = only_rows(select(all, range));
    std::erase_if(wanted, [&](const OwnedFragment& f) { return newest_timestamp_of_row(f.row) < horizon; });
    const CutFile shown =
        drain(*above_horizon(std::make_unique<VectorStream>(select(all, range), &dice), horizon, range));
    REQUIRE_MESSAGE(show(only_rows(shown)) == show(wanted), "seed ", seed);
    check_marker_chain(shown, range.reversed);
  }
}

TEST_CASE("retention: cutting files one by one leaves the rows that were shown, whole, and nothing below the horizon") {
  const ReadRange everything;
  for (uint64_t seed = 0; seed < 200; ++seed) {
    std::mt19937_64 dice(seed);
    std::vector<CutFile> files;
    for (int i = 0; i < 3; ++i) files.push_back(fragments_of(random_model(dice, {}), true));
    const Timestamp horizon = some_row_timestamp(files[0], dice);
    const CutFile shown = only_rows(drain(*above_horizon(merged_cut_files(files), horizon, everything)));
    uint64_t removed = 0;
    for (size_t i = 0; i < files.size(); ++i) {
      files[i] = drain(*cut_stream(std::make_unique<VectorStream>(files[i]), merged_cut_files(files, i),
                                   {.kept = {.first = horizon}, .horizon = horizon}, removed));
      check_marker_chain(files[i], false);
    }
    REQUIRE_MESSAGE(show(only_rows(drain(*merged_cut_files(files)))) == show(shown), "seed ", seed);
  }
}

}  // namespace ringlet::testing
