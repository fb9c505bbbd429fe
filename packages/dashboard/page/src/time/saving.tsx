import { useState } from 'preact/hooks';
import { askJson, sentenceOf } from '../api/http.ts';
import type { Moment } from '../api/moment.ts';

interface Props {
  /** The moment to go back to. Without one the form saves the present. */
  readonly at: Moment | undefined;
  /** Called with a sentence about what was done, or with an empty one. */
  readonly onClose: (note: string) => void;
}

/** The question that follows a click on "Save" or "Go back here". */
export function Saving({ at, onClose }: Props) {
  const [name, setName] = useState(() => `at-${new Date().toTimeString().slice(0, 8).replaceAll(':', '')}`);
  const [isBusy, setBusy] = useState(false);
  const [problem, setProblem] = useState('');
  const act = async () => {
    const path = at === undefined ? `saves/${encodeURIComponent(name)}` : `back/${at.revision}`;
    const { objectCount } = await askJson<{ objectCount: number }>(`/control/v1/${path}`, { method: 'POST' });
    onClose(
      at === undefined
        ? `Saved as ${name}. The command "kubelab reset ${name}" brings it back, with the files of claims.`
        : `The objects are as they were at revision ${at.revision}: ${objectCount} differed. The files of claims were not restored.`,
    );
  };
  const onSubmit = (event: Event) => {
    event.preventDefault();
    setBusy(true);
    setProblem('');
    act().catch((error: unknown) => {
      setProblem(sentenceOf(error));
      setBusy(false);
    });
  };
  return (
    <form class="time-question" onSubmit={onSubmit}>
      {at === undefined ? (
        <label>
          Keep all objects, the files of claims and the list of nodes as{' '}
          <input
            class="field"
            value={name}
            required
            onInput={(event) => setName(event.currentTarget.value)}
          />
        </label>
      ) : (
        <p>
          All objects become as they were at this moment, and all members run again. The files of claims
          cannot be restored this way: only a save has them.
        </p>
      )}
      <button type="submit" class="button is-main" disabled={isBusy}>
        {at === undefined ? 'Keep' : 'Go back'}
      </button>
      <button type="button" class="button" disabled={isBusy} onClick={() => onClose('')}>
        Cancel
      </button>
      {problem !== '' && (
        <p class="notice is-bad" role="alert">
          {problem}
        </p>
      )}
    </form>
  );
}
