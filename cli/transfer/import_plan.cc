// The whole file is read, by the code that imports it.
#include "cli/transfer/import_plan.h"

#include "cli/client/text_table.h"
#include "cli/transfer/line_importer.h"
#include "cli/transfer/line_protocol_file.h"
#include "cli/transfer/missing_table.h"
#include "core/base/json.h"

namespace ringlet::cli {
namespace {

using Json = nlohmann::json;

constexpr size_t kHeadBytes = 256u << 10;

Status plan_lines(const LineImportOptions& options, Json& plan) {
  TRY(plan["notes"], describe_lines(options));
  return {};
}

// The import reports a file that cannot be read.
std::string header_note(const FileOptions& options) {
  auto source = ImportSource::open(options);
  if (!source || !source->find_own_columns(options) || source->next() != CsvReader::Next::record) return {};
  return note_on_header_zone(*source, options);
}

Status plan_table(const ImportOptions& options, Json& plan) {
  const auto table = TableName::parse(options.table);
  if (!table) return fail(Errc::config, "this is not line protocol, so its table must be given as KEYSPACE.TABLE");
  TRY(CqlClient client, CqlClient::connect(options.target));
  if (const auto facts = facts_of(client, *table); facts) {
    plan["notes"].push_back("the table " + options.table + " exists; the file's rows replace those with the same key");
    return {};
  } else if (facts.error().code != Errc::not_found) {
    return fail(facts.error());
  }
  TRY(const TableProposal proposal,
      propose_table({.options = options.file, .errors_max = options.errors_max}, wishes_of(options)));
  plan["statement"] = proposal.statement(table->cql());
  plan["rows"] = proposal.rows;
  plan["partition_key"] = proposal.partition_key;
  plan["clustering"] = proposal.clustering;
  plan["needed_flags"] = proposal.needed_flags;
  plan["notes"] = proposal.notes;
  if (proposal.replaced_rows > 0) plan["notes"].push_back(repeats_text(proposal.replaced_rows, proposal.rows));
  for (const ProposedColumn& column : proposal.columns) {
    Json& one = plan["columns"].emplace_back();
    one["name"] = column.name;
    one["type"] = to_cql(*native_type(column.type));
    one["example"] = column.example;
  }
  return {};
}

std::string text_of(const Json& plan) {
  std::string text = "format: " + plan.value("format", "");
  if (plan.contains("statement")) text += '\n' + printable(plan.value("statement", ""));
  if (const std::string flags = plan.value("needed_flags", ""); !flags.empty()) text += "\nthe import needs " + flags;
  for (const Json& note : plan["notes"]) text += '\n' + printable(note.get<std::string>());
  return text;
}

}  // namespace

Result<std::string> import_plan(const ImportOptions& options, const std::string& precision,
                                const std::string& default_policy, bool as_json) {
  TRY(const auto input, TextInput::open(options.file.path, options.file.encoding, {}, true));
  if (input->bytes() == 0) return fail(Errc::invalid, "--dry-run needs a file that is neither empty nor a pipe");
  TRY_STATUS(input->skip_lines(options.file.lines_skipped));
  TRY(const BytesView head, input->peek(kHeadBytes));
  const size_t dot = options.table.find('.');
  const bool has_points = dot == std::string::npos ? may_be_line_protocol(head) || is_annotated(head)
                                                   : !refuse_line_protocol(head, options.file.columns.empty());
  const bool is_json = options.file.columns.empty() && JsonRecords::of_file(head, 1);
  Json plan;
  plan["format"] = is_annotated(head) ? "annotated CSV" : has_points ? "line protocol" : is_json ? "JSON" : "CSV";
  plan["notes"] = Json::array();
  const Status planned = has_points ? plan_lines({.keyspace = options.table.substr(0, dot),
                                                  .default_policy = default_policy,
                                                  .precision = precision,
                                                  .file = options.file},
                                                 plan)
                                    : plan_table(options, plan);
  if (!planned) return fail(planned.error().code, printable(planned.error().detail));
  if (const std::string note = has_points ? "" : header_note(options.file); !note.empty())
    plan["notes"].push_back(note);
  return as_json ? plan.dump(-1, ' ', true, Json::error_handler_t::replace) : text_of(plan);
}

}  // namespace ringlet::cli
