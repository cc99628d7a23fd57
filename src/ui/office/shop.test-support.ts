/** Lets tests call the office's previews without a browser, against a front-end and the market's real rules. */
import type { TestContext } from "node:test";
import { shopFor } from "../../processes/frontend/test-support/shop.test-support.ts";
import type { FormValues } from "./form-values.ts";
import { type Api, RequestRefusedError, type SendRequest } from "./office.ts";
import type { TaxChoice } from "./quote.ts";

/** The form's values for the taxes of an item or the shipping. */
export const taxValues = (of: number | "shipping", taxes: readonly TaxChoice[]): FormValues =>
  Object.fromEntries(
    taxes.flatMap(({ label = "", included, rate }, row) => [
      [`label-${of}-${row}`, label],
      [`included-${of}-${row}`, included ? "on" : ""],
      [`rate-${of}-${row}`, rate],
    ]),
  );

export async function officeFor(t: TestContext) {
  const shop = await shopFor(t);
  const request: SendRequest = async (method, path, body) => {
    const { data, error } = await shop.send(`${method} /api/-/${path}`, body);
    if (error) throw new RequestRefusedError(error);
    return { data, position: 0 };
  };
  const caller = { decimals: 2 } as Api["Caller"];
  return { ...shop, request, caller, money: (minor: number) => `${minor}` };
}
