// Written by hand, read as JSON: whoever looks at it finds a file a line.
#include "core/features/dataset/data_set_manifest.h"

#include <algorithm>
#include <charconv>

#include "core/data/json.h"

namespace ringlet {
namespace {

constexpr size_t kBucketDigits = 5, kHashDigits = 8, kSha256Digits = 64;
constexpr uint64_t kFormat = 1;

std::unexpected<Error> wrong(const std::string& what) {
  return fail(Errc::invalid, "invalid data set manifest: " + what);
}

const JsonValue* member(const JsonValue& object, std::string_view name, JsonValue::Kind kind) {
  if (object.kind != JsonValue::Kind::object) return nullptr;
  const auto at = std::ranges::find(object.names, name);
  if (at == object.names.end()) return nullptr;
  const JsonValue& found = object.items[static_cast<size_t>(at - object.names.begin())];
  return found.kind == kind ? &found : nullptr;
}

Result<uint64_t> number_of(const JsonValue& object, const char* name, uint64_t most = UINT64_MAX) {
  const JsonValue* found = member(object, name, JsonValue::Kind::number);
  uint64_t number = 0;
  if (found != nullptr) {
    const char* end = found->text.data() + found->text.size();
    const auto read = std::from_chars(found->text.data(), end, number);
    if (read.ec == std::errc{} && read.ptr == end && number <= most) return number;
  }
  return wrong(std::string("\"") + name + "\" is missing or not a valid number");
}

Result<std::string> text_of(const JsonValue& object, const char* name) {
  if (const JsonValue* found = member(object, name, JsonValue::Kind::string)) return found->text;
  return wrong(std::string("\"") + name + "\" is missing");
}

bool is_hash(std::string_view text) {
  return text.size() == kSha256Digits && text.find_first_not_of("0123456789abcdef") == std::string_view::npos;
}

Result<DataSetFile> decode_file(const JsonValue& entry, uint8_t bits) {
  DataSetFile file;
  TRY(const std::string name, text_of(entry, "name"));
  TRY(file.sha256, text_of(entry, "sha256"));
  TRY(file.bytes, number_of(entry, "bytes"));
  TRY(file.rows, number_of(entry, "rows"));
  if (!is_hash(file.sha256)) return wrong("a file's hash is invalid");
  (void)std::from_chars(name.data(), name.data() + std::min(name.size(), kBucketDigits), file.bucket);
  if (file.name() != name || file.bucket >> bits != 0) return wrong("a file's name does not match its bucket and hash");
  return file;
}

std::string line_of(const DataSetFile& file) {
  return R"({"name": ")" + file.name() + R"(", "bytes": )" + std::to_string(file.bytes) + R"(, "rows": )" +
         std::to_string(file.rows) + R"(, "sha256": ")" + file.sha256 + "\"}";
}

}  // namespace

std::string DataSetFile::name() const {
  std::string digits = std::to_string(bucket);
  if (digits.size() < kBucketDigits) digits.insert(0, kBucketDigits - digits.size(), '0');
  return digits + "-" + sha256.substr(0, kHashDigits) + ".sst";
}

uint64_t DataSetManifest::bytes() const {
  uint64_t sum = 0;
  for (const DataSetFile& file : files) sum += file.bytes;
  return sum;
}

uint32_t bucket_of(Token token, uint8_t bits) {
  const uint64_t place = static_cast<uint64_t>(token.raw) ^ (uint64_t{1} << 63);
  return bits == 0 ? 0 : static_cast<uint32_t>(place >> (64 - bits));
}

std::string encode_data_set(const DataSetManifest& manifest) {
  Bytes definition;
  ByteWriter out(definition);
  encode_table(*manifest.table, out);
  std::string text =
      "{\"format\": 1, \"table\": " + json_quoted(manifest.table->keyspace + "." + manifest.table->name) +
      ",\n \"bits\": " + std::to_string(manifest.bits) + ", \"rows\": " + std::to_string(manifest.rows) +
      ", \"partitions\": " + std::to_string(manifest.partitions) + ",\n \"definition\": \"" + to_hex(definition) +
      "\",\n \"files\": [";
  for (const DataSetFile& file : manifest.files)
    text += (&file == &manifest.files.front() ? "\n  " : ",\n  ") + line_of(file);
  return text + "]}\n";
}

Result<DataSetManifest> decode_data_set(std::string_view text) {
  if (text.size() > kDataSetManifestBytesMax) return wrong("it is too large");
  const auto json = parse_json(text);
  if (!json) return wrong(json.error().detail);
  TRY(const uint64_t format, number_of(*json, "format"));
  if (format != kFormat) return wrong("it has format " + std::to_string(format) + ", and this program reads format 1");
  DataSetManifest manifest;
  TRY(const std::string hex, text_of(*json, "definition"));
  Bytes definition;
  if (!from_hex(hex, definition)) return wrong("its definition is not hexadecimal");
  ByteReader in(definition);
  TRY(manifest.table, decode_table(in));
  if (!in.done()) return wrong("its definition is too long");
  TRY(const uint64_t bits, number_of(*json, "bits", kDataSetBitsMax));
  manifest.bits = static_cast<uint8_t>(bits);
  TRY(manifest.rows, number_of(*json, "rows"));
  TRY(manifest.partitions, number_of(*json, "partitions"));
  const JsonValue* files = member(*json, "files", JsonValue::Kind::array);
  if (files == nullptr) return wrong("it has no list of files");
  for (const JsonValue& entry : files->items) {
    TRY(DataSetFile file, decode_file(entry, manifest.bits));
    if (!manifest.files.empty() && manifest.files.back().bucket >= file.bucket)
      return wrong("its files are not in the order of their buckets");
    manifest.files.push_back(std::move(file));
  }
  return manifest;
}

}  // namespace ringlet
