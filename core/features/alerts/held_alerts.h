// HeldAlerts: what Alertmanager has recently been told. It notifies nobody of an alert that ends within its group_wait, so ends are held
// back. Pure.
//
// Always holds
//   - every breach is first sent as firing, and stays so for the hold time, which is running time
//   - nothing here is stored: Alertmanager itself ends an alert that is no longer repeated
#pragma once

#include <map>
#include <span>
#include <vector>

#include "core/env/clock.h"
#include "core/features/alerts/queue.h"

namespace ringlet::alerts {

class HeldAlerts {
 public:
  void set_hold(Duration hold) { hold_ = hold; }

  std::vector<ChangeRef> to_send(std::span<const ChangeRef> changes, Instant now) const;  // one for each alert
  void note_delivered(std::span<const ChangeRef> changes, Instant now);
  void add_repeats(std::vector<ChangeRef>& firing, Instant now);  // appends the alerts that have recently ended
  Instant next_end() const;                                       // of a hold that add_repeats() has not seen ending

 private:
  struct Held {
    ChangeRef fired{}, end{};
    Instant until{};
    bool is_new = false;
  };
  std::map<uint64_t, Held> after(std::span<const ChangeRef> changes, Instant now) const;

  Duration hold_{};
  std::map<uint64_t, Held> alerts_;  // by alert_hash()
};

}  // namespace ringlet::alerts
