// DnsChannel: questions for addresses to the name servers of resolv.conf. c-ares sends, repeats and checks them, and Asio waits.
//
// Always holds: it asks for exactly the name that it is given, without the search list.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "net/client/io/asio_loop.h"

namespace ringlet::client {

// What has arrived for one name.
struct DnsAnswer {
  enum class Outcome : uint8_t { open, answered, no_such_name, failed, silent };
  struct Family {
    Outcome outcome = Outcome::open;
    std::vector<std::string> addresses{};
    SteadyTime ended{};
  };
  Family v4, v6;

  SteadyTime settles_at() const;  // from then on, the family that is missing is no longer worth waiting for
  bool is_settled() const { return settles_at() <= std::chrono::steady_clock::now(); }
  std::vector<std::string> addresses() const;  // IPv4 first
};

class DnsChannel {
 public:
  static Result<std::unique_ptr<DnsChannel>> open(AsioLoop& loop, const std::string& servers_file, uint16_t port);
  ~DnsChannel();
  DnsChannel(const DnsChannel&) = delete;

  std::vector<std::string> servers() const;  // each as ADDRESS:PORT
  // Forgets all answers, and from now on asks only this one of servers().
  void use_only(const std::string& server);

  const DnsAnswer& ask(const std::string& name);  // the same name gives the same answer, which advance() fills in
  Task<void> advance(SteadyTime deadline, const std::atomic<bool>* cancelled);  // returns when something has happened

 private:
  struct State;
  explicit DnsChannel(std::unique_ptr<State> state);

  const std::unique_ptr<State> state_;
};

}  // namespace ringlet::client
