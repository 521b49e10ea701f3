// A corrupt sstable of a table is the node's finding damaged_files. The findings here are about the other files.
#include "core/features/verify/verify_spec.h"

#include "core/base/numbers.h"
#include "core/features/verify/file_recovery.h"
#include "core/features/verify/file_verifier.h"
#include "core/node/node.h"

namespace ringlet {
namespace {

void add_verify_services(Node& node, const FeatureContext& context) {
  const ServiceOptions& options = context.options;
  node.add_service(std::make_unique<FileVerifier>(node, options.verify_every_seconds.value_or(kVerifyEverySeconds)));
  node.add_service(std::make_unique<FileRecovery>(node, options.open_store, options.store_threads));
}

std::optional<Finding> find_corrupt_copies(Node& node) {
  const std::set<std::string> paths = node.service<FileVerifier>().progress().corrupt_copies;
  if (paths.empty()) return {};
  Finding found = make_finding(
      HealthLevel::warn, "A snapshot or an incremental backup is corrupt.",
      "A restore would lack rows of " + counted(paths.size(), "file") + ": " + in_a_row({paths.begin(), paths.end()}) +
          ".",
      "Take a new snapshot. This finding clears when you delete the snapshots and backups that have those files.");
  found.action_label = "Show snapshots";
  found.action_way = "#/backups";
  return found;
}

std::optional<Finding> find_corrupt_metadata(Node& node) {
  if (!node.service<FileVerifier>().is_metadata_corrupt()) return {};
  return make_finding(HealthLevel::warn, "The file metadata.db is corrupt.",
                      "Flushes and schema changes fail if they need the corrupt part.",
                      "Restart the node, which then rebuilds the file or says how to rejoin its ring.");
}

HealthCheck verification_check(Node& node) {
  const FileVerifier& verifier = node.service<FileVerifier>();
  const VerifyProgress progress = verifier.progress();
  const uint64_t every_seconds = verifier.every_seconds();
  return {"Verification", describe_verification(progress, every_seconds, node.time().now(), node.time().is_trusted()),
          progress.has_finished && every_seconds > 0 ? "good" : "quiet"};
}

}  // namespace

FeatureSpec verify_spec() {
  return {
      .add_services = add_verify_services,
      .health = {.findings = {{"corrupt_copies", find_corrupt_copies}, {"corrupt_metadata", find_corrupt_metadata}},
                 .check = verification_check},
  };
}

}  // namespace ringlet
