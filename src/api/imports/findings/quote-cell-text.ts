/** Formats a cell's text for use in an error message. */
export const quoteCellText = (text: string): string =>
  JSON.stringify(text.length > 60 ? `${text.slice(0, 59)}…` : text);
