#include "core/env/service.h"

#include <doctest/doctest.h>

#include <string>

#include "tests/sim/sim_world.h"

namespace ringlet {
namespace {

// Appends each call to `calls`, and fails the call that `fails` names.
class RecordingService final : public Service {
 public:
  RecordingService(std::string name, std::string& calls, std::string fails = {})
      : name_(std::move(name)), fails_(std::move(fails)), calls_(calls) {}
  ~RecordingService() override { calls_ += "~" + name_ + " "; }
  Task<Status> start() override { co_return record("start"); }
  Task<void> stop() override {
    calls_ += "stop:" + name_ + " ";
    co_return;
  }
  Task<Status> join() override { co_return record("join"); }

 private:
  Status record(const std::string& call) {
    calls_ += call + ":" + name_ + " ";
    return call == fails_ ? fail(Errc::io, name_) : Status{};
  }
  const std::string name_, fails_;
  std::string& calls_;
};

TEST_CASE("service list: starts in order, then stops, joins and destroys in reverse") {
  sim::run_sim(1, [](sim::SimWorld&) -> Task<void> {
    std::string calls;
    {
      ServiceList list;
      list.add(std::make_unique<RecordingService>("a", calls));
      CHECK((co_await list.start()).has_value());
      list.add(std::make_unique<RecordingService>("b", calls));
      CHECK((co_await list.start()).has_value());
      CHECK((co_await list.stop()).has_value());
    }
    CHECK_EQ(calls, "start:a start:b stop:b stop:a join:b join:a ~b ~a ");
  });
}

TEST_CASE("service list: a failed start starts nothing more, and a failed join does not skip the others") {
  sim::run_sim(1, [](sim::SimWorld&) -> Task<void> {
    std::string calls;
    ServiceList list;
    list.add(std::make_unique<RecordingService>("a", calls, "join"));
    list.add(std::make_unique<RecordingService>("b", calls, "start"));
    list.add(std::make_unique<RecordingService>("c", calls, "join"));
    const Status started = co_await list.start();
    const Status stopped = co_await list.stop();
    CHECK_EQ(started ? "" : started.error().detail, "b");
    CHECK_EQ(stopped ? "" : stopped.error().detail, "c");
    CHECK_EQ(calls, "start:a start:b stop:c stop:b stop:a join:c join:b join:a ");
  });
}

TEST_CASE("service list: steps and unowned services keep their place, and a step learns of an earlier failure") {
  sim::run_sim(1, [](sim::SimWorld&) -> Task<void> {
    std::string calls;
    RecordingService unowned("a", calls, "join");
    {
      ServiceList list;
      const auto report = [&]() -> Task<Status> {
        calls += list.has_failed() ? "failed " : "clean ";
        co_return Status{};
      };
      list.add_steps({.join = report});
      list.add_unowned(unowned);
      list.add_steps(calls, {.join = report});
      CHECK_EQ(list.find<std::string>(), &calls);
      CHECK((co_await list.start()).has_value());
      CHECK_FALSE((co_await list.stop()).has_value());
    }
    CHECK_EQ(calls, "start:a stop:a clean join:a failed ");
  });
}

TEST_CASE("service list: finds a service by its type") {
  sim::run_sim(1, [](sim::SimWorld&) -> Task<void> {
    class NeverAdded;
    std::string calls;
    ServiceList list;
    const RecordingService& added = list.add(std::make_unique<RecordingService>("a", calls));
    list.add(std::make_unique<Service>());
    CHECK_EQ(list.find<RecordingService>(), &added);
    CHECK(list.find<NeverAdded>() == nullptr);
    CHECK((co_await list.stop()).has_value());
  });
}

}  // namespace
}  // namespace ringlet
