// The subjects of a node's warnings that its readers must recognize.
#pragma once

namespace troupe {

/// A broker ignores the ACLs that others enforce. This warning also fails `troupe status`.
constexpr const char* authorizer_warning_subject = "authorizer";

} // namespace troupe
