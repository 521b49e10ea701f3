// Uploads: the file that the console imports. The node keeps it in its data directory and runs `ringlet import` on it as a child process,
// so the results are the command's, and no file can stall a shard.
//
// Always holds
//   - there is at most one file and one child, and only the role that sent the file can see or use it
//   - the child has that role's permissions (login_ticket.h)
//   - the file is deleted when it is imported, discarded or left unused, and when the node stops or starts
// Used on shard 0's loop.
#pragma once

#include "cli/client/child_process.h"
#include "cli/serve/import_run.h"
#include "cli/serve/login_ticket.h"
#include "core/env/task_group.h"
#include "net/admin/routes.h"

namespace ringlet::cli {

class Uploads {
 public:
  Uploads(Node& node, LoginTicket& ticket, std::string data_directory, OwnPorts ports)
      : node_(node), ticket_(ticket), data_directory_(std::move(data_directory)), ports_(std::move(ports)) {}

  void add_to(http::Routes& routes);
  void run() { watching_.spawn(watch()); }
  Task<void> stop();

 private:
  struct Upload {
    std::string id;
    RoleId owner;
    uint64_t bytes = 0, received = 0, room_bytes = 0;
    Instant used{};
    const char* state = "receiving";
    bool is_dry_run = false;
    ImportOutput output = {};
    std::string rejected = {};
  };
  using Step = Task<Status> (Uploads::*)(const http::Call&, const Identity&);

  Task<http::Response> change(Step step, const http::Call& call, const Identity& who);
  Task<http::Response> report(const Identity& who);
  Status check_own(const http::Call& call, const Identity& who) const;
  Task<Status> begin(const http::Call& call, const Identity& who);
  Task<Status> append(const http::Call& call, const Identity& who);
  Task<Status> start_import(const http::Call& call, const Identity& who);
  Task<Status> discard(const http::Call& call, const Identity& who);
  Task<Status> clear();
  Task<Status> on_disk(std::function<Status(Disk&)> work);
  Task<void> follow_child();
  Task<void> watch();

  Node& node_;
  LoginTicket& ticket_;
  const std::string data_directory_;
  const OwnPorts ports_;
  Semaphore one_change_{1};  // of the next two
  std::optional<Upload> upload_;
  std::unique_ptr<Child> child_;
  bool is_stopping_ = false;
  Event changed_;
  TaskGroup watching_;
};

}  // namespace ringlet::cli
