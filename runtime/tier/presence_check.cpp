#include "runtime/tier/presence_check.hpp"

namespace troupe::tier {

namespace {

constexpr std::int64_t presence_valid_ms = 5'000;
/// Longer than the pause after a failure and the wait for a partition's next housekeeping together.
constexpr std::int64_t presence_problem_ms = 15'000;

} // namespace

template <class T, class Next>
objects::completion<T> presence_check::step(Next next) {
  return [this, finish = pacer_.then<T>(std::move(next))](result<T> outcome) {
    problem_until_ms_ = ports_.now_ms() + presence_problem_ms;
    if (!outcome && is_damage(outcome.error())) {
      ports_.board.damaged_reads.add();
      outcome.error().detail += ", so the local records are kept; `troupe tier repair` uploads them again";
    }
    finish(std::move(outcome));
  };
}

void presence_check::begin(const metadata::tier_state& state, offset from, offset end) {
  if (problem().empty()) // an earlier failure has expired
    pacer_.clear();
  shown_end_ = from;
  wanted_end_ = end;
  shown_until_ms_ = 0;
  page_.clear();
  load_manifest(ports_.store, state.manifest, step<manifest>([this](manifest loaded) {
                  listed_ = std::move(loaded);
                  check_next();
                }));
}

void presence_check::check_next() {
  if (shown_end_ >= wanted_end_) {
    listed_ = {};
    page_ = part_list{};
    return pacer_.clear();
  }
  auto rest = parts_from(parts_from(page_, shown_end_).empty() ? listed_.parts : page_, shown_end_);
  if (rest.empty() || rest.front().base > shown_end_)
    return step<void>([] {})(fail(errc::corrupt, "the manifest lacks offset " + std::to_string(shown_end_.value())));
  const auto object = rest.front();
  if (object.is_page)
    return load_page(ports_.store, listed_, object, step<part_list>([this](part_list loaded) {
                       page_ = std::move(loaded);
                       check_next();
                     }));
  load_footer(ports_.store, listed_.key_of(object), object, step<footer>([this, end = object.end](const footer&) {
                shown_end_ = std::min(end, wanted_end_);
                shown_until_ms_ = ports_.now_ms() + presence_valid_ms;
                check_next();
              }));
}

offset presence_check::take_shown_end() {
  return ports_.now_ms() < std::exchange(shown_until_ms_, 0) ? shown_end_ : no_offset;
}

std::string presence_check::problem() const {
  return is_running() || ports_.now_ms() < problem_until_ms_ ? pacer_.problem() : "";
}

} // namespace troupe::tier
