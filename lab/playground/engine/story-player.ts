/**
 * Plays a guided story step by step in both simulated systems, Bazaar and the course protocol. The one that finishes a
 * step first waits for the other.
 */
import { assert, present } from "../../../src/lib/assert.ts";
import type { StoryName, StoryView, SystemName } from "../protocol.ts";
import { type Scene, type Script, stories } from "./stories.ts";
import type { System } from "./system.ts";

/** The most simulated milliseconds that one step of a story may take. Only a bug can exceed this. */
const stepMsMax = 20_000;

/** How far the story has got in one of the two simulated systems, with its captions so far. */
interface SystemProgress {
  readonly name: SystemName;
  readonly scene: Scene;
  readonly captions: string[];
  /** The narration of the current step. */
  readonly sentences: Set<string>;
  /** The running script, or `undefined` if the system has finished the current step. */
  script: Script | undefined;
}

function newProgress(name: SystemName, system: System): SystemProgress {
  const sentences = new Set<string>();
  const leader = present(system.leader, "a leader at the start");
  const scene: Scene = { system, leader, say: (sentence) => void sentences.add(sentence) };
  return { name, scene, captions: [], sentences, script: undefined };
}

export class StoryPlayer {
  readonly #name: StoryName;
  readonly #parts: Readonly<Record<SystemName, SystemProgress>>;
  #begun = 0;
  #stepMs = 0;

  constructor(name: StoryName, { bazaar, published }: Readonly<Record<SystemName, System>>) {
    this.#name = name;
    this.#parts = { bazaar: newProgress("bazaar", bazaar), published: newProgress("published", published) };
  }

  /** The systems that have not finished the current step. */
  get playing(): readonly System[] {
    return Object.values(this.#parts).flatMap(({ script, scene }) =>
      script === undefined ? [] : [scene.system],
    );
  }

  get state(): StoryView["state"] {
    if (this.playing.length > 0) return "running";
    return this.#begun < stories[this.#name].steps.length ? "waiting" : "ended";
  }

  beginStep(): void {
    const step = present(stories[this.#name].steps[this.#begun++], "a next step");
    for (const part of Object.values(this.#parts)) {
      part.scene.system.onNarration = (sentence, topic) => {
        if (topic === undefined || step.concernsCache) part.sentences.add(sentence);
      };
      part.script = step.play(part.scene);
    }
    this.#stepMs = 0;
    this.tick();
  }

  /** Advances both systems' story scripts by one `yield`. Call it after each simulated millisecond of a step. */
  tick(): void {
    assert(this.#stepMs++ < stepMsMax, "a story's step ends in time");
    for (const part of Object.values(this.#parts)) {
      if (part.script?.next().done !== true) continue;
      part.script = undefined;
      part.scene.system.onNarration = undefined;
      const { steps, reasons } = stories[this.#name];
      const reason = reasons[part.name][part.scene.system.buyers.verdict.kind];
      if (this.#begun === steps.length && reason !== undefined) part.sentences.add(reason);
      part.captions.push([...part.sentences].join(" "));
      part.sentences.clear();
    }
  }

  view(): StoryView {
    const { steps, introduction, assumption } = stories[this.#name];
    const { bazaar, published } = this.#parts;
    const caption = ({ captions, sentences }: SystemProgress, step: number): string | undefined =>
      captions[step] ?? (step < this.#begun ? [...sentences].join(" ") : undefined);
    return {
      name: this.#name,
      introduction,
      assumption,
      state: this.state,
      begun: this.#begun,
      steps: steps.map(({ title }, i) => ({
        title,
        bazaar: caption(bazaar, i),
        published: caption(published, i),
      })),
    };
  }
}
