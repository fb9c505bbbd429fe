/**
 * Makes user-supplied text safe to display: control characters become visible symbols, and very long text is
 * truncated.
 */
export const LINE_CHARACTERS_MAX = 4000;

/**
 * The start of Unicode's Control Pictures block, which has a symbol for each control character, followed by
 * one for DEL.
 */
const PICTURES = 0x2400;
const DELETE = 0x7f;

export function plainText(text: string, charactersMax = LINE_CHARACTERS_MAX): string {
  const shown = text.length > charactersMax ? text.slice(0, charactersMax) : text;
  const safe = shown.replace(/\p{Cc}|\p{Bidi_Control}/gu, (character) => {
    if (character === '\t' || character === '\n') return character;
    const code = character.charCodeAt(0);
    if (code > DELETE) return '\ufffd';
    return String.fromCharCode(code === DELETE ? 0x2421 : PICTURES + code);
  });
  return shown === text ? safe : `${safe} … ${text.length - charactersMax} more characters`;
}

/** Removes escape sequences for terminal colours, which have no meaning in a list of lines. */
export function withoutColours(line: string): string {
  return line.replace(/\p{Cc}\[[0-9;]*m/gu, '');
}

/** Formats rows of cells as text with aligned columns. */
export function table(cells: readonly (readonly string[])[], gap = '   '): string {
  const widths = cells[0]?.map((_, column) => Math.max(...cells.map((line) => line[column]?.length ?? 0)));
  const padded = (line: readonly string[]) => line.map((cell, i) => cell.padEnd(widths?.[i] ?? 0)).join(gap);
  return cells.map((line) => `${padded(line).trimEnd()}\n`).join('');
}

/** Joins the first `max` names and appends the number of remaining names, as in `a, b and 3 more`. */
export function someOf(names: readonly string[], max: number, others = 'more'): string {
  return names.slice(0, max).join(', ') + (names.length > max ? ` and ${names.length - max} ${others}` : '');
}
