/** Routes for container logs, `exec` and `attach`. */
import { errorMessage } from '@kubelab/component-base';
import { harmless } from '@kubelab/component-base/errors';
import type { TerminalSize } from '@kubelab/streams';
import { textOrEmpty } from '../../files.ts';
import type { ProcessSpec } from '../../runtime/cri/tasks.ts';
import { HttpError } from '../../http-error.ts';
import { isTrue } from './container-routes.ts';
import type { Container } from './container.ts';
import { muxed, plain } from './mux.ts';
import type { Exchange, Route } from './server.ts';
import { userOf } from './user.ts';

const RAW = 'application/vnd.docker.raw-stream';
const MULTIPLEXED = 'application/vnd.docker.multiplexed-stream';

interface ExecRequest {
  readonly AttachStdin: boolean;
  readonly AttachStdout: boolean;
  readonly AttachStderr: boolean;
  readonly Tty: boolean;
  readonly Cmd: readonly string[] | null;
  readonly Env: readonly string[] | null;
  readonly User: string;
  readonly WorkingDir: string;
  readonly Privileged: boolean;
  readonly ConsoleSize: readonly [number, number] | null;
}

interface Session {
  readonly container: Container;
  readonly request: Partial<ExecRequest>;
  exitCode: number | undefined;
  size: TerminalSize | undefined;
  onResize: ((size: TerminalSize) => void) | undefined;
}

/** Creates the session routes for one server. They share a map of exec sessions, keyed by ID. */
export function sessionRoutes(): readonly Route[] {
  const sessions = new Map<string, Session>();
  const find = ({ parts }: Exchange) => {
    const session = sessions.get(parts['id'] ?? '');
    if (session === undefined) throw new HttpError(404, `No such exec instance: ${parts['id']}`);
    return session;
  };
  return [
    { on: 'GET /containers/{id}/logs', handle: logs },
    { on: 'POST /containers/{id}/attach', handle: attach },
    {
      on: 'POST /containers/{id}/resize',
      // The request is accepted but ignored, because CRI can only resize the terminals of its own sessions.
      handle: ({ reply }) => reply(200),
    },
    {
      on: 'POST /containers/{id}/exec',
      async handle({ engine, parts, json, reply }) {
        const container = await engine.findRunning(parts['id'] ?? '');
        const request = await json<ExecRequest>();
        if ((request.Cmd ?? []).length === 0) throw new HttpError(400, 'No exec command specified');
        if (request.Privileged === true)
          throw new HttpError(
            501,
            'containerd runs a command with the privileges of its container: use "kubectl debug --profile=sysadmin" for more privileges',
          );
        const id = `${container.id.slice(0, 32)}${String(sessions.size).padStart(32, '0')}`;
        sessions.set(id, { container, request, exitCode: undefined, size: undefined, onResize: undefined });
        reply(201, { Id: id });
      },
    },
    { on: 'POST /exec/{id}/start', handle: (exchange) => start(exchange, find(exchange)) },
    {
      on: 'POST /exec/{id}/resize',
      handle(exchange) {
        const session = find(exchange);
        const of = (name: string) => Number(exchange.query.get(name) ?? 0);
        session.size = { width: of('w'), height: of('h') };
        session.onResize?.(session.size);
        exchange.reply(200);
      },
    },
    {
      on: 'GET /exec/{id}/json',
      handle(exchange) {
        const { container, exitCode, request } = find(exchange);
        exchange.reply(200, {
          ID: exchange.parts['id'],
          Running: exitCode === undefined,
          ExitCode: exitCode ?? null,
          ContainerID: container.id,
          ProcessConfig: {
            tty: request.Tty ?? false,
            entrypoint: request.Cmd?.[0],
            arguments: request.Cmd?.slice(1),
          },
          OpenStdin: request.AttachStdin ?? false,
          Pid: 0,
        });
      },
    },
  ];
}

async function start(exchange: Exchange, session: Session): Promise<void> {
  const { engine, json, hijack, reply } = exchange;
  const { Detach, ConsoleSize } = await json<{ Detach: boolean } & Pick<ExecRequest, 'ConsoleSize'>>();
  const { container, request } = session;
  const spec = await processOf(container, request);
  const [height, width] = ConsoleSize ?? request.ConsoleSize ?? [];
  if (height !== undefined && width !== undefined && height > 0) session.size ??= { width, height };
  const run = (io: Parameters<typeof engine.tasks.exec>[2]) =>
    engine.tasks.exec(container.id, spec, io, engine.folder).then(
      (code) => (session.exitCode = code),
      (error: unknown) => {
        // Use a shell's exit codes: 127 if the command is not found, and 126 if it cannot be run.
        session.exitCode = /not found|no such file/i.test(String(error)) ? 127 : 126;
        throw error;
      },
    );
  if (Detach === true) {
    const forever = new AbortController().signal;
    void run({
      stdin: undefined,
      stdout: undefined,
      stderr: undefined,
      signal: forever,
      onResize: () => undefined,
    }).catch(harmless('a detached command has no client to report to'));
    return reply(200);
  }
  const isTerminal = request.Tty === true;
  const socket = hijack(isTerminal ? RAW : MULTIPLEXED);
  const wants = (attached: boolean | undefined) => attached === true;
  const stderr = isTerminal ? undefined : muxed(socket, 2);
  await run({
    stdin: wants(request.AttachStdin) ? socket : undefined,
    stdout: wants(request.AttachStdout) ? (isTerminal ? plain(socket) : muxed(socket, 1)) : undefined,
    stderr: wants(request.AttachStderr) ? stderr : undefined,
    signal: exchange.signal,
    onResize(handler) {
      session.onResize = handler;
      if (session.size !== undefined) handler(session.size);
    },
  }).catch((error: unknown) => {
    (stderr ?? socket).write(`${errorMessage(error)}\r\n`);
  });
  socket.end();
}

/**
 * Returns the container's process spec, overridden with the request's command, user, working directory and
 * environment.
 */
async function processOf(container: Container, request: Partial<ExecRequest>): Promise<ProcessSpec> {
  const own = container.spec.process;
  if (own === undefined)
    throw new HttpError(409, `containerd does not report how ${container.name} was started`);
  const { User = '', WorkingDir = '', Env, Cmd, Tty = false } = request;
  const file = (name: string) => textOrEmpty(`/proc/${container.pid}/root/etc/${name}`);
  const user = User === '' ? own.user : userOf(User, await file('passwd'), await file('group'));
  return {
    ...own,
    args: Cmd ?? [],
    env: [...(own.env ?? []), ...(Tty ? ['TERM=xterm'] : []), ...(Env ?? [])],
    cwd: WorkingDir === '' ? own.cwd : WorkingDir,
    terminal: Tty,
    user,
  };
}

async function logs({ engine, parts, query, signal, stream }: Exchange): Promise<void> {
  const container = await engine.find(parts['id'] ?? '');
  const isTerminal = container.config.tty === true;
  const response = stream(isTerminal ? RAW : MULTIPLEXED);
  const tail = query.get('tail') ?? 'all';
  const nowhere = () => plain(response).destroy();
  const sink = (name: string, of: 1 | 2) => {
    if (!isTrue(query.get(name))) return nowhere();
    return isTerminal ? plain(response) : muxed(response, of);
  };
  if (!container.isSandbox)
    await engine.runtime.logs(
      container.id,
      {
        follow: isTrue(query.get('follow')),
        timestamps: isTrue(query.get('timestamps')),
        tailLines: /^\d+$/.test(tail) ? Number(tail) : undefined,
        sinceMs: momentOf(query.get('since')),
        untilMs: momentOf(query.get('until')),
        tty: isTerminal,
      },
      { stdout: sink('stdout', 1), stderr: sink('stderr', 2) },
      signal,
    );
  response.end();
}

/** Parses seconds since the epoch, such as `1767225600.5`; 0 means no limit. */
function momentOf(text: string | null): number | undefined {
  const seconds = Number(text ?? 0);
  return Number.isNaN(seconds) || seconds === 0 ? undefined : seconds * 1000;
}

async function attach({ engine, parts, query, signal, hijack }: Exchange): Promise<void> {
  const container = await engine.findRunning(parts['id'] ?? '');
  if (container.isSandbox)
    throw new HttpError(409, `${container.name} is a pause container and has no output`);
  const isTerminal = container.config.tty === true;
  const socket = hijack(isTerminal ? RAW : MULTIPLEXED);
  const wants = (name: string) => isTrue(query.get(name));
  await engine.runtime.attach(container.id, {
    stdin: wants('stdin') && container.config.stdin === true ? socket : undefined,
    stdout: wants('stdout') ? (isTerminal ? plain(socket) : muxed(socket, 1)) : undefined,
    stderr: wants('stderr') && !isTerminal ? muxed(socket, 2) : undefined,
    signal,
    onResize: () => undefined,
  });
  socket.end();
}
