import { plainText } from '@kubelab/inspect/plain-text';
import type { RefObject } from 'preact';
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { TextProblem } from '../../../../src/core/yaml-text.ts';
import { Command } from '../../shell/command.tsx';
import { useRestOfScreen } from '../use-rest-of-screen.ts';
import { CodeEditor } from './code-editor.ts';
import type { Explained } from './field-guide.ts';

interface Props {
  readonly text: string;
  readonly problems: readonly TextProblem[];
  readonly isReadOnly?: boolean;
  /** Receives the editor, for changes that the user can undo. */
  readonly editor: RefObject<CodeEditor | undefined>;
  readonly onEdit: (text: string, before: string) => void;
}

/** The editor, with the text's problems above it and the description of the current field below it. */
export function EditorBox({ text, problems, isReadOnly = false, editor, onEdit }: Props) {
  const frame = useRestOfScreen();
  const parent = useRef<HTMLDivElement>(null);
  const [field, setField] = useState<Explained>();
  const latest = useRef(onEdit);
  latest.current = onEdit;

  useLayoutEffect(() => {
    if (parent.current === null) return undefined;
    const made = new CodeEditor(parent.current, text, {
      onEdit: (after, before) => latest.current(after, before),
      onField: setField,
    });
    editor.current = made;
    return () => {
      editor.current = undefined;
      made.close();
    };
  }, []);
  // A normal effect could run after the next keystroke, and would then undo it.
  useLayoutEffect(() => editor.current?.show(text), [text]);
  useLayoutEffect(() => editor.current?.setReadOnly(isReadOnly), [isReadOnly]);
  useEffect(() => editor.current?.mark(problems), [problems]);

  return (
    <>
      {problems.map(({ line, text: words }, index) => (
        <p key={index} class="notice is-bad editor-problem" role="alert">
          {line !== undefined && (
            <button type="button" class="plain" onClick={() => editor.current?.select(line)}>
              Line {line}
            </button>
          )}
          <span>{plainText(words)}</span>
        </p>
      ))}
      <div class="editor-box card" ref={frame}>
        <div ref={parent} />
        <div class="field-help" role="note" aria-label="Field description" tabIndex={0}>
          <FieldNote field={field} />
        </div>
      </div>
    </>
  );
}

function FieldNote({ field }: { readonly field: Explained | undefined }) {
  if (field === undefined)
    return (
      <p>
        Select a field to read its description. Ctrl+Space completes fields, Ctrl+F (⌘F) searches, and Escape
        followed by Tab leaves the editor.
      </p>
    );
  if ('error' in field) return <p>The descriptions of the fields could not be read: {field.error}</p>;

  const { name, type, isRequired, description, command } = field;
  return (
    <>
      <p>
        <b>{name}</b> <code>{type}</code> {isRequired && 'Required. '}
        {plainText(description)}
      </p>
      <Command text={command} />
    </>
  );
}
