/**
 * Generates docs/reference/client.md from the client's declarations and their doc comments. It uses the compiler that
 * @ts-morph/common bundles, because TypeScript 7 has no programmatic API.
 */
import { fileURLToPath } from "node:url";
import { getLibFiles, ts } from "@ts-morph/common";
import { present } from "../../src/lib/assert.ts";
import { inlineCode, type MarkdownBlocks, markdownTable, toMarkdown } from "./blocks.ts";

const entryPath = fileURLToPath(new URL("../../src/client/index.ts", import.meta.url));

/** The fields that results share. The page explains them once. */
const commonFields = new Set(["kind", "key", "facts"]);

const listCode = (names: readonly string[]): string =>
  new Intl.ListFormat("en-GB").format(names.map(inlineCode));

/** Loads the client with the smallest standard library, which is fast, and has all that the results' types need. */
function loadClient(): ts.Program {
  const options = { strict: true, types: [], module: ts.ModuleKind.Preserve };
  const library = present(
    getLibFiles().find(({ fileName }) => fileName === "lib.es5.d.ts"),
    "the standard library",
  );
  const host = ts.createCompilerHost(options);
  host.getDefaultLibFileName = () => library.fileName;
  host.readFile = (path) => (path === library.fileName ? library.text : ts.sys.readFile(path));
  return ts.createProgram([entryPath], options, host);
}

/** A symbol's doc comment as one paragraph, in which each route links to its section in requests.md. */
function describe(checker: ts.TypeChecker, symbol: ts.Symbol): string {
  const comment = ts.displayPartsToString(symbol.getDocumentationComment(checker)).replace(/\s+/g, " ");
  return toMarkdown(comment).replace(
    /`(GET|POST|PATCH|DELETE) (\/\S+?)`/g,
    (route, method: string, path: string) =>
      `[${route}](requests.md#${method.toLowerCase()}-${path.replace(/[^\w-]/g, "")})`,
  );
}

/** Writes a call, such as `order(wish: OrderWish, key?): Promise<OrderResult>`. */
function formatSignature(name: string, declaration: ts.SignatureDeclaration): string {
  const parameters = declaration.parameters.map((each) => {
    const label = each.type && !ts.isIdentifier(each.name) ? "options" : each.name.getText();
    const mark = each.questionToken || each.initializer ? "?" : "";
    return `${each.dotDotDotToken ? "..." : ""}${label}${mark}${each.type ? `: ${each.type.getText()}` : ""}`;
  });
  return `${name}(${parameters.join(", ")}): ${declaration.type?.getText()}`
    .replace(/\b[A-Z]\.|readonly /g, "")
    .replace(", never, undefined>", ">");
}

/** Says which kinds a call's result can have, or which fields a page has. Returns "" for any other result. */
function describeResult(checker: ts.TypeChecker, signature: ts.Signature): string {
  const result = present(checker.getAwaitedType(signature.getReturnType()), "the type of a result");
  const fieldsOf = (type: ts.Type): readonly string[] =>
    type.getProperties().flatMap(({ name }) => (commonFields.has(name) ? [] : [name]));
  if (result.getProperty("next"))
    return `The returned page has its results in ${listCode(fieldsOf(result).filter((name) => name !== "next"))}, and its field \`next\` says where the following page begins.`;
  const tag = ["kind", "outcome"].find((name) => result.getProperty(name));
  if (tag === undefined || !result.isUnion()) return "";
  const variants = result.types.map((variant) => {
    const value = checker.typeToString(checker.getTypeOfSymbol(present(variant.getProperty(tag), tag)));
    const kind = value.replaceAll('"', "`").replaceAll(" | ", " or ");
    const fields = fieldsOf(variant).filter((name) => name !== tag);
    return value === '"refused"' || fields.length === 0
      ? kind
      : `${kind} (${value.includes(" | ") ? "each " : ""}with the ${fields.length === 1 ? "field" : "fields"} ${listCode(fields)})`;
  });
  const refusalLast = variants.toSorted((a, b) => Number(a === "`refused`") - Number(b === "`refused`"));
  return `The result's \`${tag}\` is ${refusalLast.join(" or ")}.`;
}

function memberSection(checker: ts.TypeChecker, member: ts.Symbol): MarkdownBlocks {
  const signatures = checker.getTypeOfSymbol(member).getCallSignatures();
  const calls = signatures.map((each) => formatSignature(member.name, each.getDeclaration()));
  return [
    `### ${inlineCode(member.name)}`,
    describe(checker, member),
    ...(signatures[0] === undefined
      ? ["This is a read-only property."]
      : [["```ts", ...calls, "```"].join("\n"), describeResult(checker, signatures[0])]),
  ];
}

export function clientPage(): MarkdownBlocks {
  const program = loadClient();
  const checker = program.getTypeChecker();
  const entry = checker.getSymbolAtLocation(present(program.getSourceFile(entryPath), entryPath));
  const exported = checker
    .getExportsOfModule(present(entry, "the client's module"))
    .map((symbol) => (symbol.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(symbol) : symbol));
  const membersOf = (type: string): readonly ts.Symbol[] =>
    exported
      .filter(({ name }) => name === type)
      .flatMap((symbol) => checker.getDeclaredTypeOfSymbol(symbol).getProperties())
      .filter(({ name }) => !name.startsWith("#"));
  const optionsTable = (type: string): string =>
    markdownTable(
      ["option", "meaning"],
      membersOf(type).map((option) => [
        inlineCode(option.name + (option.flags & ts.SymbolFlags.Optional ? "?" : "")),
        describe(checker, option),
      ]),
    );
  return [
    "# Client methods",
    "This page lists the options, methods and functions of the [client library](../build/client.md). You may leave out an argument or option that is marked with `?`.",
    "Most methods link to the request that they send. That link shows who may call the method, the fields that you can pass, and an example. An argument named `wish` is the request's body.",
    "The argument `key` is an [idempotency key](../build/retries.md), which the client generates if you pass none. [Rules for clients](../build/client.md#exact-rules) explains refusals, the fields that results share, and the errors that a method throws.",
    "## Options",
    "Pass these options to `new BazaarClient(options)`.",
    optionsTable("ClientOptions"),
    "## Methods",
    ...membersOf("BazaarClient").flatMap((member) => memberSection(checker, member)),
    "## Functions",
    ...exported
      .filter(({ flags }) => flags & ts.SymbolFlags.Function)
      .flatMap((member) => memberSection(checker, member)),
    "## Options of `signBuyerToken`",
    optionsTable("BuyerTokenOptions"),
  ];
}
