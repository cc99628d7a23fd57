/**
 * The table of all metrics, with their names, types and help texts for Prometheus. Processes send only names and values
 * to the supervisor. A front-end fetches them from the supervisor and formats the page `/metrics`
 * (frontend/server/metrics-page.ts).
 *
 * Names follow the conventions of Prometheus: base units, the unit as suffix, and `_total` for counters.
 */

import { featureGauges } from "../app/operation.ts";
import type { DurationCounts } from "../lib/duration-histogram.ts";
import type { MetricFamilies, MetricFamily } from "../lib/metric.ts";

/**
 * The metrics that every process has. The supervisor measures the first two, and each process measures the others
 * itself.
 */
const commonMetricFamilies = {
  bazaar_process_up: {
    type: "gauge",
    help: "1 if the process is ready; 0 if it is starting, paused, down or has failed.",
  },
  bazaar_process_restarts_total: {
    type: "counter",
    help: "Restarts after an unexpected exit of the process.",
  },
  process_resident_memory_bytes: { type: "gauge", help: "Resident memory." },
  process_cpu_seconds_total: { type: "counter", help: "User and system CPU time of all threads." },
  process_start_time_seconds: { type: "gauge", help: "Unix time of the start of the process." },
  bazaar_event_loop_busy_seconds_total: {
    type: "counter",
    help: "Time that the main thread was busy: at a rate of 1 it is fully loaded.",
  },
} as const;

/** Order replicas and catalogs have these metrics, because both answer item queries. */
const itemQueryFamilies = {
  bazaar_position: {
    type: "gauge",
    help: "Position of the last command that the process has applied. After a restore from a backup, it jumps far ahead, so that new commands do not reuse the positions of lost ones.",
  },
  bazaar_lists_waiting: {
    type: "gauge",
    help: "Waiting requests to search or list items.",
  },
  bazaar_lists_refused_total: {
    type: "counter",
    help: "Requests to search or list items that were refused, or that timed out.",
  },
} as const;

const termMetricFamily = {
  bazaar_term: {
    type: "gauge",
    help: "The highest term that the replica knows. A front-end reports the leader's term, or 0 if it knows no leader.",
  },
} as const;

const engineMetricFamily = {
  bazaar_engine_failing: {
    type: "gauge",
    help: "1 if the process's requests to the external log (etcd or PostgreSQL) keep being refused or get no answer.",
  },
} as const;

const supervisorFamilies = {
  bazaar_data_size_bytes: {
    type: "gauge",
    labels: ["host"],
    help: "Space that the host's data directory takes on disk.",
  },
  bazaar_disk_free_bytes: {
    type: "gauge",
    labels: ["host"],
    help: "Free space on the disk that holds the host's data directory.",
  },
  bazaar_disk_free_inodes: {
    type: "gauge",
    labels: ["host"],
    help: "Files that can still be created on the disk that holds the host's data directory. Absent if its file system has no such limit.",
  },
  bazaar_disk_size_bytes: {
    type: "gauge",
    labels: ["host"],
    help: "Size of the disk that holds the host's data directory.",
  },
  bazaar_output_dropped_lines_total: {
    type: "counter",
    labels: ["host"],
    help: "Lines of the access log and of `--print json` that were dropped because standard output was read too slowly.",
  },
  bazaar_engine_servers: {
    type: "gauge",
    labels: ["engine", "state"],
    help: "Members of etcd, or servers of PostgreSQL, as the host that you scrape sees them. The state is up, down, or unknown if the host cannot tell whether the server could stand in for a lost one.",
  },
  bazaar_engine_servers_needed: {
    type: "gauge",
    labels: ["engine"],
    help: "Servers that must be up for orders to be taken: a majority of etcd's members, or PostgreSQL's primary and the standbys that must confirm a write.",
  },
  bazaar_host_up: {
    type: "gauge",
    labels: ["host"],
    help: "1 if the host answers. A lost host shows 0 until you run `bazaar member remove HOST`.",
  },
  bazaar_host_clock_offset_seconds: {
    type: "gauge",
    labels: ["host"],
    help: "How far the clock of the host named in the label is ahead of the clock of the host that you scrape. The value is accurate to about two seconds.",
  },
} as const;

const replicaFamilies = {
  bazaar_replica_state: {
    type: "gauge",
    labels: ["state"],
    help: "1 for the replica's current state (leader, follower, candidate or recovering), 0 for the others.",
  },
  bazaar_replica_in_doubt: {
    type: "gauge",
    help: "1 if the replica found the end of its log damaged when it started, and has not caught up yet. Such a replica may have lost entries, so its vote for a leader counts only in a unanimous election.",
  },
  bazaar_log_last_index: {
    type: "gauge",
    help: "Index of the last entry in the replica's log, even if that entry is not final yet.",
  },
  bazaar_log_commit_index: {
    type: "gauge",
    help: "Index of the last entry that the replica knows to be committed, which means safely stored and final.",
  },
  bazaar_log_applied_index: { type: "gauge", help: "Index of the last entry that the replica has applied." },
  bazaar_archive_lag_seconds: {
    type: "gauge",
    help: "Age of the oldest command that the replica has not seen in the archive.",
  },
  bazaar_archive_backlog_ratio: {
    type: "gauge",
    help: "If the log is in etcd or PostgreSQL, Bazaar keeps entries there until they are archived, up to a limit. The leader reports this backlog as a fraction of the limit. Above 1, Bazaar deletes the oldest of these entries without waiting for the archive. Losing all hosts could then lose orders.",
  },
  bazaar_archive_failing: {
    type: "gauge",
    help: "1 if the replica cannot write to the archive, or cannot make a full copy of the market.",
  },
  bazaar_archive_restorable: {
    type: "gauge",
    help: "1 if the archive has a full copy of the market, and no gap in the log after that copy.",
  },
  bazaar_archive_full_copy_timestamp_seconds: {
    type: "gauge",
    help: "Unix time of the newest full copy in the archive; 0 if none is known.",
  },
  bazaar_archive_warnings: { type: "gauge", help: "Warnings that await `bazaar archive acknowledge`." },
  bazaar_archive_gaps: {
    type: "gauge",
    help: "Number of gaps in the archived log between full copies. The market cannot be restored to a moment between the start of a gap and the next full copy.",
  },
  bazaar_log_size_bytes: { type: "gauge", help: "Size of the replica's log on disk." },
  bazaar_log_write_duration_seconds: {
    type: "histogram",
    help: "Duration of writes to the log, including fdatasync.",
  },
  bazaar_log_write_pending_seconds: {
    type: "gauge",
    help: "How long writes to the log have been waiting without the disk completing a single one; 0 if no write is waiting.",
  },
  bazaar_replica_orders: { type: "gauge", help: "Number of orders in the replica's copy of the market." },
  bazaar_commit_duration_seconds: {
    type: "histogram",
    help: "Time from appending an entry on this leader until it was safely stored and applied.",
  },
  bazaar_proposals_waiting: {
    type: "gauge",
    help: "Commands that wait at the leader to be appended to the log.",
  },
  bazaar_store_behind_entries: {
    type: "gauge",
    help: "Applied entries that the replica has not yet written to its database.",
  },
  bazaar_store_damaged: {
    type: "gauge",
    help: "1 if the last scrub (a background check of the replica's database) found damage.",
  },
  bazaar_store_scrub_finished_timestamp_seconds: {
    type: "gauge",
    help: "Unix time at which the last background check of the replica's database finished; 0 if none has finished since the replica started.",
  },
  bazaar_replicas_differ: {
    type: "gauge",
    help: "1 if this replica has seen that the replicas' copies of the market have different hashes. It returns to 0 once all replicas agree.",
  },
  bazaar_disk_full: { type: "gauge", help: "1 if the replica's disk is full: it accepts no new entries." },
  bazaar_leases: {
    type: "gauge",
    help: "Front-ends that hold a lease from this leader, which allows them to answer from their caches.",
  },
  bazaar_invalidations_total: {
    type: "counter",
    help: "Log entries for which this leader sent cache invalidations to front-ends.",
  },
  ...featureGauges,
} as const;

/** The metrics of front-ends. Features add more, through `featureMetrics` in api/routes/index.ts. */
const frontendFamilies = {
  bazaar_draining: {
    type: "gauge",
    help: "1 if the front-end's host is being prepared for a stop, as by `bazaar drain`.",
  },
  bazaar_leader_known: {
    type: "gauge",
    help: "1 if the front-end knows the leader, so that orders can be placed.",
  },
  bazaar_errors_total: {
    type: "counter",
    labels: ["reason"],
    help: "Errors returned to clients, by reason. Each order of a batch is counted separately.",
  },
  bazaar_rejected_total: {
    type: "counter",
    help: "Requests that the front-end refused without asking an order replica.",
  },
  bazaar_partial_body_bytes: {
    type: "gauge",
    help: "Memory for incomplete request bodies.",
  },
  bazaar_unread_reply_bytes: {
    type: "gauge",
    help: "Memory for large replies that clients have not read yet.",
  },
  bazaar_certificate_left_seconds: {
    type: "gauge",
    help: "Time until the TLS certificate in use expires.",
  },
  bazaar_certificate_lifetime_seconds: {
    type: "gauge",
    help: "Total period of validity of the TLS certificate in use.",
  },
  bazaar_connections: { type: "gauge", help: "Open client connections." },
  bazaar_connections_max: {
    type: "gauge",
    help: "The limit for client connections, which depends on the limit on open files (ulimit -n).",
  },
  bazaar_connections_evicted_total: {
    type: "counter",
    help: "Idle client connections that were closed to make room for new ones.",
  },
  bazaar_connections_refused_total: {
    type: "counter",
    help: "Client connections that were refused because the front-end had too many open connections.",
  },
  bazaar_http_request_duration_seconds: {
    type: "histogram",
    labels: ["route"],
    help: "Time from reading the headers of a request to its reply, by route. Requests whose URL was found in the cache have the route `cached`.",
  },
  bazaar_orders_pending: { type: "gauge", help: "Orders that wait for their result." },
  bazaar_orders_resent_total: {
    type: "counter",
    help: "Orders that were resent with the same id after the leader was lost.",
  },
  bazaar_reads_total: {
    type: "counter",
    labels: ["outcome"],
    help: "Read requests that the front-end has answered, by outcome.",
  },
  bazaar_cache_reads_total: {
    type: "counter",
    labels: ["cache"],
    help: "Answered reads by cache result: hit, miss, or bypass (the cache was not used).",
  },
  bazaar_reads_pending: { type: "gauge", help: "Reads that wait for a catalog or an order replica." },
  bazaar_reads_parked: {
    type: "gauge",
    help: "Reads that wait for the new value of an item that is being changed.",
  },
  bazaar_cache_entries: { type: "gauge", help: "Replies in the cache." },
  bazaar_cache_evictions_total: {
    type: "counter",
    help: "Replies that were removed from the cache to make room for others.",
  },
  bazaar_lease_held: {
    type: "gauge",
    help: "1 if the front-end holds a lease, which is the leader's permission to answer from the cache.",
  },
  bazaar_lease_lapses_total: {
    type: "counter",
    help: "How often the front-end's lease (its permission to answer from the cache) expired or was lost. Each time, the front-end clears its whole cache.",
  },
  bazaar_replicas_connected: { type: "gauge", help: "Order replicas that the front-end is connected to." },
  bazaar_catalogs_connected: { type: "gauge", help: "Catalogs that the front-end is connected to." },
} as const;

/** The metrics of each kind of process. docs/reference/metrics.md is generated from this table. */
export const metricsByRole = {
  order: {
    ...commonMetricFamilies,
    ...replicaFamilies,
    ...itemQueryFamilies,
    ...termMetricFamily,
    ...engineMetricFamily,
  },
  catalog: { ...commonMetricFamilies, ...itemQueryFamilies },
  frontend: { ...commonMetricFamilies, ...frontendFamilies, ...termMetricFamily },
  supervisor: { ...supervisorFamilies, ...engineMetricFamily },
} as const satisfies Record<string, MetricFamilies>;

export const metricFamilies = {
  ...metricsByRole.order,
  ...metricsByRole.catalog,
  ...metricsByRole.frontend,
  ...metricsByRole.supervisor,
};

export type MetricName = keyof typeof metricFamilies;

type Labels = Readonly<Record<string, string>>;

/**
 * Names a sample's metric. A feature's gauge also carries its type and help text (`family`), because an older front-end
 * may not know that metric.
 */
type MetricIdentity =
  | { readonly name: MetricName; readonly family?: never }
  | { readonly name: string; readonly family: MetricFamily };

export type Sample = MetricIdentity & {
  readonly labels?: Labels;
  /** For a histogram, the counts of its duration buckets; otherwise a number. */
  readonly value: number | DurationCounts;
};

/** The metrics of one process. */
export interface ProcessMetrics {
  readonly process: string;
  readonly role: "order" | "catalog" | "frontend" | "supervisor";
  readonly samples: readonly Sample[];
}
