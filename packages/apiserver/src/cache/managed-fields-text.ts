/**
 * Finds `metadata.managedFields` in an object's JSON text. Managed fields make up half of a pod's size and
 * are seldom read, so the cache stores them separately and only adds them for readers that need the complete
 * object.
 */
const KEY = Buffer.from('"managedFields":[');
const METADATA = Buffer.from('"metadata":{');
const [QUOTE, BACKSLASH, COMMA] = [0x22, 0x5c, 0x2c];

function isOpening(byte: number): boolean {
  return byte === 0x7b || byte === 0x5b;
}

function isClosing(byte: number): boolean {
  return byte === 0x7d || byte === 0x5d;
}

export interface Span {
  /** Range of the list itself. */
  readonly start: number;
  readonly end: number;
  /** The range of the list, including its key and one comma. Removing this range leaves valid JSON. */
  readonly cutStart: number;
  readonly cutEnd: number;
}

/** Returns the byte range of the top-level `metadata.managedFields`, or undefined if the object has none. */
export function findManagedFields(json: Buffer): Span | undefined {
  const metadata = json.indexOf(METADATA);
  const key = json.indexOf(KEY, metadata);
  if (metadata < 0 || key < 0) return undefined;
  const inside = metadata + METADATA.length;
  // Ignore a match in nested metadata, such as a pod template's.
  if (!isSameDepth(json, inside, key)) return undefined;
  const start = key + KEY.length - 1;
  const end = endOfValue(json, start);
  const hasCommaBefore = json[key - 1] === COMMA;
  const hasCommaAfter = json[end] === COMMA;
  return {
    start,
    end,
    cutStart: hasCommaBefore ? key - 1 : key,
    cutEnd: !hasCommaBefore && hasCommaAfter ? end + 1 : end,
  };
}

/** Returns whether both offsets are at the same nesting level, with no unmatched bracket between them. */
function isSameDepth(json: Buffer, from: number, to: number): boolean {
  let depth = 0;
  for (let at = from; at < to; at++) {
    const byte = json[at] ?? 0;
    if (byte === QUOTE) at = endOfString(json, at);
    else if (isOpening(byte)) depth++;
    else if (isClosing(byte) && --depth < 0) return false;
  }
  return depth === 0;
}

/** Returns the offset just past the bracketed value that begins at `start`. */
function endOfValue(json: Buffer, start: number): number {
  let depth = 0;
  for (let at = start; at < json.length; at++) {
    const byte = json[at] ?? 0;
    if (byte === QUOTE) at = endOfString(json, at);
    else if (isOpening(byte)) depth++;
    else if (isClosing(byte) && --depth === 0) return at + 1;
  }
  return json.length;
}

/** Returns the offset of the closing quote of the string that begins at `start`. */
function endOfString(json: Buffer, start: number): number {
  let at = start + 1;
  while (at < json.length && json[at] !== QUOTE) at += json[at] === BACKSLASH ? 2 : 1;
  return at;
}
