// The check of a new sstable finds any difference from what its writer was given, even in a file that is valid by itself.
#include <doctest/doctest.h>

#include <functional>
#include <optional>
#include <utility>

#include "core/storage/sstable/sstable_adopt.h"
#include "core/storage/sstable/sstable_verify.h"
#include "core/storage/sstable/stray_files.h"
#include "core/storage/sstable/write_attempts.h"
#include "tests/unit/storage/columns/column_kit.h"
#include "tests/unit/storage/fragment_kit.h"
#include "tests/unit/storage/memory_disk.h"

namespace ringlet::testing {
namespace {

using ProofRows = std::vector<OwnedFragment>;
constexpr FileId kProvenFile{7};

ProofRows rows_to_prove(uint64_t seed) {
  std::mt19937_64 dice(seed);
  return fragments_of(random_model(dice, {}), false);
}

Result<SstableStatistics> write_proven(Disk& disk, const ProofRows& rows, const SstableOptions& options) {
  TRY(const auto writer, SstableWriter::create(disk, sample_table(), options));
  for (const OwnedFragment& fragment : rows) TRY_STATUS(writer->add(fragment.view()));
  return writer->finish();
}

// Checks a file of `stored` as if its writer had been given `given`.
Status check_against(const ProofRows& stored, const ProofRows& given) {
  MemoryDisk disk;
  GivenContent content;
  TRY(content.statistics, write_proven(disk, stored, {.id = kProvenFile}));
  for (const OwnedFragment& fragment : given) content.digest.add(fragment.view());
  TRY(const auto check, check_written(disk, sstable_path(sample_table()->id, kProvenFile), kProvenFile, content));
  for (bool more = true; more;) {
    TRY(more, check->step());
  }
  return {};
}

// Each way to change one field of a fragment that a file stores.
ProofRows changes_of(const OwnedFragment& fragment) {
  ProofRows changes;
  for (Bytes OwnedFragment::* field : {&OwnedFragment::position, &OwnedFragment::row})
    if (!(fragment.*field).empty()) (changes.emplace_back(fragment).*field).back() ^= 1;
  for (Deletion OwnedFragment::* field : {&OwnedFragment::deletion, &OwnedFragment::before, &OwnedFragment::after}) {
    if ((fragment.*field).none()) continue;
    ++(changes.emplace_back(fragment).*field).at.raw;
    ++(changes.emplace_back(fragment).*field).local.raw;
  }
  return changes;
}

// Rows that do not compress, so that their check takes several steps.
ProofRows many_rows_to_prove() {
  std::mt19937_64 dice(1);
  Model model;
  for (int partition = 0; partition < 300; ++partition) {
    Bytes noise;
    while (noise.size() < 1000) ByteWriter(noise).big(dice());
    model[prefix_of_series(std::to_string(partition))].rows.emplace_back(Bytes{}, inserted_row(5, {noise}));
  }
  return fragments_of(model, false);
}

}  // namespace

TEST_SUITE("sstable proof") {
  TEST_CASE("a valid file fails its check if any field or fragment differs from what the writer was given") {
    for (const uint64_t seed : {1U, 2U, 3U}) {
      const ProofRows rows = rows_to_prove(seed);
      REQUIRE(check_against(rows, rows));
      for (size_t i = 0; i < rows.size(); ++i) {
        ProofRows given = rows;
        for (const OwnedFragment& changed : changes_of(rows[i])) {
          given[i] = changed;
          CHECK_FALSE(check_against(rows, given));
        }
        if (rows[i].kind == Fragment::Kind::partition) continue;
        given.erase(given.begin() + static_cast<ptrdiff_t>(i));
        CHECK_FALSE(check_against(rows, given));
      }
    }
  }

  TEST_CASE("a mismatch leaves no file, is reported once, and allows one more attempt without compression") {
    MemoryDisk disk;
    int reports = 0;
    WriteAttempts attempts({.id = kProvenFile, .on_mismatch = [&reports](const Error&) { ++reports; }});
    CHECK_FALSE(attempts.retry());
    auto writer = SstableWriter::create(disk, sample_table(), attempts.options()).value();
    for (const OwnedFragment& fragment : many_rows_to_prove()) REQUIRE(writer->add(fragment.view()));
    REQUIRE(writer->prove_some().value());
    Bytes& bytes = disk.files.begin()->second->bytes;
    bytes[bytes.size() / 2] ^= 1;
    const auto finished = writer->finish();
    REQUIRE_FALSE(finished);
    CHECK(finished.error().detail.contains("plant.readings"));
    CHECK_FALSE(finished.error().detail.contains("scrub"));
    writer.reset();
    CHECK(disk.files.empty());
    CHECK_EQ(reports, 1);
    CHECK(attempts.retry());
    CHECK_FALSE(attempts.options().compress);
    CHECK_FALSE(attempts.retry());
  }

  TEST_CASE("a copy for a restore fails if it differs from its source") {
    MemoryDisk disk;
    REQUIRE(write_proven(disk, many_rows_to_prove(), {.id = kProvenFile}));
    const std::string from = sstable_path(sample_table()->id, kProvenFile);
    const FileId copy{8};
    int reports = 0;
    auto adoption =
        SstableAdoption::begin(
            disk,
            {.from = from, .table = sample_table(), .id = copy, .on_mismatch = [&reports](const Error&) { ++reports; }})
            .value();
    Result<bool> more = adoption->step();
    disk.files.at(sstable_path(sample_table()->id, copy) + std::string(kUnfinishedSuffix))->bytes[10] ^= 1;
    while (more && *more) more = adoption->step();
    CHECK_FALSE(more);
    CHECK_EQ(reports, 1);
    adoption.reset();
    CHECK_EQ(disk.files.size(), 1);
  }
}

}  // namespace ringlet::testing
