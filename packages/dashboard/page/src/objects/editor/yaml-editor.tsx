import { errorMessage } from '@kubelab/component-base/errors';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { TextProblem } from '../../../../src/core/yaml-text.ts';
import { useCan } from '../../api/use-can.ts';
import { useRetry } from '../../api/use-retry.ts';
import { Button } from '../../shell/button.tsx';
import { Command } from '../../shell/command.tsx';
import { notify } from '../../shell/notices.tsx';
import { ChangeList, valueText } from '../change-list.tsx';
import { actionOn, kubectl, pathOfTarget, type Target } from '../target.ts';
import type { CodeEditor } from './code-editor.ts';
import { draftOf, keepDraft, useDraft } from './drafts.ts';
import { EditorBox } from './editor-box.tsx';
import { type Clash, type Outcome, readText, saveEdit } from './save-edit.ts';

interface Props {
  readonly target: Target;
  /** Changes when the object changes. It is undefined if the object does not exist, or has not been read. */
  readonly version: unknown;
  readonly onSaved: () => void;
}

const NO_PROBLEMS: readonly TextProblem[] = [];

/** Edits the object's YAML. Until the user changes the text, it follows the object. */
export function YamlEditor({ target, version, onSaved }: Props) {
  const path = pathOfTarget(target);
  const draft = useDraft(path);
  const live = useLiveText(path, draft === undefined ? version : undefined);
  const mayUpdate = useCan(actionOn(target, 'update'));
  const editor = useRef<CodeEditor | undefined>(undefined);
  const [isSending, setSending] = useState(false);
  const [last, setLast] = useState<Outcome & { readonly isTrial: boolean }>();

  const send = async (isTrial: boolean) => {
    const sent = draftOf(path);
    if (sent === undefined) return;
    setLast(undefined);
    setSending(true);
    const outcome = await saveEdit({ ...sent, kind: target.kind, path, isTrial });
    setSending(false);

    // The user may have typed more, or have left, while the request was in progress.
    const now = draftOf(path);
    const isShown = now?.text === sent.text && editor.current !== undefined;
    if (isShown) setLast({ ...outcome, isTrial });
    if (isTrial) return;
    if ('result' in outcome) {
      live.set(outcome.result);
      keepDraft(path, now && { base: sent.text, text: now.text });
      onSaved();
    } else if (!isShown) {
      const why = 'clash' in outcome ? 'Another client changed the same fields.' : outcome.problems[0]?.text;
      notify(`${target.name} was not saved. ${why}`);
    }
  };

  /** Rebases the edit on the current object. Conflicting fields take the values of the chosen side. */
  const settle = ({ theirs, merged }: Clash, prefer: 'mine' | 'theirs', isTrial: boolean) => {
    editor.current?.replace(merged[prefer]);
    live.set(theirs);
    keepDraft(path, { base: theirs, text: merged[prefer] });
    setLast(undefined);
    if (prefer === 'mine') void send(isTrial);
  };

  const onEdit = (text: string, before: string) => {
    const base = draftOf(path)?.base ?? before;
    keepDraft(path, { base, text });
    if (text === base) live.set(base);
    setLast(undefined);
  };

  const text = draft?.text ?? (version === undefined ? undefined : live.text);
  const unread = live.error !== undefined && draft === undefined && version !== undefined && (
    <p class="notice is-bad">The current YAML could not be read: {live.error}</p>
  );
  if (text === undefined) return unread || (version !== undefined && <p class="quiet">Loading …</p>);

  const isReadOnly = mayUpdate === false || !target.kind.verbs.includes('update');
  const canSend = draft !== undefined && !isSending && mayUpdate === true;
  return (
    <div class="editor">
      <div class="editor-bar">
        {isReadOnly ? (
          <span class="quiet">You may view this {target.kind.kind}, but not change it.</span>
        ) : (
          <>
            <Button class="is-main" disabled={!canSend} onClick={() => void send(false)}>
              Save
            </Button>
            <Button disabled={!canSend} onClick={() => void send(true)}>
              Dry run
            </Button>
          </>
        )}
        {draft !== undefined && (
          <Button class="is-quiet" disabled={isSending} onClick={() => editor.current?.replace(draft.base)}>
            Discard changes
          </Button>
        )}
        <span role="status">
          {last !== undefined && 'result' in last && verdictOf(last.isTrial, last.changes)}
        </span>
        <Command text={isReadOnly ? kubectl(target, 'get', '-o', 'yaml') : kubectl(target, 'edit')} />
      </div>
      {unread}
      {last?.isTrial === true && 'changes' in last && <ChangeList changes={last.changes} />}
      {last !== undefined && 'clash' in last && (
        <ClashNotice clash={last.clash} onSettle={(prefer) => settle(last.clash, prefer, last.isTrial)} />
      )}
      <EditorBox
        text={text}
        problems={last !== undefined && 'problems' in last ? last.problems : NO_PROBLEMS}
        isReadOnly={isReadOnly}
        editor={editor}
        onEdit={onEdit}
      />
    </div>
  );
}

function verdictOf(isTrial: boolean, changes: readonly unknown[]): string {
  if (isTrial) return `Dry run succeeded. ${changes.length === 0 ? 'Nothing' : 'These fields'} would change.`;
  return changes.length === 0 ? 'Saved. Nothing changed.' : 'Saved.';
}

/** Reads the object's YAML whenever `version` changes, unless it is undefined. */
function useLiveText(path: string, version: unknown) {
  const [state, setState] = useState<{ text?: string | undefined; error?: string }>({});
  const retries = useRetry(state.error !== undefined);

  useLayoutEffect(() => {
    if (version === undefined) return undefined;
    let isOver = false;
    readText(path).then(
      (text) => isOver || setState({ text }),
      (error: unknown) => isOver || setState(({ text }) => ({ text, error: errorMessage(error) })),
    );
    return () => {
      isOver = true;
    };
  }, [path, version, retries]);
  return { ...state, set: (text: string) => setState({ text }) };
}

interface ClashProps {
  readonly clash: Clash;
  readonly onSettle: (prefer: 'mine' | 'theirs') => void;
}

function ClashNotice({ clash, onSettle }: ClashProps) {
  return (
    <div class="notice is-bad editor-clash" role="alert">
      {clash.conflicts.map(({ field, mine, theirs }) => (
        <p key={field}>
          While you were editing, <b>{field}</b> was changed to <code>{valueText(theirs)}</code>; your value
          is <code>{valueText(mine)}</code>.
        </p>
      ))}
      <p>
        <Button onClick={() => onSettle('mine')}>Keep mine</Button>{' '}
        <Button onClick={() => onSettle('theirs')}>Take theirs</Button>
      </p>
    </div>
  );
}
