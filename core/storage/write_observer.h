// WriteObserver: sees each write of a shard as it becomes visible. On the shard's executor. Nothing here may wait or fail.
#pragma once

#include "core/base/bytes.h"

namespace ringlet {

struct ReadingBlock;
struct Table;

class WriteObserver {
 public:
  virtual ~WriteObserver() = default;
  virtual void written(const Table& table, BytesView mutation) = 0;  // its body
  virtual void written(const ReadingBlock& block) = 0;
};

}  // namespace ringlet
