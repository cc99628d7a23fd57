import assert from "node:assert/strict";
import { test } from "node:test";
import { bypassProxy } from "./bypass-proxy.ts";

test("bypassProxy keeps the user's exceptions, and adds only loopback and the given hosts, once", (t) => {
  const { env } = process;
  t.after(() => Object.assign(process, { env }));
  const added = "localhost,127.0.0.1,[::1],own";
  for (const [given, expected] of [
    [{}, added],
    [{ NO_PROXY: "a,.b" }, `a,.b,${added}`],
    [{ NO_PROXY: "a", no_proxy: "b" }, `b,${added}`],
    [{ no_proxy: added }, added],
    [{ no_proxy: "*" }, "*"],
  ] as const) {
    process.env = { ...given };
    bypassProxy("own");
    assert.equal(process.env.no_proxy, expected);
  }
});
