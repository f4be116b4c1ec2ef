// Deleting subjects and versions. A soft delete hides a version and keeps its id; a permanent one must follow it.
#include "runtime/registry/route_call.hpp"

namespace troupe::registry {

namespace {

/// A soft-deleted referrer prevents a permanent delete, because its id still resolves.
outcome<void> require_unreferenced(const route_call& call, const stored_version& target, bool is_whole_subject) {
  const stored_version* referrer = nullptr;
  call.state.for_each_referrer(target, [&](const stored_version& version) {
    if ((!version.is_deleted || call.flag("permanent")) && !(is_whole_subject && version.subject == target.subject))
      referrer = &version;
    return !referrer;
  });
  if (!referrer)
    return {};
  auto named = call.may_see(referrer->subject) ? label_of(referrer->subject, referrer->version) : "another subject";
  return refuse(api_code::still_referenced, "Cannot delete " + label_of(target.subject, target.version) + ": " + named
                                                + " refers to it"
                                                + (referrer->is_deleted ? " and is only soft-deleted" : ""));
}

/// Otherwise compaction could leave no trace of the highest id, and it would be used again.
void keep_highest_id(route_call& call) {
  call.write({record_type::noop, std::string{highest_id_subject}}, encode_highest_id(call.state.highest_id()));
}

void remove_settings(route_call& call) {
  if (call.state.config_of(call.subject))
    call.write_tombstones({record_type::config, call.subject});
  // An import may delete a subject's only version, and go on with the next.
  if (const auto* mode = call.state.mode_of(call.subject); mode && *mode != import_mode)
    call.write_tombstones({record_type::mode, call.subject});
}

} // namespace

route_result delete_subject(route_call& call) {
  auto versions = call.state.versions_of(call.subject);
  auto is_permanent = call.flag("permanent");
  if (versions.empty())
    return call.no_such_subject();
  if (auto writable = call.require_writable(); !writable)
    return refuse(std::move(writable));
  if (auto is_live = call.state.latest(call.subject) != nullptr; is_live && is_permanent)
    return refuse(api_code::subject_not_soft_deleted,
                  "Subject " + cited(call.subject) + " must be soft-deleted before it is deleted permanently");
  else if (!is_live && !is_permanent)
    return refuse(api_code::subject_soft_deleted,
                  "Subject " + cited(call.subject) + " is soft-deleted; set permanent=true to delete it permanently");
  auto numbers = json::array();
  for (const auto* version : versions) {
    if (version->is_deleted != is_permanent)
      continue;
    if (auto unused = require_unreferenced(call, *version, true); !unused)
      return refuse(std::move(unused));
    numbers.push_back(version->version);
  }
  const record_key deletion{record_type::delete_subject, call.subject};
  if (is_permanent) {
    keep_highest_id(call);
    for (const auto* version : versions)
      call.write_tombstones({record_type::schema, call.subject, version->version});
    call.write_tombstones(deletion);
    remove_settings(call);
  } else {
    // It also covers the versions that are deleted already, because compaction drops the record that deleted them.
    call.write(deletion, encode_subject_deletion(call.subject, versions.back()->version));
  }
  return to_text(numbers);
}

route_result delete_version(route_call& call) {
  auto is_permanent = call.flag("permanent");
  auto found = call.selected_version(is_permanent);
  if (!found && !is_permanent)
    found = call.selected_version(true);
  if (!found)
    return refuse(std::move(found));
  auto version = **found;
  if (version.is_deleted != is_permanent)
    return refuse(is_permanent ? api_code::version_not_soft_deleted : api_code::version_soft_deleted,
                  "Cannot delete " + label_of(call.subject, version.version)
                      + (is_permanent ? " permanently: it must be soft-deleted first"
                                      : ": it is soft-deleted; set permanent=true to delete it permanently"));
  if (auto allowed = call.require_writable().and_then([&] { return require_unreferenced(call, version, false); });
      !allowed)
    return refuse(std::move(allowed));
  const record_key key{record_type::schema, call.subject, version.version};
  if (is_permanent) {
    keep_highest_id(call);
    call.write_tombstones(key);
    if (call.state.versions_of(call.subject).size() == 1)
      remove_settings(call);
    return std::to_string(version.version);
  }
  version.is_deleted = true;
  call.write(key, encode_version(version));
  return std::to_string(version.version);
}

} // namespace troupe::registry
