#include "runtime/tier/borrower.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/tier/due_time.hpp"
#include "runtime/tier/lending.hpp"

#include <algorithm>

namespace troupe::tier {

namespace {

constexpr std::int64_t borrowing_resend_ms = 1'000;
/// A change of the borrowings does not wake the partition.
constexpr std::int64_t borrowing_poll_ms = 50;
constexpr std::size_t ranges_shown_max = 5;

} // namespace

std::string offset_ranges_text(const std::vector<std::pair<offset, offset>>& ranges) {
  const auto shown = std::span{ranges}.first(std::min(ranges.size(), ranges_shown_max));
  auto text = strings::join(shown, ", ", [](const auto& one) {
    return std::to_string(one.first.value()) + " to " + std::to_string(one.second.value() - 1);
  });
  if (shown.size() < ranges.size())
    text += " and " + std::to_string(ranges.size() - shown.size()) + " more ranges";
  return text;
}

borrower::borrower(const tier_ports& ports, commit_port commit, memory_port reserve, sweeper& orphans,
                   topic_partition name, const std::string& folder, leader_epoch epoch, std::uint64_t seed)
    : ports_(ports), commit_(std::move(commit)), name_(name), folder_(folder), epoch_(epoch),
      copier_(ports, std::move(reserve), orphans, folder, epoch, seed) {}

void borrower::advance(const metadata::shared_tier_state& state, const borrower_standing& standing) {
  is_copier_running_ = false;
  const auto image = ports_.board.image();
  if (!records_borrowings(*image) || !standing.listed) {
    sent_.reset();
    return;
  }
  const auto* entry = image->borrowings().find(name_);
  const auto recorded = entry != nullptr ? *entry : metadata::borrowing{};
  if (!recorded.is_known || !std::ranges::includes(recorded.folders, visible_folders(*state, standing.listed))) {
    copier_.stop();
    auto folders = possibly_borrowed_folders(*standing.listed, *state, folder_);
    folders.insert(recorded.folders.begin(), recorded.folders.end()); // an older head may need those
    record(*state, folders);
    return;
  }
  // A manifest in another folder is itself borrowed, and the archiver is about to replace it.
  const auto has_own_manifest =
      !state->has_records()
      || (state->manifest.starts_with(folder_) && std::ranges::count(standing.listed->folders, folder_) > 0);
  if (recorded.is_ended() || !standing.may_write || !has_own_manifest) {
    copier_.stop();
    sent_.reset();
    return;
  }
  is_copier_running_ = true;
  copier_.advance(state, standing.listed, recorded.keeps_foreign ? copy_scope::own_cluster : copy_scope::everything);
  const auto* left = copier_.remainder();
  if (left != nullptr && standing.has_head && !std::ranges::equal(left->folders, recorded.folders))
    record(*state, left->folders);
  else
    sent_.reset();
}

std::int64_t borrower::due_ms() const {
  const auto copier_ms = is_copier_running_ ? copier_.due_ms() : never_due_ms;
  return sent_ ? std::min(copier_ms, ports_.now_ms() + borrowing_poll_ms) : copier_ms;
}

const folder_set& borrower::visible_folders(const metadata::tier_state& state, const manifest_ptr& listed) {
  if (visible_manifest_ != state.manifest || visible_start_ != state.start) {
    visible_ = visibly_borrowed_folders(*listed, state, folder_);
    visible_manifest_ = state.manifest;
    visible_start_ = state.start;
  }
  return visible_;
}

void borrower::record(const metadata::tier_state& state, const folder_set& folders) {
  std::pair content{state.sequence, folders};
  if (sent_ == content && ports_.now_ms() < resend_at_ms_)
    return;
  sent_ = std::move(content);
  resend_at_ms_ = ports_.now_ms() + borrowing_resend_ms;
  commit_({.topic = name_.topic,
           .partition = name_.partition,
           .folders = {folders.begin(), folders.end()},
           .leader_epoch = epoch_,
           .sequence = state.sequence});
}

void borrower::add_to(partition_report& report) const {
  report.uncopied_bytes = copier_.uncopied_bytes();
  const auto* left = copier_.remainder();
  if (left != nullptr)
    report.lost_at_source = left->lost;
  if (!report.problem.empty())
    return;
  if (report.lost_at_source.empty()) {
    report.problem = copier_.problem();
    return;
  }
  report.problem = "the restored records at offsets " + offset_ranges_text(left->lost)
                   + " cannot be copied: " + left->damage + "; put the objects back, or run `troupe tier repair`";
}

} // namespace troupe::tier
