/**
 * Calls every route as every kind of caller, in every access mode of a market. The expected results are the table in
 * expected-permissions.md.
 */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { describe, test } from "node:test";
import { byDepth } from "../../../lib/depth.test-support.ts";
import { operationalRoutes } from "../../../processes/frontend/server/operations.ts";
import { startWorldForTest } from "../../../processes/frontend/test-support/fake-world.test-support.ts";
import { featureApis } from "../index.ts";
import {
  addKey,
  bearer,
  buyerTokenHeaders,
  jsonRequest,
  localTokenHeaders,
  setAccess,
} from "./access.test-support.ts";

const tableText = readFileSync(new URL("./expected-permissions.md", import.meta.url), "utf8");
const permissionRows = [...tableText.matchAll(/^\| (`[A-Z]+ \/[^|]*)\|(.*)\|$/gm)].flatMap(
  ([, calls = "", cells = ""]) => {
    const [strangers = "", buyer, read, checkout, stock, fulfill] = cells
      .split("|")
      .map((cell) => cell.trim());
    const may = { buyer, read, checkout, stock, fulfill, admin: "yes", local: "yes", token: "yes" };
    return Array.from(calls.matchAll(/`(\w+) (\S+)`/g), ([, method = "", path = ""]) => ({
      method,
      path,
      strangers,
      may,
    }));
  },
);

test("the permissions table in expected-permissions.md lists every route", () => {
  const routes = [...featureApis.flatMap(({ routes }) => routes), ...operationalRoutes];
  assert.deepEqual(
    [...new Set(permissionRows.map(({ method, path }) => `${method} ${path.replace(/\?.*/, "")}`))].sort(),
    routes.map(({ method, path }) => `${method} ${path.replace("{items}", "items")}`).sort(),
  );
});

const accessSetups = [
  { kind: "open", hasToken: false, strangers: ["private", "shop", "open", "no token"] },
  { kind: "open", hasToken: true, strangers: ["private", "shop", "open"] },
  { kind: "open", hasToken: false, proxy: { via: "1.1 proxy" }, strangers: ["private", "shop", "open"] },
  { kind: "shop", hasToken: false, strangers: ["private", "shop"] },
  { kind: "shop", hasToken: true, strangers: ["private", "shop"] },
  { kind: "private", hasToken: true, strangers: ["private"] },
];

// These tests run one at a time. Their markets share a thread, so one that renders a page could make another's read
// time out.
describe("each kind of caller may call exactly the routes that the table in expected-permissions.md allows", () => {
  for (const { kind, hasToken, proxy, strangers } of byDepth(
    accessSetups.filter((_, i) => i === 2 || i === 4),
    accessSetups,
  )) {
    test(`every route enforces its documented permissions with ${kind} access, ${hasToken ? "with" : "without"} BAZAAR_TOKEN${proxy ? ", behind a proxy" : ""}`, async (t) => {
      const world = await startWorldForTest(t, {
        ...(hasToken && { token: "sesame" }),
        cache: 64,
        prepare: ({ leases }) => {
          leases.remainingMs = 2_000;
        },
      });
      const checkout = await addKey(world, "checkout");
      const callers = {
        stranger: {},
        buyer: await buyerTokenHeaders(checkout, "ann"),
        read: bearer((await addKey(world, "read")).secret),
        checkout: bearer(checkout.secret),
        stock: bearer((await addKey(world, "stock")).secret),
        fulfill: bearer((await addKey(world, "fulfill")).secret),
        admin: bearer((await addKey(world, "admin")).secret),
        local: localTokenHeaders,
        ...(hasToken && { token: bearer("sesame") }),
      };
      await setAccess(world, { kind, requestsPerBuyer: 0, requestsPerAddress: 0 });
      const wrong: string[] = [];
      for (const [i, row] of permissionRows.entries()) {
        // Use a malformed body or id, so that the request changes nothing. It is refused only after the permission
        // check.
        const path = row.path.replace(":name", "FishCo").replace(/:\w+/, "x");
        const spellings = [
          path.replace("/items", "/stocks"),
          `/api${path.replace("/items", "/stocks")}`,
          `/api/-${path}`,
        ];
        for (const [j, [name, headers]] of Object.entries(callers).entries()) {
          const body = row.method === "GET" ? undefined : { unknown: 1 };
          // Send the request twice, so that the second may be answered directly from the cache.
          for (const url of [spellings[0], spellings[(i + j) % spellings.length]].slice(
            byDepth(1, kind === "private" ? 0 : 1, 0),
          )) {
            const response = await fetch(
              world.url + url,
              jsonRequest(row.method, { ...headers, ...proxy }, body),
            );
            await response.arrayBuffer();
            const may =
              name === "stranger" ? strangers.includes(row.strangers) : Reflect.get(row.may, name) !== "";
            const found = [401, 403, 429, 503].includes(response.status) ? response.status : "allowed";
            if (found !== (may ? "allowed" : name === "stranger" ? 401 : 403))
              wrong.push(`${name}: ${row.method} ${url}: ${found}`);
          }
        }
      }
      assert.deepEqual(wrong, []);
    });
  }
});
