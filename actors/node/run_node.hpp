// What `troupe node` does once the configuration is read.
#pragma once

#include <troupe/node_options.hpp>

#include <functional>
#include <memory>

namespace troupe {

class application;
struct declared_names;
namespace security {
class declared_acls;
}

/// Runs a node until it is told to stop. Gives the exit code of the process: 0 after an orderly stop;
/// otherwise the reason has been said in one sentence on standard error. `when_ready` is called on a thread of the node
/// and must not block.
int run_node(const config::node_options& options, const std::function<void()>& when_ready);
/// With actor types besides the built-in ones.
int run_node(const config::node_options& options, const application& types, const std::function<void()>& when_ready);
/// With the ACLs, topics and actors of the node's file. Without `types` it runs no actors.
int run_node_process(const config::node_options& options, const application* types,
                     const std::function<void()>& when_ready, std::shared_ptr<security::declared_acls> acls = nullptr,
                     std::shared_ptr<const declared_names> declared = nullptr);

} // namespace troupe
