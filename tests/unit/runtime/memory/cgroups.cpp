#define CAF_SUITE cgroups
#include "caf/test/unit_test.hpp"

#include "runtime/memory/process_limits.hpp"

#include <map>

using namespace troupe::memory;

namespace {

struct fixture {
  std::int64_t memory_limit() const { return read_process_limits(reader).cgroup_bytes.value_or(-1); }
  std::int64_t cpus() const { return read_process_limits(reader).cpus.value_or(-1); }

  std::map<std::string, std::string> files = {
      {"/proc/meminfo", "MemTotal:       1600 kB\nMemFree: 5 kB\nMemAvailable:   1100 kB\n"},
      {"/proc/self/cgroup", "0::/pods/a:b/node\n"},
      {"/proc/self/mountinfo",
       "20 1 8:1 / / rw - ext4 /dev/sda rw\n30 20 0:26 / /cg rw shared:4 - cgroup2 cgroup2 rw\n"}};
  system_files reader = [this](const std::string& path) { return files[path]; };
};

} // namespace

CAF_TEST_FIXTURE_SCOPE(cgroup_tests, fixture)

CAF_TEST(the lowest limit of all ancestors applies in v2) {
  files["/cg/pods/memory.max"] = "900000\n";
  files["/cg/pods/a:b/memory.max"] = "500000\n";
  files["/cg/pods/a:b/node/memory.max"] = "max\n";
  files["/cg/pods/cpu.max"] = "250000 100000\n";
  files["/cg/pods/a:b/cpu.max"] = "max 100000\n";
  files["/cg/pods/a:b/node/cpu.max"] = "800000 100000\n";
  CAF_CHECK_EQUAL(memory_limit(), 500'000);
  CAF_CHECK_EQUAL(cpus(), 3);
  files["/cg/pods/a:b/node/memory.high"] = "400000\n";
  CAF_CHECK_EQUAL(memory_limit(), 400'000);
}

CAF_TEST(a cgroup namespace has its limit at the mount point) {
  files["/proc/self/cgroup"] = "0::/\n";
  files["/cg/memory.max"] = "300000\n";
  CAF_CHECK_EQUAL(memory_limit(), 300'000);
}

CAF_TEST(a v1 container mounts its own subtree of each hierarchy) {
  files["/proc/self/cgroup"] = "5:cpuset:/\n4:memory:/some/x y/inner\n3:cpu,cpuacct:/some/c\n0::/\n";
  files["/proc/self/mountinfo"] += "31 20 0:27 /some/x\\040y /m ro - cgroup cgroup rw,memory\n"
                                   "32 20 0:27 /some/x /mnt ro - cgroup cgroup rw,memory\n"
                                   "33 20 0:28 /some/c /c ro - cgroup cgroup rw,cpu,cpuacct\n";
  files["/mnt/memory.limit_in_bytes"] = "1000\n";
  files["/m/memory.limit_in_bytes"] = "9223372036854771712\n";
  files["/c/cpu.cfs_quota_us"] = "-1\n";
  files["/c/cpu.cfs_period_us"] = "100000\n";
  CAF_CHECK_EQUAL(memory_limit(), -1);
  CAF_CHECK_EQUAL(cpus(), -1);
  files["/m/inner/memory.limit_in_bytes"] = "700000\n";
  files["/c/cpu.cfs_quota_us"] = "50000\n";
  CAF_CHECK_EQUAL(memory_limit(), 700'000);
  CAF_CHECK_EQUAL(cpus(), 1);
  files["/m/memory.stat"] = "cache 0\nhierarchical_memory_limit 600000\n";
  CAF_CHECK_EQUAL(memory_limit(), 600'000);
}

CAF_TEST(malformed files and limits beyond the machine are ignored) {
  for (const auto* text : {"", "0", "-5", "x", "2000000", "99999999999999999999999", "7000000 0"}) {
    files["/cg/memory.max"] = files["/cg/cpu.max"] = text;
    CAF_CHECK_EQUAL(memory_limit(), -1);
    CAF_CHECK_EQUAL(cpus(), -1);
  }
}

CAF_TEST(spare memory counts sockets and other processes but no page cache) {
  CAF_CHECK(read_spare_bytes(read_process_limits(reader), reader).value() == 1000 * 1024);
  files["/cg/pods/memory.max"] = "160000\n";
  files["/cg/pods/memory.stat"] = "inactive_anon 7\nanon 100000\nfile 30000\nsock 20000\n";
  CAF_CHECK(read_spare_bytes(read_process_limits(reader), reader).value() == 30'000);
}

CAF_TEST(the files of the running kernel are understood) {
  CAF_CHECK_GREATER(read_resident_bytes(), 0);
  CAF_CHECK_GREATER(read_process_limits().machine_bytes, read_resident_bytes());
}

CAF_TEST_FIXTURE_SCOPE_END()
