/** Splits a stream of server-sent events (HTML Standard, section 9.2) whose lines end with LF or CRLF. */

/**
 * Returns a parser to call with each chunk of the stream. The parser returns the data of every event completed by that
 * chunk.
 */
export function eventDataReader(): (piece: string) => string[] {
  let unfinished = "";
  let data: string[] = [];
  return (piece) => {
    const events: string[] = [];
    const lines = piece.split("\n");
    lines[0] = unfinished + lines[0];
    unfinished = lines.pop() ?? "";
    for (const line of lines) {
      if (line.startsWith("data:")) data.push(line.replace(/^data: ?|\r$/g, ""));
      else if ((line === "" || line === "\r") && data.length > 0) {
        events.push(data.join("\n"));
        data = [];
      }
    }
    return events;
  };
}
