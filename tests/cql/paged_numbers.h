// Runs statements at QUORUM for the models of grouping, with a given page size and memory. Every page stays within both.
#pragma once

#include <doctest/doctest.h>

#include <bit>
#include <optional>
#include <string>
#include <vector>

#include "core/env/run_on.h"
#include "tests/cql/with_node.h"
#include "tests/sim/sim_cluster.h"

namespace ringlet::paged_numbers {

using Cell = std::optional<double>;
using Cells = std::vector<Cell>;

// All pages of a statement whose result has only doubles, bigints and timestamps.
inline Task<Result<std::vector<Cells>>> ask(Node& node, std::string text, int32_t page_size = -1,
                                            size_t memory = 16u << 20) {
  MemoryBudget budget(memory);
  const RequestContext context{.clock = node.env().clock, .memory = &budget};
  ClientState client;
  QueryOptions options;
  options.consistency = Consistency::quorum;
  options.page_size = page_size;
  std::vector<Cells> rows;
  for (Bytes state;; options.paging_state = state) {
    const auto query = [&] { return node.processor(ShardId{0}).query(text, options, client, context); };
    CO_TRY(const QueryResult result, co_await run_on(node.shards()[ShardId{0}].executor, query));
    const auto* page = std::get_if<RowsResult>(&result.body);
    if (page == nullptr) co_return rows;
    CHECK_LE(page->row_count, static_cast<uint32_t>(page_size));
    CHECK_FALSE(budget.short_of(memory));
    ByteReader in(page->cells);
    for (uint32_t i = 0; i < page->row_count; ++i) {
      Cells& row = rows.emplace_back();
      for (const auto& column : page->metadata->columns) {
        if (in.big<int32_t>() < 0)
          row.emplace_back();
        else if (column.type->kind == TypeKind::double_)
          row.emplace_back(std::bit_cast<double>(in.big<int64_t>()));
        else
          row.emplace_back(in.big<int64_t>());
      }
    }
    if (!page->paging_state) co_return rows;
    state = *page->paging_state;
  }
}

inline Task<void> tell(Node& node, std::string text) {
  const auto done = co_await ask(node, std::move(text));
  sim::require_ok(done ? Status{} : fail(done.error()));
}

}  // namespace ringlet::paged_numbers
