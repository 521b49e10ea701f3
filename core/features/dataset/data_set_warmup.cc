// Tokens spread evenly over a file, so seeks to evenly spaced tokens meet its index blocks. The file's reader keeps those.
#include "core/features/dataset/data_set_warmup.h"

#include <algorithm>
#include <cstdint>

#include "core/base/result.h"
#include "core/base/types.h"
#include "core/base/uuid.h"
#include "core/data/read_range.h"
#include "core/data/token_range.h"
#include "core/env/request_context.h"
#include "core/env/task.h"
#include "core/storage/shard/shard.h"
#include "core/storage/stream/fragment.h"

namespace ringlet {
namespace {

constexpr uint64_t kFileBytesPerSeek = uint64_t{256} << 10;  // an index block usually covers more than twice as much
constexpr uint64_t kWarmingSeeksMax = 8192;

Task<Status> seek_token(Shard& shard, TableId set, Token token, RequestContext context) {
  const ReadRange range = range_of_tokens(token, token);
  CO_TRY(const auto read, shard.engine.read(set, range));
  for (Fragment fragment;;) {
    CO_TRY(const Step step, read->stream().next(fragment));
    if (step != Step::blocked) co_return Status{};
    CO_TRY_STATUS(co_await read->stream().load(context));
  }
}

}  // namespace

Task<Status> warm_index(Shard& shard, TableId set, RequestContext context) {
  CO_TRY(const auto files, shard.engine.live_files(set));
  for (const auto& file : files) {
    const uint64_t seeks = std::min<uint64_t>(file.bytes / kFileBytesPerSeek, kWarmingSeeksMax / files.size());
    const auto first = static_cast<uint64_t>(file.first_token.raw);
    const uint64_t width = static_cast<uint64_t>(file.last_token.raw) - first;
    for (uint64_t seek = 1; seek <= seeks; ++seek) {
      CO_TRY_STATUS(context.check());
      const Token token{static_cast<int64_t>(first + (width / seeks * seek))};
      CO_TRY_STATUS(co_await seek_token(shard, set, token, context));
      co_await shard.executor.yield();
    }
  }
  co_return Status{};
}

}  // namespace ringlet
