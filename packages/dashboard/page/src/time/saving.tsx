import { errorMessage } from '@kubelab/component-base/errors';
import { useState } from 'preact/hooks';
import { ApiError, askJson } from '../api/http.ts';
import type { Moment } from '../api/moment.ts';
import { Button } from '../shell/button.tsx';

interface Props {
  /** The moment to go back to. If undefined, the form saves the current state. */
  readonly at: Moment | undefined;
  /** Called with a message about what was done, or with '' on cancel. */
  readonly onClose: (note: string) => void;
}

/** The confirmation form for "Save" and "Go back here". */
export function Saving({ at, onClose }: Props) {
  const [name, setName] = useState(() => `at-${new Date().toTimeString().slice(0, 8).replaceAll(':', '')}`);
  const [isBusy, setBusy] = useState(false);
  const [problem, setProblem] = useState('');
  /**
   * True once the user has seen a warning: either the name is taken, or the current state cannot be saved for undo. The next submit
   * proceeds despite the warning.
   */
  const [isWarned, setWarned] = useState(false);
  const act = async () => {
    const path =
      at === undefined
        ? `saves/${encodeURIComponent(name)}${isWarned ? '' : '/new'}`
        : `back/${at.revision}${isWarned ? '/no-undo' : ''}`;
    const { objectCount, undo } = await askJson<{ objectCount: number; undo?: string }>(
      `/control/v1/${path}`,
      { method: 'POST' },
    );
    const howToUndo = undo === undefined ? '' : ` To undo this, run "kubelab reset ${undo}".`;
    onClose(
      at === undefined
        ? `Saved as ${name}. To restore it, including volume data, run "kubelab reset ${name}".`
        : `Restored the objects to revision ${at.revision}: ${objectCount} differed. Volume data was not restored.${howToUndo}`,
    );
  };
  const onSubmit = (event: Event) => {
    event.preventDefault();
    setBusy(true);
    setProblem('');
    act().catch((error: unknown) => {
      if (error instanceof ApiError && ['NoUndo', 'AlreadyExists'].includes(error.status?.reason ?? ''))
        setWarned(true);
      setProblem(errorMessage(error));
      setBusy(false);
    });
  };
  const keep = isWarned ? 'Replace' : 'Create';
  const goBack = isWarned ? 'Go back without undo' : 'Go back';
  return (
    <form class="time-question" onSubmit={onSubmit}>
      {at === undefined ? (
        <label>
          Save all objects, volume data and the list of nodes as{' '}
          <input
            class="field"
            value={name}
            required
            onInput={(event) => {
              setName(event.currentTarget.value);
              setWarned(false);
            }}
          />
        </label>
      ) : (
        <p>
          This restores all objects to this moment and starts any stopped components. Volume data can only be
          restored from a save.
          {!isWarned && ' The current state is saved first, so you can undo this.'}
        </p>
      )}
      <button type="submit" class="button is-main" disabled={isBusy}>
        {at === undefined ? keep : goBack}
      </button>
      <Button disabled={isBusy} onClick={() => onClose('')}>
        Cancel
      </Button>
      {problem !== '' && (
        <p class="notice is-bad" role="alert">
          {problem}
        </p>
      )}
    </form>
  );
}
