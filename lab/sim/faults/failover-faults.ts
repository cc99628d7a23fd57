/**
 * Faults that expose a new leader which commits while a lease of a former leader is still valid (lease-roster.ts). A
 * dead leader hardly tests that, because its holders notice the closed connection and drop their leases. So these
 * faults depose a leader that lives on: its followers see their connections reset, and elect a successor at once.
 */
import type { Input } from "../../../src/replication/raft/effect.ts";
import { leaseTimes, longestLeaseMs } from "../../../src/replication/raft/lease-times.ts";
import type { Raft } from "../../../src/replication/raft/raft.ts";
import type { Machine } from "../machines/machine.ts";
import type { Schedule } from "../machines/schedule.ts";
import { awaitedHolders, isChangingMembers } from "../world/failover-observer.ts";
import type { Fault, Nemesis, SimulatedSystem } from "./nemesis.ts";

/** What the faults need of a simulated system, beyond `SimulatedSystem`. */
export interface FailoverHost {
  /** The machines of the processes that hold leases. */
  readonly holders: readonly Machine[];
  /** Resets the connections between two machines at the end `at`. The other end notices only when it sends. */
  resetConnections(at: Machine, peer: Machine): void;
  readonly stopGracefully: Fault;
  /** Called when a leader is cut off. `connected` are the holders that can still reach its successor. */
  deposed?(connected: readonly Machine[]): void;
}

/** A part of a fault that waits for a step of a leader. Returns whether this was that step. */
type Trigger = (leader: Machine, raft: Raft, input: Input) => boolean;

const leaseEndsAfterMs = longestLeaseMs(leaseTimes.leaseMs);
const successorsMax = 4;

/** Returns a fault that targets the leader. It does nothing unless exactly one replica believes that it leads. */
export function onLeader(strike: Fault): Fault {
  return (nemesis) => {
    const [leader, rival] = nemesis.system.replicas.filter(({ leads }) => leads);
    if (leader !== undefined && rival === undefined) strike(nemesis, leader.machine);
  };
}

/** Draws some holders. Of several, one is always left out, so that clients can order through it. */
export function drawHolders(schedule: Schedule, all: readonly Machine[]): readonly Machine[] {
  const holders = [...all];
  if (holders.length > 1) holders.splice(schedule.between(0, holders.length - 1), 1);
  return holders.filter((_, i) => i === 0 || schedule.chance(0.5));
}

export const replicasExcept = ({ replicas }: SimulatedSystem, leader: Machine): Machine[] =>
  replicas.map(({ machine }) => machine).filter((machine) => machine !== leader);

export type FailoverFaults = ReturnType<typeof createFailoverFaults>;

export function createFailoverFaults(system: SimulatedSystem, host: FailoverHost) {
  const { schedule, network, coverage } = system;
  /** At most one trigger of each kind waits. */
  const triggers = new Map<"surrender" | "election" | "change", Trigger>();

  const kinds = {
    /** Gives some followers a false hint. No link is cut, so the leader connects again. */
    "reset leader's connections": onLeader((_, leader) => {
      for (const follower of replicasExcept(system, leader))
        if (schedule.chance(0.7)) reset(leader, follower);
    }),

    /**
     * Cuts holders off with the leader, so that they cannot surrender. Sometimes they restart at that moment, and ask
     * for a lease under an id that no confirmed round has named.
     */
    "strand holders": onLeader((nemesis, leader) => {
      const stranded = drawHolders(schedule, host.holders);
      if (schedule.chance(0.4)) for (const holder of stranded) nemesis.kill(holder, 0);
      depose(nemesis, leader, stranded);
    }),

    /** Lets all holders surrender to the successor. Then some lose it, and can reach only the former leader. */
    "return after surrender": onLeader((nemesis, leader) => {
      const returning = drawHolders(schedule, host.holders);
      depose(nemesis, leader, [], returning);
      const { healCount } = network;
      triggers.set("surrender", (successor, raft, input) => {
        if (network.healCount !== healCount) return true;
        if (input.kind !== "lease-surrendered" || awaitedHolders(raft).length > 0) return false;
        nemesis.later(0, () => {
          coverage.reached("a holder surrendered, and then reached only the former leader");
          network.partition(returning, replicasExcept(system, leader));
          for (const holder of returning) host.resetConnections(holder, successor);
        });
        return true;
      });
    }),

    /** Only voters know of the stranded holders. Their messages are late, so that a replica that does not know wins. */
    "hide roster from winner": onLeader((nemesis, leader) => {
      deposeAfterHidingRoster(nemesis, leader, (informed, uninformed) =>
        network.delayLink(schedule.pick(informed), schedule.pick(uninformed), schedule.random() * 100),
      );
    }),

    /** The only followers that know of the stranded holders restart just before they vote. */
    "restart informed voters": onLeader((nemesis, leader) => {
      deposeAfterHidingRoster(nemesis, leader, (informed) => {
        coverage.reached("the followers that knew the holders restarted before an election");
        for (const voter of informed) nemesis.kill(voter, schedule.random() * 10);
      });
    }),

    /** Causes several elections while the leases of the first leader last. */
    "depose successors": onLeader((nemesis, leader) => {
      const stranded = drawHolders(schedule, host.holders);
      depose(nemesis, leader, stranded);
      deposeSuccessors(nemesis, stranded, schedule.between(1, successorsMax));
    }),

    /** Waits for the next change of members, and deposes the leader just before or after it commits that change. */
    "depose amid a change": (nemesis): void => {
      triggers.set("change", (leader, raft) => {
        if (!isChangingMembers(raft)) return false;
        const fault = kinds[schedule.pick(["strand holders", "depose successors"] as const)];
        nemesis.later(schedule.random() * schedule.pick([2, 30]), () => nemesis.inject(fault, leader));
        return true;
      });
    },
  } satisfies Record<string, Fault>;

  function reset(leader: Machine, follower: Machine): void {
    coverage.reached("the connections of a living leader were reset");
    host.resetConnections(follower, leader);
    if (schedule.chance(0.3)) host.resetConnections(leader, follower);
  }

  /** Cuts the leader and the `stranded` holders off. The `wavering` holders can reach both sides. */
  function depose(
    nemesis: Nemesis,
    leader: Machine,
    stranded: readonly Machine[],
    wavering: readonly Machine[] = [],
  ): void {
    const others = system.machines.filter((machine) => !wavering.includes(machine));
    network.partition([leader, ...stranded], others);
    for (const follower of replicasExcept(system, leader)) reset(leader, follower);
    host.deposed?.(host.holders.filter((one) => ![...stranded, ...wavering].includes(one)));
    nemesis.later(leaseEndsAfterMs * (0.5 + 1.5 * schedule.random()), () => network.heal());
  }

  /**
   * Cuts a minority off from the leader until it has forgotten the roster. Then deposes the leader, and calls `then`
   * with the two groups of followers.
   */
  function deposeAfterHidingRoster(
    nemesis: Nemesis,
    leader: Machine,
    then: (informed: readonly Machine[], uninformed: readonly Machine[]) => void,
  ): void {
    const informed = replicasExcept(system, leader).filter(({ isRunning }) => isRunning);
    if (informed.length < 2) return;
    const uninformed = Array.from({ length: Math.floor(informed.length / 2) }, () =>
      informed.splice(schedule.between(0, informed.length - 1), 1),
    ).flat();
    network.partition([leader], uninformed);
    nemesis.later(leaseEndsAfterMs + schedule.random() * 50, () => {
      if (!system.replicas.some(({ machine, leads }) => machine === leader && leads)) return network.heal();
      depose(nemesis, leader, drawHolders(schedule, host.holders));
      then(informed, uninformed);
    });
  }

  /** Ends the terms of the next `count` leaders soon after their elections. The `stranded` holders stay cut off. */
  function deposeSuccessors(nemesis: Nemesis, stranded: readonly Machine[], count: number): void {
    const strike = (leader: Machine): void => {
      const how = schedule.pick(["kill", "stop", "reset"] as const);
      // The former leaders must come back, or no majority would be left.
      network.heal();
      network.partition(stranded, system.machines);
      if (how === "reset") depose(nemesis, leader, stranded);
      else {
        if (how === "kill") nemesis.kill(leader, schedule.random() * 20);
        else host.stopGracefully(nemesis, leader);
        nemesis.later(leaseEndsAfterMs, () => network.heal());
      }
      if (count > 1) deposeSuccessors(nemesis, stranded, count - 1);
    };
    triggers.set("election", (leader, raft) => {
      if (raft.leaderState?.confirmedRound !== 0) return false;
      nemesis.later(schedule.random() * schedule.pick([2, 30]), () => strike(leader));
      return true;
    });
  }

  return {
    kinds,

    /** Call this after each step of a replica's Raft core. */
    onStep(machine: Machine, raft: Raft, input: Input): void {
      if (raft.leaderState === undefined) return;
      for (const [kind, trigger] of triggers) if (trigger(machine, raft, input)) triggers.delete(kind);
    },
  };
}
