// A network volume in memory, served as a FUSE file for a loop device. Unlike a preloaded library, it also limits the
// kernel's writeback and the file system's own writes.
//
//   compare-volume serve --file PATH --mib SIZE --mb-s 125 --iops 3000 --latency-us 1000
//
// It mounts itself over the existing file, and ends when that is unmounted. An operation waits for its share of the
// bandwidth and of the operations, and then for the latency. Operations overlap. An idle volume saves 20 ms of credit.

#include "tests/bench/measure.hpp"
#include "tests/support/rdkafka.hpp"

#include <deque>
#include <span>

#include <fcntl.h>
#include <linux/fuse.h>
#include <poll.h>
#include <sys/mman.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/uio.h>

namespace {

using namespace outside;

constexpr double credit_us = 20'000;
constexpr uint32_t transfer_max_bytes = 1 << 20;

class token_bucket {
public:
  explicit token_bucket(double us_per_token) : us_per_token_(us_per_token) {}

  /// When the tokens are available; possibly in the past.
  double take(double tokens, double at_us) {
    empty_until_us_ = std::max(empty_until_us_, at_us - credit_us) + tokens * us_per_token_;
    return empty_until_us_;
  }

private:
  double us_per_token_;
  double empty_until_us_ = 0;
};

class fuse_volume {
public:
  explicit fuse_volume(const options& given)
      : size_bytes_(static_cast<size_t>(given.number("mib", 1024)) << 20),
        latency_us_(static_cast<double>(given.number("latency-us", 1000))),
        bandwidth_(1.0 / static_cast<double>(given.number("mb-s", 125))),
        operations_(1e6 / static_cast<double>(given.number("iops", 3000))),
        device_(::open("/dev/fuse", O_RDWR | O_NONBLOCK)) {
    // Populated now, because a virtual machine's untouched memory would stall the writes.
    content_ = static_cast<char*>(
        ::mmap(nullptr, size_bytes_, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_POPULATE, -1, 0));
    const auto how = "rootmode=100000,user_id=0,group_id=0,allow_other,fd=" + std::to_string(device_);
    if (content_ == MAP_FAILED || device_ < 0
        || ::mount("volume", given.text("file", "").c_str(), "fuse", 0, how.c_str()) != 0)
      give_up(std::string{"cannot serve the volume: "} + std::strerror(errno));
  }

  void serve() {
    std::vector<char> request(transfer_max_bytes + FUSE_MIN_READ_BUFFER);
    for (;;) {
      for (; !pending_.empty() && pending_.front().due_us <= now_us(); pending_.pop_front())
        complete(pending_.front());
      if (::read(device_, request.data(), request.size()) > 0)
        handle(request.data());
      else if (errno == ENODEV)
        return;
      else
        await_work();
    }
  }

private:
  struct transfer {
    int64_t due_us;
    uint64_t id;
    std::span<char> range;
    bool is_read;
  };

  void await_work() const {
    const auto wait_us =
        pending_.empty() ? 999'999 : std::clamp<int64_t>(pending_.front().due_us - now_us(), 0, 999'999);
    const timespec wait{0, wait_us * 1000};
    pollfd readable{device_, POLLIN, 0};
    ::ppoll(&readable, 1, &wait, nullptr);
  }

  void reply(uint64_t id, void* body, size_t size_bytes, int error = 0) const {
    fuse_out_header header{static_cast<uint32_t>(sizeof header + size_bytes), -error, id};
    const iovec parts[] = {{&header, sizeof header}, {body, size_bytes}};
    if (::writev(device_, parts, 2) < 0 && errno != ENOENT && errno != ENODEV)
      give_up(std::string{"cannot reply: "} + std::strerror(errno));
  }

  template <class Body>
  void reply(uint64_t id, Body body) const {
    reply(id, &body, sizeof body);
  }

  void complete(const transfer& done) const {
    if (done.is_read)
      reply(done.id, done.range.data(), done.range.size());
    else
      reply(done.id, fuse_write_out{static_cast<uint32_t>(done.range.size()), 0});
  }

  void handle(const char* request) {
    const auto& header = *reinterpret_cast<const fuse_in_header*>(request);
    if (header.opcode == FUSE_READ || header.opcode == FUSE_WRITE) {
      begin(header, *reinterpret_cast<const fuse_write_in*>(request + sizeof header)); // a read begins alike
    } else if (header.opcode == FUSE_INIT) {
      fuse_init_out agreed{};
      agreed.major = FUSE_KERNEL_VERSION;
      agreed.minor = 31;
      agreed.flags = FUSE_ASYNC_READ | FUSE_ASYNC_DIO | FUSE_BIG_WRITES | FUSE_MAX_PAGES;
      agreed.max_background = agreed.congestion_threshold = 1024;
      agreed.max_write = transfer_max_bytes;
      agreed.max_pages = transfer_max_bytes / 4096;
      reply(header.unique, agreed);
    } else if (header.opcode == FUSE_GETATTR) {
      fuse_attr_out file{};
      file.attr_valid = INT32_MAX;
      file.attr.ino = file.attr.nlink = 1;
      file.attr.size = size_bytes_;
      file.attr.mode = S_IFREG | S_IRUSR | S_IWUSR;
      reply(header.unique, file);
    } else if (header.opcode == FUSE_OPEN) {
      fuse_open_out opened{};
      opened.open_flags = FOPEN_DIRECT_IO;
      reply(header.unique, opened);
    } else if (header.opcode != FUSE_FORGET && header.opcode != FUSE_INTERRUPT) {
      reply(header.unique, nullptr, 0, ENOSYS);
    }
  }

  void begin(const fuse_in_header& header, const fuse_write_in& order) {
    const auto position = std::min<size_t>(order.offset, size_bytes_);
    const std::span range{content_ + position, std::min<size_t>(order.size, size_bytes_ - position)};
    const auto at_us = static_cast<double>(now_us());
    if (header.opcode == FUSE_WRITE)
      std::memcpy(range.data(), &order + 1, range.size());
    const auto served_us = std::max({at_us, bandwidth_.take(order.size, at_us), operations_.take(1, at_us)});
    pending_.push_back(
        {static_cast<int64_t>(served_us + latency_us_), header.unique, range, header.opcode == FUSE_READ});
  }

  size_t size_bytes_;
  double latency_us_;
  token_bucket bandwidth_, operations_;
  int device_;
  char* content_ = nullptr;
  std::deque<transfer> pending_; ///< in the order in which they are due
};

} // namespace

int main(int argc, char** argv) {
  ::prctl(PR_SET_TIMERSLACK, 1);
  fuse_volume volume{options{argc, argv}};
  std::puts("mounted");
  std::fflush(stdout);
  volume.serve();
}
