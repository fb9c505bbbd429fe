import { asCalled } from '../as-called.ts';

/** As shells count it: 128 and the signal's number. */
const INTERRUPTED = 130;

/** Does the work, and says what is left of it when the user presses Ctrl+C. */
export async function tellIfInterrupted<T>(left: string, work: () => Promise<T>): Promise<T> {
  const tell = () => {
    process.stderr.write(asCalled(`\ninterrupted: ${left}\n`));
    process.exit(INTERRUPTED);
  };
  process.once('SIGINT', tell);
  try {
    return await work();
  } finally {
    process.removeListener('SIGINT', tell);
  }
}
