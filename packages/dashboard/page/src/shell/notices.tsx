import { errorMessage } from '@kubelab/component-base/errors';
import { useEffect, useRef } from 'preact/hooks';
import { Store, useStore } from '../api/store.ts';
import { Button } from './button.tsx';
import { Command } from './command.tsx';

interface Notice {
  readonly id: number;
  readonly text: string;
  readonly isBad: boolean;
  readonly command?: string | undefined;
}

const SHOWN_MS = 15_000;
const SHOWN_MAX = 3;
const notices = new Store<readonly Notice[]>([]);
/** The ID of the next notice, unique within the page. */
let next = 1;

function show(notice: Omit<Notice, 'id'>): void {
  // Only the latest success is of interest, and an error is not repeated.
  const kept = notices.value.filter(({ isBad, text }) => isBad && text !== notice.text);
  notices.set([...kept, { ...notice, id: next++ }].slice(-SHOWN_MAX));
}

/** Reports a failure. */
export function notify(text: string): void {
  show({ text, isBad: true });
}

/** Reports an action that has succeeded, with the command that does the same. */
export function notifyDone(text: string, command?: string): void {
  show({ text, command, isBad: false });
}

/** Runs `act`, and shows the error if it fails. */
export function notifyOnError(act: () => Promise<unknown>): void {
  act().catch((error: unknown) => notify(errorMessage(error)));
}

/**
 * Notices float above the view, so that they are always visible and do not move what the user is clicking.
 */
export function Notices() {
  return (
    <div class="notices is-floating" role="status">
      {useStore(notices).map((notice) => (
        <Shown key={notice.id} notice={notice} />
      ))}
    </div>
  );
}

function Shown({ notice }: { notice: Notice }) {
  const box = useRef<HTMLDivElement>(null);
  const close = () => notices.set(notices.value.filter((each) => each !== notice));
  useEffect(() => {
    const timer = setInterval(() => box.current?.matches(':hover, :focus-within') || close(), SHOWN_MS);
    return () => clearInterval(timer);
  }, []);
  return (
    <div ref={box} class={`notice ${notice.isBad ? 'is-bad' : 'is-done'}`}>
      <p>{notice.text}</p>
      <Button class="is-quiet" onClick={close} aria-label="Close the message">
        ✕
      </Button>
      {notice.command !== undefined && <Command text={notice.command} />}
    </div>
  );
}
