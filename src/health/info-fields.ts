/** Reads the text of INFO and CLUSTER INFO. */

export type Fields = ReadonlyMap<string, string>;

export function fieldsOf(text: string): Fields {
  return split(text.split('\r\n'), ':');
}

/** Returns the pairs of a value such as `keys=3,expires=0`. */
export function pairsOf(value: string): Fields {
  return split(value.split(','), '=');
}

/** Returns the pairs of each field whose name has this form. */
export function rowsNamed(fields: Fields, form: RegExp): Fields[] {
  return [...fields].filter(([name]) => form.test(name)).map(([, value]) => pairsOf(value));
}

function split(parts: readonly string[], separator: string): Fields {
  return new Map(parts.filter((part) => part.includes(separator)).map((part) => {
    const at = part.indexOf(separator);
    return [part.slice(0, at), part.slice(at + 1)];
  }));
}
