// Who may use how much of a producer's memory. Pure.
//
// Three quarters are given out as credit, in equal shares to the senders that joined, as far as there is some; the last
// quarter is open to records that nobody gave credit for. What is given out and what is in use never exceed the whole.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <utility>
#include <vector>

namespace troupe::client {

/// Names a sender; the id of its actor.
using sender_key = std::uint64_t;
constexpr sender_key no_sender = 0;
/// Who has nothing under way any more is forgotten; but so many are kept, as most of them send again at once.
constexpr std::size_t senders_kept = 16;

/// Which memory a record takes.
enum class account : std::uint8_t { credit, open };

/// Where the memory of reported records is returned.
class credit_sink {
public:
  virtual ~credit_sink() = default;
  virtual void give_back(sender_key from, account to, std::size_t cost_bytes) = 0;
};

class credit_ledger {
public:
  explicit credit_ledger(std::size_t memory_bytes);

  void join(sender_key sender);
  /// Its credit goes to others; what it has in use does so when it is given back.
  void leave(sender_key sender);

  /// False: nothing is taken. Credit can be spent once it has been announced.
  bool take_credit(sender_key from, std::size_t cost_bytes);
  /// A message, and its largest record, however they were paid. For such a record credit comes back to the sender
  /// before others get any, for such a message in its turn.
  void has_sent(sender_key from, std::size_t record_bytes, std::size_t message_bytes);
  /// What is larger than the whole quarter goes alone.
  bool take_open(std::size_t cost_bytes);
  void give_back(sender_key from, account to, std::size_t cost_bytes);

  /// Credit to be announced, in the order in which it was given.
  std::vector<std::pair<sender_key, std::size_t>> take_grants() { return std::exchange(grants_, {}); }
  bool has_grants() const noexcept { return !grants_.empty(); }
  /// The sender is told now; before, it may not spend it.
  void announced(sender_key to, std::size_t credit_bytes);

  std::size_t used_bytes() const noexcept { return credit_used_ + open_used_; }
  std::size_t joined() const noexcept { return senders_.size(); }

private:
  struct share {
    std::size_t promised = 0; ///< and not yet announced
    std::size_t unspent = 0;
    std::size_t in_use = 0;
    bool waits = false;      ///< is in waiting_
    bool hopes = false;      ///< is in hopeful_
    std::size_t largest = 0; ///< message that it has sent
    std::size_t largest_record = 0;

    std::size_t held() const noexcept { return promised + unspent + in_use; }
  };

  std::size_t fair_share() const noexcept;
  std::size_t share_of(const share& one) const noexcept;
  void want(sender_key sender, share& of);
  void grant(sender_key to, share& of, std::size_t credit_bytes);
  bool fill(sender_key sender, share& of);
  void hope(sender_key sender, share& of);
  void distribute();

  std::size_t credit_total_;
  std::size_t open_total_;
  std::size_t free_credit_;
  std::size_t credit_used_ = 0;
  std::size_t open_used_ = 0;
  std::map<sender_key, share> senders_;
  std::deque<sender_key> waiting_; ///< for their share, first come, first served
  std::deque<sender_key> hopeful_; ///< have it, but not yet what is fair
  std::vector<std::pair<sender_key, std::size_t>> grants_;
};

} // namespace troupe::client
