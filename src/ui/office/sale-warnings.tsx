import type { JSX } from "preact";
import { useOffice, useReloadedOnChange, withQuery } from "./office.ts";

type Warning = Readonly<Record<"kind" | "name" | "title" | "meaning" | "advice", string>>;

/**
 * Warnings are reloaded periodically, because a running sale may start to admit buyers slowly once some variants sell
 * out.
 */
const refreshMs = 10_000;

/**
 * Shows the market's warnings about bundles and sales, optionally limited to one `item` (by id) or one `sale` (by
 * name).
 */
export function SaleWarnings({
  item,
  sale,
}: {
  readonly item?: number;
  readonly sale?: string;
}): JSX.Element | null {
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
      {shown.map(({ title, meaning, advice }) => (
        <p key={title}>
          <strong class="failure">{title}.</strong> {meaning} {advice}
        </p>
      ))}
    </section>
  );
}
