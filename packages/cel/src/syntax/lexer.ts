import type { Issue } from '../errors.ts';
import { INT_MIN, UINT_MAX } from '../types.ts';
import { Uint } from '../values.ts';
import type { Literal } from './ast.ts';

export type TokenKind = 'end' | 'identifier' | 'quoted-identifier' | 'literal' | 'operator';

export interface Token {
  readonly kind: TokenKind;
  readonly text: string;
  readonly position: number;
  readonly value?: Literal;
}

/**
 * Thrown by the lexer and the parser. The environment converts it to a CompileError, which includes the
 * source text.
 */
export class SyntaxIssue extends Error implements Issue {
  override readonly name = 'SyntaxIssue';
  readonly position: number;
  constructor(position: number, message: string) {
    super(`Syntax error: ${message}`);
    this.position = position;
  }
}

const SPACE = /(?:\s|\/\/[^\n]*)*/y;
const NUMBER = /0x[0-9a-fA-F]+u?|\d+\.\d+(?:[eE][+-]?\d+)?|\d+[eE][+-]?\d+|\.\d+(?:[eE][+-]?\d+)?|\d+[uU]?/y;
const STRING_START = /([rRbB]{0,2})("""|'''|"|')/y;
const IDENTIFIER = /[A-Za-z_]\w*/y;
const QUOTED_IDENTIFIER = /`([A-Za-z0-9_.\-/ ]+)`/y;
const OPERATOR = /&&|\|\||[<>=!]=|\[\?|\.\?|[-+*/%<>!?:.,()[\]{}]/y;
const RESERVED = new Set(
  'as break const continue else for function if import let loop package namespace return var void while'.split(
    ' ',
  ),
);

export function tokenize(source: string): Token[] {
  const tokens: Token[] = [];
  let position = 0;
  const match = (pattern: RegExp): RegExpExecArray | null => {
    pattern.lastIndex = position;
    return pattern.exec(source);
  };
  for (;;) {
    position += match(SPACE)?.[0].length ?? 0;
    if (position >= source.length) break;
    const start = position;
    const add = (kind: TokenKind, text: string, length: number, value?: Literal): void => {
      position = start + length;
      tokens.push({ kind, text, position: start, ...(value === undefined ? {} : { value }) });
    };

    const quote = match(STRING_START);
    if (quote !== null) {
      const { value, length } = readString(source, start, quote);
      add('literal', source.slice(start, start + length), length, value);
      continue;
    }
    const number = match(NUMBER);
    if (number !== null) {
      add('literal', number[0], number[0].length, readNumber(number[0], start));
      continue;
    }
    const word = match(IDENTIFIER)?.[0];
    if (word !== undefined) {
      if (word === 'true' || word === 'false') add('literal', word, word.length, word === 'true');
      else if (word === 'null') add('literal', word, word.length, null);
      else if (word === 'in') add('operator', word, word.length);
      else add('identifier', word, word.length);
      continue;
    }
    const quoted = match(QUOTED_IDENTIFIER);
    if (quoted !== null) {
      add('quoted-identifier', quoted[1] ?? '', quoted[0].length);
      continue;
    }
    const operator = match(OPERATOR)?.[0];
    if (operator === undefined)
      throw new SyntaxIssue(start, `token recognition error at: '${source.charAt(start)}'`);
    add('operator', operator, operator.length);
  }
  tokens.push({ kind: 'end', text: '<EOF>', position: source.length });
  return tokens;
}

/** Reports whether the word is reserved. A reserved word may be a field name, but not a variable name. */
export function isReserved(word: string): boolean {
  return RESERVED.has(word);
}

function readNumber(text: string, position: number): Literal {
  if (/[.eE]/.test(text) && !text.startsWith('0x')) return Number(text);
  const isUnsigned = /[uU]$/.test(text);
  const value = BigInt(isUnsigned ? text.slice(0, -1) : text);
  if (isUnsigned) {
    if (value > UINT_MAX) throw new SyntaxIssue(position, 'invalid uint literal');
    return new Uint(value);
  }
  // The maximum int plus one is allowed here, because the literal may follow a minus sign.
  if (value > -INT_MIN) throw new SyntaxIssue(position, 'invalid int literal');
  return value;
}

const ESCAPES: Readonly<Record<string, string>> = {
  a: '\u0007', b: '\b', f: '\f', n: '\n', r: '\r', t: '\t', v: '\v',
  '\\': '\\', "'": "'", '"': '"', '`': '`', '?': '?',
}; // biome-ignore format: a table

function readString(
  source: string,
  start: number,
  quote: RegExpExecArray,
): { value: Literal; length: number } {
  const [opening, prefix = '', mark = ''] = quote;
  const flags = prefix.toLowerCase();
  const isRaw = flags.includes('r');
  const isBytes = flags.includes('b');
  const bytes: number[] = [];
  let text = '';
  let i = start + opening.length;
  const append = (piece: string): void => {
    if (isBytes) bytes.push(...new TextEncoder().encode(piece));
    else text += piece;
  };
  while (!source.startsWith(mark, i)) {
    const char = source[i];
    if (char === undefined || (char === '\n' && mark.length === 1))
      throw new SyntaxIssue(start, `token recognition error at: '${source.slice(start, i)}'`);
    if (char !== '\\' || isRaw) {
      const whole = String.fromCodePoint(source.codePointAt(i) ?? 0);
      append(whole);
      i += whole.length;
      continue;
    }
    const escape = source[i + 1] ?? '';
    const plain = ESCAPES[escape];
    if (plain !== undefined) {
      append(plain);
      i += 2;
      continue;
    }
    const coded = /^(?:[xX]([0-9a-fA-F]{2})|u([0-9a-fA-F]{4})|U([0-9a-fA-F]{8})|([0-3][0-7]{2}))/.exec(
      source.slice(i + 1, i + 10),
    );
    if (coded === null)
      throw new SyntaxIssue(start, `token recognition error at: '${source.slice(start, i + 2)}'`);
    const hex = coded[1] ?? coded[2] ?? coded[3];
    const code = hex === undefined ? Number.parseInt(coded[4] ?? '0', 8) : Number.parseInt(hex, 16);
    if (code > 0x10ffff || (code >= 0xd800 && code < 0xe000))
      throw new SyntaxIssue(start, 'invalid unicode code point');
    if (isBytes && coded[2] === undefined && coded[3] === undefined) bytes.push(code);
    else append(String.fromCodePoint(code));
    i += 1 + coded[0].length;
  }
  return { value: isBytes ? Uint8Array.from(bytes) : text, length: i + mark.length - start };
}
