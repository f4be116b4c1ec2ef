#include "config/node/listener.hpp"

#include "config/node/listener_security.hpp"

namespace troupe::config {

namespace {

std::optional<mistake> take_listener_word(listener_options& listener, std::string_view word, const place& where) {
  if (word == "insecure") {
    listener.insecure = true;
    return std::nullopt;
  }
  if (constexpr std::string_view name = "name="; word.starts_with(name)) {
    listener.name = word.substr(name.size());
    return std::nullopt;
  }
  constexpr std::string_view advertised = "advertised=";
  if (!word.starts_with(advertised))
    return mistake{where, "unknown listener flag '" + std::string{word} + "'",
                   "only ',insecure', ',name=NAME' and ',advertised=HOST:PORT' may follow the address"};
  auto parsed = parse_address(word.substr(advertised.size()));
  if (!parsed)
    return mistake{where, "'" + std::string{word} + "' has no address", "write advertised=HOST:PORT"};
  listener.advertised_host = parsed->host;
  listener.advertised_port = parsed->port;
  return std::nullopt;
}

std::optional<mistake> refused(const listener_options& listener, const place& where) {
  auto name = "listener " + to_string(listener);
  auto in_file = where.line > 0;
  if (auto problem = security_problem(listener); !problem.empty())
    return mistake{where, name + " is misconfigured", problem};
  auto is_exposed = !listener.insecure && !is_loopback(listener.host);
  if (is_exposed && has_sasl(listener) && !has_tls(listener))
    return mistake{where, name + " is reachable from other machines without encryption",
                   "use SASL_SSL, or mark the listener insecure"};
  if (is_exposed && !authenticates_clients(listener))
    return mistake{
        where, name + " is reachable from other machines without authentication",
        std::string{"write "}
            + (in_file ? "'insecure = true' under this [[listeners]]" : "--listen " + to_string(listener) + ",insecure")
            + " to allow unauthenticated read and write access, or listen on 127.0.0.1"};
  if (is_unspecified(listener.host) && is_unspecified(listener.advertised_host))
    return mistake{where, name + " has no advertised address for clients",
                   in_file ? "write 'advertised_host = \"...\"' under this [[listeners]]"
                           : "append ',advertised=HOST:PORT'"};
  return std::nullopt;
}

} // namespace

std::string to_string(const listener_options& listener) { return written_address(listener.host, listener.port); }

checked<listener_options> parse_listener(std::string_view text, const std::string& source) {
  place where{source, 0, 0};
  listener_options listener;
  if (auto scheme = text.substr(0, text.find(',')).find("://"); scheme != std::string_view::npos) {
    listener.protocol = text.substr(0, scheme);
    text.remove_prefix(scheme + 3);
  }
  auto comma = text.find(',');
  auto parsed = parse_address(text.substr(0, comma));
  if (!parsed)
    return refuse({where, "'" + std::string{text.substr(0, comma)} + "' is not a valid address",
                   "write HOST:PORT, such as 127.0.0.1:9092 or [::1]:9092"});
  listener.host = parsed->host;
  listener.port = parsed->port;
  while (comma != std::string_view::npos) {
    text.remove_prefix(comma + 1);
    comma = text.find(',');
    if (auto wrong = take_listener_word(listener, text.substr(0, comma), where))
      return refuse(std::move(*wrong));
  }
  return listener;
}

mistakes check_listeners(const std::vector<listener_options>& listeners, const std::vector<place>& places) {
  if (listeners.size() > listeners_max)
    return {{places.size() > listeners_max ? places[listeners_max] : place{}, "too many listeners",
             "a node can have " + std::to_string(listeners_max)}};
  mistakes found;
  for (std::size_t i = 0; i < listeners.size(); ++i) {
    auto where = i < places.size() ? places[i] : place{"--listen", 0, 0};
    if (auto wrong = refused(listeners[i], where))
      found.push_back(std::move(*wrong));
    for (std::size_t before = 0; before < i; ++before)
      if (listeners[i].port != 0 && listeners[i].port == listeners[before].port
          && listeners[i].host == listeners[before].host) {
        found.push_back({where, "listener " + to_string(listeners[i]) + " is defined twice", "remove one of them"});
        break;
      } else if (!listeners[i].name.empty() && listeners[i].name == listeners[before].name) {
        found.push_back({where, "two listeners have the name " + listeners[i].name, "give one of them another 'name'"});
        break;
      }
  }
  return found;
}

} // namespace troupe::config
