/**
 * The storage of the published protocols: text files that are appended to or replaced. Files are never fsynced, because
 * no description of the published systems mentions it. If the machine crashes, unwritten data is lost.
 */
import type { FileCodec, FileContent } from "../wires/codec/file-codec.ts";
import { type Fields, isObject, tryParseJson } from "../wires/codec/template.ts";

/** Writes are executed one after another, in the order of the calls. */
export interface CourseFiles {
  /** The whole text; empty if there is no such file. */
  read(name: string): Promise<string>;
  /** Resolves when the operating system has the data, which may not be on disk yet. A kill may tear the line. */
  append(name: string, line: string): Promise<void>;
  /** A kill leaves either the old text or the new one. */
  replace(name: string, text: string): Promise<void>;
  remove(name: string): Promise<void>;
  /** When the file was last written, in Unix milliseconds; 0 if there is no such file. */
  modifiedAtMs(name: string): Promise<number>;
}

/** The file of JSON lines in which version 0.6 kept the same rows, and how to convert one. */
interface FormerFile {
  readonly name: string;
  readonly convert: (row: Fields) => Fields;
}

/**
 * A server's one file. A former file stays in use until the first write, because converting it at the start would make
 * it look newer than the other replicas' files.
 */
export class DataFile<Row extends Fields> {
  readonly #files: CourseFiles;
  readonly #codec: FileCodec<Row>;
  readonly #former: FormerFile;
  /** Lines can be appended only to a file that is `whole`: it has its header, and its last line is complete. */
  #state: "whole" | "incomplete" | "former" = "incomplete";

  constructor(files: CourseFiles, codec: FileCodec<Row>, former: FormerFile) {
    this.#files = files;
    this.#codec = codec;
    this.#former = former;
  }

  /**
   * In a file that `isAppendedTo`, a last line without a line break is torn, and counts as unreadable. A later write may
   * drop what is unreadable, so such a file is copied to NAME.damaged.
   */
  async load(isAppendedTo: boolean): Promise<FileContent<Row>> {
    const text = await this.#files.read(this.#codec.name);
    const formerText = text === "" ? await this.#files.read(this.#former.name) : "";
    this.#state = formerText !== "" ? "former" : text.endsWith("\n") ? "whole" : "incomplete";
    const complete = isAppendedTo ? text.slice(0, text.lastIndexOf("\n") + 1) : text;
    const content = formerText === "" ? this.#codec.read(complete) : this.#readFormer(formerText);
    const unreadable = content.unreadable + Number(complete !== text);
    if (unreadable > 0) await this.#files.replace(`${this.name}.damaged`, text || formerText);
    return { ...content, unreadable };
  }

  #readFormer(text: string): FileContent<Row> {
    const lines = text.split("\n").filter((line) => line !== "");
    return this.#codec.check(
      lines.flatMap(tryParseJson).map((row) => isObject(row) && this.#former.convert(row)),
    );
  }

  /** The name of the file that was loaded, or last written. */
  get name(): string {
    return (this.#state === "former" ? this.#former : this.#codec).name;
  }

  async modifiedAtMs(): Promise<number> {
    return (
      (await this.#files.modifiedAtMs(this.#codec.name)) ||
      (await this.#files.modifiedAtMs(this.#former.name))
    );
  }

  /** `all` includes `row`. */
  append(row: Row, all: Iterable<Row>): Promise<void> {
    return this.#state === "whole"
      ? this.#files.append(this.#codec.name, this.#codec.writeLine(row))
      : this.replace(all);
  }

  async replace(rows: Iterable<Row>): Promise<void> {
    const wasFormer = this.#state === "former";
    this.#state = "whole";
    await this.#files.replace(this.#codec.name, this.#codec.write([...rows]));
    if (wasFormer) await this.#files.remove(this.#former.name);
  }
}
