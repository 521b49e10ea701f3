// manifest.json of a data set: what its files are, and by which SHA-256 each is known. The set itself is known by that of the manifest.
//
// Version 1, JSON
//   {"format": 1, "table": "ks.t", "definition": HEX, "bits": B, "rows": N, "partitions": N,
//    "files": [{"name": "00012-1f2e3d4c.sst", "bytes": N, "rows": N, "sha256": HEX}, ...]}
//   definition   encode_table() of the table that the files were written for
//   bits         the ring is cut into 2^bits equal buckets, and a file holds one: its name begins with the bucket's number
//   files        by bucket, each once; buckets without rows have none
// A name is a bucket and the beginning of the file's own hash, nothing else: no manifest can lead out of its folder.
#pragma once

#include <string>
#include <vector>

#include "core/data/schema.h"

namespace ringlet {

inline constexpr uint8_t kDataSetBitsMax = 15;
inline constexpr size_t kDataSetManifestBytesMax = 32u << 20;
inline constexpr std::string_view kDataSetManifest = "manifest.json";

struct DataSetFile {
  uint32_t bucket = 0;
  uint64_t bytes = 0, rows = 0;
  std::string sha256;  // in hexadecimal

  std::string name() const;
  friend bool operator==(const DataSetFile&, const DataSetFile&) = default;
};

struct DataSetManifest {
  TableRef table;
  uint8_t bits = 0;
  uint64_t rows = 0, partitions = 0;
  std::vector<DataSetFile> files;

  uint64_t bytes() const;
};

uint32_t bucket_of(Token token, uint8_t bits);

std::string encode_data_set(const DataSetManifest& manifest);
Result<DataSetManifest> decode_data_set(std::string_view text);  // Errc::invalid says what is wrong with it

}  // namespace ringlet
