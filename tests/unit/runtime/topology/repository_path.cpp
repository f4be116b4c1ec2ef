#define CAF_SUITE repository_path

#include "runtime/topology/repository_path.hpp"

#include "caf/test/unit_test.hpp"

using namespace troupe::topology;

namespace {

std::string origin_of(const std::string& url) {
  const auto config =
      "[remote \"fork\"]\n\turl = host:fork\n[remote \"origin\"]\n\tpushurl = host:push\n\turl = " + url;
  return origin_in_git_config(config + "\r\n").value_or("none");
}

} // namespace

CAF_TEST(every way to clone a repository gives one origin) {
  for (const auto* url :
       {"https://github.com/acme/shop", "https://GitHub.com/acme/shop.git/", "git@github.com:acme/shop.git",
        "ssh://git@github.com:22/acme/shop.git", "https://ci:se/sa@me@github.com/acme/shop.git",
        "\"https://github.com/acme/shop?token=sesame\""})
    CAF_CHECK_EQUAL(origin_of(url), "github.com/acme/shop");
  for (const auto* url : {"/srv/git/shop.git", "file:///srv/git/shop", "/srv/git/shop/.git"})
    CAF_CHECK_EQUAL(origin_of(url), "/srv/git/shop");
}

CAF_TEST(a checkout may have no origin) {
  CAF_CHECK(!origin_in_git_config("[core]\n\turl = host:shop\n"));
  CAF_CHECK_EQUAL(origin_of(""), "none");
  CAF_CHECK_EQUAL(origin_of("../shop"), "none");
}
