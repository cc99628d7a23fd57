/**
 * Simulates whole Raft groups with slow disks, which complete one write at a time. A leader must still be elected, and
 * must keep its leadership.
 */
import assert from "node:assert/strict";
import { test } from "node:test";
import { byDepth } from "../../lib/depth.test-support.ts";
import { type Random, seededRandom } from "../../lib/random.ts";
import { logIndex, replicaId, term } from "../../lib/units.ts";
import type { Input } from "./effect.ts";
import { logLimits } from "./log-limits.ts";
import { LogView, zeroBase } from "./log-view.ts";
import { bootstrapMembership } from "./membership.ts";
import { createRaft, type Raft } from "./raft.ts";
import { step } from "./step.ts";

const messageDelayMs = 1;
const tickMs = 10;

type StopCondition = (now: number, rafts: readonly Raft[]) => boolean;

interface ScheduledInput {
  readonly at: number;
  readonly to: Raft;
  readonly input: Input;
}

/** How long a write takes on one replica's disk. */
type WriteLatencyModel = (random: Random) => number;

interface SimulationOptions {
  readonly disks: readonly WriteLatencyModel[];
  readonly seed: number;
  readonly forMs: number;
  /** How often leaders append an entry; never if not given. */
  readonly proposeEveryMs?: number;
}

/**
 * Simulates a Raft group, and calls `look` after every simulated millisecond. Stops when `look` returns true or `forMs`
 * have passed.
 */
function simulateGroup({ disks, seed, forMs, proposeEveryMs }: SimulationOptions, look: StopCondition): void {
  const random = seededRandom(seed);
  const members = disks.map((_, i) => replicaId(i + 1));
  const rafts = members.map((id) =>
    createRaft(
      { id, knownReplicas: members, incarnation: 1, random, leaseMs: 0 },
      {
        hardState: { term: term(0), votedFor: undefined },
        log: new LogView(
          zeroBase,
          [],
          [{ from: logIndex(0), members: bootstrapMembership(members) }],
          logIndex(0),
          [],
          logLimits.tailBytes,
        ),
        commit: logIndex(0),
        doubtful: false,
        recovering: false,
        stateMachineReady: true,
      },
      0,
    ),
  );
  const diskFreeAt = rafts.map(() => 0);
  let events: ScheduledInput[] = [];
  for (let now = 0; now < forMs; now++) {
    const due = events.filter(({ at }) => at <= now);
    events = events.filter(({ at }) => at > now);
    if (now % tickMs === 0) for (const to of rafts) due.push({ at: now, to, input: { kind: "tick" } });
    if (proposeEveryMs !== undefined && now % proposeEveryMs === 0)
      for (const to of rafts)
        due.push({ at: now, to, input: { kind: "propose", payload: new Uint8Array(1) } });
    for (const { to, input } of due) {
      for (const effect of step(to, now, input)) {
        if (effect.kind === "send") {
          const receiver = rafts.find(({ config }) => config.id === effect.message.to);
          if (receiver === undefined) continue;
          events.push({
            at: now + messageDelayMs,
            to: receiver,
            input: { kind: "message", message: effect.message },
          });
        } else if (effect.kind === "persist") {
          const i = rafts.indexOf(to);
          const at = Math.max(now, diskFreeAt[i] ?? 0) + (disks[i]?.(random) ?? 0);
          diskFreeAt[i] = at;
          events.push({ at, to, input: { kind: "persisted", ticket: effect.ticket } });
        }
      }
    }
    if (look(now, rafts)) return;
  }
}

/** Milliseconds until a leader is elected. `meanMs`: the average duration of a write on each replica's disk. */
function msUntilLeaderElected(meanMs: readonly number[], seed: number): number {
  const disks = meanMs.map(
    (mean): WriteLatencyModel =>
      (random) =>
        -Math.log(1 - random()) * mean,
  );
  let elected = Number.POSITIVE_INFINITY;
  simulateGroup({ disks, seed, forMs: 60_000 }, (now, rafts) => {
    const isLed = rafts.some(({ role }) => role === "leader");
    if (isLed) elected = now;
    return isLed;
  });
  return elected;
}

for (const meanMs of [
  [5, 5, 5],
  [400, 400, 400],
  [600, 600, 5],
  [1_000, 1_000, 5],
  [5, 1_000, 1_000],
  [5, 2_000, 5],
]) {
  test(`a group whose disks need about ${meanMs.join(", ")} ms for a write elects a leader`, () => {
    for (let seed = 1; seed <= byDepth(5, 5, 50); seed++) {
      const ms = msUntilLeaderElected(meanMs, seed);
      assert.ok(ms < 20_000, `seed ${seed}: ${ms} ms`);
    }
  });
}

test("a group goes through at most 15 terms in five minutes, even if all disks repeatedly stall for a second or more", () => {
  const stalls: WriteLatencyModel = (random) => (random() < 0.02 ? 1_000 + 1_000 * random() : 10 * random());
  for (let seed = 1; seed <= byDepth(1, 1, 5); seed++) {
    let terms = 0;
    const group = { disks: [stalls, stalls, stalls], seed, forMs: 300_000, proposeEveryMs: 100 };
    simulateGroup(group, (_, rafts) => {
      terms = Math.max(...rafts.map((raft) => raft.term));
      return false;
    });
    assert.ok(terms <= 15, `seed ${seed}: ${terms} terms in five minutes`);
  }
});
