/**
 * The templates of a mapping: JSON values whose strings contain placeholders, such as `{"data": {"qty": "{quantity}"}}`
 * or `"Bought {title}"`. A key may be one placeholder, as in `{"{name}": {"qty": "{quantity}"}}`.
 */
import {
  type Fields,
  findMismatch,
  isObject,
  type Mismatch,
  matchRows,
  type Notation,
  tryParseJson,
} from "../../../published/wires/codec/template.ts";
import type { Template } from "../../../published/wires/codec/wire.ts";
import { MalformedReply } from "../../../src/client/fields.ts";
import { present } from "../../../src/lib/assert.ts";

/** Each placeholder stands for the field of its name. One that ends in `?` may be missing from a reply. */
export const mappingNotation: Notation = {
  isLoose: true,
  placeholder: (name) => ({
    write: (fields) => fields[name],
    read: (value) => ((value ?? null) !== null ? { [name]: value } : name.endsWith("?") ? {} : undefined),
  }),
};

function describeMismatch({ path, expected, found }: Mismatch, body: unknown): string {
  let [place, inner] = ["", body];
  for (const key of path)
    [place, inner] = [place + (Array.isArray(inner) ? `[${key}]` : `.${key}`), (inner as Fields)[key]];
  place = place === "" ? "the reply" : `"${place.replace(/^\./, "")}"`;
  if (found === undefined || found === null) return `${place} is missing`;
  if (!Array.isArray(expected))
    return `${place} is not ${isObject(expected) ? "an object" : JSON.stringify(expected)}`;
  return Array.isArray(found)
    ? `${place} does not have ${expected.length} members`
    : `${place} is not a list`;
}

/** Returns the placeholders' values as rows (see `matchRows`). Throws `MalformedReply` if the body does not match. */
export function matchBody(template: unknown, body: string, sent: Fields = {}): Fields[] {
  const parsed = tryParseJson(body.trim());
  const value = typeof template !== "string" || typeof parsed === "string" ? parsed : body.trim();
  if (value === undefined) throw new MalformedReply("the reply is not JSON");
  const compared = [template as Template, value, { ...mappingNotation, knownKeys: sent }] as const;
  const rows = matchRows(...compared);
  if (rows !== undefined) return rows;
  throw new MalformedReply(describeMismatch(present(findMismatch(...compared), "a mismatch"), value));
}
