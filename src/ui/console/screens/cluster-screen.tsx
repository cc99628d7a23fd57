/** The cluster screen: current problems with advice, then the cluster as a diagram and as a table. */
import type { JSX } from "preact";
import { quorumStatusOf } from "../../../health/majority.ts";
import { type ObservedCluster, unobservedProcesses } from "../../../health/observed-cluster.ts";
import { type Problem, unsafeProtocolProblem } from "../../../health/problems.ts";
import type { ProcessRow } from "../../../protocol/process.ts";
import { judgeCluster } from "../../model/judge-cluster.ts";
import { formatDuration, formatInteger, formatMemory, formatRate } from "../../shared/format.ts";
import { EmptyState, type ScreenProps, Section, SuggestedFix, Table } from "../../shared/parts.tsx";
import { Diagram, processStateText, processStyleClass } from "./diagram.tsx";

const severityText = {
  critical: "Clients notice",
  warning: "Needs attention",
  notice: "For information",
} as const;

/** `isPast` is true if the screen replays an earlier cluster status. The screen then offers no fixes. */
interface ReplayModeProps {
  readonly isPast: boolean;
}

function ProblemRow({
  problem,
  isPast,
  ...props
}: ScreenProps & ReplayModeProps & { readonly problem: Problem }): JSX.Element {
  const { severity, title, meaning, remedy } = problem;
  return (
    <li class={`problem ${severity}`}>
      <span class="tag">{severityText[severity]}</span>
      <h3>{title}</h3>
      <p>
        {meaning}
        {remedy !== undefined && !isPast && ` ${remedy.advice}`}
      </p>
      {remedy?.request !== undefined && !isPast && (
        <SuggestedFix {...props} request={remedy.request} label="Do it" />
      )}
    </li>
  );
}

function healthyClusterText(cluster: ObservedCluster): string {
  if (cluster.engine === "course")
    return `All servers run, and Tiers has found no fault. ${unsafeProtocolProblem.title}.`;
  const { spare } = quorumStatusOf(cluster);
  const failures =
    spare === 0
      ? "No replica may fail."
      : `${spare === 1 ? "One" : spare} of the replicas may fail, and orders continue.`;
  return `${cluster.leader} leads in term ${cluster.term}. ${failures}`;
}

function Problems(props: ScreenProps & ReplayModeProps & { readonly cluster: ObservedCluster }): JSX.Element {
  const { state, actions, cluster, isPast } = props;
  const { problems } = judgeCluster(cluster);
  if (problems.length === 0)
    return (
      <section class="card well" aria-label="What is wrong">
        <h2>Nothing is wrong</h2>
        <p>{healthyClusterText(cluster)}</p>
      </section>
    );
  return (
    <Section title="What is wrong">
      <ul class="problems">
        {problems.map((problem) => (
          <ProblemRow
            key={`${problem.title} ${problem.meaning}`}
            state={state}
            actions={actions}
            problem={problem}
            isPast={isPast}
          />
        ))}
      </ul>
    </Section>
  );
}

/** The length of the longest reported log, or without a leader the sum of all logs. Undefined if a needed count is missing. */
function totalOrders(cluster: ObservedCluster): number | undefined {
  const servers = [...cluster.processes, ...unobservedProcesses(cluster)].filter(
    ({ role }) => role === "order",
  );
  const counts = cluster.processes.flatMap(({ role, orders = [] }) => (role === "order" ? orders : []));
  if (counts.length < (cluster.isLeaderless ? servers.length : 1)) return undefined;
  return cluster.isLeaderless ? counts.reduce((a, b) => a + b, 0) : Math.max(...counts);
}

function OrderStatistics({ state }: ScreenProps): JSX.Element {
  const last = state.samples.at(-1);
  const hasTimes = state.cluster?.engine !== "course";
  const figure = (label: string, value: string): JSX.Element => (
    <div key={label}>
      <dt>{label}</dt>
      <dd>{value}</dd>
    </div>
  );
  const shown = (value: number | null | undefined, write: (known: number) => string): string =>
    value === null || value === undefined ? "–" : write(value);
  return (
    <dl class="figures">
      {figure("orders a second", shown(last?.ordersPerSecond, formatRate))}
      {hasTimes && figure("half answered within", shown(last?.p50Ms, formatDuration))}
      {hasTimes && figure("99 % within", shown(last?.p99Ms, formatDuration))}
      {figure(
        hasTimes || state.cluster?.isLeaderless ? "orders in all" : "orders in the longest reported log",
        shown(state.cluster && totalOrders(state.cluster), formatInteger),
      )}
    </dl>
  );
}

function ProcessTable({ cluster }: { readonly cluster: ObservedCluster }): JSX.Element {
  const newest = Math.max(0, ...cluster.processes.map(({ position = 0 }) => position));
  const isPublished = cluster.engine === "course";
  const columns = [
    "Process",
    "State",
    ...(isPublished ? [] : ["Position", "Behind"]),
    "Cache hits",
    "Memory",
    "Restarts",
  ];
  const progress = ({ position }: ProcessRow): readonly string[] =>
    position === undefined ? ["–", "–"] : [formatInteger(position), formatInteger(newest - position)];
  const hits = ({ cache }: ProcessRow): string => {
    const asked = (cache?.hits ?? 0) + (cache?.misses ?? 0);
    return cache === undefined || asked === 0 ? "–" : `${Math.floor((cache.hits * 100) / asked)} %`;
  };
  const cells = (row: ProcessRow): readonly string[] => [
    ...(isPublished ? [] : progress(row)),
    hits(row),
    row.rssBytes === undefined ? "–" : formatMemory(row.rssBytes),
    cluster.hasLogGaps ? "–" : formatInteger(row.restarts),
  ];
  return (
    <Table
      label="Table of processes"
      columns={columns}
      classes={columns.map((_, i) => (i < 2 ? "" : "number"))}
    >
      {cluster.processes.map((row) => (
        <tr key={row.name}>
          <th scope="row">{row.name}</th>
          <td>
            <span class={`state ${processStyleClass(row, cluster)}`}>{processStateText(row, cluster)}</span>
          </td>
          {cells(row).map((cell, i) => (
            <td key={columns[i + 2]} class="number">
              {cell}
            </td>
          ))}
        </tr>
      ))}
      {unobservedProcesses(cluster).map(({ name }) => (
        <tr key={name}>
          <th scope="row">{name}</th>
          <td colSpan={columns.length - 1}>unknown</td>
        </tr>
      ))}
    </Table>
  );
}

/** Shows the cluster's status at one moment. Order rate and latency are left out when that moment is in the past. */
export function ClusterView(
  props: ScreenProps & { readonly cluster: ObservedCluster; readonly isPast?: boolean },
): JSX.Element {
  const { state, actions, cluster, isPast = false } = props;
  const flows = !isPast && (state.samples.at(-1)?.ordersPerSecond ?? 0) > 0;
  return (
    <div class="stack">
      <Problems state={state} actions={actions} cluster={cluster} isPast={isPast} />
      <Section title="Processes and links">
        {!isPast && <OrderStatistics state={state} actions={actions} />}
        <Diagram cluster={cluster} flows={flows} />
      </Section>
      <Section title="The same as a table">
        <ProcessTable cluster={cluster} />
      </Section>
    </div>
  );
}

export function ClusterScreen({ state, actions }: ScreenProps): JSX.Element {
  // After the market has stopped, its last status would wrongly show it as healthy.
  if (state.ended)
    return (
      <EmptyState>
        At the last update, the market was not running. Replay shows its past. To start it, add your usual
        flags to <code>{state.command.replace("SUBCOMMAND", "up")}</code>
      </EmptyState>
    );
  if (state.cluster === undefined) return <EmptyState>Waiting for the market …</EmptyState>;
  return <ClusterView state={state} actions={actions} cluster={state.cluster} />;
}
