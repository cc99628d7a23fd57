/**
 * Declares kinds of events, which `bazaar watch` prints and the supervisor logs. An event's fields are inferred from
 * the parameter of its `text` function. Write the texts for readers who have never watched a replicated system before.
 */

type Tone = "good" | "bad" | "notable" | "quiet";
type Level = "info" | "warn" | "error";

export interface EventKind<Fields = never> {
  /** The topic by which `watch --only` selects the event. */
  readonly topic: string;
  /** Classifies the event as good, bad, notable or quiet, which decides its colour. */
  tone(event: Fields): Tone;
  /** The description of the event, printed after the name of the process. */
  text(event: Fields): string;
  /** The event's level in the process's log file. The default is `info`. */
  level?(event: Fields): Level;
}

export type EventKinds = Readonly<Record<string, EventKind>>;

/** The union of the event types that `Kinds` describes. */
export type EventOf<Kinds extends EventKinds> = {
  [Kind in keyof Kinds]: { readonly kind: Kind } & Readonly<Parameters<Kinds[Kind]["text"]>[0]>;
}[keyof Kinds];

function eventKindFactory(tone: Tone) {
  return <Fields = unknown>(
    topic: string,
    text: string | ((event: Fields) => string),
    level: Level = "info",
  ): EventKind<Fields> => ({
    topic,
    tone: () => tone,
    text: typeof text === "string" ? () => text : text,
    level: () => level,
  });
}

export const good = eventKindFactory("good");
export const bad = eventKindFactory("bad");
export const notable = eventKindFactory("notable");
export const quiet = eventKindFactory("quiet");
