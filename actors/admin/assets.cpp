#include "actors/admin/assets.hpp"

#include "runtime/base/limits.hpp"

#include <algorithm>

namespace troupe::admin {

const asset* find_asset(std::string_view path) {
  constexpr std::string_view prefix = "/ui/";
  if (path == "/" || path == "/index.html" || path == login_path)
    path = "/ui/index.html";
  if (!path.starts_with(prefix))
    return nullptr;
  auto all = embedded_assets();
  auto found = std::ranges::find(all, path.substr(prefix.size()), &asset::name);
  return found == all.end() ? nullptr : &*found;
}

http_response asset_response(const asset& file) {
  constexpr std::pair<std::string_view, std::string_view> types[] = {{".html", "text/html"},
                                                                     {".js", "text/javascript"},
                                                                     {".css", "text/css"},
                                                                     {".svg", "image/svg+xml"},
                                                                     {"", "text/plain"}};
  const auto* type = std::ranges::find_if(types, [&](const auto& one) { return file.name.ends_with(one.first); });
  auto next = [rest = file.content]() mutable {
    std::string piece{rest.substr(0, 64 * limits::kib)};
    rest.remove_prefix(piece.size());
    return piece;
  };
  return {.content_type = std::string{type->second} + "; charset=utf-8",
          .stream = http::body_stream{next, file.content.size()}};
}

} // namespace troupe::admin
