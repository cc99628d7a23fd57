/**
 * The environment of one simulated run: its virtual time, its network and its handling of uncaught errors. Only one
 * such world is active at a time. Production code reaches it through the modules that hooks.ts substitutes for timers,
 * sockets and files.
 */
import { assert } from "../../../src/lib/assert.ts";
import type { Operation } from "../../check/history.ts";
import { Network } from "../machines/network.ts";
import { Schedule } from "../machines/schedule.ts";
import { watchEntries } from "../modules/apply.ts";
import { setArchiverStart } from "../modules/archive.ts";
import { enterWorld } from "../modules/clock.ts";
import { removeEngine } from "../modules/engine.ts";
import { watchFrames } from "../modules/net.ts";
import { raftWatchers } from "../modules/raft-step.ts";
import { unmountAll } from "../modules/replica-disk.ts";
import { removeTextFiles } from "../modules/text-files.ts";
import { fatalErrors, ProcessEnded } from "./process.ts";
import type { Task, Verdict } from "./task.ts";

/**
 * Thrown if a simulated run violates one of the system's guarantees. `history` contains the operations recorded so far.
 */
export class PromiseBroken extends Error {
  override readonly name: string = "PromiseBroken";
  readonly history: readonly Operation[];

  constructor(message: string, history: readonly Operation[], cause?: unknown) {
    super(message, { cause });
    this.history = history;
  }
}

export interface SimulatedRunOptions extends Pick<Task, "seed" | "ms" | "faults"> {
  /**
   * Whether the replicas keep their log in a simulated external engine, such as etcd, instead of using the built-in
   * Raft.
   */
  readonly hasEngine?: boolean;
  readonly trace?: (line: string) => void;
}

/** One run of a simulated system, with the clients that record its history of operations. */
export interface SimulatedRun {
  readonly clients: {
    /** The recorded operations, ordered by end time. */
    readonly history: readonly Operation[];
    /** When orders were answered, in virtual milliseconds. */
    readonly answeredAt: readonly number[];
  };
  /** Performs the simulated run. Rejects if the system violated a guarantee. */
  live(): Promise<void>;
}

const pollMs = 100;

export class World {
  readonly schedule: Schedule;
  readonly network: Network;

  /** Activates the world; `leave` must be called at the end. */
  constructor(seed: number, trace?: (line: string) => void) {
    this.schedule = new Schedule(seed, trace);
    this.network = new Network(this.schedule);
    this.enter();
    process.on("unhandledRejection", this.#onUnhandledRejection);
  }

  /**
   * Makes this the active simulated world again, so that a test can alternate between two worlds. They must use
   * different disks, and must end together, because `leave` also clears state that they share.
   */
  enter(): void {
    enterWorld(this.network);
  }

  leave(): void {
    process.off("unhandledRejection", this.#onUnhandledRejection);
    enterWorld(undefined);
    watchEntries(undefined);
    watchFrames(undefined);
    raftWatchers.clear();
    unmountAll();
    removeEngine();
    setArchiverStart(undefined);
    removeTextFiles();
    fatalErrors.clear();
  }

  /**
   * Advances virtual time until the condition holds. After `withinMs`, it rejects with an error that includes the text
   * from `status`.
   */
  async runUntil(
    what: string,
    withinMs: number,
    condition: () => boolean,
    status: () => string,
  ): Promise<void> {
    const { schedule } = this;
    const end = schedule.now + withinMs;
    while (!condition()) {
      assert(schedule.now < end, () => `not reached within ${withinMs} ms: ${what}\n${status()}`);
      await schedule.run(schedule.now + pollMs);
    }
  }

  /** Fails the run on an unhandled rejection, because that would have crashed a production process. */
  readonly #onUnhandledRejection = (error: unknown): void => {
    if (!(error instanceof ProcessEnded) && !fatalErrors.has(error)) this.schedule.fail(error);
  };
}

/** Run one history, in a world of its own. Rejects with `PromiseBroken` if anything was wrong. */
export async function runSimulation(
  { seed, trace }: SimulatedRunOptions,
  begin: (world: World) => SimulatedRun,
): Promise<Verdict> {
  const world = new World(seed, trace);
  const { schedule } = world;
  let clients: SimulatedRun["clients"] = { history: [], answeredAt: [] };
  try {
    const history = begin(world);
    ({ clients } = history);
    await history.live();
  } catch (error) {
    if (error instanceof PromiseBroken) throw error;
    const message = error instanceof Error ? (error.stack ?? error.message) : String(error);
    throw new PromiseBroken(message, clients.history, error);
  } finally {
    world.leave();
  }
  const { history, answeredAt } = clients;
  return {
    hash: schedule.hash >>> 0,
    steps: schedule.steps,
    operations: history.length,
    orders: history.filter(({ op, status }) => op === "order" && status === 200).length,
    gapMs: Math.max(0, ...answeredAt.map((at, i) => at - (answeredAt[i - 1] ?? at))),
  };
}
