/**
 * Finds the boundaries between JSON values in a stream that arrives in chunks of any size. It reads each
 * character once, so many small chunks take no longer than one large one.
 */
export class ValueSplitter {
  #held = '';
  #depth = 0;
  #isInString = false;
  #isEscaped = false;

  /** The length of the buffered text of an incomplete JSON value. */
  get heldLength(): number {
    return this.#held.length;
  }

  /**
   * Adds the next piece of the stream, and returns the text of each JSON value that is now complete. Invalid
   * JSON may be split at arbitrary points, and fails later when it is parsed.
   */
  push(piece: string): string[] {
    const values: string[] = [];
    let from = 0;
    for (let at = 0; at < piece.length; at++) {
      if (!this.#endsAt(piece.charAt(at))) continue;
      values.push(this.rest() + piece.slice(from, at + 1));
      from = at + 1;
    }
    this.#held += piece.slice(from);
    return values;
  }

  /**
   * Returns the text that remains at the end of the stream. This can be a value that is not an object or
   * array, an incomplete value, or whitespace.
   */
  rest(): string {
    const text = this.#held;
    this.#held = '';
    this.#depth = 0;
    this.#isInString = false;
    return text;
  }

  #endsAt(char: string): boolean {
    if (this.#isInString) {
      if (this.#isEscaped) this.#isEscaped = false;
      else if (char === '\\') this.#isEscaped = true;
      else if (char === '"') this.#isInString = false;
      return false;
    }
    if (char === '"') this.#isInString = true;
    else if (char === '{' || char === '[') this.#depth++;
    else if (char === '}' || char === ']') return --this.#depth <= 0;
    return false;
  }
}
