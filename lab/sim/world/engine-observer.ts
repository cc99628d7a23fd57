/**
 * Watches the writes that reach the engine in one simulated run, and records which ways of changing the leader occur
 * (coverage.ts). A stale read shows only the few violations that a client happens to meet, so this file also checks two
 * laws at each write:
 * 1. Once a leader has committed, no front-end holds a lease of an earlier term.
 * 2. The record names every front-end that holds a lease, or leaves the holders unknown.
 */
import type { LogRecord } from "../../../src/replication/external/port/engine.ts";
import { engineTimes } from "../../../src/replication/external/port/engine-times.ts";
import { unknownFrontend } from "../../../src/replication/raft/message.ts";
import type { Schedule } from "../machines/schedule.ts";
import { type EngineWrite, isTakeOver } from "../modules/engine.ts";
import { leasedReadsByMachine } from "../modules/leased-reads.ts";
import { frontendIdsByMachine } from "../modules/net.ts";
import { type Coverage, situations } from "./coverage.ts";
import type { SimProcess } from "./process.ts";

/** A stored write, with the time at which it was stored. */
type TimedWrite = EngineWrite & { readonly atMs: number };

/** No replica's timeout for a silent leader ends this early, however fast its clock runs. */
const beforeAnyTimeoutMs = engineTimes.silenceMs / 2;

/** Returns a function to call for each write that reaches the engine. */
export function observeEngine(schedule: Schedule, coverage: Coverage, frontends: readonly SimProcess[]) {
  coverage.declare(situations.engineFailovers);
  let newest: TimedWrite | undefined;
  /** The newest leader's first write, and the one that it replaced. */
  let takeOver: { readonly own: TimedWrite; readonly replaced: TimedWrite } | undefined;
  /** The newest term whose leader has committed an entry. */
  let committedTerm = 0;

  function onRefused({ record, hasEntries }: EngineWrite): void {
    if (takeOver === undefined) return;
    const { own, replaced } = takeOver;
    if (record.sequence !== own.record.sequence || record.term === own.record.term) return;
    if (record.term !== replaced.record.term)
      coverage.reached("two replicas tried to replace the same record");
    else if (hasEntries) coverage.reached("a deposed leader's entries reached the engine late");
  }

  function onTakeOver(own: TimedWrite, replaced: TimedWrite): void {
    const { leader, successor, roster } = replaced.record;
    const previous = takeOver;
    takeOver = { own, replaced };
    if (previous === undefined) return;
    if (own.atMs - previous.own.atMs < engineTimes.leaseMs)
      coverage.reached("two leaders were elected within the length of a lease");
    if (successor === own.record.leader) coverage.reached("the named successor took over");
    if (replaced.missedBy.includes(own.machine))
      coverage.reached("a replica replaced a record that its watch had missed");
    if (roster === undefined && own.record.roster !== undefined)
      coverage.reached("a current replica took over from one of version 1.0");
    if (roster !== undefined && own.record.roster === undefined)
      coverage.reached("a replica of version 1.0 took over from a current one");
    if (leader === undefined || own.atMs - replaced.atMs >= beforeAnyTimeoutMs) return;
    const isAlive = replaced.machine.generation === replaced.generation;
    coverage.reached(isAlive ? "a false hint deposed a living leader" : "a hint replaced a dead leader");
  }

  function onResignation({ leasesEnded, roster }: LogRecord): void {
    if (leasesEnded) coverage.reached("a leader resigned after all leases had ended");
    else if (roster !== undefined) coverage.reached("a leader resigned, and named the remaining holders");
  }

  function onFirstCommit({ record, atMs }: TimedWrite): void {
    committedTerm = record.term;
    const replaced = takeOver?.replaced;
    if (replaced?.record.roster?.length && atMs - replaced.atMs < engineTimes.leaseMs)
      coverage.reached("a surrender ended a new leader's wait");
  }

  function checkLeases(record: LogRecord): void {
    for (const { machine, name } of frontends) {
      const reads = leasedReadsByMachine.get(machine);
      if (reads?.generation !== machine.generation || !reads.holds(machine.clock)) continue;
      const fail = (but: string): void =>
        schedule.fail(new Error(`${name} holds a lease of term ${reads.leaseTerm}, but ${but}`));
      if (reads.leaseTerm < committedTerm) fail(`the leader of term ${committedTerm} has committed`);
      else if (!allowsLeaseOf(record, frontendIdsByMachine.get(machine)))
        fail(`record ${record.sequence} does not name it`);
      if (reads.leaseTerm < record.term && reads.leaseUsedAtMs > (takeOver?.own.atMs ?? 0))
        coverage.reached("a front-end answered under a deposed leader's lease");
    }
  }

  return (write: EngineWrite): void => {
    if (!write.isStored) return onRefused(write);
    const replaced = newest;
    const own = { ...write, atMs: schedule.now };
    const { record } = own;
    newest = own;
    if (replaced === undefined) return;
    if (isTakeOver(own)) onTakeOver(own, replaced);
    else if (record.leader === undefined) onResignation(record);
    if (record.released > replaced.record.released && record.term > committedTerm) onFirstCommit(own);
    checkLeases(record);
  };
}

function allowsLeaseOf({ leasesEnded, roster }: LogRecord, frontend: number | undefined): boolean {
  return !leasesEnded && (roster?.some((id) => id === frontend || id === unknownFrontend) ?? true);
}
