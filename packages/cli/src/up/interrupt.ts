import type { LabPlan } from '@kubelab/lab/core/plan';
import { asCalled } from '../as-called.ts';
import { nameFlag } from '../core/name-flag.ts';

/** As shells count it: 128 and the signal's number. */
const INTERRUPTED = 130;

/** Does the work, and says what is left of it when the user presses Ctrl+C: members that have started go on running. */
export async function tellIfInterrupted<T>(plan: LabPlan, work: () => Promise<T>): Promise<T> {
  const tell = () => {
    const name = nameFlag(plan);
    const text = `\ninterrupted: what has started goes on; "kubelab up${name}" completes it, "kubelab down${name}" removes it\n`;
    process.stderr.write(asCalled(text));
    process.exit(INTERRUPTED);
  };
  process.once('SIGINT', tell);
  try {
    return await work();
  } finally {
    process.removeListener('SIGINT', tell);
  }
}
