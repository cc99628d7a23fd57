/** Forms. Their fields keep their own values, which are read when the form is sent. */
import { type ComponentChildren, h, type JSX, type TargetedEvent } from "preact";
import { useId, useLayoutEffect, useRef, useState } from "preact/hooks";
import { useOffice, withQuery } from "./office.ts";

/** By the names of the fields, without spaces at the ends. A checkbox has `on` or nothing. */
export type Values = Readonly<Record<string, string>>;

function valuesOf(form: HTMLFormElement): Values {
  const fields = [...form.querySelectorAll<HTMLInputElement>("[name]")];
  const textOf = ({ type, checked, value }: HTMLInputElement): string =>
    type === "checkbox" && !checked ? "" : value.trim();
  return Object.fromEntries(fields.map((field) => [field.name, textOf(field)]));
}

/** The lines of a text area. */
export const linesOf = (text = ""): readonly string[] =>
  text.split("\n").flatMap((line) => line.trim() || []);

export interface FieldProps {
  readonly label: string;
  readonly name: string;
  readonly value?: string | number | null | undefined;
  /** `lines`: a text area. Otherwise that of an `input`. */
  readonly type?: "text" | "number" | "date" | "datetime-local" | "url" | "password" | "checkbox" | "lines";
  /** Makes it a choice. */
  readonly options?: readonly (readonly [value: string, text: string])[];
  readonly hint?: string;
  readonly required?: boolean;
  readonly min?: number;
  readonly max?: number;
}

export function Field({ label, value, type = "text", options, hint, ...rest }: FieldProps): JSX.Element {
  const id = useId();
  const text = `${value ?? ""}`;
  const common = { ...rest, id, "aria-describedby": hint && `${id}-hint` };
  const control = (): JSX.Element => {
    if (type === "checkbox") return h("input", { ...common, type, defaultChecked: text !== "" });
    if (type === "lines") return h("textarea", { ...common, rows: 2, defaultValue: text });
    if (options === undefined) return h("input", { ...common, type: type as "text", defaultValue: text });
    const choices = options.map(([each, shown]) =>
      h("option", { key: each, value: each, defaultSelected: each === text } as object, shown),
    );
    return h("select", common, choices);
  };
  return h(
    "div",
    { class: `field of-${type}` },
    h("label", { for: id }, label),
    control(),
    hint && h("small", { id: `${id}-hint` }, hint),
  );
}

export const noteField = (): JSX.Element =>
  h(Field, { label: "Note", name: "note", hint: "Why, for the history. Leave names out." });

export const noteOf = ({ note }: Values): { readonly note?: string } => (note ? { note } : {});

/** Puts its values into the address, so that a search can be bookmarked. */
export function Filters(props: {
  readonly path: string;
  readonly fields: readonly FieldProps[];
  readonly submit?: string;
}): JSX.Element {
  const { path, fields, submit = "Search" } = props;
  const { go, query } = useOffice();
  const onSubmit = (event: TargetedEvent<HTMLFormElement>): void => {
    event.preventDefault();
    go(withQuery(path, valuesOf(event.currentTarget)));
  };
  return h(
    "form",
    { class: "filters", key: `${query}`, onSubmit },
    fields.map((field) => h(Field, { key: field.name, value: query.get(field.name), ...field })),
    h("button", { type: "submit" }, submit),
    fields.some(({ name }) => query.has(name)) &&
      h("button", { type: "button", onClick: () => go(path) }, "Reset"),
  );
}

interface DialogProps {
  /** Of the button that opens it. */
  readonly label: string;
  readonly title?: string;
  /** Of the button that sends it; by default the label. */
  readonly submit?: string;
  readonly kind?: "danger" | "primary";
  /** Resolves to what was done. `edited` has only the fields that were changed. */
  run(values: Values, edited: Values): Promise<string>;
  readonly children?: ComponentChildren;
}

/** A button that asks before it acts. The dialog keeps what was known when it opened, whatever is read meanwhile. */
export function DialogButton(props: DialogProps): JSX.Element {
  const [opened, setOpened] = useState<DialogProps>();
  const { label, title, kind } = props;
  const named = { "aria-haspopup": "dialog", title } as const;
  return h(
    "div",
    { class: "action" },
    h("button", { type: "button", class: kind, ...named, onClick: () => setOpened(props) }, label),
    opened && h(Dialog, { ...opened, closed: () => setOpened(undefined) }),
  );
}

function Dialog(props: DialogProps & { closed(): void }): JSX.Element {
  const { label, title = label, submit = label, kind, run, children, closed } = props;
  const { done, beginAttempt } = useOffice();
  const dialog = useRef<HTMLDialogElement>(null);
  const before = useRef<Values>({});
  const [isBusy, setBusy] = useState(false);
  const [failure, setFailure] = useState("");
  useLayoutEffect(() => {
    const form = dialog.current?.querySelector("form");
    if (form) before.current = valuesOf(form);
    dialog.current?.showModal();
    return beginAttempt();
  }, []);
  const onSubmit = async (event: TargetedEvent<HTMLFormElement>): Promise<void> => {
    event.preventDefault();
    if (isBusy) return;
    const values = valuesOf(event.currentTarget);
    const edited = Object.entries(values).filter(([name, value]) => value !== before.current[name]);
    setBusy(true);
    setFailure("");
    try {
      const message = await run(values, Object.fromEntries(edited));
      dialog.current?.close();
      done(message);
    } catch (error) {
      setFailure((error as Error).message);
    }
    setBusy(false);
  };
  // The outcome of a request that is under way must be seen.
  const onCancel = (event: Event): void => void (isBusy && event.preventDefault());
  const onClose = (): void => {
    // What has failed may have been done all the same, so the screen is read again.
    if (failure) done("");
    closed();
  };
  return h(
    "dialog",
    { ref: dialog, "aria-label": title, onClose, onCancel },
    h(
      "form",
      { onSubmit: (event: TargetedEvent<HTMLFormElement>) => void onSubmit(event) },
      h("h2", null, title),
      h("div", { class: "fields" }, children),
      failure && h("p", { class: "failure", role: "alert" }, failure),
      h(
        "div",
        { class: "buttons" },
        h("button", { type: "button", disabled: isBusy, onClick: () => dialog.current?.close() }, "Close"),
        h("button", { type: "submit", class: kind ?? "primary", "aria-disabled": isBusy }, submit),
      ),
    ),
  );
}
