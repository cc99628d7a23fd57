/** Forms. Their fields keep their own values, which are read when the form is sent. */

import type { ComponentChildren, JSX, TargetedEvent } from "preact";
import { useId, useLayoutEffect, useRef, useState } from "preact/hooks";
import { type Values, valuesOf } from "./form-values.ts";
import { useOffice, withQuery } from "./office.ts";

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
    if (type === "checkbox") return <input {...common} type={type} defaultChecked={text !== ""} />;
    if (type === "lines") return <textarea {...common} rows={2} defaultValue={text} />;
    if (options === undefined) return <input {...common} type={type as "text"} defaultValue={text} />;
    const choices = options.map(([each, shown]) => (
      <option key={each} value={each} {...{ defaultSelected: each === text }}>
        {shown}
      </option>
    ));
    return <select {...common}>{choices}</select>;
  };
  return (
    <div class={`field of-${type}`}>
      <label for={id}>{label}</label>
      {control()}
      {hint && <small id={`${id}-hint`}>{hint}</small>}
    </div>
  );
}

export const NoteField = (): JSX.Element => (
  <Field label="Note" name="note" hint="Why, for the history. Leave names out." />
);

export const WriteOffField = (): JSX.Element => (
  <Field
    label="Write the units off: all are lost or broken, and leave the stock"
    name="writeOff"
    type="checkbox"
  />
);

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
  return (
    <form class="filters" key={`${query}`} onSubmit={onSubmit}>
      {fields.map((field) => (
        <Field key={field.name} value={query.get(field.name)} {...field} />
      ))}
      <button type="submit">{submit}</button>
      {fields.some(({ name }) => query.has(name)) && (
        <button type="button" onClick={() => go(path)}>
          Reset
        </button>
      )}
    </form>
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
  /** Says what the typed values would do. */
  preview?(values: Values): string;
  readonly children?: ComponentChildren;
}

/** A button that asks before it acts. The dialog keeps what was known when it opened, whatever is read meanwhile. */
export function DialogButton(props: DialogProps): JSX.Element {
  const [opened, setOpened] = useState<DialogProps>();
  const { label, title, kind } = props;
  return (
    <div class="action">
      <button
        type="button"
        class={kind}
        aria-haspopup="dialog"
        title={title}
        onClick={() => setOpened(props)}
      >
        {label}
      </button>
      {opened && <Dialog {...opened} closed={() => setOpened(undefined)} />}
    </div>
  );
}

function Dialog(props: DialogProps & { closed(): void }): JSX.Element {
  const { label, title = label, submit = label, kind, run, preview, children, closed } = props;
  const { done, beginAttempt } = useOffice();
  const dialog = useRef<HTMLDialogElement>(null);
  const before = useRef<Values>({});
  const [isBusy, setBusy] = useState(false);
  const [failure, setFailure] = useState("");
  const [effect, setEffect] = useState("");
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
  return (
    <dialog ref={dialog} aria-label={title} onClose={onClose} onCancel={onCancel}>
      <form
        onSubmit={(event) => void onSubmit(event)}
        onInput={preview && ((event) => setEffect(preview(valuesOf(event.currentTarget))))}
      >
        <h2>{title}</h2>
        <div class="fields">{children}</div>
        {preview && <p aria-live="polite">{effect}</p>}
        {failure && (
          <p class="failure" role="alert">
            {failure}
          </p>
        )}
        <div class="buttons">
          <button type="button" disabled={isBusy} onClick={() => dialog.current?.close()}>
            Close
          </button>
          <button type="submit" class={kind ?? "primary"} aria-disabled={isBusy}>
            {submit}
          </button>
        </div>
      </form>
    </dialog>
  );
}
