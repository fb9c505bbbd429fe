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
const TOKEN = /"(?:\\.|[^"\\])*"|#.*|\S+?(?=\{\s*$)|\S+/g;

/** Replaces `{$NAME}` and `{%NAME%}` if `env` is given, and each `import` of a snippet. */
export function readCorefile(text: string, env?: NodeJS.Dict<string>): Syntax {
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
      } else if (open.length > 1) current.words.push(wordOf(token, env));
      // Commas may separate the zones of a server block. Elsewhere they are ordinary characters.
      else current.words.push(...wordOf(token, env).split(',').filter(Boolean));
    }
  }
  if (open.length > 1)
    problem ??= {
      number: last.number,
      message: `Syntax error: Unexpected token '${last.token}', expecting '}'`,
    };
  return { blocks: withSnippets(blocks), problem };
}

function wordOf(token: string, env: NodeJS.Dict<string> | undefined): string {
  const word = /^".*"$/.test(token) ? token.slice(1, -1).replaceAll('\\"', '"') : token;
  if (env === undefined) return word;
  return word.replace(
    /\{\$(\w+)\}|\{%(\w+)%\}/g,
    (_, unix?: string, windows?: string) => env[unix ?? windows ?? ''] ?? '',
  );
}

/** A snippet is a block whose name is in parentheses. Imports of files are left as they are. */
function withSnippets(blocks: readonly Line[]): Line[] {
  const snippets = new Map<string, readonly Line[]>();
  const imported = (line: Line) =>
    (line.words[0] === 'import' ? snippets.get(`(${line.words[1]})`) : undefined) ?? [line];
  // The set keeps snippets that import another one twice from growing exponentially.
  const expanded = (line: Line) => ({ ...line, block: [...new Set(line.block.flatMap(imported))] });
  return blocks.flatMap((line) => {
    const [name = ''] = line.words;
    if (!name.startsWith('(')) return imported(line).map(expanded);
    snippets.set(name, expanded(line).block);
    return [];
  });
}
