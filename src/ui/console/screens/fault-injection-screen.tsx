/** The fault-injection screen. It shows each fault's command, and how many more failures the replicas can survive. */

import type { ComponentChildren, JSX } from "preact";
import { useState } from "preact/hooks";
import { type FaultRequest, faultCommandLines } from "../../../health/faults.ts";
import { describeFaultEffect, faultObstacle, resolveProcessNames } from "../../../health/majority.ts";
import { processGroups } from "../../../lib/command-line/process-groups.ts";
import type { ClusterStatus } from "../../../protocol/process.ts";
import { judgeCluster } from "../../model/judge-cluster.ts";
import {
  ActionButton,
  EmptyState,
  MissingPermission,
  type ScreenProps,
  Section,
  Select,
  ShellCommands,
  SuggestedFix,
} from "../../shared/parts.tsx";
import { Diagram } from "./diagram.tsx";
import { ShopperControl } from "./shopper-control.tsx";

function ProcessSelect(props: {
  readonly label: string;
  readonly value: string;
  readonly cluster: ClusterStatus;
  readonly choose: (name: string) => void;
}): JSX.Element {
  const { label, value, cluster, choose } = props;
  const ofGroups = processGroups
    .filter((name) => !(cluster.isLeaderless && /leader|follower/.test(name)))
    .map((name) => {
      return [name, name === "leader" ? `leader (${cluster.leader ?? "none now"})` : name] as const;
    });
  const ofProcesses = cluster.processes.map(({ name }) => [name, name] as const);
  return <Select label={label} value={value} options={[...ofGroups, ...ofProcesses]} choose={choose} />;
}

function FaultControl(
  props: ScreenProps & {
    readonly cluster: ClusterStatus;
    readonly title: string;
    readonly explanation: string;
    readonly request: FaultRequest;
    readonly impossible?: string | undefined;
    readonly children?: ComponentChildren;
  },
): JSX.Element {
  const { state, actions, cluster, title, explanation, request, children } = props;
  const impossible = faultObstacle(cluster, request) ?? props.impossible;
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
        {impossible ?? describeFaultEffect(cluster, request)}
      </p>
      {impossible === undefined && <ShellCommands lines={faultCommandLines(request, state)} />}
    </li>
  );
}

function ActiveFaults(props: ScreenProps & { readonly cluster: ClusterStatus }): JSX.Element {
  const { state, actions, cluster } = props;
  const active = judgeCluster(cluster).problems.filter(({ remedy }) => remedy?.request !== undefined);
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
      <SuggestedFix state={state} actions={actions} request={{ verb: "heal-all" }} label="Heal all" />
    </Section>
  );
}

function FaultControls(props: ScreenProps & { readonly cluster: ClusterStatus }): JSX.Element {
  const { state, actions, cluster } = props;
  const [name, setName] = useState(cluster.isLeaderless ? "order-1" : "leader");
  const [peer, setPeer] = useState(cluster.isLeaderless ? "catalog-1" : "followers");
  const [delayMs, setDelay] = useState(100);
  const common = { state, actions, cluster };
  const hit = resolveProcessNames(name, cluster);
  const isReplica = hit.length === 1 && hit[0]?.startsWith("order-") === true;
  const reaches = resolveProcessNames(peer, cluster).some((other) => !hit.includes(other));
  return (
    <Section
      title="Break something"
      aside={<ProcessSelect label="Which process?" value={name} cluster={cluster} choose={setName} />}
    >
      <MissingPermission
        state={state}
        right="lab"
        text="Type the commands, or open another one that may break things"
      />
      <ul class="faults">
        <FaultControl
          {...common}
          title="Kill"
          explanation="Ends the process at once (SIGKILL). It is restarted."
          request={{ verb: "kill", name, stayDown: false }}
        />
        <FaultControl
          {...common}
          title="Kill for good"
          explanation="The same, but it stays down until it is started."
          request={{ verb: "kill", name, stayDown: true }}
        />
        <FaultControl
          {...common}
          title="Pause"
          explanation="Stops the process without ending it (SIGSTOP), like a machine that hangs."
          request={{ verb: "pause", name }}
        />
        <FaultControl
          {...common}
          title="Cut"
          explanation="Blocks all traffic between the two, like a network partition."
          request={{ verb: "cut", a: name, b: peer, oneWay: false }}
          impossible={reaches ? undefined : "Choose two different processes."}
        >
          <ProcessSelect label="from" value={peer} cluster={cluster} choose={setPeer} />
        </FaultControl>
        <FaultControl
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
        </FaultControl>
        <FaultControl
          {...common}
          title="Lose its disk"
          explanation="Kills an order replica and deletes all its data."
          request={{ verb: "lose-disk", name: isReplica ? (hit[0] ?? name) : name }}
        />
      </ul>
    </Section>
  );
}

export function FaultInjectionScreen(props: ScreenProps): JSX.Element {
  const { cluster, samples, ended } = props.state;
  if (cluster === undefined || ended) return <EmptyState>Waiting for the market …</EmptyState>;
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
      <FaultControls {...props} cluster={cluster} />
    </div>
  );
}
