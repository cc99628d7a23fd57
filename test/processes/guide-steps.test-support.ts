/** Reads the examples of a guide, and compares a command's output with what the guide shows. */
import assert from "node:assert/strict";

export type GuideStep =
  | { readonly kind: "file"; readonly name: string; readonly text: string }
  | { readonly kind: "command"; readonly command: string; readonly shown: string };

/** A command ends at the first line break that is neither quoted nor escaped. */
const commandPattern = /^(?:\\.|'[^']*'|"(?:\\.|[^"\\])*"|[^\n'"\\])*/s;

/**
 * Returns a page's steps in order. In a `console` block, `$ ` begins a command, and the lines after the command are its
 * output. Any other block is a file if the sentence before it ends with the file's name and a colon.
 */
export function parseGuideSteps(markdown: string): readonly GuideStep[] {
  const blocks = markdown.matchAll(/(?:`([\w-][\w.-]*\.\w+)`:\n\n)?^```(\w*)\n(.*?)^```$/gms);
  return [...blocks].flatMap(([, name, language, text = ""]): GuideStep[] => {
    if (language !== "console") return name === undefined ? [] : [{ kind: "file", name, text }];
    const [before, ...entries] = text.split(/^\$ /m);
    assert.equal(before, "", "A console block must begin with a command.");
    return entries.map((entry) => {
      const [command = ""] = commandPattern.exec(entry) ?? [];
      const shown = entry.slice(command.length).trim();
      assert.notEqual(shown, "…", `Show some of the output of: ${command}`);
      return { kind: "command", command, shown };
    });
  });
}

/** Whether `shown` is the whole of `output`. White space is ignored, and `…` stands for any text. */
export function showsOutput(shown: string, output: string): boolean {
  const text = output.replace(/\s/g, "");
  const [first = "", ...parts] = shown.replace(/\s/g, "").split("…");
  const last = parts.pop();
  if (last === undefined) return text === first;
  let end = first.length;
  for (const part of parts) {
    const start = text.indexOf(part, end);
    if (start < 0) return false;
    end = start + part.length;
  }
  return text.startsWith(first) && text.slice(end).endsWith(last);
}
