/** Generates docs/reference/findings.md from the table that decides what each finding does. */
import { findingCodes } from "../../src/imports/findings/finding-codes.ts";
import { inlineCode, type MarkdownBlocks, markdownTable } from "./blocks.ts";

export function findingsPage(): MarkdownBlocks {
  const rows = Object.entries(findingCodes).map(([code, [verdict, meaning]]) => [
    inlineCode(code),
    verdict,
    meaning,
  ]);
  return [
    "# Findings of imports",
    "Each problem and warning of an import has a `code`, its `facts` and its `remedies`. A code has the same effect for every caller.",
    [
      "- **refuses**: Bazaar imports nothing until you correct the file or apply a remedy. In a tracking table, a problem that depends on the order stops only its parcel.",
      "- **asks**: Bazaar imports nothing until you [answer](../build/imports.md#questions).",
      "- **warns**: Bazaar imports the file, and reports the finding.",
    ].join("\n"),
    markdownTable(["code", "effect", "meaning"], rows),
  ];
}
