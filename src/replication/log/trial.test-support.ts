/**
 * One attempt (a *trial*) to run a conformance test against a fresh group of logs. The tests need a stable leader,
 * because only then is an appended entry certain to be committed. On a busy machine a leader may be deposed at any
 * time. The test then proves nothing and might wait forever, so the trial is abandoned, and another begins with a new
 * group.
 */
import { type LogGroup, until } from "./group.test-support.ts";
import type { ReplicatedLog } from "./port.ts";

export class Trial {
  readonly #group: LogGroup;
  readonly #ended = Promise.withResolvers<void>();
  #isOver = false;

  constructor(group: LogGroup) {
    this.#group = group;
  }

  /**
   * Resolves if this run of the conformance test is abandoned before it has finished, because the leader changed
   * unexpectedly.
   */
  get ended(): Promise<void> {
    return this.#ended.promise;
  }

  readonly end = (): void => {
    this.#isOver = true;
    this.#ended.resolve();
  };

  /** The members that are running. */
  members(): readonly ReplicatedLog[] {
    return this.#group.members();
  }

  /**
   * Waits for a leader. If that leader is later deposed, this run of the test is abandoned and started again, unless
   * the test crashed the leader on purpose.
   */
  leader(): Promise<ReplicatedLog> {
    return this.until(() => {
      const leader = this.#group.leader();
      const term = leader?.leadership.term;
      leader?.onLeadership((now) => {
        if (!now.leading || now.term !== term) this.end();
      });
      return leader;
    });
  }

  /**
   * Crashes the members one after the other. The resulting loss of leadership is planned, so it does not restart the
   * test.
   */
  async crash(...members: readonly ReplicatedLog[]): Promise<void> {
    for (const member of members) member.onLeadership(() => {});
    for (const member of members) await this.#group.crash(member);
  }

  restart(): Promise<void> {
    return this.#group.restart();
  }

  /** Waits until `find` returns a value. Rejects if this run of the conformance test is abandoned first. */
  until<T>(find: () => T | undefined): Promise<T> {
    return until(find, () => this.#isOver);
  }
}

export type ConformanceTest = (trial: Trial) => Promise<void>;

/**
 * Runs a conformance test on a new group of replicas. If the leader changes unexpectedly, the test is started again on
 * another new group, until it completes or `signal` is aborted.
 */
export async function runWithStableLeader(
  open: () => Promise<LogGroup>,
  rule: ConformanceTest,
  signal: AbortSignal,
): Promise<void> {
  let isShown = false;
  while (!isShown && !signal.aborted) {
    const group = await open();
    const trial = new Trial(group);
    signal.addEventListener("abort", trial.end, { once: true });
    try {
      const shown = rule(trial).then(() => true);
      isShown = await Promise.race([shown, trial.ended.then(() => false)]);
    } finally {
      signal.removeEventListener("abort", trial.end);
      trial.end();
      await group.close();
    }
  }
}
