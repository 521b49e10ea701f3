// DeletionCheck: reads back what a request has deleted, and warns if data with timestamps in the future has survived.
// It is used only while such data may exist (core/time/future_data_hint.h), and it never fails the request.
#pragma once

#include "core/query/modify.h"

namespace ringlet {

class DeletionCheck {
 public:
  // A part of the warning if it is certain that data has survived.
  static constexpr const char* kHasSurvivors = " did not remove data whose write timestamp is in the future (";

  void keep_deletions(const std::vector<Mutation>& mutations);  // before they are written
  // After they were written. `present` is the node's time. Empty: there is nothing to warn of.
  Task<std::string> warning(const ModifyRequest& request, Timestamp present, Coordinator& coordinator,
                            RequestContext context) const;

 private:
  std::vector<Mutation> deletions_;
};

}  // namespace ringlet
