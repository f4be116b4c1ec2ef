// Sells tickets, and charges cards at an HTTP service. The saga is in tickets.hpp, and its test in tickets_test.cpp.
//
//     PAYMENT_URL=http://127.0.0.1:8080/charges tickets up tickets.toml
//     tickets actor ask sales s1 --type buy '{"seat": "7a", "card": "4242"}'
#include "tickets.hpp"

#include <curl/curl.h>

namespace {

std::size_t append_body(char* data, std::size_t /*size*/, std::size_t count, void* body) {
  static_cast<std::string*>(body)->append(data, count);
  return count;
}

/// The service gets the same Idempotency-Key in every attempt, so it charges once.
tickets::receipt charge_card(const tickets::buy& order, const troupe::attempt& attempt) {
  const std::unique_ptr<CURL, decltype(&curl_easy_cleanup)> http{curl_easy_init(), curl_easy_cleanup};
  const std::unique_ptr<curl_slist, decltype(&curl_slist_free_all)> headers{
      curl_slist_append(nullptr, ("Idempotency-Key: " + attempt.id()).c_str()), curl_slist_free_all};
  std::string body;
  curl_easy_setopt(http.get(), CURLOPT_URL, std::getenv("PAYMENT_URL"));
  curl_easy_setopt(http.get(), CURLOPT_HTTPHEADER, headers.get());
  curl_easy_setopt(http.get(), CURLOPT_POSTFIELDS, order.card.c_str());
  curl_easy_setopt(http.get(), CURLOPT_TIMEOUT_MS, attempt.timeout().count());
  curl_easy_setopt(http.get(), CURLOPT_NOSIGNAL, 1L);
  curl_easy_setopt(http.get(), CURLOPT_WRITEFUNCTION, append_body);
  curl_easy_setopt(http.get(), CURLOPT_WRITEDATA, &body);
  if (const auto code = curl_easy_perform(http.get()); code != CURLE_OK)
    throw std::runtime_error{curl_easy_strerror(code)};
  long status = 0;
  curl_easy_getinfo(http.get(), CURLINFO_RESPONSE_CODE, &status);
  if (status == 402)
    throw troupe::call_refused{body};
  if (status != 200)
    throw std::runtime_error{"HTTP status " + std::to_string(status)};
  return {body};
}

} // namespace

int main(int argc, char** argv) {
  curl_global_init(CURL_GLOBAL_DEFAULT);
  return troupe::application{}
      .add_entity<tickets::seat>("seat")
      .add_entity<tickets::sale>("sale")
      .add_task("charge_card", charge_card, {.concurrency = 64, .timeout = std::chrono::seconds{5}})
      .run(argc, argv);
}
