/**
 * Finds the mutants of a source file, and compiles them all into one module in which each can be switched on.
 */
import { stripTypeScriptTypes } from 'node:module';
import { type ESTree, parseSync, Visitor } from 'rolldown/utils';

interface Range {
  readonly start: number;
  readonly end: number;
}

export interface Mutant {
  readonly file: string;
  readonly line: number;
  /**
   * The change and the text around it, such as `if (ms «> → >=» 0)`. Edits of other lines do not affect it.
   */
  readonly change: string;
  /** The expression that changes. */
  readonly range: Range;
  /** The whole expression after the change. */
  readonly replacement: string;
}

const SWAPS: ReadonlyMap<string, string> = new Map(
  '=== !==, < <=, > >=, && ||, + -, * /, += -=, true false, 0 1, min max, some every'
    .split(', ')
    .map((pair) => pair.split(' ') as [string, string])
    .flatMap(([one, other]) => [
      [one, other],
      [other, one],
    ]),
);

/** Assertions and log lines have no effect on a correct program, so they are not mutated. */
const IGNORED_CALL = /^(assert(Shared)?|(.*[.#])?log\??\.(debug|info|warn|error))$/;
/** Matches code that may have side effects: calls, assignments and the like. */
const IMPURE = /[\w\]).]\(|\b(await|yield|delete)\b|\+\+|--|[^=!<>]=[^=>]/;
const CONTEXT_CHARACTERS = 28;

export const idOf = ({ file, change }: Pick<Mutant, 'file' | 'change'>): string => `${file}: ${change}`;

export function mutantsOf(file: string, source: string): Mutant[] {
  // Node.js replaces types with spaces, so the offsets also apply to the source.
  const code = stripTypeScriptTypes(source);
  const textOf = ({ start, end }: Range) => code.slice(start, end);
  const edits: { range: Range; token: Range; text: string }[] = [];
  const ignored: Range[] = [];

  const replace = (range: Range, text: string) => edits.push({ range, token: range, text });
  const swap = (range: Range, token: Range) => {
    const text = SWAPS.get(textOf(token));
    if (text !== undefined) edits.push({ range, token, text });
  };
  const swapOperator = (node: Range & { left: Range; right: Range; operator: string }) => {
    const between = code.slice(node.left.end, node.right.start);
    const blanked = between.replace(/\/\/.*|\/\*[^]*?\*\//g, (comment) => ' '.repeat(comment.length));
    const start = node.left.end + blanked.indexOf(node.operator);
    const isText = node.operator.startsWith('+') && /['`]/.test(textOf(node));
    if (!isText) swap(node, { start, end: start + node.operator.length });
  };
  const swapMethod = (range: Range, call: ESTree.Node) => {
    if (call.type === 'CallExpression' && call.callee.type === 'MemberExpression' && !call.callee.computed)
      swap(range, call.callee.property);
  };

  new Visitor({
    BinaryExpression: swapOperator,
    LogicalExpression: swapOperator,
    AssignmentExpression: swapOperator,
    IfStatement: ({ test }) => void replace(test, 'false'),
    ConditionalExpression: ({ test }) => void replace(test, 'false'),
    Literal(node) {
      // Skip the keys of objects.
      if (!/^[{,]:$/.test(`${code.slice(0, node.start).trimEnd().at(-1)}${code[node.end]}`)) swap(node, node);
    },
    UnaryExpression(node) {
      if (node.operator === '!')
        edits.push({ range: node, token: { start: node.start, end: node.start + 1 }, text: '' });
    },
    ExpressionStatement({ expression }) {
      if (!textOf(expression).startsWith('super(')) replace(expression, 'undefined');
    },
    ChainExpression: (node) => swapMethod(node, node.expression),
    CallExpression(node) {
      if (IGNORED_CALL.test(textOf(node.callee))) ignored.push(node);
      // A part of an optional chain cannot be replaced on its own.
      else if (!textOf(node.callee).includes('?.') || textOf(node.callee).startsWith('('))
        swapMethod(node, node);
    },
  }).visit(parseSync('source.mjs', code).program);

  const counts = new Map<string, number>();
  return edits
    .filter(({ range }) => !ignored.some((call) => contains(call, range)))
    .toSorted((a, b) => a.token.start - b.token.start)
    .map(({ range, token, text }) => {
      const described = describe(source, token, text);
      const count = (counts.get(described) ?? 0) + 1;
      counts.set(described, count);
      return {
        file,
        line: source.slice(0, token.start).split('\n').length,
        change: count === 1 ? described : `${described} (${count})`,
        range: { start: range.start, end: range.end },
        replacement: code.slice(range.start, token.start) + text + code.slice(token.end, range.end),
      };
    });
}

const contains = (outer: Range, inner: Range) => outer.start <= inner.start && inner.end <= outer.end;

function describe(source: string, { start, end }: Range, text: string): string {
  const before = source.slice(source.lastIndexOf('\n', start) + 1, start).slice(-CONTEXT_CHARACTERS);
  const after = /^.*?(?= \/\/|$)/m.exec(source.slice(end, end + CONTEXT_CHARACTERS))?.[0];
  const old = source.slice(start, end).replace(/\s+/g, ' ');
  const short = old.length > 2 * CONTEXT_CHARACTERS ? `${old.slice(0, 2 * CONTEXT_CHARACTERS)}…` : old;
  return `${before}«${short} → ${text}»${after}`.trim();
}

/**
 * Returns JavaScript in which each mutated expression asks the global `$mutation` (worker.ts) which version
 * to evaluate. The mutants are numbered from `firstNumber`.
 */
export function instrument(source: string, mutants: readonly Mutant[], firstNumber: number): string {
  const code = stripTypeScriptTypes(source);
  const outermostFirst = mutants
    .map((mutant, index) => ({ ...mutant, number: firstNumber + index }))
    .toSorted((a, b) => a.range.start - b.range.start || b.range.end - a.range.end);

  const render = (outer: Range): string => {
    let [text, at] = ['', outer.start];
    for (let next = outermostFirst[0]; next && contains(outer, next.range); next = outermostFirst[0]) {
      outermostFirst.shift();
      const { number, range, replacement } = next;
      const original = render(range);
      // A replacement without side effects is evaluated too, to see whether it makes a difference in this
      // test.
      const isComparable = replacement !== 'undefined' && !IMPURE.test(replacement);
      const unchanged = isComparable
        ? `$mutation.compare(${number}, (${original}), $mutation.isRecording && (() => (${replacement})))`
        : `($mutation.reach(${number}), ${original})`;
      text += `${code.slice(at, range.start)}($mutation.active === ${number} ? (${replacement}) : ${unchanged})`;
      at = range.end;
    }
    return text + code.slice(at, outer.end);
  };
  return render({ start: 0, end: code.length });
}
