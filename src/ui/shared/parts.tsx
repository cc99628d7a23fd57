/** Small components that several screens share. */

import type { ComponentChildren, JSX } from "preact";
import { useState } from "preact/hooks";
import { type FaultRequest, faultCommandLines } from "../../health/faults.ts";
import type { ConsolePermissions } from "../model/frames.ts";
import type { ViewState } from "../model/view-state.ts";
import type { ConsoleActions } from "./actions.ts";

/** The props that every screen receives. */
export interface ScreenProps {
  readonly state: ViewState;
  readonly actions: ConsoleActions;
}

export function Section(props: {
  readonly title: string;
  readonly aside?: ComponentChildren;
  readonly children?: ComponentChildren;
}): JSX.Element {
  return (
    <section class="card" aria-label={props.title}>
      <div class="card-head">
        <h2>{props.title}</h2>
        {props.aside}
      </div>
      {props.children}
    </section>
  );
}

/** Displays shell commands. */
export function ShellCommands({ lines }: { readonly lines: readonly string[] }): JSX.Element {
  return <code class="command">{lines.join("\n")}</code>;
}

/**
 * A button for an asynchronous action. It is disabled while the action runs, and shows the error if the action fails.
 */
export function ActionButton(props: {
  readonly label: string;
  /** Replaces the label while a slow action is running. */
  readonly busyLabel?: string;
  readonly run: () => Promise<unknown>;
  readonly kind?: "danger" | "primary" | "plain";
  readonly disabled?: boolean;
  readonly describedBy?: string;
}): JSX.Element {
  const [busy, setBusy] = useState(false);
  const [failure, setFailure] = useState("");
  const run = ({ detail }: MouseEvent): void => {
    // A double click's second click could hit the opposite action, such as “Resume” after “Pause”.
    if (detail > 1) return;
    setBusy(true);
    setFailure("");
    props.run().then(
      () => setBusy(false),
      (error: unknown) => {
        setBusy(false);
        setFailure(error instanceof Error ? error.message : String(error));
      },
    );
  };
  return (
    <span class="action">
      <button
        type="button"
        class={props.kind ?? "plain"}
        disabled={props.disabled === true}
        // Unlike `disabled`, this keeps the keyboard's focus on the button.
        aria-disabled={busy || undefined}
        aria-describedby={props.describedBy}
        onClick={busy ? undefined : run}
      >
        {(busy && props.busyLabel) || props.label}
      </button>
      {failure !== "" && (
        <span class="failure" role="alert">
          {failure}
        </span>
      )}
    </span>
  );
}

/**
 * Shows the shell command that fixes a problem. If the console is permitted to apply the fix itself, it also shows a
 * button for that.
 */
export function SuggestedFix(
  props: ScreenProps & { readonly request: FaultRequest; readonly label: string },
): JSX.Element {
  const { state, actions, request, label } = props;
  return (
    <div class="remedy">
      {state.rights.lab && <ActionButton label={label} kind="primary" run={() => actions.fault(request)} />}
      <ShellCommands lines={faultCommandLines(request, state)} />
    </div>
  );
}

/** A labelled drop-down list. Each option has a value and a text. */
export function Select(props: {
  readonly label: string;
  readonly value: string;
  readonly options: readonly (readonly [value: string, text: string])[];
  readonly choose: (value: string) => void;
}): JSX.Element {
  const { label, value, options, choose } = props;
  return (
    <label>
      {label}
      <select value={value} onChange={(event) => choose(event.currentTarget.value)}>
        {options.map(([each, text]) => (
          <option key={each} value={each}>
            {text}
          </option>
        ))}
      </select>
    </label>
  );
}

/** A table in its own scrollable box. `children` are the table's rows. */
export function Table(props: {
  readonly label: string;
  readonly columns: readonly string[];
  /** The CSS class of each column's heading. `number` right-aligns the heading. */
  readonly classes?: readonly string[];
  readonly children?: ComponentChildren;
}): JSX.Element {
  const { label, columns, classes, children } = props;
  const head = columns.map((name, i) => (
    <th key={name} scope="col" class={classes?.[i]}>
      {name}
    </th>
  ));
  return (
    <div class="scroll" tabIndex={0} role="group" aria-label={label}>
      <table>
        <thead>
          <tr>{head}</tr>
        </thead>
        <tbody>{children}</tbody>
      </table>
    </div>
  );
}

/** Warns that the data below could not be refreshed. `failure` is the reason, and is empty while the data is current. */
export function StaleDataWarning({ failure }: { readonly failure: string }): JSX.Element | null {
  return failure === "" ? null : (
    <p class="failure" role="alert">
      Not up to date: {failure}
    </p>
  );
}

export function EmptyState({ children }: { readonly children?: ComponentChildren }): JSX.Element {
  return <p class="empty">{children}</p>;
}

/**
 * If the console lacks the permission `right`, shows the shell command that starts a console with it. `text` introduces
 * the command.
 */
export function MissingPermission(props: {
  readonly state: ViewState;
  readonly right: keyof ConsolePermissions;
  readonly text: string;
}): JSX.Element | null {
  const { state, right, text } = props;
  if (state.rights[right]) return null;
  const command = state.command.replace("SUBCOMMAND", `console --${right}`);
  return (
    <p class="hint">
      This console only shows. {text}: <code>{command}</code>
    </p>
  );
}

/** A button that looks like a link. */
export function LinkButton(props: { readonly text: string; readonly click: () => void }): JSX.Element {
  const { text, click } = props;
  return (
    <button type="button" class="link-button" onClick={click}>
      {text}
    </button>
  );
}
