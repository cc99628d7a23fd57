/**
 * Compares the replies to imports with those of release 0.9, which runs beside today's code. A reply may gain fields and
 * warnings. Every other difference must be listed in `corrected-replies.ts`.
 *
 * `scenarios.jsonl.gz` has the requests and files of that release's tests, one market on each line. Each file is sent as
 * the test sent it, and as a dry run of other jobs. `BAZAAR_TEST_FILES=DIRECTORY` sends that directory's files instead.
 */
import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { gunzipSync } from "node:zlib";
import { testSeed } from "../../scripts/test-seed.ts";
import { byDepth } from "../../src/lib/depth.test-support.ts";
import {
  startWorld,
  type WorldOptions,
} from "../../src/processes/frontend/test-support/fake-world.test-support.ts";
import { checkOutRelease, needsRelease, programPaths } from "../payouts/old-release.ts";
import { isCorrected, withoutSkuColumnOffer } from "./corrected-replies.ts";
import { replyDifferences } from "./reply-differences.ts";

/** A request's method and path, and its body. A body that is not UTF-8 is in base 64. */
type Step = readonly [request: string, body: string, encoding?: "base64"];

interface Scenario {
  readonly options?: WorldOptions;
  readonly steps: readonly Step[];
}

const dryRuns = [
  ...["", "&job=edit", "&job=receive&delivery=Probe", "&job=count", "&delivery=Probe", "&setStock=true"].map(
    (job) => `POST /stocks/import?dryRun=true${job}`,
  ),
  "POST /to-ship/import?dryRun=true",
];

const directory = process.env.BAZAAR_TEST_FILES;

/** A full run takes all scenarios, and every dry run for each file. Otherwise the seed chooses one share of each. */
const shares = directory ? 1 : byDepth(24, 8, 1);
const dryRunsPerFile = shares === 1 ? dryRuns.length : 1;

function loadScenarios(): Scenario[] {
  if (directory)
    return readdirSync(directory, { recursive: true, withFileTypes: true })
      .filter(({ name }) => /\.(?:csv|xlsx)$/.test(name))
      .map(({ parentPath, name }) => {
        const step = [
          "POST /stocks/import",
          readFileSync(join(parentPath, name), "base64"),
          "base64",
        ] as const;
        return { steps: [step, step] };
      });
  const text = gunzipSync(readFileSync(join(import.meta.dirname, "scenarios.jsonl.gz"))).toString();
  return text
    .trim()
    .split("\n")
    .map((line) => JSON.parse(line) as Scenario);
}

async function send(url: string, [request, text, encoding]: Step): Promise<object> {
  const [method = "", path = ""] = request.split(" ");
  const headers = { "content-type": path.includes("/import") ? "text/csv" : "application/json" };
  const body = text === "" ? null : Buffer.from(text, encoding);
  const response = await fetch(url + path, { method, headers, body });
  const reply = (await response.text()).replace(/20\d\d-[\d-]{5}T[\d:]{8}\.\d{3}Z/g, "TIME");
  const lines = reply.split("\n").flatMap((line) => (line === "" ? [] : JSON.parse(line)));
  return { status: response.status, ...(method === "GET" ? { lines } : lines[0]) };
}

test(
  "imports reply as in release 0.9, but for added facts, added warnings and corrections",
  needsRelease("0.9"),
  async (t) => {
    const release = checkOutRelease(t, "0.9", programPaths);
    const old: { startWorld: typeof startWorld } = await import(
      new URL("src/processes/frontend/testing/fake-world.test-support.ts", release).href
    );
    const unexplained: string[] = [];
    let [turn, compared] = [testSeed, 0];
    for (const [i, { options, steps }] of loadScenarios().entries()) {
      if (i % shares !== testSeed % shares) continue;
      const worlds = [await old.startWorld(options), await startWorld(options)];
      const sendToBoth = (step: Step) => Promise.all(worlds.map(({ url }) => send(url, step)));
      /** Returns whether both markets gave the same status. */
      const compare = async (step: Step): Promise<boolean> => {
        const [before, now] = (await sendToBoth(step)) as [{ status: number }, { status: number }];
        const [request, file] = step;
        compared++;
        for (const difference of replyDifferences(before, withoutSkuColumnOffer(now)))
          if (!isCorrected({ request, file, ...difference }))
            unexplained.push(
              JSON.stringify({ scenario: i + 1, request, file: file.slice(0, 200), ...difference }),
            );
        return before.status === now.status;
      };
      try {
        for (const step of [...steps, ["GET /stocks?format=jsonl", ""] as const]) {
          const [request, ...body] = step;
          if (request.includes("/import"))
            for (let left = dryRunsPerFile; left > 0; left--)
              await compare([dryRuns[turn++ % dryRuns.length] as string, ...body]);
          if (!/^GET|\/import/.test(request)) await sendToBoth(step);
          // Once only one market has accepted a file, their later replies say nothing.
          else if (!(await compare(step))) break;
        }
      } finally {
        await Promise.all(worlds.map((world) => world.close()));
      }
    }
    t.diagnostic(`${compared} replies were compared.`);
    assert.equal(unexplained.length, 0, `${unexplained.length} differences:\n${unexplained.join("\n")}`);
  },
);

test("the comparison accepts added fields and warnings, and nothing else", () => {
  const before = { added: 1, problems: [{ line: 2 }], warningCount: 1, warnings: [{ warning: "A" }] };
  const paths = (now: object): string[] =>
    replyDifferences(before, { ...before, ...now }).map(({ path }) => path);
  const warnings = [{ warning: "B" }, { warning: "A", code: "a" }];
  assert.deepEqual(paths({ problems: [{ line: 2, code: "b" }], warningCount: 2, warnings }), []);
  assert.deepEqual(paths({ added: 2, problems: [{ line: 2 }, { line: 3 }] }), ["added", "problems"]);
  assert.deepEqual(paths({ problems: [{}], warningCount: 0, warnings: [] }), [
    "problems.line",
    "warningCount",
    "warnings",
  ]);
});
