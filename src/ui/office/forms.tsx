/**
 * Form components of the back office. The inputs are uncontrolled: their values are read when the form is submitted.
 */

import type { ComponentChildren, JSX, TargetedEvent } from "preact";
import { useId, useLayoutEffect, useRef, useState } from "preact/hooks";
import { userFacingErrorMessage } from "../model/error-message.ts";
import { EarlierWriteNotice } from "./earlier-write.tsx";
import { type FormValues, readFormValues } from "./form-values.ts";
import { ItemPicker, itemNameFor } from "./item-picker.tsx";
import {
  type Api,
  type EarlierWrite,
  EarlierWriteError,
  isRefusal,
  RequestRefusedError,
  useOffice,
  withQuery,
} from "./office.ts";

export interface FieldProps {
  readonly label: string;
  readonly name: string;
  readonly value?: string | number | null | undefined;
  /** `lines` renders a text area. Any other value is the `type` of an `input`. */
  readonly type?: "text" | "number" | "date" | "datetime-local" | "url" | "password" | "checkbox" | "lines";
  /** If set, the field is a drop-down list with these options. */
  readonly options?: readonly (readonly [value: string, text: string])[];
  readonly hint?: string;
  readonly required?: boolean;
  readonly min?: number;
  readonly max?: number;
  readonly onChange?: (event: { readonly currentTarget: { readonly value: string } }) => void;
}

const shownLinesMax = 8;

export function Field({ label, value, type = "text", options, hint, ...rest }: FieldProps): JSX.Element {
  const id = useId();
  const text = `${value ?? ""}`;
  const common = { ...rest, id, "aria-describedby": hint && `${id}-hint` };
  const control = (): JSX.Element => {
    if (type === "checkbox") return <input {...common} type={type} defaultChecked={text !== ""} />;
    if (type === "lines")
      return (
        <textarea
          {...common}
          rows={Math.max(2, text.split("\n", shownLinesMax).length)}
          defaultValue={text}
        />
      );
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
  <Field label="Note" name="note" hint="The history shows this reason. Leave names out." />
);

/** Asks for a location if the market has several. Without `value`, none is preselected. */
export function LocationField(
  props: FieldProps & { readonly among: readonly Api["Location"][] },
): JSX.Element | null {
  const { among, ...field } = props;
  const options = among.map(({ name }) => [name, name] as const);
  return among.length > 1 ? <Field required {...field} options={[["", "Choose …"], ...options]} /> : null;
}

export const WriteOffField = (): JSX.Element => (
  <Field
    label="Write the units off: all are lost or broken, and leave the stock"
    name="writeOff"
    type="checkbox"
  />
);

/** The filters that take an item's name, on whichever screen. */
const itemFilterNames = ["item", "uses"];

/** A filter form that puts its values into the URL, so that a search can be bookmarked. */
export function FilterForm(props: {
  readonly path: string;
  readonly fields: readonly FieldProps[];
  readonly submit?: string;
}): JSX.Element {
  const { path, fields, submit = "Search" } = props;
  const { go, query, done, request } = useOffice();
  const onSubmit = async (event: TargetedEvent<HTMLFormElement>): Promise<void> => {
    event.preventDefault();
    const values = { ...readFormValues(event.currentTarget) };
    for (const name of itemFilterNames) values[name] &&= await itemNameFor(request, values[name]);
    go(withQuery(path, values));
    // The same filters must show what is current too.
    done("");
  };
  return (
    <form class="filters" key={`${query}`} onSubmit={(event) => void onSubmit(event)}>
      {fields.map((field) => {
        const Control = itemFilterNames.includes(field.name) ? ItemPicker : Field;
        return <Control key={field.name} value={query.get(field.name)} {...field} />;
      })}
      <button type="submit">{submit}</button>
      {fields.some(({ name }) => query.has(name)) && (
        <button type="button" onClick={() => go(path)}>
          Reset
        </button>
      )}
    </form>
  );
}

/**
 * What a two-step dialog shows before saving: a `summary` of the change, and `run`, which makes exactly that change.
 */
export interface PreparedChange {
  readonly summary: ComponentChildren;
  run(): Promise<string>;
}

type DialogAction =
  /**
   * One step: submitting calls `run`, which resolves to a success message. `edited` has only the fields that were
   * changed.
   */
  | { run(values: FormValues, edited: FormValues): Promise<string> }
  /**
   * Two steps: the first submit calls `review`, and shows a summary of the change. Submitting the same values again
   * makes the change.
   */
  | { review(values: FormValues): Promise<PreparedChange> };

type DialogProps = DialogAction & {
  /** The label of the button that opens the dialog. */
  readonly label: string;
  readonly title?: string;
  /** The label of the button that submits the dialog. The default is `label`. */
  readonly submit?: string;
  readonly kind?: "danger" | "primary";
  /** Makes the opening button inconspicuous, for a rare action. */
  readonly isQuiet?: boolean;
  /** Describes the effect of submitting the current values. The text updates as the user types. */
  preview?(values: FormValues): string;
  /**
   * Required if these values may take several writes. It says how to complete them after an interruption.
   * A retry in the same dialog must resume with the write that failed.
   */
  rest?(values: FormValues): string | undefined;
  readonly children?: ComponentChildren;
};

export const repeatForRest = (): string => "Repeat it for what is left.";

/** A button that opens a dialog before it acts. The dialog keeps the data that it opened with, even if the screen reloads. */
export function DialogButton(props: DialogProps): JSX.Element {
  const [opened, setOpened] = useState<DialogProps>();
  const { label, title, kind } = props;
  const { isReloading } = useOffice();
  return (
    <div class="action">
      <button
        type="button"
        class={props.isQuiet ? "quiet" : kind}
        aria-haspopup="dialog"
        title={title}
        aria-disabled={isReloading}
        onClick={() => isReloading || setOpened(props)}
      >
        {label}
      </button>
      {opened && <Dialog {...opened} closed={() => setOpened(undefined)} />}
    </div>
  );
}

/** “Review” turns into the save button after one click, so the second click of a double click must be ignored. */
const ignoreDoubleClick = (event: MouseEvent): void => void (event.detail > 1 && event.preventDefault());

/** Returns the checkbox with which the user can insist after this refusal, if there is one. */
function insistenceFor({ details }: RequestRefusedError, isAdmin: boolean): FieldProps | undefined {
  if (details.reason === "not-admitted" && isAdmin)
    return { name: "skipQueue", label: "Sell ahead of the sale's queue" };
  return "why" in details && details.why === "sold"
    ? { name: "force", label: "The stock of the used items allows for the earlier sales" }
    : undefined;
}

function Dialog(props: DialogProps & { closed(): void }): JSX.Element {
  const { label, title = label, submit = label, kind, preview, children, closed } = props;
  const { done, attempt, money, may } = useOffice();
  const dialog = useRef<HTMLDialogElement>(null);
  const before = useRef<FormValues>({});
  const [isBusy, setBusy] = useState(false);
  const [failure, setFailure] = useState("");
  const [insistence, setInsistence] = useState<FieldProps>();
  const [effect, setEffect] = useState("");
  const [review, setReview] = useState<PreparedChange>();
  const [earlier, setEarlier] = useState<EarlierWrite>();
  const [dialogId] = useState(() => crypto.randomUUID());
  /** The reviews that may have been saved, by the form's values. Reviewing those again could make another request. */
  const sent = useRef(new Map<string, PreparedChange>()).current;
  const hasFailed = useRef(false);
  const summary = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    if (review ?? earlier) summary.current?.scrollIntoView();
  }, [review, earlier]);
  useLayoutEffect(() => {
    const form = dialog.current?.querySelector("form");
    if (form) before.current = readFormValues(form);
    dialog.current?.showModal();
  }, []);
  const finish = (message: string): void => {
    hasFailed.current = false;
    dialog.current?.close();
    done(message);
  };
  const onInput = (event: TargetedEvent<HTMLFormElement>): void => {
    setReview(undefined);
    if (preview) setEffect(preview(readFormValues(event.currentTarget)));
  };
  const onSubmit = async (event: TargetedEvent<HTMLFormElement>): Promise<void> => {
    event.preventDefault();
    if (isBusy) return;
    const form = event.currentTarget;
    const values = readFormValues(form);
    const key = JSON.stringify(values);
    if (review) sent.set(key, review);
    const edited = Object.entries(values).filter(([name, value]) => value !== before.current[name]);
    setBusy(true);
    setFailure("");
    setEarlier(undefined);
    try {
      await attempt({ id: dialogId + key, name: `“${title}”`, rest: props.rest?.(values) }, async () => {
        if ("run" in props) return finish(await props.run(values, Object.fromEntries(edited)));
        if (review) return finish(await review.run());
        const made = sent.get(key) ?? (await props.review(values));
        // Show the summary only if the user has not edited the form while the summary was being computed.
        if (JSON.stringify(readFormValues(form)) === key) setReview(made);
      });
    } catch (error) {
      hasFailed.current = true;
      // Discard the prepared change only after a 409 conflict. After an unknown outcome, a retry must send the same
      // request.
      if (error instanceof RequestRefusedError && error.details.code === 409) {
        sent.delete(key);
        setReview(undefined);
      }
      if (error instanceof RequestRefusedError)
        setInsistence(insistenceFor(error, may("admin")) ?? insistence);
      const isOutdated = isRefusal(error, "order-changed");
      const advice = isOutdated ? " This was not saved. Close the dialog to see the order as it is now." : "";
      const message =
        error instanceof RequestRefusedError
          ? userFacingErrorMessage(error.details, money)
          : (error as Error).message;
      if (error instanceof EarlierWriteError) setEarlier(error.earlier);
      else setFailure(message + advice);
    }
    setBusy(false);
  };
  // The dialog stays open during a request, so that the user sees the outcome.
  const onCancel = (event: Event): void => void (isBusy && event.preventDefault());
  const onClose = (): void => {
    // A failed request may still have taken effect, so the screen is reloaded.
    if (hasFailed.current) done("");
    closed();
  };
  return (
    <dialog ref={dialog} aria-label={title} onClose={onClose} onCancel={onCancel}>
      <form onSubmit={(event) => void onSubmit(event)} onInput={onInput}>
        <h2>{title}</h2>
        <div class="fields">
          {children}
          {insistence && <Field {...insistence} type="checkbox" />}
        </div>
        {preview && <p aria-live="polite">{effect}</p>}
        <div ref={summary} aria-live="polite">
          {review?.summary}
        </div>
        {earlier && (
          <EarlierWriteNotice earlier={earlier} isInDialog dismissed={() => setEarlier(undefined)} />
        )}
        {failure && (
          <p class="failure" role="alert">
            {failure}
          </p>
        )}
        <div class="buttons">
          <button type="button" disabled={isBusy} onClick={() => dialog.current?.close()}>
            Close
          </button>
          <button
            type="submit"
            class={kind ?? "primary"}
            aria-disabled={isBusy}
            onClick={review && ignoreDoubleClick}
          >
            {"review" in props && !review ? "Review" : submit}
          </button>
        </div>
      </form>
    </dialog>
  );
}
