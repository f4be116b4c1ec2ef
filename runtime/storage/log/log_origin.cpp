#include "runtime/storage/log/log_origin.hpp"

#include "runtime/storage/checkpoint.hpp"
#include "runtime/storage/log/epoch_cache.hpp"

namespace troupe::storage {

log_origin log_origin::after(leader_epoch last_epoch, offset start) {
  epoch_cache epochs;
  epochs.add(last_epoch, start - 1);
  return {epochs.starts()};
}

bytes encode_origin(log_origin origin) {
  checkpoint whole;
  auto& state = whole.partitions[{}];
  state.epochs = std::move(origin.epochs);
  state.producers = std::move(origin.producers);
  state.transactions = std::move(origin.transactions);
  return bytes::copy_of(encode_checkpoint(whole));
}

result<log_origin> decode_origin(std::string_view data) {
  auto decoded = decode_checkpoint(data);
  if (!decoded)
    return fail(std::move(decoded));
  auto& state = decoded->partitions[{}];
  return log_origin{std::move(state.epochs), std::move(state.producers), std::move(state.transactions)};
}

} // namespace troupe::storage
