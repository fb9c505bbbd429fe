import type { CallNode, Expression, ListNode, MapNode, StructNode } from './ast.ts';
import { isReserved, SyntaxIssue, type Token, tokenize } from './lexer.ts';
import { call, expandMacro, literal } from './macros.ts';

/** Limit for the nesting of expressions (cel-go's default). */
const DEPTH_MAX = 250;
/** Limit for the length of an expression (cel-go's default). */
const CHARACTERS_MAX = 100_000;

/** The binary operators in ascending order of precedence. All of them are left-associative. */
const BINARY_LEVELS: readonly (readonly string[])[] = [
  ['||'],
  ['&&'],
  ['==', '!=', '<', '<=', '>', '>=', 'in'],
  ['+', '-'],
  ['*', '/', '%'],
];

/** Parses an expression and expands its macros. Throws SyntaxIssue. */
export function parse(source: string): Expression {
  if (source.length > CHARACTERS_MAX) {
    throw new SyntaxIssue(
      0,
      `expression code point size exceeds limit: size: ${source.length}, limit ${CHARACTERS_MAX}`,
    );
  }
  return new Parser(tokenize(source)).whole();
}

class Parser {
  readonly #tokens: readonly Token[];
  #next = 0;
  #depth = 0;

  constructor(tokens: readonly Token[]) {
    this.#tokens = tokens;
  }

  whole(): Expression {
    const expression = this.#expression();
    const rest = this.#peek();
    if (rest.kind !== 'end') throw this.#unexpected(rest);
    return expression;
  }

  #peek(): Token {
    const token = this.#tokens[this.#next];
    if (token === undefined) throw new Error('the parser read beyond the end of the input');
    return token;
  }

  #take(): Token {
    const token = this.#peek();
    if (token.kind !== 'end') this.#next += 1;
    return token;
  }

  #takeIf(...operators: string[]): Token | undefined {
    const token = this.#peek();
    return token.kind === 'operator' && operators.includes(token.text) ? this.#take() : undefined;
  }

  #expect(operator: string): Token {
    const token = this.#takeIf(operator);
    if (token !== undefined) return token;
    const found = this.#peek();
    throw new SyntaxIssue(found.position, `mismatched input '${found.text}' expecting '${operator}'`);
  }

  #unexpected(token: Token): SyntaxIssue {
    return new SyntaxIssue(token.position, `mismatched input '${token.text}' expecting <EOF>`);
  }

  #expression(): Expression {
    this.#depth += 1;
    if (this.#depth > DEPTH_MAX) {
      throw new SyntaxIssue(this.#peek().position, `expression recursion limit exceeded: ${DEPTH_MAX}`);
    }
    const condition = this.#binary(0);
    const mark = this.#takeIf('?');
    this.#depth -= 1;
    if (mark === undefined) return condition;
    const yes = this.#binary(0);
    this.#expect(':');
    return call('_?_:_', mark.position, condition, yes, this.#expression());
  }

  #binary(level: number): Expression {
    const operators = BINARY_LEVELS[level];
    if (operators === undefined) return this.#unary();
    let left = this.#binary(level + 1);
    for (;;) {
      const operator = this.#takeIf(...operators);
      if (operator === undefined) return left;
      const name = operator.text === 'in' ? '@in' : `_${operator.text}_`;
      left = call(name, operator.position, left, this.#binary(level + 1));
    }
  }

  #unary(): Expression {
    const operator = this.#takeIf('!', '-');
    if (operator === undefined) return this.#member();
    let count = 1;
    while (this.#takeIf(operator.text) !== undefined) count += 1;
    const operand = this.#member();
    if (count % 2 === 0) return operand;
    if (
      operator.text === '-' &&
      operand.kind === 'literal' &&
      ['bigint', 'number'].includes(typeof operand.value)
    ) {
      return literal(-(operand.value as bigint), operator.position);
    }
    return call(operator.text === '!' ? '!_' : '-_', operator.position, operand);
  }

  #member(): Expression {
    let operand = this.#primary();
    for (;;) {
      const operator = this.#takeIf('.', '.?', '[', '[?');
      if (operator === undefined) return operand;
      const { position, text } = operator;
      if (text.startsWith('[')) {
        const index = this.#expression();
        this.#expect(']');
        operand = call(text === '[' ? '_[_]' : '_[?_]', position, operand, index);
        continue;
      }
      const name = this.#take();
      // After a dot, any word is a field name, even `in` or a literal such as `true`.
      if (name.kind !== 'identifier' && name.kind !== 'quoted-identifier') {
        throw new SyntaxIssue(name.position, `no viable alternative at input '.${name.text}'`);
      }
      if (text === '.?') {
        operand = call('_?._', position, operand, literal(name.text, name.position));
        continue;
      }
      const open = this.#takeIf('(');
      if (open === undefined) {
        operand = { kind: 'select', position, operand, field: name.text, isTest: false };
      } else {
        operand = expandMacro({ ...this.#call(name, open), target: operand });
      }
    }
  }

  /** Reads the arguments after the opening parenthesis. */
  #call(name: Token, open: Token): CallNode {
    const args: Expression[] = [];
    if (this.#takeIf(')') === undefined) {
      do args.push(this.#expression());
      while (this.#takeIf(',') !== undefined);
      this.#expect(')');
    }
    return { kind: 'call', position: open.position, name: name.text, args };
  }

  #primary(): Expression {
    const token = this.#take();
    const { position } = token;
    if (token.kind === 'literal') return literal(token.value ?? null, position);
    if (token.kind === 'operator') {
      if (token.text === '(') {
        const inner = this.#expression();
        this.#expect(')');
        return inner;
      }
      if (token.text === '[') return this.#list(position);
      // The lexer returns `[?` for a list that begins with an optional item.
      if (token.text === '[?') return this.#list(position, true);
      if (token.text === '{') return this.#map(position);
      // Skip a leading dot. It only means that the name is resolved in the root scope.
      if (token.text === '.' && this.#peek().kind === 'identifier') return this.#primary();
    }
    if (token.kind !== 'identifier') {
      throw new SyntaxIssue(position, `mismatched input '${token.text}' expecting an expression`);
    }
    if (isReserved(token.text)) throw new SyntaxIssue(position, `reserved identifier: ${token.text}`);
    const open = this.#takeIf('(');
    if (open !== undefined) return expandMacro(this.#call(token, open));
    const name = this.#structName(token.text);
    if (name !== undefined) return this.#struct(name, position);
    return { kind: 'identifier', position, name: token.text };
  }

  /**
   * Parses the type name of a struct literal such as `Object.spec{…}`. If no `{` follows the dotted name,
   * returns undefined and consumes no tokens.
   */
  #structName(first: string): string | undefined {
    let at = this.#next;
    let name = first;
    while (this.#tokens[at]?.text === '.' && this.#tokens[at + 1]?.kind === 'identifier') {
      name += `.${this.#tokens[at + 1]?.text}`;
      at += 2;
    }
    const brace = this.#tokens[at];
    if (brace?.kind !== 'operator' || brace.text !== '{') return undefined;
    this.#next = at + 1;
    return name;
  }

  /**
   * Reads comma-separated items up to `closing`. A trailing comma is allowed, and a `?` makes an item
   * optional.
   */
  #items<T>(closing: string, read: (isOptional: boolean) => T, startsOptional = false): T[] {
    const items: T[] = [];
    for (let isMarked = startsOptional; isMarked || this.#takeIf(closing) === undefined; isMarked = false) {
      items.push(read(isMarked || this.#takeIf('?') !== undefined));
      if (this.#takeIf(',') !== undefined) continue;
      this.#expect(closing);
      break;
    }
    return items;
  }

  #list(position: number, startsOptional = false): ListNode {
    const items = this.#items(
      ']',
      (isOptional) => ({ value: this.#expression(), isOptional }),
      startsOptional,
    );
    return { kind: 'list', position, items };
  }

  #map(position: number): MapNode {
    const entries = this.#items('}', (isOptional) => {
      const key = this.#expression();
      this.#expect(':');
      return { key, value: this.#expression(), isOptional };
    });
    return { kind: 'map', position, entries };
  }

  #struct(name: string, position: number): StructNode {
    const fields = this.#items('}', (isOptional) => {
      const field = this.#take();
      if (field.kind !== 'identifier' && field.kind !== 'quoted-identifier') throw this.#unexpected(field);
      const colon = this.#expect(':');
      return { position: colon.position, name: field.text, value: this.#expression(), isOptional };
    });
    return { kind: 'struct', position, name, fields };
  }
}
