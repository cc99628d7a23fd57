import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import {
  changedItems,
  named,
  openShop,
  order,
  requestIdInSession,
  type Shop,
} from "../../app/fixture.test-support.ts";
import { emptyMarket, latestRules } from "../../app/schema.ts";
import { ByteReader } from "../../lib/bytes.ts";
import { longTest } from "../../lib/depth.test-support.ts";
import type { OutgoingFrame } from "../../lib/net/frame.ts";
import { wireLimits } from "../../lib/net/frame-limits.ts";
import type { Term } from "../../lib/units.ts";
import { logIndex, position } from "../../lib/units.ts";
import type { ItemRow } from "../../market/tables/rows.ts";
import { itemsTable } from "../../market/tables/rows.ts";
import { serviceFrames } from "../../protocol/service.ts";
import { CatalogLink } from "./catalog-link.ts";
import { ChangeFeed } from "./change-feed.ts";
import { FakeConnection } from "./fake-connection.test-support.ts";

const { feedItems, change } = serviceFrames;

/**
 * Creates a replica's change feed for a market with this many items, with fake lease holders and a factory for fake
 * catalog connections.
 */
function createFeed(t: TestContext, items = 3, leads = false) {
  const shop = openShop({
    name: "large",
    resource: "goods",
    currency: "USD",
    sides: ["buy"],
    items: Array.from({ length: items }, (_, n) => ({
      name: `item ${n} ${"x".repeat(100)}`,
      priceMinor: 1,
      quantity: 1_000,
    })),
  });
  const applied = { index: logIndex(1) };
  const holders = { held: false, sent: [] as { kind: number; body: Uint8Array }[] };
  const leases = {
    get held() {
      return holders.held;
    },
    broadcast: ({ kind }: OutgoingFrame<Uint8Array>, body: Uint8Array) => {
      holders.sent.push({ kind, body: body.slice() });
    },
  };
  const feed = new ChangeFeed({
    notice: () => ({ term: 1 as Term, leader: undefined, leading: false }),
    market: shop.market,
    applied,
    leases,
    leads: () => leads,
  });
  const catalog = () => {
    const connection = new FakeConnection();
    const link = new CatalogLink(connection);
    t.after(() => link.closed());
    return { connection, link };
  };
  let sequence = 0;
  /**
   * Applies and publishes the next entry: an order for the items with these numbers, or an empty entry if there are
   * none.
   */
  const run = (...names: number[]): void => {
    applied.index = logIndex(applied.index + 1);
    if (names.length === 0) return feed.publish(applied.index, []);
    const lines = names.map((n) => named(`item ${n} ${"x".repeat(100)}`, 1));
    const { rows } = shop.run([order(requestIdInSession(++sequence), "buy", ...lines)]);
    feed.publish(applied.index, changedItems(rows));
  };
  return { shop, feed, holders, catalog, run };
}

function decodeRows(bytes: Uint8Array): ItemRow[] {
  const reader = new ByteReader(bytes);
  const rows = Array.from({ length: reader.varint() }, () => itemsTable.row.read(reader));
  reader.end();
  return rows;
}

/** Returns the items, index and position that a catalog derives from the frames it received, or why it cannot. */
function catalogStateFrom(connection: FakeConnection) {
  const items = new Map<number, ItemRow>();
  let at: { index: number; position: number } | undefined;
  for (const frame of connection.frames) {
    const body = new ByteReader(frame.body);
    if (frame.kind === feedItems.kind) {
      assert.ok(at === undefined, "a part behind the last one");
      const part = feedItems.read(body);
      for (const row of decodeRows(part.rows)) items.set(row.id, row);
      if (part.last) at = { index: part.index, position: part.position };
    } else {
      assert.equal(frame.kind, change.kind);
      const { index, position, rows } = change.read(body);
      assert.ok(at !== undefined, "a change before the last part");
      assert.equal(index, at.index + 1);
      for (const row of decodeRows(rows)) items.set(row.id, row);
      at = { index, position };
    }
  }
  return { at, rows: [...items.values()] };
}

function marketRows(shop: Shop): ItemRow[] {
  return [...shop.rowsOf(itemsTable).values()];
}

test("a catalog first receives all items, and then only the items that each log entry changes", (t) => {
  const { shop, feed, catalog, run } = createFeed(t);
  const { connection, link } = catalog();
  run(0);
  feed.follow(link);
  run(1, 2);
  run();
  run(1);
  const { at, rows } = catalogStateFrom(connection);
  assert.deepEqual(rows, marketRows(shop));
  assert.deepEqual(at, { index: 5, position: shop.market.position });
  const changes = connection.sent(change);
  assert.deepEqual(
    changes.map((one) => decodeRows(one.rows).length),
    [2, 0, 1],
  );
});

test("a large snapshot of items reaches a catalog in several parts, followed by the changes made meanwhile", async (t) => {
  const { shop, feed, catalog, run } = createFeed(t, 40_000);
  const { connection, link } = catalog();
  feed.follow(link);
  run(0, 39_999);
  assert.equal(connection.sent(change).length, 0);
  await connection.first(change);
  const parts = connection.sent(feedItems);
  assert.ok(parts.length > 2, `${parts.length} parts`);
  for (const { rows } of parts) assert.ok(rows.length < 1_100_000, `a part of ${rows.length} bytes`);
  run(7);
  const { at, rows } = catalogStateFrom(connection);
  assert.deepEqual(rows, marketRows(shop));
  assert.equal(at?.position, shop.market.position);
});

longTest("the replica pauses sending a snapshot while the catalog's connection is backed up", (t) => {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const { feed, catalog } = createFeed(t, 40_000);
  const { connection, link } = catalog();
  feed.follow(link);
  connection.queuedBytes = wireLimits.queuedBytes / 2;
  t.mock.timers.tick(1_000);
  assert.equal(connection.frames.length, 1);
  connection.queuedBytes = 0;
  for (let sent = 1; sent < 4; sent++) {
    t.mock.timers.tick(10);
    assert.ok(connection.frames.length > sent);
  }
});

longTest(
  "a catalog is disconnected if more than 32 MiB of changes queue up behind its unread snapshot",
  (t) => {
    t.mock.timers.enable({ apis: ["setTimeout"] });
    const { feed, catalog } = createFeed(t, 40_000);
    const { connection, link } = catalog();
    feed.follow(link);
    connection.queuedBytes = wireLimits.queuedBytes / 2;
    const large = new Uint8Array(1024 * 1024);
    for (let i = 0; i < 32; i++) link.sendChange(large, position(1), false);
    assert.equal(connection.closed, false);
    link.sendChange(large, position(1), false);
    assert.equal(connection.closed, true);
  },
);

test("a catalog that does not read from its connection is disconnected, while a healthy catalog stays connected", (t) => {
  const { feed, catalog, run } = createFeed(t);
  const [deaf, well] = [catalog(), catalog()];
  deaf.connection.send = () => false;
  feed.follow(deaf.link);
  feed.follow(well.link);
  run(0);
  assert.deepEqual([deaf.connection.closed, well.connection.closed], [true, false]);
  assert.equal(catalogStateFrom(well.connection).at?.index, 2);
});

test("each change sent to the catalogs is also sent, byte for byte, to front-ends that hold a cache lease", (t) => {
  const { feed, holders, catalog, run } = createFeed(t);
  run(0);
  assert.equal(holders.sent.length, 0);
  holders.held = true;
  const { connection, link } = catalog();
  feed.follow(link);
  run(0);
  const sent = connection.frames.find((frame) => frame.kind === change.kind);
  assert.deepEqual(
    holders.sent.map(({ kind, body }) => [kind, Buffer.from(body)]),
    [[change.kind, Buffer.from(sent?.body ?? [])]],
  );
});

test("when a replica's state is replaced and its change feed restarts, the catalogs that follow it are disconnected", (t) => {
  const { feed, catalog, run } = createFeed(t);
  const { connection, link } = catalog();
  feed.follow(link);
  feed.restart();
  assert.equal(connection.closed, true);
  run(0);
  assert.equal(connection.sent(change).length, 0);
});

longTest(
  "if a change is too large for one frame, catalogs are disconnected, and front-ends get the change without its item rows",
  (t) => {
    const { shop, feed, holders, catalog } = createFeed(t, 100_000);
    holders.held = true;
    const { connection, link } = catalog();
    feed.follow(link);
    feed.publish(logIndex(2), marketRows(shop));
    assert.equal(connection.closed, true);
    assert.equal(holders.sent.length, 1);
    const pushed = change.read(new ByteReader(holders.sent[0]?.body ?? new Uint8Array()));
    assert.deepEqual([pushed.position, decodeRows(pushed.rows)], [shop.market.position, []]);
  },
);

test("a replica reports support for no newer rules version than its connected catalog knows, even before the market is created", (t) => {
  const market = emptyMarket();
  const leases = { held: false, broadcast: () => {} };
  const feed = new ChangeFeed({
    notice: () => ({ term: 1 as Term, leader: undefined, leading: false }),
    market,
    applied: { index: logIndex(0) },
    leases,
    leads: () => false,
  });
  const link = new CatalogLink(new FakeConnection());
  t.after(() => link.closed());
  link.knownRules = 2;
  feed.follow(link);
  assert.equal(feed.knownRules, 2);
  feed.leave(link);
  assert.equal(feed.knownRules, latestRules);
});

test("the leader batches changes for a catalog, but sends them immediately if a read is waiting for them", (t) => {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const { shop, feed, catalog, run } = createFeed(t, 3, true);
  const { connection, link } = catalog();
  feed.follow(link);
  const sent = () => connection.frames.filter(({ kind }) => kind === change.kind).length;
  run(0);
  run(1);
  assert.equal(sent(), 0);
  t.mock.timers.tick(20);
  assert.equal(sent(), 2);
  run(2);
  link.waitFor(position(shop.market.position + 1));
  assert.equal(sent(), 3);
  run(0);
  assert.equal(sent(), 4);
  run(0);
  assert.equal(sent(), 4);
});
