/** What the tiers of a published system hold, side by side, and what their clients were told. */
import type { JSX } from "preact";
import type { ObservedCluster } from "../../../health/observed-cluster.ts";
import type { ClientAnswer } from "../../../protocol/tier-contents.ts";
import {
  type Finding,
  lastingFindings,
  orderIn,
  orderNumbers,
  seenContents,
  seenStock,
  serverNames,
} from "../../model/tier-findings.ts";
import { orderText } from "../../model/tier-verdicts.ts";
import { formatTimeOfDay, plural } from "../../shared/format.ts";
import { EmptyState, type ScreenProps, Section, Table } from "../../shared/parts.tsx";

interface PictureProps {
  readonly cluster: ObservedCluster;
  readonly findings: readonly Finding[];
}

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

function CachePicture({ cluster, findings }: PictureProps): JSX.Element {
  const [cache] = seenContents(cluster.processes, "cache").values();
  const [stock, catalogs] = [seenStock(cluster.processes), serverNames(cluster, "catalog")];
  const rows = (cache?.first ?? []).flatMap(({ topic, items }, place): readonly (readonly Cell[])[] => {
    if (items.length === 0)
      return [
        [[place + 1], ["an unknown item (name not recorded)"], ["–"], ...catalogs.map((): Cell => ["–"])],
      ];
    return items.map(({ name, quantity }) => [
      [place + 1],
      [topic === undefined ? name : `${name} (in the topic ${topic})`],
      [
        quantity,
        findings.some((f) => f.kind === "stale" && f.name === name && f.cached === quantity) && "stale",
      ],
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

function OrderLogsPicture({ cluster, findings }: PictureProps): JSX.Element {
  const [logs, servers] = [seenContents(cluster.processes, "log"), serverNames(cluster, "order")];
  const cell = (server: string, number: number): Cell => {
    const order = orderIn(logs.get(server), number);
    if (order === undefined) return [undefined];
    return order === null
      ? [
          "–",
          findings.some((f) => f.kind === "missing" && f.server === server && f.number === number) &&
            "missing",
        ]
      : [orderText(order), findings.some((f) => f.kind === "differing" && f.number === number) && "differs"];
  };
  // Pygmy's orders have no numbers, so each server's log is a list of its own.
  const lists = servers.map((server) => logs.get(server)?.latest.map(orderText));
  const rows = cluster.isLeaderless
    ? Array.from({ length: Math.max(...lists.map((list) => list?.length ?? 0)) }, (_, i) => [
        [""] as const,
        ...lists.map((list): Cell => [list && (list[i] ?? "")]),
      ])
    : orderNumbers(logs.values()).map((number) => [
        [number] as const,
        ...servers.map((server) => cell(server, number)),
      ]);
  const sizes = servers.map((server): Cell => [logs.get(server)?.size]);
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

function StockPicture({ cluster, findings }: PictureProps): JSX.Element {
  const catalogs = serverNames(cluster, "catalog");
  const rows = [...seenStock(cluster.processes)].map(([name, quantities]): readonly Cell[] => [
    [name, findings.some((f) => f.kind === "unequal-stock" && f.name === name) && "differs"],
    ...catalogs.map(
      (server): Cell => [quantities.get(server), (quantities.get(server) ?? 0) < 0 && "oversold"],
    ),
  ]);
  const [stock] = seenContents(cluster.processes, "stock").values();
  const note =
    stock === undefined
      ? "unknown"
      : `${stock.size > rows.length ? `${rows.length} of ` : ""}${plural(stock.size, "item")}`;
  return <Picture title="Stock" note={note} columns={["Item", ...catalogs]} rows={rows} />;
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

function AnswersPicture({ cluster }: PictureProps): JSX.Element {
  const [clients] = seenContents(cluster.processes, "clients").values();
  const rows = (clients?.latest.toReversed() ?? []).map((answer): readonly Cell[] => [
    [formatTimeOfDay(answer.at, false)],
    [answer.line],
    [answerText(answer, !cluster.isLeaderless), answer.hasFailed && "failed"],
  ]);
  const note =
    clients === undefined ? "unknown" : `${plural(clients.answered, "request")}, ${clients.failed} failed`;
  return <Picture title="Clients" note={note} columns={["Time", "Request", "Answer"]} rows={rows} />;
}

export function TiersView({ cluster }: { readonly cluster: ObservedCluster }): JSX.Element {
  const props = { cluster, findings: lastingFindings(cluster) };
  return (
    <div class="tiers">
      <CachePicture {...props} />
      <OrderLogsPicture {...props} />
      <StockPicture {...props} />
      <AnswersPicture {...props} />
    </div>
  );
}

export function TiersScreen({ state: { cluster, ended } }: ScreenProps): JSX.Element {
  if (ended) return <EmptyState>The market is not running. Replay shows what its tiers held.</EmptyState>;
  return cluster === undefined ? (
    <EmptyState>Waiting for the market …</EmptyState>
  ) : (
    <TiersView cluster={cluster} />
  );
}
