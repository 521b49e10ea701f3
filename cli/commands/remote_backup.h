// What `snapshot`, `restore` and `backup` share for backups in a directory or an S3 bucket.
#pragma once

#include "cli/commands/admin_options.h"
#include "cli/commands/store_options.h"

namespace ringlet::cli {

struct RemoteBackupCall {
  const AdminOptions& admin;
  const StoreOptions& store;
  std::string destination;  // empty: the route takes none
  const char* method = "POST";
  std::string route;  // below /api/v1/remote-backups
};
// Adds the destination to `body`, shows the job's progress on a terminal, prints the response and returns the exit code.
int call_remote_backups(const RemoteBackupCall& call, Json body, const std::function<void(const Json&)>& print);

// The body that asks for a snapshot or backup of `target`: KEYSPACE.TABLE, KEYSPACE, or "" for all tables.
Result<Json> snapshot_request(const std::string& name, const std::string& target);

void print_remote_notes(const Json& outcome);
void print_remote_outcome(const Json& outcome);
void print_remote_list(const Json& response);
void print_remote_status(const Json& status);

}  // namespace ringlet::cli
