/** Counts PostgreSQL's servers from what the primary shows to any user, so that Bazaar needs no further privilege. */
import type { EngineServers } from "../port/engine.ts";
import { standbyNamesSql } from "./postgres-session.ts";

/**
 * Selects one `StandbysRow`. A sender with a database serves logical replication. `state` is null unless the user has
 * the role pg_read_all_stats.
 */
export const standbysSql = `SELECT ${standbyNamesSql}, pg_catalog.current_setting('cluster_name') AS own, ARRAY(
  SELECT sender.application_name
  FROM pg_catalog.pg_stat_replication AS sender JOIN pg_catalog.pg_stat_activity USING (pid)
  WHERE datid IS NULL AND coalesce(sender.state, 'streaming') = 'streaming' ORDER BY 1
) AS connected`;

export interface StandbysRow {
  /** The setting synchronous_standby_names: `[FIRST | ANY] COUNT (NAME, …)`, or only names, of which one must confirm. */
  readonly standbys: string;
  /** The primary's setting cluster_name, under which it would connect as a standby by default. */
  readonly own: string;
  readonly connected: readonly string[];
}

/** The default names of backup programs, which stream the write-ahead log as a standby does. */
const backupProgramName = /^(pg_basebackup|pg_receivewal|barman_receive_wal|barman_streaming_backup)$/;

/**
 * Expects a server for each name in the setting. The setting may name the primary too, so one absent name is not
 * counted unless the primary's own name is there. A connected standby that the setting does not name is `unknown`,
 * because only a failover manager could make it synchronous.
 */
export function countPostgresServers({ standbys, own, connected }: StandbysRow): EngineServers {
  const [, count = "1", list = standbys] = /^\s*(?:first|any)?\s*(\d+)\s*\((.*)\)\s*$/is.exec(standbys) ?? [];
  const names = (list.match(/"(?:[^"]|"")*"|[^\s,]+/g) ?? []).map((name) =>
    name.replace(/^"|"$/g, "").replaceAll('""', '"').toLowerCase(),
  );
  const named = connected.filter((name) => names.includes("*") || names.includes(name.toLowerCase()));
  const present = [own, ...connected].map((name) => name.toLowerCase());
  const absent = [...new Set(names)].filter((name) => !present.includes(name));
  const missing = absent.filter((name) => name !== "*").length;
  const doubtful = names.includes(own.toLowerCase()) ? 0 : Math.min(1, missing);
  return {
    kind: "postgres",
    up: 1 + named.length,
    down: missing - doubtful,
    unknown: connected.filter((name) => !named.includes(name) && !backupProgramName.test(name)).length,
    needed: 1 + Number(count),
    standbys: named,
    absent,
  };
}
