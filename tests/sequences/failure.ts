/** A shorter sequence counts as the same failure if the same `check` fails. */
export class Failure extends Error {
  readonly check: string;

  constructor(check: string, detail: string) {
    super(`${check}: ${detail}`);
    this.check = check;
  }
}
