/**
 * Changes the metadata of an active hold. The hold's version does not change, so a payment in progress can still
 * confirm it.
 */

import { affectsNoItems, command, loadsNothing } from "../../market/core/command.ts";
import { putRow, recordChange } from "../../market/state/transaction.ts";
import { hash } from "../../market/values/field-codecs.ts";
import { mergeMetadata, metadataChange, metadataProblem } from "../../market/values/metadata.ts";
import { unknownLinesWork } from "../../market/values/work.ts";
import { integritySince } from "../../market/versions.ts";
import { isRedundantPatch, metadataTooLarge } from "../orders/amendments.ts";
import { checkHoldGrowth } from "./change-hold.ts";
import {
  describeHold,
  holdLimitRefusals,
  holdReply,
  holdRevisedChange,
  inactiveHoldRefusals,
} from "./replies.ts";
import { estimateCostOfHeldComponents, findActiveHold } from "./rules.ts";
import { holdsTable, withMetadata } from "./tables.ts";

export const annotateHold = command({
  kind: "annotate-hold",
  code: 221,
  since: integritySince,
  from: "client",
  body: { hold: hash, metadata: metadataChange },
  loads: loadsNothing,
  affects: affectsNoItems,
  work: unknownLinesWork,
  workIn: estimateCostOfHeldComponents,
  replies: [holdReply],
  refusals: [...inactiveHoldRefusals, holdLimitRefusals[0], metadataTooLarge],
  changes: [holdRevisedChange],
  decide(transaction, request) {
    const before = findActiveHold(transaction.market, request.hold);
    if ("reason" in before) return before;
    const metadata = mergeMetadata(before.marks?.metadata, request.metadata);
    if (isRedundantPatch(transaction, before.marks?.metadata, metadata))
      return { kind: "hold", hold: before } as const;
    if (metadata && metadataProblem(metadata)) return { reason: "metadata-too-large" } as const;
    const hold = withMetadata(before, metadata);
    const tooLarge = checkHoldGrowth(transaction.market, before, hold);
    if (tooLarge !== undefined) return tooLarge;
    putRow(transaction, holdsTable, hold);
    recordChange(transaction, holdRevisedChange, { hold, before: hold.lines });
    return { kind: "hold", hold } as const;
  },
  describe: ({ hold }) => `change the metadata of ${describeHold(hold)}`,
});
