/** Runs the example programs of docs/build/own-shop.md and examples/tea-shop exactly as written, while leaders are killed. */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import { bazaar, collectOutput, hasExited, waitForExit } from "../../../lab/harness/processes.ts";
import { eventually } from "../../../lab/harness/wait.ts";
import { startReceiver } from "../../../src/api/routes/webhooks/receiver-example.test-support.ts";
import { retryPauseMs } from "../../../src/api/services/webhooks/retry-pause.ts";
import { BazaarClient } from "../../../src/client/client.ts";
import { present } from "../../../src/lib/assert.ts";
import { choosePort } from "../../../src/lib/net/choose-port.test-support.ts";
import {
  isFullDepth,
  registerCleanup,
  runSuccessfully,
  startMarket,
  temporaryDirectory,
} from "../market.test-support.ts";
import { linkPackages } from "../run-guide.test-support.ts";

/** The time allowed for delivering all webhooks, in addition to the longest possible pause between two retries. */
const deliveryTimeoutMs = 30_000;

interface ExampleFile {
  readonly text: string;
  /** The output that the guide shows for this program, if any. */
  readonly prints: string | undefined;
}

const localUrlPattern = /http:\/\/127\.0\.0\.1:(\d+)/g;

const guideText = readFileSync(new URL("../../../docs/build/own-shop.md", import.meta.url), "utf8");

/** Finds the `bazaar` command in the guide that starts with `beginning`, and returns its remaining arguments. */
function documentedArguments(beginning: string): readonly string[] {
  const [, words] = new RegExp(`^npx --no-install bazaar ${beginning} (.*)$`, "m").exec(guideText) ?? [];
  return present(words, beginning).split(" ");
}

/**
 * Extracts the example files from the guide, keyed by file name. Asserts that each uses the same port as the preceding
 * `bazaar up` command in the guide.
 */
function readExamples(): ReadonlyMap<string, ExampleFile> {
  const examples = new Map<string, ExampleFile>();
  let last = "";
  let port = "";
  for (const [, before = "", language, text = ""] of guideText.matchAll(/(.*?)^```(\w+)\n(.*?)^```$/gms)) {
    if (text.includes("bazaar up")) port = /--port (\d+)/.exec(text)?.[1] ?? "8000";
    if (language === "sh") continue;
    if (language === "text") {
      examples.set(last, { ...present(examples.get(last), "the program before an output"), prints: text });
      continue;
    }
    last = present(before.match(/`[\w-]+\.\w+`/g)?.at(-1), "the file's name").slice(1, -1);
    for (const [, used] of text.matchAll(localUrlPattern)) assert.equal(used, port, `the port in ${last}`);
    examples.set(last, { text, prints: undefined });
  }
  return examples;
}

/**
 * Test cases of what can happen to a hold during payment. Each has a description, code to insert into server.mjs, and
 * what the buyer must get.
 */
const eventsDuringPayment = [
  [
    "another server settles it",
    "await client.settlePayment(id, { reference, totalMinor, version })",
    "the goods",
  ],
  [
    "the buyer changes the basket",
    `await client.changeHold(id, { lines: [{ name: "Assam", quantity: 10 }] })`,
    "the money",
  ],
  ["the hold is released", "await client.releaseHold(id)", "the goods"],
  ["the hold expires", `while ((await client.holdById(id)).hold.status === "active");`, "the goods"],
] as const;

/**
 * Test cases in which the browser cheats at checkout. Each has a description, a text in checkout.mjs, its replacement,
 * and the server's expected answer.
 */
const dishonestRequests = [
  ["the hold of another buyer", 'pay("ada"', 'pay("eve"', "this is not your basket"],
  ["a hold that does not exist", "basket.hold.id", '"0".repeat(32)', "this is not your basket"],
  ["something that is no id", "basket.hold.id", '"abc"', "this is not your basket"],
  ["a lower amount", "basket.hold.totalMinor", "1", "the basket costs 2430 cents"],
  [
    "a released hold",
    "basket.hold.id",
    "(await buyer.releaseHold(basket.hold.id)).hold.id",
    "the basket is released",
  ],
] as const;

test("the example programs of docs/build/own-shop.md work as documented, even while leaders are killed", async (t) => {
  const examples = readExamples();
  const example = (name: string): ExampleFile => present(examples.get(name), name);
  const folder = temporaryDirectory(t);
  assert.equal((await bazaar("init", folder, ...documentedArguments("init ."))).code, 0);
  const settings = ["--config", join(folder, "bazaar.json"), ...documentedArguments("up")];
  const market = await startMarket(t, {
    catalogs: 0,
    words: [...settings, "--allow-private-webhooks"],
  });
  const { url, directory } = market;
  const addKey = async (name: string): Promise<string> => {
    const { stdout } = await market.run("key", "add", name, ...documentedArguments(`key add ${name}`));
    return present(/bzk_\S+/.exec(stdout)?.[0], "the key's secret");
  };
  const keys = { CHECKOUT_KEY: await addKey("web"), READ_KEY: await addKey("books") };
  assert.equal((await fetch(`${url}/orders/0`)).status, 401);
  linkPackages(directory);
  for (const [name, { text }] of examples)
    writeFileSync(market.file(name), text.replaceAll(localUrlPattern, url));
  const sale = readFileSync(new URL("../../../examples/tea-shop/sale.mjs", import.meta.url), "utf8");
  writeFileSync(market.file("sale.mjs"), sale.replaceAll(localUrlPattern, url));
  const start = (name: string) => {
    const child = spawn(process.execPath, ["--disable-warning=ExperimentalWarning", name], {
      cwd: directory,
      env: { ...process.env, ...keys },
      stdio: ["ignore", "pipe", "pipe"],
    });
    registerCleanup(t, () => hasExited(child) || child.kill("SIGKILL"));
    return child;
  };
  const run = async (name: string): Promise<string> => {
    const { code, stdout, stderr } = await waitForExit(start(name));
    assert.equal(code, 0, `${name}: ${stdout}${stderr}`);
    return stdout;
  };
  const client = new BazaarClient({ url, token: keys.READ_KEY });
  registerCleanup(t, () => client.close());

  await runSuccessfully(market, "import", market.file("items.csv"));
  const port = await choosePort();
  const { stdout: added } = await market.run("webhook", "add", `http://127.0.0.1:${port}/changes`);
  const [, id = "", secret = ""] = /^webhook (\d+) gets .*\nsecret .*: (whsec_\S+)\n$/.exec(added) ?? [];
  assert.notEqual(secret, "", added);
  const webhookAddedAt = performance.now();
  const followed = collectOutput(start("follow.mjs"));
  for (const name of ["checkout.mjs", "refund.mjs"]) assert.equal(await run(name), example(name).prints);

  const selling = run("sale.mjs");
  // The promise is awaited below. This handler only prevents an unhandled rejection until then.
  selling.catch(() => {});
  await eventually("the first buyer", async () => (await client.orders({ after: 0 })).orders.length > 0);
  const first = await market.killOrPauseLeader("kill");
  await market.waitForLeaderOtherThan(first);
  // At full depth, keep the webhook receiver down for a minute, so that the retry backoff grows.
  if (isFullDepth) await sleep(60_000);
  const receiver = await startReceiver({ after: (cleanup) => registerCleanup(t, cleanup) }, { port, secret });
  await market.killOrPauseLeader("kill");
  const said = await selling;

  const [, left, sold] = /^(\d+) left \+ 0 held \+ (\d+) sold = 150 of 150$/m.exec(said) ?? [];
  assert.ok(Number(sold) > 0, said);
  const found = await client.item("Golden Needle");
  assert.ok(found.kind === "found");
  assert.deepEqual([found.item.quantity, found.item.held], [Number(left), 0]);
  let units = 0;
  for await (const { lines, status } of client.eachOrder({ name: "Golden Needle" }))
    if (status === "filled") units += present(lines[0], "a line").quantity;
  assert.equal(units, Number(sold));

  const expected: string[] = [];
  const seen: string[] = [];
  for (let after = "0"; ;) {
    const { changes, next } = await client.changes({ after, limit: 1_000 });
    if (changes.length === 0) break;
    for (const change of changes) {
      seen.push(change.id);
      if (change.position > Number(id)) expected.push(change.id);
    }
    after = next;
  }
  const longestPauseMs = retryPauseMs(performance.now() - webhookAddedAt, () => 1);
  await eventually(
    "all deliveries",
    () => receiver.lines.length >= expected.length,
    longestPauseMs + deliveryTimeoutMs,
  );
  assert.deepEqual(receiver.lines, expected);
  const lines = (): readonly string[] => followed.stdout.trimEnd().split("\n");
  await eventually("the follower", () => lines().length >= seen.length);
  assert.deepEqual(lines(), seen);
  assert.equal(await market.findReplicaDifferences("--deep"), "");

  const shop = new BazaarClient({ url, token: keys.CHECKOUT_KEY });
  registerCleanup(t, () => shop.close());
  let buyers = 0;
  /**
   * Runs the example checkout.mjs for a new buyer, after replacing the text `from` with `to` in its source. `meanwhile`
   * is JavaScript that runs during the payment. Returns the program's output and the buyer's orders.
   */
  const checkOut = async (meanwhile: string, from: string, to: string, earlier = "undefined") => {
    const customer = `ada-${++buyers}`;
    const server = example("server.mjs")
      .text.replace(
        '(hold) => ({ reference: "payment-17", totalMinor: hold.totalMinor, version: hold.version });',
        `({ id, totalMinor, version }) => { const reference = "payment-17"; ${meanwhile}; return { reference, totalMinor, version }; };`,
      )
      .replace("(id) => payments.get(id);", `(id) => ${earlier};`);
    const program = example("checkout.mjs")
      .text.replace(from, to)
      .replace("Golden Needle", "Sencha")
      .replaceAll('"ada"', `"${customer}"`);
    writeFileSync(market.file("server.mjs"), server.replaceAll(localUrlPattern, url));
    writeFileSync(market.file("checkout.mjs"), program.replaceAll(localUrlPattern, url));
    return { said: await run("checkout.mjs"), orders: (await shop.orders({ customer })).orders };
  };
  assert.equal((await shop.orders({ customer: "ada", reference: "payment-17" })).orders.length, 1);

  for (const [what, meanwhile, outcome] of eventsDuringPayment) {
    await t.test(
      `the example server.mjs gives the buyer ${outcome} if ${what} during the payment`,
      async () => {
        const expiresIn = what.includes("expires") ? 6 : 600;
        const { said, orders } = await checkOut(meanwhile, "expiresIn: 600", `expiresIn: ${expiresIn}`);
        const expected =
          outcome === "the goods"
            ? [`order ${orders[0]?.number} for 2430 cents\n`, 1]
            : ["2430 cents returned\nthe basket is gone\n", 0];
        assert.deepEqual([said, orders.length], expected);
      },
    );
  }
  const paid = (totalMinor: number, isRefunded = false): string =>
    `(${JSON.stringify({ reference: "payment-17", totalMinor, version: 1, isRefunded })})`;
  await t.test(
    "the example server.mjs refunds a payment and places no order if the basket's total increased after the buyer paid",
    async () => {
      assert.deepEqual(await checkOut('console.log("charged")', "basket.hold.totalMinor", "650", paid(650)), {
        said: "650 cents returned\nthe basket is gone\n",
        orders: [],
      });
    },
  );
  await t.test(
    "the example server.mjs creates an order if an earlier checkout attempt was already paid, even though its hold has been released",
    async () => {
      const released = "(await buyer.releaseHold(basket.hold.id)).hold.id";
      const { said, orders } = await checkOut(
        'console.log("charged")',
        "basket.hold.id",
        released,
        paid(2430),
      );
      assert.deepEqual([said, orders.length], [`order ${orders[0]?.number} for 2430 cents\n`, 1]);
    },
  );
  await t.test(
    "the example server.mjs refunds a second payment for one hold, and keeps the first payment's order",
    async () => {
      const first = 'await client.settlePayment(id, { reference: "first", totalMinor, version })';
      const { said, orders } = await checkOut(first, "", "");
      assert.match(said, /^2430 cents returned/);
      assert.partialDeepStrictEqual(orders, [{ reference: "first", status: "filled" }]);
    },
  );
  await t.test(
    "the example server.mjs asks for a manual check if a payment refers to an unknown hold",
    async () => {
      await assert.rejects(
        checkOut("", "basket.hold.id", '"0".repeat(32)', paid(2430)),
        /Error: check the payment for hold 0{32} manually/,
      );
    },
  );
  await t.test("the example server.mjs places no order for a payment that was already refunded", async () => {
    assert.deepEqual(await checkOut('console.log("charged")', "", "", paid(2430, true)), {
      said: "the payment was refunded\n",
      orders: [],
    });
  });
  for (const [what, from, to, answer] of dishonestRequests) {
    await t.test(
      `the example server.mjs neither charges nor places an order when the browser sends ${what}`,
      async () => {
        assert.deepEqual(await checkOut('console.log("charged")', from, to), {
          said: `${answer}\n`,
          orders: [],
        });
      },
    );
  }
  // This case comes last, because it sells out an item that the others need.
  await t.test(
    "the example server.mjs refunds a payment if the hold was released and its units were sold to somebody else",
    async () => {
      const stockOf = async (name: string): Promise<readonly [free: number, held: number]> => {
        const result = await client.item(name);
        assert.ok(result.kind === "found");
        return [result.item.quantity, result.item.held ?? 0];
      };
      const [sencha] = await stockOf("Sencha");
      const assam = await stockOf("Assam");
      // Release the hold and sell all but one unit of Sencha. The basket needs two, so its payment must be refused.
      const sellOut = `await client.releaseHold(id); await client.order({ name: "Sencha", quantity: ${sencha - 1} })`;
      assert.deepEqual(await checkOut(sellOut, "", ""), {
        said: "2430 cents returned\nthe basket is gone\n",
        orders: [],
      });
      assert.equal((await stockOf("Sencha"))[0], 1);
      assert.deepEqual(await stockOf("Assam"), assam, "the refused payment takes no part of the basket");
    },
  );
});
