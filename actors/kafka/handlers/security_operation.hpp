// What the requests that change ACLs, users and quotas share: items are validated here, and the valid ones go to the
// controller in one command.
#pragma once

#include "actors/kafka/handlers/controller_operation.hpp"
#include "runtime/metadata/security_image.hpp"

namespace troupe::kafka {

template <class Item>
void report_error(Item& item, const error& what) {
  item.error_code = controller_error_number(what.code);
  item.error_message = what.detail.empty() ? message_of(what) : what.detail;
}

/// `Results` points to the response's list of items. Those without an error code are waiting for the controller.
template <class Response, auto Results>
class security_operation : public controller_operation<Response> {
public:
  bool done() const final { return !is_submitted_ || controller_operation<Response>::done(); }

protected:
  auto& results() { return this->response_.*Results; }

  void submit(const operation_context& context, metadata::alter_security change) {
    constexpr std::int32_t timeout_ms = 30'000;
    is_submitted_ = std::any_of(results().begin(), results().end(), [](auto& item) { return item.error_code == 0; });
    if (is_submitted_)
      this->ask(context, std::move(change), timeout_ms);
  }

  virtual void on_applied(const metadata::alter_security_reply&) {}

private:
  void fill(const operation_context&, controller_reply& reply) final {
    auto* applied = std::get_if<metadata::alter_security_reply>(&reply.what);
    if (reply.code != errc::none || !applied)
      refuse_all(reply.code);
    else if (applied->what != errc::none)
      fail_pending(applied->what);
    else
      on_applied(*applied);
  }

  void refuse_all(errc why) final { fail_pending({why, {}}); }

  void fail_pending(const error& what) {
    for (auto& item : results())
      if (item.error_code == 0)
        report_error(item, what);
  }

  bool is_submitted_ = false;
};

} // namespace troupe::kafka
