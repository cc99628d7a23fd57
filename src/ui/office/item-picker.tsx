/** The one way to name an item or a product in the back office: a search on the server, as an ARIA combobox. */

import type { ComponentChildren, JSX } from "preact";
import { useId, useLayoutEffect, useRef, useState } from "preact/hooks";
import { itemNameInUrl } from "../../market/values/names.ts";
import { formatInteger } from "../shared/format.ts";
import { useAsyncData } from "../shared/market-data.ts";
import { nonEmptyLines, type Picked } from "./form-values.ts";
import { type Api, findRows, type SendRequest, useOffice, withQuery } from "./office.ts";

type Item = Api["Item"];

const matchesMax = 8;
/** More items are read than shown, because many of them may be variants of one product. */
const searchedMax = 100;

interface PickerProps {
  readonly label: string;
  /** With `product`, the picker offers products, and one variant stands for each. */
  readonly of?: "name" | "product";
  readonly hint?: string;
}

const isExactly = (text: string, name: string | undefined): boolean =>
  name?.normalize().toLowerCase() === text.normalize().toLowerCase();

/** Returns the matches for a text. `exact` has the text as its sku or its whole name, and comes first among them. */
async function search(request: SendRequest, text: string, of: "name" | "product") {
  const find = (path: string) => findRows<Item>(request, path);
  const [bySku = [], ofProduct = [], byText = []] = await Promise.all(
    [
      { sku: text },
      { product: text, limit: matchesMax },
      { q: text, limit: searchedMax, searchSkus: "true", searchWords: "true" },
    ].map((filter) => find(withQuery("items", filter))),
  );
  const found = [...ofProduct, ...byText];
  // Two skus may differ only in case, and then the user must choose.
  const [inOtherCase, rival] = byText.filter(({ sku }) => isExactly(text, sku));
  // A short name can be a part of so many others that it is not on the first page.
  const named = found.length < searchedMax ? [] : await find(`items/${itemNameInUrl(text)}`);
  const exact =
    bySku[0] ??
    [...named, ...found].find((item) => isExactly(text, item[of])) ??
    (rival ? undefined : inOtherCase);
  const all = [...(exact ? [exact] : []), ...found].filter((item) => item[of] !== undefined);
  const matches = [...new Map(all.map((item) => [item[of], item])).values()].slice(0, matchesMax);
  return { exact: exact?.[of] ? exact : undefined, matches };
}

/** Returns the name of the item that a typed text means, such as by its sku, or else the text. */
export async function itemNameFor(request: SendRequest, text: string): Promise<string> {
  const found = await search(request, text, "name").catch(() => undefined);
  return found?.matches.some(({ name }) => name === text) ? text : (found?.exact?.name ?? text);
}

/**
 * Calls `onPick` for a chosen match, for a sku or a whole name followed by Enter, and for each pasted line. With a
 * `name` it is a form field instead, which keeps the picked name, and accepts any other text too.
 */
export function ItemPicker(
  props: PickerProps & {
    readonly name?: string;
    readonly value?: string | number | null | undefined;
    onPick?(item: Item): void;
  },
): JSX.Element {
  const { label, of = "name", hint, name, onPick } = props;
  const { request, money } = useOffice();
  const id = useId();
  const input = useRef<HTMLInputElement>(null);
  const lookups = useRef(Promise.resolve());
  const [text, setText] = useState(`${props.value ?? ""}`);
  /** The index of the highlighted match: -1 for none, and `undefined` while the list is closed. */
  const [active, setActive] = useState<number>();
  const [pending, setPending] = useState(0);
  const [problems, setProblems] = useState<readonly string[]>([]);
  const wanted = active === undefined ? "" : text.trim();
  const { data, failure } = useAsyncData(wanted, async () =>
    wanted ? search(request, wanted, of) : undefined,
  );
  const matches = data?.matches ?? [];
  const chosen = matches[active ?? -1];
  useLayoutEffect(() => {
    const isUnfinished = name === undefined && (text.trim() !== "" || pending > 0);
    input.current?.setCustomValidity(isUnfinished ? "Choose a match, or empty this field." : "");
    document.getElementById(`${id}-${chosen?.id ?? "list"}`)?.scrollIntoView({ block: "nearest" });
  }, [text, pending, data, chosen]);
  const show = (shown: string, index?: number): void => {
    // A scanner types on before the next render.
    if (input.current) input.current.value = shown;
    setText(shown);
    setActive(index);
  };
  const pick = (item: Item): void => {
    show(name === undefined ? "" : (item[of] ?? ""));
    setProblems([]);
    onPick?.(item);
  };
  const take = async (line: string): Promise<void> => {
    const { exact } = await search(request, line, of);
    if (name !== undefined) {
      if (input.current?.value.trim() === line) show(exact ? (exact[of] ?? line) : line);
      if (!input.current?.closest("dialog")) input.current?.form?.requestSubmit();
    } else if (exact) onPick?.(exact);
    else throw new Error("It is no SKU or whole name.");
  };
  /** Looks the lines up one after another, so that they keep their order. */
  const takeAll = (lines: readonly string[]): void => {
    show(name === undefined ? "" : (lines[0] ?? ""));
    setPending((count) => count + lines.length);
    for (const line of lines)
      lookups.current = lookups.current
        .then(() => take(line))
        .catch((error: Error) => setProblems((all) => [...all, `“${line}” was not taken. ${error.message}`]))
        .then(() => setPending((count) => count - 1));
  };
  const onKeyDown = (event: KeyboardEvent): void => {
    const typed = input.current?.value.trim();
    if (event.isComposing) return;
    if (event.key === "ArrowDown")
      setActive(event.altKey ? -1 : ((active ?? -1) + 1) % (matches.length || 1));
    else if (event.key === "ArrowUp") setActive((active && active > 0 ? active : matches.length || 1) - 1);
    else if (event.key === "Escape" && wanted) setActive(undefined);
    else if (event.key !== "Enter" || (name !== undefined && !typed)) return;
    else if (chosen) pick(chosen);
    else if (name === undefined && matches.length > 0 && !data?.exact) setActive(0);
    else if (typed) takeAll([typed]);
    event.preventDefault();
  };
  const onPaste = (event: ClipboardEvent): void => {
    const lines = nonEmptyLines(event.clipboardData?.getData("text"));
    if (name !== undefined || lines.length < 2) return;
    event.preventDefault();
    setProblems([]);
    takeAll(lines);
  };
  const facts = ({ sku, priceMinor, quantity }: Item): string =>
    `${sku ? `${sku} · ` : ""}${money(priceMinor)} · ${formatInteger(quantity)} available`;
  return (
    <div class="field picker">
      <label for={id}>{label}</label>
      <input
        {...{ id, name, onKeyDown, onPaste }}
        ref={input}
        role="combobox"
        autocomplete="off"
        placeholder="Name or SKU"
        defaultValue={`${props.value ?? ""}`}
        aria-autocomplete="list"
        aria-expanded={matches.length > 0}
        aria-controls={`${id}-list`}
        aria-activedescendant={chosen && `${id}-${chosen.id}`}
        aria-describedby={`${id}-hint`}
        onInput={({ currentTarget }) => show(currentTarget.value, -1)}
        onBlur={() => setActive(undefined)}
      />
      <div id={`${id}-list`} role="listbox" aria-label="Matches" hidden={matches.length === 0}>
        {matches.map((item) => (
          // biome-ignore lint/a11y: The focus stays in the input, which handles the keys.
          <div
            key={item.id}
            id={`${id}-${item.id}`}
            role="option"
            aria-selected={item === chosen}
            onMouseDown={(event) => event.preventDefault()}
            onClick={() => pick(item)}
          >
            {item[of]} {of === "name" && <small>{facts(item)}</small>}
          </div>
        ))}
      </div>
      <small id={`${id}-hint`} aria-live="polite">
        {failure || (data?.matches.length === 0 ? "Nothing matches." : hint)}
        <p class="failure">{problems.join(" ")}</p>
      </small>
    </div>
  );
}

/**
 * A picker above the list of what was picked. The form gets the list under `name`, for `pickedFromForm`, and each change
 * of the list is an `input` event of the form. Picking an item again adds a unit.
 */
export function PickedItems(
  props: PickerProps & {
    readonly name: string;
    readonly value?: readonly Picked[] | undefined;
    readonly withoutUnits?: boolean;
    onChange?(rows: readonly Picked[]): void;
    /** Further fields of a row. `item` is known for the rows that the user picked. */
    readonly children?: (row: Picked, item: Item | undefined) => ComponentChildren;
  },
): JSX.Element {
  const { name, value = [], withoutUnits, onChange, children, ...picker } = props;
  const [rows, setRows] = useState(value);
  const items = useRef(new Map<string, Item>());
  const field = useRef<HTMLInputElement>(null);
  const reported = useRef(rows);
  useLayoutEffect(() => {
    if (reported.current === rows) return;
    reported.current = rows;
    field.current?.dispatchEvent(new Event("input", { bubbles: true }));
    onChange?.(rows);
  }, [rows]);
  const add = (item: Item): void => {
    const picked = item[picker.of ?? "name"] ?? "";
    items.current.set(picked, item);
    setRows((all) =>
      all.some((row) => row.name === picked)
        ? all.map((row) => (row.name === picked ? { ...row, units: row.units + 1 } : row))
        : [...all, { name: picked, units: 1 }],
    );
  };
  const remove = (row: Picked): void => {
    setRows(rows.filter((each) => each !== row));
    field.current?.parentElement?.querySelector("input")?.focus();
  };
  return (
    <div class="picked">
      <ItemPicker {...picker} onPick={add} />
      <input ref={field} type="hidden" name={name} value={rows.length > 0 ? JSON.stringify(rows) : ""} />
      {rows.map((row) => (
        <div key={row.name} class="row">
          <span class="picked-name">{row.name}</span>
          {!withoutUnits && (
            <input
              type="number"
              min={1}
              required
              aria-label={`Units of ${row.name}`}
              value={row.units || ""}
              onInput={({ currentTarget }) =>
                setRows(
                  rows.map((each) => (each === row ? { ...row, units: Number(currentTarget.value) } : each)),
                )
              }
            />
          )}
          {children?.(row, items.current.get(row.name))}
          <button type="button" aria-label={`Remove ${row.name}`} onClick={() => remove(row)}>
            Remove
          </button>
        </div>
      ))}
    </div>
  );
}
