// What the records of one Shape have in common: Connect's view of its columns, their masks, and a
// plan for each kind of record. Event loop thread.
#pragma once

#include "connectors/debezium_postgres/record_settings.hpp"
#include "connectors/debezium_postgres/records/form.hpp"
#include "connectors/debezium_postgres/records/schemas.hpp"
#include "connectors/debezium_postgres/shape.hpp"

namespace drom::capture {

// A Draft after the transforms.
struct RecordPlan {
  bool dropped = false;
  std::string topic;
  Form key, value;
  std::vector<std::pair<std::string, Form>> headers;
  std::vector<std::string> dropped_headers;
};
Result<RecordPlan> make_plan(const Options& options, Draft draft);

// Has the other key of a row whose key has changed.
inline const char* other_key_header(char operation) {
  return operation == 'c' ? "__debezium.oldkey" : "__debezium.newkey";
}

class TableRecords {
 public:
  // `shape` owns this. `facts` has an entry for each column.
  TableRecords(const Options& options, const Shape& shape, const std::vector<ColumnFacts>& facts);

  const std::vector<size_t>& key() const { return key_; }  // the columns in the key of a message
  bool has_masks() const { return !masks_.empty(); }
  List masked(List row) const;
  std::vector<std::string> take_warnings() { return std::exchange(warnings_, {}); }

  // A plan is valid until the next call. A tombstone has no operation.
  Result<RecordPlan*> plan_change(char operation, const Content& content);
  // For the outbox router, which has chosen the topic.
  Result<RecordPlan*> plan_event(const std::string& topic, bool has_body, const Content& content);

 private:
  void choose_message_key();
  void add_column(size_t i, const ColumnFacts& facts);
  void add_mask(size_t i, Part& part);
  bool lacks_value(size_t i, const Content& content) const;
  void add_traits(std::string& kind, const Content& content) const;
  Result<RecordPlan*> remember(const std::string& kind, Draft draft);

  Part column(size_t i, Part::From from, const Content& content) const;
  Part named_column(const outbox::Column& wanted, const Content& content) const;
  Part key_part(Part::From from, const Content& content) const;
  Part row_part(Part::From from, const Content& content) const;
  Part source_part(char operation) const;
  Part envelope(char operation, const Content& content) const;
  Part event_value(const Content& content) const;

  const Options& options_;
  const RecordSettings& settings_;
  const Shape& shape_;
  std::vector<size_t> key_, shown_, required_, routing_;
  std::vector<Part> plain_, masked_;  // by column
  std::vector<std::pair<size_t, const ColumnMask*>> masks_;
  std::vector<std::string> warnings_;
  std::map<std::string, RecordPlan> plans_;
};

}  // namespace drom::capture
