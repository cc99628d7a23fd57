/**
 * One playground run, which simulates Bazaar and the course protocol side by side. It is deterministic: only the seed
 * and the timed actions affect it, not the step size in which time advances, nor calls of `view`.
 */
import { type Action, type PlaygroundView, type SystemName, seekMsMax } from "../protocol.ts";
import { createBazaar } from "./bazaar.ts";
import {
  checkAction,
  encodeLink,
  Refusal,
  type RunRecord,
  runLimits,
  runMicrosecondsMax,
  type TimedAction,
} from "./link.ts";
import { createPublishedProtocol, publishedDesigns } from "./published.ts";
import { leaderProcessNames } from "./shop.ts";
import { stories } from "./stories.ts";
import { createStoryPlayer, type StoryPlayer } from "./story-player.ts";
import { networkConditions, SimulatedSystem } from "./system.ts";

/**
 * One request from the page advances simulated time by at most this many microseconds, so that the web worker stays
 * responsive.
 */
const advanceMicrosecondsMax = 1e6;
/**
 * The most unanswered requests that the user may have at once. The linearizability search grows quickly with the number
 * of concurrent requests.
 */
const maxPendingUserRequests = 12;

export class PlaygroundRun {
  readonly #record: RunRecord;
  readonly #systems: Readonly<Record<SystemName, SimulatedSystem>>;
  readonly #actions: TimedAction[] = [];
  #story: StoryPlayer | undefined;
  #nowUs = 0;
  #isReplaying = true;

  /**
   * Creates a run that replays `record`; for a fresh run, pass a record without actions. Only one run can be open at a
   * time.
   */
  constructor(record: RunRecord) {
    this.#record = record;
    const design = (record.story && stories[record.story].design) ?? "asterix";
    this.#systems = {
      bazaar: new SimulatedSystem(record.seed, leaderProcessNames, createBazaar),
      published: new SimulatedSystem(record.seed, publishedDesigns[design].names, (_, narrate) =>
        createPublishedProtocol(design, narrate),
      ),
    };
  }

  get nowUs(): number {
    return this.#nowUs;
  }

  /** The inputs of the whole run, including those that a replay has not reached yet. */
  get record(): RunRecord {
    return this.#isReplaying
      ? this.#record
      : { ...this.#record, actions: this.#actions, untilUs: this.#nowUs };
  }

  async start(): Promise<void> {
    for (const system of Object.values(this.#systems)) await system.start();
    this.#story = this.#record.story && createStoryPlayer(this.#record.story, this.#systems);
    this.#replayDueActions();
  }

  close(): void {
    for (const system of Object.values(this.#systems)) system.close();
  }

  act(action: Action): void {
    checkAction(action);
    this.#assertTimeRemains();
    if (this.#actions.length >= runLimits.actions)
      throw new Refusal(
        `This playground run has reached its limit of ${runLimits.actions} actions. Start a new run.`,
      );
    const obstacle = this.#reasonToRefuse(action);
    if (obstacle !== undefined) throw new Refusal(obstacle);
    // A story can go on in only one way, so its next step is the recorded one.
    if (action.kind !== "next-step") this.#isReplaying = false;
    this.#applyAction(action);
  }

  #assertTimeRemains(): void {
    if (this.#nowUs >= runMicrosecondsMax)
      throw new Refusal(`A run ends after ${runLimits.minutes} simulated minutes. Start a new one.`);
  }

  #reasonToRefuse({ kind }: Action): string | undefined {
    const systems = Object.values(this.#systems);
    const isBusy = systems.some(({ buyers }) => buyers.pending.size >= maxPendingUserRequests);
    if (isBusy && (kind === "buy" || kind === "look-up" || kind === "query"))
      return `${maxPendingUserRequests} of your requests are unanswered. Let some time pass before the next.`;
    const state = this.#story?.state() ?? "ended";
    if (kind === "query" && systems.every(({ buyers }) => buyers.newestOrderNumber === undefined))
      return "None of your orders has been confirmed, so there is none to ask for. Buy something first.";
    if (kind !== "next-step" || state === "waiting") return undefined;
    return state === "running" ? "This step has not ended yet." : "There is no next step.";
  }

  #applyAction(action: Action): void {
    this.#actions.push({ atUs: this.#nowUs, action });
    if (action.kind === "next-step") return this.#story?.beginStep(this.#nowUs / 1_000);
    if (this.#story?.state() !== "ended") this.#story = undefined;
    for (const system of Object.values(this.#systems)) {
      system.onNarration = undefined;
      system.act(action);
    }
  }

  get #nextRecordedAction(): TimedAction | undefined {
    return this.#record.actions[this.#actions.length];
  }

  /** Applies the recorded actions of this moment. A story's next step waits until time goes on, or the record ends. */
  #replayDueActions(isTimeGoingOn = false): void {
    const isOver = this.#nowUs >= this.#record.untilUs;
    let next = this.#nextRecordedAction;
    while (next?.atUs === this.#nowUs && this.#reasonToRefuse(next.action) === undefined) {
      if (next.action.kind === "next-step" && !isTimeGoingOn && !isOver) return;
      this.#applyAction(next.action);
      next = this.#nextRecordedAction;
    }
    const isStuck = next?.atUs === this.#nowUs || (this.#runningSystems.length === 0 && !isOver);
    if (isStuck || isOver) this.#isReplaying = false;
    if (isStuck)
      throw new Refusal(
        "The replay has stopped, because the actions recorded in this link cannot be carried out. The link may have been altered: ask its sender for the original.",
      );
  }

  /**
   * The simulated systems whose clocks should advance. During a guided story, a system that has finished the current
   * step waits for the other one.
   */
  get #runningSystems(): readonly SimulatedSystem[] {
    const story = this.#story;
    return story === undefined || story.state() === "ended"
      ? Object.values(this.#systems)
      : story.systemsStillInStep();
  }

  async advance(ms: number, stopsAtMessage = false, stopsAtSentence = false): Promise<void> {
    this.#assertTimeRemains();
    const endUs = Math.min(
      this.#nowUs + Math.min(Math.ceil(ms * 1_000), advanceMicrosecondsMax),
      runMicrosecondsMax,
    );
    const { bazaar, published } = this.#systems;
    const countStops = (): number =>
      (stopsAtMessage
        ? bazaar.traffic.nonRoutineMessageCount + published.traffic.nonRoutineMessageCount
        : 0) + (stopsAtSentence ? (this.#story?.sentenceCount ?? 0) : 0);
    const before = countStops();
    while (this.#nowUs < endUs && countStops() === before) {
      const nextUs = stopsAtMessage || stopsAtSentence ? this.#nextTickUs : endUs;
      if (!(await this.#advanceTo(Math.min(endUs, nextUs)))) return;
    }
  }

  /** Replays the record up to `endUs`, but for at most `seekMsMax`. */
  async replayTo(endUs: number): Promise<void> {
    await this.#advanceTo(Math.min(endUs, this.record.untilUs, this.#nowUs + seekMsMax * 1_000));
  }

  /** The next whole millisecond. */
  get #nextTickUs(): number {
    return (Math.floor(this.#nowUs / 1_000) + 1) * 1_000;
  }

  async advanceToMessage(skipsRoutine: boolean): Promise<void> {
    this.#assertTimeRemains();
    // Advance in steps of the minimum network latency, so that no message is both sent and delivered within one step.
    const safeUs = networkConditions.fastMs * 1_000;
    for (let passedUs = 0; passedUs < advanceMicrosecondsMax; passedUs += safeUs) {
      const waitsUs = this.#runningSystems.flatMap(({ traffic, nowMs }) =>
        traffic.inFlight.flatMap(({ view: { arrivesMs, topic } }) =>
          arrivesMs === undefined || (skipsRoutine && topic === "routine")
            ? []
            : [Math.floor((arrivesMs - nowMs) * 1_000) + 1],
        ),
      );
      const waitUs = Math.min(...waitsUs);
      const goesOn = await this.#advanceTo(this.#nowUs + Math.min(waitUs, safeUs));
      if (!goesOn || waitUs <= safeUs) return;
    }
  }

  /**
   * Advances simulated time to `endUs`. Returns false if it stopped early, because a step of the guided story or the
   * replay of a recorded run has ended.
   */
  async #advanceTo(endUs: number): Promise<boolean> {
    while (this.#nowUs < Math.min(endUs, runMicrosecondsMax)) {
      if (this.#isReplaying) this.#replayDueActions(true);
      const systems = this.#runningSystems;
      if (systems.length === 0) return false;
      const story = this.#story?.state() === "running" ? this.#story : undefined;
      const tickUs = story === undefined ? runMicrosecondsMax : this.#nextTickUs;
      const replayUs = this.#isReplaying
        ? (this.#nextRecordedAction?.atUs ?? this.#record.untilUs)
        : runMicrosecondsMax;
      const nextUs = Math.min(endUs, tickUs, replayUs);
      for (const system of systems) await system.advance(nextUs - this.#nowUs);
      this.#nowUs = nextUs;
      if (nextUs === tickUs) story?.tick(nextUs / 1_000);
      if (!this.#shouldKeepAdvancing(story)) return false;
    }
    return true;
  }

  #shouldKeepAdvancing(story: StoryPlayer | undefined): boolean {
    if (!this.#isReplaying) return story === undefined || story.state() === "running";
    this.#replayDueActions();
    return this.#isReplaying;
  }

  view(version: string): PlaygroundView {
    const { bazaar, published } = this.#systems;
    const { record } = this;
    const [previousUs, nextUs] = [
      this.#actions.at(-1)?.atUs ?? 0,
      this.#nextRecordedAction?.atUs ?? record.untilUs,
    ];
    return {
      seed: record.seed,
      elapsedMs: this.#nowUs / 1_000,
      reachedMs: record.untilUs / 1_000,
      link: encodeLink(version, record),
      replay: this.#isReplaying ? { previousMs: previousUs / 1_000, nextMs: nextUs / 1_000 } : undefined,
      buyers: bazaar.buyers.crowdSize,
      story: this.#story?.view(),
      bazaar: bazaar.view(),
      published: published.view(),
    };
  }
}
