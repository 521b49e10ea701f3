// Names are quoted, so a user's text never becomes part of a statement.
#include "cli/commands/admin_statement.h"

#include <cstddef>
#include <cstdio>
#include <string>

#include "cli/client/text_table.h"
#include "core/base/json.h"
#include "core/data/identifier.h"

namespace ringlet::cli {
namespace {

Result<std::string> post_statement(const AdminOptions& admin, const Json& request) {
  return ask_admin(admin.address, "POST", "/api/v1/query",
                   request.dump(-1, ' ', false, Json::error_handler_t::replace));
}

}  // namespace

Result<Json> rows_of_statement(const AdminOptions& admin, const std::string& text) {
  constexpr size_t kStatementPagesMax = 1000;
  Json request = {{"text", text}, {"format", "objects"}}, rows = Json::array();
  for (size_t pages = 0; pages < kStatementPagesMax; ++pages) {
    TRY(const std::string response, post_statement(admin, request));
    const Json page = Json::parse(response, nullptr, false);
    if (!page.is_object()) return fail(Errc::protocol, "the node's response is not a JSON object");
    for (const Json& row : page.value("rows", Json::array())) {
      if (!row.is_object())
        return fail(Errc::protocol, "the node's release lacks this command: upgrade it, or use CQL");
      rows.push_back(row);
    }
    request["page_state"] = page.value("page_state", Json());
    if (request["page_state"].is_null()) return rows;
  }
  return fail(Errc::protocol, "the result does not end: " + text);
}

int run_statement(const AdminOptions& admin, const std::string& text, const std::string& done) {
  return print_answer(post_statement(admin, {{"text", text}}), admin.json, [&done](const Json& json) {
    std::printf("%s\n", printable(done).c_str());
    std::fflush(stdout);
    for (const Json& warning : json.value("warnings", Json::array()))
      std::fprintf(stderr, "warning: %s\n", printable(warning.get<std::string>()).c_str());
  });
}

Result<std::string> cql_target(const std::string& name) {
  TRY_STATUS(whole_name(name));
  const auto [keyspace, table] = split_name(name);
  if (table.empty()) return "KEYSPACE " + quote_if_needed(keyspace);
  return "TABLE " + quote_if_needed(keyspace) + "." + quote_if_needed(table);
}

}  // namespace ringlet::cli
