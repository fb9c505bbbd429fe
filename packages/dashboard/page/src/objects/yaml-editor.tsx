import { errorMessage } from '@kubelab/component-base/errors';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { plainText } from '@kubelab/inspect/plain-text';
import { ApiError } from '../api/http.ts';
import { useRetry } from '../api/use-retry.ts';
import { Button } from '../shell/button.tsx';
import type { AnyObject } from './kinds.ts';
import { type Clash, readText, saveEdit } from './save-edit.ts';

interface Problem {
  readonly line: number | undefined;
  readonly text: string;
}

interface Props {
  readonly path: string;
  readonly object: AnyObject;
  readonly onSaved: () => void;
}

/** An editor for the object's YAML. It shows the server's validation errors next to the invalid fields. */
export function YamlEditor({ path, object, onSaved }: Props) {
  const [text, setText] = useState<string | undefined>();
  const [isChanged, setChanged] = useState(false);
  const [problems, setProblems] = useState<readonly Problem[]>([]);
  const [verdict, setVerdict] = useState('');
  const [clash, setClash] = useState<(Clash & { readonly isTrial: boolean }) | undefined>();
  const base = useRef('');
  const area = useRef<HTMLTextAreaElement>(null);
  const gutter = useRef<HTMLDivElement>(null);
  const { resourceVersion } = object.metadata;
  const retries = useRetry(!isChanged && problems.length > 0);

  // Skip live updates while there are unsaved edits, so that the edits are not overwritten. This is a layout effect, because the
  // cleanup of a normal effect runs only after the next paint, and a response that arrives before then would replace the first keystroke.
  useLayoutEffect(() => {
    if (isChanged) return undefined;
    let isStale = false;
    readText(path).then(
      (yaml) => {
        if (isStale) return;
        base.current = yaml;
        setText(yaml);
        setProblems([]);
      },
      (error: unknown) => isStale || setProblems([{ line: undefined, text: errorMessage(error) }]),
    );
    return () => {
      isStale = true;
    };
  }, [path, resourceVersion, isChanged, retries]);

  const clear = () => {
    setProblems([]);
    setVerdict('');
    setClash(undefined);
  };
  const send = async (isTrial: boolean, edited = text ?? '') => {
    clear();
    try {
      const found = await saveEdit({ path, base: base.current, text: edited, isTrial });
      if (found !== undefined) {
        setClash({ ...found, isTrial });
        return;
      }
      setVerdict(isTrial ? 'Dry run succeeded.' : 'Saved.');
      if (isTrial) return;
      // Keep any text that was typed while the request was in progress, as an edit of the text that was just saved.
      base.current = edited;
      setChanged(area.current?.value !== edited);
      onSaved();
    } catch (error) {
      setProblems(await problemsOf(error, edited));
    }
  };
  /** Rebases the edit on the current object. Conflicting fields take the values of the chosen side. */
  const settle = async (
    { theirs, isTrial }: Clash & { readonly isTrial: boolean },
    prefer: 'mine' | 'theirs',
  ) => {
    const { mergeEdit } = await import('../../../src/core/merge-edit.ts');
    const merged = mergeEdit({ base: base.current, mine: text ?? '', theirs, prefer })?.text ?? '';
    base.current = theirs;
    setText(merged);
    clear();
    if (prefer === 'mine') await send(isTrial, merged);
  };

  const goTo = (line: number) => {
    const lines = (text ?? '').split('\n');
    const start = lines.slice(0, line - 1).reduce((sum, each) => sum + each.length + 1, 0);
    area.current?.focus();
    area.current?.setSelectionRange(start, start + (lines[line - 1]?.length ?? 0));
  };

  if (text === undefined) return <Problems list={problems} onGo={goTo} />;
  const marked = new Set(problems.map(({ line }) => line));
  return (
    <div class="editor">
      <div class="editor-bar">
        <Button class="is-main" disabled={!isChanged} onClick={() => void send(false)}>
          Save
        </Button>
        <Button disabled={!isChanged} onClick={() => void send(true)}>
          Dry run
        </Button>
        {isChanged && (
          <Button
            class="is-quiet"
            onClick={() => {
              setChanged(false);
              clear();
            }}
          >
            Discard changes
          </Button>
        )}
        <span role="status">{verdict}</span>
      </div>
      <Problems list={problems} onGo={goTo} />
      {clash !== undefined && <ClashNotice clash={clash} onSettle={(prefer) => void settle(clash, prefer)} />}
      <div class="editor-box card">
        <div class="gutter" ref={gutter} aria-hidden="true">
          {text.split('\n').map((_, i) => (
            <span key={i} class={marked.has(i + 1) ? 'is-marked' : ''}>
              {i + 1}
            </span>
          ))}
        </div>
        <textarea
          ref={area}
          aria-label="YAML"
          spellcheck={false}
          wrap="off"
          value={text}
          onInput={(event) => {
            setText(event.currentTarget.value);
            setChanged(true);
          }}
          onScroll={(event) => {
            if (gutter.current !== null) gutter.current.scrollTop = event.currentTarget.scrollTop;
          }}
        />
      </div>
    </div>
  );
}

function Problems({ list, onGo }: { list: readonly Problem[]; onGo: (line: number) => void }) {
  return (
    <>
      {list.map(({ line, text }) => (
        <p key={text} class="notice is-bad editor-problem">
          {line !== undefined && (
            <button type="button" class="plain" onClick={() => onGo(line)}>
              Line {line}
            </button>
          )}
          <span>{text}</span>
        </p>
      ))}
    </>
  );
}

interface ClashProps {
  readonly clash: Clash;
  readonly onSettle: (prefer: 'mine' | 'theirs') => void;
}

const VALUE_CHARACTERS_MAX = 80;

function ClashNotice({ clash, onSettle }: ClashProps) {
  const show = (value: unknown) =>
    value === undefined ? 'nothing' : plainText(JSON.stringify(value), VALUE_CHARACTERS_MAX);
  return (
    <div class="notice is-bad editor-clash" role="alert">
      {clash.conflicts.map(({ field, mine, theirs }) => (
        <p key={field}>
          While you were editing, <b>{field}</b> was changed to <code>{show(theirs)}</code>; your value is{' '}
          <code>{show(mine)}</code>.
        </p>
      ))}
      <p>
        <Button onClick={() => onSettle('mine')}>Keep mine</Button>{' '}
        <Button onClick={() => onSettle('theirs')}>Take theirs</Button>
      </p>
    </div>
  );
}

/** Converts each cause in the server's error to a Problem with a line number. The YAML parser is loaded on demand. */
async function problemsOf(error: unknown, text: string): Promise<Problem[]> {
  const status = error instanceof ApiError ? error.status : undefined;
  const causes = status?.details?.causes ?? [];
  if (causes.length === 0) return [{ line: undefined, text: errorMessage(error) }];
  const { lineOfField } = await import('../../../src/core/line-of-field.ts');
  return causes.map(({ field = '', message = '' }) => ({
    line: lineOfField(text, field),
    text: `${field}: ${message}`,
  }));
}
