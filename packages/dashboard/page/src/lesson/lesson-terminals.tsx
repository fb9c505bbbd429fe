import { LESSON_PATH } from '@kubelab/ui-common/lesson';
import type { Terminal } from '@xterm/xterm';
import type { RefObject } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { type OpenTerminal, openTerminal } from '../objects/terminal.tsx';
import { Button } from '../shell/button.tsx';
import { notLoaded } from '../shell/on-demand.tsx';
import type { Typist } from './lesson-text.tsx';

const TERMINALS_MAX = 6;
const CTRL_C = '\x03';
/** A shell discards input while it handles an interrupt, and needs a moment to echo a command. */
const SETTLE_MS = 300;
/** How many times a clicked command waits `SETTLE_MS` for the previous one to finish. */
const PROMPT_WAITS = 10;
const NOT_RUN =
  'The command was not run, because the terminal is not at an empty prompt. Close the editor, or press Ctrl+C, and click it again.';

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
        <small class="lesson-keys">Shift+Tab leaves the terminal</small>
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
  const [isRefused, setRefused] = useState(false);
  useEffect(() => {
    if (box.current === null) return undefined;
    setEnd(undefined);
    const opened = openTerminal(box.current, `${LESSON_PATH}terminal`, setEnd);
    opened.catch((error: unknown) => setEnd(notLoaded('The terminal', error)));
    opening.current = opened;
    const closing = new AbortController();
    void opened.then(({ terminal }) => {
      const leaves = leavingKeys(terminal);
      terminal.attachCustomKeyEventHandler((event) => !leaves(event) && !isPasteKey(event));
      terminal.onData((text) => ['\r', CTRL_C].includes(text) && setRefused(false));
      // Ask for confirmation before leaving the page if an editor is open in the terminal, because leaving
      // would kill the shell and lose unsaved changes. An active alternate screen indicates an open editor.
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
    let turn: Promise<unknown> = Promise.resolve();
    typist.current = (command, interrupts) => {
      turn = turn.then(async () => {
        const opened = await opening.current;
        if (opened !== undefined) setRefused(!(await runAtPrompt(opened.terminal, command, interrupts)));
      });
    };
    // Move the keyboard focus back to the terminal, after the user has clicked a button to show or resize it.
    void opening.current?.then(({ terminal }) => terminal.focus());
  }, [isShown, isLarge]);
  return (
    <div class="lesson-terminal" hidden={!isShown}>
      <div ref={box} />
      {isRefused && end === undefined && (
        <p class="notice" role="status">
          {NOT_RUN}
        </p>
      )}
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
 * Types a command and returns true, unless it would end up in an editor, another program or a half-typed
 * line.
 */
async function runAtPrompt(terminal: Terminal, command: string, interrupts: boolean): Promise<boolean> {
  const settle = () => new Promise((resolve) => setTimeout(resolve, SETTLE_MS));
  terminal.focus();
  if (terminal.buffer.active.type === 'alternate') return false;
  if (interrupts) {
    terminal.input(CTRL_C);
    await settle();
  }

  for (let waits = 0; !isAtEmptyPrompt(terminal); waits++) {
    if (waits === PROMPT_WAITS) return false;
    await settle();
  }
  terminal.input(`${command}\n`);
  await settle();
  return true;
}

/** Judges by the text, because the prompt may be that of a shell on another node or in a pod. */
function isAtEmptyPrompt({ buffer: { active } }: Terminal): boolean {
  const line = active.getLine(active.baseY + active.cursorY)?.translateToString(true) ?? '';
  return active.type === 'normal' && /^[^$#]*[$#]$/.test(line.trimEnd());
}

/**
 * Returns a function that reports whether a key moves the focus out of the terminal. Shift+Tab always does.
 * So does Tab if the user has just arrived with Tab, so that the keyboard can reach the rest of the page.
 */
function leavingKeys({ textarea }: Terminal): (event: KeyboardEvent) => boolean {
  let lastPressed: string | undefined;
  let isPassing = false;
  textarea?.addEventListener('focus', () => ([lastPressed, isPassing] = [undefined, false]));

  return ({ type, key, shiftKey }) => {
    if (type === 'keyup' && key === 'Tab' && lastPressed === undefined) isPassing = true;
    if (type === 'keydown') [lastPressed, isPassing] = [key, isPassing && key === 'Tab'];
    return key === 'Tab' && (shiftKey || isPassing);
  };
}

/**
 * Reports whether the key is Ctrl+V, which the terminal lets the browser handle as a paste. This does not
 * apply on a Mac, where Cmd+V already pastes.
 */
function isPasteKey({ ctrlKey, altKey, key }: KeyboardEvent): boolean {
  return ctrlKey && !altKey && key === 'v' && !navigator.userAgent.includes('Mac');
}
