/**
 * Tells which field the cursor is in. It goes by indentation, because a text is rarely valid while it is
 * typed.
 */

/** The step of a path that enters a list. */
export const ITEM = '[]';

export interface Cursor {
  readonly apiVersion: string;
  readonly kind: string;
  /** The path of the map or list that contains the cursor's line, such as `spec`, `ports`, `[]`. */
  readonly path: readonly string[];
  /** The key on the cursor's line, if it has its colon yet. */
  readonly key: string | undefined;
  /** The keys on the other lines of the same map. */
  readonly siblings: readonly string[];
  readonly isInValue: boolean;
  /** The column at which the line's key starts. */
  readonly column: number;
}

interface Level {
  readonly column: number;
  readonly step: string;
  readonly keys: string[];
}

const SEPARATOR = /^---(\s|$)/;
const LINE = /^( *(?:- +|-$)*)(?:("[^"]*"|'[^']*'|[^\s#'"{[][^#]*?):(?: +|$))?(.*)$/s;

export function cursorAt(text: string, offset: number): Cursor {
  const lines = text.split('\n');
  const before = text.slice(0, offset).split('\n');
  const [row, typed] = [before.length - 1, before.at(-1) ?? ''];
  const first = lines.findLastIndex((line, index) => index < row && SEPARATOR.test(line)) + 1;

  const levels: Level[] = [{ column: -1, step: '', keys: [] }];
  const top = { apiVersion: '', kind: '' };
  let found: Omit<Cursor, keyof typeof top> | undefined;

  for (let index = first; index < lines.length; index++) {
    const line = lines[index] ?? '';
    if (index > row && SEPARATOR.test(line)) break;
    if (index !== row && /^\s*(#|$)/.test(line)) continue;

    const [, lead = '', quoted, value = ''] = LINE.exec(line) ?? [];
    const key = quoted && unquoted(quoted);
    const column = index === row && line.trim() === '' ? typed.length : lead.length;
    for (const dash of lead.matchAll(/-/g)) {
      // A list may have the same indentation as its key.
      leave(levels, (level) => level.column >= dash.index + (level.step === ITEM ? 0 : 1));
      levels.push({ column: dash.index, step: ITEM, keys: [] });
    }
    leave(levels, (level) => level.column >= column);

    const siblings = levels.at(-1)?.keys ?? [];
    if (index === row) {
      const isInValue = quoted !== undefined && typed.length > column + quoted.length;
      found = { path: levels.slice(1).map(({ step }) => step), key, siblings, isInValue, column };
    } else if (key !== undefined) siblings.push(key);

    if (column === 0 && (key === 'apiVersion' || key === 'kind'))
      top[key] = unquoted(value.replace(/\s+#.*/, '').trim());
    if (key !== undefined) levels.push({ column, step: key, keys: [] });
  }
  return { ...top, path: [], key: undefined, siblings: [], isInValue: false, column: 0, ...found };
}

function leave(levels: Level[], isOver: (level: Level) => boolean): void {
  levels.length = levels.findLastIndex((level) => !isOver(level)) + 1;
}

function unquoted(text: string): string {
  return text.replace(/^(["'])(.*)\1$/, '$2');
}
