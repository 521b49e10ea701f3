// A line names the partition by its token, which finds the partition (WHERE token(...) = ...) and puts no key into the log.
#include "core/node/upkeep/file_guardrails.h"

#include <algorithm>

#include "core/data/keys.h"
#include "core/query/guardrail_checks.h"

namespace ringlet {
namespace {

struct Teller {
  TableRef table;
  const Guardrails& guardrails;
  Log& log;

  void check(Guardrail which, uint64_t number, const std::string& subject, BytesView prefix) const {
    if (!guardrails.may_say(which, number)) return;
    const std::string what =
        subject + table->keyspace + "." + table->name + " with token " + std::to_string(token_of_prefix(prefix).raw);
    std::vector<std::string> warnings;
    if (const Status fine = guardrails.check(which, number, what, warnings); !fine)
      log.error("storage", fine.error().detail);
    for (const std::string& warning : warnings) log.warning("storage", warning);
  }
};

}  // namespace

PartitionWatch watch_guardrails(const TableRef& table, const Guardrails& guardrails, Log& log) {
  const Teller teller{table, guardrails, log};
  PartitionWatch watch;
  if (guardrails.bounds(Guardrail::partition_size) || guardrails.bounds(Guardrail::partition_tombstones))
    watch.partition = [teller](BytesView prefix, uint64_t bytes, uint64_t tombstones) {
      teller.check(Guardrail::partition_size, bytes, "", prefix);
      teller.check(Guardrail::partition_tombstones, tombstones, "", prefix);
    };
  if (has_collections(*table) &&
      (guardrails.bounds(Guardrail::items_per_collection) || guardrails.bounds(Guardrail::collection_size)))
    watch.row = [teller](BytesView prefix, BytesView row) {
      for (const CollectionSize& size : collection_sizes(row, *teller.table)) {
        const std::string subject = size.column->name + " in a row of ";
        teller.check(Guardrail::items_per_collection, size.items, subject, prefix);
        teller.check(Guardrail::collection_size, size.bytes, subject, prefix);
      }
    };
  return watch;
}

}  // namespace ringlet
