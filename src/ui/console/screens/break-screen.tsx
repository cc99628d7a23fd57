/** The fault-injection screen. It shows each fault's command, and how many more failures the replicas can survive. */

import type { ComponentChildren, JSX } from "preact";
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
  MissingPermission,
  Remedy,
  type ScreenProps,
  Section,
  Select,
} from "../../shared/parts.tsx";
import { Diagram } from "./diagram.tsx";
import { ShopperControl } from "./shopper-control.tsx";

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
  return <Select label={label} value={value} options={[...ofGroups, ...ofProcesses]} choose={choose} />;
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
  return (
    <li class="fault">
      <div class="row">
        <ActionButton
          label={title}
          kind="danger"
          disabled={!state.rights.lab || impossible !== undefined}
          describedBy={id}
          run={() => actions.fault(request)}
        />
        {children}
      </div>
      <p>{explanation}</p>
      <p id={id} class="muted">
        {impossible ?? consequenceOf(cluster, request)}
      </p>
      <Command lines={commandLines(request, state)} />
    </li>
  );
}

function ActiveFaults(props: ScreenProps & { readonly cluster: ClusterStatus }): JSX.Element {
  const { state, actions, cluster } = props;
  const active = problemsOf(cluster).filter(({ remedy }) => remedy?.request !== undefined);
  if (active.length === 0)
    return (
      <Section title="Active faults">
        <p class="muted">None.</p>
      </Section>
    );
  return (
    <Section title="Active faults">
      <ul class="problems">
        {active.map(({ title }) => (
          <li key={title} class="problem warning">
            <h3>{title}</h3>
          </li>
        ))}
      </ul>
      <Remedy state={state} actions={actions} request={{ verb: "heal-all" }} label="Heal all" />
    </Section>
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
  return (
    <Section
      title="Break something"
      aside={<Chooser label="Which process?" value={name} cluster={cluster} choose={setName} />}
    >
      <MissingPermission
        state={state}
        right="lab"
        text="Type the commands, or open another one that may break things"
      />
      <ul class="faults">
        <Fault
          {...common}
          title="Kill"
          explanation="Ends the process at once (SIGKILL). It is restarted."
          request={{ verb: "kill", name, stayDown: false }}
        />
        <Fault
          {...common}
          title="Kill for good"
          explanation="The same, but it stays down until it is started."
          request={{ verb: "kill", name, stayDown: true }}
        />
        <Fault
          {...common}
          title="Pause"
          explanation="Stops the process without ending it (SIGSTOP), like a machine that hangs."
          request={{ verb: "pause", name }}
        />
        <Fault
          {...common}
          title="Cut"
          explanation="Blocks all traffic between the two, like a network partition."
          request={{ verb: "cut", a: name, b: peer, oneWay: false }}
          impossible={reaches ? undefined : "Choose two different processes."}
        >
          <Chooser label="from" value={peer} cluster={cluster} choose={setPeer} />
        </Fault>
        <Fault
          {...common}
          title="Slow"
          explanation="Delays everything that it sends and receives."
          request={{ verb: "slow", name, delayMs, loss: 0 }}
        >
          <label>
            by
            <input
              type="number"
              min={1}
              max={10_000}
              value={delayMs}
              onInput={(event) => setDelay(Math.max(0, Math.round(event.currentTarget.valueAsNumber || 0)))}
            />
            ms
          </label>
        </Fault>
        <Fault
          {...common}
          title="Lose its disk"
          explanation="Kills an order replica and deletes all its data. It recovers from the others."
          request={{ verb: "lose-disk", name: isReplica ? (hit[0] ?? name) : name }}
          impossible={isReplica ? undefined : "Choose a single order replica."}
        />
      </ul>
    </Section>
  );
}

export function BreakScreen(props: ScreenProps): JSX.Element {
  const { cluster, samples } = props.state;
  if (cluster === undefined) return <Empty>Waiting for the market …</Empty>;
  const flows = (samples.at(-1)?.ordersPerSecond ?? 0) > 0;
  return (
    <div class="stack">
      <div class="columns wide-first">
        <Section title="The cluster now">
          <Diagram cluster={cluster} flows={flows} />
        </Section>
        <div class="stack">
          <ActiveFaults {...props} cluster={cluster} />
          <ShopperControl {...props} />
        </div>
      </div>
      <Faults {...props} cluster={cluster} />
    </div>
  );
}
