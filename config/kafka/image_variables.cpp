#include "config/kafka/image_variables.hpp"

#include "config/kafka/kafka_names.hpp"
#include "config/text/quantity.hpp"
#include "config/text/text.hpp"
#include "runtime/base/input_file.hpp"
#include "runtime/base/strings.hpp"
#include "runtime/security/properties.hpp"

#include <algorithm>

#include <unistd.h>

namespace troupe::config {

namespace {

constexpr std::string_view image_secrets = "/etc/kafka/secrets/";
constexpr std::string_view jaas_file_flag = "-Djava.security.auth.login.config=";

class image_translator {
public:
  explicit image_translator(environment_settings& settings) : settings_(settings) {}

  mistakes run(std::string_view kafka_opts) {
    take_key_stores();
    take_bitnami_key_stores();
    take_bitnami_users("client.users", "client.passwords");
    take_bitnami_users("inter.broker.user", "inter.broker.password");
    take_jaas_file(kafka_opts);
    take_zookeeper();
    take_host_and_port();
    complete_registry_url();
    if (const auto topics = take("create.topics"))
      settings_.warnings.push_back({topics->at, "no topics are created, as in Kafka's own images",
                                    "use an init step, or [[topic]] in the node's file"});
    std::erase_if(settings_.kafka, [](const setting& one) {
      return matches_any("enable.kraft kraft.cluster.id client.sasl.mechanism* client.listener.name controller.user "
                         "controller.password tls.type",
                         one.name);
    });
    return std::move(found_);
  }

private:
  std::optional<setting> find(const std::string& name) const {
    const auto one = std::ranges::find(settings_.kafka, name, &setting::name);
    return one == settings_.kafka.end() ? std::nullopt : std::optional{*one};
  }

  std::optional<setting> take(const std::string& name) {
    auto one = find(name);
    std::erase_if(settings_.kafka, [&](const setting& other) { return other.name == name; });
    return one;
  }

  void set_default(setting derived) {
    if (!find(derived.name))
      settings_.kafka.push_back(std::move(derived));
  }

  void take_key_stores() {
    for (const std::string store : {"ssl.keystore", "ssl.truststore"})
      if (const auto file = take(store + ".filename"))
        set_default({store + ".location", std::string{image_secrets} + file->value, file->at});
    for (const std::string secret : {"ssl.keystore", "ssl.key", "ssl.truststore"})
      if (const auto file = take(secret + ".credentials")) {
        const auto path = std::string{image_secrets} + file->value;
        if (const auto text = read_input_file(path))
          set_default({secret + ".password", text->substr(0, text->find_first_of("\r\n")), file->at});
        else
          found_.push_back({file->at, "cannot read " + path, text.error().detail});
      }
  }

  /// They have fixed names, and clients need a certificate by default.
  void take_bitnami_key_stores() {
    const auto password = take("certificate.password");
    auto client_auth = take("tls.client.auth");
    for (const std::string folder : {"/opt/bitnami/kafka/config/certs/", "/bitnami/kafka/config/certs/"})
      for (const auto& [key, file] : {std::pair{"ssl.keystore.location", "kafka.keystore.jks"},
                                      {"ssl.keystore.location", "kafka.keystore.pem"},
                                      {"ssl.key.file", "kafka.keystore.key"},
                                      {"ssl.truststore.location", "kafka.truststore.jks"},
                                      {"ssl.truststore.location", "kafka.truststore.pem"}})
        if (const auto path = folder + file; ::access(path.c_str(), F_OK) == 0) {
          set_default({key, path, {path}});
          client_auth = client_auth.value_or(setting{{}, "required", {path}});
        }
    if (client_auth)
      take_bitnami_client_auth(*client_auth);
    for (const auto* key : {"ssl.keystore.password", "ssl.key.password", "ssl.truststore.password"})
      if (password)
        set_default({key, password->value, password->at});
  }

  /// As in Kafka, it does not apply to SASL_SSL.
  void take_bitnami_client_auth(const setting& general) {
    const auto listeners = strings::lower(find("listeners").value_or(setting{}).value);
    const auto protocols =
        strings::lower(find("listener.security.protocol.map").value_or(setting{{}, "sasl_ssl:sasl_ssl", {}}).value);
    for (const auto entry : split_trimmed(listeners, ',')) {
      const std::string name{entry.substr(0, entry.find(':'))};
      const auto own = take("tls." + with_dots(name) + ".client.auth");
      if (own
          || (!find("ssl.client.auth") && std::ranges::count(split_trimmed(protocols, ','), name + ":sasl_ssl") > 0))
        set_default({"listener.name." + with_dots(name) + ".ssl.client.auth", own ? own->value : "none", general.at});
    }
    set_default({"ssl.client.auth", general.value, general.at});
  }

  void take_bitnami_users(const std::string& names_key, const std::string& passwords_key) {
    auto names = take(names_key).value_or(setting{});
    auto passwords = take(passwords_key).value_or(setting{});
    if (names.value.empty() && passwords.value.empty())
      return;
    auto words = [is_list = names_key.ends_with('s')](std::string& text) {
      if (!is_list)
        return std::vector<std::string_view>{text};
      std::ranges::replace_if(
          text, [](char c) { return c == ';' || c == ' '; }, ',');
      auto all = split_trimmed(text, ',');
      std::erase(all, std::string_view{});
      return all;
    };
    names.value = names.value.empty() ? "user" : names.value;
    const auto users = words(names.value);
    const auto secrets = words(passwords.value);
    if (users.size() != secrets.size() || passwords.value.empty())
      return settings_.warnings.push_back({passwords.value.empty() ? names.at : passwords.at, "no user is created",
                                           "give one password for each user; there is no default password"});
    for (std::size_t i = 0; i < users.size(); ++i)
      settings_.users.emplace(users[i], secrets[i]);
  }

  /// Bitnami's image writes that file itself, from its variables for users.
  void take_jaas_file(std::string_view kafka_opts) {
    const auto flag = kafka_opts.rfind(jaas_file_flag);
    if (flag == std::string_view::npos)
      return;
    const auto rest = kafka_opts.substr(flag + jaas_file_flag.size());
    const std::string path{unquoted(rest.substr(0, rest.find_first_of(" \t\r\n")))};
    const auto text = read_input_file(path);
    settings_.users.merge(security::parse_jaas_users(text.value_or("")));
    if (settings_.users.empty())
      settings_.warnings.push_back(
          {{"KAFKA_OPTS"},
           path + " gives no users: " + (text ? "KafkaServer has no user_NAME=\"PASSWORD\"" : text.error().detail),
           "correct that, or create users with bootstrap_user and `troupe user create`"});
  }

  void take_zookeeper() {
    const auto connect = take("zookeeper.connect");
    if (!connect || find("controller.quorum.voters"))
      return;
    const std::string remedy = "several brokers need KAFKA_CONTROLLER_QUORUM_VOTERS to form one cluster";
    for (const auto& one : settings_.kafka)
      if (matches_any("broker.id node.id *.replication.factor", one.name) && parse_integer(one.value).value_or(0) > 1)
        return found_.push_back({connect->at,
                                 "there is no ZooKeeper mode, and " + one.at.source + " suggests several brokers",
                                 remedy + "; for a single broker, remove " + connect->at.source});
    settings_.warnings.push_back(
        {connect->at, "Troupe needs no ZooKeeper, so this broker is a cluster of its own", remedy});
    if (connect->at.source.starts_with("KAFKA_CFG_")) // Bitnami's image advertises the container's host name
      set_default({"listeners", "PLAINTEXT://:9092", connect->at});
    // Confluent's image listens on the ports that it advertises.
    if (const auto advertised = find("advertised.listeners");
        advertised && !advertised->at.source.starts_with("KAFKA_CFG_")) {
      std::string listeners;
      for (const auto entry : split_trimmed(advertised->value, ','))
        listeners.append(entry.substr(0, entry.find(':')))
            .append("://:")
            .append(entry.substr(entry.rfind(':') + 1))
            .append(",");
      set_default({"listeners", listeners, advertised->at});
    }
  }

  /// Kafka before 3.0 had these keys for the listener PLAINTEXT, and the lists of listeners overrode them.
  void take_host_and_port() {
    const auto host = find("advertised.host.name");
    const auto port = find("advertised.port");
    const auto listeners = find("listeners");
    const auto has_plaintext = !listeners || matches_any("plaintext:* *,plaintext:*", strings::lower(listeners->value));
    if ((host || port) && has_plaintext && !find("advertised.listeners")) {
      const auto name = take("advertised.host.name").value_or(setting{}).value;
      const auto number = take("advertised.port").value_or(setting{{}, "0", {}}).value; // 0 is the listener's own
      set_default({"advertised.listeners", "PLAINTEXT://" + name + ':' + number, host ? host->at : port->at});
      if (const auto bound = listeners ? std::nullopt : take("port"))
        set_default({"listeners", "PLAINTEXT://:" + bound->value, bound->at});
    }
    for (const auto* key : {"advertised.host.name", "advertised.port", "host.name", "port"})
      if (const auto unused = take(key))
        settings_.warnings.push_back({unused->at, "this variable has no effect",
                                      "KAFKA_LISTENERS and KAFKA_ADVERTISED_LISTENERS set the addresses"});
  }

  /// Kafka does not check this variable, so compose files often have it without a scheme.
  void complete_registry_url() {
    auto with_scheme = [](std::string_view url) {
      return (url.find("://") == url.npos ? "http://" : "") + std::string{url};
    };
    if (const auto urls = take("schema.registry.url"))
      set_default({urls->name, strings::join(split_trimmed(urls->value, ','), ",", with_scheme), urls->at});
  }

  environment_settings& settings_;
  mistakes found_;
};

} // namespace

mistakes translate_image_variables(environment_settings& settings, std::string_view kafka_opts) {
  return image_translator{settings}.run(kafka_opts);
}

} // namespace troupe::config
