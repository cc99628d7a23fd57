import assert from "node:assert/strict";
import { fork } from "node:child_process";
import { once } from "node:events";
import type { TestContext } from "node:test";
import { byDepth, longTest } from "../../../src/lib/depth.test-support.ts";
import type { Action, Request, Response, StoryName, SystemView, View } from "../protocol.ts";

function openPlayground(t: TestContext, mutant?: string) {
  const child = fork(new URL("child.test-support.ts", import.meta.url), {
    execArgv: ["--import", import.meta.resolve("../../sim/hooks.ts")],
    env: { ...process.env, BAZAAR_SIM_MUTANT: mutant },
    serialization: "advanced",
  });
  t.after(() => child.kill());
  const exited = new AbortController();
  child.on("exit", () => exited.abort());
  const ask = async (request: Request): Promise<View> => {
    child.send(request);
    const [response] = (await once(child, "message", { signal: exited.signal })) as [Response];
    if (response.kind === "refused") throw new Error(response.message);
    return response.view;
  };
  /** Carries out the action, and lets time pass. */
  const act = async (action: Action, ms = 0): Promise<View> => {
    await ask({ kind: "act", action });
    return await ask({ kind: "advance", ms });
  };
  const play = async (story: StoryName, seed = 1): Promise<View> => {
    let view = await ask({ kind: "start", seed, story });
    while (view.story?.state !== "ended")
      view = await (view.story?.state === "waiting"
        ? act({ kind: "next-step" })
        : ask({ kind: "advance", ms: 1_000 }));
    return view;
  };
  const replay = async ({ link = "" }: View): Promise<View> => {
    let view = await ask({ kind: "open", link });
    while (view.replay !== undefined) view = await ask({ kind: "advance", ms: 333.3 });
    return view;
  };
  return { ask, act, play, replay };
}

const buyLamp: Action = { kind: "buy", item: "Lamp", quantity: 1 };
const lookUpLamp: Action = { kind: "look-up", item: "Lamp" };
const lastAnswer = ({ requests }: SystemView): string => requests.at(-1)?.answer?.text ?? "";
const accused = ({ requests, verdict }: SystemView): readonly string[] =>
  requests.filter(({ id }) => verdict.requests.includes(id)).map(({ text }) => text);

const outcomes: readonly (readonly [StoryName, bazaarCaptions: RegExp, publishedVerdict: RegExp])[] = [
  [
    "leader-dies",
    /stock is 10.*order-3 discards/,
    /is 8, but .* leave 9\. Order #0 took its stock more than once/,
  ],
  [
    "reply-lost",
    /reply is lost.*already carried out/,
    /is 8, but .* leave 9\. Order #1 took its stock more than once/,
  ],
  [
    "invalidation-lost",
    /cache says 10.*empties its cache/,
    /is 10, but .* leave 9\. Order #0 was confirmed before/,
  ],
  ["leader-returns", /is paused.*elect.*order-3 now follows/, /is 8, but .* leave 9\. Order #0 took/],
];

longTest("the playground", async (t) => {
  const { ask, act, play, replay } = openPlayground(t);

  for (const [name, captions, verdict] of outcomes) {
    await t.test(
      `in the story ${name}, the checkers accept Bazaar and reject the published protocol`,
      async () => {
        for (let seed = 1; seed <= byDepth(1, 1, 50); seed++) {
          const { story, bazaar, published } = await play(name, seed);
          assert.match(story?.steps.map((step) => step.bazaar).join(" ") ?? "", captions);
          assert.ok(story?.steps.every((step) => step.bazaar && step.published));
          assert.deepEqual([bazaar.verdict.kind, lastAnswer(bazaar)], ["holds", "9 in stock"]);
          assert.match(published.verdict.text, verdict);
          assert.deepEqual(accused(published), ["Buy 1 Lamp", "Look up Lamp"]);
        }
      },
    );
  }

  await t.test("both systems survive a leader's death between two orders", async () => {
    await ask({ kind: "start", seed: 1 });
    await act(buyLamp, 200);
    await act({ kind: "kill", target: "leader" });
    await act(buyLamp, 1_000);
    await act(lookUpLamp, 100);
    const { bazaar, published } = await act(lookUpLamp, 100);
    for (const system of [bazaar, published]) {
      assert.deepEqual([system.verdict.kind, lastAnswer(system)], ["holds", "8 in stock, from the cache"]);
      assert.deepEqual(system.cache.items, [{ item: "Lamp", quantity: 8 }]);
      assert.deepEqual(system.stock[0], { item: "Lamp", quantity: 8 });
      assert.deepEqual(
        system.logs.map(({ entries }) => entries.flatMap(({ requests }) => requests)),
        [[1, 2], [1, 2], [1]],
      );
    }
    assert.ok(bazaar.cache.lease?.leftMs);
    assert.match(bazaar.requests[0]?.trace.join("\n") ?? "", /appends entry.*order 0 placed.*answers 200/s);
    const after = await act({ kind: "restart", target: "leader" });
    assert.deepEqual(
      after.bazaar.cluster.processes.map(({ restarts }) => restarts),
      [0, 0, 0, 0, 1],
    );
  });

  await t.test("time can stop when a message arrives, or when one is sent", async () => {
    await ask({ kind: "start", seed: 1 });
    await act(buyLamp);
    for (const expected of [1, 2, 3]) {
      const { bazaar, published } = await ask({ kind: "next-message", skipsRoutine: true });
      const arrived = [bazaar, published].flatMap(({ messages, nowMs }) =>
        messages.filter(({ topic, arrivesMs = 0 }) => topic === "order" && arrivesMs <= nowMs),
      );
      assert.equal(arrived.length, expected);
    }
    assert.ok((await ask({ kind: "advance", ms: 1_000, stopsAtMessage: true })).elapsedMs < 30);
  });

  await t.test("a link replays a story and the faults after it exactly, at another pace", async () => {
    let view = await play("reply-lost", 5);
    const actions: readonly Action[] = [
      { kind: "crowd", buyers: 5 },
      { kind: "wipe", target: "order-3" },
      { kind: "pause", target: "catalog-1" },
      buyLamp,
      { kind: "isolate", target: "leader" },
      { kind: "restart", target: "frontend-1" },
      { kind: "heal-all" },
    ];
    for (const action of actions) {
      await act(action, 210.7);
      view = await ask({ kind: "next-message", skipsRoutine: false });
    }
    assert.deepEqual(await replay(view), view);
  });

  await t.test("a refused request leaves the run as it was", async () => {
    const before = await ask({ kind: "start", seed: 1, story: "leader-dies" });
    await assert.rejects(ask({ kind: "open", link: "v=test&seed" }), /damaged/);
    await assert.rejects(ask({ kind: "start", seed: 0.5 }), /seed must be an integer/);
    await assert.rejects(act({ kind: "crowd", buyers: 11 }), /must be one of/);
    await assert.rejects(act(buyLamp), /Finish the story/);
    assert.deepEqual(await ask({ kind: "advance", ms: 100 }), before);
  });
});

longTest("with a deliberate bug that ignores ids, the checkers reject Bazaar too", async (t) => {
  const { story, bazaar } = await openPlayground(t, "sessions-not-looked-up").play("reply-lost");
  assert.match(bazaar.verdict.text, /is 8, but .* leave 9/);
  assert.deepEqual(accused(bazaar), ["Buy 1 Lamp", "Look up Lamp"]);
  assert.doesNotMatch(
    story?.steps.map((step) => step.bazaar).join(" ") ?? "",
    /already carried out|recognised/,
  );
});
