import assert from "node:assert/strict";
import { test } from "node:test";
import { layOutDiagram } from "./diagram-layout.ts";
import { processIdentity } from "./recording.ts";

const processes = ["frontend-1", "catalog-1", "order-1", "order-2"].map(processIdentity);

test("look-ups go to the replicas while no catalog works", () => {
  const lookUps = (stopped: string[]) =>
    layOutDiagram({ engine: "embedded", leader: "order-1" }, processes, stopped)
      .links.filter(({ label }) => label?.text === "look-ups")
      .flatMap(({ ends }) => ends.map((name) => processIdentity(name).role));
  assert.deepEqual(lookUps([]), ["frontend", "catalog"]);
  assert.deepEqual(lookUps(["catalog-1"]), ["order", "frontend"]);
});

test("no replica is drawn as a follower while the leader is unknown", () => {
  const { links } = layOutDiagram(
    { engine: "course", protocol: "flask", leader: null, hasLogGaps: true },
    processes,
  );
  assert.deepEqual(
    links.map(({ ends }) => ends),
    [["frontend-1", "catalog-1"]],
  );
});
