/**
 * A fake order replica for tests. It implements all of `protocol/service.ts` and answers from a market in memory,
 * without a log. Several fakes may share one market, as real replicas share one log. A test decides which fake leads,
 * and which withholds its answers, refuses requests, or drops its connections.
 */

import { readItemRows } from "../../../api/http/reads/decoding.ts";
import { decideDryOrder, dryOrderRow } from "../../../app/dry-order.ts";
import type { Command } from "../../../app/schema.ts";
import {
  apply,
  commandsProposedWithTick,
  decodeCommand,
  emptyMarket,
  encodeReply,
  latestRules,
  schema,
} from "../../../app/schema.ts";
import { currentHold } from "../../../features/holds/rules.ts";
import type { HoldRow } from "../../../features/holds/tables.ts";
import { holdRow, holdsTable } from "../../../features/holds/tables.ts";
import type { WebhookRow } from "../../../features/webhooks/tables.ts";
import { webhooksTable } from "../../../features/webhooks/tables.ts";
import { present } from "../../../lib/assert.ts";
import { ByteWriter } from "../../../lib/bytes.ts";
import type { FailureCode } from "../../../lib/failure.ts";
import { equalHash } from "../../../lib/hash128.ts";
import type { Connection } from "../../../lib/net/connection.ts";
import { Listener } from "../../../lib/net/listener.ts";
import {
  type ItemId,
  itemId,
  type Position,
  position,
  type ReplicaId,
  type Term,
} from "../../../lib/units.ts";
import type { JournalRow } from "../../../market/changes/change.ts";
import { eraseFromJournalRow, erasuresIn, withoutCustomer } from "../../../market/changes/erased-rows.ts";
import { changesAsOf } from "../../../market/changes/order-changes.ts";
import type { QueryRows } from "../../../market/core/query.ts";
import type { MarketDefinition } from "../../../market/definition/definition.ts";
import { lookUpByCleanName, lookUpItem } from "../../../market/items/item-table.ts";
import {
  RevenueReportBuilder,
  reportAsAsked,
  revenueReport,
} from "../../../market/revenue/revenue-report.ts";
import { RevenueSums } from "../../../market/revenue/revenue-sums.ts";
import { buildChangesPage, changeSourcesForOrder } from "../../../market/state/changes-page.ts";
import { itemRow, type Market, rowsOf } from "../../../market/state/market.ts";
import type { RowChanges } from "../../../market/state/state.ts";
import { StoredRowCache } from "../../../market/state/stored-rows.ts";
import type { TableChanges } from "../../../market/tables/keyed-rows.ts";
import type { CancellationRow, ItemRow, OrderRow, OrderState } from "../../../market/tables/rows.ts";
import { itemsTable, orderStateRow } from "../../../market/tables/rows.ts";
import { helloFrame, readHello } from "../../../protocol/hello.ts";
import { queryItems } from "../../../protocol/reads/item-queries.ts";
import type { Query, ReadRequest } from "../../../protocol/reads/read-request.ts";
import { isItemQuery, readRequests } from "../../../protocol/reads/read-request.ts";
import type { AccessSettingsNotice } from "../../../protocol/service.ts";
import {
  latestProtocol,
  openAccessNotice,
  type ReadReply,
  type RulesNotice,
  type Submission,
  type SubmissionOutcome,
  serviceFrames,
} from "../../../protocol/service.ts";
import { matchesFilter } from "../../../storage/store/order-matches.ts";
import { OrdersPageBuilder } from "../../../storage/store/orders-page.ts";
import { buildOrderFilter } from "../../replica/order-filter.ts";
import { type CommittedEntry, FakeLeases } from "./fake-leases.test-support.ts";

/** The market that the fake replicas share, including the rows that a store would hold. */
export class FakeMarket {
  #market = emptyMarket();
  readonly #orders: OrderRow[] = [];
  readonly #cancellations: CancellationRow[] = [];
  readonly #journal: JournalRow[] = [];
  /** Every version of each hold, with the position at which that version took effect. */
  #holds: { readonly since: Position; readonly hold: HoldRow }[] = [];
  readonly #storedRows = new StoredRowCache(schema);
  /** The maximum number of rows per answer. Tests lower it to simulate a page that does not fit into one answer. */
  rowsMax = Number.POSITIVE_INFINITY;
  /** What each entry would have written to a store. */
  readonly rowChanges: ReturnType<typeof apply>["rows"][] = [];
  /** How often each command was received, keyed by its encoding. */
  readonly commandCounts = new Map<string, number>();
  /** Callbacks that run after each batch of submitted commands is applied. */
  readonly appliedListeners = new Set<() => void>();

  constructor(definition: MarketDefinition, rules: number = latestRules) {
    this.#apply([{ kind: "found", rules, definition }]);
  }

  /** Continues with another market, such as a restored one. Call it before the first order is placed. */
  load(market: Market, rows: Pick<RowChanges, "orders" | "cancellations" | "journal">): void {
    this.#market = market;
    this.#orders.push(...rows.orders);
    this.#cancellations.push(...rows.cancellations);
    this.#journal.push(...rows.journal);
    this.#storedRows.remember({ ...rows, answers: [] });
  }

  /**
   * Upgrades the market to the latest rules version. Front-ends learn of this only with a replica's next message about
   * who the leader is.
   */
  adoptLatestRules(): void {
    this.#apply([{ kind: "adopt-rules", version: latestRules }]);
  }

  /**
   * Advances the market's time. For each second, applies a tick command and the other commands that a leader proposes
   * with it.
   */
  tick(seconds = 1): void {
    for (let left = seconds; left > 0; left--) {
      this.wallClock += 1_000;
      this.#apply([{ kind: "tick" }, ...commandsProposedWithTick(this.#market)]);
    }
  }

  /** Overrides limits in the market's business rules with values chosen by the test. */
  overrideRules(rules: Readonly<Record<string, number>>): void {
    this.#market.rules = { ...this.#market.rules, ...rules };
  }

  /** The market's rules version, as a replica reports it to front-ends. */
  get rules(): RulesNotice {
    return { version: this.#market.rules.version, earlierKeys: this.#market.earlierKeysUntil > 0 };
  }

  /** The maximum number of rows scanned for one page of orders or changes. The page reports where the scan stopped. */
  scannedRowsMax = Number.POSITIVE_INFINITY;
  wallClock = 1_767_225_600_000;

  get gate(): AccessSettingsNotice {
    return schema.gate?.state(this.#market) ?? openAccessNotice;
  }

  get webhooks(): readonly WebhookRow[] {
    return rowsOf(this.#market, webhooksTable).all();
  }

  get orders(): readonly OrderRow[] {
    return this.#orders;
  }

  get position() {
    return this.#market.position;
  }

  #apply(commands: Parameters<typeof apply>[1]["commands"]) {
    const { replies, rows, items } = apply(this.#market, { at: this.wallClock, commands }, this.#storedRows);
    this.rowChanges.push(rows);
    this.#orders.push(...rows.orders);
    this.#cancellations.push(...rows.cancellations);
    this.#journal.push(...rows.journal);
    for (const { orders, rows: erased, changes } of erasuresIn(rows.journal)) {
      for (const [i, order] of this.#orders.entries())
        if (orders.includes(order.number)) this.#orders[i] = withoutCustomer(order);
      for (const [i, row] of this.#journal.entries())
        if (changes.includes(row.position)) this.#journal[i] = eraseFromJournalRow(schema, row, erased);
    }
    const holds = rows.tables.find(({ table: name }) => name === holdsTable.name) as
      | TableChanges<HoldRow>
      | undefined;
    this.#holds = this.#holds.filter(({ hold }) => !holds?.removed.some(([at]) => at === hold.position));
    this.#holds.push(...(holds?.rows ?? []).map((hold) => ({ since: this.position, hold })));
    this.#storedRows.remember(rows);
    return { replies, items };
  }

  /** The items that `command` may change, or `undefined` if they cannot be listed. */
  affectedItems(command: Command): readonly ItemId[] | undefined {
    if (command.kind === "open-session" || command.kind === "acknowledge") return [];
    if (command.kind !== "place") return undefined;
    return command.lines.flatMap(({ item }) => lookUpItem(this.#market, item)?.id ?? []);
  }

  submit(commands: readonly Uint8Array[]): {
    readonly replies: readonly Uint8Array[];
    readonly items: readonly ItemRow[];
  } {
    for (const command of commands) {
      const text = Buffer.from(command).toString("hex");
      this.commandCounts.set(text, (this.commandCounts.get(text) ?? 0) + 1);
    }
    const { replies, items } = this.#apply(commands.map(decodeCommand));
    for (const applied of this.appliedListeners) applied();
    return { replies: replies.map(encodeReply), items };
  }

  /** Answers a query with encoded rows. Orders and holds are shown as they were at position `at`. */
  rows(
    query: Query,
    at = this.position,
  ): { readonly rows: Uint8Array; readonly more: boolean; readonly next?: number } {
    const writer = new ByteWriter();
    const write = <Row>(found: QueryRows<Row>, writeRow: (writer: ByteWriter, row: Row) => void) => {
      const page = found.slice(0, this.rowsMax);
      writer.varint(page.length);
      for (const row of page) writeRow(writer, row);
      return { rows: writer.finish(), more: found.more === true || page.length < found.length };
    };
    if (isItemQuery(query)) {
      const found = queryItems(() => this.#market, itemRow, query);
      const page = present(typeof found === "function" ? found(() => false) : found, "a page");
      const cut = write(readItemRows(page.rows), itemsTable.row.write);
      return { ...cut, more: cut.more || page.more };
    }
    switch (query.kind) {
      case "order":
        return write(
          this.#orderStates(
            this.#orders.filter(({ number }) => number === query.number),
            at,
          ),
          orderStateRow.write,
        );
      case "orders": {
        const { after = -1, before = this.#orders.length, withinMs } = query;
        const next = Math.min(before, this.#orders.length) - this.scannedRowsMax;
        if (withinMs === undefined || next <= after + 1)
          return write(this.#orderStates(this.#listOrders(query), at), orderStateRow.write);
        const page = write(
          this.#orderStates(this.#listOrders({ ...query, after: next - 1 }), at),
          orderStateRow.write,
        );
        return { ...page, more: true, next };
      }
      case "hold": {
        const known = this.#holds.findLast(
          ({ since, hold }) => since <= at && equalHash(hold.hold, query.hold),
        );
        const hold = at >= this.position ? currentHold(this.#market, query.hold) : known?.hold;
        return write(hold === undefined ? [] : [hold], holdRow.write);
      }
      case "sales-report": {
        const [sums, report] = [new RevenueSums(), new RevenueReportBuilder(query.bounds)];
        for (const state of this.#orderStates(this.#orders, at)) sums.addOrderWithHistory(state);
        report.add(sums);
        return write(
          [
            reportAsAsked(
              report.finish(at, (id) => present(this.#findItemRows(id)[0], "an item").name),
              query,
            ),
          ],
          revenueReport.write,
        );
      }
      case "changes":
        if (query.order !== undefined && this.#storedRows.order(query.order) === undefined)
          return write([], itemsTable.row.write);
        return query.item !== undefined && this.#findItemRows(query.item).length === 0
          ? write([], itemsTable.row.write)
          : { ...this.#changesPage(query, at), more: false };
      case "dry-sale":
        return write([decideDryOrder(this.#market, query.command, this.#storedRows)], dryOrderRow.write);
      default: {
        const kind = present(
          schema.queries.find(({ name }) => name === query.kind),
          "the query",
        );
        return write(kind.run(this.#market, query), kind.row.write);
      }
    }
  }

  #changesPage(query: Extract<Query, { kind: "changes" }>, through: Position) {
    const after = position(query.after);
    const isNew = (row: { readonly position: Position }): boolean => row.position > after;
    const item = query.item === undefined ? undefined : this.#findItemRows(query.item)[0]?.id;
    let rows = 0;
    return buildChangesPage(
      schema,
      {
        after,
        through: position(Math.max(0, Math.min(through, (query.before ?? through + 1) - 1))),
        limit: query.limit,
        ...(query.before !== undefined && { newestFirst: true as const }),
        ...(query.since !== undefined && { since: query.since }),
        ...(query.until !== undefined && { until: query.until }),
        ...(item !== undefined && { item }),
        ...(query.customer !== undefined && { customer: query.customer }),
        ...(query.key && { key: query.key }),
        ...(query.subjects && { subjects: query.subjects }),
        ...(query.prices && { prices: query.prices }),
      },
      [
        query.order !== undefined
          ? changeSourcesForOrder(present(this.#storedRows.order(query.order), "the order"), after, (at) =>
              this.#journal.find((row) => row.position === at),
            )
          : {
              orders: this.#orders.filter(isNew),
              cancellations: this.#cancellations.filter(isNew),
              journal: this.#journal.filter(isNew),
              orderOf: ({ order }) => present(this.#storedRows.order(order), `order ${order}`),
            },
      ],
      () => ++rows >= this.scannedRowsMax,
    );
  }

  #orderStates(orders: readonly OrderRow[], at: Position): readonly OrderState[] {
    return orders.map((order) => {
      const state = present(this.#storedRows.order(order.number), `order ${order.number}`);
      return { order, ...changesAsOf(state, at) };
    });
  }

  #findItemRows(item: string | number): ItemRow[] {
    const reference =
      typeof item === "number"
        ? ({ kind: "id", id: itemId(item) } as const)
        : ({ kind: "name", name: item } as const);
    const found = lookUpByCleanName(this.#market, reference);
    return found === undefined ? [] : [itemRow(found)];
  }

  #listOrders(query: Extract<Query, { kind: "orders" }>): OrderRow[] {
    const filter = buildOrderFilter(this.#market, query);
    if (filter === undefined) return [];
    const page = new OrdersPageBuilder(filter);
    for (const order of this.#orders.toReversed())
      if (page.count < filter.limit && matchesFilter(order, filter))
        page.add(order, present(this.#storedRows.order(order.number), "an order"));
    const found = new Set(page.complete().numbers);
    return this.#orders.filter(({ number }) => found.has(number)).reverse();
  }
}

export class FakeReplica {
  readonly market: FakeMarket;
  readonly #cluster: string;
  readonly #connections = new Set<Connection>();
  #listener: Listener | undefined;
  #notice = { term: 0, leader: undefined as number | undefined, leading: false };
  /** If true, its messages about who the leader is also say that the market has bundles or locations. */
  hasParts = false;
  /** If true, the replica accepts submissions and queries but never answers. */
  silent = false;
  /**
   * If true, the replica applies submissions but never answers them, like a leader that crashes just after committing.
   */
  dropsReplies = false;
  /** If true, the replica answers only stale reads, as if it were partitioned or still copying the state. */
  lags = false;
  /** If set, the replica returns orders and holds as they were at this log position. */
  laggingPosition: Position | undefined;
  /** If true, the replica has no market yet, and refuses every query. */
  hasNoMarket = false;
  /** If set, the replica refuses every submission with this code. */
  refusal: FailureCode | undefined;
  /** Selects the commands whose replies are corrupted. */
  corruptsReplyTo: (command: Command) => boolean = () => false;
  /** The fake's implementation of the cache lease protocol. It grants leases only while this replica is the leader. */
  readonly leases = new FakeLeases();
  /** The number of submissions received, regardless of their outcome. */
  submissions = 0;
  questions = 0;
  /** The number of read requests that asked for a list of orders. */
  lists = 0;
  /** If true, queries of the kind `listKind` stay unanswered until the test calls `releaseLists`. */
  holdsLists = false;
  listKind: ReadRequest["query"]["kind"] = "orders";
  /** How many queries have been held so far. One withheld answer may be for several. */
  heldQueries = 0;
  readonly #heldListAnswers: (() => void)[] = [];
  /** The number of read requests that asked for the latest state, which only a leader can confirm. */
  barrierCount = 0;

  constructor(market: FakeMarket, cluster: string) {
    this.market = market;
    this.#cluster = cluster;
  }

  async open(port = 0): Promise<number> {
    this.#listener = await Listener.open({ host: "127.0.0.1", port }, (connection) => {
      this.#connections.add(connection);
      return {
        frame: (kind, body) => {
          if (kind === helloFrame.kind) {
            readHello(body, this.#cluster);
            this.#sendLeadershipNotice(connection);
          } else if (kind === serviceFrames.submissions.kind) {
            this.#handleSubmissions(connection, serviceFrames.submissions.read(body));
          } else if (kind === readRequests.kind) {
            this.#handleReads(connection, readRequests.read(body));
          } else if (
            kind !== serviceFrames.wake.kind &&
            kind !== serviceFrames.awaited.kind &&
            !this.silent
          ) {
            this.leases.frame(connection, kind, body);
          }
        },
        closed: () => {
          this.#connections.delete(connection);
          this.leases.leave(connection);
        },
      };
    });
    return this.#listener.port;
  }

  /** Sets this replica's view of the term and the leader, and notifies every connected front-end. */
  lead(term: number, leader: number | undefined, leading: boolean): void {
    this.#notice = { term, leader, leading };
    this.leases.setLeadership(leading ? term : undefined, this.market.position);
    for (const connection of this.#connections) this.#sendLeadershipNotice(connection);
  }

  /** The number of withheld answers to list queries. See `holdsLists`. */
  get heldLists(): number {
    return this.#heldListAnswers.length;
  }

  releaseLists(): void {
    this.holdsLists = false;
    for (const answer of this.#heldListAnswers.splice(0)) answer();
  }

  /** Closes all current connections. The replica keeps accepting new ones. */
  disconnect(): void {
    for (const connection of this.#connections) connection.close();
  }

  async close(): Promise<void> {
    await this.#listener?.close();
  }

  #sendLeadershipNotice(connection: Connection): void {
    const { term, leader, leading } = this.#notice;
    const [{ rules, gate }, { hasParts }] = [this.market, this];
    const notice = {
      term: term as Term,
      leader: leader as ReplicaId | undefined,
      leading,
      rules,
      protocol: latestProtocol,
      ...(this.market.webhooks.length > 0 && { hasWork: true }),
      ...((gate.changed > 0 || hasParts) && {
        hasWork: this.market.webhooks.length > 0,
        stalled: false,
        gate,
      }),
      ...(hasParts && { hasParts }),
    };
    connection.send(serviceFrames.leadership, notice);
  }

  #handleSubmissions(connection: Connection, submissions: readonly Submission[]): void {
    this.submissions += submissions.length;
    if (this.silent) return;
    const code = this.refusal ?? (this.#notice.leading ? undefined : "not-leader");
    if (code !== undefined) {
      const results = submissions.map(
        ({ correlationId }): SubmissionOutcome => ({ kind: "failed", correlationId, code }),
      );
      connection.send(serviceFrames.outcomes, results);
      return;
    }
    this.leases.append(
      submissions.map(({ command }) => this.market.affectedItems(decodeCommand(command))),
      () => this.#commit(connection, submissions),
    );
  }

  #commit(connection: Connection, submissions: readonly Submission[]): CommittedEntry {
    const hadWebhooks = this.market.webhooks.length > 0;
    const { changed } = this.market.gate;
    const { replies, items } = this.market.submit(submissions.map(({ command }) => command));
    if (hadWebhooks !== this.market.webhooks.length > 0 || changed !== this.market.gate.changed)
      for (const each of this.#connections) this.#sendLeadershipNotice(each);
    const committed = { position: this.market.position, items };
    if (this.dropsReplies) return committed;
    const results = submissions.map(({ correlationId, command }, i): SubmissionOutcome => {
      const reply = replies[i] as Uint8Array;
      return {
        kind: "reply",
        correlationId,
        reply: this.corruptsReplyTo(decodeCommand(command)) ? reply.subarray(1) : reply,
      };
    });
    connection.send(serviceFrames.outcomes, results);
    return committed;
  }

  #handleReads(connection: Connection, questions: readonly ReadRequest[]): void {
    const lists = questions.filter(({ query }) => query.kind === this.listKind);
    if (this.holdsLists && lists.length > 0) {
      this.heldQueries += lists.length;
      this.#heldListAnswers.push(() => this.#answerReads(connection, lists));
      this.#answerReads(
        connection,
        questions.filter((question) => !lists.includes(question)),
      );
    } else this.#answerReads(connection, questions);
  }

  #answerReads(connection: Connection, questions: readonly ReadRequest[]): void {
    this.questions += questions.length;
    this.lists += questions.filter(({ query }) => query.kind === this.listKind).length;
    this.barrierCount += questions.filter(({ freshness }) => freshness.kind === "latest").length;
    if (this.silent) return;
    const answered = this.lags ? questions.filter(({ freshness }) => freshness.kind === "stale") : questions;
    const answers = answered.map(({ correlationId, freshness, query }): ReadReply => {
      if (this.hasNoMarket) return { kind: "failed", correlationId, code: "unavailable" };
      if (freshness.kind === "latest" && !this.#notice.leading)
        return { kind: "failed", correlationId, code: "not-leader" };
      const position = this.laggingPosition ?? this.market.position;
      if (freshness.kind === "at-least" && freshness.position > position)
        return { kind: "failed", correlationId, code: "unavailable" };
      return { kind: "rows", correlationId, position, ...this.market.rows(query, position) };
    });
    connection.send(serviceFrames.readReplies, answers);
  }
}
