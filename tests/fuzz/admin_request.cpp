// Bytes from an HTTP client, through the session to the arguments of a console route.
#include "actors/admin/console/arguments.hpp"
#include "actors/admin/http_session.hpp"
#include "runtime/base/check.hpp"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace troupe::admin;
  const troupe::system_clock clock{};
  http_session session{clock, "localhost"};
  session.receive(std::string(data, data + size));
  while (auto request = session.take_request()) {
    CHECK(!request->is_post || request->path.starts_with(api_path_prefix));
    auto parsed =
        api_arguments::parse(*request, {parameter::text("t", 8).required(), parameter::integer("i", 1, 9),
                                        parameter::flag("f"), parameter::pairs("p"), parameter::offsets("o")});
    CHECK(!parsed || (parsed->has("t") && parsed->text("t").size() <= 8 && parsed->integer("i") <= 9));
    session.answer(parsed ? http_response{} : refusal(400, parsed.error().detail));
    CHECK(session.take_output().starts_with("HTTP/1.1 "));
    session.sent(0);
  }
  return 0;
}
