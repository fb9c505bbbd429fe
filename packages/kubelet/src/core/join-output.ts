/**
 * Returns the output that a client missed before it attached, which is the prefix of `logged` that is not in
 * `live`.
 *
 * `live` is the output since the client attached. `logged` is the container's log from shortly before the
 * client attached. Either buffer may lack the last few bytes of the other. `hasEnded` means that both are
 * complete.
 */
export function missedOutput(
  logged: Buffer,
  live: Buffer,
  { hasEnded }: { readonly hasEnded: boolean },
): Buffer {
  if (live.length === 0) return logged;
  if (hasEnded && endsWith(logged, live)) return logged.subarray(0, lengthBefore(logged, live));
  const whole = logged.indexOf(live);
  return logged.subarray(0, whole >= 0 ? whole : logged.length - overlap(logged, live));
}

/**
 * Returns the length of the longest suffix of `logged` that is a prefix of `live`, using the
 * Knuth-Morris-Pratt algorithm.
 */
function overlap(logged: Buffer, live: Buffer): number {
  const borders = new Int32Array(live.length);
  for (let i = 1, length = 0; i < live.length; i++) {
    while (length > 0 && live[i] !== live[length]) length = borders[length - 1] ?? 0;
    if (live[i] === live[length]) length++;
    borders[i] = length;
  }
  let length = 0;
  for (const byte of logged.subarray(-live.length)) {
    while (length > 0 && (length === live.length || byte !== live[length])) length = borders[length - 1] ?? 0;
    if (byte === live[length]) length++;
  }
  return length;
}

const NEWLINE = 0x0a;

/**
 * Returns how many bytes of `logged` come before the `live` output at its end. If `logged` ends with a
 * newline and `live` does not, the log added that newline, so it is not counted.
 */
function lengthBefore(logged: Buffer, live: Buffer): number {
  const hasAddedNewline = logged.at(-1) === NEWLINE && live.at(-1) !== NEWLINE;
  return logged.length - live.length - (hasAddedNewline ? 1 : 0);
}

function endsWith(logged: Buffer, live: Buffer): boolean {
  const start = lengthBefore(logged, live);
  return start >= 0 && logged.subarray(start, start + live.length).equals(live);
}
