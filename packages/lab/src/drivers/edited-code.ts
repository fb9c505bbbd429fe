/**
 * Bundling takes seconds, so a restart after an edit does not wait for it. It marks the bundles as outdated
 * instead, and their entry files then load the sources: see `scripts/package/from-sources.ts`. This works for
 * every process, whether a supervisor, a node, a kubelet or a container engine starts it.
 */
import { existsSync, realpathSync, statSync } from 'node:fs';
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { ifMissing } from '@kubelab/component-base/errors';
import { BUNDLE, CHECKOUT } from '../main-file.ts';

/** Asks one program to open its inspector when it starts. */
export interface DebugRequest {
  readonly program: string;
  /** A text in the arguments that distinguishes the process from others that run the same program. */
  readonly word: string;
  readonly flags: readonly string[];
  /** A port on the process's own loopback interface. */
  readonly port: number;
  /** Whether the program waits for a debugger before it loads its code. */
  readonly waits: boolean;
}

/** Passes a request to the processes that run from the checkout's bundles, or withdraws it. */
export async function setDebugRequest(request: DebugRequest | undefined): Promise<void> {
  if (CHECKOUT === undefined) return;
  const file = join(BUNDLE, 'debug.json');
  if (request === undefined) await rm(file).catch(ifMissing);
  else await writeFile(file, JSON.stringify(request));
}

/**
 * Returns a value that changes whenever a new process would load other code than one that started earlier.
 */
export function codeVersion(): string {
  if (CHECKOUT === undefined) return '';
  const times = ['edited', 'debug.json'].map(
    (name) => statSync(join(BUNDLE, name), { throwIfNoEntry: false })?.mtimeMs,
  );
  return [existsSync(BUNDLE) && realpathSync(BUNDLE), ...times].join();
}
