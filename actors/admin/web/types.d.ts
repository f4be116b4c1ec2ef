// The libraries that index.html loads, and the responses of the /v2/ routes.

declare const Chart: typeof import("chart.js").Chart;
declare const dagre: typeof import("@dagrejs/dagre");
declare const Diff: typeof import("diff");

type Content = import("preact").ComponentChildren;
type Maybe<T> = T | null | undefined;
type Query = Record<string, Maybe<string | number | boolean>>;
type Fields = Record<string, string>;
type Tone = "good" | "warn" | "bad" | "plain";
type Assignment = Record<string, number[]>;
type Offsets = Record<string, number>;

interface Poll<T> { data?: T; error?: string; isDenied?: boolean }
interface Rates { records_in: number; bytes_in: number; bytes_out: number }
interface Session {
  principal: string; can_log_in: boolean; can_log_out: boolean; read_only: string | null; describes_cluster: boolean;
  node: number; cluster_id: string; version: string;
}

interface Broker {
  node: number; fenced: boolean; reachable: boolean; full: boolean; rack: string | null; leads: number; replicas: number; out_of_sync: number;
  sickness: { cause: string; message: string } | null;
  endpoints: { listener: string; host: string; port: number }[];
}
interface NodeStats { node: number; error?: string; version?: string; size_bytes?: number; connections?: number; restarts?: number; rates?: Rates | null;
  corruption?: string[]; store_problems?: string[]; warnings?: string[] }
interface QuorumMember { node: number; role: string; lag: number | null; caught_up_ms_ago: number | null }
interface Move {
  topic: string; partition: number; cause: string; adding: number[]; removing: number[];
  size_bytes: number | null; copied_bytes: number | null; time_left_ms: number | null; obstacle: string;
}
interface Balancer {
  state: string; auto_balance: boolean; reason: string; moving: number; queued: number; bytes_left: number; time_left_ms: number | null;
  moves: Move[]; drained: { node: number; replicas: number }[]; pinned: { topic: string; partitions: number[] }[];
}
interface Cluster {
  self: number; has_quorum: boolean; brokers: Broker[]; nodes: NodeStats[]; rates: Rates | null;
  topics: number; partitions: number; leaderless: number; under_replicated: number;
  quorum: { error?: string; epoch?: number; high_watermark?: number; members: QuorumMember[] };
  balancer: Balancer | { error: string };
}

interface Supervised { actor: string; supervisor: string; state: string; restarts: number; why: string }
interface SupervisionEvent { number: number; when_ms: number; what: string; actor: string; why?: string; restart_in_ms?: number | null }
interface Connection { number: number; peer: string; client: string; user: string; requests: number; received_bytes: number; sent_bytes: number; waiting_requests: number }
interface NodeDetails {
  node: { node: number; version: string; now_ms: number };
  disk: { data_directory: string; total_bytes?: number; available_bytes?: number; logs_bytes: number; unflushed_bytes: number; segments: number;
    directories?: DataDirectory[] };
  clients: { connections: Connection[]; count: number };
  supervision: { actors: Supervised[]; partitions: number };
  parents: Fields;
  events: SupervisionEvent[];
  duration_bounds_ns: number[];
  metrics: Record<string, { labels?: Fields; value?: number; counts?: number[] }[] | undefined>;
}

interface Topic {
  name: string; internal: boolean; mirror: boolean; partitions: number; replication_factor: number; offline: number; under_replicated: number;
  unreachable: number; records: number | null; size_bytes: number | null; rates: Rates | null;
}
interface Replica { node: number; in_sync: boolean; alive: boolean; reachable: boolean; lag: number | null }
interface TopicTier { kind: "tiered" | "backup"; size_bytes: number; lag_ms: number | null; problems: string[] }
interface PartitionTier { end: number; size_bytes: number; local_start?: number; lag_ms?: number; state?: string }
interface Partition {
  partition: number; leader: number; leader_epoch: number; replicas: Replica[]; start?: number; end?: number; size_bytes?: number;
  tier: PartitionTier | null;
}
interface Config { name: string; value: string | null; source: string; read_only: boolean; documentation: string | null }

interface Decoded { schema_id: number; json: string; json_bytes: number }
type Bytes = { size_bytes: number; text?: string; hex?: string; decoded?: Decoded; decode_error?: string } | null;
interface LogRecord { partition: number; offset: number; timestamp_ms: number; key: Bytes; value: Bytes; headers: { key: Bytes; value: Bytes }[] }
interface RecordPage {
  records: LogRecord[]; errors: string[]; remaining: number; from: Offsets; to: Offsets; ends: Offsets; topic_id: string;
  /** The partitions that could not be read. Each has an entry at the start of `errors`. */
  unread: number[];
}

interface WaitingLetters { letters_to_replay?: number | null; has_more_letters?: boolean }
interface Group extends WaitingLetters {
  name: string; type: string; state: string; member_count: number | null; lag: number | null; lag_is_partial: boolean; error?: string;
  topics: { name: string; lag: number | null }[]; failed?: number; discarded?: number; waiting?: number; waiting_since_ms?: number | null;
}
interface GroupDetails extends Group {
  assignor: string; coordinator: number;
  members: { id: string; instance_id: string | null; client_id: string; host: string; assignment: Assignment }[];
  offsets: { topic: string; partition: number; offset: number | null; end: number | null; lag: number | null }[];
}
interface OffsetChange { topic: string; partition: number; before: number | null; offset: number }
interface Transaction { id: string; state: string; producer_id: number; coordinator: number; timeout_ms?: number; open_ms?: number; partitions?: Assignment }

interface InputRecord { topic: string; partition: number; offset: number }
interface DeadLetter extends LogRecord { error: string; can_be_replayed: boolean }
interface Instance {
  instance: number | null; node: string; state: string; lag: number | null; handled: number; dead_letters: number;
  store_bytes: number; version: number | null; restarts: number; last_error: string; timers: number; late_records: number; watermark_ms: number | null;
  open_calls: number; oldest_call_ms: number | null; call_error: string; waits_for: string; problem: string;
  blocked_at: InputRecord | null;
}
interface Actor extends WaitingLetters {
  name: string; type: string; state: string; nodes: string[]; lag: number | null; restarts: number; last_error: string; paused: boolean;
  inputs: string[]; outputs: string[]; tables: string[]; dead_letter_topic: string; letter_topic: string; configs: Fields; instances: Instance[];
  is_queue: boolean; is_stateless: boolean; endpoint: string; windows_show_results: boolean; problems: string[]; warnings: string[]; letter_errors?: string[];
  standbys: { standby_of: number; node: string; state: string; last_error: string }[];
}
interface Topology { actors: Actor[]; groups: Group[]; topics: Topic[]; denied_topics: string[]; node_names: Fields; errors: string[]; omitted: number }
interface CopyProgress { lag: number | null; bytes_per_second: number; seconds_left: number | null }
interface ClusterLink extends CopyProgress {
  name: string; state: string; source: string; source_cluster_id: string; coordinator: number; has_failed: boolean; topic_count: number; group_count: number;
  problems: { has_failed: boolean; text: string }[];
  settings: {
    source_config: string; topics: string[]; exclude_topics: string[]; groups: string[]; exclude_groups: string[]; acls: string[]; rate_limit: number; keep_deleted: boolean;
  };
}
interface ClusterLinkDetails extends ClusterLink {
  notes: string[];
  topics: (CopyProgress & { name: string; state: string; partitions: unknown[] })[];
  groups: { name: string; is_share_group: boolean; state: string; partitions: number; lag: number; can_move: boolean; is_stale: boolean; age_ms: number }[];
}
interface Promotion { topics: string[]; problems: ClusterLink["problems"]; notes: string[] }
interface Failover { topics: string[]; warnings: string[]; losses: { topic: string; partition: number; from: number; until: number | null; reason: string }[] }

interface SchemaReference { name: string; subject: string; version: number }
interface SubjectRow { subject: string; version?: number; id?: number; format?: string; error?: string }
interface SchemaVersion { subject: string; version: number; id: number; format: string; schema: string; references: SchemaReference[] }
interface Subject { versions: number[]; compatibility: string | null; shown: SchemaVersion; base: SchemaVersion | null; editable: boolean }
interface SchemaById { format: string; schema: string; references: SchemaReference[]; versions: { subject: string; version: number }[] }

/** What each GET route returns. */
interface Routes {
  session: Session;
  windows: { windows: { key: Bytes; value: Bytes; window: string; start: number; end: number }[]; has_more: boolean };
  entries: { entries: { key: Bytes; value: Bytes }[]; has_more: boolean; next_key: Bytes; stores: string[] };
  cluster: Cluster;
  problems: { problem_count: number | null; problems?: string[]; warnings?: string[]; waiting?: string[]; checked_at_ms?: number };
  node: NodeDetails;
  configs: { configs: Config[] };
  topics: { topics: Topic[]; count: number };
  topic: Topic & { list: Partition[]; tier: TopicTier | null; link: string | null };
  groups: { groups: Group[]; omitted: number };
  group: GroupDetails;
  transactions: { transactions: Transaction[]; count: number };
  links: { links: ClusterLink[] };
  link: ClusterLinkDetails;
  topology: Topology;
  actor: Actor;
  letters: { topic: string; letters: DeadLetter[]; has_more: boolean };
  subjects: { registry: "built-in" | "external" | null; subjects: SubjectRow[]; count: number };
  subject: Subject;
  schema: SchemaById;
  users: { users: Query[] };
  acls: { acls: Query[] };
  quotas: { quotas: Query[] };
  traffic: { clients: { user: string; client_id: string; connections: number; rates: Record<"requests" | "bytes_in" | "bytes_out", number> }[] };
}

interface DataDirectory {
  path: string; online: boolean; replicas: number; future_replicas: number; total_bytes?: number; available_bytes?: number; failure?: string;
}
