import type { ComponentChildren, JSX } from "preact";
import { itemNameInUrl } from "../../market/values/names.ts";
import { type Api, useFoundRows, useOffice, useReloadedOnChange, withQuery } from "./office.ts";
import { itemLink, Link } from "./pieces.tsx";

type Warning = Readonly<Record<"kind" | "name" | "title" | "meaning" | "advice", string>>;

export const saleLink = (name: string): JSX.Element => <Link to={withQuery("/sales", { name })}>{name}</Link>;

/** Replaces the API's advice where that names a command, or a value that the forms call otherwise. */
const adviceByKind: Readonly<Record<string, string>> = {
  "separate-stocks":
    "Change the pacing: “strict” keeps the queue's order but can take hours, “fast” does not.",
  "slow-pacing":
    "Change the pacing to “fast”, or retire the item and bring it back before the others run out. Nobody loses their place.",
  "bypassed-terms": "Edit the item, and tick “Cover bundles”.",
};

/** The page on which the warnings are shown. */
type Place = Readonly<{ item?: number; sale?: string }>;

/** Links to the page that has the remedy, unless the user is on it. */
function Remedy({ kind, name, item, sale }: Warning & Place): ComponentChildren {
  const paths = kind === "bypassed-terms" ? [`items/${itemNameInUrl(name)}`] : [];
  const [used] = useFoundRows<Api["Item"]>(paths, ({ id }) => id).data ?? [];
  const link =
    paths.length > 0 ? used && used.id !== item && itemLink(used) : name !== sale && saleLink(name);
  return link && <>Go to {link}.</>;
}

/**
 * Warnings are reloaded periodically, because a running sale may start to admit buyers slowly once some variants sell
 * out.
 */
const refreshMs = 10_000;

/**
 * Shows the market's warnings about bundles and sales, optionally limited to one `item` (by id) or one `sale` (by
 * name).
 */
export function SaleWarnings(place: Place): JSX.Element | null {
  const { item, sale } = place;
  const { request, may } = useOffice();
  const path = withQuery("sale-warnings", { item });
  const { data = [] } = useReloadedOnChange(
    path,
    async () => (may("stock") || may("read") ? (await request<readonly Warning[]>("GET", path)).data : []),
    sale === undefined ? undefined : refreshMs,
  );
  const shown = data.filter(
    ({ kind, name }) => sale === undefined || name === sale || kind === "bypassed-terms",
  );
  if (shown.length === 0) return null;
  return (
    <section class="card stack" aria-label="Warnings">
      {shown.map((warning) => (
        <p key={warning.title}>
          <strong class="failure">{warning.title}.</strong> {warning.meaning}{" "}
          {adviceByKind[warning.kind] ?? warning.advice} <Remedy {...warning} {...place} />
        </p>
      ))}
    </section>
  );
}
