/** Draws the four published systems for the manual, with the layout and the labels of the console's diagram. */
import { courseProcessNames, courseServers } from "../../src/protocol/course.ts";
import { type DialectName, dialectNames } from "../../src/protocol/dialects.ts";
import { type DiagramLink, layOutDiagram } from "../../src/ui/model/diagram-layout.ts";
import { processIdentity } from "../../src/ui/model/recording.ts";

const width = 840;
const boxHeight = 36;
/** The top and the height of each strip of links. */
const strips = { above: [10, 60], between: [106, 110], below: [252, 60] } as const;

const pixelX = (percent: number): number => Math.round((percent * width) / 100);
const pixelY = (percent: number, strip: DiagramLink["strip"]): number =>
  Math.round(strips[strip][0] + (percent * strips[strip][1]) / 100);

function drawLine({ path, strip, carriesOrders }: DiagramLink): string {
  const scaled = path.replace(
    /([\d.-]+),([\d.-]+)/g,
    (_, x, y) => `${pixelX(Number(x))},${pixelY(Number(y), strip)}`,
  );
  return `<path d="${scaled}" fill="none" stroke="${carriesOrders ? "#0969da" : "#8c959f"}" stroke-width="1.5"/>`;
}

function drawLabel({ label, strip }: DiagramLink): readonly string[] {
  if (label === undefined) return [];
  const [x, y, half] = [pixelX(label.x), pixelY(label.y, strip), Math.round(2.7 * label.text.length) + 4];
  return [
    `<rect x="${x - half}" y="${y - 8}" width="${2 * half}" height="16" fill="#fff"/>`,
    `<text x="${x}" y="${y + 4}">${label.text}</text>`,
  ];
}

function drawSystem(protocol: DialectName): string {
  const { hasLeader, orders } = courseServers(protocol);
  const leader = hasLeader ? `order-${orders}` : null;
  const processes = courseProcessNames(protocol, orders).map(processIdentity);
  const { upper, lower, links } = layOutDiagram({ engine: "course", protocol, leader }, processes);
  const boxes = [...upper, ...lower].flatMap(({ name, role, x }) => {
    const y = pixelY(100, role === "order" ? "between" : "above");
    const [fill, text] = name === leader ? ["#dafbe1", `${name}, leader`] : ["#f6f8fa", name];
    return [
      `<rect x="${pixelX(x) - 70}" y="${y}" width="140" height="${boxHeight}" rx="8" fill="${fill}" stroke="#57606a"/>`,
      `<text x="${pixelX(x)}" y="${y + 23}" font-size="15" font-weight="bold">${text}</text>`,
    ];
  });
  const height = pixelY(hasLeader ? 100 : 20, "below");
  const lines = [
    `<svg xmlns="http://www.w3.org/2000/svg" width="${width}" height="${height}" viewBox="0 0 ${width} ${height}" font-family="Helvetica, Arial, sans-serif" font-size="12" text-anchor="middle" fill="#1f2328">`,
    `<title>The tiers and links of ${protocol}</title>`,
    `<rect width="${width}" height="${height}" rx="8" fill="#fff"/>`,
    ...links.map(drawLine),
    ...links.flatMap(drawLabel),
    ...boxes,
  ];
  return `${lines.join("\n  ")}\n</svg>\n`;
}

/** Returns each SVG file, keyed by its path from docs/reference. */
export const systemDiagrams = (): readonly (readonly [string, string])[] =>
  dialectNames.map((protocol) => [`../course/${protocol}.svg`, drawSystem(protocol)]);
