// Raft's conversations as text: tests/raft/*.txt, each a script (lines that begin with "> ") and what happened then. To write them
// anew after a change, and to review the difference as prose: RINGLET_WRITE_TRANSCRIPTS=1 build/debug/unit_tests -ts=raft_transcript
#include <doctest/doctest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <sstream>

#include "core/base/must.h"
#include "tests/unit/catalog/raft/raft_ring.h"

using namespace ringlet;
using namespace ringlet::raft;

namespace {

std::string name(const NodeId& node) { return std::to_string(node.raw[15]); }
std::string text(const Position& at) { return std::to_string(at.index.raw) + "/" + std::to_string(at.term.raw); }
std::string text(const std::set<NodeId>& nodes) {
  std::string all;
  for (const NodeId& node : nodes) all += (all.empty() ? "" : " ") + name(node);
  return all;
}
std::string text(const Members& members) {
  return "voters " + text(members.voters) + (members.learners.empty() ? "" : " learners " + text(members.learners));
}

std::string text(const Entry& entry) {
  const std::string at = text(Position{entry.index, entry.term});
  if (const Bytes* command = std::get_if<Bytes>(&entry.content))
    return at + " " + command->substr(0, command->find(' '));
  if (const Members* members = std::get_if<Members>(&entry.content)) return at + " " + text(*members);
  return at + " -";
}

struct Wording {
  std::string operator()(const AskVote& ask) const {
    return std::string(ask.trial ? "would you vote" : "vote") + " for me? My log ends at " + text(ask.last) +
           (ask.handed_over ? ", and the leader sends me" : "");
  }
  std::string operator()(const Vote& vote) const {
    return std::string(vote.granted ? "yes" : "no") +
           (vote.trial ? ", I would" + std::string(vote.granted ? "" : " not") : "");
  }
  std::string operator()(const Append& append) const {
    const std::string committed = "committed " + std::to_string(append.committed.raw);
    if (append.entries.empty()) return "I lead, " + committed;
    std::string entries = "after " + text(append.before) + ":";
    const size_t count = append.entries.size();
    for (size_t i = 0; i < std::min<size_t>(count, 4); ++i) entries += (i > 0 ? ", " : " ") + text(append.entries[i]);
    return entries + (count > 4 ? " ... " + text(append.entries.back()) : "") + "; " + committed;
  }
  std::string operator()(const Appended& appended) const {
    if (appended.accepted) return "we agree up to " + std::to_string(appended.index.raw);
    return "my log does not fit at " + std::to_string(appended.index.raw) + ", perhaps at " +
           std::to_string(appended.last.raw);
  }
  std::string operator()(const Snapshot& snapshot) const { return "snapshot of " + text(snapshot.through.at); }
  std::string operator()(const TakeOver&) const { return "take over"; }
  std::string operator()(const Forward& forward) const { return "somebody proposes " + forward.command; }
};

// Carries a script out and writes down what everybody said.
class Transcript {
 public:
  void command(const std::string& line) {
    std::istringstream in(line);
    std::string verb;
    in >> verb;
    std::vector<std::string> words;
    for (std::string word; in >> word;) words.push_back(word);
    const auto number = [&words](size_t i) { return i < words.size() ? std::stoi(words[i]) : 0; };
    if (verb == "ring") {
      std::set<NodeId> voters;
      for (const std::string& word : words) voters.insert(node_of(std::stoi(word)));
      for (const NodeId& voter : voters) ring_.add(voter.raw[15], voters);
    } else if (verb == "join") {
      ring_.add(number(0), {});
    } else if (verb == "tick") {
      for (int i = 0; i < std::max(1, number(1)); ++i) step(number(0), Tick{});
    } else if (verb == "elect") {
      elect(number(0));
    } else if (verb == "propose") {
      for (int i = 0; i < std::max(1, number(2)); ++i) step(number(0), Propose{words[1]});
    } else if (verb == "commit") {  // many, one by one
      for (int i = 0; i < number(2); ++i) {
        ring_.step(number(0), Propose{words[1]});
        while (!ring_.flights().empty())
          for (const Flight& flight : std::exchange(ring_.flights(), {})) ring_.deliver(flight);
      }
    } else if (verb == "propose_large") {
      step(number(0), Propose{words[1] + std::string(1u << 20, ' ')});
    } else if (verb == "members") {
      Members members;
      auto* into = &members.voters;
      for (size_t i = 1; i < words.size(); ++i)
        if (words[i] == "learners")
          into = &members.learners;
        else
          into->insert(node_of(number(i)));
      step(number(0), ChangeMembers{members});
    } else if (verb == "hand_over") {
      step(number(0), HandOver{node_of(number(1))});
    } else if (verb == "crash") {
      ring_.crash(number(0));
    } else if (verb == "start") {
      ring_.start(number(0));
    } else if (verb == "deliver") {
      deliver(words.empty() ? std::nullopt : std::optional(number(0)));
    } else if (verb == "deliver_once") {
      deliver_once(words.empty() ? std::nullopt : std::optional(number(0)));
    } else if (verb == "lose") {
      lost_ += ring_.flights().size();
      ring_.flights().clear();
    } else if (verb == "cut") {
      cut_.insert(node_of(number(0)));
    } else if (verb == "mend") {
      cut_.clear();
    } else if (verb == "show") {
      show();
    } else {
      FAIL("no such command: " << line);
    }
  }
  std::string take() { return std::exchange(out_, {}); }

 private:
  void say(const std::string& line) { out_ += line + "\n"; }

  void step(int node, const Input& input) { report(node_of(node), ring_.step(node, input)); }
  void report(const NodeId& node, const Output& output) {
    if (output.refused) say(name(node) + " refuses: " + output.refused->detail);
    const std::vector<Entry>& applied = output.apply;
    if (!applied.empty())
      say(name(node) + " applies " + text(applied.front()) +
          (applied.size() > 1 ? " ... " + text(applied.back()) : ""));
    if (output.install) say(name(node) + " takes the snapshot of " + text(output.applied->at));
    for (const Outgoing& outgoing : output.send)
      say(name(node) + " -> " + name(outgoing.to) + " in term " + std::to_string(outgoing.message.term.raw) + ": " +
          std::visit(Wording{}, outgoing.message.body));
  }

  // Time passes until this node asks for votes; the others only answer.
  void elect(int node) {
    for (int ticks = 0; !ring_.member(node).raft->leads(); ++ticks) {
      REQUIRE_LT(ticks, 10 * kElectionTicks);
      for (const auto& [id, member] : ring_.members())
        if (id != node_of(node) && member.raft && !member.raft->leads()) ring_.step(id, Tick{});
      ring_.flights().clear();
      step(node, Tick{});
      deliver();
    }
  }

  void deliver_once(std::optional<int> only_to) {
    const std::vector<Flight> now = std::exchange(ring_.flights(), {});
    for (const Flight& flight : now) {
      if (cut_.contains(flight.from) || cut_.contains(flight.to)) continue;
      if (only_to && flight.to != node_of(*only_to)) continue;
      auto message = decode_message(flight.bytes);
      MUST(message.has_value());
      report(flight.to, ring_.step(flight.to, Received{flight.from, *std::move(message)}));
    }
  }
  // Until nobody says anything any more. What goes to others than `only_to` at first is lost.
  void deliver(std::optional<int> only_to = std::nullopt) {
    deliver_once(only_to);
    while (!ring_.flights().empty()) deliver_once(std::nullopt);
  }

  void show() {
    for (const auto& [id, member] : ring_.members()) {
      if (!member.raft) {
        say(name(id) + " is down");
        continue;
      }
      const Raft& raft = *member.raft;
      const std::string role = raft.leads()    ? "leads"
                               : raft.leader() ? "follows " + name(*raft.leader())
                                               : "has no leader";
      say(name(id) + " " + role + " in term " + std::to_string(raft.term().raw) + "; log ends at " + text(raft.last()) +
          ", applied " + std::to_string(raft.committed().raw) + "; " + text(raft.members()));
    }
  }

  RaftRing ring_{1};
  std::set<NodeId> cut_;
  size_t lost_ = 0;
  std::string out_;
};

// The tests may run in the repository or in a build folder below it.
std::filesystem::path transcripts() {
  for (auto folder = std::filesystem::current_path();; folder = folder.parent_path()) {
    if (std::filesystem::exists(folder / "tests/raft")) return folder / "tests/raft";
    MUST(folder.has_relative_path());
  }
}

}  // namespace

TEST_SUITE("raft_transcript") {
  TEST_CASE("every conversation goes as it is written down") {
    size_t files = 0;
    for (const auto& file : std::filesystem::directory_iterator(transcripts())) {
      if (file.path().extension() != ".txt") continue;
      ++files;
      CAPTURE(file.path().filename().string());
      std::ifstream in(file.path());
      std::string written, now, line;
      Transcript transcript;
      while (std::getline(in, line)) {
        written += line + "\n";
        if (line.starts_with("> ")) {
          now += line + "\n";
          transcript.command(line.substr(2));
          now += transcript.take();
        } else if (line.empty() || line[0] == '#') {
          now += line + "\n";
        }
      }
      if (std::getenv("RINGLET_WRITE_TRANSCRIPTS") != nullptr)
        std::ofstream(file.path()) << now;
      else
        CHECK_EQ(now, written);
    }
    CHECK_GT(files, 0);
  }
}
