#include "actors/builtin/file_sink/held_files.hpp"

#include "runtime/base/strings.hpp"
#include "runtime/record/compression.hpp"

namespace troupe::builtin {

namespace {

constexpr std::size_t held_number_digits = 10;
/// Well below the limit of a store entry.
constexpr std::size_t held_part_max_bytes = 512 << 10;
/// About what a store spends on an entry besides its key and value.
constexpr std::size_t held_row_overhead_bytes = 112;
/// On JSON, zlib's default level takes twice the time for files that are a tenth smaller.
constexpr int held_gzip_level = 3;

std::string held_number(std::int64_t number) {
  return strings::zero_padded(std::to_string(number), held_number_digits);
}

std::string parts_prefix(std::int64_t roll, const std::string& folder) {
  return held_number(roll) + ' ' + folder + ' ';
}

std::size_t held_row_bytes(std::string_view key, std::string_view part) {
  return key.size() + part.size() + held_row_overhead_bytes;
}

struct part_key {
  explicit part_key(std::string_view key) {
    const auto words = strings::split(key, ' ');
    roll = strings::to_number<std::int64_t>(words.at(0)).value();
    folder = words.at(1);
    index = strings::to_number<std::int64_t>(words.at(2)).value();
  }

  std::int64_t roll;
  std::string folder;
  std::int64_t index;
};

} // namespace

held_files::held_files(context& in)
    : parts_(in.store<std::string, std::string>("parts")), seals_(in.store<std::string, std::string>("seals")),
      numbers_(in.store<std::string, std::int64_t>("rolling")), open_roll_(numbers_.get("open").value_or(0)),
      opened_ms_(numbers_.get("opened")) {
  parts_.scan([this](const std::string& key, const std::string& part) {
    const part_key parsed{key};
    if (parsed.roll < open_roll_) {
      sealed_bytes_ += held_row_bytes(key, part);
    } else {
      open_bytes_ += held_row_bytes(key, part);
      next_index_ = std::max(next_index_, parsed.index + 1);
    }
  });
}

void held_files::add(const std::string& folder, std::string_view lines, std::int64_t now_ms) {
  if (!opened_ms_) {
    numbers_.put("opened", now_ms);
    opened_ms_ = now_ms;
  }
  const auto [found, is_new] = unstored_.try_emplace(folder);
  found->second += lines;
  unstored_bytes_ += lines.size() + (is_new ? held_row_overhead_bytes : 0);
}

void held_files::store_lines() {
  std::vector<char> member;
  for (const auto& [folder, lines] : unstored_) {
    member.clear();
    record::compress(record::compression::gzip, lines, member, held_gzip_level);
    const std::string_view compressed{member.data(), member.size()};
    for (std::size_t at = 0; at < compressed.size(); at += held_part_max_bytes) {
      const auto key = parts_prefix(open_roll_, folder) + held_number(next_index_);
      const auto part = compressed.substr(at, held_part_max_bytes);
      parts_.put(key, part);
      ++next_index_;
      open_bytes_ += held_row_bytes(key, part);
    }
  }
  unstored_.clear();
  unstored_bytes_ = 0;
}

void held_files::seal(const std::string& stem) {
  if (!opened_ms_)
    return;
  store_lines();
  seals_.put(held_number(open_roll_), stem + '-' + held_number(open_roll_) + ".jsonl.gz");
  ++open_roll_;
  numbers_.put("open", open_roll_);
  numbers_.erase("opened");
  opened_ms_.reset();
  next_index_ = 0;
  sealed_bytes_ += std::exchange(open_bytes_, 0);
}

std::vector<sealed_file> held_files::oldest(std::int64_t roll_end, std::size_t count_max) const {
  std::vector<sealed_file> files;
  parts_.scan("", held_number(roll_end), [&](const std::string& key, const std::string& /*part*/) {
    const part_key parsed{key};
    if (!files.empty() && parsed.roll != files.back().roll)
      return false;
    if (!files.empty() && parsed.folder == files.back().folder)
      return true;
    files.push_back({parsed.roll, parsed.folder, parsed.folder + '/' + seals_.get(held_number(parsed.roll)).value()});
    return files.size() < count_max;
  });
  return files;
}

std::string held_files::content_of(const sealed_file& file) const {
  std::string content;
  parts_.scan_prefix(parts_prefix(file.roll, file.folder),
                     [&](const std::string& /*key*/, const std::string& part) { content += part; });
  return content;
}

void held_files::erase(const sealed_file& file) {
  parts_.scan_prefix(parts_prefix(file.roll, file.folder), [this](const std::string& key, const std::string& part) {
    sealed_bytes_ -= held_row_bytes(key, part);
    parts_.erase(key);
  });
  if (oldest(file.roll + 1, 1).empty())
    seals_.erase(held_number(file.roll));
}

} // namespace troupe::builtin
