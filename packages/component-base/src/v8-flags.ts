/**
 * Changes V8's flags while the process runs. V8 only accepts cached code that was compiled with the current
 * flags, so the loader of the bundles undoes the changes while it loads or saves code.
 */
import { setFlagsFromString } from 'node:v8';

/** Maps each flag that was set to the flag that undoes it. */
const changed = new Map<string, string>();

export function setV8Flag(flag: string, undo: string): void {
  changed.set(flag, undo);
  setFlagsFromString(flag);
}

/** Runs `work` with the flags that the process started with. */
export function withInitialV8Flags<T>(work: () => T): T {
  const suspended = [...changed];
  changed.clear();
  for (const [, undo] of suspended) setFlagsFromString(undo);

  try {
    return work();
  } finally {
    for (const [flag, undo] of suspended) setV8Flag(flag, undo);
  }
}
