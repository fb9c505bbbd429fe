/**
 * Parses JSON like Go's streaming `encoding/json` decoder: one value at a time, with numbers kept as text,
 * because a double cannot hold 64-bit integers. Errors use Go's messages, which are visible to clients of
 * etcd's gateway.
 */
export type JsonValue = null | boolean | string | JsonNumber | readonly JsonValue[] | JsonObject;
/** A JSON object with its keys in source order. It is a Map, so that no key has a special meaning. */
export type JsonObject = ReadonlyMap<string, JsonValue>;

/** A JSON number that keeps its original source text. */
export class JsonNumber {
  readonly text: string;
  constructor(text: string) {
    this.text = text;
  }
}

/** Thrown if the input is not valid JSON or is nested too deeply. */
export class JsonSyntaxError extends Error {
  override readonly name = 'JsonSyntaxError';
}

const DEPTH_MAX = 100;

/** Thrown if the input ends in the middle of a value. */
class Incomplete extends Error {}

/**
 * Parses the first JSON value in a body and ignores the rest. Returns undefined for an empty body. @throws
 * JsonSyntaxError
 */
export function readJson(text: string): JsonValue | undefined {
  try {
    // The parser needs a following character to detect the end of a number, so append a space if the text
    // ends with a digit.
    return new Reader(/\d$/.test(text) ? `${text} ` : text).value(0);
  } catch (error) {
    if (!(error instanceof Incomplete)) throw error;
  }
  if (text.trim() === '') return undefined;
  throw new JsonSyntaxError('unexpected EOF');
}

class Reader {
  #at = 0;
  readonly #text: string;

  constructor(text: string) {
    this.#text = text;
  }

  value(depth: number): JsonValue {
    if (depth > DEPTH_MAX) throw new JsonSyntaxError('exceeded max depth');
    const char = this.#peek();
    switch (char) {
      case '{':
        return this.#object(depth);
      case '[':
        return this.#array(depth);
      case '"':
        return this.#string();
      case 't':
        return this.#literal('true', true);
      case 'f':
        return this.#literal('false', false);
      case 'n':
        return this.#literal('null', null);
      default:
        if (char === '-' || isDigit(char)) return this.#number();
        throw unexpected(char, 'looking for beginning of value');
    }
  }

  #object(depth: number): JsonObject {
    const fields = new Map<string, JsonValue>();
    this.#at++;
    if (this.#skip('}')) return fields;
    do {
      if (this.#peek() !== '"') throw unexpected(this.#peek(), 'looking for beginning of object key string');
      const key = this.#string();
      if (!this.#skip(':')) throw unexpected(this.#peek(), 'after object key');
      fields.set(key, this.value(depth + 1));
    } while (this.#skip(','));
    if (!this.#skip('}')) throw unexpected(this.#peek(), 'after object key:value pair');
    return fields;
  }

  #array(depth: number): JsonValue[] {
    const values: JsonValue[] = [];
    this.#at++;
    if (this.#skip(']')) return values;
    do values.push(this.value(depth + 1));
    while (this.#skip(','));
    if (!this.#skip(']')) throw unexpected(this.#peek(), 'after array element');
    return values;
  }

  #string(): string {
    const from = this.#at++;
    for (let char = this.#take(); char !== '"'; char = this.#take()) {
      if (char < ' ') throw unexpected(char, 'in string literal');
      if (char === '\\') this.#checkEscape();
    }
    return JSON.parse(this.#text.slice(from, this.#at)) as string;
  }

  #checkEscape(): void {
    const char = this.#take();
    if (!'"\\/bfnrtu'.includes(char)) throw unexpected(char, 'in string escape code');
    if (char !== 'u') return;
    for (let i = 0; i < 4; i++) {
      const digit = this.#take();
      if (!/[0-9a-f]/i.test(digit)) throw unexpected(digit, 'in \\u hexadecimal character escape');
    }
  }

  #literal<T extends boolean | null>(word: string, value: T): T {
    for (const expected of word) {
      const char = this.#take();
      if (char !== expected) throw unexpected(char, `in literal ${word} (expecting '${expected}')`);
    }
    return value;
  }

  #number(): JsonNumber {
    const from = this.#at;
    if (this.#text[this.#at] === '-') this.#at++;
    if (this.#now() === '0') this.#at++;
    else this.#digits('in numeric literal');
    if (this.#now() === '.') {
      this.#at++;
      this.#digits('after decimal point in numeric literal');
    }
    if (this.#now() === 'e' || this.#now() === 'E') {
      this.#at++;
      if (this.#now() === '+' || this.#now() === '-') this.#at++;
      this.#digits('in exponent of numeric literal');
    }
    return new JsonNumber(this.#text.slice(from, this.#at));
  }

  #digits(where: string): void {
    if (!isDigit(this.#now())) throw unexpected(this.#now(), where);
    while (isDigit(this.#now())) this.#at++;
  }

  /** Skips white space, then consumes the next character if it is `char`. Returns whether it was. */
  #skip(char: string): boolean {
    const isNext = this.#peek() === char;
    if (isNext) this.#at++;
    return isNext;
  }

  /** Skips whitespace and returns the next character without consuming it. */
  #peek(): string {
    while (this.#at < this.#text.length && ' \t\r\n'.includes(this.#text[this.#at] ?? '')) this.#at++;
    return this.#now();
  }

  #now(): string {
    const char = this.#text[this.#at];
    if (char === undefined) throw new Incomplete();
    return char;
  }

  #take(): string {
    const char = this.#now();
    this.#at++;
    return char;
  }
}

function isDigit(char: string): boolean {
  return char >= '0' && char <= '9';
}

function unexpected(char: string, where: string): JsonSyntaxError {
  return new JsonSyntaxError(`invalid character ${quoteChar(char)} ${where}`);
}

/** Quotes a character as Go does in error messages. */
function quoteChar(char: string): string {
  if (char === "'") return String.raw`'\''`;
  if (char === '"') return `'"'`;
  return `'${JSON.stringify(char).slice(1, -1)}'`;
}
