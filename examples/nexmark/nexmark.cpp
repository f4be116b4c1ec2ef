// Queries of the Nexmark benchmark, an online auction:  nexmark up nexmark.toml
// queries.py generates the events, and has each query in SQL. Every record is a line of CSV that starts with its time.
#include <troupe/application.hpp>
#include <troupe/windows.hpp>

using namespace std::chrono_literals;
using troupe::context;
using troupe::message;

// --- records ---

struct person {
  enum column { time, id, name, city, state };
};
struct auction {
  enum column { time, id, seller, category, expires };
};
struct bid {
  enum column { time, auction, price, bidder };
};
struct sale {
  enum column { time, auction, price, bidder, category };
};

std::string_view field(std::string_view row, int column) {
  for (; column > 0; --column) {
    if (row.find(',') == row.npos)
      throw troupe::decode_error{"a row", row, "a column is missing after it"};
    row.remove_prefix(row.find(',') + 1);
  }
  return row.substr(0, row.find(','));
}

std::int64_t number(std::string_view row, int column) {
  return troupe::codec<std::int64_t>::decode(field(row, column));
}

std::string csv(const auto& first, const auto&... rest) {
  std::string row{troupe::encoded(first)};
  (row.append(",").append(troupe::encoded(rest)), ...);
  return row;
}

void emit(context& in, std::string_view key, std::string_view row) { in.send(in.outputs().front(), key, row); }

auto& rows(context& in, std::string_view store) { return in.store<std::string, std::string>(store); }

struct by_event_time {
  static troupe::event_time time_of(const message& event) { return {number(event.value(), 0)}; }
};

/// Brings a person and that person's auctions to one instance.
struct by_seller {
  static troupe::new_key key_of(const message& event) {
    return {std::string{event.topic() == "persons" ? event.key() : field(event.value(), auction::seller)}};
  }
};

// --- queries ---

/// q1: each bid in euros.
struct convert_currency {
  static constexpr bool stateless = true;

  void operator()(const message& event, context& in) const {
    const auto row = event.value();
    emit(in, event.key(),
         csv(field(row, bid::time), event.key(), number(row, bid::price) * 908 / 1000, field(row, bid::bidder)));
  }
};

/// q3: the auctions of category 10 whose seller lives in one of three states. Either record may come first.
struct local_items : by_seller {
  void operator()(const message& event, context& in) const {
    const auto row = event.value();
    const auto prefix = csv(event.key(), "");
    if (event.topic() == "persons") {
      const auto state = field(row, person::state);
      if (state != "OR" && state != "ID" && state != "CA")
        return;
      rows(in, "sellers").put(event.key(), csv(field(row, person::name), field(row, person::city), state));
    } else if (number(row, auction::category) == 10) {
      rows(in, "items").put(csv(event.key(), field(row, auction::id)), field(row, auction::id));
    }
    if (const auto seller = rows(in, "sellers").get(event.key()))
      rows(in, "items").scan_prefix(prefix, [&](const std::string& key, const std::string& item) {
        emit(in, event.key(), csv(*seller, item));
        rows(in, "items").erase(key);
      });
  }
};

/// q9: the winning bid of each auction, when it expires.
struct winning_bids : by_event_time {
  void operator()(const message& event, context& in) const {
    const auto row = event.value();
    if (event.topic() == "auctions") {
      rows(in, "open")
          .put(event.key(), csv(field(row, auction::expires), event.key(), 0, 0, field(row, auction::category)));
      return in.schedule(event.key(), troupe::event_time{number(row, auction::expires)});
    }
    const auto best = rows(in, "open").get(event.key());
    if (best && number(row, bid::time) < number(*best, sale::time)
        && number(row, bid::price) > number(*best, sale::price))
      rows(in, "open")
          .put(event.key(), csv(field(*best, sale::time), event.key(), field(row, bid::price), field(row, bid::bidder),
                                field(*best, sale::category)));
  }
  static void expired(const troupe::timer& end, context& in) {
    if (const auto best = rows(in, "open").get(end.key()).value(); number(best, sale::price) > 0)
      emit(in, field(best, sale::category), best);
    rows(in, "open").erase(end.key());
  }
};

/// q4: the average price of the sales in each category so far.
struct average_price {
  void operator()(const message& sold, context& in) const {
    const auto before = rows(in, "totals").get(sold.key()).value_or("0,0");
    const auto count = number(before, 0) + 1;
    const auto sum = number(before, 1) + number(sold.value(), sale::price);
    rows(in, "totals").put(sold.key(), csv(count, sum));
    emit(in, sold.key(), csv(sold.key(), sum / count));
  }
};

/// The first stage of q5: the bids for each auction in the last ten seconds, every two seconds.
struct count_bids : by_event_time {
  troupe::windows<std::int64_t> bids{"bids", troupe::hopping{10s, 2s}};

  void operator()(const message& event, context& in) const {
    bids.update(event, in, [](auto& count) { ++count; });
  }
  static void closed(const troupe::window& done, context& in) {
    emit(in, csv(done.end()), csv(done.end() - 1, done.key(), done.value()));
  }
};

/// The second stage of q5, and both stages of q7: an instance's rows with the highest third column in each window.
/// Its results have their window as the key, so that those of all instances meet in the next stage.
struct highest : by_event_time {
  static constexpr auto ranked_column = 2;
  troupe::windows<std::string> best;

  explicit highest(std::chrono::seconds size) : best("best", troupe::tumbling{size}) {}

  void operator()(const message& event, context& in) const {
    const auto rank = number(event.value(), ranked_column);
    best.update(in.instance(), event, in, [&](std::string& lines) {
      const auto top = lines.empty() ? rank : number(lines.substr(0, lines.find('\n')), ranked_column);
      if (rank > top)
        lines.clear();
      if (rank >= top)
        lines.append(event.value()).append("\n");
    });
  }
  static void closed(const troupe::window& done, context& in) {
    for (auto lines = done.value(); !lines.empty(); lines.remove_prefix(lines.find('\n') + 1))
      emit(in, csv(done.end()), lines.substr(0, lines.find('\n')));
  }
};

/// q8: the persons who registered and opened an auction in the same ten seconds.
struct new_sellers : by_event_time, by_seller {
  troupe::windows<std::string> seen{"seen", troupe::tumbling{10s}};

  void operator()(const message& event, context& in) const {
    seen.update(event, in, [&](std::string& row) { // the name, and whether there is an auction
      const auto before = row.empty() ? ",false" : row;
      row = event.topic() == "persons" ? csv(field(event.value(), person::name), field(before, 1))
                                       : csv(field(before, 0), true);
    });
  }
  static void closed(const troupe::window& done, context& in) {
    if (const auto name = field(done.value(), 0); !name.empty() && field(done.value(), 1) == "true")
      emit(in, done.key(), csv(done.start(), done.key(), name));
  }
};

/// q11: the bids of each bidder's session.
struct bidder_sessions : by_event_time {
  troupe::sessions<std::int64_t> bids{"bids", 10s, [](auto& count, const auto& more) { count += more; }};

  static troupe::new_key key_of(const message& event) { return {std::string{field(event.value(), bid::bidder)}}; }
  void operator()(const message& event, context& in) const {
    bids.update(event, in, [](auto& count) { ++count; });
  }
  static void closed(const troupe::window& done, context& in) {
    emit(in, done.key(), csv(done.start(), done.end(), done.key(), done.value()));
  }
};

/// q13: each bid with a label from a table.
struct label_bids {
  static constexpr bool stateless = true;

  void operator()(const message& event, context& in) const {
    if (const auto label = in.table<std::int64_t, std::string>("labels").get(event.key<std::int64_t>() % 10'000))
      emit(in, event.key(), csv(event.value(), *label));
  }
};

int main(int argc, char** argv) {
  return troupe::application{}
      .add<convert_currency>("convert_currency")
      .add<local_items>("local_items")
      .add<winning_bids>("winning_bids")
      .add<average_price>("average_price")
      .add<count_bids>("count_bids")
      .add<highest>("highest_in_2s", 2s)
      .add<highest>("highest_in_10s", 10s)
      .add<new_sellers>("new_sellers")
      .add<bidder_sessions>("bidder_sessions")
      .add<label_bids>("label_bids")
      .run(argc, argv);
}
