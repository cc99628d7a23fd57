/** Finds every sentence in the sources that offers a remedy or asks a question, so that none can lack a case. */
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { parseSync } from "@swc/core";
import { type FindingCode, findingCodes } from "../../../src/imports/findings/finding-codes.ts";

export interface Place {
  readonly file: string;
  /** It is absent if the template is only a `phrase` of a finding. */
  readonly code: FindingCode | undefined;
  /** Matches the sentences that the template makes. */
  readonly pattern: RegExp;
}

/** The fields of swc's syntax tree that are read here. */
interface Node {
  readonly type?: string;
  readonly value?: string;
  readonly id?: Node;
  readonly identifier?: Node;
  readonly key?: Node;
  readonly tag?: Node;
  readonly object?: Node;
  readonly property?: Node;
  readonly callee?: Node;
  readonly arguments?: readonly { readonly expression: Node }[];
  readonly properties?: readonly Node[];
  readonly template?: {
    readonly expressions: readonly Node[];
    readonly quasis: readonly { readonly cooked: string }[];
  };
}

const root = join(import.meta.dirname, "../../..");

const isNode = (value: unknown): value is Node => typeof value === "object" && value !== null;

function nodesOf(node: unknown, found: Node[] = []): Node[] {
  if (!isNode(node)) return found;
  if (node.type) found.push(node);
  for (const child of Object.values(node)) nodesOf(child, found);
  return found;
}

/** `finding.unknownItem` has the code `unknown-item`. */
const codeOf = ({ tag }: Node): FindingCode | undefined =>
  tag?.object?.value === "finding"
    ? (tag.property?.value?.replace(/[A-Z]/g, "-$&").toLowerCase() as FindingCode)
    : undefined;

const writesRemedy = ({ type, properties = [] }: Node): boolean =>
  type === "ObjectExpression" && properties.some((one) => (one.key ?? one).value === "parameter");

/** Whether the node writes a `Remedy`, or uses one of the `names` that stand for one. */
const hasRemedy = (node: Node, names: ReadonlySet<string>): boolean =>
  node.type === "Identifier"
    ? names.has(node.value ?? "")
    : writesRemedy(node) ||
      Object.entries(node).some(
        ([field, child]) => !["property", "key"].includes(field) && isNode(child) && hasRemedy(child, names),
      );

/** Adds the file's variables and functions that stand for a remedy, such as `advice` or `columnRemedy`. */
function withRemedyNames(file: readonly Node[], known: ReadonlySet<string>): Set<string> {
  const names = new Set(known);
  for (const node of file) {
    if (node.type !== "VariableDeclarator" && node.type !== "FunctionDeclaration") continue;
    const name = (node.id ?? node.identifier)?.value;
    if (name && hasRemedy(node, names) && !nodesOf(node).some(codeOf)) names.add(name);
  }
  return names.size > known.size ? withRemedyNames(file, names) : names;
}

/** The names that the other files import to build a remedy. */
function builderNames(files: readonly (readonly Node[])[], known: ReadonlySet<string>): ReadonlySet<string> {
  const exported = files.flatMap((file) => {
    const names = withRemedyNames(file, known);
    return file
      .filter(({ type }) => type === "ExportDeclaration")
      .flatMap((node) => nodesOf(node).find(({ type }) => type === "Identifier")?.value ?? [])
      .filter((name) => names.has(name));
  });
  const names = new Set([...known, ...exported]);
  return names.size > known.size ? builderNames(files, names) : names;
}

export function findOfferingPlaces(): Place[] {
  const files = globSync("src/{imports,api/routes/imports,api/routes/packing}/**/*.ts", { cwd: root })
    .filter((file) => !file.includes(".test"))
    .map((file) => ({ file, source: readFileSync(join(root, file), "utf8") }))
    .filter(({ source }) => /\b(?:finding|Phrase|phrase)\b/.test(source))
    .map(({ file, source }) => ({ file, nodes: nodesOf(parseSync(source, { syntax: "typescript" })) }));
  const builders = builderNames(
    files.filter(({ file }) => file.startsWith("src/imports/")).map(({ nodes }) => nodes),
    new Set(),
  );
  return files.flatMap(({ file, nodes }) => {
    const names = withRemedyNames(nodes, builders);
    const calls = nodes.filter(({ callee }) => /^ask(?:ing|Alone)?$/.test(callee?.property?.value ?? ""));
    // A question's sentence is in the call, or in a function that the call names.
    const passed = calls.flatMap((call) => call.arguments?.at(-1)?.expression.value ?? []);
    const functions = nodes.filter(({ id }) => passed.includes(id?.value ?? ""));
    const asked = [...calls, ...functions].flatMap((node) => nodesOf(node));
    return nodes.flatMap((node) => {
      const code = codeOf(node);
      if (code === undefined && node.tag?.value !== "phrase") return [];
      const isQuestion = code && (findingCodes[code][0] === "asks" || asked.includes(node));
      // An object in a template is a fact.
      const parts = node.template?.expressions.filter(({ type }) => type !== "ObjectExpression") ?? [];
      if (!isQuestion && !parts.some((part) => hasRemedy(part, names))) return [];
      const literals = node.template?.quasis.map(({ cooked }) => cooked) ?? [];
      // A phrase that only joins others would match any sentence.
      if (code === undefined && !/\w+ \w+/.test(literals.join())) return [];
      return { file, code, pattern: new RegExp(literals.map(RegExp.escape).join(".*"), "s") };
    });
  });
}
