/**
 * Plays a guided story step by step in both simulated systems, Bazaar and the course protocol. The one that finishes a
 * step first waits for the other.
 */
import { assert, present } from "../../../src/lib/assert.ts";
import type { StoryName, StoryView, SystemName } from "../protocol.ts";
import { type StepScript, type StoryContext, stories } from "./stories.ts";
import type { SimulatedSystem } from "./system.ts";

/** The most simulated milliseconds that one step of a story may take. Only a bug can exceed this. */
const stepMsMax = 20_000;

/** How far the story has got in one of the two simulated systems, with its captions so far. */
interface SystemProgress {
  readonly name: SystemName;
  readonly scene: StoryContext;
  readonly captions: string[];
  /** The narration of the current step. */
  readonly sentences: Set<string>;
  /** The running script, or `undefined` if the system has finished the current step. */
  script: StepScript | undefined;
}

function newProgress(name: SystemName, system: SimulatedSystem): SystemProgress {
  const sentences = new Set<string>();
  const leader = present(system.leader, "a leader at the start");
  const scene: StoryContext = { system, leader, say: (sentence) => void sentences.add(sentence) };
  return { name, scene, captions: [], sentences, script: undefined };
}

export class StoryPlayer {
  readonly #storyName: StoryName;
  readonly #progressBySystem: Readonly<Record<SystemName, SystemProgress>>;
  #begunStepCount = 0;
  #stepElapsedMs = 0;

  constructor(name: StoryName, { bazaar, published }: Readonly<Record<SystemName, SimulatedSystem>>) {
    this.#storyName = name;
    this.#progressBySystem = {
      bazaar: newProgress("bazaar", bazaar),
      published: newProgress("published", published),
    };
  }

  /** The systems that have not finished the current step. */
  get systemsStillInStep(): readonly SimulatedSystem[] {
    return Object.values(this.#progressBySystem).flatMap(({ script, scene }) =>
      script === undefined ? [] : [scene.system],
    );
  }

  get state(): StoryView["state"] {
    if (this.systemsStillInStep.length > 0) return "running";
    return this.#begunStepCount < stories[this.#storyName].steps.length ? "waiting" : "ended";
  }

  beginStep(): void {
    const step = present(stories[this.#storyName].steps[this.#begunStepCount++], "a next step");
    for (const part of Object.values(this.#progressBySystem)) {
      part.scene.system.onNarration = (sentence, topic) => {
        if (topic === undefined || step.concernsCache) part.sentences.add(sentence);
      };
      part.script = step.play(part.scene);
    }
    this.#stepElapsedMs = 0;
    this.tick();
  }

  /**
   * Advances the story's script (a generator) in each of the two simulated systems, up to its next `yield`. Call it
   * after each simulated millisecond of a story step.
   */
  tick(): void {
    assert(this.#stepElapsedMs++ < stepMsMax, "a story's step ends in time");
    for (const part of Object.values(this.#progressBySystem)) {
      if (part.script?.next().done !== true) continue;
      part.script = undefined;
      part.scene.system.onNarration = undefined;
      const { steps, reasons } = stories[this.#storyName];
      const reason = reasons[part.name][part.scene.system.buyers.verdict.kind];
      if (this.#begunStepCount === steps.length && reason !== undefined) part.sentences.add(reason);
      part.captions.push([...part.sentences].join(" "));
      part.sentences.clear();
    }
  }

  view(): StoryView {
    const { steps, introduction, assumption } = stories[this.#storyName];
    const { bazaar, published } = this.#progressBySystem;
    const caption = ({ captions, sentences }: SystemProgress, step: number): string | undefined =>
      captions[step] ?? (step < this.#begunStepCount ? [...sentences].join(" ") : undefined);
    return {
      name: this.#storyName,
      introduction,
      assumption,
      state: this.state,
      begun: this.#begunStepCount,
      steps: steps.map(({ title }, i) => ({
        title,
        bazaar: caption(bazaar, i),
        published: caption(published, i),
      })),
    };
  }
}
