import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, describe, test } from "node:test";
import { CommandFailure } from "../../lib/command-line/command-failure.ts";
import { longTest } from "../../lib/depth.test-support.ts";
import { marketHash } from "../../processes/supervisor/data-directory/cluster-file.ts";
import { chooseMarket } from "./market-choice.ts";
import { matchesStoredMarket } from "./market-comparison.ts";

describe("the --market flag", () => {
  const directory = mkdtempSync(join(tmpdir(), "bazaar-choice-"));
  const file = join(directory, "my-market.json");
  after(() => rmSync(directory, { recursive: true }));

  async function refusal(choice: string): Promise<CommandFailure> {
    try {
      await chooseMarket(choice);
    } catch (error) {
      assert.ok(error instanceof CommandFailure);
      return error;
    }
    return assert.fail("it was taken");
  }

  test("--market accepts the name of a built-in market, or the path of a market file", async () => {
    assert.equal((await chooseMarket("books")).resource, "books");
    const items = [{ name: "Rose", price: 4.5, quantity: 10 }];
    writeFileSync(file, JSON.stringify({ name: "garden", resource: "plants", items }));
    assert.equal((await chooseMarket(file)).items[0]?.priceMinor, 450);
  });

  test("--market accepts the example file in docs/build/market-files.md", async () => {
    const guide = readFileSync(new URL("../../../docs/build/market-files.md", import.meta.url), "utf8");
    writeFileSync(file, /^```json\n([\s\S]*?)^```/m.exec(guide)?.[1] ?? "");
    assert.equal((await chooseMarket(file)).name, "garden");
  });

  test("for an unknown --market name, the error lists the built-in markets and suggests the most similar one", async () => {
    const { message, advice } = await refusal("stokcs");
    assert.match(
      message,
      /^--market stokcs is neither .* \(stocks, numbered-stocks, toys, books\) nor a file that can be read: ENOENT/,
    );
    assert.deepEqual(advice, ["Did you mean --market stocks?"]);
    assert.match((await refusal(directory)).message, /nor a file that can be read: EISDIR/);
  });

  test("the error for a market file with invalid JSON says where the mistake is", async () => {
    for (const [text, where] of [
      ["", /Unexpected end/],
      ['{\n  "name": "x",\nx}', /line 3 column 1/],
    ] as const) {
      writeFileSync(file, text);
      const { message } = await refusal(file);
      assert.ok(message.startsWith(`${file} is not JSON: `), message);
      assert.match(message, where);
    }
  });

  const garden = { name: "garden", resource: "plants" };

  test("a market file may have a byte order mark, and combining accents in item names are normalized", async () => {
    const items = [{ name: "Ka\u0308se", price: 4.5, quantity: 10 }];
    writeFileSync(file, `\ufeff${JSON.stringify({ ...garden, items })}`);
    assert.equal((await chooseMarket(file)).items[0]?.name, "Käse");
  });

  test("a market file may have comments, and still matches the market that was created from it", async () => {
    const text =
      '// Ours\n{"name": "garden", "resource": "plants", /* soon */ "items": [{"name": "Rose", "price": 4, "quantity": 1},]}';
    writeFileSync(file, text);
    assert(matchesStoredMarket({ market: await chooseMarket(file) }, Buffer.from(text)));
  });

  test("a market file in Latin-1 is refused, with the first invalid byte and its line", async () => {
    const items = [{ name: "Käse", price: 4.5, quantity: 10 }];
    writeFileSync(file, JSON.stringify({ ...garden, items }), "latin1");
    assert.match((await refusal(file)).message, /my-market\.json has bytes of another encoding.* in line 1/);
  });

  test("duplicate fields in a market file are reported together with its other problems", async () => {
    writeFileSync(
      file,
      '{"name": "garden", "resource": "plants", "items": [{"name": "Rose", "price": "4,50", "quantity": 1, "quantity": 2}]}',
    );
    assert.equal(
      (await refusal(file)).message,
      `${file} is not a valid market file:\n` +
        "  items[0].quantity appears twice; remove one of them\n" +
        "  items[0].price is a text; write 4.5 without quotes",
    );
  });

  test("an existing market still accepts its original definition file, even if that file would now be invalid for a new market", async () => {
    const market = {
      ...garden,
      currency: "EUE",
      sides: ["buy"],
      items: [{ name: "K\ufffdse  ", priceMinor: 450, quantity: 1 }],
    } as const;
    const cluster = { format: 1, cluster: "0".repeat(32), engine: "embedded", orders: 3 };
    writeFileSync(
      join(directory, "cluster.json"),
      JSON.stringify({ ...cluster, market, marketHash: marketHash(market) }),
    );
    const items = [{ name: "Käse  ", price: 4.5, quantity: 1 }];
    writeFileSync(file, JSON.stringify({ ...garden, currency: "EUE", items }), "latin1");
    assert.deepEqual(await chooseMarket(file, directory), market);
    assert.match((await refusal(file)).message, /has bytes of another encoding/);
  });

  longTest(
    "a large market file is compared with the existing market, and is parsed again only if it was edited",
    async () => {
      const item = { name: "Rose", priceMinor: 450, quantity: 1 };
      // "EUE" is not a valid currency, so parsing this file would fail. The file is accepted only if it is recognized
      // as unchanged, and is therefore not parsed.
      const market = { ...garden, currency: "EUE", sides: ["buy"], items: [item] } as const;
      const cluster = { format: 1, cluster: "0".repeat(32), engine: "embedded", orders: 3 };
      writeFileSync(
        join(directory, "cluster.json"),
        JSON.stringify({ ...cluster, market, marketHash: marketHash(market) }),
      );
      const write = (value: object): void => writeFileSync(file, JSON.stringify(value).padEnd(2 ** 21));
      write(market);
      assert.deepEqual(await chooseMarket(file, directory), market);
      write({ ...market, currency: "EUR" });
      assert.equal((await chooseMarket(file, directory)).currency, "EUR");
    },
  );

  longTest("--market /dev/zero is refused at the file size limit instead of being read forever", async () => {
    assert.match((await refusal("/dev/zero")).message, /^\/dev\/zero has more than 256 MiB/);
  });

  test("an invalid market file's error lists up to fifty problems with their JSON paths, and counts the rest", async () => {
    writeFileSync(
      file,
      JSON.stringify({ name: "x", resource: "Things", items: [{ name: "", priceMinor: 1, quantity: 1 }] }),
    );
    assert.equal(
      (await refusal(file)).message,
      `${file} is not a valid market file:\n` +
        "  resource must be a word of 1 to 32 letters a to z\n" +
        "  items[0].name is empty; it must be a text of 1 to 128 characters",
    );
    writeFileSync(file, JSON.stringify({ name: "x", resource: "things", items: new Array(60).fill(7) }));
    assert.match((await refusal(file)).message, /\n {2}and 190 more$/);
  });
});
