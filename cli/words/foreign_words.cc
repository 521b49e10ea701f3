// `ringlet cql` has cqlsh's main flags already. The others that scripts often pass change nothing here, so they are dropped.
#include "cli/words/foreign_words.h"

#include <algorithm>
#include <cstddef>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "cli/words/usage.h"

namespace ringlet::cli {

std::vector<std::string_view> own_words(const std::vector<std::string_view>& arguments) {
  constexpr std::string_view kDroppedWithValue[] = {"--cqlversion", "--protocol-version", "--connect-timeout",
                                                    "--request-timeout"};
  constexpr std::string_view kDropped[] = {"--no-color", "--color", "-C", "--debug", "--disable-history"};
  if (arguments.empty()) return {};
  const std::string_view program = arguments.front();
  if (program.substr(program.rfind('/') + 1) != "cqlsh") return {arguments.begin() + 1, arguments.end()};
  std::vector<std::string_view> words{"cql", "--cqlsh"};
  for (size_t i = 1; i < arguments.size(); ++i) {
    const std::string_view word = arguments[i], flag = word.substr(0, word.find('='));
    if (std::ranges::count(kDroppedWithValue, flag) > 0)
      i += flag == word ? 1U : 0U;
    else if (word == "--version")
      return {word};
    else if (std::ranges::count(kDropped, word) == 0)
      words.push_back(word == "--ssl" ? "--tls" : word);
  }
  return words;
}

std::string_view advice_for_command(std::string_view unknown) {
  constexpr std::pair<std::string_view, std::string_view> kAdvice[] = {
      {"start,run,up,server,daemon", "did you mean serve?"},
      {"stop,down,shutdown,drain", "stop a node with Ctrl-C, SIGTERM or `systemctl stop ringlet`"},
      {"restart", "did you mean ring restart?"},
      {"update", "`ringlet manual upgrade` says how to install a new release"},
      {"user,users,login,password,passwd", "did you mean role?"},
      {"revoke,permission,permissions", "did you mean grant?"},
      {"shell,cqlsh,query,sql", "did you mean cql?"},
      {"chart,dashboard,overview", "did you mean tile?"},
      {"cluster,node,nodes", "did you mean ring?"},
      {"health,info", "did you mean status?"}};
  for (const auto& [words, advice] : kAdvice)
    if (std::ranges::count(split_list(words), unknown) > 0) return advice;
  return {};
}

}  // namespace ringlet::cli
