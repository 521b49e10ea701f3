// Reads /proc and /sys. What a host does not tell is left out, not an error.
#include "core/os/os_host_probe.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <cctype>
#include <charconv>

namespace ringlet {
namespace {

constexpr size_t kFileBytesMax = 256u << 10;
constexpr uint64_t kSectorBytes = 512;  // of /proc/diskstats, whatever the disk's own are

std::string read_file(const std::string& path) {
  std::string text;
  const int fd = ::open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (fd < 0) return text;
  char part[4096];
  for (ssize_t got; text.size() < kFileBytesMax && (got = ::read(fd, part, sizeof part)) > 0;)
    text.append(part, static_cast<size_t>(got));
  ::close(fd);
  return text;
}

// Takes words and numbers off a text of the kernel's, where they stand between blanks.
class Fields {
 public:
  explicit Fields(std::string_view text) : rest_(text) {}

  std::string_view word() {  // "" at the end
    rest_.remove_prefix(std::min(rest_.find_first_not_of(kBlanks), rest_.size()));
    const std::string_view word = rest_.substr(0, rest_.find_first_of(kBlanks));
    rest_.remove_prefix(word.size());
    return word;
  }
  template <class... Numbers>
  bool take(Numbers&... numbers) {
    return (take_one(numbers) && ...);
  }

 private:
  static constexpr std::string_view kBlanks = " \t\n";
  template <class Number>
  bool take_one(Number& number) {
    const std::string_view text = word();
    return std::from_chars(text.data(), text.data() + text.size(), number).ec == std::errc();
  }
  std::string_view rest_;
};

// Takes the next line off `text`; false at its end.
bool take_line(std::string_view& text, std::string_view& line) {
  if (text.empty()) return false;
  line = text.substr(0, text.find('\n'));
  text.remove_prefix(std::min(line.size() + 1, text.size()));
  return true;
}

std::vector<std::string> names_in(const std::string& folder) {
  std::vector<std::string> names;
  DIR* directory = ::opendir(folder.c_str());
  if (directory == nullptr) return names;
  while (const dirent* entry = ::readdir(directory))
    if (entry->d_name[0] != '.') names.emplace_back(entry->d_name);
  ::closedir(directory);
  std::ranges::sort(names);
  return names;
}

std::string first_line(std::string text) {
  text.resize(std::min(text.find('\n'), text.size()));
  return text;
}

bool is_partition(const std::string& disk, const std::string& name) {
  if (name.size() <= disk.size() || !name.starts_with(disk)) return false;
  std::string_view rest = std::string_view(name).substr(disk.size());
  if (rest.starts_with('p')) rest.remove_prefix(1);
  return !rest.empty() && std::ranges::all_of(rest, [](unsigned char c) { return std::isdigit(c) != 0; });
}

std::optional<double> process_cpu_seconds() {
  const std::string text = read_file("/proc/self/stat");
  const size_t end_of_name = text.rfind(')');  // the name may hold anything
  if (end_of_name == std::string::npos) return std::nullopt;
  Fields in(std::string_view(text).substr(end_of_name + 1));
  for (int field = 3; field < 14; ++field) in.word();
  uint64_t user = 0, system = 0;
  if (!in.take(user, system)) return std::nullopt;
  return static_cast<double>(user + system) / static_cast<double>(sysconf(_SC_CLK_TCK));
}

std::vector<HostReading::Temperature> temperatures() {
  std::vector<HostReading::Temperature> found;
  const std::string folder = "/sys/class/thermal/";
  for (const std::string& zone : names_in(folder)) {
    if (!zone.starts_with("thermal_zone")) continue;
    int64_t millidegrees = 0;
    if (!Fields(read_file(folder + zone + "/temp")).take(millidegrees)) continue;
    const std::string type = first_line(read_file(folder + zone + "/type"));
    found.push_back({zone.substr(8) + (type.empty() ? "" : "_" + type), static_cast<double>(millidegrees) / 1000});
  }
  return found;
}

}  // namespace

std::optional<HostReading::CpuTime> parse_proc_stat(const std::string& text) {
  Fields in(text);
  if (in.word() != "cpu") return std::nullopt;
  uint64_t ticks[8] = {};  // user nice system idle iowait irq softirq steal; guests are in user already
  for (uint64_t& t : ticks)
    if (!in.take(t)) return std::nullopt;
  uint64_t total = 0;
  for (const uint64_t t : ticks) total += t;
  return HostReading::CpuTime{total - ticks[3] - ticks[4], total};
}

std::vector<HostReading::Device> parse_diskstats(const std::string& text) {
  std::vector<HostReading::Device> disks;
  std::string_view lines = text, line;
  while (take_line(lines, line)) {
    Fields in(line);
    uint64_t major = 0, minor = 0, reads = 0, merged = 0, sectors_read = 0, ms = 0, writes = 0, sectors_written = 0;
    if (!in.take(major, minor)) continue;
    const std::string name(in.word());
    if (!in.take(reads, merged, sectors_read, ms, writes, merged, sectors_written)) continue;
    const bool made_up = name.starts_with("loop") || name.starts_with("ram") || name.starts_with("zram");
    const bool part = std::ranges::any_of(disks, [&](const auto& disk) { return is_partition(disk.name, name); });
    if (!made_up && !part) disks.push_back({name, sectors_read * kSectorBytes, sectors_written * kSectorBytes});
  }
  return disks;
}

std::vector<HostReading::Device> parse_net_dev(const std::string& text) {
  std::vector<HostReading::Device> interfaces;
  std::string_view lines = text, line;
  while (take_line(lines, line)) {
    const size_t colon = line.find(':');
    if (colon == std::string_view::npos) continue;  // the two title lines
    const std::string name(Fields(line.substr(0, colon)).word());
    Fields in(line.substr(colon + 1));
    uint64_t fields[9] = {};  // received: bytes and seven more; then sent bytes
    bool whole = true;
    for (uint64_t& f : fields) whole = whole && in.take(f);
    if (whole && name != "lo") interfaces.push_back({name, fields[0], fields[8]});
  }
  return interfaces;
}

std::optional<uint64_t> parse_kilobytes(const std::string& text, std::string_view name) {
  std::string_view lines = text, line;
  while (take_line(lines, line)) {
    if (!line.starts_with(name)) continue;
    uint64_t kilobytes = 0;
    if (Fields(line.substr(name.size())).take(kilobytes)) return kilobytes << 10;
  }
  return std::nullopt;
}

std::optional<unsigned> parse_life_time(const std::string& text) {
  Fields in(text);
  unsigned most = 0;
  for (std::string_view word = in.word(); word.starts_with("0x"); word = in.word()) {
    unsigned tenths = 0;
    std::from_chars(word.data() + 2, word.data() + word.size(), tenths, 16);
    most = std::max(most, tenths);
  }
  if (most == 0) return std::nullopt;
  return std::min(most * 10, 100u);
}

std::optional<FlashCard> OsHostProbe::flash_card_now() {
  for (const std::string& disk : names_in("/sys/block")) {
    uint64_t sectors = 0;
    const std::string folder = "/sys/block/" + disk;
    if (disk.starts_with("mmcblk") && !disk.contains("boot") && Fields(read_file(folder + "/size")).take(sectors))
      return FlashCard{sectors * kSectorBytes, parse_life_time(read_file(folder + "/device/life_time"))};
  }
  return std::nullopt;
}

std::optional<uint64_t> OsHostProbe::process_rss_bytes_now() {
  constexpr uint64_t kCodeBytesMax = 12u << 20;  // most of the fixed share in core/node/memory_plan.cc
  const std::string status = read_file("/proc/self/status");
  const auto resident = parse_kilobytes(status, "VmRSS:"), code = parse_kilobytes(status, "RssFile:");
  return resident && code > kCodeBytesMax ? *resident - (*code - kCodeBytesMax) : resident;
}

HostReading OsHostProbe::read_now() {
  HostReading reading;
  reading.cpu = parse_proc_stat(read_file("/proc/stat"));
  double load = 0;
  if (Fields(read_file("/proc/loadavg")).take(load)) reading.load_1m = load;
  const std::string memory = read_file("/proc/meminfo");
  reading.memory_total_bytes = parse_kilobytes(memory, "MemTotal:");
  reading.memory_available_bytes = parse_kilobytes(memory, "MemAvailable:");
  reading.process_rss_bytes = parse_kilobytes(read_file("/proc/self/status"), "VmRSS:");
  reading.process_cpu_seconds = process_cpu_seconds();
  reading.process_files = names_in("/proc/self/fd").size() - 1;  // without the one that this takes
  if (rlimit limit{}; getrlimit(RLIMIT_NOFILE, &limit) == 0) reading.process_files_max = limit.rlim_cur;
  reading.disks = parse_diskstats(read_file("/proc/diskstats"));
  reading.interfaces = parse_net_dev(read_file("/proc/net/dev"));
  reading.temperatures = temperatures();
  return reading;
}

std::string OsHostProbe::host_name() {
  char name[256] = {};
  if (::gethostname(name, sizeof name - 1) != 0 || name[0] == '\0') return "localhost";
  return name;
}

}  // namespace ringlet
