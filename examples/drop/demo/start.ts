/**
 * `npm run drop`: starts a new market with a sale, a mock Stripe server, and the example shop. Ctrl-C stops them all,
 * and deletes their data.
 */
import { type ChildProcess, spawn } from "node:child_process";
import { randomUUID } from "node:crypto";
import { once } from "node:events";
import { existsSync, mkdirSync, rmSync } from "node:fs";
import { createServer } from "node:net";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { BazaarClient } from "bazaar";
import { bypassProxy } from "../../../src/lib/bypass-proxy.ts";
import { simulateBuyer } from "./crowd.ts";
import { type Options, readOptions, usage } from "./options.ts";
import { StripeStandIn } from "./stripe-stand-in.ts";

const localPath = (path: string): string => join(import.meta.dirname, path);
const childExits = new Map<ChildProcess, Promise<unknown>>();
const stopRequest = Promise.withResolvers<void>();
for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"]) process.on(signal, () => stopRequest.resolve());
process.on("exit", () => {
  for (const child of childExits.keys()) child.kill();
});

/** Starts a program, and resolves to the address in its `ready` line. If the program exits, the whole demo stops. */
function startProgram(
  name: string,
  words: readonly string[],
  variables: object,
  isQuiet = false,
): Promise<string> {
  // Drop the BAZAAR_* variables: they may configure another market, such as its backup archive, and must not affect the
  // demo.
  const inherited = Object.entries(process.env).filter(([variable]) => !variable.startsWith("BAZAAR_"));
  const child = spawn(process.execPath, [...process.execArgv, ...words], {
    env: { ...Object.fromEntries(inherited), ...variables },
    stdio: ["ignore", "pipe", "inherit"],
  });
  const exited = once(child, "exit").then(() => stopRequest.reject(new Error(`The ${name} has stopped.`)));
  childExits.set(child, exited);
  return new Promise((resolve) => {
    createInterface(child.stdout).on("line", (line) => {
      const [, url] = /^ready.*: (http\S+)$/.exec(line) ?? [];
      if (url !== undefined) resolve(url);
      else if (!isQuiet) console.log(line);
    });
  });
}

async function startDemo({ port, data, opensIn, crowd, usesStripe }: Options): Promise<void> {
  const shopUrl = `http://127.0.0.1:${port}`;
  const probe = createServer().listen(port, "127.0.0.1");
  await once(probe, "listening").catch((error: Error) => {
    throw new Error(`The shop cannot use port ${port} (${error.message}). Choose another with --port.`);
  });
  probe.close();

  const token = randomUUID();
  const up = [
    localPath("../../../bin/bazaar.mjs"),
    "up",
    "--market",
    localPath("market.json"),
    "--data",
    data,
    "--port",
    "0",
  ];
  const access = ["--access", "shop", "--allow-origin", shopUrl];
  const holds = ["--longest-hold", `${14 * 86_400}`, "--offer-seconds", "900"];
  const marketUrl = await startProgram("market", [...up, ...access, ...holds], { BAZAAR_TOKEN: token }, true);

  const operator = new BazaarClient({ url: marketUrl, token });
  const key = await operator.addKey({ name: "shop", scopes: ["checkout", "read"] });
  if (key.kind === "refused") throw new Error(key.message);
  const ownerKey = await operator.addKey({ name: "owner", scopes: ["admin"] });
  if (ownerKey.kind === "refused") throw new Error(ownerKey.message);

  const standIn = usesStripe ? undefined : await StripeStandIn.start(`${shopUrl}/stripe`);
  await startProgram("shop", [localPath("../shop/server.ts")], {
    SHOP_URL: shopUrl,
    PORT: port,
    BAZAAR_URL: marketUrl,
    BAZAAR_KEY: key.secret,
    SALE: "drop",
    POSITION_FILE: join(data, "shop-position.txt"),
    STRIPE_URL: standIn?.url ?? "https://api.stripe.com",
    ...(standIn && { STRIPE_SECRET_KEY: standIn.secretKey, STRIPE_WEBHOOK_SECRET: standIn.webhookSecret }),
  });

  const opensAt = new Date(Date.now() + 1_000 * opensIn).toISOString();
  const sale = await operator.addSale({ name: "drop", products: ["Tern 01"], opensAt, admissionSeconds: 60 });
  if (sale.kind === "refused") throw new Error(sale.message);
  console.log(`market    ${marketUrl} (npx --no-install bazaar status --data ${data})`);
  console.log(`payments  ${standIn?.url ?? "at Stripe, in test mode"}`);
  console.log(`shop      ${shopUrl} opens in ${opensIn} s. A private window is a second buyer.`);
  console.log(`office    ${marketUrl}/office`);
  console.log(`key       ${ownerKey.secret} (sign in to the office with it)`);
  for (let i = 0; i < crowd; i++)
    simulateBuyer(shopUrl).catch((error: unknown) => console.error(`a simulated buyer gave up: ${error}`));
}

function readOptionsAndCreateDirectory(): Options {
  try {
    const options = readOptions();
    if (options === undefined) {
      console.log(usage);
      process.exit(0);
    }
    if (existsSync(options.data))
      throw new Error(
        `${options.data} already exists, but the demo creates a new market each time. Delete that directory, or choose another with --data.`,
      );
    mkdirSync(options.data, { recursive: true, mode: 0o700 });
    return options;
  } catch (error) {
    console.error(`${(error as Error).message}\n\n${usage}`);
    process.exit(2);
  }
}

const options = readOptionsAndCreateDirectory();
bypassProxy();
startDemo(options).catch(stopRequest.reject);
await stopRequest.promise.catch((error: Error) => {
  console.error(error.message);
  process.exitCode = 1;
});
for (const [child, exited] of [...childExits].reverse()) {
  child.kill();
  await exited;
}
rmSync(options.data, { recursive: true, force: true });
process.exit();
