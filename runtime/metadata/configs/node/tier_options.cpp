// The options for the object store.
#include "runtime/metadata/configs/node/option_rows.hpp"

namespace troupe::metadata::rows {

namespace {

constexpr node_row tier_rows[] = {
    node_row{"object_store", text, &node_options::object_store, 0, 0, "",
             "s3://BUCKET/PREFIX or file:///DIRECTORY for tiered topics and backups, the same on every node.",
             described},
    node_row{"object_store_endpoint", text, &node_options::object_store_endpoint, 0, 0, "",
             "The URL of an S3 server other than Amazon's; by default AWS_ENDPOINT_URL or the AWS profile's."},
    node_row{"object_store_region", text, &node_options::object_store_region, 0, 0, "",
             "The bucket's region; by default AWS_REGION, the AWS profile's, or else us-east-1."},
    node_row{"object_store_addressing", choice, &node_options::object_store_addressing, 0, 0, "auto,path,virtual",
             "Whether the bucket is named in the path or in the host name."},
    node_row{"object_store_ca_file", text, &node_options::object_store_ca_file, 0, 0, "",
             "A PEM file with the authorities that the S3 server's certificate is checked against."},
    node_row{"object_store_credentials", choice, &node_options::object_store_credentials, 0, 0,
             "auto,file,environment,web_identity,profile,container,instance",
             "The source of the S3 credentials; auto uses container or instance only if a profile names it."},
    node_row{"object_store_credentials_file", text, &node_options::object_store_credentials_file, 0, 0, "",
             "A file in the format of ~/.aws/credentials; it is read again when it changes."},
    node_row{"object_store_encryption", choice, &node_options::object_store_encryption, 0, 0,
             "bucket,sse_s3,sse_kms,dsse_kms",
             "The server-side encryption that each write asks for; bucket leaves it to the bucket's setting."},
    node_row{"object_store_kms_key", text, &node_options::object_store_kms_key, 0, 0, "",
             "The ARN, id or alias of the key for sse_kms or dsse_kms; by default the one that AWS manages."},
    node_row{"object_store_timeout_ms", duration, &node_options::object_store_timeout_ms, 100, 86'400'000, "",
             "How long a request to the object store and its retries may go without progress."},
    node_row{"remote_upload_interval_ms", duration, &node_options::remote_upload_interval_ms, 100, int32_max, "",
             "The longest time that a record waits for its upload, which bounds what a restore can lose.", described},
    node_row{"remote_object_bytes", size, &node_options::remote_object_bytes, 64 * kib, gib, "",
             "The size at which records are uploaded without waiting; at most 1/64 of the memory budget is used.",
             described},
    node_row{"remote_backup_users", boolean, &node_options::remote_backup_users, 0, 0, "",
             "Whether the metadata in the object store includes the users' SCRAM verifiers.", described},
    node_row{"remote_deletion_delay_ms", duration, &node_options::remote_deletion_delay_ms, 0, 365 * 86'400'000LL, "",
             "How long the objects of a deleted topic stay, so that `troupe restore --topic` can bring it back."},
};

} // namespace

std::span<const node_row> tier_options() noexcept { return tier_rows; }

} // namespace troupe::metadata::rows
