/** Items from a file, which is first tried without changing anything, and tables as files. */
import { h, type JSX } from "preact";
import { useState } from "preact/hooks";
import { plural } from "./format.ts";
import { dataOf } from "./market-data.ts";
import { ActionButton, type ScreenProps, Section } from "./parts.ts";

interface Plan {
  readonly added: number;
  readonly changed: number;
  readonly unchanged: number;
  readonly problemCount: number;
  readonly problems: readonly { readonly line?: number; readonly problem: string }[];
  readonly warnings?: readonly { readonly line?: number; readonly warning: string }[];
  readonly ignoredColumns: readonly string[];
}

const atLine = (line: number | undefined, text: string): string =>
  line === undefined ? text : `Line ${line}: ${text}`;

/** What to know before importing. */
const remarks = ({ problems, warnings = [], ignoredColumns }: Plan): readonly JSX.Element[] => [
  ...problems.map(({ line, problem }) => h("p", { class: "failure" }, atLine(line, problem))),
  ...warnings.map(({ line, warning }) => h("p", null, atLine(line, warning))),
  ...(ignoredColumns.length === 0 ? [] : [h("p", null, `Ignored columns: ${ignoredColumns.join(", ")}.`)]),
];

const planText = ({ added, changed, unchanged }: Plan): string =>
  `${plural(added, "item")} added, ${changed} changed, ${unchanged} unchanged`;

export function ImportExport(props: ScreenProps & { readonly changed: () => void }): JSX.Element {
  const { state, actions, changed } = props;
  const { resource, rights } = state;
  const [file, setFile] = useState<File>();
  const [plan, setPlan] = useState<Plan>();
  const [done, setDone] = useState("");
  const send = async (dryRun: boolean): Promise<Plan> =>
    dataOf<Plan>(await actions.market("POST", `${resource}/import?dryRun=${dryRun}`, file));
  const check = async (): Promise<void> => {
    setDone("");
    setPlan(await send(true));
  };
  const carryOut = async (): Promise<void> => {
    setDone(planText(await send(false)));
    setPlan(undefined);
    changed();
  };
  const save = async (table: string, path: string): Promise<void> => {
    const { status, body } = await actions.market("GET", `${path}?format=csv`);
    if (status !== 200 || !(body instanceof Blob))
      return void dataOf({ status, body, position: undefined, tookMs: 0 });
    actions.save(`${table}.csv`, body);
  };
  return h(
    Section,
    { title: "Files" },
    h(
      "div",
      { class: "row" },
      "Save as CSV:",
      h(ActionButton, { label: "Items", run: () => save("items", resource) }),
      h(ActionButton, { label: "Orders", run: () => save("orders", "orders") }),
      h(ActionButton, { label: "Movements", run: () => save("movements", "changes") }),
    ),
    rights.control &&
      h(
        "div",
        { class: "row" },
        h(
          "label",
          null,
          "Add and change items from a file",
          h("input", {
            type: "file",
            accept: ".csv,.tsv,.txt,.xlsx",
            onChange: (event) => {
              setFile(event.currentTarget.files?.[0]);
              setPlan(undefined);
            },
          }),
        ),
        h(ActionButton, { label: "Check it", disabled: file === undefined, run: check }),
        plan !== undefined &&
          h(ActionButton, {
            label: "Import",
            kind: "primary",
            disabled: plan.problemCount > 0,
            run: carryOut,
          }),
      ),
    plan !== undefined && h("p", { role: "status" }, `Would be: ${planText(plan)}.`),
    plan !== undefined && remarks(plan),
    done !== "" && h("p", { role: "status" }, `Done: ${done}.`),
  );
}
