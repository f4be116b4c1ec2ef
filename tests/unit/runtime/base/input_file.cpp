#define CAF_SUITE input_file

#include "runtime/base/input_file.hpp"

#include "caf/test/unit_test.hpp"

#include <filesystem>
#include <fstream>
#include <thread>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

using namespace troupe;

namespace {

struct fixture {
  std::string directory = std::filesystem::temp_directory_path() / "troupe-input-XXXXXX";
  const std::string path = std::string{::mkdtemp(directory.data())} + "/file";

  ~fixture() { std::filesystem::remove_all(directory); }
};

std::string content_or_cause(const std::string& path, const input_limits& limit = {}) {
  auto content = read_input_file(path, limit);
  return content ? *content : "error: " + content.error().detail;
}

} // namespace

CAF_TEST_FIXTURE_SCOPE(input_file_tests, fixture)

CAF_TEST(a file is read up to the limit) {
  std::ofstream{path} << "a";
  CAF_CHECK_EQUAL(content_or_cause(path), "a");
  std::filesystem::resize_file(path, 4 * limits::mib);
  CAF_CHECK_EQUAL(content_or_cause(path).size(), 4 * limits::mib);
  std::filesystem::resize_file(path, 4 * limits::mib + 1);
  CAF_CHECK_EQUAL(content_or_cause(path), "error: it is larger than 4 MiB");
}

CAF_TEST(devices and directories end at once) {
  CAF_CHECK_EQUAL(content_or_cause("/dev/null"), "");
  CAF_CHECK_EQUAL(content_or_cause("/dev/zero", {.max_bytes = limits::mib}), "error: it is larger than 1 MiB");
  CAF_CHECK_EQUAL(content_or_cause(directory), "error: Is a directory");
  CAF_CHECK_EQUAL(content_or_cause(path), "error: No such file or directory");
}

CAF_TEST(a named pipe needs a writer that ends) {
  CAF_REQUIRE_EQUAL(::mkfifo(path.c_str(), 0600), 0);
  const input_limits at_once{.writer_wait_ms = 0, .end_wait_ms = 0};
  CAF_CHECK_EQUAL(content_or_cause(path, at_once), "error: it is a named pipe, and no process writes to it");
  auto silent_writer = ::open(path.c_str(), O_RDWR);
  CAF_CHECK_EQUAL(content_or_cause(path, at_once), "error: it did not end within 0 s");
  ::close(silent_writer);
}

CAF_TEST(a named pipe is read whole) {
  CAF_REQUIRE_EQUAL(::mkfifo(path.c_str(), 0600), 0);
  for (const auto& text : {std::string{}, std::string(300'000, 'x')}) {
    const std::jthread writer{[&] { std::ofstream{path} << text; }};
    CAF_CHECK(content_or_cause(path, {.writer_wait_ms = 60'000}) == text);
  }
}

CAF_TEST(the depth of JSON ignores strings and siblings) {
  CAF_CHECK(!is_json_too_deep(std::string(64, '[') + std::string(64, ']') + "[]"));
  CAF_CHECK(is_json_too_deep(std::string(65, '[')));
  CAF_CHECK(is_json_too_deep(R"(["\\",)" + std::string(64, '{')));
  CAF_CHECK(!is_json_too_deep(R"(["\")" + std::string(100, '[') + "\"]"));
}

CAF_TEST_FIXTURE_SCOPE_END()
