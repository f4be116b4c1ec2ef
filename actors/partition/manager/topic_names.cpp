#include "actors/partition/manager/topic_names.hpp"

#include "runtime/base/limits.hpp"
#include "runtime/base/text.hpp"

namespace troupe {

topic_names::topic_names(storage::file_system& files, const std::string& directory)
    : files_(files), path_(directory + "/topic-names"),
      found_(storage::read_file(files, path_, limits::gib).value_or("")) {}

void topic_names::store(const metadata::metadata_image& image, std::vector<topic_id> added) {
  if (size_bytes_ == 0 || stored_.size() > 2 * image.topic_count()) {
    static_cast<void>(files_.remove(path_));
    stored_.clear();
    size_bytes_ = 0;
    image.for_each_topic([&](const metadata::topic& one) { added.push_back(one.id); });
  }
  std::string lines;
  for (const auto& id : added)
    if (const auto* topic = image.find_topic(id); topic && stored_.insert(id).second)
      lines += topic->name + " (" + id.to_string() + ")\n";
  auto opened = files_.open(path_, {.create = true, .write = true});
  size_bytes_ = opened && (*opened)->write_at(size_bytes_, lines) ? size_bytes_ + lines.size() : 0;
}

std::string topic_names::label_of(const topic_id& topic) const {
  const auto id = " (" + topic.to_string() + ')';
  auto at = found_.find(id);
  if (at == std::string::npos)
    return topic.to_string();
  auto line = found_.rfind('\n', at) + 1;
  return printable(found_.substr(line, at - line)) + id;
}

} // namespace troupe
