// A new keyspace gets as many replicas as the ring has nodes, up to three.
#include "cli/transfer/missing_table.h"

#include <algorithm>
#include <cstdio>

#include "cli/client/text_table.h"
#include "cli/transfer/table_proposal.h"
#include "core/base/numbers.h"
#include "core/data/identifier.h"

namespace ringlet::cli {
namespace {

constexpr size_t kFileSampleBytes = 4u << 20, kPipeSampleBytes = 256u << 10, kReplicasMax = 3;

Result<TableProposal> proposal_for(ImportSource& source, const ImportOptions& options) {
  const size_t wanted = source.input().bytes() > 0 ? kFileSampleBytes : kPipeSampleBytes;
  TRY(const BytesView text, source.peek(wanted));
  ProposalWishes wishes{.key = options.key};
  for (const ConstantColumn& constant : options.constants) wishes.constants.push_back(column_name_of(constant.name));
  return propose_table(text, text.size() < wanted, options.file, wishes);
}

Status run(CqlClient& client, const std::string& statement) {
  TRY(const CqlAnswer answer, client.query(statement));
  if (const auto* error = std::get_if<CqlError>(&answer.body))
    return fail(Errc::invalid, statement + " failed: " + error->message);
  std::fprintf(stderr, "import: %s\n", printable(statement).c_str());
  return {};
}

Status create_missing_keyspace(CqlClient& client, const std::string& keyspace) {
  TRY(const CqlRows known, rows_of(client.query("SELECT keyspace_name FROM system_schema.keyspaces")));
  if (std::ranges::any_of(known.rows, [&](const auto& row) { return row[0] == keyspace; })) return {};
  TRY(const CqlRows peers, rows_of(client.query("SELECT peer FROM system.peers")));
  return run(client, "CREATE KEYSPACE " + quote_if_needed(keyspace) +
                         " WITH replication = {'class': 'SimpleStrategy', 'replication_factor': " +
                         std::to_string(std::min(peers.rows.size() + 1, kReplicasMax)) + "}");
}

}  // namespace

Status create_missing_table(CqlClient& client, const TableName& table, ImportSource& source,
                            const ImportOptions& options) {
  const std::string missing = "there is no table " + options.table;
  // Reading a pipe could wait for ever, only to fail.
  if (!options.creates_table && source.input().bytes() == 0)
    return fail(Errc::not_found, missing + "; add --create to create it from the first rows");
  const auto proposal = proposal_for(source, options);
  if (!proposal) return fail(Errc::not_found, missing + ", and none can be proposed: " + proposal.error().detail);
  const std::string statement = proposal->statement(table.cql());
  if (!options.creates_table || !proposal->needed_flags.empty()) {
    const char* const create = options.creates_table ? "" : proposal->needed_flags.empty() ? "--create" : "--create ";
    return fail(Errc::not_found,
                missing + "; add " + create + proposal->needed_flags + " to create it as: " + statement);
  }
  TRY_STATUS(create_missing_keyspace(client, table.keyspace));
  TRY_STATUS(run(client, statement));
  if (proposal->replaced_rows > 0)
    std::fprintf(stderr,
                 "import: the primary key repeats in %s of the first %s, and the last row of a key wins. To keep all "
                 "rows, drop the table and import again with --key NAME,...\n",
                 grouped(proposal->replaced_rows).c_str(), counted(proposal->sampled_rows, "row").c_str());
  return {};
}

}  // namespace ringlet::cli
