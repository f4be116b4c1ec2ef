#include "actors/worker/instance/processor.hpp"

namespace troupe::worker {

client::producer_options processor_producer_options() {
  return output_writer::suitable({.max_request_size_bytes = call_output_max_bytes}); // the topic's own limit applies
}

processor::processor(caf::event_based_actor* self, supervision::supervisor& children, output_writer& writer,
                     processor_owner& owner, processor_settings settings)
    : self_(self), writer_(writer), owner_(owner), history_(settings.handler.history), trials_(settings.handler.trials),
      machine_(step_settings_of(settings.handler), std::move(settings.stream)),
      driver_(self, children, writer, settings.handler, machine_, [this](step_effect& next) { carry_out(next); }) {}

void processor::carry_out(step_effect& next) {
  if (const auto* batch = std::get_if<effect::release_batch>(&next)) {
    self_->send(consumer_, client::batch_done{batch->id});
  } else if (const auto* flow = std::get_if<effect::regulate_input>(&next)) {
    regulate(*flow);
  } else if (const auto* assignment = std::get_if<effect::confirm_assignment>(&next)) {
    std::exchange(on_assigned_, {})(assignment->starts);
  } else if (std::holds_alternative<effect::release_outputs>(next)) {
    owner_.prepare_commit();
  } else if (const auto* commit = std::get_if<effect::commit>(&next)) {
    owner_.commit(commit->offsets);
  } else if (std::holds_alternative<effect::record_crash>(next)) {
    owner_.commit_crash(driver_.take_crash());
  } else if (std::holds_alternative<effect::serve_reads>(next)) {
    owner_.serve_reads();
  } else if (std::holds_alternative<effect::end>(next)) {
    owner_.on_processor_ended();
  }
}

void processor::regulate(const effect::regulate_input& flow) {
  const auto& [topic, partition] = flow.input;
  if (flow.next)
    self_->send(consumer_, client::seek_partition{topic, partition, client::start_point::at(*flow.next)});
  if (flow.is_paused)
    self_->send(consumer_, client::pause_partition{topic, partition});
  else
    self_->send(consumer_, client::resume_partition{topic, partition});
  auto confirm = [this, input = flow.input](const client::partition_position&) {
    machine_.confirm_pause(input);
    advance();
  };
  if (flow.needs_confirmation) // the response follows all batches that the reader has sent before the pause
    self_->request(consumer_, caf::infinite, client::get_position{}).then(confirm, [](const caf::error&) {});
}

void processor::assign(client::partition_set partitions, std::function<void(const start_offsets&)> done) {
  on_assigned_ = std::move(done);
  machine_.assign(std::move(partitions), on_assigned_ != nullptr);
  advance();
}

void processor::on_batch(client::handed_batch& batch) {
  consumer_ = batch.from;
  machine_.add_batch(std::move(batch.records), batch.id);
  advance();
}

result<void> processor::on_notice(const client::partition_notice& notice, bool is_unread) {
  auto taken = machine_.add_notice(notice, is_unread);
  if (taken)
    advance();
  return taken;
}

result<void> processor::on_report(const client::delivery_report& report) {
  auto written = writer_.on_report(report);
  return machine_.has_rejection() ? result<void>{} : written; // everything since the last commit is repeated anyway
}

void processor::on_crash(const handler_crashed& crash) {
  trials_->note_crash(crash.report);
  driver_.on_crash(crash);
}

void processor::committed() {
  machine_.committed();
  advance();
}

void processor::request_read() {
  machine_.request_read(driver_.now_ms());
  advance();
}

void processor::finish(bool drain) {
  machine_.finish(drain);
  advance();
}

void processor::abandon() {
  machine_.abandon();
  advance();
}

} // namespace troupe::worker
