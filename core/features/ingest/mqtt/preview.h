// What a rule would store for one message. It runs the code that stores messages, on a copy of the schema. Pure.
//
// It knows neither the publisher's permissions nor the rows that are already stored.
#pragma once

#include "core/features/ingest/mqtt/message_source.h"

namespace ringlet::ingest {

inline constexpr size_t kPreviewBytesMax = 16u << 10, kPreviewRowsMax = 20;

struct Preview {
  struct Cell {
    std::string column, type, json;
    bool is_new = false;  // the column would be created
  };
  struct Row {
    std::string table;
    std::vector<Cell> cells = {};
  };

  size_t points = 0;
  std::vector<Row> rows = {};  // the first kPreviewRowsMax
  std::string rejection = {};
  std::vector<std::string> skipped = {};  // why members would be left out
  std::vector<std::string> suggestions = {};
};

// `change` applies to the stored rule with its filter, or else describes a new rule. Errc::invalid if that rule would be refused.
Result<Preview> preview_message(const SchemaRef& schema, const CatalogEntries& entries, const Identity& who,
                                const RuleChange& change, Message message);

}  // namespace ringlet::ingest
