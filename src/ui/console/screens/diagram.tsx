/**
 * A diagram of the processes and their network links. Processes are rows of ordinary HTML, and links are SVG lines that
 * stretch between the rows, so the diagram fits any width without scaling its text. It is hidden from screen readers,
 * because the process table has the same states.
 */

import type { ComponentChildren, JSX } from "preact";
import {
  type ObservedCluster,
  type ProcessIdentity,
  unobservedProcesses,
} from "../../../health/observed-cluster.ts";
import type { ClusterStatus, ProcessRow } from "../../../protocol/process.ts";
import { type DiagramLink, layOutDiagram } from "../../model/diagram-layout.ts";
import { formatInteger } from "../../shared/format.ts";

export function processStateText(row: ProcessRow, { engine, leader, term }: ClusterStatus): string {
  if (row.life !== "ready") return row.life;
  if (row.silent) return "no answer";
  if (row.name === leader) return term > 0 ? `leads, term ${term}` : "leads";
  if (row.role !== "order") return "ready";
  // Nothing tells whether a published replica follows its leader. Only their logs can be compared.
  if (engine === "course") return "ready";
  if (row.membership === "learner") return "learns";
  return row.state === "follower" ? "follows" : (row.state ?? "ready");
}

/** The CSS class that gives a process its colour and shape in the diagram. */
export function processStyleClass(
  row: ProcessRow,
  cluster: ClusterStatus,
): "leader" | "good" | "odd" | "bad" {
  if (row.life === "paused" || row.life === "down" || row.life === "failed") return "bad";
  if (row.life === "starting" || row.silent || row.state === "recovering" || row.diskFull) return "odd";
  return row.name === cluster.leader ? "leader" : "good";
}

function linkState({ ends }: DiagramLink, { links }: ClusterStatus): "works" | "slow" | "cut" {
  if (links?.cuts.some(({ from, to }) => ends.includes(from) && ends.includes(to))) return "cut";
  return links?.slows.some(({ name }) => ends.includes(name)) ? "slow" : "works";
}

/** A replica's position in the log, as a percentage of the most advanced replica's position. */
function progressPercent({ position = 0 }: ProcessRow, newest: number): number {
  return (position * 100) / newest;
}

/** One box of the diagram, showing a process's name and state. */
function ProcessNode(props: {
  row: ProcessRow;
  cluster: ClusterStatus;
  children: ComponentChildren;
}): JSX.Element {
  const { row, cluster, children } = props;
  return (
    <div class={`node ${processStyleClass(row, cluster)}`}>
      <b>{row.name}</b>
      <span>{processStateText(row, cluster)}</span>
      {children}
    </div>
  );
}

/** An SVG that stretches to fill its container, so that its paths can use percentages as coordinates. */
export function StretchedSvg({ children }: { children: ComponentChildren }): JSX.Element {
  return (
    <svg viewBox="0 0 100 100" preserveAspectRatio="none" aria-hidden="true">
      {children}
    </svg>
  );
}

function ReplicationProgressBar({ row, newest }: { row: ProcessRow; newest: number }): JSX.Element {
  const { position } = row;
  const behind = newest - (position ?? 0);
  const progress =
    position === undefined
      ? ""
      : behind > 0
        ? `${formatInteger(behind)} behind`
        : `at ${formatInteger(newest)}`;
  return (
    <>
      <span class="bar">
        <i style={{ width: `${progressPercent(row, newest)}%` }} />
      </span>
      <small>{progress || "–"}</small>
    </>
  );
}

export function Diagram(props: {
  cluster: ObservedCluster;
  flows: boolean;
  /** What a box shows below its state, instead of the progress of replication. */
  notes?: (row: ProcessRow) => JSX.Element;
}): JSX.Element {
  const { cluster, flows, notes } = props;
  const replicas = cluster.processes.filter(({ role }) => role === "order");
  // Published replicas with equally many orders may hold different ones, so their positions show no progress.
  const newest =
    cluster.engine === "course" ? 0 : Math.max(0, ...replicas.map(({ position = 0 }) => position));
  const stopped = cluster.processes.filter(({ life }) => life !== "ready").map(({ name }) => name);
  const { upper, lower, links } = layOutDiagram(
    cluster,
    [...cluster.processes, ...unobservedProcesses(cluster)],
    stopped,
  );
  const box = ({ name }: ProcessIdentity): JSX.Element => {
    const row = cluster.processes.find((each) => each.name === name);
    return row === undefined ? (
      <div key={name} class="node odd">
        <b>{name}</b>
        <span>{name === cluster.leader ? "chosen to lead" : "unknown"}</span>
      </div>
    ) : (
      <ProcessNode key={name} row={row} cluster={cluster}>
        {/* Recordings have no positions. */}
        {notes?.(row) ??
          (row.role === "order" && newest > 0 && <ReplicationProgressBar row={row} newest={newest} />)}
      </ProcessNode>
    );
  };
  const line = (link: DiagramLink): JSX.Element => {
    const state = linkState(link, cluster);
    const look = state === "works" && link.carriesOrders ? (flows ? "flows" : "order-path") : state;
    return <path key={link.ends.join()} d={link.path} class={`link ${look}`} />;
  };
  const strip = (place: DiagramLink["strip"]): JSX.Element => {
    const inside = links.filter((link) => link.strip === place);
    return (
      <div class={`strip ${place}`}>
        <StretchedSvg>{inside.map(line)}</StretchedSvg>
        {inside
          .flatMap(({ label }) => label ?? [])
          .map(({ text, x, y }) => (
            <small class="carries" key={text} style={{ left: `${x}%`, top: `${y}%` }}>
              {text}
            </small>
          ))}
      </div>
    );
  };
  return (
    <div class="diagram" aria-hidden="true">
      {upper.length > 1 && strip("above")}
      <div class="nodes">{upper.map(box)}</div>
      {strip("between")}
      <div class="nodes">{lower.map(box)}</div>
      {lower.length > 1 && !cluster.isLeaderless && strip("below")}
    </div>
  );
}
