/**
 * Finds the boundaries between JSON values in a stream that arrives in chunks of any size. It reads each character once, so many small
 * chunks take no longer than one large one.
 */
export class ValueSplitter {
  #held = '';
  #depth = 0;
  #isInString = false;
  #isEscaped = false;

  /** Length of the incomplete value that is held. */
  get heldLength(): number {
    return this.#held.length;
  }

  /** Returns the texts of the values that this piece completes. Text that is not JSON may be split anywhere; parsing it will then fail. */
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

  /** Returns the text that remains at the end of the stream: a value without brackets, an incomplete value, or whitespace. */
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
