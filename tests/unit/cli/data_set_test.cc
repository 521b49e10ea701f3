#include <doctest/doctest.h>

#include <filesystem>
#include <fstream>

#include "cli/transfer/dataset/builder.h"
#include "cli/transfer/dataset/row_sorter.h"
#include "core/data/data_set.h"
#include "core/data/keys.h"
#include "core/os/os_disk.h"
#include "core/storage/sstable/sstable.h"
#include "tests/sim/sim_world.h"
#include "tests/unit/storage/memory_disk.h"

namespace ringlet::cli {
namespace {

using testing::MemoryDisk;

// A folder of this process alone, which goes with it.
class Folder {
 public:
  Folder() {
    std::string name = std::filesystem::temp_directory_path() / "ringlet-dataset-XXXXXX";
    REQUIRE(::mkdtemp(name.data()) != nullptr);
    path_ = name;
  }
  ~Folder() { std::filesystem::remove_all(path_); }
  std::string operator/(const std::string& name) const { return path_ + "/" + name; }
  std::string put(const std::string& name, const std::string& text) const {
    std::ofstream(*this / name) << text;
    return *this / name;
  }

 private:
  std::string path_;
};

std::string read(const std::string& path) {
  std::ifstream in(path);
  return {std::istreambuf_iterator<char>(in), {}};
}

std::vector<std::pair<std::string, std::string>> all_of(SortedRows& rows) {
  std::vector<std::pair<std::string, std::string>> all;
  for (BytesView key, row; *rows.next(key, row);) all.emplace_back(key, row);
  return all;
}

std::string key_of(size_t number) { return "key " + std::to_string(10000 + number); }

constexpr const char* kSchema =
    "CREATE KEYSPACE shop WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1};\n"
    "CREATE TABLE shop.other (k int PRIMARY KEY);\n"
    "CREATE TABLE shop.prices (item text, day int, price int, tags set<text>, owner text static, "
    "PRIMARY KEY (item, day)) WITH default_time_to_live = 60;\nCREATE INDEX ON shop.prices (price);";

BuildOptions options_for(const Folder& folder, const std::string& from, const std::string& out) {
  BuildOptions options;
  options.table = "shop.prices";
  options.schema_file = folder.put("shop.cql", kSchema);
  options.from = from;
  options.out = folder / out;
  options.memory_bytes = 4u << 20;
  options.quiet = true;
  return options;
}

// Every row of a data set, as its partition's key and the row's price.
std::vector<std::string> rows_in(const std::string& path) {
  const auto folder = OsDisk::open(path);
  const auto set = read_data_set(**folder);
  REQUIRE(set);
  std::vector<std::string> rows;
  for (const DataSetFile& file : set->manifest.files) {
    const auto reader = SstableReader::open_at(**folder, file.name(), FileId{file.bucket + 1});
    REQUIRE(reader);
    REQUIRE((*reader)->verify());
    const ReadRange everything;
    const auto stream = (*reader)->stream(everything);
    for (Fragment fragment; *stream->next(fragment) == Step::fragment;) {
      if (fragment.kind == Fragment::Kind::partition) continue;
      std::string line = read_partition_prefix(fragment.prefix)->partition_key;
      RowReader row(fragment.row);
      for (CellView cell; row.next(cell);)
        if (!cell.has_path)
          line += cell.value.size() == 4 ? " " + std::to_string(load_big<int32_t>(cell.value.data()))
                                         : " " + std::string(cell.value);
      rows.push_back(line);
    }
  }
  std::ranges::sort(rows);
  return rows;
}

}  // namespace

TEST_SUITE("data set") {
  TEST_CASE("rows come out of the sorter by key, and of each key the last one") {
    for (const size_t bytes : {size_t{1} << 20, size_t{2000}}) {  // all in memory; in more runs than are merged at once
      CAPTURE(bytes);
      MemoryDisk disk;
      {
        RowSorter sorter(disk, "sort", bytes);
        for (size_t i = 0; i < 4000; ++i) REQUIRE(sorter.add(key_of(i * 7 % 1000), "row " + std::to_string(i)));
        const auto sorted = sorter.sort();
        REQUIRE(sorted);
        const auto all = all_of(**sorted);
        REQUIRE_EQ(all.size(), 1000);
        CHECK(std::ranges::is_sorted(all));
        CHECK_EQ(all[7], std::pair{key_of(7), std::string("row 3001")});
        CHECK_EQ(sorter.replaced(), 3000);
      }
      CHECK(disk.files.empty());
    }
  }

  TEST_CASE("hundreds of runs are rewritten only once before the last merge") {
    MemoryDisk disk;
    RowSorter sorter(disk, "sort", 500);
    for (size_t i = 0; i < 6000; ++i) REQUIRE(sorter.add(key_of(i * 7 % 6000), "row " + std::to_string(i)));
    const auto take_written = [&disk] {
      size_t bytes = 0;
      for (const auto& write : std::exchange(disk.writes, {})) bytes += write.second;
      return bytes;
    };
    const size_t spilled = take_written();
    CHECK_EQ(all_of(*sorter.sort().value()).size(), 6000);
    CHECK_LT(take_written(), spilled * 5 / 4);
  }

  TEST_CASE("the sorter frees the space of the rows that it has returned") {
    sim::run_sim(1, [](sim::SimWorld& world) -> Task<void> {
      SeededRng random(1);
      Bytes row;
      while (row.size() < 100'000) row.push_back(static_cast<char>(random.below(256)));
      RowSorter sorter(world.disk, "sort", size_t{5} << 19);
      for (size_t i = 0; i < 50; ++i) REQUIRE(sorter.add(key_of(i), row));
      const auto sorted = sorter.sort().value();
      const uint64_t before = world.disk.used_bytes();
      CHECK_EQ(std::ranges::count_if(all_of(*sorted), [&](const auto& one) { return one.second == row; }), 50);
      CHECK_LT(world.disk.used_bytes(), before / 3);
      co_return;
    });
  }

  TEST_CASE("a row that is larger than the memory is refused") {
    MemoryDisk disk;
    RowSorter sorter(disk, "sort", 1000);
    CHECK_EQ(sorter.add("k", std::string(2000, 'x')).error().code, Errc::invalid);
  }

  TEST_CASE("CSV and JSON lines give the same rows, and nulls leave nothing") {
    const Folder folder;
    const std::string csv = folder.put(
        "a.csv",
        "item,day,price,tags,owner\napple,1,10,\"{'red', 'round'}\",Ann\npear,1,,,\napple,1,11,,Bob\nfig,,,,Cid\n");
    const std::string json = folder.put(
        "a.json",
        "{\"item\": \"apple\", \"day\": 1, \"price\": 10, \"tags\": [\"red\", \"round\"], \"owner\": \"Ann\"}\n"
        "{\"item\": \"pear\", \"day\": 1, \"price\": null}\n\n{\"item\": \"apple\", \"day\": 1, \"price\": 11, "
        "\"owner\": \"Bob\"}");
    const auto built = build_data_set(options_for(folder, csv, "csv"));
    REQUIRE_MESSAGE(built, built.error().detail);
    CHECK_EQ(built->replaced, 2);  // a row, and the static columns of its partition
    CHECK_EQ(built->manifest.rows, 2);
    REQUIRE(seal_data_set(folder / "csv"));
    CHECK_EQ(rows_in(folder / "csv"), std::vector<std::string>{"apple 11", "apple Bob", "fig Cid", "pear"});
    REQUIRE(build_data_set(options_for(folder, json, "json")));
    REQUIRE(seal_data_set(folder / "json"));
    CHECK_EQ(rows_in(folder / "json"), std::vector<std::string>{"apple 11", "apple Bob", "pear"});
  }

  TEST_CASE("parts together are the bytes of the whole, built in whatever memory") {
    const Folder folder;
    const std::string pad(100, 'x');
    std::string rows = "item,day,price,owner\n";
    for (int i = 0; i < 7000; ++i)
      rows +=
          "item" + std::to_string(i % 3000) + "," + std::to_string(i % 7) + "," + std::to_string(i) + "," + pad + "\n";
    const std::string csv = folder.put("a.csv", rows);
    BuildOptions options = options_for(folder, csv, "whole");
    options.memory_bytes = 100'000;
    options.file_bytes = rows.size() / 2 + 1;
    REQUIRE(build_data_set(options));
    const auto whole = seal_data_set(folder / "whole");
    REQUIRE(whole);
    REQUIRE_EQ(whole->manifest.files.size(), 2);
    BuildOptions parts = options;
    parts.out = folder / "parts";
    parts.memory_bytes = 32u << 20;
    parts.parts = 2;
    REQUIRE(build_data_set(parts));
    CHECK_EQ(seal_data_set(folder / "parts").error().detail, "part 2 of 2 is missing in " + (folder / "parts"));
    parts.part = 2;
    REQUIRE(build_data_set(parts));
    const auto sealed = seal_data_set(folder / "parts");
    REQUIRE(sealed);
    CHECK_EQ(sealed->sha256, whole->sha256);
    for (const DataSetFile& file : whole->manifest.files)
      CHECK(read(folder / ("whole/" + file.name())) == read(folder / ("parts/" + file.name())));
    parts.parts = 4;
    CHECK_EQ(build_data_set(parts).error().code, Errc::config);
  }

  TEST_CASE("parts that were built from different rows make no data set") {
    const Folder folder;
    for (const uint32_t part : {1u, 2u}) {
      const std::string rows = "item,day,price\napple,1," + std::to_string(part) + "\n";
      BuildOptions options = options_for(folder, folder.put("a.csv", rows), "out");
      options.file_bytes = rows.size() / 2 + 1;
      options.part = part;
      options.parts = 2;
      REQUIRE(build_data_set(options));
    }
    const auto sealed = seal_data_set(folder / "out");
    REQUIRE_FALSE(sealed);
    CHECK(sealed.error().detail.ends_with("different schemas or input"));
  }

  TEST_CASE("a row that cannot be is refused with its file and line") {
    const Folder folder;
    const std::string csv = folder.put("a.csv", "item,day,price\napple,1,10\npear,1,green\n");
    BuildOptions options = options_for(folder, csv, "out");
    CHECK(build_data_set(options).error().detail.starts_with(csv + ": line 3: column price: "));
    options.errors_max = 1;
    const auto built = build_data_set(options);
    REQUIRE(built);
    CHECK_EQ(built->refused, 1);
    CHECK_EQ(built->manifest.rows, 1);
  }
}

}  // namespace ringlet::cli
