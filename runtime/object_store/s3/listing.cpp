#include "runtime/object_store/s3/listing.hpp"

#include "runtime/object_store/object_store_checks.hpp"
#include "runtime/object_store/s3/responses.hpp"

#include <set>

namespace troupe::objects {

namespace {

constexpr std::size_t pages_max = 100'000;

/// Ordered containers, because pages may be unsorted or overlap.
struct bucket_listing {
  s3_client& client;
  std::string folder;
  bool is_delimited = false;
  key_filter matches{};
  std::map<std::string, std::uint64_t> sizes{};
  std::set<std::string> folders{};
  std::set<std::string> tokens{};
  std::string next_token{};

  result<void> add(const listing_page& page) {
    const auto& prefix = client.location().url.prefix;
    auto start = prefix + folder;
    if (!page.next_token.empty() && (!tokens.insert(page.next_token).second || tokens.size() >= pages_max))
      return fail(errc::malformed, "the listing does not end");
    for (const auto& object : page.objects)
      if (object.key.starts_with(start))
        if (auto key = object.key.substr(prefix.size()); is_valid_key(key) && (!matches || matches(key)))
          sizes[key] = object.size_bytes;
    for (const auto& common : page.common_prefixes)
      if (common.starts_with(start) && common.ends_with('/'))
        if (auto name = common.substr(start.size(), common.size() - start.size() - 1); is_plain_name(name))
          folders.insert(name);
    next_token = page.next_token;
    return {};
  }
};

void read_pages(const std::shared_ptr<bucket_listing>& listing, completion<void> done) {
  const auto& location = listing->client.location();
  query_map query{{"list-type", "2"}, {"prefix", location.url.prefix + listing->folder}};
  if (listing->is_delimited)
    query["delimiter"] = "/";
  if (!listing->next_token.empty())
    query["continuation-token"] = listing->next_token;
  auto read = [listing](const http_outcome& response) {
    return parse_listing(response.body.view()).and_then([&](const listing_page& page) { return listing->add(page); });
  };
  listing->client.send({.label = "list " + location.name_of(listing->folder),
                        .permission = "s3:ListBucket",
                        .head = {"GET", location.path_of(""), std::move(query)},
                        .read = read},
                       [listing, done = std::move(done)](result<void> outcome) mutable {
                         if (outcome && !listing->next_token.empty())
                           return read_pages(listing, std::move(done));
                         done(std::move(outcome));
                       });
}

} // namespace

void list_bucket_objects(s3_client& client, std::string folder, key_filter matches,
                         completion<std::vector<listed_object>> done) {
  auto listing = std::make_shared<bucket_listing>(bucket_listing{client, std::move(folder), false, std::move(matches)});
  read_pages(listing, [listing, done = std::move(done)](result<void> outcome) {
    std::vector<listed_object> objects;
    objects.reserve(listing->sizes.size());
    for (const auto& [key, size_bytes] : listing->sizes)
      objects.push_back({key, size_bytes});
    done(outcome.transform([&] { return std::move(objects); }));
  });
}

void list_bucket_folders(s3_client& client, std::string folder, completion<std::vector<std::string>> done) {
  auto listing = std::make_shared<bucket_listing>(bucket_listing{client, std::move(folder), true});
  read_pages(listing, [listing, done = std::move(done)](result<void> outcome) {
    done(outcome.transform([&] { return std::vector<std::string>{listing->folders.begin(), listing->folders.end()}; }));
  });
}

} // namespace troupe::objects
