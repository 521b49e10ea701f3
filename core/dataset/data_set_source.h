// Where the files of a data set come from: a folder, or a web server. A seam, which the simulator plays as well. Each call blocks its
// thread for one piece at most.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "core/base/bytes.h"
#include "core/base/result.h"

namespace ringlet {

class DataSetStream {
 public:
  virtual ~DataSetStream() = default;
  virtual Result<Bytes> read() = 0;  // the next piece, at most kDataSetPieceBytes; empty at the end
};
inline constexpr size_t kDataSetPieceBytes = 64u << 10;  // hashed without a pause, perhaps on the core of a shard

class DataSetSource {
 public:
  virtual ~DataSetSource() = default;
  virtual Result<std::unique_ptr<DataSetStream>> open(const std::string& name) = 0;  // a file, from its beginning on
};
// Errc::config: it is no address of one.
using OpenDataSetSource = std::function<Result<std::unique_ptr<DataSetSource>>(const std::string& address)>;

}  // namespace ringlet
