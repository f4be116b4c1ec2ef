#include "runtime/tier/object_transfer.hpp"

namespace troupe::tier {

namespace {

/// One call of transfer_object(). Each completion keeps it alive.
class object_transfer : public std::enable_shared_from_this<object_transfer> {
public:
  object_transfer(objects::object_store& store, const memory_port& reserve, transfer_order order,
                  objects::completion<transfer_outcome> done)
      : store_(store), reserve_(reserve), order_(std::move(order)), done_(std::move(done)) {}

  void start() {
    if (!order_.tries_copy) {
      reserve_memory(transfer_outcome::uploaded_refusing);
      return;
    }
    store_.copy_object(order_.source, order_.copy_key, [self = shared_from_this()](const result<void>& copied) {
      if (copied)
        self->check_copy();
      else if (copied.error() == errc::invalid_request)
        self->reserve_memory(transfer_outcome::uploaded_refusing);
      else
        self->reserve_memory(transfer_outcome::uploaded);
    });
  }

private:
  // A server that does not know the request may take it for the put of an empty object.
  void check_copy() {
    load_footer(store_, order_.copy_key, order_.object, [self = shared_from_this()](const result<footer>& found) {
      if (found)
        self->done_(transfer_outcome::copied);
      else
        self->reserve_memory(transfer_outcome::uploaded);
    });
  }

  void reserve_memory(transfer_outcome outcome) {
    outcome_ = outcome;
    reserve_(order_.object.data_bytes + order_.object.footer_bytes,
             [self = shared_from_this()](result<std::shared_ptr<void>> memory) {
               if (!memory) {
                 self->done_(fail(std::move(memory)));
                 return;
               }
               self->memory_ = std::move(*memory);
               self->download();
             });
  }

  void download() {
    const objects::byte_range whole{0, order_.object.data_bytes + order_.object.footer_bytes};
    store_.get(order_.source, whole, [self = shared_from_this()](result<bytes> content) {
      if (!content) {
        self->finish(fail(std::move(content)));
        return;
      }
      self->store_.put(self->order_.upload_key, {std::move(*content)},
                       [self](const result<void>& stored) { self->finish(stored); });
    });
  }

  void finish(const result<void>& stored) {
    memory_.reset();
    done_(stored.transform([this] { return outcome_; }));
  }

  objects::object_store& store_;
  const memory_port& reserve_;
  transfer_order order_;
  objects::completion<transfer_outcome> done_;
  transfer_outcome outcome_ = transfer_outcome::uploaded;
  std::shared_ptr<void> memory_;
};

} // namespace

void transfer_object(objects::object_store& store, const memory_port& reserve, transfer_order order,
                     objects::completion<transfer_outcome> done) {
  std::make_shared<object_transfer>(store, reserve, std::move(order), std::move(done))->start();
}

} // namespace troupe::tier
