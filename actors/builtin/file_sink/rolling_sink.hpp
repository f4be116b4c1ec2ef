// A `file_sink` with a `directory` or a `url`. Each record is in exactly one immutable file, because of this order:
//
//     a line joins an open file -> the file is sealed, which fixes its name -> commit -> put -> the file is erased
//
// A put that is repeated after a failure, or by a zombie, therefore has the same name and the same bytes.
#pragma once

#include "actors/builtin/file_sink/destination_guard.hpp"
#include "actors/builtin/file_sink/json_lines.hpp"

namespace troupe::builtin {

class rolling_sink {
public:
  rolling_sink(file_sink_options options, const node_permissions& node, bucket_pool& buckets, context& in);
  rolling_sink(const rolling_sink&) = delete; ///< its timers refer to it

  void start(context& in);
  /// Throws retry_later while too many sealed files wait for their destination.
  void add(const message& input, context& in);
  void flush(context& in);
  void committed(context& in);
  /// True once it holds nothing.
  bool retire(context& in);

private:
  struct upload {
    std::optional<sealed_file> file; ///< empty: the announcement of `roll`
    std::int64_t roll = 0;
    std::future<result<void>> outcome;
  };

  void await_first_instance(context& in, int attempts_left);
  void schedule_roll(context& in);
  void store_lines(context& in);
  void seal(context& in);

  void schedule_uploads(context& in, std::chrono::milliseconds delay);
  void continue_uploads(context& in);
  /// Does nothing if no committed file is left.
  void begin_uploads();
  /// Waits for those in flight. Returns the error of one that has failed.
  result<void> end_uploads(context& in);
  void report_gauges(context& in) const;

  std::chrono::milliseconds roll_;
  json_lines lines_;
  held_files held_;
  std::unique_ptr<destination> to_;
  destination_guard guard_;

  std::int64_t committed_rolls_ = 0; ///< the rolls below this may be put
  std::int64_t announced_rolls_ = 0; ///< by this handler
  std::vector<upload> uploads_;
  std::int64_t failures_ = 0; ///< in a row
  std::string last_failure_;
  std::int64_t files_written_ = 0;
  std::optional<context::timer_id> roll_timer_;
  bool has_upload_timer_ = false;
  bool has_started_ = false;
};

} // namespace troupe::builtin
