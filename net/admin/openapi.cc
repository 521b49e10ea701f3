// A schema describes what clients should send. It leaves out the other forms that the node accepts for compatibility.
#include "net/admin/openapi.h"

#include "core/base/ascii.h"
#include "core/base/json.h"
#include "net/admin/answers.h"
#include "net/admin/json_body.h"

namespace ringlet::http {
namespace {

using Json = JsonBody;
using enum FieldType::Trait;

constexpr const char* kJsonType = "application/json";
constexpr const char* kSchemaTypes[] = {"string", "boolean", "integer", "number"};  // by FieldType::Kind
constexpr const char* kErrorStatuses[] = {"400", "401", "403", "404", "405", "409", "413", "415", "429", "500", "503"};

constexpr std::string_view kFrame = R"({
  "openapi": "3.1.0",
  "info": {"title": "Ringlet", "version": "1"},
  "servers": [{"url": "../.."}],
  "paths": {},
  "components": {
    "securitySchemes": {"password": {"type": "http", "scheme": "basic"}, "token": {"type": "http", "scheme": "bearer"}},
    "headers": {"Warning": {"description": "Names input that was ignored, or says why a result may be incomplete.", "schema": {"type": "string"}}},
    "responses": {"Error": {
      "description": "The request failed. InfluxDB 2's routes give the reason in `message`, health probes in `why`, and all others in `error`. A request that breaks HTTP or its limits gets plain text.",
      "content": {"text/plain": {}, "text/csv": {}, "application/json": {"schema": {
        "type": "object",
        "properties": {"error": {"type": "string"}, "message": {"type": "string"}, "why": {"type": "string"}},
        "anyOf": [{"required": ["error"]}, {"required": ["code", "message"]}, {"required": ["why", "todo"]}]}}}}}}})";

Json with_member(const char* name, Json value) {
  Json json;
  json[name] = std::move(value);
  return json;
}

std::string operation_id(const RouteSpec& spec) {
  std::string id = lower_case(spec.method);
  const std::string_view prefix = spec.path.starts_with("/api/v1/") ? "/api/v1" : "";
  if (!spec.path.starts_with("/api/")) id += "_root";
  for (const char c : spec.path.substr(prefix.size())) id += c == '/' || c == '-' || c == '.' ? '_' : c;
  return id.ends_with('_') ? id + "by_id" : id;
}

class OpenApiWriter {
 public:
  Json operation(std::string_view section, const RouteSpec& spec) {
    Json json = with_member("operationId", operation_id(spec));
    json["tags"].push_back(section);
    json["description"] = spec.help;
    if (spec.need != Need::nothing) json["security"] = parse_json(R"([{"password": []}, {"token": []}, {}])");
    if (spec.path.ends_with('/')) json["parameters"].push_back(parameter({"id", field::string.required()}, "path"));
    for (const Field& one : spec.parameters) json["parameters"].push_back(parameter(one, "query"));
    if (!spec.fields.empty()) json["requestBody"] = body(spec);
    if (!spec.body_type.empty())
      json["requestBody"]["content"][std::string(spec.body_type)]["schema"]["type"] =
          spec.body_type == kJsonType ? "object" : "string";
    json["responses"] = responses(spec);
    return json;
  }

  Json schemas() && { return std::move(schemas_); }

 private:
  Json parameter(const Field& field, const char* place) {
    Json json = with_member("name", field.name);
    json["in"] = place;
    json["description"] = field.help;
    json["required"] = field.type.is(kRequired);
    json["schema"] = schema(field.type);
    return json;
  }

  Json body(const RouteSpec& spec) {
    Json content = with_member("schema", object(spec.fields));
    if (spec.strict_if == &kAlways) content["schema"]["additionalProperties"] = false;
    content["example"] = parse_json(spec.example_body);
    Json json = with_member("required", content["schema"].contains("required"));
    json["content"][kJsonType] = std::move(content);
    return json;
  }

  Json responses(const RouteSpec& spec) {
    Json all;
    for (const RouteSpec::Success& success : spec.successes) {
      Json& json = all[std::to_string(success.status)];
      json["description"] = spec.response;
      json["headers"][kWarningHeader]["$ref"] = "#/components/headers/Warning";
      if (success.media_type.empty()) continue;
      json["content"][std::string(success.media_type)]["schema"] =
          schema(success.media_type == kJsonType ? spec.response_type : field::string);
    }
    for (const char* status : kErrorStatuses) all[status]["$ref"] = "#/components/responses/Error";
    return all;
  }

  Json object(std::span<const Field> fields) {
    Json json = with_member("type", "object");
    for (const Field& field : fields) {
      Json member = schema(field.type);
      if (!field.help.empty()) member["description"] = field.help;
      json["properties"][std::string(field.name)] = std::move(member);
      if (field.type.is(kRequired)) json["required"].push_back(field.name);
    }
    return json;
  }

  Json element(const FieldType& type) {
    if (type.kind == FieldType::Kind::any) return Json::object();
    if (type.kind == FieldType::Kind::object) {
      const std::string name(type.shape->name);
      Json described = object(type.shape->fields);
      schemas_[name] = std::move(described);
      return with_member("$ref", "#/components/schemas/" + name);
    }
    Json json = with_member("type", kSchemaTypes[static_cast<size_t>(type.kind)]);
    if (!type.choices.empty()) json["enum"] = choices_of(type);
    if (type.kind == FieldType::Kind::integer) json["minimum"] = type.min;
    if (type.max != UINT64_MAX) json["maximum"] = type.max;
    return json;
  }

  Json schema(const FieldType& type) {
    Json json = element(type);
    if (type.is(kList) || type.is(kMap)) {
      json = with_member(type.is(kList) ? "items" : "additionalProperties", std::move(json));
      json["type"] = type.is(kList) ? "array" : "object";
    }
    if (!type.is(kNullable)) return json;
    return with_member("anyOf", Json::array({std::move(json), with_member("type", "null")}));
  }

  Json schemas_ = Json::object();
};

}  // namespace

std::string openapi_document(const Routes& routes) {
  Json document = parse_json(kFrame);
  OpenApiWriter writer;
  for (const auto& [section, spec] : routes.documented()) {
    const std::string path = std::string(spec->path) + (spec->path.ends_with('/') ? "{id}" : "");
    document["paths"][path][lower_case(spec->method)] = writer.operation(section, *spec);
  }
  document["components"]["schemas"] = std::move(writer).schemas();
  return dump(document);
}

}  // namespace ringlet::http
