/** Reads the files that flags refer to, and watches them for changes. */
import { readFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { errorMessage } from '@kubelab/component-base';
import { harmless } from '@kubelab/component-base/errors';
import { decodeText } from '@kubelab/component-base/text';
import type { Context } from './context.ts';

const RELOAD_EVERY_MS = 10_000;

export function readIfGiven(path: string | undefined): Buffer | undefined {
  return path === undefined ? undefined : readFileSync(path);
}

export function readText(path: string): string {
  return decodeText(readFileSync(path), path);
}

/** Prefixes any error that `read` throws with the name of the flag. */
export function ofFlag<T>(flag: string, read: () => T): T {
  try {
    return read();
  } catch (error) {
    throw new Error(`--${flag}: ${errorMessage(error)}`, { cause: error });
  }
}

export interface FollowedFile {
  readonly path: string;
  /** A description of the file's contents, for the log. */
  readonly what: string;
  /** The content that is currently in use. Defaults to the file's content. */
  readonly text?: string;
  /** Reads the content, if `path` is not a single file. */
  readonly read?: () => Promise<string>;
  /** Applies new content. Throws if it is invalid. */
  readonly apply: (text: string) => Promise<void> | void;
}

/**
 * Reloads a configuration file while the server runs. An invalid file is ignored, so that a typo cannot lock
 * users out.
 */
export function followFile(
  { path, what, text, apply, read = async () => decodeText(await readFile(path), path) }: FollowedFile,
  { clock, log, signal }: Context<unknown>,
): void {
  let seen = text ?? readText(path);
  let isUnreadable = false;
  const follow = async (): Promise<void> => {
    for (;;) {
      await clock.sleep(RELOAD_EVERY_MS, signal);
      const next = await read().catch((error: unknown) => {
        if (!isUnreadable)
          log.error(`cannot read the ${what}, keeping the previous one`, {
            path,
            err: errorMessage(error),
          });
        return undefined;
      });
      isUnreadable = next === undefined;
      if (next === undefined || next === seen) continue;
      seen = next;
      try {
        await apply(next);
        log.info(`${what} reloaded`, { path });
      } catch (error) {
        log.error(`the changed ${what} is invalid, keeping the previous one`, {
          path,
          err: errorMessage(error),
        });
      }
    }
  };
  follow().catch(harmless('the loop only rejects when the server stops'));
}
