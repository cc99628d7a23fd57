/** Ends a text with one full stop. It serves for texts that may come from the system, whose punctuation varies. */
export const asSentence = (text: string): string => (text.endsWith(".") ? text : `${text}.`);
