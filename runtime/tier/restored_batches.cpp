#include "runtime/tier/restored_batches.hpp"

#include "runtime/record/batch_parts.hpp"
#include "runtime/record/transactional_producer_id.hpp"

namespace troupe::tier {

producer_id restored_producer(producer_id id) {
  constexpr auto distance = (record::transactional_ids_end - record::transactional_ids_begin) / 2;
  auto first = record::is_transactional_producer(id) ? record::transactional_ids_begin : producer_id{0};
  return id >= first && id - first < distance ? id + distance : id;
}

bytes restored_batch(const record::batch_view& batch) {
  auto copy = bytes::copy_of(batch.data());
  store_be(copy.mutable_data() + record::position::producer_id, restored_producer(batch.producer_id()).value());
  record::store_crc(copy.mutable_data(), copy.size());
  return copy;
}

} // namespace troupe::tier
