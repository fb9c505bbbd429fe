import { errorMessage } from '@kubelab/component-base/errors';
import { plainText } from '@kubelab/inspect/plain-text';
import { useRef, useState } from 'preact/hooks';
import { Button } from '../../shell/button.tsx';
import { Command, commandLine } from '../../shell/command.tsx';
import { Menu } from '../../shell/menu.tsx';
import { notify, notifyOnError } from '../../shell/notices.tsx';
import { link } from '../../shell/route.ts';
import { ChangeList } from '../change-list.tsx';
import { type Kind, kindParts, objectParts } from '../kinds.ts';
import { NamespaceSelect } from '../namespaces.tsx';
import { apply, dryRun, type Result, type Step, updatesOf } from './apply-manifest.ts';
import type { CodeEditor } from './code-editor.ts';
import { draftOf, keepDraft, useDraft } from './drafts.ts';
import { EditorBox } from './editor-box.tsx';
import { EXAMPLE_KINDS, exampleOf } from './examples.ts';

interface Props {
  /** The kind whose example is shown first. */
  readonly kind: Kind;
  readonly namespace: string;
  readonly onNamespace: (namespace: string) => void;
}

type Report = Result & { readonly isDone: boolean; readonly text: string; readonly namespace: string };

const DRAFT = 'manifest';
const FILE_BYTES_MAX = 8 * 1024 * 1024;
const NO_RESULT: Result = { steps: [], problems: [] };

/** Creates the objects of a manifest. It changes existing objects only after it has shown the changes. */
export function CreatePage({ kind, namespace, onNamespace }: Props) {
  const draft = useDraft(DRAFT);
  const [start, setStart] = useState(() => exampleOf(kind.kind, kind.apiVersion));
  const editor = useRef<CodeEditor | undefined>(undefined);
  const picker = useRef<HTMLInputElement>(null);
  const [isSending, setSending] = useState(false);
  const [last, setLast] = useState<Report>();

  const text = draft?.text ?? start;
  const report = last?.text === text && last.namespace === namespace ? last : undefined;
  const shownUpdates =
    report?.isDone === false && report.problems.length === 0 ? updatesOf(report.steps) : '';

  const send = async (isTrial: boolean) => {
    setSending(true);
    const planned = await dryRun(text, namespace).catch((error: unknown) => ({
      steps: [],
      problems: [{ line: undefined, text: errorMessage(error) }],
    }));
    const isAccepted = planned.problems.length === 0 && ['', shownUpdates].includes(updatesOf(planned.steps));
    const isDone = !isTrial && isAccepted;
    const result = isDone ? await apply(text, namespace, planned.steps) : planned;
    setSending(false);
    setLast({ ...result, isDone, text, namespace });

    const isShown = (draftOf(DRAFT)?.text ?? text) === text;
    if (isDone && result.problems.length === 0) {
      setStart(text);
      if (isShown) keepDraft(DRAFT, undefined);
    } else if (!isTrial && (!isShown || editor.current === undefined)) {
      notify(
        `The manifest was not applied completely. ${result.problems[0]?.text ?? 'It would change existing objects.'}`,
      );
    }
  };

  /** Replaces an untouched example, and adds to anything else. */
  const add = (manifest: string) => {
    const kept = draftOf(DRAFT)?.text.trimEnd();
    editor.current?.replace(kept ? `${kept}\n---\n${manifest}` : manifest);
  };
  const addFiles = (files: readonly File[]) =>
    notifyOnError(async () => add((await Promise.all(files.map(readFile))).join('---\n')));
  const onDrop = (event: DragEvent) => {
    const files = [...(event.dataTransfer?.files ?? [])];
    if (files.length === 0) return;
    event.preventDefault();
    event.stopPropagation();
    addFiles(files);
  };

  return (
    <section class="editor" onDropCapture={onDrop} onDragOver={(event) => event.preventDefault()}>
      <p class="crumbs">
        <a href={link(kindParts(kind))}>{kind.kind}</a>
      </p>
      <header class="objects-head">
        <h1>Create objects</h1>
        <span class="quiet">Paste or drop a manifest, or start from an example.</span>
        <div class="filters">
          <NamespaceSelect value={namespace} onChange={onNamespace} />
          <Button onClick={() => picker.current?.click()}>Open a file …</Button>
          <input
            ref={picker}
            type="file"
            multiple
            hidden
            onChange={({ currentTarget }) => {
              addFiles([...(currentTarget.files ?? [])]);
              currentTarget.value = '';
            }}
          />
          <Menu
            label="Add an example"
            className="button"
            items={EXAMPLE_KINDS.map((label) => ({ label, act: () => add(exampleOf(label)) }))}
          >
            Add an example
          </Menu>
        </div>
      </header>
      <div class="editor-bar">
        <Button
          class="is-main"
          disabled={isSending}
          // The second click of a double click must not accept changes that have only just appeared.
          onClick={({ detail }) => void (detail > 1 || send(false))}
        >
          {shownUpdates === '' ? 'Create' : 'Apply changes'}
        </Button>
        <Button disabled={isSending} onClick={() => void send(true)}>
          Dry run
        </Button>
        {draft !== undefined && (
          <Button class="is-quiet" disabled={isSending} onClick={() => editor.current?.replace(start)}>
            Discard changes
          </Button>
        )}
        <span role="status">{isSending ? 'Sending …' : report && verdictOf(report)}</span>
      </div>
      {report !== undefined && report.steps.length > 0 && <Steps report={report} />}
      <EditorBox
        text={text}
        problems={(report ?? NO_RESULT).problems}
        editor={editor}
        onEdit={(edited) => keepDraft(DRAFT, { base: start, text: edited })}
      />
    </section>
  );
}

function verdictOf({ isDone, steps, problems }: Report): string {
  if (problems.length > 0) return isDone ? 'Stopped at an error.' : 'Nothing was changed.';
  if (isDone) return 'Applied.';
  return updatesOf(steps) === ''
    ? 'Dry run succeeded.'
    : 'The manifest changes existing objects. Check the changes first.';
}

function Steps({ report }: { readonly report: Report }) {
  return (
    <div class="card block apply-steps">
      <ul>
        {report.steps.map((step, index) => (
          <li key={index}>
            <StepName step={step} hasLink={report.isDone || step.uid !== undefined} /> {step.effect}
            {!report.isDone && ' (dry run)'}
            {step.needs !== undefined && (
              <span class="quiet">
                . It can only be validated once {step.needs.kind} {plainText(step.needs.name)} exists.
              </span>
            )}
            <ChangeList changes={step.changes} />
          </li>
        ))}
      </ul>
      {report.problems.length === 0 && <Command text={commandOf(report)} />}
    </div>
  );
}

function StepName({ step: { object, target }, hasLink }: { readonly step: Step; readonly hasLink: boolean }) {
  const { namespace, name } = target ?? object;
  const title = plainText(`${object.kind} ${namespace === undefined ? '' : `${namespace}/`}${name}`);
  if (target === undefined || !hasLink) return <b>{title}</b>;
  return <a href={link(objectParts(target.kind, namespace, name))}>{title}</a>;
}

function commandOf({ text, namespace, steps, isDone }: Report): string {
  // Only `kubectl create` accepts `generateName`.
  const isGenerated = steps.some(({ object }) => object.name === '');
  const isForced = steps.some(({ effect }) => effect === 'configured');
  const needsNamespace = steps.some(
    ({ object, target }) => !object.namespace && target?.kind.namespaced !== false,
  );
  const words = commandLine(
    'kubectl',
    ...(isGenerated ? ['create'] : ['apply', '--server-side', isForced && '--force-conflicts']),
    !isDone && '--dry-run=server',
    ...(needsNamespace ? ['-n', namespace] : []),
    '-f',
    '-',
  );

  let end = 'EOF';
  while (text.split('\n').includes(end)) end += '_';
  return `${words} <<'${end}'\n${text.replace(/\n?$/, '\n')}${end}`;
}

async function readFile(file: File): Promise<string> {
  if (file.size > FILE_BYTES_MAX) throw new Error(`${file.name} is larger than ${FILE_BYTES_MAX >> 20} MiB.`);
  const text = await file.text();
  if (text.includes('\0')) throw new Error(`${file.name} is not UTF-8 text.`);
  return text.replaceAll(/\r\n?/g, '\n').replace(/\n?$/, '\n');
}
