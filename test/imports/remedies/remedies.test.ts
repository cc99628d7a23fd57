/**
 * The law: a remedy does what its sentence says, and no more. Each case follows every remedy that it is offered, by
 * HTTP and on the command line.
 */
// Needs its own process: it replaces `process.stdout.write`.
import assert from "node:assert/strict";
import { test } from "node:test";
import { type FindingCode, findingCodes } from "../../../src/imports/findings/finding-codes.ts";
import { shareWorkbookThread } from "../../../src/imports/read/xlsx/shared-thread.test-support.ts";
import type { Finding } from "../../../src/ui/model/file-choices.ts";
import { byHttp, inItsOwnProcess, inThisProcess, onCommandLine } from "./callers.ts";
import type { Case, Cases } from "./case.ts";
import { columnCases } from "./column-cases.ts";
import { followRemedies } from "./follow-remedies.ts";
import { jobCases } from "./job-cases.ts";
import { locationCases } from "./location-cases.ts";
import { matchingCases } from "./matching-cases.ts";
import { findOfferingPlaces, type Place } from "./offering-places.ts";
import { parcelCases } from "./parcel-cases.ts";
import { readingCases } from "./reading-cases.ts";
import { valueCases } from "./value-cases.ts";

shareWorkbookThread();

const cases: Cases = {
  ...readingCases,
  ...valueCases,
  ...locationCases,
  ...matchingCases,
  ...jobCases,
  ...columnCases,
  ...parcelCases,
};

const throughTheProgram = ["a count as a delivery"];

/** Only a correction of the file or of the market resolves these, or they need no resolving. */
const codesWithoutRemedy: readonly FindingCode[] = [
  "unreadable-file",
  "too-large",
  "malformed-row",
  "total-row",
  "damaged-value",
  "invalid-link",
  "outdated-export",
  "outdated-preview",
  "uncounted-bin",
  "no-own-stock",
  "reserved-units",
  "stock-limit",
  "parcel-conflict",
  "order-closed",
  "market-refusal",
  "skipped-row",
  "unread-sheet",
  "unread-column",
  "adjusted-value",
  "sale-change",
  "incomplete-check",
];

const followed = new Map<string, Promise<Finding[]>>();
const findingsByHttp = (name: string, one: Case, way: string): Promise<Finding[]> =>
  followed.getOrInsertComputed(`${name}: ${way}`, () => followRemedies(one, way, byHttp));

for (const [name, one] of Object.entries(cases))
  for (const way of Object.keys(one.outcomes)) {
    test(`${name}: ${way} does what it says by HTTP`, async () => {
      await findingsByHttp(name, one, way);
    });
    // No subcommand imports tracking tables.
    if (one.job === "track") continue;
    test(`${name}: ${way} does what it says on the command line`, async () => {
      const program = throughTheProgram.includes(name) ? inItsOwnProcess : inThisProcess;
      await followRemedies(one, way, onCommandLine(program));
    });
  }

test("every code has a case, or is listed as having no remedy", () => {
  const withCase = new Set(Object.values(cases).map(({ code }) => code));
  assert.deepEqual([...withCase, ...codesWithoutRemedy].sort(), Object.keys(findingCodes).sort());
});

test("every sentence of the sources that offers a remedy has a case, and no listed code", async () => {
  const findings: Finding[] = [];
  for (const [name, one] of Object.entries(cases))
    for (const way of Object.keys(one.outcomes)) findings.push(...(await findingsByHttp(name, one, way)));
  const offering = findings.filter(({ remedies = [] }) => remedies.length > 0);
  const places = findOfferingPlaces();
  const isAt = ({ code, pattern }: Place, found: Finding): boolean =>
    (code ?? found.code) === found.code && pattern.test(found.problem ?? found.warning ?? "");
  assert.deepEqual(
    places.filter((place) => !offering.some((found) => isAt(place, found))),
    [],
  );
  // This would show a way to offer a remedy that the search of the sources does not know.
  assert.deepEqual(
    offering.filter((found) => !places.some((place) => isAt(place, found))),
    [],
  );
  assert.deepEqual(
    codesWithoutRemedy.filter((code) => [...places, ...offering].some((one) => one.code === code)),
    [],
  );
});
