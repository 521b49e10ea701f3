// One pass over all input, then one over the sorted rows. Each part reads everything, and keeps the rows of its own buckets.
#include "cli/transfer/dataset/builder.h"

#include <sys/stat.h>

#include <algorithm>
#include <charconv>

#include "cli/client/progress.h"
#include "cli/transfer/dataset/input_rows.h"
#include "cli/transfer/dataset/row_maker.h"
#include "cli/transfer/dataset/row_sorter.h"
#include "core/base/checksum.h"
#include "core/base/murmur3.h"
#include "core/base/utf8.h"
#include "core/catalog/logins/sha256.h"
#include "core/data/data_set.h"
#include "core/data/keys.h"
#include "core/features/dataset/data_set_writer.h"
#include "core/os/os_disk.h"
#include "net/client/whole_file.h"

namespace ringlet::cli {
namespace {

constexpr uint64_t kRowsBetweenLooks = 1024;  // at the progress

std::string part_name(uint32_t part, uint32_t parts) {
  return "part-" + std::to_string(part) + "-of-" + std::to_string(parts);
}

// What a process that was killed has left.
Status clear_folder(Disk& disk, const std::string& folder) {
  TRY(const auto names, disk.list(folder));
  for (const std::string& name : names) {
    if (name == "LOCK") continue;
    const bool is_folder = name.ends_with('/');
    const std::string path = (folder.empty() ? "" : folder + "/") + name.substr(0, name.size() - (is_folder ? 1 : 0));
    if (is_folder) TRY_STATUS(clear_folder(disk, path));
    TRY_STATUS(disk.remove(path));
  }
  return {};
}

Status write_list(Disk& disk, const std::string& name, const std::string& text) {
  const std::string unfinished = name + ".unfinished";
  (void)disk.remove(unfinished);
  TRY(const auto file, disk.open(unfinished, OpenMode::create));
  TRY_STATUS(file->write_now(0, text));
  TRY_STATUS(file->sync_now());
  TRY_STATUS(disk.rename(unfinished, name));
  return disk.sync_directory("");
}

Result<std::string> read_list(Disk& disk, const std::string& name) {
  TRY(const auto file, disk.open(name, OpenMode::read));
  TRY(const uint64_t size, file->size_now());
  if (size > kDataSetManifestBytesMax) return fail(Errc::invalid, name + " is too large");
  std::string text(size, '\0');
  TRY(const size_t read, file->read_now(0, text));
  text.resize(read);
  return text;
}

struct Input {
  std::string path;
  uint64_t bytes = 0;
};

// In the order of their names, so that "the last row counts" means the same everywhere.
Result<std::vector<Input>> files_in(const std::string& from) {
  std::vector<std::string> paths;
  for (std::string_view rest = from; !rest.empty();) {
    const size_t end = std::min(rest.find(','), rest.size());
    if (end != 0) paths.emplace_back(rest.substr(0, end));
    rest.remove_prefix(std::min(end + 1, rest.size()));
  }
  std::vector<Input> inputs;
  for (const std::string& path : paths) {
    if (path == "-")
      return fail(Errc::config, "--from cannot read stdin, because each part of a data set reads all of the input");
    if (struct stat about{}; ::stat(path.c_str(), &about) != 0 || !S_ISDIR(about.st_mode)) {
      TRY(const auto text, TextInput::open(path, Encoding::utf8));
      inputs.push_back({path, text->bytes()});
      continue;
    }
    const size_t before = inputs.size();
    TRY(const auto folder, OsDisk::open(path));
    TRY(const auto names, folder->list(""));
    for (const std::string& name : names) {
      if (name.ends_with('/') || name.starts_with('.')) continue;
      TRY(const auto one, TextInput::open(path + "/" + name, Encoding::utf8));
      inputs.push_back({path + "/" + name, one->bytes()});
    }
    if (inputs.size() == before) return fail(Errc::not_found, "the directory " + path + " contains no files");
  }
  if (inputs.empty()) return fail(Errc::config, "--from specifies no files");
  return inputs;
}

// A part's list begins with this line, by which parts of different input are told apart: yesterday's, say, of a machine that has failed today.
Result<std::string> input_line(const std::vector<Input>& inputs) {
  RunningChecksum checksum;
  checksum.begin(0);
  for (const Input& input : inputs) {
    TRY(const auto text, TextInput::open(input.path, Encoding::utf8));
    for (bool ended = false; !ended;) {
      TRY(const Bytes piece, text->read());
      checksum.add(piece);
      ended = piece.empty();
    }
  }
  return R"({"input": )" + std::to_string(checksum.value()) + ",\n";
}

class Build final : private InputRows {
 public:
  Build(const BuildOptions& options, TableFile table, std::vector<Input> inputs, RowSorter& sorter, uint8_t bits)
      : options_(options),
        table_(std::move(table)),
        inputs_(std::move(inputs)),
        sorter_(sorter),
        bits_(bits),
        first_((uint64_t{options.part - 1} << bits) / options.parts),
        end_((uint64_t{options.part} << bits) / options.parts),
        file_options_(options.file),
        progress_("dataset build", options.quiet) {
    for (const Column* column : table_.table->star()) {
      all_.types.push_back(column->type);
      constexpr ColumnRole kRoles[] = {ColumnRole::partition_key, ColumnRole::clustering, ColumnRole::static_column,
                                       ColumnRole::regular};
      all_.columns.push_back({column->name, kRoles[static_cast<size_t>(column->kind)], false, false, column->position});
    }
    for (const Input& input : inputs_) bytes_ += input.bytes;
  }

  Status read_all() {
    for (const Input& input : inputs_) {
      file_options_.path = input.path;
      TRY_STATUS(read_input_file(file_options_, all_, notes_, *this));
      done_ += input.bytes;
    }
    return {};
  }
  uint64_t refused() const { return refused_; }
  double seconds() const { return progress_.seconds(); }
  void end() { progress_.clear(); }

 private:
  bool is_mine(Token token) const {
    const uint32_t bucket = bucket_of(token, bits_);
    return first_ <= bucket && bucket < end_;
  }

  Status begin(const FileColumns& columns) override {
    file_ = &columns;
    TRY(RowMaker maker, RowMaker::of_columns(table_, columns.columns, options_.written));
    maker_ = std::make_unique<RowMaker>(std::move(maker));
    return {};
  }

  bool wants(const CsvRecord& record, std::span<const FileField> fields) override {
    return options_.parts == 1 || !is_of_other_part(record, fields, *file_);
  }

  Status take(const Result<CqlValues>& row, Place place) override {
    if (++rows_ % kRowsBetweenLooks == 0) progress_.update(done_ + place.bytes_read, bytes_, rows_);
    const auto keep = [this](BytesView key, BytesView stored) {
      return is_mine(token_of_prefix(key)) ? sorter_.add(key, stored) : Status{};
    };
    const Status added = row ? maker_->make(*row, keep) : fail(row.error());
    return added ? Status{} : refuse(place, added.error());
  }

  void note(const std::string& text, Place place) override {
    progress_.clear();
    std::fprintf(stderr, "dataset build: %s\n", located(text, place).c_str());
  }

  std::string located(const std::string& text, Place place) const {
    return file_options_.path + ": " + place.unit + " " + std::to_string(place.number) + ": " + printable(text);
  }

  // Reads no more of a record than its partition key: most are of other parts.
  bool is_of_other_part(const CsvRecord& record, std::span<const FileField> fields, const FileColumns& file) const {
    const auto& key = table_.table->partition_key;
    std::vector<Bytes> values(key.size());
    size_t found = 0;
    for (size_t i = 0, at = 0; i < std::min(fields.size(), record.fields.size()); ++i) {
      if (!fields[i].column) continue;
      const TableColumn& column = file.columns[at];
      const Type& type = *file.types[at++];
      if (column.role != ColumnRole::partition_key) continue;
      auto value = value_of(record.fields[i], column, type, options_.file);
      if (!value || !*value) return false;  // whoever reads all of it says what is wrong
      values[static_cast<size_t>(std::ranges::find(key, column.name, &Column::name) - key.begin())] =
          **std::move(value);
      ++found;
    }
    if (found != key.size()) return false;
    const auto whole = make_partition_key(*table_.table, {values.begin(), values.end()});
    return whole && !is_mine(token_of(*whole));
  }

  Status refuse(Place place, const Error& error) {
    if (error.code != Errc::invalid) return fail(error);
    if (++refused_ > options_.errors_max)
      return fail(Errc::invalid,
                  located(error.detail, place) +
                      (options_.errors_max == 0 ? " (use --max-errors N to tolerate N rejected rows)" : ""));
    if (refused_ <= 10) note(error.detail, place);
    return {};
  }

  const BuildOptions& options_;
  const TableFile table_;
  const std::vector<Input> inputs_;
  RowSorter& sorter_;
  const uint8_t bits_;
  const uint64_t first_, end_;  // buckets of this part
  FileColumns all_;             // of the table
  FileOptions file_options_;    // of the file that is being read
  const FileColumns* file_ = nullptr;
  std::unique_ptr<RowMaker> maker_;
  ValueNotes notes_;
  uint64_t bytes_ = 0, done_ = 0, rows_ = 0, refused_ = 0;
  Progress progress_;
};

// Of as many buckets as make such files.
uint8_t bits_for(uint64_t input_bytes, uint64_t file_bytes) {
  uint8_t bits = 0;
  while (bits < kDataSetBitsMax && (input_bytes >> bits) > file_bytes) ++bits;
  return bits;
}

Result<BuildSummary> build_once(const BuildOptions& options, const WriteAttempts& attempts) {
  const auto name = TableName::parse(options.table);
  if (!name) return fail(Errc::config, "the table must be given as KEYSPACE.TABLE, not '" + options.table + "'");
  if (options.format_version < kFirstFormat.raw || options.format_version > kNewestFormat.raw)
    return fail(Errc::config, "--format-version must be between 1 and " + to_string(kNewestFormat));
  TRY(TableFile table, read_table_file(options.schema_file, *name));
  TRY(std::vector<Input> inputs, files_in(options.from));
  uint64_t bytes = 0;
  for (const Input& input : inputs) bytes += input.bytes;
  BuildSummary summary;
  summary.manifest.table = table.table;
  summary.manifest.bits = bits_for(bytes, options.file_bytes);
  if (options.parts > uint32_t{1} << summary.manifest.bits)
    return fail(Errc::config, "too many parts: input of this size yields only " +
                                  std::to_string(1u << summary.manifest.bits) +
                                  " files, and each part needs at least one");
  TRY(const auto out, OsDisk::open(options.out));
  if (const auto there = out->exists(std::string(kDataSetManifest)); there && *there)
    return fail(Errc::exists, options.out + " already contains a data set: specify another directory with --out");
  const std::string part = part_name(options.part, options.parts), work = part + ".building";
  TRY(const auto folder, OsDisk::open(options.out + "/" + work));
  auto lock = folder->lock("LOCK");
  if (!lock) return fail(lock.error().code, "another process is building " + part + " in " + options.out);
  TRY_STATUS(clear_folder(*folder, ""));
  TRY(const std::string first_line, options.parts > 1 ? input_line(inputs) : "{");
  TRY(const auto temp, OsDisk::open(options.temp.empty() ? options.out + "/" + work : options.temp));
  {
    // Several builds may share a --temp: the set's own folder, which is locked, tells their runs apart.
    const Token own = token_of(whole_path(options.out).value_or(options.out));
    RowSorter sorter(*temp, part + "-" + std::to_string(own.raw), options.memory_bytes / 2);
    Build build(options, std::move(table), std::move(inputs), sorter, summary.manifest.bits);
    const Status read = build.read_all();
    build.end();
    TRY_STATUS(read);
    TRY(const auto sorted, sorter.sort());
    DataSetWriter writer(*out, *folder, work, summary.manifest, options.format_version >= kColumnBlocksFormat,
                         &attempts);
    while (true) {
      BytesView key, row;
      TRY(const bool more, sorted->next(key, row));
      if (!more) break;
      TRY_STATUS(writer.add(key, row));
    }
    TRY_STATUS(writer.finish());
    summary.refused = build.refused();
    summary.replaced = sorter.replaced();
    summary.seconds = build.seconds();
  }
  TRY_STATUS(clear_folder(*folder, ""));
  lock->reset();
  (void)folder->remove("LOCK");
  TRY_STATUS(out->remove(work));
  TRY_STATUS(write_list(*out, part + ".json", first_line + encode_data_set(summary.manifest).substr(1)));
  return summary;
}

}  // namespace

Result<BuildSummary> build_data_set(const BuildOptions& options) {
  const auto warn = [](const Error& error) { std::fprintf(stderr, "dataset build: %s\n", error.detail.c_str()); };
  for (WriteAttempts attempts({.on_mismatch = warn});;)
    if (auto built = build_once(options, attempts); built || !attempts.retry()) return built;
}

TableId SealedDataSet::id() const {
  Bytes hash;
  MUST(from_hex(sha256, hash));
  return data_set_id(hash);
}

Result<SealedDataSet> read_data_set(Disk& folder) {
  TRY(const std::string text, read_list(folder, std::string(kDataSetManifest)));
  SealedDataSet sealed;
  TRY(sealed.manifest, decode_data_set(text));
  Sha256 hash;
  hash.add(text);
  sealed.sha256 = hash.finish_as_hex();
  return sealed;
}

Result<SealedDataSet> seal_data_set(const std::string& path) {
  TRY(const auto folder, OsDisk::open(path));
  if (const auto there = folder->exists(std::string(kDataSetManifest)); there && *there) return read_data_set(*folder);
  TRY(const auto names, folder->list(""));
  uint32_t parts = 0;
  for (const std::string& name : names) {
    constexpr std::string_view kBegin = "part-", kMiddle = "-of-";
    const size_t middle = name.find(kMiddle);
    if (!name.starts_with(kBegin) || !name.ends_with(".json") || middle == std::string::npos) continue;
    uint32_t of = 0;
    (void)std::from_chars(name.data() + middle + kMiddle.size(), name.data() + name.size(), of);
    if (parts != 0 && of != parts)
      return fail(Errc::invalid, path + " mixes parts of builds split into " + std::to_string(parts) + " and " +
                                     std::to_string(of) + ": build the data set again in an empty directory");
    parts = of;
  }
  if (parts == 0) return fail(Errc::not_found, path + " contains no data set parts");
  DataSetManifest whole;
  std::string first_line;
  for (uint32_t part = 1; part <= parts; ++part) {
    const std::string name = part_name(part, parts) + ".json";
    const auto text = read_list(*folder, name);
    if (!text)
      return fail(Errc::invalid,
                  "part " + std::to_string(part) + " of " + std::to_string(parts) + " is missing in " + path);
    auto one = decode_data_set(*text);
    if (!one) return fail(Errc::invalid, path + "/" + name + ": " + one.error().detail);
    Bytes definition, first_definition;
    ByteWriter out(definition), first_out(first_definition);
    encode_table(*one->table, out);
    if (whole.table) encode_table(*whole.table, first_out);
    if (!whole.table) first_line = text->substr(0, text->find('\n'));
    if (whole.table && (definition != first_definition || one->bits != whole.bits || !text->starts_with(first_line)))
      return fail(Errc::invalid, "parts 1 and " + std::to_string(part) + " were built from different schemas or input");
    whole.table = one->table;
    whole.bits = one->bits;
    whole.rows += one->rows;
    whole.partitions += one->partitions;
    for (const DataSetFile& file : one->files) {
      TRY(const auto there, folder->open(file.name(), OpenMode::read));
      TRY(const uint64_t size, there->size_now());
      if (size != file.bytes)
        return fail(Errc::corrupt, path + "/" + file.name() + " is incomplete: build that part again");
      whole.files.push_back(file);
    }
  }
  TRY_STATUS(write_list(*folder, std::string(kDataSetManifest), encode_data_set(whole)));
  for (uint32_t part = 1; part <= parts; ++part) TRY_STATUS(folder->remove(part_name(part, parts) + ".json"));
  return read_data_set(*folder);
}

}  // namespace ringlet::cli
