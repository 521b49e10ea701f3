// Applier: how a node applies a setup file by itself. net/admin/setup implements it, because a file's rules are the bodies of routes.
// A data node has one: node.find_service<setup::Applier>(). Used on shard 0.
//
// Always holds
//   - a file takes effect as a whole or not at all, and applying it again changes nothing
//   - secret files of a hub's setup are read only from the directory of `serve --setup-secrets`, which no route or file can change
//   - a setup on trial, its way back and the entry kTrialEntry are stored by one command, and so is their end
//   - errors and notes contain no secret
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/base/result.h"
#include "core/catalog/catalog_command.h"
#include "core/env/task.h"

namespace ringlet::setup {

inline constexpr size_t kFileBytesMax = size_t{512} << 10;
inline constexpr const char* kTrialEntry = "fleet/trial";

struct Outcome {
  std::vector<std::string> changes, notes;  // each is one line
  std::vector<std::pair<std::string, uint16_t>>
      hub_addresses;  // `addresses` of the file's [hub], which the caller applies
};

// What a setup on trial does to a site, together with those that it has interrupted.
struct Change {
  const CatalogEntries &before, &after;  // the first has the MQTT rules and sources of the last proven setup
  std::set<std::string> sections;        // in which it changes something
  std::set<std::string> outgoing;  // the filters of MQTT rules that it replaces, which stay until their successors work
  std::set<std::string> titles = {};               // of the file's items
  std::set<std::string> targets = {};              // the titles of new and changed uplinks and alert destinations
  std::map<std::string, std::string> alerts = {};  // by "keyspace.table": one that reads it, or a roll-up of it
};

// The caller has checked the signature and that the revision is not an older one.
struct HubSetup {
  std::string text, site;  // UTF-8
  uint64_t revision = 0;
  bool is_first_of_key = false;                    // the revisions of earlier setups do not count
  std::function<Bytes(const Change&)> trial = {};  // pure; gives the value of kTrialEntry. Empty: there is no trial
};

class Applier {
 public:
  virtual ~Applier() = default;
  // Errc::invalid: the file does not fit this node, and the message begins with its line. Any other error may pass by itself.
  // A setup that changes nothing has no trial.
  virtual Task<Result<Outcome>> apply_from_hub(HubSetup setup) = 0;
  // Undoes the setup on trial, and sets `entries` in the same command. Returns the titles of what stays, so that nothing is lost.
  virtual Task<Result<std::vector<std::string>>> go_back(std::vector<SetEntry> entries) = 0;
  // The filters of MQTT rules that replace others, and have stored nothing yet. They may outlast a trial.
  virtual std::set<std::string> awaited_rules() = 0;
  virtual Task<Status> retire_for(std::set<std::string> working) = 0;  // removes what waited only for these of them
  // Shortens the retentions that have waited for the trial, and removes the way back and kTrialEntry.
  virtual Task<Status> end_trial() = 0;
  virtual Task<Status> reach_destination(std::string name) = 0;  // of alerts. It connects, and sends nothing
  virtual std::vector<std::string> differences() = 0;  // from the hub's last setup, such as "alert warm was removed"
  virtual std::string exported() const = 0;            // the present setup as a file
  virtual std::string problem() const = 0;             // why the node's own file is not applied; empty if it is
};

}  // namespace ringlet::setup
