/**
 * Flattens an OpenAPI description into one line per operation, parameter, field and status. The lines stay the same
 * when schemas are merely reorganised.
 */
// biome-ignore lint/suspicious/noExplicitAny: any JSON
type Json = Readonly<Record<string, any>>;

export function listApiFacts(description: Json): readonly string[] {
  const facts = new Set<string>();
  const resolved = (node: Json): Json =>
    node.$ref === undefined
      ? node
      : resolved(
          node.$ref
            .split("/")
            .slice(1)
            .reduce((parent: Json, name: string) => parent[name], description),
        );
  const addFields = (prefix: string, node: Json): void => {
    const { properties = {}, items, oneOf = [], anyOf = [], allOf = [] } = resolved(node);
    for (const part of [...oneOf, ...anyOf, ...allOf]) addFields(prefix, part);
    if (items !== undefined) addFields(`${prefix}[]`, items);
    for (const [name, field] of Object.entries<Json>(properties)) {
      facts.add(`${prefix}.${name}`);
      addFields(`${prefix}.${name}`, field);
    }
  };
  const addContent = (prefix: string, node: Json = {}): void => {
    for (const [type, { schema = {} }] of Object.entries<Json>(resolved(node).content ?? {})) {
      facts.add(`${prefix} ${type}`);
      addFields(`${prefix} `, schema);
    }
  };
  for (const [path, methods] of Object.entries<Json>(description.paths)) {
    for (const [method, { operationId, parameters = [], requestBody, responses }] of Object.entries<Json>(
      methods,
    )) {
      const name = `${method.toUpperCase()} ${path}`;
      facts.add(operationId === undefined ? name : `${name} is ${operationId}`);
      for (const parameter of parameters.map(resolved))
        facts.add(`${name} ${parameter.in} ${parameter.name}`);
      addContent(`${name} body`, requestBody);
      for (const [status, response] of Object.entries<Json>(responses)) {
        facts.add(`${name} ${status}`);
        if (status === "200") addContent(`${name} reply`, response);
      }
    }
  }
  return [...facts].sort();
}
