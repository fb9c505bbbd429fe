import type { RefObject } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { LESSON_PATH } from '../../../src/core/lesson.ts';
import { type OpenTerminal, openTerminal } from '../objects/terminal.tsx';
import type { Typist } from './lesson-text.tsx';

const TERMINALS_MAX = 6;

/** The terminals within the lab. `typist` is set to type into the one that is shown. */
export function LessonTerminals({ typist }: { typist: RefObject<Typist> }) {
  const [count, setCount] = useState(1);
  const [shown, setShown] = useState(0);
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
        <button type="button" aria-label="One more terminal" disabled={count >= TERMINALS_MAX} onClick={add}>
          +
        </button>
      </div>
      {indexes.map((index) => (
        <LessonTerminal key={index} isShown={index === shown} typist={typist} />
      ))}
    </>
  );
}

function LessonTerminal({ isShown, typist }: { isShown: boolean; typist: RefObject<Typist> }) {
  const box = useRef<HTMLDivElement>(null);
  const opening = useRef<Promise<OpenTerminal>>(undefined);
  const [round, setRound] = useState(0);
  const [end, setEnd] = useState<string>();
  useEffect(() => {
    if (box.current === null) return undefined;
    setEnd(undefined);
    const opened = openTerminal(box.current, `${LESSON_PATH}terminal`, setEnd);
    opening.current = opened;
    return () => void opened.then(({ close }) => close());
  }, [round]);
  useEffect(() => {
    if (isShown) typist.current = (text) => void opening.current?.then(({ type }) => type(text));
  }, [isShown]);
  return (
    <div class="lesson-terminal" hidden={!isShown}>
      <div ref={box} />
      {end !== undefined && (
        <p class="notice" role="status">
          {/^\d*$/.test(end) ? 'The shell has ended.' : end}
          <button type="button" class="button" onClick={() => setRound(round + 1)}>
            Open it again
          </button>
        </p>
      )}
    </div>
  );
}
