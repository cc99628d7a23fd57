/**
 * The playground's buttons for looking up and buying items, injecting faults, and repairing them. Each acts on both
 * simulated systems.
 */
import type { JSX } from "preact";
import { useState } from "preact/hooks";
import { plural } from "../../../src/ui/shared/format.ts";
import { Select } from "../../../src/ui/shared/parts.tsx";
import {
  type Action,
  type ItemName,
  itemNames,
  maxAutomaticBuyers,
  type ProcessTarget,
  processNames,
} from "../protocol.ts";
import type { PlayerProps } from "./player.ts";

const toSelectOptions = (names: readonly string[]): (readonly [string, string])[] =>
  names.map((name) => [name, name]);

const crowdSizeOptions = Array.from(
  { length: maxAutomaticBuyers + 1 },
  (_, i) => [`${i}`, i === 0 ? "nobody" : plural(i, "buyer")] as const,
);

export function ActionControls({ player, view }: PlayerProps): JSX.Element {
  const [item, setItem] = useState<ItemName>(itemNames[0]);
  const [target, setTarget] = useState<ProcessTarget>("leader");
  const [peer, setPeer] = useState<ProcessTarget | "all">("all");
  const button = (label: string, action: Action, kind = "plain"): JSX.Element => (
    <button type="button" class={kind} onClick={() => void player.act(action)}>
      {label}
    </button>
  );
  return (
    <section class="card actions" aria-label="Actions in both shops">
      <div class="row">
        <Select
          label="Item"
          value={item}
          options={toSelectOptions(itemNames)}
          choose={(name) => setItem(name as ItemName)}
        />
        {button("Look up", { kind: "look-up", item })}
        {button("Buy", { kind: "buy", item, quantity: 1 }, "primary")}
        <Select
          label="Crowd buying rope"
          value={`${view.buyers}`}
          options={crowdSizeOptions}
          choose={(buyers) => void player.act({ kind: "crowd", buyers: Number(buyers) })}
        />
        <span class="muted">
          {player.state.isStopped
            ? "Time is stopped. Press Run to see what an action does."
            : "Try this: buy, kill the leader as soon as one stock drops, wait for the answers, and look up."}
        </span>
      </div>
      <div class="row">
        <Select
          label="Process"
          value={target}
          options={toSelectOptions(["leader", ...processNames])}
          choose={(name) => setTarget(name as ProcessTarget)}
        />
        {button("Kill", { kind: "kill", target }, "danger")}
        {button("Pause", { kind: "pause", target }, "danger")}
        {button("Wipe disk", { kind: "wipe", target }, "danger")}
        <span class="action">
          {button(
            "Cut",
            peer === "all" ? { kind: "isolate", target } : { kind: "cut", a: target, b: peer },
            "danger",
          )}
          <Select
            label="from"
            value={peer}
            options={[["all", "all others"], ...toSelectOptions(processNames)]}
            choose={(name) => setPeer(name as ProcessTarget | "all")}
          />
        </span>
        {button("Restart", { kind: "restart", target })}
        {button("Resume", { kind: "resume", target })}
        {button("Heal cuts", { kind: "heal" })}
        {button("Heal everything", { kind: "heal-all" })}
      </div>
    </section>
  );
}
