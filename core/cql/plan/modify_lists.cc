// Lists that are stored as one cell for each element. An element's path is a time uuid, so the order of time is the list's
// order: appended elements get the present, prepended ones its mirror image before 1970, later prepends earlier times.
#include <ranges>
#include <set>

#include "core/base/must.h"
#include "core/cql/plan/modify_operations.h"
#include "core/data/value.h"

namespace ringlet::cql {
namespace {

Uuid mirrored(const Uuid& uuid) {
  const uint64_t epoch = static_cast<uint64_t>(kUuidEpochOffsetTicks);
  return time_uuid(2 * epoch - time_uuid_ticks(uuid), load_big<uint64_t>(uuid.bytes().data() + 8));
}

class AppendToList : public ModifyOperation {
 public:
  AppendToList(const Column& column, TermRef elements) : ModifyOperation(column), elements_(std::move(elements)) {}
  bool assigns_or_adds_collection() const override { return true; }
  Status apply(const OperationInput& input, RowEdit& edit) const override {
    TRY(TermValue value, elements_->evaluate(input.evaluation));
    return value.has_bytes() ? append_elements(column(), edit.keep(std::move(value)), input.evaluation, edit)
                             : Status{};
  }

 private:
  TermRef elements_;
};

class PrependToList : public ModifyOperation {
 public:
  PrependToList(const Column& column, TermRef elements) : ModifyOperation(column), elements_(std::move(elements)) {}
  Status apply(const OperationInput& input, RowEdit& edit) const override {
    TRY(TermValue value, elements_->evaluate(input.evaluation));
    if (!value.has_bytes()) return {};
    TRY(CollectionReader parts, elements_of(*column().type, edit.keep(std::move(value)), edit));
    std::vector<BytesView> elements;
    elements.reserve(parts.left());
    for (std::optional<BytesView> part; parts.next(part);) elements.push_back(*part);
    for (const BytesView element : std::views::reverse(elements))  // each later uuid stands before the one before
      edit.put(column().id, list_path(mirrored(input.evaluation.context.time_uuid())), element);
    return {};
  }

 private:
  TermRef elements_;
};

class ReadsList : public ModifyOperation {
 public:
  ReadsList(const Column& column, TermRef term, RowShape& shape)
      : ModifyOperation(column), term_(std::move(term)), slot_(shape.slot_of(column)) {}
  bool reads() const override { return true; }

 protected:
  // With what the statement's earlier operations do to it.
  const EditedList& list(const OperationInput& input, RowEdit& edit) const {
    MUST(input.existing != nullptr);
    return edit.list(column().id, input.existing->column(slot_).elements);
  }
  // Its elements as they were.
  Result<Parts> before(const OperationInput& input) const { return input.existing->parts(slot_); }
  // The path of the element that an index term means.
  Result<CellPath> path_at(const TermValue& index, const OperationInput& input, RowEdit& edit, const char* verb) const {
    if (index.is_null() || index.bytes().empty()) return fail(Errc::invalid, "Invalid null value for list index");
    const EditedList& now = list(input, edit);
    TRY_STATUS(input.evaluation.context.work(now.added()));
    if (now.size() == 0) return fail(Errc::invalid, std::string("Attempted to ") + verb + " a list which is null");
    const auto at = load_big<int32_t>(index.bytes().data());
    if (at < 0 || static_cast<size_t>(at) >= now.size())
      return fail(Errc::invalid,
                  "List index " + std::to_string(at) + " out of bound, list has size " + std::to_string(now.size()));
    return now.path_at(static_cast<size_t>(at));
  }

  TermRef term_;

 private:
  size_t slot_;
};

class RemoveFromList : public ReadsList {
 public:
  using ReadsList::ReadsList;
  Status apply(const OperationInput& input, RowEdit& edit) const override {
    TRY(const TermValue value, term_->evaluate(input.evaluation));
    if (!value.has_bytes()) return {};
    CollectionReader unwanted(*column().type, value.bytes());
    std::set<BytesView> values;
    for (std::optional<BytesView> each; unwanted.next(each);) values.insert(*each);
    TRY(const Parts elements, before(input));
    TRY_STATUS(input.evaluation.context.work(elements.size()));
    const std::vector<CellPath> found = list(input, edit).holding(values, elements);
    for (const CellPath& path : found) edit.remove(column().id, path);
    return {};
  }
};

class SetListElement : public ReadsList {
 public:
  SetListElement(const Column& column, TermRef index, TermRef value, RowShape& shape)
      : ReadsList(column, std::move(index), shape), value_(std::move(value)) {}
  Status apply(const OperationInput& input, RowEdit& edit) const override {
    TRY(TermValue value, value_->evaluate(input.evaluation));
    TRY(const TermValue index, term_->evaluate(input.evaluation));
    if (index.is_unset()) return fail(Errc::invalid, "Invalid unset value for list index");
    TRY(const CellPath path, path_at(index, input, edit, "set an element on"));
    edit.put(column().id, path, std::move(value));
    return {};
  }

 private:
  TermRef value_;
};

// The element that has this time uuid, be it there or not.
class SetElementOfTime : public ModifyOperation {
 public:
  SetElementOfTime(const Column& column, TermRef time_uuid, TermRef value)
      : ModifyOperation(column), time_uuid_(std::move(time_uuid)), value_(std::move(value)) {}
  Status apply(const OperationInput& input, RowEdit& edit) const override {
    TRY(const TermValue time_uuid, time_uuid_->evaluate(input.evaluation));
    if (!time_uuid.has_bytes() || time_uuid.bytes().empty())
      return fail(Errc::invalid, "Invalid null value for list index");
    TRY(TermValue value, value_->evaluate(input.evaluation));
    edit.put(column().id, list_path(uuid_from_bytes(time_uuid.bytes())), std::move(value));
    return {};
  }

 private:
  TermRef time_uuid_, value_;
};

class DeleteListElement : public ReadsList {
 public:
  using ReadsList::ReadsList;
  Status apply(const OperationInput& input, RowEdit& edit) const override {
    TRY(const TermValue index, term_->evaluate(input.evaluation));
    if (index.is_unset()) return {};
    TRY(const CellPath path, path_at(index, input, edit, "delete an element from"));
    edit.remove(column().id, path);
    return {};
  }
};

}  // namespace

Status append_elements(const Column& list, BytesView elements, const Evaluation& evaluation, RowEdit& edit) {
  TRY(CollectionReader parts, elements_of(*list.type, elements, edit));
  for (std::optional<BytesView> part; parts.next(part);)
    edit.put(list.id, list_path(evaluation.context.time_uuid()), *part);
  return {};
}

OperationRef append_to_list(const Column& column, TermRef elements) {
  return std::make_shared<AppendToList>(column, std::move(elements));
}
OperationRef prepend_to_list(const Column& column, TermRef elements) {
  return std::make_shared<PrependToList>(column, std::move(elements));
}
OperationRef remove_from_list(const Column& column, TermRef elements, RowShape& shape) {
  return std::make_shared<RemoveFromList>(column, std::move(elements), shape);
}
OperationRef set_list_element(const Column& column, TermRef index, TermRef value, RowShape& shape) {
  return std::make_shared<SetListElement>(column, std::move(index), std::move(value), shape);
}
OperationRef set_element_of_time(const Column& column, TermRef time_uuid, TermRef value) {
  return std::make_shared<SetElementOfTime>(column, std::move(time_uuid), std::move(value));
}
OperationRef delete_list_element(const Column& column, TermRef index, RowShape& shape) {
  return std::make_shared<DeleteListElement>(column, std::move(index), shape);
}

}  // namespace ringlet::cql
