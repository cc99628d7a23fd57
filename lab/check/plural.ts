/** Formats a count with its noun, such as `1 order` or `2 orders`. */
export const plural = (count: number, one: string, many = `${one}s`): string =>
  `${count} ${count === 1 ? one : many}`;
