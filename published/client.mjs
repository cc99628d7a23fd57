/**
 * A client for the four published systems. It looks up random items, orders with probability p, and finally compares its
 * own records with the server's. It exits with 1 unless they agree. It needs only Node, so copy it and change it.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";

/** @typedef {{ name: string, type: string, quantity: number }} Order */
/**
 * @typedef {object} System One system's routes. Each pair says how to make a request, and how to read its reply's body.
 * @property {number} port
 * @property {string[]} items
 * @property {string[]} types
 * @property {[(name: string) => string, (body: any) => number | undefined]} lookUp Gives the stock.
 * @property {[(order: Order) => [path: string, body?: object], (body: any) => number | true | undefined]} order Gives the order's number, or `true` in Pygmy.
 * @property {RegExp} [refusal] Matches a refusal that has the status 500.
 * @property {[(number: number) => string, (body: any) => Order]} [query] Pygmy's orders have no numbers, and cannot be queried.
 */

/** @type {Record<string, System>} */
const systems = {
  asterix: {
    port: 8000,
    items: ["FishCo", "BoarCo", "MenhirCo", "GameStart"],
    types: ["buy", "sell"],
    lookUp: [(name) => `/stocks/${name}`, (body) => body.data?.quantity],
    order: [(order) => ["/orders", order], (body) => body.data?.transaction_number],
    refusal: /Insufficient volume/,
    query: [(number) => `/orders/${number}`, (body) => body.data],
  },
  toystore: {
    port: 8003,
    items: "tux whale elephant dolphin fox monopoly lego marbles frisbee bicycle".split(" "),
    types: ["buy"],
    lookUp: [(name) => `/products/${name}`, (body) => body.qty],
    order: [({ name, quantity }) => ["/orders", { name, qty: quantity }], (body) => body.data?.order_number],
    query: [(number) => `/orders/${number}`, ({ name, qty }) => ({ name, type: "buy", quantity: qty })],
  },
  flask: {
    port: 30001,
    items: Array.from({ length: 10 }, (_, i) => `Stock${i + 1}`),
    types: ["buy", "sell"],
    lookUp: [(name) => `/stocks?stock_name=${name}`, (body) => body.quantity],
    order: [
      ({ name, type, quantity }) => ["/orders", { stock_name: name, trade_type: type, quantity }],
      (body) => (body.order_no >= 0 ? body.order_no : undefined),
    ],
    query: [
      (number) => `/orders?order_no=${number}`,
      ({ data }) => ({ name: data?.stock_name, type: data?.trade_type, quantity: data?.quantity }),
    ],
  },
  pygmy: {
    port: 3213,
    items: ["1", "2", "3", "4", "5", "6", "7"],
    types: ["buy"],
    lookUp: [(id) => `/lookup?item=${id}`, (body) => body.books?.[0]?.stock],
    order: [
      ({ name }) => [`/buy?item=${encodeURIComponent(name)}`],
      (body) => /^Bought /.test(body) || undefined,
    ],
  },
};

const usage = `Usage: node client.mjs ${Object.keys(systems).join("|")} [--url URL] [--p 0.5] [--rounds 20] [--item NAME]...
Each round looks up a random item, and orders it with the probability --p, from 0 to 1.`;

/** @type {(problem: string) => never} */
const refuse = (problem) => {
  console.error(`${problem}\n${usage}`);
  process.exit(2);
};

function readArguments() {
  const text = /** @type {const} */ ({ type: "string" });
  try {
    return parseArgs({
      allowPositionals: true,
      options: {
        url: text,
        p: text,
        rounds: text,
        item: { ...text, multiple: true },
        help: { type: "boolean", short: "h" },
      },
    });
  } catch (error) {
    return refuse(/** @type {Error} */ (error).message);
  }
}
const { positionals, values } = readArguments();
if (values.help) {
  console.log(usage);
  process.exit(0);
}
const system = new Map(Object.entries(systems)).get(positionals.join(" ")) ?? refuse("Name one system.");
const { url = `http://127.0.0.1:${system.port}`, item: items = system.items } = values;
const [p, rounds] = [Number(values.p ?? 0.5), Number(values.rounds ?? 20)];
if (!(p >= 0 && p <= 1)) refuse("--p must be a number from 0 to 1.");
if (!(Number.isInteger(rounds) && rounds > 0)) refuse("--rounds must be a positive integer.");
if (!/^https?:/.test(url) || !URL.canParse(url)) refuse("--url must look like http://127.0.0.1:8000.");

let failures = 0;

/** Sends and prints a request. No answer, or a status of 500 or more that is no refusal, leaves the outcome unknown. */
async function send(/** @type {string} */ path, /** @type {object | undefined} */ json = undefined) {
  const post = json && {
    method: "POST",
    headers: { "Content-Type": "application/json" },
    body: JSON.stringify(json),
  };
  const startMs = performance.now();
  const { status, text } = await fetch(new URL(path, url), { ...post, signal: AbortSignal.timeout(15_000) })
    .then(async (reply) => ({ status: reply.status, text: (await reply.text()).trim() }))
    .catch((error) => ({ status: 0, text: `${error.cause?.code ?? error.message}` }));
  const ms = (performance.now() - startMs).toFixed(1);
  console.log(
    `${post ? `POST ${path} ${post.body}` : `GET ${path}`} -> ${status || "no answer:"} ${text} (${ms} ms)`,
  );
  const hasFailed = status === 0 || (status >= 500 && !system.refusal?.test(text));
  if (hasFailed) failures++;
  try {
    return { status, hasFailed, body: JSON.parse(text) ?? text };
  } catch {
    return { status, hasFailed, body: text };
  }
}

/** A read changes nothing, so it can be repeated while the front-end replaces a dead server. */
async function readPatiently(/** @type {string} */ path) {
  for (let attempt = 1; ; attempt++) {
    const reply = await send(path);
    if (!reply.hasFailed || attempt === 10) return reply;
    await sleep(1_000);
  }
}

const pick = (/** @type {string[]} */ list) => list[Math.floor(Math.random() * list.length)] ?? "";
const describe = (/** @type {Order} */ order) => `${order?.type} ${order?.quantity} of ${order?.name}`;
const [lookUpPath, stockOf] = system.lookUp;
const [orderRequest, numberOf] = system.order;

/** @type {(Order & { number: number | true })[]} */
const confirmed = [];
/** The stock of each item at its first look-up. @type {Map<string, number>} */
const firstStock = new Map();
let [refused, unknown] = [0, 0];

for (let round = 0; round < rounds; round++) {
  await sleep(100);
  const name = pick(items);
  const stock = stockOf((await send(lookUpPath(encodeURIComponent(name)))).body);
  if (stock === undefined) continue;
  if (!firstStock.has(name)) firstStock.set(name, stock);
  if (stock <= 0 || Math.random() >= p) continue;
  // Pygmy sells one copy at a time.
  const quantity = system.query ? 1 + Math.floor(Math.random() * Math.min(stock, 5)) : 1;
  const order = { name, type: pick(system.types), quantity };
  const { hasFailed, body } = await send(...orderRequest(order));
  const number = numberOf(body);
  // A failed order may have been carried out, so repeating it could buy twice.
  if (hasFailed) unknown++;
  else if (number === undefined) refused++;
  else confirmed.push({ ...order, number });
}

let problems = 0;
function report(/** @type {boolean} */ isRight, /** @type {string} */ finding) {
  if (!isRight) problems++;
  console.log(`${isRight ? "ok" : "PROBLEM"}: ${finding}`);
}

if (firstStock.size === 0) report(false, `no look-up found an item. Does the system run at ${url}?`);
if (unknown > 0 && confirmed.length === 0)
  report(false, `no order was confirmed, and ${unknown} failed. Does an order server run?`);
if (system.query) {
  const [queryPath, orderOf] = system.query;
  for (const own of confirmed) {
    const { status, hasFailed, body } = await readPatiently(queryPath(Number(own.number)));
    const stored = status === 200 ? describe(orderOf(body)) : hasFailed ? "given no answer" : "no such order";
    report(
      stored === describe(own),
      `order ${own.number} was confirmed as ${describe(own)}; the server has ${stored}`,
    );
  }
} else {
  console.log(
    "Pygmy has no order numbers, so only the stock is compared. Other buyers can hide a lost order, and a restock looks like one.",
  );
  for (const [name, first] of firstStock) {
    const bought = confirmed.filter((order) => order.name === name).length;
    const stock = stockOf((await readPatiently(lookUpPath(encodeURIComponent(name)))).body);
    report(
      stock !== undefined && stock >= 0 && stock <= first - bought,
      `book ${name} had ${first} copies, and ${bought} were bought; the server has ${stock ?? "given no stock"}`,
    );
  }
}
console.log(
  `Confirmed orders: ${confirmed.length}. Failed requests: ${failures}. Orders with an unknown outcome: ${unknown}. Refused orders: ${refused}. Problems: ${problems}.`,
);
process.exitCode = problems === 0 ? 0 : 1;
