// How a record names its message in the schema, between the schema id and the message's bytes:
//
//   indexes := count index*     zigzag varints: a position in the file, and then in each enclosing message
//            | 0                the first message
//
// A descriptor has a nested entry type for each map field. Most clients count it, but Java's deserializer counts only
// the messages that the text declares. The two agree if the text spells entries out, or has its maps after its
// messages.
#pragma once

#include <troupe/error.hpp>

#include <set>

#include <google/protobuf/descriptor.h>

namespace troupe::schema::protobuf {

/// The map entries that a text does not spell out.
using implicit_entries = std::set<const google::protobuf::Descriptor*>;

struct indexed_message {
  const google::protobuf::Descriptor* type;
  std::string_view data; ///< the rest of the payload
  /// What the indexes name without the implicit entries, if that is another message and the data do not rule it out.
  const google::protobuf::Descriptor* alternative = nullptr;
};

/// Error: invalid_record.
result<indexed_message> read_indexes(const google::protobuf::FileDescriptor& file, std::string_view payload,
                                     const implicit_entries& implicit);

std::string indexes_of(const google::protobuf::Descriptor& type, const implicit_entries& skipped = {});

/// A message of this file by its full name, or by its name within the package. An empty name means the first.
/// Error: invalid_record.
result<const google::protobuf::Descriptor*> find_message(const google::protobuf::FileDescriptor& file,
                                                         std::string_view name);

} // namespace troupe::schema::protobuf
