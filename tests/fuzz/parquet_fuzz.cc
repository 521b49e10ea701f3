// Any bytes as a Parquet file: its rows, as values of several types, or an error.
#include "core/formats/parquet/parquet_reader.h"
#include "tests/fuzz/read_only_disk.h"

using namespace ringlet;

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  constexpr int kRowsMost = 2000;
  const Bytes bytes(reinterpret_cast<const char*>(data), size);
  const auto reader = ParquetReader::open(std::make_unique<fuzz::ReadOnlyFile>(bytes), "x");
  if (!reader) return 0;
  size_t wanted = 0;
  for (size_t i = 0; i < (*reader)->fields(); ++i) wanted += (*reader)->want({i}) ? 1 : 0;
  const TypeRef text = native_type(TypeKind::text), number = native_type(TypeKind::int_);
  const TypeRef types[] = {text, number, native_type(TypeKind::timestamp), list_type(text, false),
                           map_type(text, text, false)};
  for (int i = 0; i < kRowsMost; ++i) {
    const auto more = (*reader)->next();
    if (!more || !*more) return 0;
    for (size_t at = 0; at < wanted; ++at)
      for (const TypeRef& type : types) (void)(*reader)->value(at, *type);
  }
  return 0;
}
