import { isMap, isScalar, isSeq, LineCounter, type Node, parseDocument } from 'yaml';

/** Splits `spec.containers[0].image` or `metadata.labels[app.kubernetes.io/name]` into its parts. */
export function fieldParts(field: string): (string | number)[] {
  return [...field.matchAll(/\[([^\]]*)\]|([^.[\]]+)/g)].map(([, inBrackets, plain]) => {
    const part = (inBrackets ?? plain ?? '').replace(/^"(.*)"$/, '$1');
    return inBrackets !== undefined && /^\d+$/.test(part) ? Number(part) : part;
  });
}

/**
 * Returns the 1-based line number of a field's key in the YAML text, or of its nearest ancestor if the field is missing. Returns undefined
 * if no ancestor is found either.
 */
export function lineOfField(text: string, field: string): number | undefined {
  const lines = new LineCounter();
  const document = parseDocument(text, { lineCounter: lines });
  let node: unknown = document.contents;
  let offset: number | undefined;
  for (const part of fieldParts(field)) {
    const pair = isMap(node)
      ? node.items.find(({ key }) => isScalar(key) && String(key.value) === String(part))
      : undefined;
    const next: unknown = isSeq(node) ? node.items[Number(part)] : pair?.value;
    if (pair === undefined && next === undefined) break;
    const place = (pair?.key ?? next) as Node | undefined;
    offset = place?.range?.[0] ?? offset;
    node = next;
  }
  return offset === undefined ? undefined : lines.linePos(offset).line;
}
