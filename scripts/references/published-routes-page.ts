/** Generates docs/reference/published-routes.md from the descriptions with which the published tiers write and read. */
import { servedWire } from "../../published/adapter/routes.ts";
import { publishedPorts } from "../../published/programs/addresses.ts";
import { defaultCatalogFile, wires } from "../../published/wires/all.ts";
import { commonHttpReplies } from "../../published/wires/codec/http-codec.ts";
import { showTemplate, showText } from "../../published/wires/codec/notation.ts";
import { commonPyroReplies } from "../../published/wires/codec/pyro-codec.ts";
import type {
  FileLayout,
  Meaning,
  Method,
  Role,
  Route,
  RouteReply,
  Template,
} from "../../published/wires/codec/wire.ts";
import { type DialectName, dialectNames } from "../../src/protocol/dialects.ts";
import { inlineCode, type MarkdownBlocks, markdownTable } from "./blocks.ts";

const roleNames: Readonly<Record<Role, string>> = {
  frontend: "front-end",
  catalog: "catalog",
  order: "order server",
};
const roles = Object.keys(roleNames) as readonly Role[];

const success = "success";
const meanings: Readonly<Record<Meaning, string>> = {
  ...{ done: success, item: success, items: success, traded: success },
  ...{ order: success, orders: success, server: success, time: success },
  hit: "success, answered from the cache",
  none: "the server lacks what the request asks for",
  failed: "failure",
  error: "any other error",
  "item-not-found": "unknown item",
  "insufficient-stock": "the item's stock does not allow the change",
  "max-quantity-exceeded": "the stock would be too high",
  "side-not-allowed": "the market takes no such orders",
};

const python = (template: Template): string =>
  showTemplate(template)
    .replace(/^null$/, "None")
    .replaceAll('"0":', "0:");

function body(template: Template): string {
  if (template === "") return "(empty)";
  return inlineCode(typeof template === "string" ? showText(template) : showTemplate(template));
}

const httpReply = ([, status, template]: RouteReply): string =>
  `${inlineCode(showTemplate(status))} ${body(template)}`;
const pyroTuple = ([, status, template]: RouteReply): string =>
  inlineCode(`(${showTemplate(status)}, ${python(template)})`);

function rows(
  request: string,
  replies: Route["replies"],
  show: (reply: RouteReply) => string,
): readonly string[][] {
  return replies.map((reply, i) => {
    const isSent = replies.find(([meaning]) => meaning === reply[0]) === reply;
    return [
      i === 0 ? request : "",
      `${meanings[reply[0]]}${isSent ? "" : " (another valid reply, if you write this server yourself)"}`,
      show(reply),
    ];
  });
}

function routeRows(route: Route, prefix = ""): readonly string[][] {
  const request = [route.line, ...(route.body === undefined ? [] : [route.body])].map(body).join(" ");
  return rows(prefix + request, route.replies, httpReply);
}

function methodRows({ line, body: parameters, replies, returnsStatus }: Method): readonly string[][] {
  const list = Object.entries(parameters).map(([name, template]) => `${name}=${python(template)}`);
  const show = returnsStatus ? pyroTuple : (reply: RouteReply): string => inlineCode(python(reply[2]));
  return rows(inlineCode(`${line}(${list.join(", ")})`), replies, show);
}

const table = (all: readonly (readonly string[])[]): string =>
  markdownTable(["request", "case", "reply"], all);

function describeFile({ name, header, record }: FileLayout, server: string): string {
  const form = typeof record === "string" ? "lines of the form" : "a JSON array with elements of the form";
  return `The ${server} stores its data in ${inlineCode(name(1))}. That file contains ${header ? `the header ${body(header)}, and ` : ""}${form} ${body(record)}.`;
}

function systemBlocks(system: DialectName): MarkdownBlocks {
  const wire = wires[system];
  const files = {
    frontend: undefined,
    catalog: wire.catalogFile ?? defaultCatalogFile,
    order: wire.orderFile,
  };
  const tierBlocks = (role: Role): MarkdownBlocks => {
    const [pyro, ports] = [wire.pyro?.[role], publishedPorts[system][role]];
    const routes = [...(role === "frontend" ? wire.clients : []), ...wire[role]];
    return [
      `### The ${roleNames[role]} of ${system}`,
      [
        ports.length === 1
          ? `The ${roleNames[role]} listens on port ${ports[0]}.`
          : `Each ${roleNames[role]} listens on one of the ports ${new Intl.ListFormat("en-GB").format(ports.map(String))}.`,
        pyro &&
          `A Python program calls it with the library PyRO, through ${inlineCode(`Proxy("PYRONAME:${pyro.name}@127.0.0.1:${ports[0]}")`)}.`,
        files[role] &&
          describeFile(files[role], ports.length === 1 ? roleNames[role] : `first ${roleNames[role]}`),
        role === "order" && `The first order has the number ${wire.firstNumber}.`,
        role === "frontend" &&
          wire.wrongUrlMessage &&
          `A URL that is not in the table gets status 404, with the message ${body(wire.wrongUrlMessage)}.`,
      ]
        .filter(Boolean)
        .join(" "),
      table([...routes.flatMap((route) => routeRows(route)), ...(pyro?.methods.flatMap(methodRows) ?? [])]),
    ];
  };
  const ownRows = roles.flatMap((role) =>
    servedWire(system, false)
      [role].filter((route) => !wire[role].includes(route))
      .flatMap((route) => routeRows(route, `${roleNames[role]}: `)),
  );
  return [
    `## ${system}`,
    ...roles.flatMap(tierBlocks),
    `### What our tiers add to ${system}`,
    "Bazaar's tiers also serve the following routes. By default, they call each other through these routes in place of the equivalent published ones above. If you start them with `--exact`, they use the published routes.",
    table(ownRows),
  ];
}

export function publishedRoutesPage(): MarkdownBlocks {
  return [
    "# Routes of the published systems",
    "These are the requests, replies and files of each tier of the [published systems](../course/published-systems.md#exact-rules), as it runs with `--exact`. Use them to write [a tier of your own](../course/your-own-server.md).",
    "Angle brackets stand for a value, which is a number unless it is in quotes. A field with a question mark may be missing. Lists and dictionaries are shown with one sample element. A body that is not JSON is plain text. A `<delta>` is added to the stock, and may be negative. A `<volume>` is the number of an item's units traded so far.",
    "Any request can also get one of these replies:",
    table([
      ...rows("an HTTP route", commonHttpReplies, httpReply),
      ...rows("a PyRO method that returns a tuple", commonPyroReplies, pyroTuple),
    ]),
    ...dialectNames.flatMap(systemBlocks),
  ];
}
