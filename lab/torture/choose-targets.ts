/**
 * Resolves a fault's abstract target, such as "leader" or "follower", to concrete processes. It has no side effects.
 */
import { pick, type Random } from "../../src/lib/random.ts";
import type { ClusterStatus } from "../../src/protocol/process.ts";
import type { ProcessRow } from "../harness/market.ts";
import { type FaultTarget, type Role, rolesByTarget } from "./fault-kinds.ts";

/** Thrown when a fault cannot be injected because no suitable process is available. The fault is then skipped. */
export class NoFaultTarget extends Error {
  override readonly name = "NoFaultTarget";
}

/**
 * Chooses the running processes that a fault will hit, leaving out those in `busy`, which are under another fault. If
 * several have the required role, one is drawn at random.
 */
export function chooseTargets(
  target: FaultTarget,
  { leader, processes }: ClusterStatus,
  busy: ReadonlySet<string>,
  random: Random,
): readonly ProcessRow[] {
  const roleOf = ({ role, name }: ProcessRow): Role => {
    if (role === "order") return name === leader ? "leader" : "follower";
    return role === "frontend" ? "front-end" : "catalog";
  };
  const free = Map.groupBy(
    processes.filter(({ life, name }) => life === "ready" && !busy.has(name)),
    roleOf,
  );
  const parts = rolesByTarget[target].map((role) => free.get(role) ?? []);
  if (target.startsWith("all") ? parts.every(isEmpty) : parts.some(isEmpty)) {
    throw new NoFaultTarget(`no process available: ${target}`);
  }
  if (target.startsWith("all")) return parts.flat();
  return parts.map((rows) => pick(random, rows));
}

const isEmpty = (rows: readonly ProcessRow[]): boolean => rows.length === 0;
