/**
 * A diagram of the processes and their network links. Processes are rows of ordinary HTML, and links are SVG lines that
 * stretch between the rows, so the diagram fits any width without scaling its text. It is hidden from screen readers,
 * because the process table has the same content.
 */
import type { ComponentChildren, JSX } from "preact";
import type { ClusterStatus, ProcessRow } from "../../../protocol/process.ts";
import { formatInteger } from "../../shared/format.ts";

export function processStateText(row: ProcessRow, { leader, term }: ClusterStatus): string {
  if (row.life !== "ready") return row.life;
  if (row.silent) return "no answer";
  if (row.name === leader) return term > 0 ? `leads, term ${term}` : "leads";
  if (row.role !== "order") return "ready";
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

type LinkState = "works" | "slow" | "cut" | "none";

function linkState(a: ProcessRow, b: ProcessRow, { links }: ClusterStatus): LinkState {
  if (a.life !== "ready" || b.life !== "ready") return "none";
  const joins = ({ from, to }: { readonly from: string; readonly to: string }): boolean =>
    (from === a.name && to === b.name) || (from === b.name && to === a.name);
  if (links?.cuts.some(joins)) return "cut";
  return links?.slows.some(({ name }) => name === a.name || name === b.name) ? "slow" : "works";
}

/** The horizontal centre of column `i` out of `count` equal columns, as a percentage of the total width. */
export const columnCentrePercent = (i: number, count: number): number => ((i + 0.5) * 100) / count;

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
  cluster: ClusterStatus;
  flows: boolean;
  /** What a box shows below its state, instead of the progress of replication. */
  notes?: (row: ProcessRow) => JSX.Element;
}): JSX.Element {
  const { cluster, flows, notes } = props;
  const replicas = cluster.processes.filter(({ role }) => role === "order");
  const others = cluster.processes
    .filter(({ role }) => role !== "order")
    .toSorted((a, b) => b.role.localeCompare(a.role) || a.id - b.id);
  const newest = Math.max(0, ...replicas.map(({ position = 0 }) => position));
  const leader = replicas.find(({ name }) => name === cluster.leader);
  const row = (rows: readonly ProcessRow[]): JSX.Element => (
    <div class="nodes">
      {rows.map((each) => (
        <ProcessNode key={each.name} row={each} cluster={cluster}>
          {/* Recordings have no positions. */}
          {notes?.(each) ??
            (each.role === "order" && newest > 0 && <ReplicationProgressBar row={each} newest={newest} />)}
        </ProcessNode>
      ))}
    </div>
  );
  // In a protocol without a leader, the other processes talk to every order server, and those not to each other.
  const toLeader = others.flatMap((other, i) =>
    replicas.map((replica, j) => {
      if (replica !== leader && !cluster.isLeaderless) return null;
      const state = linkState(other, replica, cluster);
      const isMoving = flows && state === "works" && other.role === "frontend";
      const [from, to] = [columnCentrePercent(i, others.length), columnCentrePercent(j, replicas.length)];
      const path = `M${from},0 C${from},50 ${to},50 ${to},100`;
      return <path key={`${other.name} ${j}`} d={path} class={`link ${state}${isMoving ? " flows" : ""}`} />;
    }),
  );
  const between = (cluster.isLeaderless ? [] : replicas).flatMap((a, i) =>
    replicas.slice(i + 1).map((b, j) => {
      const [from, to] = [
        columnCentrePercent(i, replicas.length),
        columnCentrePercent(i + 1 + j, replicas.length),
      ];
      const depth = 60 + 60 * j;
      const isMoving = flows && (a === leader || b === leader);
      const state = linkState(a, b, cluster);
      const path = `M${from},0 C${from},${depth} ${to},${depth} ${to},0`;
      return (
        <path
          key={a.name + b.name}
          d={path}
          class={`link ${state}${isMoving && state === "works" ? " flows" : ""}`}
        />
      );
    }),
  );
  return (
    <div class="diagram" aria-hidden="true">
      {row(others)}
      <StretchedSvg>{toLeader}</StretchedSvg>
      {row(replicas)}
      {replicas.length > 1 && <StretchedSvg>{between}</StretchedSvg>}
    </div>
  );
}
