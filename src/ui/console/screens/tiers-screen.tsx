/** What the tiers of a published system hold, side by side, and what their clients were told. */
import type { JSX } from "preact";
import { type ObservedCluster, reportedContents, serverNames } from "../../../health/observed-cluster.ts";
import type { ClientAnswer } from "../../../protocol/tier-contents.ts";
import { stockSum } from "../../model/stock-sums.ts";
import { orderIn, orderNumbers, seenStock } from "../../model/tier-findings.ts";
import { type Mark, tierMarks } from "../../model/tier-marks.ts";
import { orderText, tierProblems } from "../../model/tier-verdicts.ts";
import { formatTimeOfDay, plural } from "../../shared/format.ts";
import { EmptyState, type ScreenProps, Section, Table } from "../../shared/parts.tsx";

interface PictureProps {
  readonly cluster: ObservedCluster;
  /** The marks of this picture's table. */
  readonly marks: readonly Mark[];
}

const wordsAt = (marks: readonly Mark[], row: Mark["row"], column?: Mark["column"]): string =>
  [
    ...new Set(marks.filter((mark) => mark.row === row && mark.column === column).map(({ word }) => word)),
  ].join(", ");

/** A cell's text, and the word that marks it as wrong. A cell without a text is unknown. */
type Cell = readonly [text: string | number | undefined, mark?: string | false | undefined];

function Picture(props: {
  readonly title: string;
  readonly note: string;
  readonly columns: readonly string[];
  readonly rows: readonly (readonly Cell[])[];
}): JSX.Element {
  const { title, note, columns, rows } = props;
  return (
    <Section title={title} aside={<span class="muted">{note}</span>}>
      {rows.length > 0 && (
        <Table label={`Table: ${title}`} columns={columns}>
          {rows.map((cells, row) => (
            <tr key={row}>
              {cells.map(([text, mark], column) => (
                <td key={column} class={mark ? "marked" : text === undefined ? "muted" : ""}>
                  {text ?? "unknown"}
                  {mark && <b> {mark}</b>}
                </td>
              ))}
            </tr>
          ))}
        </Table>
      )}
    </Section>
  );
}

function CachePicture({ cluster, marks }: PictureProps): JSX.Element {
  const [cache] = reportedContents(cluster.processes, "cache").values();
  const [stock, catalogs] = [seenStock(cluster.processes), serverNames(cluster, "catalog")];
  const rows = (cache?.first ?? []).flatMap(({ topic, items }, place): readonly (readonly Cell[])[] => {
    if (items.length === 0)
      return [
        [[place + 1], ["an unknown item (name not recorded)"], ["–"], ...catalogs.map((): Cell => ["–"])],
      ];
    return items.map(({ name, quantity }) => [
      [place + 1],
      [topic === undefined ? name : `${name} (in the topic ${topic})`],
      [quantity, wordsAt(marks, name, quantity)],
      ...catalogs.map((server): Cell => [stock.get(name)?.get(server)]),
    ]);
  });
  const note =
    cache === undefined
      ? "unknown"
      : cache.size === 0
        ? "empty"
        : `${cache.size} cached; the first is evicted next`;
  return <Picture title="Cache" note={note} columns={["#", "Item", "Cached", ...catalogs]} rows={rows} />;
}

function OrderLogsPicture({ cluster, marks }: PictureProps): JSX.Element {
  const [logs, servers] = [reportedContents(cluster.processes, "log"), serverNames(cluster, "order")];
  const cell = (server: string, number: number): Cell => {
    const order = orderIn(logs.get(server), number);
    return [order === null ? "–" : order && orderText(order), wordsAt(marks, number, server)];
  };
  const marked = marks.flatMap(({ row }) => (typeof row === "number" ? row : []));
  const numbers = [...new Set([...orderNumbers(logs.values()), ...marked])].sort((a, b) => b - a);
  // Pygmy's orders have no numbers, so each server's log is a list of its own.
  const lists = servers.map((server) => logs.get(server)?.latest.map(({ number }) => cell(server, number)));
  const rows = cluster.isLeaderless
    ? Array.from({ length: Math.max(...lists.map((list) => list?.length ?? 0)) }, (_, i) => [
        [""] as const,
        ...lists.map((list): Cell => list?.[i] ?? [list && ""]),
      ])
    : numbers.map((number) => [[number] as const, ...servers.map((server) => cell(server, number))]);
  const sizes = servers.map((server): Cell => [logs.get(server)?.size, wordsAt(marks, "in all", server)]);
  const columns = [
    cluster.isLeaderless ? "Orders" : "Number",
    ...servers.map((name) => (name === cluster.leader ? `${name} (leader)` : name)),
  ];
  return (
    <Picture
      title="Order logs"
      note="the latest first"
      columns={columns}
      rows={[[["in all"], ...sizes], ...rows]}
    />
  );
}

function StockPicture({ cluster, marks }: PictureProps): JSX.Element {
  const catalogs = serverNames(cluster, "catalog");
  const signed = (units: number | undefined): Cell => [units && units > 0 ? `+${units}` : units];
  const rows = [...seenStock(cluster.processes)].map(([name, quantities]): readonly Cell[] => {
    const { first, refills, orders, expected } = stockSum(cluster, name);
    const held = catalogs.map((server): Cell => [quantities.get(server), wordsAt(marks, name, server)]);
    const sum: Cell = [expected, wordsAt(marks, name, "Sum")];
    return [[name, wordsAt(marks, name)], [first], signed(refills), signed(orders), sum, ...held];
  });
  const [stock] = reportedContents(cluster.processes, "stock").values();
  const note =
    stock === undefined
      ? "unknown"
      : `${stock.size > rows.length ? `${rows.length} of ` : ""}${plural(stock.size, "item")}`;
  return (
    <Picture
      title="Stock"
      note={note}
      columns={["Item", "First", "Refills", "Orders", "Sum", ...catalogs]}
      rows={rows}
    />
  );
}

function answerText({ status, reason, item, order, cache }: ClientAnswer, hasNumbers: boolean): string {
  const number = order && hasNumbers && `order ${order.number}`;
  const parts = [
    status,
    reason?.replaceAll("-", " "),
    item && `${item.quantity} in stock`,
    number,
    order && orderText(order),
    cache && `cache ${cache}`,
  ];
  return parts.filter(Boolean).join(", ");
}

function AnswersPicture({ cluster, marks }: PictureProps): JSX.Element {
  const [clients] = reportedContents(cluster.processes, "clients").values();
  const latest = clients?.latest.toReversed() ?? [];
  const olderFailures = Object.entries(clients?.failing ?? {})
    .flatMap(([kind, run]) => (wordsAt(marks, kind) ? run.last : []))
    .filter(({ at, line }) => !latest.some((answer) => answer.at === at && answer.line === line));
  const rows = [...latest, ...olderFailures].map((answer): readonly Cell[] => [
    [formatTimeOfDay(answer.at, false)],
    [answer.line],
    [answerText(answer, !cluster.isLeaderless), answer.hasFailed && "failed"],
  ]);
  const note =
    clients === undefined ? "unknown" : `${plural(clients.answered, "request")}, ${clients.failed} failed`;
  return <Picture title="Clients" note={note} columns={["Time", "Request", "Answer"]} rows={rows} />;
}

export function TiersView({ cluster }: { readonly cluster: ObservedCluster }): JSX.Element {
  const marks = tierMarks(cluster);
  const props = (table: Mark["table"]): PictureProps => ({
    cluster,
    marks: marks.filter((mark) => mark.table === table),
  });
  return (
    <div class="tiers">
      <CachePicture {...props("cache")} />
      <OrderLogsPicture {...props("logs")} />
      <AnswersPicture {...props("clients")} />
      <StockPicture {...props("stock")} />
    </div>
  );
}

export function TiersScreen({ state: { cluster, ended } }: ScreenProps): JSX.Element {
  if (ended) return <EmptyState>The market is not running. Replay shows what its tiers held.</EmptyState>;
  if (cluster === undefined) return <EmptyState>Waiting for the market …</EmptyState>;
  return (
    <div class="stack">
      <TiersView cluster={cluster} />
      {tierProblems(cluster).map(({ title, meaning }) => (
        <p key={title}>
          <b class="failure">{title}.</b> {meaning}
        </p>
      ))}
    </div>
  );
}
