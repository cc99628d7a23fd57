import assert from "node:assert/strict";
import { test } from "node:test";
import { formatAddress } from "../../src/lib/net/address.ts";
import { courseServers } from "../../src/protocol/course.ts";
import type { DialectName } from "../../src/protocol/dialects.ts";
import { parseAddresses } from "./addresses.ts";

/** Returns the problems, or else the addresses of orders, catalogs, front-end and Redis, with a star for "mine". */
function describe(file: unknown, system: DialectName, orders = courseServers(system).orders): string {
  const parsed = parseAddresses(file, system, orders);
  if (Array.isArray(parsed)) return parsed.join("\n");
  const tiers = parsed.tiers.map((tier) => formatAddress(tier) + (tier.isExternal ? "*" : ""));
  return [...tiers, ...(parsed.redis ? [formatAddress(parsed.redis)] : [])]
    .join(" ")
    .replaceAll("127.0.0.1:", "");
}

test("tiers that the file does not name listen on loopback, at their documents' ports", () => {
  assert.equal(describe({}, "asterix"), "9090 9092 9094 9096 8000");
  assert.equal(describe({}, "toystore"), "8010 8011 8012 8001 8003");
  assert.equal(describe({}, "flask"), "20001 20002 20003 10001 30001");
  assert.equal(describe({}, "pygmy"), "3212 3215 3211 3214 3213");
});

test("an entry gives a tier an address, marks it as the user's, or both", () => {
  const file = {
    "order-1": "http://Lab-3:80/",
    "order-2": { address: "[::1]:2", mine: true },
    "frontend-1": { mine: true },
    redis: "cache:6379",
  };
  assert.equal(describe(file, "asterix"), "lab-3:80 [::1]:2* 9094 9096 8000* cache:6379");
});

test("order servers on different hosts may share a port only if there is no leader", () => {
  const file = { "order-1": "a:1", "order-2": "b:1" };
  assert.equal(describe(file, "pygmy"), "a:1 b:1 3211 3214 3213");
  assert.match(describe(file, "flask"), /order-1 and order-2 need different ports/);
});

test("each mistake in an address file is named", () => {
  for (const [file, problem] of [
    [[], /must be one object/],
    [{ order2: "a:1" }, /did you mean "order-2"/],
    [{ "catalog-2": "a:1" }, /flask has no "catalog-2"; it has order-1/],
    [{ redis: "a:1" }, /asterix only/],
    [{ "order-1": { mine: "yes" } }, /must be true or false/],
    [{ "order-1": { port: 1 } }, /has no field "port"/],
    [{ "order-1": "localhost:10001" }, /order-1 and catalog-1 have the same address/],
  ] as const)
    assert.match(describe(file, "flask"), problem);
  for (const address of [null, 1, "a", "a:0", "a:65536", "https://a:1", "a:1/path", "1.2.3.456:1"])
    assert.match(describe({ "order-1": address }, "flask"), /must be "HOST:PORT"/);
  assert.match(describe({}, "flask", 5), /order-4 needs an address/);
});

test("pygmy has as many catalogs as its address file names, and at most eight", () => {
  assert.equal(describe({ "catalog-4": "a:1" }, "pygmy"), "3212 3215 3211 3214 3216 a:1 3213");
  assert.match(describe({ "catalog-9": "a:1" }, "pygmy"), /pygmy has no "catalog-9"/);
});
