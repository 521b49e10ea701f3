// Checks, encodes and restores destinations.
#include "core/features/alerts/destination.h"

#include <algorithm>

namespace ringlet::alerts {
namespace {

void destination_fields(Fields& f, Destination& d) {
  f.version(1);
  f.choice(d.format, Format::heartbeat);
  f(d.id, d.name, d.url, d.authorization, d.ca_pem, d.every_ms, d.is_paused);
  f.secret(true, "the URL of alert destination ", d.name);
  f.secret(!d.authorization.empty(), "the authorization of alert destination ", d.name);
  f.require(check(d).has_value());
}

void restore_destinations(const EntryRestore& restore) {
  size_t room = kDestinationsMax - std::min(kDestinationsMax, destinations_in(restore.existing).size());
  for (Destination& one : destinations_in(restore.backup)) {
    one.is_paused |= !restore.takes_over;
    // An earlier restore of the same backup has left it paused.
    Destination paused = one;
    paused.is_paused = true;
    if (const auto known = restore.existing.find(std::string(kDestinationPrefix) + one.name);
        !one.is_paused && known != restore.existing.end() && known->second == encode(paused)) {
      restore.changes.emplace_back(SetEntry{known->first, encode(one)});
      restore.notes.push_back("resumed the alert destination " + one.name);
      continue;
    }
    restore_entry(restore, "the alert destination " + one.name,
                  {std::string(kDestinationPrefix) + one.name, encode(one)}, room,
                  one.is_paused ? ", paused: `ringlet alert destination resume " + one.name + "` starts it" : "");
  }
}

}  // namespace

const char* name_of(Format format) {
  constexpr const char* kNames[] = {"json", "text", "alertmanager", "heartbeat"};
  return kNames[static_cast<size_t>(format)];
}

Status check(const Destination& destination) {
  if (!destination.url.starts_with("http://") && !destination.url.starts_with("https://"))
    return invalid("the URL must start with http:// or https://");
  TRY_STATUS(check_remote_settings(destination.url, destination.authorization, destination.ca_pem));
  return check_name_and_interval(destination.name, destination.every_ms);
}

FormatVersion format_needed_by(const Destination&) { return kAlertsFormat; }

Bytes encode(const Destination& destination) { return encode_record(destination, destination_fields); }

Result<Destination> decode_destination(BytesView bytes) {
  return decode_record<Destination>(bytes, destination_fields, "an alert destination");
}

std::vector<Destination> destinations_in(const CatalogEntries& entries) {
  std::vector<Destination> all;
  for (const auto& [name, bytes] : entries_under(entries, kDestinationPrefix))
    if (auto one = decode_destination(bytes)) all.push_back(*std::move(one));
  return all;
}

EntryKind destination_entries() {
  const auto secrets = [](BytesView value, SecretNames& names) {
    find_secrets<Destination>(value, destination_fields, names);
  };
  const auto is_paused = [](BytesView value) {
    const auto destination = decode_record<Destination>(value, destination_fields, "");
    return destination && destination->is_paused;
  };
  return {.prefix = kDestinationPrefix,
          .find_secrets = secrets,
          .restore = restore_destinations,
          .noun = "the alert destination",
          .is_paused = is_paused,
          .resume_command = "ringlet alert destination resume"};
}

}  // namespace ringlet::alerts
