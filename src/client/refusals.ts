/**
 * Helpers that narrow a refusal's type by its reason. A comparison of `reason` cannot do that, because `Refused` is not
 * a discriminated union: a newer server may send reasons that this client does not know.
 */
import type { refusalDetails } from "./parsers.generated.ts";
import type { Refused } from "./types.ts";

type RefusalDetails = typeof refusalDetails;

/** The refusal reasons that this version of the client knows. */
export type RefusalReason = keyof RefusalDetails;

type ParsedFields<Parsers> = {
  readonly [Name in keyof Parsers]: Parsers[Name] extends (...args: never[]) => infer Value ? Value : never;
};

type WithRequired<All, Names> = Partial<All> & Pick<All, Names & keyof All>;

/**
 * A refusal, typed with the fields that belong to its reason. For several reasons, this is a union discriminated by
 * `reason`.
 */
export type RefusedFor<Reason extends RefusalReason> = {
  [One in Reason]: Refused & { readonly reason: One } & WithRequired<
      ParsedFields<RefusalDetails[One]["parsers"]>,
      RefusalDetails[One]["required"][number]
    >;
}[Reason];

/** Check whether a result is a refusal for one of the given `reasons`. TypeScript then knows that reason's fields. */
export function isRefused<Result extends { readonly kind: string }, Reason extends RefusalReason>(
  result: Result,
  ...reasons: readonly [Reason, ...Reason[]]
): result is Result & RefusedFor<Reason> {
  return (
    result.kind === "refused" && "reason" in result && reasons.some((reason) => reason === result.reason)
  );
}
