/** Splits a Corefile into lines and nested blocks. Pure. */

export interface Line {
  /** The line number in the file, starting at 1. */
  readonly number: number;
  readonly words: readonly string[];
  /** The lines of the `{ … }` block that follows `words`. */
  readonly block: readonly Line[];
}

export interface Syntax {
  readonly blocks: readonly Line[];
  /** The first unbalanced brace, in CoreDNS's words. The blocks are still usable. */
  readonly problem: { readonly number: number; readonly message: string } | undefined;
}

/** A quoted text, a comment, a word, or a brace that ends a line without a space before it. */
const TOKEN = /"(?:\\.|[^"\\])*"|#.*|[^\s,]+?(?=\{\s*$)|[^\s,]+/g;

export function readCorefile(text: string): Syntax {
  const blocks: Line[] = [];
  const open = [blocks];
  let problem: Syntax['problem'];
  let last = { number: 0, token: '' };
  for (const [index, line] of text.split(/\r?\n/).entries()) {
    const number = index + 1;
    let current: { number: number; words: string[]; block: Line[] } | undefined;
    for (const token of line.match(TOKEN) ?? []) {
      if (token.startsWith('#')) break;
      last = { number, token };
      if (token === '}') {
        if (open.length > 1) open.pop();
        else
          problem ??= {
            number,
            message: "Error during parsing: Unexpected '}' because no matching opening brace",
          };
        current = undefined;
        continue;
      }
      if (current === undefined) {
        current = { number, words: [], block: [] };
        open.at(-1)?.push(current);
      }
      if (token === '{') {
        open.push(current.block);
        current = undefined;
      } else current.words.push(token);
    }
  }
  if (open.length > 1)
    problem ??= {
      number: last.number,
      message: `Syntax error: Unexpected token '${last.token}', expecting '}'`,
    };
  return { blocks, problem };
}
