import { errorMessage } from '@kubelab/component-base/errors';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { ApiError, askJson } from '../api/http.ts';
import type { Moment } from '../api/moment.ts';
import { Button } from '../shell/button.tsx';
import { Command, commandLine } from '../shell/command.tsx';

export interface Note {
  readonly text: string;
  readonly command?: string;
}

interface Props {
  /** The moment to go back to. If undefined, the form saves the current state. */
  readonly at: Moment | undefined;
  readonly isBusy: boolean;
  readonly onBusy: (isBusy: boolean) => void;
  /** Called with a message about what was done, or without one on cancel. */
  readonly onClose: (note?: Note) => void;
}

/** The confirmation form for "Save" and "Go back here". */
export function Saving({ at, isBusy, onBusy, onClose }: Props) {
  const [name, setName] = useState(() => `at-${new Date().toTimeString().slice(0, 8).replaceAll(':', '')}`);
  const [problem, setProblem] = useState('');
  /**
   * True once the user has seen a warning: either the name is taken, or the current state cannot be saved for
   * undo. The next submit proceeds despite the warning.
   */
  const [isWarned, setWarned] = useState(false);
  // The form comes before the button that opens it, so Tab would not reach it.
  const form = useRef<HTMLFormElement>(null);
  useLayoutEffect(() => form.current?.querySelector<HTMLElement>('input, [type=button]')?.focus(), []);
  const act = async () => {
    const path =
      at === undefined
        ? `saves/${encodeURIComponent(name)}${isWarned ? '' : '/new'}`
        : `back/${at.revision}${isWarned ? '/no-undo' : ''}`;
    const { objectCount, undo } = await askJson<{ objectCount: number; undo?: string }>(
      `/control/v1/${path}`,
      { method: 'POST' },
    );
    const restored = `Restored the objects to revision ${at?.revision}: ${objectCount} differed. Volume data was not restored.`;
    if (at === undefined)
      onClose({
        text: `Saved as ${name}. To restore it, including volume data, run:`,
        command: commandLine('kubelab', 'reset', name),
      });
    else if (undo === undefined) onClose({ text: restored });
    else onClose({ text: `${restored} To undo this, run:`, command: commandLine('kubelab', 'reset', undo) });
  };
  const onSubmit = (event: Event) => {
    event.preventDefault();
    onBusy(true);
    setProblem('');
    act()
      .catch((error: unknown) => {
        if (error instanceof ApiError && ['NoUndo', 'AlreadyExists'].includes(error.status?.reason ?? ''))
          setWarned(true);
        setProblem(errorMessage(error));
      })
      .finally(() => onBusy(false));
  };
  const keep = isWarned ? 'Replace' : 'Create';
  const goBack = isWarned ? 'Go back without undo' : 'Go back';
  return (
    <form ref={form} class="time-question" onSubmit={onSubmit}>
      {at === undefined ? (
        <label>
          Save all objects, volume data and the list of nodes as{' '}
          <input
            class="field"
            value={name}
            required
            readOnly={isBusy}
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
      {at === undefined && <Command text={commandLine('kubelab', 'save', name)} />}
      {/* The second click of a double click must not confirm a warning that the first one has brought up. */}
      <button
        type="submit"
        class="button is-main"
        disabled={isBusy}
        onClick={(event) => event.detail > 1 && event.preventDefault()}
      >
        {at === undefined ? keep : goBack}
      </button>
      <Button disabled={isBusy} onClick={() => onClose()}>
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
