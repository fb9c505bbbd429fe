/**
 * A guarantee was violated, by a bug in the store or in the simulator. `check` names the check that found it.
 */
export class Violation extends Error {
  readonly check: string;
  constructor(check: string, message: string) {
    super(`${check}: ${message}`);
    this.name = 'Violation';
    this.check = check;
  }
}

export function require(condition: boolean, check: string, message: () => string): asserts condition {
  if (!condition) throw new Violation(check, message());
}
