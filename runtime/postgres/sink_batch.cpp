#include "runtime/postgres/sink_batch.hpp"

#include <algorithm>
#include <array>

namespace troupe::postgres {

namespace {

struct refused_class {
  std::string_view prefix;
  std::string_view cause;
};

constexpr std::array<refused_class, 6> refused_classes{{
    {"21", "a cardinality violation"}, // also two spellings of one key in a statement
    {"22", "a value does not fit its column"},
    {"23", "it violates a constraint"},
    {"44", "it violates a check option"},
    {"54", "it exceeds a limit"},
    {"P0", "a trigger has raised an exception"},
}};

class row_writer {
public:
  row_writer(std::span<const sink_row> rows, on_refusal then, const sink_attempt& attempt)
      : rows_(rows), then_(then), attempt_(attempt) {}

  std::map<std::size_t, sink_refusal> run() {
    for (std::size_t begin = 0; begin < rows_.size() && !has_stopped();) {
      const auto end = end_of_statement(begin);
      for (auto index = begin; index < end; ++index)
        if (const auto& refusal = rows_[index].refusal)
          refused_.emplace(index, *refusal);
      write(begin, end);
      begin = end;
    }
    return std::move(refused_);
  }

private:
  bool has_stopped() const { return then_ == on_refusal::stop && !refused_.empty(); }

  std::size_t end_of_statement(std::size_t begin) const {
    const std::string* shape = nullptr;
    const auto limit = std::min(rows_.size(), begin + sink_statement_rows_max);
    for (auto end = begin; end < limit; ++end) {
      const auto& row = rows_[end];
      if (row.refusal && then_ == on_refusal::stop) // it stands alone, so that no later row is written
        return std::max(end, begin + 1);
      if (row.what != sink_row::action::write)
        continue;
      if (shape != nullptr && *shape != row.shape)
        return end;
      shape = &row.shape;
    }
    return limit;
  }

  /// Halves the rows until each refused one stands alone.
  void write(std::size_t begin, std::size_t end) {
    const auto part = rows_.subspan(begin, end - begin);
    const auto has_effect = [](const sink_row& row) { return row.what != sink_row::action::none; };
    if (has_stopped() || std::ranges::none_of(part, has_effect))
      return;
    auto refusal = attempt_(part);
    if (!refusal)
      return;
    if (part.size() == 1) {
      refused_.emplace(begin, std::move(*refusal));
      return;
    }
    const auto middle = begin + part.size() / 2;
    write(begin, middle);
    write(middle, end);
  }

  std::span<const sink_row> rows_;
  on_refusal then_;
  const sink_attempt& attempt_;
  std::map<std::size_t, sink_refusal> refused_;
};

} // namespace

std::map<std::size_t, sink_refusal> write_sink_rows(std::span<const sink_row> rows, on_refusal then,
                                                    const sink_attempt& attempt) {
  return row_writer{rows, then, attempt}.run();
}

std::optional<sink_refusal> refusal_for(std::string_view sqlstate, const std::string& message) {
  for (const auto& [prefix, cause] : refused_classes)
    if (sqlstate.starts_with(prefix))
      return sink_refusal{std::string{cause} + " (SQLSTATE " + std::string{sqlstate} + ")", message};
  return std::nullopt;
}

bool may_quote_row(std::string_view sqlstate) {
  // Of connections, transactions, names and privileges, resources, locks, operators and the system.
  constexpr std::array<std::string_view, 11> server_classes{"08", "0A", "25", "28", "3F", "40",
                                                            "42", "53", "55", "57", "58"};
  return !sqlstate.empty() && std::ranges::count(server_classes, sqlstate.substr(0, 2)) == 0;
}

} // namespace troupe::postgres
