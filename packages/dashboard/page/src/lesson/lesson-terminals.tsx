import { LESSON_PATH } from '@kubelab/ui-common/lesson';
import type { RefObject } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { type OpenTerminal, openTerminal } from '../objects/terminal.tsx';
import { Button } from '../shell/button.tsx';
import type { Typist } from './lesson-text.tsx';

const TERMINALS_MAX = 6;

/** The terminals inside the lab. `typist` is set to a function that types into the visible one. */
export function LessonTerminals({ typist }: { typist: RefObject<Typist> }) {
  const [count, setCount] = useState(1);
  const [shown, setShown] = useState(0);
  const [isLarge, setLarge] = useState(false);
  const indexes = Array.from({ length: count }, (_, index) => index);
  const add = () => {
    setShown(count);
    setCount(count + 1);
  };
  return (
    <>
      <div class="lesson-tabs">
        {indexes.map((index) => (
          <button type="button" key={index} aria-pressed={index === shown} onClick={() => setShown(index)}>
            Terminal {index + 1}
          </button>
        ))}
        <button type="button" aria-label="New terminal" disabled={count >= TERMINALS_MAX} onClick={add}>
          +
        </button>
        <button
          type="button"
          class={`lesson-size ${isLarge ? 'is-large' : ''}`}
          onClick={() => setLarge(!isLarge)}
        >
          {isLarge ? 'Smaller' : 'Larger'}
        </button>
      </div>
      {indexes.map((index) => (
        <LessonTerminal key={index} isShown={index === shown} isLarge={isLarge} typist={typist} />
      ))}
    </>
  );
}

function LessonTerminal({
  isShown,
  isLarge,
  typist,
}: {
  isShown: boolean;
  isLarge: boolean;
  typist: RefObject<Typist>;
}) {
  const box = useRef<HTMLDivElement>(null);
  const opening = useRef<Promise<OpenTerminal>>(undefined);
  const [round, setRound] = useState(0);
  const [end, setEnd] = useState<string>();
  useEffect(() => {
    if (box.current === null) return undefined;
    setEnd(undefined);
    const opened = openTerminal(box.current, `${LESSON_PATH}terminal`, setEnd);
    opening.current = opened;
    const closing = new AbortController();
    void opened.then(({ terminal }) => {
      terminal.attachCustomKeyEventHandler((event) => !isPasteKey(event));
      // Ask for confirmation before leaving the page if an editor is open in the terminal, because leaving would kill the shell and lose
      // unsaved changes. An active alternate screen indicates an open editor.
      const ask = (event: Event) =>
        void (terminal.buffer.active.type === 'alternate' && event.preventDefault());
      addEventListener('beforeunload', ask, { signal: closing.signal });
    });
    return () => {
      closing.abort();
      void opened.then(({ close }) => close());
    };
  }, [round]);
  useEffect(() => {
    if (!isShown) return;
    const type = (text: string) =>
      void opening.current?.then(({ terminal }) => {
        if (text !== '') terminal.input(text);
        terminal.focus();
      });
    typist.current = type;
    // Move the keyboard focus back to the terminal, after the user has clicked a button to show or resize it.
    type('');
  }, [isShown, isLarge]);
  return (
    <div class="lesson-terminal" hidden={!isShown}>
      <div ref={box} />
      {end !== undefined && (
        <p class="notice" role="status">
          {/^\d*$/.test(end) ? 'The shell has exited.' : end}
          <Button onClick={() => setRound(round + 1)}>Open a new shell</Button>
        </p>
      )}
    </div>
  );
}

/**
 * Reports whether the key is Ctrl+V, which the terminal lets the browser handle as a paste. This does not apply on a Mac, where Cmd+V
 * already pastes.
 */
function isPasteKey({ ctrlKey, altKey, key }: KeyboardEvent): boolean {
  return ctrlKey && !altKey && key === 'v' && !navigator.userAgent.includes('Mac');
}
