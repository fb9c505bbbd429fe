/** Makes user-supplied text safe to display: control characters become visible symbols, and very long text is truncated. */
export const LINE_CHARACTERS_MAX = 4000;

/** Unicode has a symbol for each control character from U+2400 on, and one for DEL after them. */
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
