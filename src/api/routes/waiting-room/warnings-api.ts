/**
 * `GET /sale-warnings`: lists likely mistakes in the setup of running sales and of bundles, each with an explanation
 * and advice.
 */
import { bundleWarningsMax, type Warning, warningRow } from "../../../features/waiting-room/warnings.ts";
import { quoteForShell } from "../../../lib/quote-for-shell.ts";
import { featureApi } from "../../http/feature-api.ts";
import { serveLinearizableQuery } from "../../http/reads/read-services.ts";
import { allowOperators } from "../../http/request/caller.ts";
import { route } from "../../http/route.ts";
import { describe } from "../../http/schemas/reader.ts";
import { array, data, namedSchema, reply, string, stringEnum } from "../../http/schemas/replies.ts";
import { parameter, queryInteger } from "../../http/schemas/url.ts";
import { quote } from "../items/refusals.ts";

const recreateSaleAdvice = (units: number | undefined): string =>
  `End the sale and create it again with ${units} as its units per buyer. Buyers who wait lose their places.`;

const changeAdmissionPaceAdvice = (sale: string, pacing: string): string =>
  `Use the sale's page in the back office, or \`bazaar sale pace ${quoteForShell(sale)} --pacing ${pacing}\`. Nobody loses their place.`;

const warningTexts: Readonly<
  Record<Warning["kind"], (warning: Warning) => Record<"title" | "meaning" | "advice", string>>
> = {
  "hidden-item": ({ name, item }) => ({
    title: `The sale ${quote(name)} has hidden items`,
    meaning: `Admitted buyers can neither see nor hold ${quote(item)}. The opening does not reveal it.`,
    advice: "Stop hiding the items before the sale opens, or retire those that are sold only in bundles.",
  }),
  "bundle-too-large": ({ name, item, unitsPerBuyer }) => ({
    title: `No buyer can take ${quote(item)}`,
    meaning: `It uses more units than one admission to the sale ${quote(name)} allows.`,
    advice: recreateSaleAdvice(unitsPerBuyer),
  }),
  "no-units-per-buyer": ({ name, item, unitsPerBuyer }) => ({
    title: `The sale ${quote(name)} may admit more buyers than it can serve`,
    meaning: `A buyer of ${quote(item)} can take several units, so the first in line may get nothing.`,
    advice: recreateSaleAdvice(unitsPerBuyer),
  }),
  "separate-stocks": ({ name, item }) => ({
    title: `The sale ${quote(name)} admits buyers by the summed stock of its items, and not by that of each`,
    meaning: `Of the buyers who are admitted together, a later one can take the last ${quote(item)}.`,
    advice: `Choose the sale's pacing: "scarcest" serves buyers in queue order for every item but can take hours, and "total" stays fast. ${changeAdmissionPaceAdvice(name, "scarcest")}`,
  }),
  "slow-pacing": ({ name, item }) => ({
    title: `${quote(item)} slows the sale ${quote(name)} down`,
    meaning:
      "Only as many buyers are admitted as could all get this item, and none while its last units are held. The sale may take hours.",
    advice: `Retire the item for now. Bring it back before the other items run out, because otherwise buyers are told that the sale is sold out. Or change the pacing to "total", which lets buyers who are admitted together compete for it. ${changeAdmissionPaceAdvice(name, "total")}`,
  }),
  "bypassed-terms": ({ name, item }) => ({
    title: `Bundles bypass the limits or sale dates of ${quote(name)}`,
    meaning: `One of them is ${quote(item)}.`,
    advice: `Edit ${quote(name)}, and let its terms cover bundles (coversBundles).`,
  }),
};

const warningReply = namedSchema(
  "SaleWarning",
  reply({
    kind: stringEnum(...Object.keys(warningTexts)),
    name: describe(
      "The name of the sale that the warning is about. A warning of the kind `bypassed-terms` names an item instead. Buyers can get around that item's purchase limits or sale dates by buying it in a bundle.",
      string,
    ),
    title: string,
    meaning: string,
    advice: string,
  }),
);

export const api = featureApi({
  routes: [
    route("GET /sale-warnings", {
      summary: `List warnings about the settings of the running sales. The list also names up to ${bundleWarningsMax} items whose purchase limits or sale dates a buyer can bypass by buying a bundle.`,
      allow: allowOperators("read", "stock"),
      query: {
        item: parameter(
          "An item's id, to get only the warnings about bundles that concern this item. For example, Bazaar warns if a gift set lets buyers bypass a mug's purchase limit. You get that warning with the id of either the gift set or the mug.",
          queryInteger(1),
        ),
      },
      reply: data(array(warningReply)),
      handle: ({ context, http, query: { item } }) =>
        serveLinearizableQuery(
          context,
          http,
          { kind: "sale-warnings", ...(item && { item }) },
          warningRow,
          (rows) =>
            JSON.stringify(
              rows.map((row) => ({ kind: row.kind, name: row.name, ...warningTexts[row.kind](row) })),
            ),
        ),
    }),
  ],
});
