// The route specs and the table of metrics as JSON.
#include "net/admin/reference_requests.h"

#include "core/base/json.h"
#include "net/admin/answers.h"
#include "net/admin/metrics.h"
#include "net/admin/openapi.h"

namespace ringlet::http {
namespace {

using Json = nlohmann::ordered_json;

constexpr const char* kNeedNames[] = {"public", "login", "administrator"};
constexpr const char* kExposureNames[] = {"monitoring", "maintenance", "everything"};

std::string type_name(const FieldType& type) {
  constexpr const char* kNames[] = {"string", "boolean", "integer", "number", "object", "JSON value"};
  const std::string name = kNames[static_cast<size_t>(type.kind)];
  return type.is(FieldType::kList) ? "list of " + name + "s" : type.is(FieldType::kMap) ? "object" : name;
}

Json inputs_json(const std::vector<Field>& inputs) {
  Json list = Json::array();
  for (const Field& input : inputs) {
    std::string help(input.help);
    if (input.type.is(FieldType::kRequired)) help += help.empty() ? "Required." : " Required.";
    list.push_back({{"name", input.name}, {"type", type_name(input.type)}, {"help", help}});
  }
  return list;
}

Task<Response> show_openapi(const Routes& routes) { co_return Response{.body = openapi_document(routes)}; }

Task<Response> show_reference(const Routes& routes) {
  Json json = {{"routes", Json::array()}, {"metrics", Json::array()}};
  for (const auto& [section, spec] : routes.documented())
    json["routes"].push_back(
        {{"section", section},
         {"method", spec->method},
         {"path", spec->path},
         {"access", kNeedNames[static_cast<size_t>(is_administrative(spec->need) ? Need::administrator : spec->need)]},
         {"devices", spec->device_filter != nullptr},
         {"limited_logins", spec->admits_limited},
         {"exposure", kExposureNames[static_cast<size_t>(spec->exposure)]},
         {"help", spec->help},
         {"parameters", inputs_json(spec->parameters)},
         {"fields", inputs_json(spec->fields)},
         {"strict", spec->strict_if != nullptr ? spec->strict_if->words : ""},
         {"example", spec->example_body},
         {"returns", spec->response}});
  for (const MetricDescription& metric : describe_metrics())
    json["metrics"].push_back({{"section", metric.section},
                               {"when", metric.when},
                               {"name", metric.name},
                               {"type", metric.type},
                               {"labels", metric.labels},
                               {"help", metric.help}});
  co_return Response{.body = dump(json)};
}

}  // namespace

void add_reference_requests(Routes& routes) {
  routes.add(RouteSpec("GET", "/api/v1/reference", Need::login,
                       "Describes every route and metric that this version of the node has.")
                 .returns("`routes` and `metrics`: the contents of this page and of the metrics page."),
             [&routes](const Request&) { return show_reference(routes); });
  routes.add(
      RouteSpec("GET", "/api/v1/openapi.json", Need::login, "Describes this API for client generators and other tools.")
          .returns("An OpenAPI 3.1 document."),
      [&routes](const Request&) { return show_openapi(routes); });
}

}  // namespace ringlet::http
