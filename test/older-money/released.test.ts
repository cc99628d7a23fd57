/** Compares every order's purchase in test/released with what 2.0 shows. Other tests compare the recorded replies. */
import { readdirSync } from "node:fs";
import { test } from "node:test";
import { installRelease, needsRelease } from "../payouts/old-release.ts";
import { type ReleasedFormat, unpackReleasedData } from "../processes/released.test-support.ts";
import { compareReleases } from "./compare-releases.ts";

const formats = readdirSync(new URL("../released", import.meta.url)).flatMap(
  (name) => (/^format-(\d+(?:-stocks)?)$/.exec(name)?.[1] as ReleasedFormat | undefined) ?? [],
);

test("the data of every released format keeps the cash book and the debts that 2.0 shows", async (t) => {
  const { skip } = needsRelease("2.0");
  if (skip) return t.skip(skip);
  const release = installRelease(t, "2.0");
  for (const format of formats)
    await t.test(`format ${format}`, async (t) => {
      const counts = await compareReleases(t, release, (data) => unpackReleasedData(format, data));
      t.diagnostic(JSON.stringify(counts));
    });
});
