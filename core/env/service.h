// Service: a part of a node that works in the background. ServiceList starts services in order and stops them in reverse.
//
//   start     start() of each service, oldest first
//   shutdown  stop() of each service, newest first; then join() of each service, newest first
//
// Shutdown has two passes because a service may be waiting for an older one, for example for a catalog proposal or a peer's response.
// The first pass cancels all such waits, so the second pass is short.
//
// Always holds
//   - all calls are made on one executor: in a node, that of shard 0
//   - stop() and join() are each called exactly once for every service in the list, even if its start() failed or never ran
//   - a service is destroyed before the services that were added before it
#pragma once

#include <functional>
#include <memory>
#include <vector>

#include "core/base/result.h"
#include "core/env/task.h"

namespace ringlet {

class Service {
 public:
  Service() = default;
  Service(const Service&) = delete;
  Service& operator=(const Service&) = delete;
  virtual ~Service() = default;

  // Begins the background work. An error fails the start of the node.
  virtual Task<Status> start();
  // Tells the work to end. All older services still run. Wait here only for what needs them, and only briefly.
  virtual Task<void> stop();
  // Waits until the work has ended, and stores what must be kept. In a node, calls to peers and catalog proposals now fail at once,
  // while the engines and metadata.db still work. An error makes the shutdown unclean.
  virtual Task<Status> join();
};

// The steps of a part that is not a Service itself. Each may be empty.
struct ServiceSteps {
  std::function<Task<Status>()> start = {};
  std::function<Task<void>()> stop = {};
  std::function<Task<Status>()> join = {};
};

class ServiceList {
 public:
  ServiceList() = default;
  ServiceList(const ServiceList&) = delete;
  ServiceList& operator=(const ServiceList&) = delete;
  ~ServiceList();  // REQUIRES: stop() was awaited, unless the list is empty

  // Appends a service. The next start() starts it.
  template <class T>
  T& add(std::unique_ptr<T> service) {
    T* const added = service.get();
    append({std::move(service), added, &type_key<T>, added});
    return *added;
  }
  // Appends a service that belongs to the caller and outlives stop().
  template <class T>
  T& add_unowned(T& service) {
    append({nullptr, &service, &type_key<T>, &service});
    return service;
  }
  void add_steps(ServiceSteps steps) { append(std::move(steps), nullptr, nullptr); }
  template <class T>
  void add_steps(T& part, ServiceSteps steps) {  // find<T>() returns `part`
    append(std::move(steps), &type_key<T>, &part);
  }

  // The newest service that was added as a T, or null. T may be an incomplete type.
  template <class T>
  T* find() const {
    return static_cast<T*>(lookup(&type_key<T>));
  }

  // Starts the services that have not been started yet, and returns the first error without starting the rest.
  Task<Status> start();
  // Runs both passes of the shutdown to the end, and returns the first error. The services live until the list is destroyed.
  Task<Status> stop();
  bool has_failed() const { return !first_error_; }  // an earlier join() of this shutdown returned an error

 private:
  template <class T>
  static inline char type_key = 0;  // only its address is used

  struct Entry {
    std::unique_ptr<Service> owned;
    Service* service;
    const char* type;
    void* as_type;
  };
  void append(Entry entry);
  void append(ServiceSteps steps, const char* type, void* as_type);
  void* lookup(const char* type) const;

  std::vector<Entry> entries_;
  size_t started_ = 0;
  bool is_stopped_ = false;
  Status first_error_;
};

}  // namespace ringlet
