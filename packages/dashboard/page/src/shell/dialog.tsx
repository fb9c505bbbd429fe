import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { Store, useStore } from '../api/store.ts';
import { Button } from './button.tsx';

interface Props {
  readonly title: string;
  readonly children: ComponentChildren;
  /** The label of the button that submits the dialog. */
  readonly action: string;
  readonly isDanger?: boolean;
  readonly onSubmit: () => void;
  readonly onCancel: () => void;
}

/** A modal form. Escape cancels it. */
export function Dialog({ title, children, action, isDanger = false, onSubmit, onCancel }: Props) {
  const dialog = useRef<HTMLDialogElement>(null);
  useLayoutEffect(() => {
    const element = dialog.current;
    element?.showModal();
    // Closing gives the focus back.
    return () => element?.close();
  }, []);
  return (
    <dialog ref={dialog} class="dialog card" aria-label={title} onCancel={onCancel}>
      <form
        onSubmit={(event) => {
          event.preventDefault();
          onSubmit();
        }}
      >
        <h2>{title}</h2>
        {children}
        <div class="dialog-buttons">
          <Button onClick={onCancel}>Cancel</Button>
          <button
            type="submit"
            class={`button ${isDanger ? 'is-danger' : 'is-main'}`}
            // The second click of a double click that opened the dialog is not an answer.
            onClick={(event) => event.detail > 1 && event.preventDefault()}
          >
            {action}
          </button>
        </div>
      </form>
    </dialog>
  );
}

const question = new Store<Props | undefined>(undefined);

/** Asks before a destructive action. Resolves with true if the user confirms. */
export function confirmAction(title: string, action: string, children: ComponentChildren): Promise<boolean> {
  question.value?.onCancel();
  return new Promise((resolve) => {
    const answer = (isConfirmed: boolean) => () => {
      question.set(undefined);
      resolve(isConfirmed);
    };
    question.set({
      title,
      action,
      children,
      isDanger: true,
      onSubmit: answer(true),
      onCancel: answer(false),
    });
  });
}

export function Confirmation() {
  const props = useStore(question);
  return props === undefined ? null : <Dialog key={props.title} {...props} />;
}
