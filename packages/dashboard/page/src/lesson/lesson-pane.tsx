import { shellQuote } from '@kubelab/component-base/shell-quote';
import { type CourseRow, type CurrentLesson, EARLIER_FILES } from '@kubelab/ui-common/lesson';
import { useEffect, useRef, useState } from 'preact/hooks';
import { lab, type Member, operate } from '../api/lab.ts';
import { useStore } from '../api/store.ts';
import { Button } from '../shell/button.tsx';
import { notifyOnError } from '../shell/notices.tsx';
import { isLessonNode } from './lesson-node.ts';
import { LessonTerminals } from './lesson-terminals.tsx';
import { LessonText, type Typist } from './lesson-text.tsx';
import { type Learn, useLearn, useLessonView } from './tutor.ts';

const RESET_WARNING = `This resets the cluster, and moves your files in the lab to ${EARLIER_FILES}.`;
/**
 * After a press, the buttons that change the page ignore clicks for this long, so that a double click moves
 * one page.
 */
const DOUBLE_CLICK_MS = 700;

/** The lesson and its terminal, which stay visible next to every view. */
export function LessonPane() {
  const { view, lost } = useLessonView();
  const learn = useLearn();
  const typist = useRef<Typist>(undefined);
  const [listsCourse, setListsCourse] = useState(false);
  const { current, ownKubeconfig, problem } = view ?? {};
  useEffect(() => setListsCourse(false), [current?.round]);
  // The terminal opens after the intro's scripts have run, so that it gets the variables they set.
  const hasBegun = current !== undefined && (current.pageIndex > 0 || current.state === 'ready');
  const type: Typist = ownKubeconfig === undefined ? (...words) => typist.current?.(...words) : undefined;
  const isCourse = current === undefined || listsCourse;
  return (
    <>
      <aside class="lesson" aria-label="Lesson">
        <header>
          <h2>{isCourse ? 'Lessons' : current.title}</h2>
          {current !== undefined && (
            <Button class="is-quiet" onClick={() => setListsCourse(!listsCourse)}>
              {listsCourse ? 'Back' : 'All lessons'}
            </Button>
          )}
        </header>
        {lost !== undefined && (
          <p class="notice" role="status">
            <span>
              {lost} <code>kubelab learn NAME</code> starts or resumes a lesson.
            </span>
          </p>
        )}
        {problem !== undefined && <p class="notice is-bad">{problem}</p>}
        {isCourse ? (
          <Course
            rows={view?.course ?? []}
            current={current}
            hasSystemd={view?.hasSystemd === true}
            learn={learn}
            onChoose={() => setListsCourse(false)}
          />
        ) : (
          <Lesson lesson={current} learn={learn} type={type} />
        )}
      </aside>
      {ownKubeconfig !== undefined ? (
        <section class="lesson-dock is-own" aria-label="Terminal">
          <p>The nodes of this lab run no containers, so it has no terminal. Use your own:</p>
          <LessonText
            nodes={[{ tag: 'pre', action: 'copy', children: [exportLine(ownKubeconfig)] }]}
            type={undefined}
          />
        </section>
      ) : (
        <section class="lesson-dock" aria-label="Terminal">
          {hasBegun && <LessonTerminals key={current.round} typist={typist} />}
        </section>
      )}
    </>
  );
}

function exportLine(kubeconfig: string): string {
  return `export KUBECONFIG=${shellQuote(kubeconfig)}`;
}

function Course({
  rows,
  current,
  hasSystemd,
  learn,
  onChoose,
}: {
  rows: readonly CourseRow[];
  current: CurrentLesson | undefined;
  hasSystemd: boolean;
  learn: Learn;
  onChoose: () => void;
}) {
  const isResumable = current?.state === 'ready' && current.pageIndex < current.pages.length - 1;
  const choose = (name: string, title: string) => {
    const resets = current !== undefined && !(isResumable && title === current.title);
    if (resets && !confirm(`Leave "${current.title}"? ${RESET_WARNING}`)) return;
    learn.run(name);
    onChoose();
  };
  return (
    <div class="lesson-body">
      <Output learn={learn} />
      <ol class="lesson-course">
        {rows.map(({ name, title, description, passedCount, stepCount, needsSystemd }) => (
          <li key={name}>
            <button
              type="button"
              disabled={learn.isBusy || needsSystemd !== hasSystemd}
              aria-current={title === current?.title}
              onClick={() => choose(name, title)}
            >
              <span
                class={`lamp tone-${passedCount === stepCount ? 'ready' : passedCount > 0 ? 'starting' : 'waiting'}`}
              />
              <strong>{title}</strong>
              <span class="label">
                {passedCount}/{stepCount}
              </span>
              <small>{description}</small>
              {needsSystemd !== hasSystemd && (
                <small>
                  {needsSystemd ? 'Needs Docker, and runs' : 'Runs'} in another lab. Start it on your machine
                  with <code>kubelab learn {name}</code>.
                </small>
              )}
            </button>
          </li>
        ))}
      </ol>
    </div>
  );
}

function Lesson({ lesson, learn, type }: { lesson: CurrentLesson; learn: Learn; type: Typist }) {
  const { pages, pageIndex, state, round } = lesson;
  const isStep = pageIndex > 0 && pageIndex < pages.length - 1;
  const body = useRef<HTMLDivElement>(null);
  const helps = [
    ['Hint', lesson.hint ?? []],
    ['Solution', lesson.solution ?? []],
  ] as const;
  const helpCount = helps.filter(([, nodes]) => nodes.length > 0).length;
  useEffect(
    () =>
      [...(body.current?.querySelectorAll('.lesson-help') ?? [])]
        .at(-1)
        ?.scrollIntoView({ block: 'nearest' }),
    [helpCount],
  );
  return (
    <>
      <ol class="lesson-steps" aria-label="Steps">
        {pages.slice(1, -1).map(({ title, isPassed }, index) => (
          <li
            key={index}
            title={title}
            class={isPassed ? 'is-passed' : ''}
            aria-current={index + 1 === pageIndex ? 'step' : undefined}
          >
            <span class="hidden-text">{`${title}${isPassed ? ', passed' : ''}`}</span>
          </li>
        ))}
      </ol>
      <div class="lesson-body" key={`${round} ${pageIndex}`} ref={body}>
        {isStep && (
          <p class="label">{`Step ${pageIndex} of ${pages.length - 2}: ${pages[pageIndex]?.title}`}</p>
        )}
        {pageIndex === 0 &&
          lesson.lacks.map((lack) => (
            <p class="notice" key={lack}>
              This lesson needs {lack}.
            </p>
          ))}
        {state === 'interrupted' && (
          <p class="notice is-bad">
            The preparation of this lesson was interrupted. Select Again to restart it.
          </p>
        )}
        <LessonText nodes={lesson.text} type={type} />
        {helps.map(
          ([title, nodes]) =>
            nodes.length > 0 && (
              <section class="lesson-help" key={title}>
                <p class="label">{title}</p>
                <LessonText nodes={nodes} type={type} />
              </section>
            ),
        )}
        <Output learn={learn} />
      </div>
      <Controls lesson={lesson} learn={learn} />
    </>
  );
}

function Controls({ lesson, learn }: { lesson: CurrentLesson; learn: Learn }) {
  const { check, state, following, pageIndex, pages, hint, solution, consent } = lesson;
  const isLast = pageIndex === pages.length - 1;
  const waits = learn.isBusy || state === 'preparing';
  const [hasMoved, setMoved] = useState(false);
  const questions: Readonly<Record<string, string | false>> = {
    again: `Restart this lesson? ${RESET_WARNING}`,
    next: isLast && `Start "${following}"? ${RESET_WARNING}`,
  };
  const press = ([verb = '', ...rest]: readonly string[]) => {
    if (verb === 'next' || verb === 'back') {
      setMoved(true);
      setTimeout(() => setMoved(false), DOUBLE_CLICK_MS);
    }

    const question = questions[verb];
    if (verb === 'next' && consent !== undefined) {
      if (confirm(`${consent.notice}\n\n${RESET_WARNING} Do you trust the author and want to continue?`))
        learn.trustNext(consent.folder);
    } else if (!question || confirm(question)) learn.run(verb, ...rest);
  };
  const button = (label: string, words: readonly string[], style = '', isUsed = false) => (
    <Button
      class={style}
      disabled={waits || hasMoved || isUsed || (state === 'interrupted' && words[0] !== 'again')}
      onClick={() => press(words)}
    >
      {label}
    </Button>
  );
  const node = useStore(lab)?.members.find(isLessonNode);
  const isNodeAway =
    node !== undefined && (node.state === 'down' || node.state === 'paused' || node.isCut) && !waits;
  const tone = state === 'preparing' ? 'starting' : check?.isDone === true ? 'ready' : 'waiting';
  return (
    <footer>
      {isNodeAway && <NodeAway node={node} />}
      {!isNodeAway && (state === 'preparing' || check !== undefined) && (
        <p class={`lesson-check tone-${tone}`} role="status">
          <span class={`lamp tone-${tone}`} />
          {state === 'preparing'
            ? 'Preparing the lab …'
            : [check?.isDone === true ? 'Done' : 'Not yet', check?.found].filter(Boolean).join(': ')}
          {state === 'ready' && check?.isDone === true && button('Repeat step', ['repeat'], 'is-quiet')}
        </p>
      )}
      <div class="lesson-buttons">
        {button('Previous', ['back'], 'is-quiet', pageIndex === 0)}
        {button('Again', ['again'], 'is-quiet')}
        {/* Used buttons stay in place, or a second click on "Hint" would hit "Solution". */}
        {hint !== undefined && button('Hint', ['hint'], 'is-quiet', hint.length > 0)}
        {solution !== undefined && button('Solution', ['solution'], 'is-quiet', solution.length > 0)}
        {check?.isDone === false
          ? button('Skip', ['next', '--skip'], 'is-onward')
          : state !== 'preparing' &&
            (!isLast || following !== undefined) &&
            button(isLast ? 'Next lesson' : 'Next', ['next'], 'is-main is-onward')}
      </div>
    </footer>
  );
}

/**
 * Shown when the lesson's node is down. The UI cannot cause this, but a command on the user's machine can.
 */
function NodeAway({ node: { name, state } }: { node: Member }) {
  const operation = state === 'down' ? 'start' : state === 'paused' ? 'resume' : 'reconnect';
  return (
    <p class="notice is-bad" role="status">
      The terminal and the checks run on {name}, which is {operation === 'reconnect' ? 'cut off' : state}.
      <Button onClick={() => notifyOnError(() => operate(name, operation))}>Recover the node</Button>
    </p>
  );
}

function Output({ learn: { output, isBusy, hasFailed } }: { learn: Learn }) {
  // Drop the "Preparing …" line, because the UI already shows that.
  const text = output.replace(/^Preparing .*/, '').trim();
  const box = useRef<HTMLDetailsElement>(null);
  useEffect(() => void (hasFailed && box.current?.scrollIntoView({ block: 'nearest' })), [hasFailed]);
  if (text === '') return null;
  return (
    <details ref={box} class="lesson-output" open={isBusy || hasFailed}>
      <summary>{hasFailed ? 'The command failed' : 'Setup output'}</summary>
      <pre>{text}</pre>
    </details>
  );
}
