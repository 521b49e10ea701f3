// UplinkRequest: one call of UplinkTarget::write(), with the rows that one or more tables have selected.
//
// Always holds
//   - each table's scheduler sees only the answers to its own rows
//   - a table whose rows the target had no room for is left as it was
#pragma once

#include <vector>

#include "core/features/uplink/sender/table_sender.h"

namespace ringlet {

class UplinkRequest {
 public:
  UplinkRequest(UplinkConnection& connection, const Clock& clock) : connection_(connection), clock_(clock) {}

  void add(TableSender& table);     // if it has selected rows
  void remove(TableSender& table);  // before its next turn
  bool is_empty() const { return tables_.empty(); }
  bool is_due() const;  // it is full, or its first rows have waited long enough for others

  Task<const TableSender*> send();  // returns the first table that the target had no room for, or null

 private:
  Task<const TableSender*> settle(std::vector<TableSender::Exchange> exchanges, Status link);

  UplinkConnection& connection_;
  const Clock& clock_;
  std::vector<TableSender*> tables_;
  RowQuota size_;
  Instant due_at_ = kNever;
};

}  // namespace ringlet
