/** The replies of release 0.9 that were corrected on purpose. */
import type { ReplyDifference } from "./reply-differences.ts";

interface FileDifference extends ReplyDifference {
  readonly request: string;
  readonly file: string;
}

/** Each key says what was corrected, and its function recognizes the differences that follow. */
const corrections: Readonly<Record<string, (difference: FileDifference) => boolean>> = {
  "An export with a stocktake is sent to the job `count`, because `setStock` cannot be combined with a job.":
    ({ before, now }) =>
      typeof before === "string" &&
      now ===
        before
          .replace("and import the file with --set-stock.", "and import the file with `bazaar count`.")
          .replace(
            "--set-stock is the parameter setStock=true",
            "`bazaar count` is the parameter job=count",
          ) &&
      before.includes("are a stocktake"),
  "A location in a heading gets no advice to ignore the column of locations, which the file lacks.": ({
    file,
    before,
    now,
  }) =>
    typeof before === "string" &&
    !/(?:^|[,;\t])location(?:[,;\t\r\n])/i.test(file) &&
    now ===
      before
        .replace(' If all rows name bins of one location, say so with --column location="".', "")
        .replace("--column is the parameter column=NAME=HEADING, and ", ""),
};

interface DryRunReply {
  readonly data?: {
    readonly problems?: readonly { readonly code?: string }[];
    readonly problemCount?: number;
  };
}

/**
 * Release 0.9 called items unknown although another column had their skus. A dry run that finds unknown items now
 * offers that column as its first problem. Returns the reply without the offer, so that the rest can be compared.
 */
export function withoutSkuColumnOffer(reply: object): object {
  const { data } = reply as DryRunReply;
  const [first, ...problems] = data?.problems ?? [];
  const hasOffer = first?.code === "sku-column" && problems.some(({ code }) => code === "unknown-item");
  return hasOffer
    ? { ...reply, data: { ...data, problems, problemCount: Number(data?.problemCount) - 1 } }
    : reply;
}

export const isCorrected = (difference: FileDifference): boolean =>
  Object.values(corrections).some((explains) => explains(difference));
