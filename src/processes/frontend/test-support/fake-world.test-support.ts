/**
 * Test setup shared by the front-end's tests: a real front-end, connected over real sockets to fake replicas that run
 * the real market logic in memory.
 */
import assert from "node:assert/strict";
import { connect } from "node:net";
import { after, before, type TestContext } from "node:test";
import { decodeCommand } from "../../../app/schema.ts";
import { present } from "../../../lib/assert.ts";
import type { ServiceAddress } from "../../../lib/net/address.ts";
import { choosePort } from "../../../lib/net/choose-port.test-support.ts";
import { builtinMarkets } from "../../../market/definition/builtin-markets.ts";
import { oldestServedRules } from "../../../market/versions.ts";
import type { DialectName } from "../../../protocol/dialects.ts";
import type { ProcessEvent, RequestRecord, RunningProcess } from "../../../protocol/process.ts";
import type { Restoration } from "../../../protocol/restoration.ts";
import { startFrontend } from "../main.ts";
import { FakeCatalog } from "./fake-catalog.test-support.ts";
import { FakeMarket, FakeReplica } from "./fake-replica.test-support.ts";
import { type ReceivedReply, ReplyChecker } from "./reply-checker.test-support.ts";

export const cluster = "test-cluster";
export const stocks = present(builtinMarkets.get("stocks"), "the stock market");

/** Keyed by the path segment of the items. All tests of a process share them, so that each schema is compiled once. */
const replyCheckers = new Map<string, ReplyChecker>();

/** Taken at load time, because a test may mock the timers. */
const realSetTimeout = setTimeout;

/** Checks in each turn of the event loop at first, and then every millisecond, which leaves the processor to others. */
export async function until(what: string, holds: () => boolean): Promise<void> {
  const startMs = performance.now();
  while (!holds()) {
    const waitedMs = performance.now() - startMs;
    assert.ok(waitedMs < 20_000, `never came about: ${what}`);
    await new Promise((resolve) => (waitedMs < 20 ? setImmediate(resolve) : realSetTimeout(resolve, 1)));
  }
}

function serviceAddresses(kind: string, ports: readonly number[]): readonly ServiceAddress[] {
  return ports.map((port, i) => ({ id: i + 1, name: `${kind}-${i + 1}`, host: "127.0.0.1", port }));
}

export interface World {
  readonly market: FakeMarket;
  readonly replicas: readonly FakeReplica[];
  readonly catalogs: readonly FakeCatalog[];
  readonly frontend: RunningProcess;
  readonly port: number;
  readonly url: string;
  readonly events: ProcessEvent[];
  /** The records of the access log. Empty unless `config` sets `hasAccessLog`. */
  readonly requests: RequestRecord[];
  /**
   * Sends a request, by default a GET. `path` is relative to the front-end's base URL. Like `post`, it throws if the
   * reply contradicts the OpenAPI document.
   */
  get(path: string, init?: RequestInit): Promise<Answer>;
  post(path: string, body: unknown, headers?: Record<string, string>): Promise<Answer>;
  setDraining(isDraining: boolean): void;
  close(): Promise<void>;
}

export interface WorldOptions {
  /** The version of the market's rules. The default is the latest. */
  readonly rules?: number;
  /**
   * Rules that are no longer served. Until `adoptLatestRules`, the market decides commands under them, as when it
   * replays an old log, and reports served rules. So requests can make the data that an earlier release stored.
   */
  readonly replayedRules?: number;
  /** The default is the stock market. */
  readonly definition?: typeof stocks;
  readonly replicas?: number;
  readonly catalogs?: number;
  /**
   * The capacity of the front-end's cache. The fake replicas grant cache leases only if the `prepare` callback enables
   * them.
   */
  readonly cache?: number;
  readonly token?: string;
  readonly guardsSells?: boolean;
  readonly allowsPrivateWebhooks?: boolean;
  readonly longestHold?: number;
  readonly unitsPerHold?: number;
  readonly allowedOrigins?: readonly string[];
  readonly dialect?: DialectName;
  /** Further fields of the front-end's configuration, such as settings. */
  readonly config?: object;
  readonly restorations?: readonly Restoration[];
  /** Lets a test configure each fake replica before the front-end starts. */
  readonly prepare?: (replica: FakeReplica) => void;
  /**
   * Called while the front-end is starting, before it has a session with the market. Lets a test send requests during
   * that time.
   */
  readonly starting?: (
    client: Pick<World, "get" | "post">,
    replicas: readonly FakeReplica[],
  ) => Promise<void>;
}

/**
 * Starts one front-end with fake replicas for all tests of the calling suite or file. The returned object is filled in
 * before the first test runs.
 */
export function setUpSharedWorld(options?: WorldOptions): World {
  const world = {} as World;
  before(async () => {
    Object.assign(world, await startWorld(options));
  });
  after(() => world.close());
  return world;
}

/** Starts a front-end with fake replicas, and stops them when the test ends. */
export async function startWorldForTest(t: TestContext, options?: WorldOptions): Promise<World> {
  const world = await startWorld(options);
  t.after(() => world.close());
  return world;
}

class ReplayingMarket extends FakeMarket {
  override get rules() {
    return { ...super.rules, version: Math.max(super.rules.version, oldestServedRules) };
  }
}

export async function startWorld(options: WorldOptions = {}): Promise<World> {
  const Market = options.replayedRules === undefined ? FakeMarket : ReplayingMarket;
  const market = new Market(options.definition ?? stocks, options.replayedRules ?? options.rules);
  const replicas = Array.from({ length: options.replicas ?? 1 }, () => new FakeReplica(market, cluster));
  const ports = await Promise.all(replicas.map((replica) => replica.open()));
  const catalogs = Array.from({ length: options.catalogs ?? 0 }, () => new FakeCatalog(market, cluster));
  const catalogPorts = await Promise.all(catalogs.map((catalog) => catalog.open()));
  const leader = replicas.length;
  replicas[leader - 1]?.lead(1, leader, true);
  if (options.prepare !== undefined) replicas.forEach(options.prepare);
  const port = await choosePort();
  const events: ProcessEvent[] = [];
  const requests: RequestRecord[] = [];
  const url = `http://127.0.0.1:${port}`;
  const get: World["get"] = (path, init) =>
    fetchAnswer(url + path, init, (reply) => {
      if (options.dialect !== undefined && !path.startsWith("/api/")) return;
      const { resource } = { market: stocks, ...options.config }.market;
      const checker = replyCheckers.get(resource) ?? new ReplyChecker(resource);
      replyCheckers.set(resource, checker);
      checker.check(init?.method ?? "GET", path, reply);
    });
  const client: Pick<World, "get" | "post"> = {
    get,
    post: (path, body, headers) => get(path, postRequest(body, headers)),
  };
  let setDraining: World["setDraining"] = () => {};
  const started = startFrontend(
    {
      role: "frontend",
      name: "frontend-1",
      id: 1,
      cluster,
      orders: serviceAddresses("order", ports),
      catalogs: serviceAddresses("catalog", catalogPorts),
      cache: options.cache ?? 0,
      listen: { host: "127.0.0.1", port },
      market: options.definition ?? stocks,
      secret: "ab".repeat(32),
      localToken: "local-token",
      ...options.config,
      ...(options.token !== undefined && { token: options.token }),
      guardsSells: options.guardsSells === true,
      ...(options.allowsPrivateWebhooks === true && { allowsPrivateWebhooks: true }),
      ...(options.longestHold !== undefined && { longestHold: options.longestHold }),
      ...(options.unitsPerHold !== undefined && { unitsPerHold: options.unitsPerHold }),
      allowedOrigins: options.allowedOrigins ?? [],
      ...(options.dialect !== undefined && { dialect: options.dialect }),
      ...(options.restorations !== undefined && { restorations: options.restorations }),
    },
    {
      emit: (event) => events.push(event),
      logRequest: (record) => requests.push(record),
      watched: true,
      onDraining: (listener) => {
        setDraining = listener;
      },
      metrics: async () => [
        { process: "frontend-1", role: "frontend", samples: (await started).metrics?.() ?? [] },
      ],
      cluster: async () => ({
        market: "stocks",
        resource: "stocks",
        engine: "embedded",
        leader: "order-1",
        term: 1,
        processes: [
          {
            ...{ name: "order-1", role: "order", id: 1, pid: 1, address: "127.0.0.1", port: 1 },
            ...{ up: true, life: "ready", restarts: 0, position: Number.MAX_SAFE_INTEGER },
          },
        ],
      }),
      fatal: (error) => {
        throw error;
      },
    },
  );
  await options.starting?.(client, replicas);
  const frontend = await started;
  return {
    market,
    replicas,
    catalogs,
    frontend,
    port,
    url,
    events,
    requests,
    ...client,
    setDraining,
    close: async () => {
      await frontend.stop();
      await Promise.all([...replicas, ...catalogs].map((fake) => fake.close()));
    },
  };
}

/**
 * Waits until `key`, an idempotency key that the front-end generated, has expired. That happens when the front-end
 * tells the market to forget the key's stored reply.
 */
export async function untilKeyExpired({ market }: World, key: string): Promise<void> {
  const [, session, first, count = 1] = key
    .replace(/-[^-]*$/, "")
    .split("-")
    .map(Number);
  assert.ok(session !== undefined && first !== undefined);
  await until(`the acknowledgement of ${key}`, () =>
    [...market.commandCounts.keys()].some((bytes) => {
      const command = decodeCommand(Buffer.from(bytes, "hex"));
      return command.kind === "acknowledge" && command.session === session && command.below >= first + count;
    }),
  );
}

export interface ReplyData {
  readonly number: number;
  readonly order_number: number;
  readonly transaction_number: number;
  readonly name: string;
  readonly quantity: number;
  readonly price: number;
  readonly priceMinor: number;
  readonly total: number;
  readonly reference: string;
  readonly customer: string;
  readonly secret: string;
  readonly sku: string;
  readonly lines: readonly unknown[];
  readonly leader: string;
  readonly term: number;
  readonly engine: string;
  readonly status: string;
  readonly at: string;
  /** In the reply about a hold: the hold's id. */
  readonly id: string;
  readonly expiresAt: string;
  readonly order: number;
  /** In a reply about an item: the number of units reserved by holds. */
  readonly held: number;
  readonly volume: number;
  /** The result of one order of a batch. */
  readonly data?: ReplyData;
  readonly error?: { readonly reason: string };
}

export interface Answer {
  readonly status: number;
  readonly headers: Headers;
  readonly body: {
    /** The reply's data, typed with all fields that tests read. An array is available as `list`. */
    readonly data: ReplyData;
    readonly list: readonly ReplyData[];
    readonly error?: {
      readonly code: number;
      readonly reason: string;
      readonly message: string;
      readonly plainMessage?: string;
    };
    readonly next?: string;
  };
}

export async function fetchAnswer(
  url: string,
  init?: RequestInit,
  check?: (reply: ReceivedReply) => void,
): Promise<Answer> {
  const response = await fetch(url, init);
  const text = await response.text();
  assert.ok(text.endsWith("}\n"), `no whole line of JSON: ${text.slice(-100)}`);
  // No reply may be cacheable, because an HTTP cache cannot know when stock changes.
  assert.equal(response.headers.get("cache-control"), "no-store");
  check?.({ status: response.status, headers: response.headers, body: text });
  const body = JSON.parse(text) as Omit<Answer["body"], "list">;
  const list = Array.isArray(body.data) ? (body.data as readonly ReplyData[]) : [];
  return { status: response.status, headers: response.headers, body: { ...body, list } };
}

function postRequest(body: unknown, headers: Record<string, string> = {}): RequestInit {
  const text = typeof body === "string" ? body : JSON.stringify(body);
  return {
    method: "POST",
    body: text,
    headers: { "content-type": "application/json", ...headers },
  };
}

export function post(url: string, body: unknown, headers?: Record<string, string>): Promise<Answer> {
  return fetchAnswer(url, postRequest(body, headers));
}

/** Returns the request headers that carry this idempotency key. */
export const withIdempotencyKey = (key: string): Record<string, string> => ({ "idempotency-key": key });

/** The reply's status, and the reason of its error. */
export const statusAndReason = ({ status, body }: Answer): readonly [number, string | undefined] => [
  status,
  body.error?.reason,
];

/** Sends raw bytes, and returns everything that the server sends until it closes the connection. */
export async function sendRaw(port: number, text: string): Promise<string> {
  const socket = connect(port, "127.0.0.1");
  socket.write(text);
  let answer = "";
  for await (const chunk of socket) answer += chunk;
  return answer;
}

export async function adoptLatestRules({ market, replicas, events }: World): Promise<void> {
  market.adoptLatestRules();
  replicas[0]?.lead(2, 1, true);
  await until("the rules are known", () => events.filter(({ kind }) => kind === "leader-seen").length > 1);
}
