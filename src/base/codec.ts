/**
 * Binary encodings, described once for writing and reading. A description consists of the codecs below, such as
 * `record({ id: varint(), name: text, title: optional(1, text) })`.
 *
 * An encoding never changes, because it is on disk. Fields may be added to a record only behind unused flags.
 */
import { type ByteReader, type ByteWriter, DecodeError } from "./bytes.ts";

export interface Codec<T> {
  write(writer: ByteWriter, value: T): void;
  /** `flags`: those of the record that contains the value. Throws `DecodeError`. */
  read(reader: ByteReader, flags?: number): T;
  /**
   * A codec may store a part of its value in the first byte of the record. `flags` are the bits that it uses, and
   * `flagsOf` gives those that are set for a value.
   */
  readonly flags?: number;
  flagsOf?(value: T): number;
}

/** Only for fields that may be absent. */
export interface OptionalCodec<T> extends Codec<T | undefined> {
  readonly isOptional: true;
}

/** A non-negative safe integer. */
export function varint<T extends number>(): Codec<T> {
  return { write: (writer, value) => writer.varint(value), read: (reader) => reader.varint() as T };
}

/** A whole number in [low, high]. Writing does not check it. */
export function whole<T extends number>(low: number, high: number, what: string): Codec<T> {
  return {
    write: (writer, value) => writer.varint(value),
    read(reader) {
      const value = reader.varint();
      if (value < low || value > high) throw new DecodeError(`${what} of ${value} is not in ${low}…${high}`);
      return value as T;
    },
  };
}

/** `problem` says what is wrong with a value that was read, which is then refused. */
export function checked<T>(codec: Codec<T>, problem: (value: T) => string | undefined): Codec<T> {
  return {
    ...codec,
    read(reader, flags) {
      const value = codec.read(reader, flags);
      const found = problem(value);
      if (found !== undefined) throw new DecodeError(found);
      return value;
    },
  };
}

/** A number whose sign is the flag `bit`. A negative zero is refused, so that each number has one encoding. */
export function signed(bit: number): Codec<number> {
  return {
    flags: bit,
    flagsOf: (value) => (value < 0 ? bit : 0),
    write: (writer, value) => writer.varint(Math.abs(value)),
    read(reader, flags = 0) {
      const size = reader.varint();
      if ((flags & bit) === 0) return size;
      if (size === 0) throw new DecodeError("a negative zero");
      return -size;
    },
  };
}

/** Takes no bytes. */
export function constant<const T>(value: T): Codec<T> {
  return { write() {}, read: () => value };
}

/** One of two values, stored as the flag `bit`. */
export function either<const A, const B>(bit: number, unset: A, set: B): Codec<A | B> {
  return {
    flags: bit,
    flagsOf: (value) => (value === set ? bit : 0),
    write() {},
    read: (_, flags = 0) => (flags & bit ? set : unset),
  };
}

/** The flag `bit` says whether the value is present. */
export function optional<T>(bit: number, codec: Codec<T>): OptionalCodec<T> {
  const present: Codec<T | undefined> = codec;
  return {
    isOptional: true,
    flags: bit | (codec.flags ?? 0),
    flagsOf: (value) => bit | (present.flagsOf?.(value) ?? 0),
    write: present.write,
    read(reader, flags = 0) {
      if ((flags & bit) === 0) throw new DecodeError(`flags ${flags} of an absent value`);
      return codec.read(reader, flags);
    },
  };
}

export function list<T>(codec: Codec<T>, low: number, high: number, what: string): Codec<readonly T[]> {
  const length = whole(low, high, what);
  return {
    write(writer, values) {
      writer.varint(values.length);
      for (const value of values) codec.write(writer, value);
    },
    read(reader) {
      const count = length.read(reader);
      // Starts with an element where there must be one: an array that grows from nothing reserves much more space.
      const values = low === 0 ? [] : [codec.read(reader)];
      while (values.length < count) values.push(codec.read(reader));
      return values;
    },
  };
}

/** In the order in which they are encoded. */
export type Fields<T> = {
  readonly [Name in keyof T]-?: object extends Pick<T, Name>
    ? OptionalCodec<Exclude<T[Name], undefined>>
    : Codec<T[Name]>;
};

/**
 * Creates a codec from source text that calls `codec0`, `codec1` and so on.
 *
 * V8 optimises each place in the source for the types that it has seen there. So code that is generated for one
 * record is as fast as code that was written for it by hand. A loop over the fields of all records takes three times
 * as long.
 */
function generate<T>(codecs: readonly Codec<unknown>[], source: string, helpers: object): Codec<T> {
  const names = [...codecs.map((_, i) => `codec${i}`), ...Object.keys(helpers)];
  return new Function(...names, `return { ${source} };`)(...codecs, ...Object.values(helpers));
}

/** An object. If any of its fields uses flags, they are combined in a first byte. */
export function record<T extends object>(what: string, fields: Fields<T>): Codec<T> {
  const codecs = Object.values(fields) as readonly (Codec<unknown> & { readonly isOptional?: true })[];
  const known = codecs.reduce((flags, codec) => flags | (codec.flags ?? 0), 0);
  const readFlags = (reader: ByteReader): number => {
    const flags = reader.u8();
    if (flags & ~known) throw new DecodeError(`${what} has unknown flags ${flags}`);
    return flags;
  };
  const flagsOf: string[] = [];
  const writes: string[] = [];
  const reads: string[] = [];
  const required: string[] = [];
  const optional: string[] = [];
  const names = Object.keys(fields);
  for (const [i, { flags = 0, isOptional }] of codecs.entries()) {
    const name = names[i];
    const [codec, value, field] = [`codec${i}`, `value.${name}`, `field${i}`];
    // An optional codec without flags writes something for an absent value, too.
    const hasFlag = isOptional && flags !== 0;
    const present = hasFlag ? `${value} !== undefined && ` : "";
    if (flags !== 0) flagsOf.push(`(${present}${codec}.flagsOf(${value}))`);
    writes.push(`${present}${codec}.write(writer, ${value});`);
    reads.push(
      `const ${field} = ${hasFlag ? `(flags & ${flags}) === 0 ? undefined :` : ""} ${codec}.read(reader, flags);`,
    );
    if (hasFlag) optional.push(`if (${field} !== undefined) ${value} = ${field};`);
    // Stays between the others, because the store writes refusals as JSON.
    else if (isOptional) required.push(`...(${field} !== undefined && { ${name}: ${field} })`);
    else required.push(`${name}: ${field}`);
  }
  return generate(
    codecs,
    `write(writer, value) {
      ${known === 0 ? "" : `writer.u8(${flagsOf.join(" | ")});`}
      ${writes.join("\n")}
    },
    read(reader) {
      const flags = ${known === 0 ? 0 : "readFlags(reader)"};
      ${reads.join("\n")}
      const value = { ${required.join()} };
      ${optional.join("\n")}
      return value;
    }`,
    { readFlags },
  );
}

/** One of several types, each with its own first byte. `codeOf` gives that byte for a value. */
export function variants<T>(
  what: string,
  codeOf: (value: T) => number,
  cases: Readonly<Record<number, Codec<T>>>,
): Codec<T> {
  const unknown = (code: number): never => {
    throw new DecodeError(`${what} of unknown kind ${code}`);
  };
  const each = (call: string): string =>
    Object.keys(cases)
      .map((code, i) => `case ${code}: return codec${i}.${call};`)
      .join("\n");
  return generate(
    Object.values(cases),
    `write(writer, value) {
      const code = codeOf(value);
      writer.u8(code);
      switch (code) { ${each("write(writer, value)")} }
    },
    read(reader) {
      const code = reader.u8();
      switch (code) { ${each("read(reader)")} }
      return unknown(code);
    }`,
    { codeOf, unknown },
  );
}

type Member<T, Tag extends keyof T, Name> = T extends unknown
  ? Name extends T[Tag]
    ? Omit<T, Tag>
    : never
  : never;

/** The code, the fields besides the tag, and a check of values that were read. */
type Case<T, Other = T> = readonly [
  code: number,
  fields: Fields<Other>,
  problem?: (value: T) => string | undefined,
];

type Cases<T, Tag extends keyof T> = {
  readonly [Name in T[Tag] & string]: Case<Extract<T, Readonly<Record<Tag, Name>>>, Member<T, Tag, Name>>;
};

export interface Union<T> extends Codec<T> {
  readonly codeOf: (value: T) => number;
  readonly cases: Readonly<Record<number, Codec<T>>>;
}

/** A union of objects that the field `tag` tells apart, encoded as a code and the other fields. */
export function union<T extends object, Tag extends keyof T>(
  what: string,
  tag: Tag,
  cases: Cases<T, Tag>,
): Union<T> {
  const codes: Record<string, number> = {};
  const codecs: Record<number, Codec<T>> = {};
  for (const [name, [code, fields, problem]] of Object.entries(cases as unknown as Record<string, Case<T>>)) {
    const codec = record<T>(`${what} (${name})`, {
      [tag]: constant(name),
      ...fields,
    } as unknown as Fields<T>);
    codes[name] = code;
    codecs[code] = problem === undefined ? codec : checked(codec, problem);
  }
  const branches = Object.entries(codes).map(([name, code]) => `case "${name}": return ${code};`);
  // Generated for the same reason as codecs are.
  const codeOf = new Function(
    "value",
    `switch (value.${String(tag)}) { ${branches.join(" ")} }`,
  ) as Union<T>["codeOf"];
  return { ...variants(what, codeOf, codecs), codeOf, cases: codecs };
}
