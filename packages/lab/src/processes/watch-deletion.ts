import { closeSync, fstatSync, openSync, statSync, watch } from 'node:fs';
import { join } from 'node:path';
import { attempt, harmless, type Surroundings } from '@kubelab/component-base';
import { pathExists } from '@kubelab/component-base/path-exists';

const POLL_MS = 5000;
const STATE_FILES = ['lab.json', 'lab.copy.json'];

/**
 * Calls `onDeleted` once if the lab's folder is deleted, emptied or replaced, because no command can find the
 * lab's processes after that. Returns a function that stops watching.
 */
export function watchDeletion(
  folder: string,
  { clock, log }: Pick<Surroundings, 'clock' | 'log'>,
  onDeleted: () => void,
): () => void {
  const watching = new DisposableStack();
  // While the folder is open, a new folder cannot get its inode number.
  const own = watching.adopt(openSync(folder, 'r'), closeSync);
  const check = () => {
    try {
      const hasState = STATE_FILES.some((file) => pathExists(join(folder, file)));
      if (watching.disposed || (hasState && statSync(folder).ino === fstatSync(own).ino)) return;
    } catch (err) {
      return log.warn("could not check the lab's folder", { err });
    }
    watching.dispose();
    onDeleted();
  };
  const poll = () => {
    timer = clock.setTimer(POLL_MS, poll);
    check();
  };
  let timer = clock.setTimer(POLL_MS, poll);
  watching.defer(() => timer.cancel());
  // Events arrive before the user's next `up`. If the host has no inotify instance left, polling remains.
  const watcher = attempt(() => watch(folder, check).on('error', harmless('polling remains')));
  watching.defer(() => watcher?.close());
  return () => watching.dispose();
}
