// DeliveryPlaces: which deliveries may run now, when there are more destinations than requests that fit into memory. Pure.
//
// Always holds
//   - at most kDeliveriesMax run at once
//   - half of the places are only for servers without a running delivery, so one that hangs with a thousand destinations delays no other
//   - with up to kDestinationsLeast destinations, none waits
#pragma once

#include <cstddef>
#include <set>
#include <string>
#include <string_view>

#include "core/features/alerts/sender.h"

namespace ringlet::alerts {

class DeliveryPlaces {
 public:
  bool has_place_for(std::string_view url) const {
    return servers_.size() < (servers_.contains(server_of(url)) ? kDeliveriesMax / 2 : kDeliveriesMax);
  }
  void take(std::string_view url) { servers_.emplace(server_of(url)); }
  void give_back(std::string_view url) { servers_.erase(servers_.find(server_of(url))); }

 private:
  static_assert(kDestinationsLeast <= kDeliveriesMax / 2);
  static std::string_view server_of(std::string_view url) {
    return url.substr(0, url.find_first_of("/?", url.find("//") + 2));
  }

  std::multiset<std::string, std::less<>> servers_;  // one for each running delivery
};

}  // namespace ringlet::alerts
