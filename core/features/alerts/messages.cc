// JSON is written as text, because a tree of a thousand changes would take megabytes.
#include "core/features/alerts/messages.h"

#include <algorithm>
#include <cmath>
#include <ranges>

#include "core/data/json_object.h"
#include "core/data/text_value.h"
#include "core/features/alerts/body_template.h"
#include "core/features/alerts/mail.h"

namespace ringlet::alerts {
namespace {

std::string tags_object(const Tags& tags) {
  JsonObject object;
  for (const auto& [tag, value] : tags) object.text(tag, value);
  return object.done();
}

void add_item(std::string& list, JsonObject& item) { list.append(list.size() > 1 ? "," : "").append(item.done()); }

std::string value_json(const Change& change) {
  return change.value && std::isfinite(*change.value) ? floating_text(*change.value) : "null";
}

JsonObject object_of(const Change& change) {
  JsonObject object;
  object.text("rule", change.rule).text("series", change.series).text("state", name_of(change.state));
  object.raw("value", value_json(change));
  for (const auto& [name, is_set] :
       {std::pair{"past", change.is_past}, {"unconfirmed", change.is_unconfirmed}, {"reminder", change.is_reminder}})
    if (is_set) object.raw(name, "true");
  if (change.is_past) object.text("since", timestamp_text(change.since_ms, 'T'));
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
  body.text("key", key).text("text", text_of(message, Format::json));
  body.text("node", message.origin.node).text("sender", message.origin.sender);
  return body.raw("dropped", std::to_string(message.dropped)).raw("changes", changes += ']').done();
}

std::string_view template_of(const Destination& destination) {
  switch (destination.format) {
    case Format::slack:
      return R"({"text":{{text}},"mrkdwn":false,"unfurl_links":false,"unfurl_media":false})";
    case Format::discord:  // the flag suppresses previews of links
      return R"({"content":{{text}},"allowed_mentions":{"parse":[]},"flags":4})";
    case Format::teams:
      return R"({"type":"message","attachments":[{"contentType":"application/vnd.microsoft.card.adaptive",)"
             R"("content":{"type":"AdaptiveCard","version":"1.2","body":{{blocks}}}}]})";
    case Format::google_chat:
      return R"({"text":{{text}}})";
    case Format::telegram:
      return R"({"chat_id":{{chat_id}},"text":{{text}},"link_preview_options":{"is_disabled":true}})";
    default:
      return destination.body_template;
  }
}

// Unlike a TextBlock, a TextRun is not read as Markdown.
std::string card_blocks(std::string_view text) {
  std::string blocks = "[";
  for (const auto line : std::views::split(text, '\n')) {
    const std::string run = JsonObject().text("type", "TextRun").text("text", {line.begin(), line.end()}).done();
    add_item(blocks, JsonObject().text("type", "RichTextBlock").raw("inlines", '[' + run + ']'));
  }
  return blocks + ']';
}

std::string templated_body(const Destination& destination, const Message& message, const std::string& key) {
  const Change& change = *message.changes.back();
  const std::string text = text_of(message, destination.format);
  Tags texts{{"title", title_of(message)},
             {"sender", message.origin.sender},
             {"key", key},
             {"rule", change.rule},
             {"series", change.series},
             {"state", name_of(change.state)},
             {"time", timestamp_text(change.time_ms, 'T')}};
  for (const auto& [tag, value] : tags_of(change.series)) texts[std::string(kTagPlaceholder) + tag] = value;
  return fill_template(template_of(destination), [&](std::string_view name) {
    if (name == "text") return json_quoted(text);
    if (name == "value") return value_json(change);
    if (name == "blocks") return card_blocks(text);
    if (name == "chat_id") return json_quoted(destination.addressing.chat_id);
    return json_quoted(without_markup(texts[std::string(name)], destination.format));
  });
}

// The destination's ID separates senders that have the same name.
Tags labels_of(const Change& change, const Origin& origin, Id destination) {
  Tags labels{{"alertname", change.rule},
              {"ringlet_sender", origin.ring},
              {"ringlet_id", key_of(std::to_string(destination)).substr(0, 8)}};
  if (change.is_past) labels["ringlet_past"] = timestamp_text(change.since_ms, 'T');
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

// Times are on Alertmanager's clock, and never in its future. A firing alert has no end, so it expires unless it is repeated.
std::string alertmanager_body(const Message& message, Id destination) {
  const auto time_there = [&message](int64_t ms) {
    return timestamp_text(std::clamp<int64_t>(ms, 0, std::max<int64_t>(message.now_ms, 0)) + message.receiver_ahead_ms,
                          'T');
  };
  std::string body = "[";
  for (const ChangeRef& change : message.changes) {
    Tags annotations{{"summary", without_markup(change->text, Format::alertmanager)},
                     {"key", change->key},
                     {"node", message.origin.node}};
    if (change->value) annotations["value"] = floating_text(*change->value);
    if (change->is_unconfirmed) annotations["unconfirmed"] = "true";
    JsonObject alert;
    alert.raw("labels", tags_object(labels_of(*change, message.origin, destination)))
        .raw("annotations", tags_object(annotations))
        .text("startsAt", time_there(std::min(change->since_ms, change->time_ms)));
    if (change->state != State::firing) alert.text("endsAt", time_there(change->time_ms));
    add_item(body, alert);
  }
  return body + ']';
}

std::string mail_error_of(const Reply& reply) {
  if (reply.status / 100 != 2)
    return "the mail server answered the message with the code " + std::to_string(reply.status) +
           (reply.status / 100 == 4 ? ": it may accept a later attempt"
                                    : ": check that it lets the login send as --mail-from");
  std::string numbers;
  for (size_t i = 0; i < kRecipientsMax; ++i)
    if (((reply.refused | reply.deferred) >> i & 1) != 0)
      numbers += (numbers.empty() ? "" : ", ") + std::to_string(i + 1);
  if (numbers.empty()) return {};
  return "the mail server " + std::string(reply.refused != 0 ? "rejected" : "deferred") + " address " + numbers +
         " of --mail-to, so only the others got the message";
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
  if (destination.format == Format::alertmanager)
    request.body = alertmanager_body(message, destination.id);
  else if (destination.format == Format::text)
    request.body = text_of(message, Format::text);
  else if (destination.format == Format::json)
    request.body = json_body(message, request.key);
  else if (destination.format == Format::email)
    request.body = mail_message(destination.addressing, title_of(message), text_of(message, Format::email),
                                request.key + std::to_string(message.dropped), message.now_ms);
  else
    request.body = templated_body(destination, message, request.key);
  return request;
}

Message test_message(const Destination& destination, const Origin& origin, int64_t now_ms) {
  Change change{.key = key_of(origin.sender + std::to_string(now_ms)),
                .rule = "test",
                .time_ms = now_ms,
                .since_ms = now_ms,
                .text = "This is a test message to the alert destination " + destination.name + "."};
  return {origin, now_ms, {std::make_shared<Change>(std::move(change))}};
}

std::string with_reason(std::string error, const Reply& reply) {
  if (!error.empty() && !reply.reason.empty()) error.append(". It said: ").append(reply.reason);
  return error;
}

bool rejects_content(uint32_t status, Format format) {
  return format == Format::email ? status / 100 == 5 : status == 400 || status == 413 || status == 422;
}

std::string error_of(const Reply& reply, Format format) {
  if (reply.status == 0) return reply.failure;
  if (format == Format::email) return mail_error_of(reply);
  if (reply.status / 100 == 2) return {};
  const std::string text = "the response had the status " + std::to_string(reply.status);
  if (reply.retry_after_s > 0) return text + " and asked to wait " + std::to_string(reply.retry_after_s) + " s";
  if (reply.status == 429) return text + ": the receiver limits how many messages it takes";
  if (rejects_content(reply.status, format)) return text + ": check the format, the size and any chat ID";
  if (reply.status / 100 == 3) return text + ", and redirects are not followed: use the final URL";
  return text +
         (reply.status / 100 == 4 ? ": check the URL, its credentials and the format" : ": check the receiver's log");
}

}  // namespace ringlet::alerts
