/** Tests the PyRO wire against the real Pyro5 and serpent, in both directions. */
import assert from "node:assert/strict";
import { type ChildProcess, execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { type TestContext, test } from "node:test";
import { promisify } from "node:util";
import * as fc from "fast-check";
import { PyroConnection } from "../../published/pyro/connection.ts";
import {
  anyValue,
  callOf,
  never,
  openProxy,
  serveObject,
} from "../../published/pyro/fixture.test-support.ts";
import { parseLiteral, Tuple, writeLiteral } from "../../published/pyro/literal.ts";
import { testSeed } from "../../scripts/test-seed.ts";
import { byDepth } from "../../src/lib/depth.test-support.ts";
import { tryDecode } from "../fuzz/target.ts";
import { needsPyro, pyroPython } from "./python.test-support.ts";

const sampling = { seed: testSeed, numRuns: byDepth(500, 2_000, 20_000) };

/** Runs a script with the variable `given`, and returns what it prints. */
async function runPython(script: string, given: unknown): Promise<string> {
  const source = `import json, sys, serpent\ngiven = json.load(sys.stdin.buffer)\n${script}`;
  const run = promisify(execFile)(pyroPython(), ["-I", "-c", source], {
    maxBuffer: 2 ** 28,
    timeout: 120_000,
  });
  run.child.stdin?.end(JSON.stringify(given));
  return (await run).stdout;
}

/** Starts a Python server, and waits until it prints its URI. */
async function startPython(
  t: TestContext,
  ...words: string[]
): Promise<{ child: ChildProcess; host: string; port: number }> {
  const child = spawn(pyroPython(), ["-I", "-u", ...words], { stdio: ["ignore", "pipe", "inherit"] });
  t.after(() => child.kill("SIGKILL"));
  for await (const line of createInterface(child.stdout)) {
    const port = /PYRO:.*:(\d+)$/.exec(line)?.[1];
    if (port !== undefined) return { child, host: "127.0.0.1", port: Number(port) };
  }
  throw new Error("Python exited before it printed a URI.");
}

test("serpent reads our literals, and we read serpent's", needsPyro, async () => {
  const values = await fc.sample(anyValue, sampling);
  const script =
    "print(json.dumps([serpent.dumps(serpent.loads(text.encode()), indent=i % 2).decode() for i, text in enumerate(given)]))";
  const texts: string[] = JSON.parse(await runPython(script, values.map(writeLiteral)));
  assert.deepEqual(
    texts.map((text) => parseLiteral(text)),
    values,
  );
});

test("random escapes and punctuation that we accept mean the same to serpent", needsPyro, async () => {
  const textOf = (...units: string[]): fc.Arbitrary<string> => fc.string({ unit: fc.constantFrom(...units) });
  const escapes = textOf(..."\\\\\\abfnrtvxuq0178\"'\n\r🦊", "\\x4", "\\ud83", "\\U0001f98").map(
    (text) => `'${text}'`,
  );
  const lists = textOf(..."()[],,12.e-+ \n", "None").map((text) => `[${text}]`);
  const texts = await fc.sample(
    fc.oneof(escapes, lists).filter((text) => tryDecode(() => parseLiteral(text)) !== undefined),
    sampling,
  );
  const script =
    "print(json.dumps([serpent.loads(text.encode()) for text in given]).replace('Infinity', '1e999'))";
  assert.deepEqual(
    texts.map((text) => parseLiteral(text)),
    JSON.parse(await runPython(script, texts)),
  );
});

const client = `
from unittest import TestCase
from Pyro5 import api, errors, protocol
raises = TestCase().assertRaisesRegex
port, api.config.SERIALIZER = given
shop = api.Proxy(f"PYRONAME:shop@127.0.0.1:{port}")
assert shop._pyroBind() and str(shop._pyroUri) == f"PYRO:shop@127.0.0.1:{port}"
shop._pyroGetMetadata()
assert shop._pyroMethods == {"echo", "table"}
protocol.SendingMessage.ping(shop._pyroConnection)
shop._pyroSeq = 65534
for api.config.COMPRESSION in True, False:
    assert shop.echo("é" * 500, side=None) == [["é" * 500], {"side": None}]
    with raises(errors.SerializeError, "more than 4194304 bytes"): shop.echo("x" * 9_000_000)
assert shop.table() == {"serpent": {0: (1,)}, "json": {"0": [1]}}[api.config.SERIALIZER]
assert not api.current_context.response_annotations
with raises(AttributeError, "no method"): shop._pyroInvoke("__getattr__", ("name",), None)
batch = api.BatchProxy(shop)
batch.echo()
with raises(NotImplementedError, "batches"): batch()
shop._pyroOneway.add("table")
assert shop.table() is None
api.current_context.annotations = {"ELSE": b"?", "BZAR": b'{"a":"b"}'}
assert shop.echo() == [[], {}]
assert api.current_context.response_annotations == {"BZAR": b'{"a":"b"}'}
names = api.locate_ns("127.0.0.1", port, broadcast=False)
assert names.ping() is None
assert names.lookup(name="shop", return_metadata=True)[0] == shop._pyroUri
with raises(errors.NamingError, "unknown name: other"): names.lookup("other")
with raises(errors.CommunicationError, "unknown object"): api.Proxy(f"PYRO:other@127.0.0.1:{port}")._pyroBind()
api.config.SERIALIZER = "marshal"
with raises(errors.CommunicationError, '"serpent" or "json"'): api.Proxy(shop._pyroUri)._pyroBind()
`;

for (const serializer of ["serpent", "json"]) {
  test(`a real proxy uses our name server and daemon in ${serializer}`, needsPyro, async (t) => {
    const { address } = await serveObject(t, {
      methods: ["echo", "table"],
      call: async ({ method, args, kwargs, headers }) => ({
        value: method === "echo" ? [args, kwargs] : new Map([[0, new Tuple([1])]]),
        headers,
      }),
    });
    await runPython(client, [address.port, serializer]);
  });
}

const daemon = `
import sys
from Pyro5 import api
api.config.THREADPOOL_SIZE = 40
api.config.COMPRESSION = sys.argv[2] == "localhost"
@api.expose
class Shop:
    def echo(self, value): return value
    def log(self, rows):
        import pandas
        return pandas.DataFrame({"name": ["x" * 2000] * rows, "price": float("nan")}).to_dict()
daemon = api.Daemon(host="127.0.0.1")
uri = daemon.register(Shop)
uri.host = sys.argv[2]
with api.locate_ns("127.0.0.1", int(sys.argv[1]), broadcast=False) as names: names.register("shop", uri)
print(uri)
daemon.requestLoop()
`;

test(
  "our proxy calls a real daemon through a real name server, also after a restart",
  needsPyro,
  async (t) => {
    const names = await startPython(t, "-m", "Pyro5.nameserver", "-n", "127.0.0.1", "-x", "-p", "0");
    const proxy = openProxy(t, names);
    await assert.rejects(proxy.call(undefined, never()), /NoAnswer: .*NamingError: unknown name: shop/);
    for (const host of ["0.0.0.0", "localhost"]) {
      const { child } = await startPython(t, "-c", daemon, String(names.port), host);
      assert.deepEqual(await proxy.call(undefined, never()), { value: null, headers: {} });
      assert.match(
        JSON.stringify(await proxy.call(callOf("echo"), never())),
        /builtins.TypeError.*missing 1/,
      );
      const log = await proxy.call(callOf("log", 10_000), never());
      const column = (value: unknown): unknown => ({ ...Array<unknown>(10_000).fill(value) });
      assert.deepEqual(log, {
        value: { name: column("x".repeat(2_000)), price: column(Number.NaN) },
        headers: {},
      });
      const values = await fc.sample(anyValue, { seed: testSeed, numRuns: 200 });
      const calls = values.map((value) =>
        proxy.call({ ...callOf("echo"), kwargs: { value }, headers: { trace: "1" } }, never()),
      );
      assert.deepEqual(
        await Promise.all(calls),
        values.map((value) => ({ value, headers: {} })),
      );
      child.kill("SIGKILL");
      await once(child, "exit");
      await assert.rejects(proxy.call(undefined, never()), /NoAnswer: .*ECONNREFUSED/);
    }
  },
);

test("the refusal of a real daemon without free threads is readable", needsPyro, async (t) => {
  const script = `
from Pyro5 import api
api.config.THREADPOOL_SIZE = api.config.THREADPOOL_SIZE_MIN = 1
daemon = api.Daemon(host="127.0.0.1")
print(daemon.uriFor("Pyro.Daemon"))
daemon.requestLoop()`;
  const address = await startPython(t, "-c", script);
  const first = await PyroConnection.open(address, "Pyro.Daemon", t.signal);
  t.after(() => first.close());
  await assert.rejects(
    PyroConnection.open(address, "Pyro.Daemon", t.signal),
    /refused the connection: no free workers/,
  );
});
