import { rename, writeFile } from 'node:fs/promises';

/** Replaces the file atomically, so that a crash or a full disk leaves the old content. */
export async function replaceFile(
  path: string,
  text: string,
  options?: { mode?: number; flush?: boolean },
): Promise<void> {
  await writeFile(`${path}.new`, text, options);
  await rename(`${path}.new`, path);
}

/** Reports whether `error` is a system error with one of these codes. */
export function hasCode(error: unknown, ...codes: readonly string[]): boolean {
  return error instanceof Error && 'code' in error && codes.includes(String(error.code));
}
