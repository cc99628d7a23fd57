import assert from "node:assert/strict";
import { test } from "node:test";
import { readSection } from "../src/ui/manual/read-section.test-support.ts";
import { calculatePollRates } from "./poll-rates.ts";

const toTwoDigits = (n: number): number => Number(n.toPrecision(2));

test("the manual's sizing table follows from the market's pacing", () => {
  const page = readSection("docs/build/waiting-room.md#exact-rules");
  const rows = (page.match(/^\| [\d,]+ \| \d+ \|.*/gm) ?? []).map((row) =>
    (row.replaceAll(",", "").match(/\d+/g) ?? []).map(Number),
  );
  assert.ok(rows.length > 0);
  for (const [buyers = 0, frontends = 0, ...figures] of rows) {
    const { beforeOpening, afterOpening, onNewConnections, delaySeconds } = calculatePollRates(
      buyers,
      frontends,
    );
    assert.deepEqual(figures, [beforeOpening, afterOpening, onNewConnections, delaySeconds].map(toTwoDigits));
  }
});
