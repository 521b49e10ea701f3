// The answer keeps its own bytes and the order of its members, because scripts read it.
#include "cli/commands/ring_health.h"

#include <algorithm>
#include <cstdio>

#include "cli/client/text_table.h"
#include "core/base/json.h"

namespace ringlet::cli {
namespace {

constexpr size_t kEndangeredTablesShownMax = 10;

// `status` has already printed what this node finds about the ring.
bool is_printed_already(const Json& answer, const Json& finding) {
  if (finding.at("local") == true || !answer.contains("health")) return false;
  const Json& own = answer.at("health").at("findings");
  return std::any_of(own.begin(), own.end(), [&](const Json& one) { return one.at("code") == finding.at("code"); });
}

// Empty if nothing is wrong. A node that is down has a finding and a state of its own.
std::string node_health_text(const Json& answer, const Json& node) {
  if (const std::string why = node.value("unknown", ""); !why.empty())
    return why == "it is down" ? "" : "Its health is unknown, because " + why + ".";
  const Json& finding = node.at("finding");
  if (finding.is_null() || finding.at("level") == "note" || is_printed_already(answer, finding)) return "";
  return finding.at("title").get<std::string>() + " (" + finding.at("level").get<std::string>() + ", " +
         finding.at("code").get<std::string>() + ")";
}

void print_endangered(const Json& tables) {
  std::string names;
  for (size_t i = 0; i < std::min(tables.size(), kEndangeredTablesShownMax); ++i)
    names += (i == 0 ? "" : ", ") + tables.at(i).get<std::string>();
  std::printf("Some rows of %s%s have at most one sound replica. Run `ringlet status` on the unhealthy nodes.\n",
              printable(names).c_str(), tables.size() > kEndangeredTablesShownMax ? " and other tables" : "");
}

}  // namespace

Result<std::string> with_ring_health(Result<std::string> answer, const AdminAddress& address) {
  const size_t end = answer ? answer->find_last_not_of(" \n", answer->rfind('}') - 1) : std::string::npos;
  if (end == std::string::npos || !Json::parse(*answer, nullptr, false).is_object()) return answer;
  const auto health = ask_admin(address, "GET", "/api/v1/ring/health");
  if (!health || !Json::parse(*health, nullptr, false).is_object()) return answer;
  std::string member = ",\n  \"ring_health\": ";
  for (const char c : health->substr(0, health->rfind('}') + 1)) member.append(1, c).append(c == '\n' ? "  " : "");
  answer->insert(end + 1, member);
  return answer;
}

void print_peer_findings(const Json& answer) {
  if (!answer.contains("ring_health")) return;
  std::vector<std::pair<std::string, std::string>> lines;  // the text, and the addresses that have it
  for (const Json& node : answer.at("ring_health").at("nodes")) {
    const std::string text = node_health_text(answer, node);
    if (text.empty() || node.at("self") == true) continue;
    const auto line = std::ranges::find(lines, text, &std::pair<std::string, std::string>::first);
    if (line == lines.end())
      lines.emplace_back(text, node.at("address").get<std::string>());
    else
      line->second += ", " + node.at("address").get<std::string>();
  }
  if (!lines.empty()) std::puts("Worst findings of the other nodes:");
  for (const auto& [text, addresses] : lines)
    std::printf("  %s: %s\n", printable(addresses).c_str(), printable(text).c_str());
  if (has_endangered_rows(answer)) print_endangered(answer.at("ring_health").at("endangered_tables"));
  if (!lines.empty()) std::puts("");
}

std::string finding_cell(const Json& answer, const std::string& host_id) {
  if (!answer.contains("ring_health")) return "";
  for (const Json& node : answer.at("ring_health").at("nodes")) {
    if (node.at("host_id") != host_id || node_health_text(answer, node).empty()) continue;
    const Json& finding = node.at("finding");
    if (finding.is_null()) return "unknown";
    return printable(finding.at("code").get<std::string>() + " (" + finding.at("level").get<std::string>() + ")");
  }
  return "";
}

void print_node_faults(const Json& answer) {
  if (!answer.contains("ring_health")) return;
  for (const Json& node : answer.at("ring_health").at("nodes"))
    if (const Json& finding = node.at("finding");
        !finding.is_null() && finding.at("level") == "bad" && finding.at("local") == true)
      std::printf("%s: %s\n", printable(node.at("address").get<std::string>()).c_str(),
                  printable(finding.at("title").get<std::string>()).c_str());
  if (has_endangered_rows(answer)) print_endangered(answer.at("ring_health").at("endangered_tables"));
}

bool has_endangered_rows(const Json& answer) {
  return answer.contains("ring_health") && !answer.at("ring_health").value("endangered_tables", Json::array()).empty();
}

bool has_troubled_peer(const Json& answer) {
  if (!answer.contains("ring_health")) return false;
  const Json& nodes = answer.at("ring_health").at("nodes");
  return std::any_of(nodes.begin(), nodes.end(), [](const Json& node) {
    return node.at("self") == false && !node.at("finding").is_null() && node.at("finding").at("level") != "note" &&
           node.at("finding").at("local") == true;
  });
}

}  // namespace ringlet::cli
