import type { Terminal as Xterm } from '@xterm/xterm';
import { useEffect, useState } from 'preact/hooks';
import { plainText } from '@kubelab/inspect/plain-text';
import { containersOf, defaultContainerOf, type PodContainer } from '../../../src/core/containers.ts';
import { source } from '../api/source.ts';
import { useCan } from '../api/use-can.ts';
import { Button } from '../shell/button.tsx';
import { Command } from '../shell/command.tsx';
import { notLoaded } from '../shell/on-demand.tsx';
import type { AnyObject } from './kinds.ts';
import { styleNonce } from './style-nonce.ts';
import { actionOn, kubectl, type Target } from './target.ts';
import { useRestOfScreen } from './use-rest-of-screen.ts';

/** Starts a shell in a container: bash, or sh if the image has no bash. */
const SHELL = ['sh', '-c', 'command -v bash >/dev/null 2>&1 && exec bash || exec sh'];

interface Props {
  readonly target: Target;
  readonly pod: AnyObject;
}

export function Terminal(props: Props) {
  // The API server requires both verbs for a WebSocket.
  const mayGet = useCan(actionOn(props.target, 'get', 'exec'));
  const mayCreate = useCan(actionOn(props.target, 'create', 'exec'));
  const mayExec = mayGet && mayCreate;
  if (mayExec === undefined) return <p class="quiet">Loading …</p>;
  if (mayExec) return <Shell {...props} />;
  return (
    <p class="notice">
      You may not open a terminal in this pod. That needs the permission to get and create pods/exec.
    </p>
  );
}

function Shell({ target, pod }: Props) {
  const { namespace = '', name } = pod.metadata;
  const containers = containersOf(pod);
  const [container, setContainer] = useState(defaultContainerOf(pod)?.name ?? '');
  const [round, setRound] = useState(0);
  const [opened, setOpened] = useState('');
  const [end, setEnd] = useState<string | undefined>();
  const box = useRestOfScreen();
  const wait = whyToWait(containers.find((each) => each.name === container));
  const wanted = `${round} ${namespace}/${name}/${container}`;
  // Keep the terminal open after its container has exited, so that the text stays readable.
  const isOpen = opened === wanted;
  useEffect(() => {
    if (wait === undefined) setOpened(wanted);
  }, [wait, wanted]);
  useEffect(() => {
    setEnd(undefined);
    const element = box.current;
    if (element === null || !isOpen) return undefined;
    const opening = openTerminal(element, execPath(namespace, name, container), setEnd);
    const opened = opening.catch((error: unknown) => setEnd(notLoaded('The terminal', error)));
    return () => void opened.then((terminal) => terminal?.close());
  }, [wanted, isOpen]);
  return (
    <div class="terminal">
      <div class="editor-bar">
        {containers.length > 1 && (
          <select
            class="field"
            aria-label="Container"
            onChange={(event) => setContainer(event.currentTarget.value)}
          >
            {containers.map((each) => (
              <option key={each.name} value={each.name} selected={each.name === container}>
                {each.name}
                {each.role && ` (${each.role})`}
              </option>
            ))}
          </select>
        )}
        {!isOpen && <span role="status">{wait}</span>}
        {isOpen && end !== undefined && (
          <>
            <span role="status">{end === '' ? 'The shell has exited.' : end}</span>
            <Button onClick={() => setRound(round + 1)}>Open a new shell</Button>
          </>
        )}
        <Command
          text={kubectl(
            target,
            'exec',
            '-it',
            ...(containers.length > 1 ? ['-c', container] : []),
            '--',
            'sh',
          )}
        />
      </div>
      <div class="terminal-box" ref={box} />
    </div>
  );
}

/** Returns a message that explains why a shell cannot be opened, or undefined if the container is running. */
function whyToWait(container: PodContainer | undefined): string | undefined {
  if (container?.isRunning === true) return undefined;
  if (container?.isFinished === true) return 'The container has terminated.';
  const reason = container?.waitingReason;
  return `The shell opens once the container is running${reason === undefined ? '' : ` (${plainText(reason, 100)})`}.`;
}

function execPath(namespace: string, name: string, container: string): string {
  const query = new URLSearchParams({ container, stdin: 'true', stdout: 'true', tty: 'true' });
  for (const word of SHELL) query.append('command', word);
  return `/api/v1/namespaces/${namespace}/pods/${name}/exec?${query}`;
}

export interface OpenTerminal {
  readonly terminal: Xterm;
  readonly close: () => void;
}

/** Opens a terminal in `box`. The xterm.js library is loaded on first use. */
export async function openTerminal(
  box: HTMLElement,
  path: string,
  onEnd: (why: string) => void,
): Promise<OpenTerminal> {
  const [xterm, { FitAddon }] = await Promise.all([
    import('@xterm/xterm'),
    import('@xterm/addon-fit'),
    import('@xterm/xterm/css/xterm.css'),
  ]);
  const terminal = new xterm.Terminal({
    fontFamily: 'JetBrains Mono, monospace',
    fontSize: 13,
    cursorBlink: true,
    theme: { background: '#0d1216', foreground: '#e6ecef', cursor: '#7d9dff' },
  });
  const fit = new FitAddon();
  terminal.loadAddon(fit);
  withStyleNonce(() => terminal.open(box));
  const stream = source.open('exec', path, { onData: (text) => terminal.write(text), onEnd });
  terminal.onData((text) => stream.input(text));
  terminal.onResize(({ cols, rows }) => stream.size(cols, rows));
  const observer = new ResizeObserver(() => fit.fit());
  observer.observe(box);
  fit.fit();
  stream.size(terminal.cols, terminal.rows);
  terminal.focus();
  return {
    terminal,
    close() {
      observer.disconnect();
      stream.end();
      terminal.dispose();
    },
  };
}

/**
 * Runs `act` and adds the CSP nonce to any style elements that it creates. xterm.js injects styles, which the
 * UI's content security policy only allows with the nonce.
 */
function withStyleNonce(act: () => void): void {
  const create = document.createElement.bind(document);
  document.createElement = (name: string, options?: ElementCreationOptions) => {
    const element = create(name, options);
    if (name === 'style') element.nonce = styleNonce();
    return element;
  };
  try {
    act();
  } finally {
    Reflect.deleteProperty(document, 'createElement');
  }
}
