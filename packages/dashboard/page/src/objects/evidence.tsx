import type { Explanation } from '@kubelab/inspect/why';
import { source } from '../api/source.ts';
import { forThisLab } from '../shell/command.tsx';

/** The parts that all answers of `why` share. They can quote a container's log, so they render only text. */
export function Evidence({ lines }: { lines: readonly string[] }) {
  return (
    <>
      {lines.map((line, index) => (
        <p key={index} class={line.startsWith('log: ') ? 'quoted-log' : 'quiet'}>
          {line}
        </p>
      ))}
    </>
  );
}

export function NextStep({ next, changes = [] }: Pick<Explanation, 'next' | 'changes'>) {
  return (
    <>
      <p class="next-step">
        <b>Next:</b>{' '}
        {next
          .split('`')
          .map((part, index) =>
            index % 2 === 0 ? part : <code key={index}>{source.isReadOnly ? part : forThisLab(part)}</code>,
          )}
      </p>
      {changes.map(({ yaml }) => yaml && <pre key={yaml}>{yaml}</pre>)}
    </>
  );
}
