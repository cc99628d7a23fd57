/** A shop in which every text that reaches an export tries to be a formula. */
import assert from "node:assert/strict";
import type { TestContext } from "node:test";
import { integerBetween, seededRandom } from "../../lib/random.ts";
import { shopFor } from "../../processes/frontend/test-support/shop.test-support.ts";

export const labelsPath = "/orders?format=csv&shipping=true";

const exportPaths = [
  "/stocks?format=csv",
  "/changes?format=csv",
  "/orders?format=csv&revenue=true",
  "/orders?format=csv&payments=true",
  "/orders?format=csv&payments=true&breakdown=parts",
  "/orders?format=csv&payments=true&breakdown=taxes",
  labelsPath,
];

const printable = [",", ";", '"', "'", " ", "a", ",", ";"];
/** Only metadata may contain these characters. */
const unprintable = ["\n", "\r", "\r\n", "\t", "\0", "\v", "\u0085", "\u2028", "\ufeff"];

interface FormulaShop extends Awaited<ReturnType<typeof shopFor>> {
  readonly addresses: readonly string[];
  download(path: string): Promise<string>;
  /** Every export, with each separator that it can have. */
  files(): Promise<readonly { path: string; separator: string; text: string }[]>;
}

export async function shopWithFormulas(t: TestContext, seed: number, orders: number): Promise<FormulaShop> {
  const shop = await shopFor(t);
  const random = seededRandom(seed);
  const pick = (all: readonly string[]): string => all[integerBetween(random, 0, all.length - 1)] ?? "";
  let count = 0;
  const draw = (fillers = printable): string => {
    const filler = (): string =>
      Array.from({ length: integerBetween(random, 0, 3) }, () => pick(fillers)).join("");
    const formula = (): string => `${filler()}${pick(["=", "=", "=", "+", "-", "@"])}6*7${pick(fillers)}`;
    return `${formula()}${formula()}x${count++}`.replace(/ +/g, " ").trim();
  };
  const addresses: string[] = [];
  for (let order = 0; order < orders; order++) {
    const [name, location] = [draw(), draw()];
    if (order < 4) await shop.ok("POST /locations", { name: location });
    const texts = { sku: draw().replaceAll(" ", ""), title: draw(), topic: draw() };
    await shop.add(name, { ...texts, priceMinor: 1250, quantity: 5, requiresShipping: true });
    if (order < 4)
      await shop.ok("POST /transfers", { lines: [{ name, quantity: 5 }], from: "default", to: location });
    const anyText = (): string => draw([...printable, ...unprintable]);
    const address = ["1 High St\n=6*7;", "+49 170 1"][order] ?? anyText();
    addresses.push(address);
    await shop.ok("POST /orders", {
      lines: [{ name, quantity: 2 }],
      customer: draw(),
      reference: draw(),
      metadata: { address, [anyText()]: anyText(), [draw()]: anyText() },
      adjustments: [{ kind: "tax", label: draw(), amountMinor: 150 }],
    });
    await shop.ok(`POST /orders/${order}/refunds`, {
      refundMinor: 125,
      paidElsewhere: true,
      reference: draw(),
    });
  }
  const download = async (path: string): Promise<string> => {
    const reply = await fetch(shop.world.url + path);
    const text = Buffer.from(await reply.arrayBuffer()).toString();
    assert.equal(reply.status, 200, `${path}: ${text}`);
    return text;
  };
  async function files(): ReturnType<FormulaShop["files"]> {
    const all = [];
    for (const [separator, query] of Object.entries({ ",": "", ";": "&decimal=comma" }))
      for (const path of exportPaths)
        all.push({ path: path + query, separator, text: await download(path + query) });
    return all;
  }
  return { ...shop, addresses, download, files };
}
