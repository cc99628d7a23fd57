/** Faults to cause: each with its command, and with what the group can still survive. */

import { type ComponentChildren, h, type JSX } from "preact";
import { useState } from "preact/hooks";
import { processGroups } from "../../../lib/command-line/process-groups.ts";
import type { ClusterStatus } from "../../../protocol/process.ts";
import { commandLines, type FaultRequest } from "../../model/faults.ts";
import { consequenceOf, processesNamed } from "../../model/majority.ts";
import { problemsOf } from "../../model/problems.ts";
import {
  ActionButton,
  Command,
  Empty,
  MissingRight,
  Remedy,
  type ScreenProps,
  Section,
  Select,
} from "../../shared/parts.ts";
import { Diagram } from "./diagram.ts";
import { ShopperControl } from "./shopper-control.ts";

function Chooser(props: {
  readonly label: string;
  readonly value: string;
  readonly cluster: ClusterStatus;
  readonly choose: (name: string) => void;
}): JSX.Element {
  const { label, value, cluster, choose } = props;
  const ofGroups = processGroups.map((name) => {
    return [name, name === "leader" ? `leader (${cluster.leader ?? "none now"})` : name] as const;
  });
  const ofProcesses = cluster.processes.map(({ name }) => [name, name] as const);
  return h(Select, { label, value, options: [...ofGroups, ...ofProcesses], choose });
}

function Fault(
  props: ScreenProps & {
    readonly cluster: ClusterStatus;
    readonly title: string;
    readonly explanation: string;
    readonly request: FaultRequest;
    readonly impossible?: string | undefined;
    readonly children?: ComponentChildren;
  },
): JSX.Element {
  const { state, actions, cluster, title, explanation, request, impossible, children } = props;
  const id = `consequence-${title.toLowerCase().replaceAll(" ", "-")}`;
  return h(
    "li",
    { class: "fault" },
    h(
      "div",
      { class: "row" },
      h(ActionButton, {
        label: title,
        kind: "danger",
        disabled: !state.rights.lab || impossible !== undefined,
        describedBy: id,
        run: () => actions.fault(request),
      }),
      children,
    ),
    h("p", null, explanation),
    h("p", { id, class: "muted" }, impossible ?? consequenceOf(cluster, request)),
    h(Command, { lines: commandLines(request, state) }),
  );
}

function ActiveFaults(props: ScreenProps & { readonly cluster: ClusterStatus }): JSX.Element {
  const { state, actions, cluster } = props;
  const active = problemsOf(cluster).filter(({ remedy }) => remedy?.request !== undefined);
  if (active.length === 0) return h(Section, { title: "Active faults" }, h("p", { class: "muted" }, "None."));
  return h(
    Section,
    { title: "Active faults" },
    h(
      "ul",
      { class: "problems" },
      active.map(({ title }) => h("li", { key: title, class: "problem warning" }, h("h3", null, title))),
    ),
    h(Remedy, { state, actions, request: { verb: "heal-all" }, label: "Heal all" }),
  );
}

function Faults(props: ScreenProps & { readonly cluster: ClusterStatus }): JSX.Element {
  const { state, actions, cluster } = props;
  const [name, setName] = useState("leader");
  const [peer, setPeer] = useState("followers");
  const [delayMs, setDelay] = useState(100);
  const common = { state, actions, cluster };
  const hit = processesNamed(name, cluster);
  const isReplica = hit.length === 1 && hit[0]?.startsWith("order-") === true;
  const reaches = processesNamed(peer, cluster).some((other) => !hit.includes(other));
  return h(
    Section,
    {
      title: "Break something",
      aside: h(Chooser, { label: "Which process?", value: name, cluster, choose: setName }),
    },
    h(MissingRight, {
      state,
      right: "lab",
      text: "Type the commands, or open another one that may break things",
    }),
    h(
      "ul",
      { class: "faults" },
      h(Fault, {
        ...common,
        title: "Kill",
        explanation: "Ends the process at once (SIGKILL). It is restarted.",
        request: { verb: "kill", name, stayDown: false },
      }),
      h(Fault, {
        ...common,
        title: "Kill for good",
        explanation: "The same, but it stays down until it is started.",
        request: { verb: "kill", name, stayDown: true },
      }),
      h(Fault, {
        ...common,
        title: "Pause",
        explanation: "Stops the process without ending it (SIGSTOP), like a machine that hangs.",
        request: { verb: "pause", name },
      }),
      h(
        Fault,
        {
          ...common,
          title: "Cut",
          explanation: "Blocks all traffic between the two, like a network partition.",
          request: { verb: "cut", a: name, b: peer, oneWay: false },
          impossible: reaches ? undefined : "Choose two different processes.",
        },
        h(Chooser, { label: "from", value: peer, cluster, choose: setPeer }),
      ),
      h(
        Fault,
        {
          ...common,
          title: "Slow",
          explanation: "Delays everything that it sends and receives.",
          request: { verb: "slow", name, delayMs, loss: 0 },
        },
        h(
          "label",
          null,
          "by",
          h("input", {
            type: "number",
            min: 1,
            max: 10_000,
            value: delayMs,
            onInput: (event) => setDelay(Math.max(0, Math.round(event.currentTarget.valueAsNumber || 0))),
          }),
          "ms",
        ),
      ),
      h(Fault, {
        ...common,
        title: "Lose its disk",
        explanation: "Kills an order replica and deletes all its data. It recovers from the others.",
        request: { verb: "lose-disk", name: isReplica ? (hit[0] ?? name) : name },
        impossible: isReplica ? undefined : "Choose a single order replica.",
      }),
    ),
  );
}

export function BreakScreen(props: ScreenProps): JSX.Element {
  const { cluster, samples } = props.state;
  if (cluster === undefined) return h(Empty, null, "Waiting for the market …");
  const flows = (samples.at(-1)?.ordersPerSecond ?? 0) > 0;
  return h(
    "div",
    { class: "stack" },
    h(
      "div",
      { class: "columns wide-first" },
      h(Section, { title: "The cluster now" }, h(Diagram, { cluster, flows })),
      h("div", { class: "stack" }, h(ActiveFaults, { ...props, cluster }), h(ShopperControl, props)),
    ),
    h(Faults, { ...props, cluster }),
  );
}
