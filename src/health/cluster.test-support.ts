/** Builds `ClusterStatus` fixtures for tests. */
import type { ClusterStatus, ProcessRow } from "../protocol/process.ts";

type OverridesByProcess = Readonly<Record<string, Partial<ProcessRow>>>;

function makeProcessRow(role: ProcessRow["role"], id: number, changes: OverridesByProcess): ProcessRow {
  const name = `${role}-${id}`;
  const state = role === "order" ? { position: 100, state: id === 3 ? "leader" : "follower" } : {};
  const own = {
    name,
    role,
    id,
    pid: id,
    address: "127.0.0.1",
    port: id,
    up: true,
    life: "ready",
    restarts: 0,
  };
  return { ...own, ...state, ...changes[name] } as ProcessRow;
}

/**
 * A healthy cluster: three replicas (order-3 leads), a catalog and a front-end. `changes` overrides fields by process
 * name.
 */
export function makeClusterStatus(
  changes: OverridesByProcess = {},
  others: Partial<ClusterStatus> = {},
): ClusterStatus {
  const replicas = [1, 2, 3].map((id) => makeProcessRow("order", id, changes));
  return {
    ...{ market: "stocks", resource: "stocks", engine: "embedded", leader: "order-3", term: 4 },
    processes: [...replicas, makeProcessRow("catalog", 1, changes), makeProcessRow("frontend", 1, changes)],
    ...others,
  };
}
