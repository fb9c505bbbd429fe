/** Makes the Docker engine of a lab's first node available on a socket in the lab's folder. */
import { spawn } from 'node:child_process';
import { rm } from 'node:fs/promises';
import { createServer, type Socket } from 'node:net';
import { setTimeout as delay } from 'node:timers/promises';
import { createLogger, errorMessage, listen, realClock, UsageError } from '@kubelab/component-base';
import { harmless } from '@kubelab/component-base/errors';
import type { OpenLab } from '@kubelab/lab';
import { describeLab } from '@kubelab/lab/plan';
import { canConnect, spawnDetached, watchDeletion } from '@kubelab/lab/processes';
import { NODE_SOCKET } from '../core/docker-env.ts';
import { shellQuote } from '@kubelab/component-base/shell-quote';
import { THIS_COMMAND } from '../this-command.ts';
import { nodeOf } from './profiles.ts';

const SOCKET_BYTES_MAX = 100;
const START_MS = 60_000;

/** Starts the relay in the background unless it is running, and returns its socket. */
export async function startRelay({ folder, plan }: OpenLab): Promise<string> {
  const instead = 'use "minikube image build" or "minikube image load"';
  const { runtime, hasContainers, hasCri } = describeLab(plan);
  if (!hasContainers || hasCri)
    throw new UsageError(
      `the nodes' runtime is ${runtime}, not Docker`,
      `${instead}, or create a cluster with --container-runtime docker`,
    );
  const path = folder.data(NODE_SOCKET);
  if (Buffer.byteLength(path) > SOCKET_BYTES_MAX)
    throw new UsageError(
      `the path ${path} is too long for a socket`,
      `${instead}, or a shorter KUBELAB_HOME`,
    );
  if (await canConnect({ path })) return path;

  const [command = '', ...own] = THIS_COMMAND;
  const args = [...own, 'minikube', 'docker-env', '--serve', `--profile=${plan.context}`];
  const log = folder.log('docker-env');
  const child = spawnDetached({ command, args }, log);
  for (const endMs = Date.now() + START_MS; child.exitCode === null && Date.now() < endMs; await delay(50))
    if (await canConnect({ path })) return path;
  throw new Error(`the relay to the node's engine did not start: see ${log}`);
}

/** Relays connections until the lab is deleted. Only the owner can enter the lab's folder. */
export async function serveRelay(lab: OpenLab): Promise<void> {
  const path = lab.folder.data(NODE_SOCKET);
  const log = createLogger('docker-env', 'info');
  await rm(path, { force: true });

  const server = createServer({ allowHalfOpen: true }, (socket) => {
    socket.on('error', () => socket.destroy());
    relay(lab, socket).catch((error: unknown) => {
      log.warn(errorMessage(error));
      socket.destroy();
    });
  });
  await listen(server, { path });
  await new Promise<void>((resolve) => watchDeletion(lab.folder.path, { clock: realClock, log }, resolve));
}

async function relay(lab: OpenLab, socket: Socket): Promise<void> {
  const [command = '', ...args] = await lab.driver.dockerCommand(lab, nodeOf(lab), ['system', 'dial-stdio']);
  const child = spawn(command, args, { stdio: ['pipe', 'pipe', 'inherit'] });
  socket.pipe(child.stdin).on('error', harmless('the connection ends with the output of the process'));
  child.stdout.pipe(socket);
  child.once('error', () => socket.destroy());
  child.once('close', () => socket.destroySoon());
  socket.once('close', () => child.kill());
}

/** Each command ends with a semicolon, because an unquoted `eval $(…)` joins the lines. */
export function shellLines(variables: Readonly<Record<string, string | undefined>>, shell = 'sh'): string {
  if (!/^(sh|bash|zsh|none|)$/.test(shell))
    throw new UsageError(
      `--shell ${shell} is not supported`,
      'use --shell none, and set the variables yourself',
    );
  const line = ([name, value]: [string, string | undefined]) => {
    if (shell === 'none') return value === undefined ? `${name}\n` : `${name}=${value}\n`;
    if (value === undefined) return `unset ${name};\n`;
    // Tools such as Tilt look for minikube's double quotes.
    return `export ${name}=${/^[\w:/.@+-]*$/.test(value) ? `"${value}"` : shellQuote(value)};\n`;
  };
  return Object.entries(variables).map(line).join('');
}
