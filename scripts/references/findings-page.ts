/** Generates docs/reference/findings.md from the table that decides what each finding does in each job. */
import { findingCodes, type JobKind, type Verdicts } from "../../src/api/imports/findings/finding-codes.ts";
import { inlineCode, type MarkdownBlocks, markdownTable } from "./blocks.ts";

const jobs: readonly JobKind[] = ["edit", "receive", "count", "track"];

export function findingsPage(): MarkdownBlocks {
  const rows = Object.entries(findingCodes).map(([code, [verdicts, meaning]]) => [
    inlineCode(code),
    meaning,
    ...jobs.map((job) => (verdicts as Verdicts)[job] ?? "never"),
  ]);
  return [
    "# Findings of imports",
    "Each problem and warning of an import has a `code`, its `facts` and its `remedies`. This table says what each code does in each [job](imports.md). `track` is the import of a [tracking table](tracking.md).",
    [
      "- **refuses**: Bazaar imports nothing until you correct the file or apply a remedy. In a tracking table, a problem that depends on the order stops only its parcel.",
      "- **asks**: Bazaar imports nothing until you [answer](imports.md#questions). If a request for items has no `job`, this is a warning.",
      "- **may ask**: Bazaar asks if the request also has `ask=true`, and otherwise warns. The back office always sends that parameter, and the commands send it on a terminal.",
      "- **warns**: Bazaar imports the file, and reports the finding.",
    ].join("\n"),
    markdownTable(["code", "meaning", ...jobs], rows),
  ];
}
