// compare-delay ONE_WAY_MS MB_S FROM:TO...: forwards loopback ports, and delays every byte in each direction. Each
// connection carries at most MB_S each way. With 0, only the brokers' own flow control bounds the rate.
#include <utility> // Boost 1.74 uses std::exchange without it

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/write.hpp>

#include <condition_variable>
#include <deque>
#include <thread>

namespace {

using boost::asio::ip::tcp;
using std::chrono::steady_clock;

struct route {
  std::chrono::milliseconds delay;
  std::size_t cap_mb_s;
};

/// One direction of a connection. An empty chunk ends it.
class delay_line {
public:
  void fill(tcp::socket& from, route way) {
    std::vector<char> buffer(std::size_t{256} << 10);
    auto due = steady_clock::now();
    for (boost::system::error_code failure; !failure; filled_.notify_one()) {
      std::string chunk{buffer.data(), from.read_some(boost::asio::buffer(buffer), failure)};
      if (way.cap_mb_s > 0) {
        constexpr auto burst = std::chrono::milliseconds{10};
        due = std::max(due, steady_clock::now() - burst) + std::chrono::microseconds{chunk.size() / way.cap_mb_s};
        std::this_thread::sleep_until(due);
      }
      const std::lock_guard lock{mutex_};
      chunks_.emplace_back(steady_clock::now() + way.delay, std::move(chunk));
    }
  }

  void drain(tcp::socket& to) {
    boost::system::error_code failure;
    for (auto chunk = next(); !chunk.empty(); chunk = next())
      boost::asio::write(to, boost::asio::buffer(chunk), failure);
    to.shutdown(tcp::socket::shutdown_both, failure);
  }

private:
  std::string next() {
    std::unique_lock lock{mutex_};
    filled_.wait(lock, [this] { return !chunks_.empty(); });
    auto first = std::move(chunks_.front());
    chunks_.pop_front();
    lock.unlock();
    std::this_thread::sleep_until(first.first);
    return std::move(first.second);
  }

  std::mutex mutex_;
  std::condition_variable filled_;
  std::deque<std::pair<steady_clock::time_point, std::string>> chunks_;
};

void relay(tcp::socket near, const tcp::endpoint& target, route way) {
  tcp::socket far{near.get_executor()};
  boost::system::error_code failure;
  if (far.connect(target, failure))
    return;
  for (auto* one : {&near, &far})
    one->set_option(tcp::no_delay{true}, failure);
  delay_line out, back;
  const std::array threads{std::jthread{[&] { out.fill(near, way); }}, std::jthread{[&] { out.drain(far); }},
                           std::jthread{[&] { back.fill(far, way); }}};
  back.drain(near);
}

tcp::endpoint loopback(const std::string& port) {
  return {boost::asio::ip::address_v4::loopback(), static_cast<std::uint16_t>(std::stoi(port))};
}

} // namespace

int main(int argc, char** argv) {
  std::vector<std::jthread> listeners;
  for (int i = 3; i < argc; ++i)
    listeners.emplace_back([ports = std::string{argv[i]},
                            way = route{std::chrono::milliseconds{std::stoi(argv[1])}, std::stoul(argv[2])}] {
      boost::asio::io_context context;
      for (tcp::acceptor acceptor{context, loopback(ports)};;)
        std::thread{relay, acceptor.accept(), loopback(ports.substr(ports.find(':') + 1)), way}.detach();
    });
}
