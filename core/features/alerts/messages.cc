// JSON is written as text, because a tree of a thousand changes would take megabytes.
#include "core/features/alerts/messages.h"

#include <algorithm>
#include <cmath>
#include <ranges>

#include "core/base/numbers.h"
#include "core/data/json_object.h"
#include "core/data/text_value.h"

namespace ringlet::alerts {
namespace {

constexpr size_t kLinesMax = 15, kTextBytesMax = 3900;
constexpr int64_t kSpikeShownMillis = 60'000;  // longer than Alertmanager's default group_wait

std::string tags_object(const Tags& tags) {
  JsonObject object;
  for (const auto& [tag, value] : tags) object.text(tag, value);
  return object.done();
}

void add_item(std::string& list, JsonObject& item) { list.append(list.size() > 1 ? "," : "").append(item.done()); }

// If not all lines fit, the newest change of each alert is shown.
std::string text_of(const Message& message) {
  std::vector<ChangeRef> shown = message.changes;
  std::string text;
  if (message.is_summary || shown.size() > kLinesMax) {
    text = "Summary of " + counted(shown.size(), "change") + " since " + timestamp_text(shown.front()->time_ms) + ". ";
    if (message.dropped > 0) text += "Earlier changes dropped: " + grouped(message.dropped) + ". ";
    text += "Firing now: " + grouped(message.firing.size()) + ".\n";
  }
  if (message.dropped > 0 || shown.size() > kLinesMax) {
    shown.clear();
    std::set<std::string> seen;
    for (const ChangeRef& change : message.changes | std::views::reverse)
      if (seen.insert(change->rule + ' ' + change->series).second) shown.push_back(change);
    if (message.dropped > 0)
      for (const ChangeRef& change : message.firing)
        if (!seen.contains(change->rule + ' ' + change->series)) shown.push_back(change);
  }
  size_t lines = 0;
  for (; lines < std::min(shown.size(), kLinesMax) && text.size() + shown[lines]->text.size() < kTextBytesMax; ++lines)
    text += shown[lines]->text + '\n';
  if (lines < shown.size()) return text + "And " + grouped(shown.size() - lines) + " more.";
  text.pop_back();
  return text;
}

// Chat services read <!channel>, @all and [text](address) in `text` as markup. A zero-width space makes them plain text.
std::string without_markup(std::string_view text) {
  std::string plain;
  for (size_t i = 0; i < text.size(); ++i) {
    plain += text[i];
    if (text[i] == '<' || text[i] == '@' || text.substr(i, 2) == "](") plain += "\u200B";
  }
  return plain;
}

JsonObject object_of(const Change& change) {
  JsonObject object;
  object.text("rule", change.rule).text("series", change.series).text("state", name_of(change.state));
  object.raw("value", change.value && std::isfinite(*change.value) ? floating_text(*change.value) : "null");
  object.text("time", timestamp_text(change.time_ms, 'T'));
  return object;
}

std::string json_body(const Message& message, const std::string& key) {
  std::string changes = "[";
  for (const ChangeRef& change : message.changes)
    add_item(changes, object_of(*change)
                          .text("key", change->key)
                          .raw("tags", tags_object(tags_of(change->series)))
                          .text("text", change->text));
  JsonObject body = object_of(*message.changes.back());
  body.text("key", key).text("text", without_markup(text_of(message))).text("node", message.node);
  return body.raw("dropped", std::to_string(message.dropped)).raw("changes", changes += ']').done();
}

Tags labels_of(const Change& change) {
  Tags labels{{"alertname", change.rule}};
  if (change.series == kFailureSeries) labels["evaluation"] = "failed";
  for (const auto& [tag, value] : tags_of(change.series)) {
    std::string label = tag;
    for (char& c : label)
      if ((c < '0' || c > '9') && (c < 'a' || c > 'z') && (c < 'A' || c > 'Z')) c = '_';
    while (label.empty() || label[0] <= '9' || label.starts_with("__") || labels.contains(label))
      label.insert(0, "tag_");
    if (!value.empty()) labels[label] = value;
  }
  return labels;
}

// A firing alert has no end, so it expires by Alertmanager's clock instead of this node's. Alertmanager notifies nobody of an alert
// that arrives resolved, so one that fired within this message ends a little later.
std::string alertmanager_body(const Message& message) {
  std::map<std::string, std::pair<const Change*, const Change*>> alerts;  // the last change, and the last firing one
  for (const ChangeRef& change : message.changes) {
    auto& [last, fired] = alerts[change->rule + ' ' + change->series];
    last = change.get();
    if (change->state == State::firing) fired = last;
  }
  std::string body = "[";
  for (const auto& [name, changes] : alerts) {
    const auto [last, fired] = changes;
    const Change& shown = fired != nullptr ? *fired : *last;
    Tags annotations{{"summary", shown.text}, {"key", last->key}, {"node", message.node}};
    if (shown.value) annotations["value"] = floating_text(*shown.value);
    const int64_t end = std::min(last->time_ms, message.now_ms);
    JsonObject alert;
    alert.raw("labels", tags_object(labels_of(*last)))
        .raw("annotations", tags_object(annotations))
        .text("startsAt", timestamp_text(std::min(last->since_ms, end), 'T'));
    if (last != fired)
      alert.text("endsAt", timestamp_text(fired != nullptr ? message.now_ms + kSpikeShownMillis : end, 'T'));
    add_item(body, alert);
  }
  return body + ']';
}

std::string alertmanager_url(const std::string& url) {
  constexpr std::string_view kPath = "/api/v2/alerts";
  const size_t query = std::min(url.find_first_of("?#"), url.size());
  std::string base = url.substr(0, query);
  if (base.ends_with('/')) base.pop_back();
  if (!base.ends_with(kPath)) base += kPath;
  return base + url.substr(query);
}

}  // namespace

Request empty_request(const Destination& destination) {
  Request request{destination};
  if (destination.format == Format::alertmanager) request.to.url = alertmanager_url(destination.url);
  return request;
}

Request request_for(const Destination& destination, const Message& message) {
  Request request = empty_request(destination);
  if (destination.format == Format::heartbeat) return request;
  MUST(!message.changes.empty());
  for (const ChangeRef& change : message.changes) request.key += change->key;
  if (message.changes.size() > 1) request.key = key_of(request.key);
  request.content_type = destination.format == Format::text ? "text/plain; charset=utf-8" : "application/json";
  if (destination.format == Format::alertmanager) {
    request.body = alertmanager_body(message);
  } else {
    request.body = destination.format == Format::text ? text_of(message) : json_body(message, request.key);
  }
  return request;
}

Message test_message(const Destination& destination, const std::string& node, int64_t now_ms) {
  Change change{.key = key_of(node + std::to_string(now_ms)),
                .rule = "test",
                .time_ms = now_ms,
                .since_ms = now_ms,
                .text = "This is a test message from " + node + " to the alert destination " + destination.name + "."};
  return {node, now_ms, {std::make_shared<Change>(std::move(change))}};
}

}  // namespace ringlet::alerts
