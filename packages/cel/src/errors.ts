/**
 * An error during evaluation, such as a missing key or a division by zero. `&&`, `||`, `all` and `exists` can
 * ignore it.
 */
export class EvaluationError extends Error {
  override readonly name: string = 'EvaluationError';
}

/**
 * Thrown when an expression exceeds its cost limit. CEL operators such as `||` and `&&` cannot absorb this
 * error.
 */
export class CostLimitError extends Error {
  override readonly name = 'CostLimitError';
  constructor() {
    super('operation cancelled: actual cost limit exceeded');
  }
}

export interface Issue {
  /** Offset from the beginning of the expression, in characters. */
  readonly position: number;
  readonly message: string;
}

/** The expression is invalid. The message shows each error with its position, in cel-go's format. */
export class CompileError extends Error {
  override readonly name = 'CompileError';
  readonly issues: readonly Issue[];

  constructor(source: string, issues: readonly Issue[]) {
    super(issues.map((issue) => display(source, issue)).join('\n'));
    this.issues = issues;
  }
}

function display(source: string, { position, message }: Issue): string {
  const before = source.slice(0, position).split('\n');
  const line = before.length;
  const column = before.at(-1)?.length ?? 0;
  const snippet = (source.split('\n')[line - 1] ?? '').replaceAll('\t', ' ');
  return `ERROR: <input>:${line}:${column + 1}: ${message}\n | ${snippet}\n | ${'.'.repeat(column)}^`;
}
