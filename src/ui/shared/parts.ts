/** Small parts that several screens share. */

import { type ComponentChildren, h, type JSX, type TargetedEvent } from "preact";
import { useState } from "preact/hooks";
import { commandLines, type FaultRequest } from "../model/faults.ts";
import type { Rights } from "../model/frames.ts";
import type { ViewState } from "../model/view-state.ts";
import type { Actions } from "./actions.ts";

/** What every screen gets. */
export interface ScreenProps {
  readonly state: ViewState;
  readonly actions: Actions;
}

export function Section(props: {
  readonly title: string;
  readonly aside?: ComponentChildren;
  readonly children?: ComponentChildren;
}): JSX.Element {
  return h(
    "section",
    { class: "card", "aria-label": props.title },
    h("div", { class: "card-head" }, h("h2", null, props.title), props.aside),
    props.children,
  );
}

/** Lines for a shell. */
export function Command({ lines }: { readonly lines: readonly string[] }): JSX.Element {
  return h("code", { class: "command" }, lines.join("\n"));
}

/** A button for something that takes a moment: shows that it is under way, and why it failed. */
export function ActionButton(props: {
  readonly label: string;
  /** Instead of the label, for what may take long. */
  readonly busyLabel?: string;
  readonly run: () => Promise<unknown>;
  readonly kind?: "danger" | "primary" | "plain";
  readonly disabled?: boolean;
  readonly describedBy?: string;
}): JSX.Element {
  const [busy, setBusy] = useState(false);
  const [failure, setFailure] = useState("");
  const run = (): void => {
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
  return h(
    "span",
    { class: "action" },
    h(
      "button",
      {
        type: "button",
        class: props.kind ?? "plain",
        disabled: busy || props.disabled === true,
        "aria-describedby": props.describedBy,
        onClick: run,
      },
      (busy && props.busyLabel) || props.label,
    ),
    failure !== "" && h("span", { class: "failure", role: "alert" }, failure),
  );
}

/** How to carry out a request: by a click if the console may, and in any case by a command. */
export function Remedy(
  props: ScreenProps & { readonly request: FaultRequest; readonly label: string },
): JSX.Element {
  const { state, actions, request, label } = props;
  return h(
    "div",
    { class: "remedy" },
    state.rights.lab && h(ActionButton, { label, kind: "primary", run: () => actions.fault(request) }),
    h(Command, { lines: commandLines(request, state) }),
  );
}

/** A choice between texts, with its label. `options`: each with its value. */
export function Select(props: {
  readonly label: string;
  readonly value: string;
  readonly options: readonly (readonly [value: string, text: string])[];
  readonly choose: (value: string) => void;
}): JSX.Element {
  const { label, value, options, choose } = props;
  return h(
    "label",
    null,
    label,
    h(
      "select",
      { value, onChange: (event: TargetedEvent<HTMLSelectElement>) => choose(event.currentTarget.value) },
      options.map(([each, text]) => h("option", { key: each, value: each }, text)),
    ),
  );
}

/** A table that scrolls on its own. `children`: its rows. */
export function Table(props: {
  readonly label: string;
  readonly columns: readonly string[];
  /** Of each column's heading. `number` aligns it at its end. */
  readonly classes?: readonly string[];
  readonly children?: ComponentChildren;
}): JSX.Element {
  const { label, columns, classes, children } = props;
  const head = columns.map((name, i) => h("th", { key: name, scope: "col", class: classes?.[i] }, name));
  return h(
    "div",
    { class: "scroll", tabIndex: 0, role: "group", "aria-label": label },
    h("table", null, h("thead", null, h("tr", null, head)), h("tbody", null, children)),
  );
}

/** Says that the data below could not be read again. `failure`: why; empty: it is current. */
export function Outdated({ failure }: { readonly failure: string }): JSX.Element | null {
  return failure === "" ? null : h("p", { class: "failure", role: "alert" }, `Not up to date: ${failure}`);
}

export function Empty({ children }: { readonly children?: ComponentChildren }): JSX.Element {
  return h("p", { class: "empty" }, children);
}

/** Tells how to open a console with this right, unless this one has it. `text` leads up to the command. */
export function MissingRight(props: {
  readonly state: ViewState;
  readonly right: keyof Rights;
  readonly text: string;
}): JSX.Element | null {
  const { state, right, text } = props;
  if (state.rights[right]) return null;
  const command = state.command.replace("VERB", `console --${right}`);
  return h("p", { class: "hint" }, `This console only shows. ${text}: `, h("code", null, command));
}

/** A button that looks like a link. */
export function LinkButton(props: { readonly text: string; readonly click: () => void }): JSX.Element {
  const { text, click } = props;
  return h("button", { type: "button", class: "link-button", onClick: click }, text);
}
