// A new keyspace gets as many replicas as the ring has nodes, up to three.
#include "cli/transfer/missing_table.h"

#include <algorithm>
#include <cstdio>

#include "cli/client/text_table.h"
#include "cli/transfer/repeated_keys.h"
#include "cli/transfer/table_proposal.h"
#include "core/data/identifier.h"

namespace ringlet::cli {
namespace {

constexpr size_t kPipeSampleBytes = 256u << 10, kReplicasMax = 3;
constexpr uint64_t kUnaskedBytesMax = 64u << 20;  // of a file that is read only to print a proposal

Result<SurveyInput> survey_input(ImportSource& source, const ImportOptions& options) {
  SurveyInput input{.options = options.file, .errors_max = options.errors_max};
  if (source.input().bytes() > 0 || source.input().can_go_on()) return input;
  for (size_t wanted = kPipeSampleBytes;; wanted *= 4) {
    TRY(const BytesView text, source.peek(wanted));
    input.text = text;
    input.is_all = text.size() < wanted;
    if (input.is_all || text.find('\n') != text.rfind('\n') || wanted > CsvReader::kRecordBytesMax) return input;
  }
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
  const std::string create = "CREATE KEYSPACE " + quote_if_needed(keyspace) +
                             " WITH replication = {'class': 'SimpleStrategy', 'replication_factor': ";
  if (run(client, create + "'auto'}")) return {};
  // Cassandra and earlier releases need a number.
  TRY(const CqlRows peers, rows_of(client.query("SELECT peer FROM system.peers")));
  return run(client, create + std::to_string(std::min(peers.rows.size() + 1, kReplicasMax)) + "}");
}

}  // namespace

ProposalWishes wishes_of(const ImportOptions& options) {
  ProposalWishes wishes{.key = options.key, .types = options.types};
  for (const ConstantColumn& constant : options.constants) wishes.constants.push_back(column_name_of(constant.name));
  return wishes;
}

Result<bool> create_missing_table(CqlClient& client, const TableName& table, ImportSource& source,
                                  const ImportOptions& options) {
  const std::string missing = "there is no table " + options.table;
  // Reading a pipe could wait for ever, only to fail.
  if (!options.creates_table && (source.input().bytes() == 0 || source.input().bytes() > kUnaskedBytesMax))
    return fail(Errc::not_found, missing + "; add --create to create it from the file");
  TRY(const SurveyInput input, survey_input(source, options));
  const auto proposal = propose_table(input, wishes_of(options));
  if (!proposal) return fail(Errc::not_found, missing + ", and none can be proposed: " + proposal.error().detail);
  const std::string statement = proposal->statement(table.cql());
  if (!options.creates_table || !proposal->needed_flags.empty()) {
    const char* const create = options.creates_table ? "" : proposal->needed_flags.empty() ? "--create" : "--create ";
    return fail(Errc::not_found,
                missing + "; add " + create + proposal->needed_flags + " to create it as: " + statement);
  }
  TRY_STATUS(create_missing_keyspace(client, table.keyspace));
  TRY_STATUS(run(client, statement));
  for (const std::string& note : proposal->notes) std::fprintf(stderr, "import: %s\n", printable(note).c_str());
  if (input.is_all && proposal->replaced_rows > 0)
    std::fprintf(stderr, "import: %s\n", repeats_text(proposal->replaced_rows, proposal->rows).c_str());
  return input.is_all;
}

}  // namespace ringlet::cli
