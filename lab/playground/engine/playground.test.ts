import assert from "node:assert/strict";
import { byDepth, longTest } from "../../../src/lib/depth.test-support.ts";
import type { Action, StoryName, StoryView, SystemView } from "../protocol.ts";
import { encodeLink } from "./link.ts";
import { openPlayground } from "./playground.test-support.ts";

const buyLamp: Action = { kind: "buy", item: "Lamp", quantity: 1 };
const lookUpLamp: Action = { kind: "look-up", item: "Lamp" };
const lastAnswer = ({ requests }: SystemView): string => requests.at(-1)?.answer?.text ?? "";
const requestsInViolation = ({ requests, verdict }: SystemView): readonly string[] =>
  requests.filter(({ id }) => verdict.requests.includes(id)).map(({ text }) => text);

const bazaarNarration = (story: StoryView | undefined): string =>
  story?.narration.bazaar.map(({ text }) => text).join(" ") ?? "";

interface StoryOutcome {
  readonly bazaarSays: RegExp;
  readonly bazaarAnswers: string;
  readonly publishedVerdict: RegExp;
  readonly proof: RegExp;
  readonly blamed: readonly string[];
}

const wrongLampStock = {
  bazaarAnswers: "9 in stock",
  proof: /stock at 9, .* Look up Lamp: (8|10) in stock.*^request \d/ms,
  blamed: ["Buy 1 Lamp", "Look up Lamp"],
};

const expectedStoryOutcomes: Readonly<Record<StoryName, StoryOutcome>> = {
  "order-lost": {
    bazaarSays: /steps down.*Confirmed as order #0.* dies.*links are repaired.*order-3 discards/,
    bazaarAnswers: "The order is for 1 Lamp",
    publishedVerdict: /^Lost order: order #0 /,
    proof: /Ask for order #0: not found/,
    blamed: ["Buy 1 Lamp", "Ask for order #0"],
  },
  "sold-twice": {
    bazaarSays: /refuses the order.*stock of Vase is 0/,
    bazaarAnswers: "0 in stock",
    publishedVerdict: /^Oversold: buyers got 2 Vase out of 1/,
    proof: /stock at 0, .* Buy 1 Vase: confirmed/s,
    blamed: ["Buy 1 Vase", "Buy 1 Vase"],
  },
  "leader-dies": {
    ...wrongLampStock,
    bazaarSays:
      /stock of Lamp is 10(?=.*lease early.*elects).*timer to zero.*pre-vote.*starts term.*order-3 discards/,
    publishedVerdict:
      /^Order applied twice: .* showed 8 in stock, but the orders leave 9, so the one purchase .* #0 .* twice/,
  },
  "reply-lost": {
    ...wrongLampStock,
    bazaarSays: /reply is lost.*already carried out/,
    publishedVerdict:
      /^Order applied twice: .* showed 8 in stock, but the orders leave 9, so the one purchase .* #1 .* twice/,
  },
  "invalidation-lost": {
    ...wrongLampStock,
    bazaarSays: /cache says 10.*empties its cache/,
    publishedVerdict: /^Stale read: .* showed 10 in stock, as it was before order #0 /,
  },
  "leader-returns": {
    ...wrongLampStock,
    bazaarSays: /is paused.*elect.*order-3 wrote the order.*order-3 now follows.*order-3 discards/,
    publishedVerdict: /^Order applied twice: .* showed 8 /,
  },
};

longTest(
  "the playground runs Bazaar and the course's original protocol side by side, and checks both",
  async (t) => {
    const { ask, act, play, replay } = openPlayground(t);

    for (const [name, expected] of Object.entries(expectedStoryOutcomes)) {
      await t.test(
        `in the playground story ${name}, Bazaar passes the consistency check, and the course's original protocol fails it`,
        async () => {
          for (let seed = 1; seed <= byDepth(1, 1, 50); seed++) {
            const { story, bazaar, published } = await play(name as StoryName, seed);
            assert.match(bazaarNarration(story), expected.bazaarSays);
            for (const sentences of Object.values(story?.narration ?? {}))
              assert.equal(new Set(sentences.map(({ step }) => step)).size, story?.steps.length);
            assert.deepEqual([bazaar.verdict.kind, lastAnswer(bazaar)], ["holds", expected.bazaarAnswers]);
            assert.match(published.verdict.text, expected.publishedVerdict);
            assert.match(published.verdict.proof ?? "", expected.proof);
            assert.deepEqual(requestsInViolation(published), expected.blamed);
          }
        },
      );
    }

    await t.test(
      "Bazaar and the course protocol both keep the stock correct if the leader is killed between two orders",
      async () => {
        await ask({ kind: "start", seed: 1 });
        await act(buyLamp, 200);
        await act({ kind: "kill", target: "leader" });
        await act(buyLamp, 1_000);
        await act(lookUpLamp, 100);
        const { bazaar, published } = await act(lookUpLamp, 100);
        for (const system of [bazaar, published]) {
          assert.deepEqual(
            [system.verdict.kind, lastAnswer(system)],
            ["holds", "8 in stock, from the cache"],
          );
          assert.deepEqual(system.cache.items, [{ item: "Lamp", quantity: 8 }]);
          assert.deepEqual(system.stock[0], { item: "Lamp", quantity: 8 });
          assert.deepEqual(
            system.logs.map(({ entries }) => entries.flatMap(({ requests }) => requests)),
            [[1, 2], [1, 2], [1]],
          );
        }
        assert.ok(bazaar.cache.lease?.leftMs);
        assert.match(
          bazaar.requests[0]?.trace.join("\n") ?? "",
          /appends entry.*order 0 placed.*answers 200/s,
        );
        const after = await act({ kind: "restart", target: "leader" });
        assert.deepEqual(
          after.bazaar.cluster.processes.map(({ restarts }) => restarts),
          [0, 0, 0, 0, 1],
        );
      },
    );

    await t.test("the playground can step from one network message to the next", async () => {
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

    await t.test(
      "the playground shows an entry in a follower's log only after the message that replicates it has arrived",
      async () => {
        await ask({ kind: "start", seed: 1 });
        await act(buyLamp);
        const seen = new Set<string>();
        for (let i = 0; i < 12; i++) {
          const { messages, logs, nowMs } = (await ask({ kind: "next-message", skipsRoutine: true })).bazaar;
          for (const { to, arrivesMs = 0 } of messages.filter(({ label }) =>
            label.startsWith("copy entry"),
          )) {
            const isShown = logs.some(
              ({ process, entries }) => process === to && entries.some(({ kind }) => kind === "order"),
            );
            if (arrivesMs > nowMs) assert.equal(isShown, false);
            seen.add(`${to} ${isShown}`);
          }
        }
        assert.equal(seen.size, 4, "both followers were seen without the entry, and with it");
      },
    );

    await t.test(
      "when the course system's protocol processes an order twice, the playground prompts the user to look up the item and see the error",
      async () => {
        await ask({ kind: "start", seed: 1 });
        await act(buyLamp, 55);
        const { published, bazaar } = await act({ kind: "kill", target: "leader" }, 1_000);
        assert.match(published.verdict.text, /look the item up/);
        assert.doesNotMatch(bazaar.verdict.text, /look the item up/);
        assert.equal((await act(lookUpLamp, 100)).published.verdict.kind, "broken");
      },
    );

    await t.test(
      "the playground allows at most 12 pending requests, even in a run replayed from a shared link",
      async () => {
        await ask({ kind: "start", seed: 1 });
        await act({ kind: "kill", target: "frontend-1" });
        for (let i = 0; i < 12; i++) await act(buyLamp);
        await assert.rejects(act(lookUpLamp), /12 of your requests are unanswered/);
        const actions = Array.from({ length: 600 }, () => ({ atUs: 0, action: buyLamp }));
        const link = encodeLink("test", { seed: 1, story: undefined, actions, untilUs: 1e6 }) ?? "";
        await assert.rejects(ask({ kind: "open", link }), /cannot be carried out/);
      },
    );

    await t.test(
      "opening the link to a playground run replays that run exactly, including its injected faults",
      async () => {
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
      },
    );

    await t.test(
      "an invalid link, seed or action is refused without changing the current playground run",
      async () => {
        const before = await ask({ kind: "start", seed: 1, story: "leader-dies" });
        await assert.rejects(ask({ kind: "open", link: "v=test&seed" }), /damaged/);
        await assert.rejects(ask({ kind: "start", seed: 0.5 }), /seed must be a non-negative integer/);
        await assert.rejects(act({ kind: "crowd", buyers: 11 }), /must be one of/);
        assert.deepEqual(await ask({ kind: "advance", ms: 100 }), before);
      },
    );
  },
);

longTest(
  "if a deliberate bug makes Bazaar ignore request ids, the playground's checkers report the duplicated order",
  async (t) => {
    const { story, bazaar } = await openPlayground(t, { mutant: "sessions-not-looked-up" }).play(
      "reply-lost",
    );
    assert.match(bazaar.verdict.text, /^Order applied twice: .* showed 8 /);
    assert.deepEqual(requestsInViolation(bazaar), ["Buy 1 Lamp", "Look up Lamp"]);
    assert.doesNotMatch(bazaarNarration(story), /already carried out|recognized/);
  },
);

longTest("Pygmy's stock follows the catalog that still works", async (t) => {
  const { play, act } = openPlayground(t);
  await play("sold-twice");
  await act({ kind: "kill", target: "catalog-1" });
  for (let i = 0; i < 8; i++) await act({ kind: "look-up", item: "Rope" }, 1_000);
  const { published } = await act({ kind: "buy", item: "Lamp", quantity: 2 }, 1_000);
  const lamps = [published, ...published.catalogs].map(({ stock }) => stock[0]?.quantity);
  assert.deepEqual(lamps, [8, 10, 8]);
});
