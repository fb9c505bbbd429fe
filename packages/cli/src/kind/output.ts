import { asCalled } from '../as-called.ts';

export interface KindOutput extends Disposable {
  /** Prints a result on stdout. */
  readonly answer: (text: string) => void;
}

/**
 * Callers parse kind's stdout, so it carries nothing but results. Until this is disposed, whatever else kubelab's commands print goes to
 * stderr, or nowhere if `isQuiet` is set.
 */
export function reserveStdout(isQuiet: boolean): KindOutput {
  const { stdout, stderr } = process;
  const [writeOut, writeError] = [stdout.write.bind(stdout), stderr.write.bind(stderr)];
  const { isTTY } = stdout;
  stdout.write = stderr.write = isQuiet ? () => true : writeError;
  // Progress is redrawn in place only if stderr is a terminal too.
  stdout.isTTY = isTTY && stderr.isTTY;
  return {
    answer: (text) => void writeOut(`${text}\n`),
    [Symbol.dispose]() {
      Object.assign(stdout, { write: writeOut, isTTY });
      stderr.write = writeError;
    },
  };
}

export function tell(line: string): void {
  process.stderr.write(asCalled(`${line}\n`));
}
