import { errorMessage } from '@kubelab/component-base/errors';
import { Store, useStore } from '../api/store.ts';

interface Notice {
  readonly id: number;
  readonly text: string;
}

const SHOWN_MS = 9000;
const notices = new Store<readonly Notice[]>([]);
/** The ID of the next notice, unique within the page. */
let next = 1;

export function notify(text: string): void {
  const id = next++;
  notices.set([...notices.value.slice(-2), { id, text }]);
  setTimeout(() => notices.set(notices.value.filter((notice) => notice.id !== id)), SHOWN_MS);
}

/** Runs `act`, and shows the error if it fails. */
export function notifyOnError(act: () => Promise<unknown>): void {
  act().catch((error: unknown) => notify(errorMessage(error)));
}

export function Notices() {
  const list = useStore(notices);
  return (
    <div class="notices" role="status">
      {list.map(({ id, text }) => (
        <p key={id} class="notice is-bad">
          {text}
        </p>
      ))}
    </div>
  );
}
