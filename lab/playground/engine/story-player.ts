/**
 * Plays a guided story step by step in both simulated systems, Bazaar and the course protocol. The one that finishes a
 * step first waits for the other.
 */
import { assert, present } from "../../../src/lib/assert.ts";
import type { Sentence, StoryName, StoryView, Subject, SystemName } from "../protocol.ts";
import type { Wording } from "./implementation.ts";
import { type StepScript, type StoryContext, stories } from "./stories.ts";
import type { SimulatedSystem } from "./system.ts";

/** The most simulated milliseconds that one step of a story may take. Only a bug can exceed this. */
const stepMsMax = 20_000;

/** How far the story has got in one of the two simulated systems, with its narration so far. */
interface SystemProgress {
  readonly name: SystemName;
  readonly scene: StoryContext;
  readonly narration: Sentence[];
  /** The sentences that enter the narration at the end of this millisecond, or as soon as the picture shows them. */
  readonly pending: { readonly wording: Wording; readonly about: Subject }[];
  /** The running script, or `undefined` if the system has finished the current step. */
  script: StepScript | undefined;
}

function newProgress(name: SystemName, system: SimulatedSystem): SystemProgress {
  const pending: SystemProgress["pending"] = [];
  const scene: StoryContext = {
    system,
    leader: system.leader ?? "order-1",
    say: (wording, about) => void pending.push({ wording, about }),
  };
  return { name, scene, narration: [], pending, script: undefined };
}

export function createStoryPlayer(
  storyName: StoryName,
  systems: Readonly<Record<SystemName, SimulatedSystem>>,
) {
  const { steps, reasons, introduction, assumption } = stories[storyName];
  const bazaar = newProgress("bazaar", systems.bazaar);
  const published = newProgress("published", systems.published);
  /** When each step so far began. */
  const beganMs: number[] = [];

  /** The systems that have not finished the current step. */
  function systemsStillInStep(): readonly SimulatedSystem[] {
    return [bazaar, published].flatMap(({ script, scene }) => (script === undefined ? [] : [scene.system]));
  }

  function state(): StoryView["state"] {
    if (systemsStillInStep().length > 0) return "running";
    return beganMs.length < steps.length ? "waiting" : "ended";
  }

  function endStep(part: SystemProgress): void {
    const { system, say } = part.scene;
    part.script = undefined;
    system.onNarration = undefined;
    if (beganMs.length < steps.length) return;
    for (const text of reasons[part.name][system.buyers.verdict.kind] ?? [])
      say(text, { processes: [], part: "verdict" });
  }

  return {
    state,
    systemsStillInStep,

    get sentenceCount(): number {
      return bazaar.narration.length + published.narration.length;
    },

    /** The step's script first runs at the next tick, so that each moment of a story belongs to only one step. */
    beginStep(nowMs: number): void {
      const step = present(steps[beganMs.length], "a next step");
      beganMs.push(nowMs);
      for (const part of [bazaar, published]) {
        part.scene.system.onNarration = (text, about) => {
          if (about.part !== "cache" || step.concernsCache) part.scene.say(text, about);
        };
        part.script = step.play(part.scene);
      }
    },

    /**
     * Advances the story's script (a generator) in each of the two simulated systems, up to its next `yield`. Call it
     * after each simulated millisecond of a story step.
     */
    tick(nowMs: number): void {
      const step = beganMs.length - 1;
      assert(nowMs - (beganMs[step] ?? 0) < stepMsMax, "a story's step ends in time");
      for (const part of [bazaar, published]) {
        if (part.script?.next().done) endStep(part);
        for (const { wording, about } of part.pending.splice(0)) {
          const text = typeof wording === "string" ? wording : wording();
          if (text === undefined) part.pending.push({ wording, about });
          else if (!part.narration.some((said) => said.step === step && said.text === text))
            part.narration.push({ text, step, atMs: nowMs, about });
        }
      }
    },

    view(): StoryView {
      return {
        name: storyName,
        introduction,
        assumption,
        state: state(),
        begun: beganMs.length,
        steps: steps.map(({ title }, i) => ({ title, beganMs: beganMs[i] })),
        narration: { bazaar: [...bazaar.narration], published: [...published.narration] },
      };
    },
  };
}
export type StoryPlayer = ReturnType<typeof createStoryPlayer>;
