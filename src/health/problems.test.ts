import assert from "node:assert/strict";
import { test } from "node:test";
import { archiveStatus } from "./archive-status.ts";
import { makeClusterStatus } from "./cluster.test-support.ts";
import { findProblems } from "./problems.ts";

const problemTitles = (cluster: Parameters<typeof findProblems>[0]): readonly string[] =>
  findProblems(cluster).map(({ title }) => title);

test("a healthy cluster has no problems", () => {
  assert.deepEqual(findProblems(makeClusterStatus()), []);
});

test("without a majority, the status says that acknowledged orders are safe, unless a replica may have lost its log", () => {
  const majority = (row: object) =>
    findProblems(makeClusterStatus({ "order-1": row, "order-2": row }, { leader: null }))[0];
  assert.match(majority({ life: "paused" })?.meaning ?? "", /are safe/);
  for (const row of [{ life: "failed", state: undefined }, { state: "recovering" }])
    assert.match(majority(row)?.meaning ?? "", /continue once 2 do\.$/);
  assert.match(majority({ state: "recovering", awaits: "log" })?.remedy?.advice ?? "", /restore the market/);
});

test("an election is promised only if the market waits for nothing else", () => {
  const first = (others: object, row: object = { state: "follower" }) => {
    const rows = { "order-1": row, "order-2": row, "order-3": row };
    return findProblems(makeClusterStatus(rows, { engine: "etcd", leader: null, ...others })).find(
      ({ title }) => /^(No replica|Orders fail)/.test(title),
    );
  };
  assert.match(first({})?.meaning ?? "", /a second or two/);
  assert.equal(first({ obstacle: "remove the host a" })?.meaning, "Orders fail: remove the host a");
  assert.match(first({ engineProblem: "refused" })?.meaning ?? "", /until etcd or PostgreSQL works/);
  const stateless = { state: "recovering", awaits: "state" };
  assert.equal(first({ obstacle: "the commands" }, stateless)?.remedy?.advice, "the commands");
});

test("the status reports the archive's lag in seconds only if the archive is known to be restorable", () => {
  const meaningOf = (status: object): string => {
    const archive = { location: "/archive", lagMs: 0, ...status };
    return (
      findProblems(makeClusterStatus({ [`${makeClusterStatus().leader}`]: { archive } }))[0]?.meaning ?? ""
    );
  };
  assert.match(meaningOf({ problem: "403" }), /What can be restored from it is unknown\./);
  assert.match(meaningOf({ problem: "403", isRestorable: false }), /nothing can be restored/);
  assert.match(
    meaningOf({ problem: "403", isRestorable: true, lagMs: 9_000 }),
    /unknown; commands have waited 9 s/,
  );
  assert.match(meaningOf({ isRestorable: true, lagMs: 9_000 }), /lacks the last 9 s/);
});

test("the list of problems shows a paused sale as a warning, unless the leader specifies another severity", () => {
  const note = { feature: "sales", title: "", meaning: "", advice: "" };
  const paused = [note, { ...note, severity: "notice" }] as const;
  const problems = findProblems(makeClusterStatus({ [`${makeClusterStatus().leader}`]: { paused } }));
  assert.deepEqual(
    problems.map(({ severity }) => severity),
    ["warning", "notice"],
  );
});

test("paused processes, cut links and slow links are each reported as a problem, with `resume` as the fix for a pause", () => {
  const [problem] = findProblems(makeClusterStatus({ "order-1": { life: "paused" } }));
  assert.equal(problem?.title, "order-1 is paused");
  assert.deepEqual(problem.remedy?.request, { verb: "resume", name: "order-1" });
  const links = {
    cuts: [
      { from: "order-1", to: "order-2" },
      { from: "order-2", to: "order-1" },
      { from: "order-3", to: "order-1" },
    ],
    slows: [{ name: "order-2", delayMs: 50, loss: 0 }],
  };
  assert.deepEqual(problemTitles(makeClusterStatus({}, { links })), [
    "order-1 and order-2 are cut off from each other",
    "order-3 cannot send to order-1",
    "The links of order-2 are slow",
  ]);
});

test("problems that affect clients are listed first, and self-resolving problems last", () => {
  const cluster = makeClusterStatus(
    { "order-1": { life: "starting" }, "order-2": { life: "down" }, "order-3": { state: "follower" } },
    { leader: null },
  );
  assert.deepEqual(problemTitles(cluster), [
    "Orders fail: there is no majority",
    "order-2 is down",
    "order-1 is starting",
  ]);
});

test("a host that does not answer is reported as a problem, even if the status lists none of its processes", () => {
  assert.deepEqual(problemTitles(makeClusterStatus({}, { engine: "etcd", silentHosts: ["b"] })), [
    "The host b does not answer",
  ]);
});

test("with PostgreSQL as the log, losing two of three replicas is not reported as a lost majority", () => {
  const changes = { "order-1": { life: "down" }, "order-2": { life: "down" } } as const;
  assert.deepEqual(problemTitles(makeClusterStatus(changes, { engine: "postgres" })), [
    "order-1 is down",
    "order-2 is down",
  ]);
  const all = { ...changes, "order-3": { life: "down" } } as const;
  const [first] = problemTitles(makeClusterStatus(all, { engine: "postgres", leader: null }));
  assert.equal(first, "Orders fail: no order replica works");
  assert.match(
    problemTitles(makeClusterStatus({}, { engine: "course" })).join(),
    /^This market runs .* unsafe$/,
  );
});

test("the same warning from several front-ends is listed only once", () => {
  const warnings = ["The market is open. Anybody can order. Close it."];
  const cluster = makeClusterStatus({
    "frontend-1": { warnings },
    "catalog-1": { role: "frontend", warnings },
  });
  assert.deepEqual(findProblems(cluster), [
    {
      topic: "access",
      severity: "warning",
      title: "Access to the market needs attention",
      meaning: "The market is open. Anybody can order. Close it.",
    },
  ]);
});

test("the status warns once the entries that the archive cannot restore take half of what the log keeps", () => {
  const titlesAt = (unarchivedRatio: number): readonly string[] => {
    const archive = { location: "/archive", lagMs: 0, isRestorable: true, surveyedAtMs: 1 };
    const { leader, processes } = makeClusterStatus();
    const follower = processes.find(({ role, name }) => role === "order" && name !== leader)?.name;
    return problemTitles(
      makeClusterStatus({
        [`${leader}`]: { archive: { ...archive, unarchivedRatio } },
        [`${follower}`]: { archive: { ...archive, surveyedAtMs: 2 } },
      }),
    );
  };
  assert.deepEqual(titlesAt(0.49), []);
  assert.deepEqual(titlesAt(0.5), ["The archive needs 50 % of what the log keeps"]);
  assert.deepEqual(titlesAt(1.01), ["The archive needs more than the log keeps"]);
});

test("the other replicas are said to continue only while one of them leads", () => {
  const meaningWith = (leader: string | null) =>
    findProblems(makeClusterStatus({ "order-1": { life: "down" } }, { leader })).at(-1)?.meaning ?? "";
  assert.match(meaningWith("order-3"), /^The other replicas continue without it/);
  assert.match(meaningWith(null), /once one leads/);
});

test("waiting for a full copy is advised only while a replica leads", () => {
  const archive = { location: "/archive", lagMs: 0, isRestorable: false };
  const adviceWith = (leader: string | null) =>
    archiveStatus(makeClusterStatus({ "order-1": { archive } }, { leader })).notes[0]?.advice ?? "";
  assert.match(adviceWith("order-3"), /^Wait/);
  assert.match(adviceWith(null), /check that --archive/);
});

test("hosts that share a bucket show its newest full copy, and a problem that all report is said once", () => {
  const statusOf = (location: string, ...problems: string[]) => {
    const rows = problems.map((problem, i) => {
      const archive = { location, lagMs: 0, isRestorable: true, fullCopyAtMs: 1_000 * i, problem };
      return [`order-${i + 1}`, { host: "abc"[i], archive }];
    });
    const { lines, notes } = archiveStatus(makeClusterStatus(Object.fromEntries(rows)));
    return [lines.map((line) => /:0(\d)/.exec(line.slice(-8))?.[1]), notes.map(({ title }) => title)];
  };
  assert.deepEqual(statusOf("s3://b", "x", "x", "x"), [["2", "2", "2"], ["The archive is not written"]]);
  assert.deepEqual(statusOf("/archive", "x", "x", "y"), [
    ["0", "1", "2"],
    [..."abc"].map((host) => `The archive of the host ${host} is not written`),
  ]);
});

test("a leader on a host that does not answer is named, and no election is promised", () => {
  const others = { engine: "etcd", leader: null, remoteLeader: { name: "order-11", host: "b" } };
  assert.deepEqual(problemTitles(makeClusterStatus({}, { ...others, silentHosts: ["b"] })), [
    "order-11 on b leads, but this host cannot reach it",
    "The host b does not answer",
  ]);
  assert.deepEqual(problemTitles(makeClusterStatus({}, others)), ["No replica leads"]);
});

test("with an external log and full disks, orders are said to wait only if no leader commits them", () => {
  const full = { diskFull: true };
  const waits = (others: object, frontend: object = {}): boolean => {
    const rows = { "order-1": full, "order-2": full, "order-3": full, "frontend-1": frontend };
    return /Orders fail/.test(`${problemTitles(makeClusterStatus(rows, { engine: "etcd", ...others }))}`);
  };
  assert.equal(waits({}), false);
  assert.equal(waits({}, { isLeaderStalled: true }), true);
  assert.equal(waits({ leader: null }), true);
  assert.equal(waits({ engine: "embedded" }), true);
});
