// RestartOperation: restarts a node by a request, by the operator's command, or by asking the operator, for a node that has no restart route.
#pragma once

#include "cli/rolling/rolling.h"

namespace ringlet::cli {

class RestartOperation final : public NodeOperation {
 public:
  // `command`: for the shell, run once for each node in place of the request; empty: none.
  RestartOperation(const RingClient& ring, std::string command, uint32_t timeout_s)
      : ring_(ring), command_(std::move(command)), timeout_s_(timeout_s) {}

  Status plan(RollingStep& step, const RingSurvey& survey) override;
  Status begin(RollingStep& step, const RingSurvey& survey) override;
  Status verify(RollingStep& step, const RingSurvey& survey) override;

 private:
  void choose_method(RollingStep& step, const RingSurvey& survey) const;
  Status request(RollingStep& step, const std::string& body) const;
  Status run_command(const RingNode& node) const;

  const RingClient& ring_;
  const std::string command_;
  const uint32_t timeout_s_;
};

}  // namespace ringlet::cli
