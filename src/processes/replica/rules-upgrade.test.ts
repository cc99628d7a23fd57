import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { setImmediate as turn } from "node:timers/promises";
import { goods } from "../../app/fixture.test-support.ts";
import type { Command } from "../../app/schema.ts";
import { emptyMarket, encodeBatch, encodeCommand, latestRules, rulesOf } from "../../app/schema.ts";
import { Listener } from "../../lib/net/listener.ts";
import { frontendId, logIndex, type ReplicaId, replicaId } from "../../lib/units.ts";
import { bootstrapCommand } from "../../market/core/bootstrap.ts";
import { oldestServedRules } from "../../market/versions.ts";
import { serviceFrames } from "../../protocol/service.ts";
import { MemoryLogGroup } from "../../replication/log/memory-log.test-support.ts";
import { copierHello, openSource, sampleStoreWith } from "../../storage/state-copy/copy.test-support.ts";
import { queryLowestRulesVersion } from "../../storage/state-copy/copy-client.ts";
import { MemoryStore } from "../../storage/store/memory-store.ts";
import { CatalogLink } from "./catalog-link.ts";
import { FakeConnection } from "./fake-connection.test-support.ts";
import { FrontendLink } from "./frontend-link.ts";
import { Replica } from "./replica.ts";
import { RulesUpgrade } from "./rules-upgrade.ts";

/**
 * Creates a `RulesUpgrade` with fake callbacks. When it asks for the other replicas' rules versions, the test supplies
 * the answer.
 */
function createUpgrade(here = latestRules) {
  const questions: PromiseWithResolvers<number>[] = [];
  const proposed: Command[] = [];
  const host = {
    market: { rules: rulesOf(1) },
    here,
    knownLocally: () => host.here,
    knownByPeers: () => {
      const question = Promise.withResolvers<number>();
      questions.push(question);
      return question.promise;
    },
    propose: (command: Command) => proposed.push(command),
  };
  const rulesUpgrade = new RulesUpgrade(host);
  /** Runs one version check, and answers that the other replicas support rules version `known`. */
  const answered = async (known: number): Promise<void> => {
    const checked = rulesUpgrade.proposeIfSupported();
    const question = questions.at(-1);
    assert.ok(question !== undefined, "a question");
    question.resolve(known);
    await checked;
  };
  return { host, rulesUpgrade, questions, proposed, answered };
}

const adoptLatestRulesCommand: Command = { kind: "adopt-rules", version: latestRules };

test("the leader proposes a new rules version only when all other replicas support it", async () => {
  const { proposed, answered } = createUpgrade();
  await answered(1);
  assert.deepEqual(proposed, []);
  await answered(latestRules);
  assert.deepEqual(proposed, [adoptLatestRulesCommand]);
});

test("the leader does not start upgrading the rules version until its front-ends and catalogs support the new version", async () => {
  const { host, rulesUpgrade, questions, proposed, answered } = createUpgrade(1);
  await rulesUpgrade.proposeIfSupported();
  assert.equal(questions.length, 0);
  host.here = latestRules;
  await answered(latestRules);
  assert.deepEqual(proposed, [adoptLatestRulesCommand]);
});

test("the leader proposes no rules upgrade if a process of an older version connects while the replicas' versions are being checked", async () => {
  const { host, rulesUpgrade, questions, proposed } = createUpgrade();
  const checked = rulesUpgrade.proposeIfSupported();
  host.here = 1;
  questions[0]?.resolve(latestRules);
  await checked;
  assert.deepEqual(proposed, []);
});

test("the leader runs only one check for a rules upgrade at a time, and none once the market has the newest rules", async () => {
  const { host, rulesUpgrade, questions, proposed } = createUpgrade();
  const checked = rulesUpgrade.proposeIfSupported();
  await rulesUpgrade.proposeIfSupported();
  assert.equal(questions.length, 1);
  questions[0]?.resolve(latestRules);
  await checked;
  host.market.rules = rulesOf(latestRules);
  await rulesUpgrade.proposeIfSupported();
  assert.equal(questions.length, 1);
  assert.equal(proposed.length, 1);
});

test("`queryLowestRulesVersion` returns the lowest version that the replicas support, and counts an old or unreachable replica as version 1", async (t) => {
  const [two, three] = await Promise.all(
    [2, 3].map((id) => openSource(t, id, sampleStoreWith(1), { knownRules: () => id })),
  );
  assert.ok(two !== undefined && three !== undefined);
  assert.equal(await queryLowestRulesVersion([two.address, three.address], copierHello), 2);
  const host = "127.0.0.1";
  const earlier = await Listener.open({ host, port: 0 }, (connection) => {
    let frames = 0;
    return {
      frame: () => {
        // Act like an older replica: accept the first frame (the handshake), and disconnect at the second, which is a
        // request that older versions do not know.
        if (++frames === 2) connection.close();
      },
      closed: () => {},
    };
  });
  t.after(() => earlier.close());
  const address = { id: 4, name: "order-4", host, port: earlier.port };
  assert.equal(await queryLowestRulesVersion([two.address, address], copierHello), 1);
  await three.close();
  assert.equal(
    await queryLowestRulesVersion([two.address, three.address], copierHello),
    1,
    "nobody answers there",
  );
});

/** Creates a log with a market of these rules, and a function that starts replicas on it. */
function createGroup(t: TestContext, rules: number, definition = goods) {
  const logs = new MemoryLogGroup();
  const bootstrapper = logs.join(replicaId(9));
  logs.elect(replicaId(9));
  const found = bootstrapCommand(rules, definition, undefined, 1);
  bootstrapper.append(encodeBatch(1_000, [encodeCommand(found)]), bootstrapper.leadership.term, 0);
  const start = (id: ReplicaId) => {
    const questions: PromiseWithResolvers<number>[] = [];
    const market = emptyMarket();
    const replica = new Replica({
      log: logs.join(id),
      store: new MemoryStore(),
      market,
      applied: logIndex(0),
      copying: false,
      copyState: () => assert.fail("nothing is to be copied"),
      rulesKnownByPeers: () => {
        const question = Promise.withResolvers<number>();
        questions.push(question);
        return question.promise;
      },
      bootstrapCommands: async (there) => bootstrapCommand(latestRules, definition, there),
      wallClock: () => 1_000,
      onFatal: (error) => assert.fail(`${error}`),
      onApplied: () => {},
    });
    t.after(() => replica.close());
    return { replica, market, questions };
  };
  return { logs, start };
}

test("a leader that is deposed while checking rules versions proposes nothing, and the next leader completes the upgrade", async (t) => {
  t.mock.timers.enable({ apis: ["setInterval"] });
  const { logs, start } = createGroup(t, oldestServedRules);
  const [one, two] = [start(replicaId(1)), start(replicaId(2))];
  const ticksUntil = async (isSo: () => boolean): Promise<void> => {
    while (!isSo()) {
      t.mock.timers.tick(1_000);
      await turn();
    }
  };
  logs.elect(replicaId(1));
  await ticksUntil(() => one.questions.length > 0);
  logs.elect(replicaId(2));
  one.questions[0]?.resolve(latestRules);
  await ticksUntil(() => two.questions.length > 0);
  const { position } = two.market;
  await ticksUntil(() => one.market.position > position && two.market.position > position);
  assert.deepEqual(
    [one.market.rules.version, two.market.rules.version],
    [oldestServedRules, oldestServedRules],
  );
  two.questions[0]?.resolve(latestRules);
  await ticksUntil(() => [one, two].every(({ market }) => market.rules.version === latestRules));
  assert.equal(one.questions.length, 1);
});

for (const rules of [1, 9, oldestServedRules - 1])
  test(`a market of rules ${rules} serves nothing until it has adopted the oldest served rules, for which it asks no peer`, async (t) => {
    // No tick comes, so the adoption cannot depend on one.
    t.mock.timers.enable({ apis: ["setInterval"] });
    const { logs, start } = createGroup(t, rules);
    const { replica, market, questions } = start(replicaId(1));
    while (market.position === 0) await turn();
    const [frontend, catalog] = [new FakeConnection(), new FakeConnection()];
    const link = new FrontendLink("frontend-1", frontendId(1), frontend.asConnection());
    replica.join(link);
    replica.feed.follow(new CatalogLink(catalog.asConnection()));
    let correlationId = 0;
    logs.elect(replicaId(1));
    while (market.rules.version === rules) {
      correlationId++;
      replica.submit(link, [{ correlationId, command: encodeCommand({ kind: "open-session" }) }]);
      replica.read(link, [{ correlationId, freshness: { kind: "stale" }, query: { kind: "position" } }]);
      assert.deepEqual(catalog.sent(serviceFrames.feedItems), []);
      await turn();
    }
    const notice = await frontend.first(serviceFrames.leadership, ({ leading }) => leading);
    assert.equal(notice.rules?.version, oldestServedRules);
    assert.equal((await catalog.first(serviceFrames.feedItems)).position, market.position);
    await turn();
    const kindsOf = (frames: readonly (readonly { kind: string }[])[]) =>
      frames.flat().map(({ kind }) => kind);
    const refusals = Array(correlationId).fill("failed");
    assert.deepEqual(kindsOf(frontend.sent(serviceFrames.outcomes)), refusals);
    assert.deepEqual(kindsOf(frontend.sent(serviceFrames.readReplies)), refusals);
    assert.equal(questions.length, 0);
  });
