import type { JSX } from "preact";
import { useOffice, useReloadedOnChange, withQuery } from "./office.ts";

type Warning = Readonly<Record<"kind" | "name" | "title" | "meaning" | "advice", string>>;

/** The warnings are reloaded this often, because a running sale can become slow as its sizes sell out. */
const refreshMs = 10_000;

/** Warnings about bundles and sales. `item`: an item's id. `sale`: leaves out the warnings about other sales. */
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
