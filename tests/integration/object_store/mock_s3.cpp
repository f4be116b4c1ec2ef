#include "tests/integration/object_store/mock_s3.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/security/text.hpp"

#include <ctime>

#include <fcntl.h>
#include <pugixml.hpp>

namespace troupe::test {

namespace {

std::string percent_decoded(std::string_view text) {
  std::string decoded;
  for (std::size_t at = 0; at < text.size(); at += text[at] == '%' ? 3 : 1)
    decoded +=
        text[at] == '%' ? static_cast<char>(std::stoi(std::string{text.substr(at + 1, 2)}, nullptr, 16)) : text[at];
  return decoded;
}

std::string value_in(const std::map<std::string, std::string>& map, const std::string& name) {
  return map.contains(name) ? map.at(name) : "";
}

mock_request parse_head(std::string_view head) {
  mock_request request;
  auto lines = strings::split(head, '\n');
  auto start = strings::split(lines[0], ' ');
  auto target = strings::split(start[1], '?');
  request.method = start[0];
  request.path = percent_decoded(target[0]);
  if (target.size() > 1)
    for (auto pair : strings::split(target[1], '&'))
      request.query[percent_decoded(pair.substr(0, pair.find('=')))] = percent_decoded(pair.substr(pair.find('=') + 1));
  for (auto line : std::span{lines}.subspan(1)) {
    std::string name{line.substr(0, line.find(':'))};
    std::ranges::transform(name, name.begin(), [](unsigned char c) { return std::tolower(c); });
    request.headers[name] = line.substr(name.size() + 2, line.find('\r') - name.size() - 2);
  }
  return request;
}

std::optional<mock_request> read_request(int connection) {
  std::string received;
  auto read_more = [&] {
    char buffer[65'536];
    auto size = ::recv(connection, buffer, sizeof buffer, 0);
    received.append(buffer, static_cast<std::size_t>(std::max<ssize_t>(size, 0)));
    return size > 0;
  };
  while (received.find("\r\n\r\n") == std::string::npos)
    if (!read_more())
      return std::nullopt;
  auto head_bytes = received.find("\r\n\r\n");
  auto request = parse_head(std::string_view{received}.substr(0, head_bytes));
  received.erase(0, head_bytes + 4);
  for (auto size = std::stoul("0" + value_in(request.headers, "content-length")); received.size() < size;)
    if (!read_more())
      return std::nullopt;
  request.body = std::move(received);
  return request;
}

std::string wire_form(mock_response response) {
  response.headers.emplace("content-length", std::to_string(response.body.size()));
  auto text = "HTTP/1.1 " + std::to_string(response.status) + " Status\r\n";
  for (const auto& [name, value] : response.headers)
    if (!value.empty())
      text += name + ": " + value + "\r\n";
  return (text + "\r\n" + response.body).substr(0, response.cut_at);
}

} // namespace

mock_response s3_error(int status, const std::string& code, const std::string& message, const std::string& more) {
  return {status, "<?xml version=\"1.0\"?><Error><Code>" + code + "</Code><Message>" + message + "</Message>" + more
                      + "</Error>"};
}

mock_s3::mock_s3() : listener_(net::listen_at(net::address{"127.0.0.1", 0}).value()) {
  ::fcntl(listener_.get(), F_SETFL, 0);
  acceptor_ = std::thread{[this] {
    for (int connection = 0; (connection = ::accept(listener_.get(), nullptr, nullptr)) >= 0;) {
      std::lock_guard lock{mutex_};
      connections_.emplace_back(net::unique_socket{connection}, std::thread{&mock_s3::serve, this, connection});
    }
  }};
}

mock_s3::~mock_s3() {
  ::shutdown(listener_.get(), SHUT_RDWR);
  acceptor_.join();
  for (auto& [socket, thread] : connections_) {
    ::shutdown(socket.get(), SHUT_RDWR);
    thread.join();
  }
}

void mock_s3::intercept(interceptor replace) {
  std::lock_guard lock{mutex_};
  replace_ = std::move(replace);
  requests_.clear();
}

void mock_s3::script(std::vector<mock_response> responses) {
  intercept([responses = std::move(responses), next = std::size_t{0}](const mock_request&) mutable {
    return next < responses.size() ? std::optional{responses[next++]} : std::nullopt;
  });
}

void mock_s3::accept(objects::credentials keys) {
  std::lock_guard lock{mutex_};
  keys_ = std::move(keys);
}

std::vector<mock_request> mock_s3::requests() {
  std::lock_guard lock{mutex_};
  return requests_;
}

std::size_t mock_s3::connections() {
  std::lock_guard lock{mutex_};
  return connections_.size();
}

void mock_s3::serve(int connection) {
  while (auto request = read_request(connection)) {
    auto response = respond(*request);
    if (response.is_withheld)
      continue;
    auto text = wire_form(response);
    if (::send(connection, text.data(), text.size(), MSG_NOSIGNAL) < 0 || response.cut_at != std::string::npos)
      break;
  }
  ::shutdown(connection, SHUT_RDWR);
}

mock_response mock_s3::respond(const mock_request& request) {
  std::lock_guard lock{mutex_};
  requests_.push_back(request);
  if (auto replaced = replace_ ? replace_(request) : std::nullopt)
    return *replaced;
  if (auto refusal = authenticate(request))
    return *refusal;
  auto path = request.headers.at("host").starts_with("bucket.") ? "/" + ("bucket" + request.path) : request.path;
  if (!(path + '/').substr(1).starts_with("bucket/"))
    return s3_error(404, "NoSuchBucket");
  auto key = path.substr(std::min<std::size_t>(8, path.size()));
  if (request.method == "GET")
    return key.empty() ? list(request) : get(key, request);
  if (request.method == "DELETE") {
    objects_.erase(key);
    return {204};
  }
  if (const auto source = value_in(request.headers, "x-amz-copy-source"); !source.empty()) {
    const auto found = objects_.find(source.substr(std::string_view{"/bucket/"}.size()));
    if (found == objects_.end())
      return s3_error(404, "NoSuchKey");
    objects_[key] = found->second;
    return {200, "<?xml version=\"1.0\"?><CopyObjectResult><ETag>1</ETag></CopyObjectResult>"};
  }
  if (value_in(request.headers, "content-md5") != objects::content_md5({bytes::copy_of(request.body)}))
    return s3_error(400, "BadDigest");
  if (request.method == "POST")
    return remove_all(request);
  objects_[key] = request.body;
  return {};
}

/// Signs what arrived with the product's signer, which the unit tests compare with botocore.
std::optional<mock_response> mock_s3::authenticate(const mock_request& request) const {
  auto authorization = value_in(request.headers, "authorization");
  if (authorization.find("Credential=" + keys_.key_id + '/') == std::string::npos)
    return s3_error(403, "InvalidAccessKeyId");
  objects::request_head head = request;
  for (const auto* unsigned_name : {"accept", "authorization", "content-length", "user-agent"})
    head.headers.erase(unsigned_name);
  std::tm time{};
  strptime(head.headers["x-amz-date"].c_str(), "%Y%m%dT%H%M%SZ", &time);
  if (objects::sign(head, keys_, "us-east-1", timegm(&time) * 1'000)["authorization"] != authorization)
    return s3_error(403, "SignatureDoesNotMatch");
  return std::nullopt;
}

mock_response mock_s3::get(const std::string& key, const mock_request& request) const {
  if (!objects_.contains(key))
    return s3_error(404, "NoSuchKey");
  const auto& object = objects_.at(key);
  auto range = value_in(request.headers, "range");
  if (range.empty())
    return {200, object};
  auto first = std::stoul(range.substr(6));
  if (first >= object.size())
    return s3_error(416, "InvalidRange");
  auto last = std::min(std::stoul(range.substr(range.find('-') + 1)), object.size() - 1);
  return {206,
          object.substr(first, last - first + 1),
          {{"content-range",
            "bytes " + std::to_string(first) + '-' + std::to_string(last) + '/' + std::to_string(object.size())}}};
}

/// Pages of 300 keys, each in reverse order, and with a token that needs encoding.
mock_response mock_s3::list(const mock_request& request) const {
  const std::string token_mark = "+/= ";
  auto prefix = value_in(request.query, "prefix");
  auto token = value_in(request.query, "continuation-token");
  auto at = objects_.lower_bound(token.empty() ? prefix : token.substr(token_mark.size()));
  auto is_listed = [&] { return at != objects_.end() && at->first.starts_with(prefix); };
  std::string entries;
  for (int count = 0; count < 300 && is_listed(); ++count, ++at) {
    auto slash = request.query.contains("delimiter") ? at->first.find('/', prefix.size()) : std::string::npos;
    entries.insert(0, slash == std::string::npos
                          ? "<Contents><Key>" + at->first + "</Key><Size>" + std::to_string(at->second.size())
                                + "</Size></Contents>"
                          : "<CommonPrefixes><Prefix>" + at->first.substr(0, slash + 1) + "</Prefix></CommonPrefixes>");
  }
  entries += is_listed() ? "<IsTruncated>true</IsTruncated><NextContinuationToken>" + token_mark + at->first
                               + "</NextContinuationToken>"
                         : "<IsTruncated>false</IsTruncated>";
  return {200, "<ListBucketResult>" + entries + "</ListBucketResult>"};
}

mock_response mock_s3::remove_all(const mock_request& request) {
  pugi::xml_document document;
  document.load_string(request.body.c_str());
  auto entries = document.child("Delete").children("Object");
  if (auto count = std::distance(entries.begin(), entries.end()); count < 1 || count > 1'000)
    return s3_error(400, "MalformedXML");
  for (auto entry : entries)
    objects_.erase(entry.child_value("Key"));
  return {200, "<DeleteResult/>"};
}

} // namespace troupe::test
