// Turns two readings of the host into values, and stores them as any client would. A value that cannot be stored is
// dropped.
#include "core/features/health/telemetry.h"
#include "core/node/memory_plan.h"
#include "core/query/processor.h"

#include <bit>

namespace ringlet {
namespace {

constexpr Duration kFirstPause = seconds(1), kPause = seconds(5);

constexpr std::string_view kKeyspace =
    "CREATE KEYSPACE IF NOT EXISTS telemetry WITH replication = {'class': 'SimpleStrategy', 'replication_factor': 1} "
    "AND durable_writes = false";
constexpr std::string_view kReadings =
    "CREATE TABLE IF NOT EXISTS telemetry.readings (host text, metric text, day date, at timestamp, value double, "
    "PRIMARY KEY ((host, metric, day), at)) WITH CLUSTERING ORDER BY (at DESC) "
    "AND comment = 'Host metrics of each node, sampled every 5 seconds' AND default_time_to_live = 604800 "
    "AND gc_grace_seconds = 3600 AND compaction = {'class': 'TimeWindowCompactionStrategy', "
    "'compaction_window_unit': 'DAYS', 'compaction_window_size': '1'}";
constexpr std::string_view kLatest =
    "CREATE TABLE IF NOT EXISTS telemetry.latest (host text, metric text, at timestamp, value double, unit text, "
    "PRIMARY KEY (host, metric)) WITH comment = 'The latest value of each host metric' AND default_time_to_live = "
    "604800 "
    "AND gc_grace_seconds = 3600";
constexpr std::string_view kInsertReading =
    "INSERT INTO telemetry.readings (host, metric, day, at, value) VALUES (?, ?, ?, ?, ?)";
constexpr std::string_view kInsertLatest =
    "INSERT INTO telemetry.latest (host, metric, at, value, unit) VALUES (?, ?, ?, ?, ?);";

template <class T>
Bytes big_bytes(T value) {
  Bytes out;
  ByteWriter(out).big(value);
  return out;
}

class Collector {
 public:
  Collector(const HostReading& now, const HostReading* before, Duration between)
      : now_(now), before_(before), seconds_(static_cast<double>(between.nanos) / 1e9) {}

  void add(std::string metric, std::string unit, double value) {
    values_.push_back({std::move(metric), std::move(unit), value});
  }
  void bytes(std::string metric, std::optional<uint64_t> value) {
    if (value) add(std::move(metric), "bytes", static_cast<double>(*value));
  }
  bool has_rates() const { return before_ != nullptr && seconds_ > 0; }
  const HostReading* before() const { return before_; }
  double seconds() const { return seconds_; }

  void cpu() {
    if (has_rates() && now_.cpu && before_->cpu && now_.cpu->total > before_->cpu->total &&
        now_.cpu->busy >= before_->cpu->busy) {
      const auto busy = static_cast<double>(now_.cpu->busy - before_->cpu->busy);
      add("cpu.busy", "percent", 100 * busy / static_cast<double>(now_.cpu->total - before_->cpu->total));
    }
    if (now_.load_1m) add("cpu.load_1m", "processes", *now_.load_1m);
    if (has_rates() && now_.process_cpu_seconds && before_->process_cpu_seconds)
      add("process.cpu", "percent", 100 * (*now_.process_cpu_seconds - *before_->process_cpu_seconds) / seconds_);
  }
  // `in` and `out` name the two directions: "disk.sda.read", "network.eth0.sent".
  void traffic(const std::string& kind, const std::vector<HostReading::Device>& devices,
               const std::vector<HostReading::Device>& earlier, const char* in, const char* out) {
    for (const HostReading::Device& device : devices)
      for (const HostReading::Device& old : earlier) {
        if (old.name != device.name || device.bytes_in < old.bytes_in || device.bytes_out < old.bytes_out) continue;
        const std::string prefix = kind + "." + device.name + ".";
        add(prefix + in, "bytes/s", static_cast<double>(device.bytes_in - old.bytes_in) / seconds_);
        add(prefix + out, "bytes/s", static_cast<double>(device.bytes_out - old.bytes_out) / seconds_);
      }
  }
  std::vector<TelemetryValue> take() { return std::move(values_); }

 private:
  const HostReading& now_;
  const HostReading* before_;
  const double seconds_;
  std::vector<TelemetryValue> values_;
};

}  // namespace

std::vector<TelemetryValue> telemetry_values(const HostReading& now, const HostReading* before, Duration between,
                                             const Result<DiskSpace>& disk) {
  Collector collect(now, before, between);
  collect.cpu();
  collect.bytes("memory.total", now.memory_total_bytes);
  collect.bytes("memory.available", now.memory_available_bytes);
  collect.bytes("process.resident", now.process_rss_bytes);
  if (disk) {
    collect.bytes("disk.total", disk->total_bytes);
    collect.bytes("disk.free", disk->free_bytes);
  }
  if (collect.has_rates()) {
    collect.traffic("disk", now.disks, before->disks, "read", "written");
    collect.traffic("network", now.interfaces, before->interfaces, "received", "sent");
  }
  for (const HostReading::Temperature& t : now.temperatures) collect.add("temperature." + t.name, "celsius", t.celsius);
  return collect.take();
}

Telemetry::Telemetry(Node& node, HostProbe& probe)
    : PeriodicService(node.env().clock, kPause, PeriodicTask::FirstRun::now), node_(node), probe_(probe) {}

Task<Status> Telemetry::start() {
  host_ = probe_.host_name();
  CO_TRY_STATUS(co_await PeriodicService::start());
  if (node_.is_alone()) co_await wait_for_first_reading();
  co_return Status{};
}

Task<void> Telemetry::wait_for_first_reading() {
  while (!has_run_) co_await first_run_ended_.wait();
}

Task<void> Telemetry::run() {
  const Clock& clock = node_.env().clock;
  if (has_run_) task().run_by(clock.now() + kPause);
  co_await record();
  if (std::exchange(has_run_, true)) co_return;
  task().run_by(clock.now() + kFirstPause);
  first_run_ended_.notify_all();
}

Task<void> Telemetry::record() {
  if (!have_tables_) have_tables_ = (co_await make_tables()).has_value();
  if (!have_tables_) co_return;
  Executor& home = *Executor::current();  // files are read where waiting harms no request
  co_await node_.env().local.hop();
  HostReading now = probe_.read_now();
  const Result<DiskSpace> disk = node_.env().disk.space();
  co_await home.hop();
  const Instant read_at = node_.env().clock.now();
  const std::vector<TelemetryValue> values =
      telemetry_values(now, before_ ? &*before_ : nullptr, read_at - read_at_, disk);
  before_ = std::move(now);
  read_at_ = read_at;
  const Status stored = co_await store(values);
  if (!stored && stored.error().code == Errc::invalid)
    have_tables_ = false;  // dropped or changed by someone: look again
}

Task<Status> Telemetry::make_tables() {
  const std::vector<Bytes> none;
  for (const std::string_view statement : {kKeyspace, kReadings, kLatest})
    CO_TRY_STATUS(co_await run_statement(statement, none));
  co_return Status{};
}

Task<Status> Telemetry::store(const std::vector<TelemetryValue>& values) {
  const int64_t ms = node_.env().clock.wall().raw / 1000;
  const int64_t days = ms >= 0 ? ms / 86400000 : -((-ms + 86399999) / 86400000);
  const Bytes at = big_bytes(ms), day = big_bytes(static_cast<uint32_t>(days + (int64_t{1} << 31)));
  // A week of all samples takes tens of megabytes, so a smaller disk than this keeps proportionally fewer.
  constexpr uint64_t kDiskBytesForAllSamples = 1u << 30;
  const uint64_t keep_one_of = std::max<uint64_t>(1, kDiskBytesForAllSamples / node_.memory_plan().disk.usable_bytes);
  const bool is_kept = samples_++ % keep_one_of == 0;
  if (task().is_stopping() || values.empty()) co_return Status{};
  // All at once, and the latest values as one mutation, so that a sample takes one message to each peer.
  Status first_error;
  const auto write = [&](std::string_view text, std::vector<Bytes> bound) -> Task<void> {
    if (Status done = co_await run_statement(text, bound); first_error) first_error = std::move(done);
  };
  TaskGroup writes;
  std::string batch = "BEGIN UNLOGGED BATCH ";
  std::vector<Bytes> latest;
  for (const TelemetryValue& v : values) {
    const Bytes value = big_bytes(std::bit_cast<uint64_t>(v.value));
    if (is_kept) writes.spawn(write(kInsertReading, {host_, v.metric, day, at, value}));
    batch += kInsertLatest;
    latest.insert(latest.end(), {host_, v.metric, at, value, v.unit});
  }
  batch += "APPLY BATCH";
  writes.spawn(write(batch, std::move(latest)));
  co_await writes.join();
  co_return first_error;
}

Task<Status> Telemetry::run_statement(std::string_view text, const std::vector<Bytes>& values) {
  ClientState client;
  client.identity = {kNodeItself, "ringlet", {}};
  const RequestContext context{
      .clock = node_.env().clock, .deadline = node_.env().clock.now() + seconds(10), .priority = Priority::background};
  QueryOptions options;
  options.own_record = true;
  for (const Bytes& value : values) options.values.push_back({BoundValue::Kind::bytes, value});
  const auto done = co_await node_.processor(ShardId{0}).query(text, options, client, context);
  if (!done) co_return fail(done.error());
  co_return Status{};
}

}  // namespace ringlet
