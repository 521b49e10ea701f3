// One line for the start as a whole; further ones only for what had to be mended.
#include "core/node/startup/start_story.h"

#include <algorithm>

#include "core/base/numbers.h"

namespace ringlet {
namespace {

constexpr size_t kNamesTold = 5;  // of files: the others are counted

LogLine line(LogLevel level, std::string component, std::string text) {
  return {.at = {}, .level = level, .component = std::move(component), .text = std::move(text)};
}

std::string listed(const std::vector<std::string>& names) {
  std::string text;
  for (size_t i = 0; i < std::min(names.size(), kNamesTold); ++i) text += (i == 0 ? "" : "; ") + names[i];
  if (names.size() > kNamesTold) text += "; and " + std::to_string(names.size() - kNamesTold) + " more";
  return text;
}

LogLine beginning(const StartFacts& facts, const RebuildReport& rebuild, const LogReplayReport& log) {
  if (facts.is_new && rebuild.why.empty())
    return line(LogLevel::info, "node", "created a new, empty node in " + facts.place);
  const std::string came_back = counted(facts.replayed_writes, "write") + " replayed from the commit log";
  if (facts.ended_in_order || !rebuild.why.empty())  // how the last run ended was in the metadata.db that is lost
    return line(LogLevel::info, "node",
                "opened the node in " + facts.place + (facts.ended_in_order ? " after a clean shutdown" : "") +
                    (facts.replayed_writes == 0 ? "" : "; " + came_back));
  std::string text =
      "opened the node in " + facts.place + " after an unclean shutdown (a power cut, a crash, or kill -9)";
  if (facts.replayed_writes > 0) text += "; " + came_back;
  if (log.torn_tail) text += "; the incomplete end of the commit log was discarded: " + log.torn;
  return line(LogLevel::warning, "node", std::move(text));
}

// A rebuild names the files that it left out; the same start has moved them.
std::vector<std::string> strays_besides(const StrayReport& strays, const RebuildReport& rebuild) {
  std::vector<std::string> others;
  for (const std::string& moved : strays.quarantined) {
    const bool told = std::ranges::any_of(rebuild.left_out, [&moved](const std::string& left) {
      std::string path = left.substr(0, left.find(": "));
      std::ranges::replace(path, '/', '_');  // as its name in quarantine/ begins
      return moved.contains(path);
    });
    if (!told) others.push_back(moved);
  }
  return others;
}

}  // namespace

std::vector<LogLine> story_of_start(const StartFacts& facts, const RebuildReport& rebuild, const LogReplayReport& log,
                                    const StrayReport& strays) {
  std::vector<LogLine> story = {beginning(facts, rebuild, log)};
  const auto tell = [&story](LogLevel level, std::string text) {
    story.push_back(line(level, "storage", std::move(text)));
  };
  if (!rebuild.why.empty())
    tell(LogLevel::warning, "metadata.db was rebuilt from the other files, with " + counted(rebuild.tables, "table") +
                                " and " + counted(rebuild.files, "sstable") + ", because " + rebuild.why);
  if (!rebuild.left_out.empty())
    tell(LogLevel::warning, counted(rebuild.left_out.size(), "sstable") +
                                " could not be used and went to quarantine/: " + listed(rebuild.left_out));
  for (const std::string& hole : log.holes) tell(LogLevel::error, "corruption in the commit log: " + hole);
  if (const auto others = strays_besides(strays, rebuild); !others.empty())
    tell(LogLevel::warning,
         counted(others.size(), "file") + " not created by this node went to quarantine/: " + listed(others));
  for (const std::string& left : strays.left)
    tell(LogLevel::warning, left + ": the file is obsolete and takes up space until a later start can delete it");
  return story;
}

}  // namespace ringlet
