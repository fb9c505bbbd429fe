import { connect, createServer, type Server } from 'node:net';
import { attempt, errorMessage, listen } from '@kubelab/component-base';
import type { PublishedPort } from '../core/publishing.ts';
import { hasCode } from '../files.ts';
import type { KeptProcess } from '../processes/process-manager.ts';

/**
 * A request from the CLI to a lab's supervisor. The request and its response are each one line of JSON. Any
 * version must be able to stop a lab, so `status`, `stop` and `shutdown` keep their form.
 */
export type SupervisorRequest =
  /** With `withPorts`, the Services' ports on localhost are brought up to date, and listed in the reply. */
  | { readonly op: 'status' | 'links' | 'shutdown'; readonly withPorts?: boolean }
  /** `others` are started after `member`. */
  | { readonly op: 'start'; readonly member: string; readonly others?: readonly string[] }
  | { readonly op: 'stop' | 'power-off' | 'kill' | 'pause' | 'resume'; readonly member: string };

export type SupervisorReply =
  | {
      readonly ok: true;
      readonly pid: number;
      /** The supervisor's version of kubelab. Releases until 0.7.0 do not report it. */
      readonly version?: string;
      readonly processes: readonly KeptProcess[];
      /** The reply to `withPorts`, if the lab publishes Services. */
      readonly ports?: readonly PublishedPort[] | undefined;
    }
  | { readonly ok: false; readonly error: string };

const LINE_BYTES_MAX = 1 << 20;

/** Sends one request. Returns undefined when no supervisor listens. */
export function askSupervisor(
  socket: string,
  request: SupervisorRequest,
): Promise<SupervisorReply | undefined> {
  return new Promise((resolve, reject) => {
    let text = '';
    const connection = connect(socket, () => connection.write(`${JSON.stringify(request)}\n`));
    connection.setEncoding('utf8');
    connection.on('data', (part: string) => (text += part));
    // An empty or incomplete reply means that the supervisor has exited. After `shutdown`, it does not wait
    // for a large reply to be read.
    connection.on('end', () => resolve(attempt(() => JSON.parse(text) as SupervisorReply)));
    connection.on('error', (error) => {
      // ECONNRESET and EPIPE mean that the supervisor is exiting.
      if (hasCode(error, 'ENOENT', 'ECONNREFUSED', 'ECONNRESET', 'EPIPE')) resolve(undefined);
      else reject(error);
    });
  });
}

export async function serveSupervisor(
  socket: string,
  handle: (request: SupervisorRequest) => Promise<SupervisorReply>,
): Promise<Server> {
  const server = createServer((connection) => {
    let text = '';
    connection.setEncoding('utf8');
    connection.on('error', () => connection.destroy());
    connection.on('data', (part: string) => {
      text += part;
      if (text.length > LINE_BYTES_MAX) connection.destroy();
      if (!text.endsWith('\n')) return;
      void answer(text, handle).then((reply) => connection.end(JSON.stringify(reply)));
    });
  });
  await listen(server, { path: socket });
  return server;
}

async function answer(
  text: string,
  handle: (request: SupervisorRequest) => Promise<SupervisorReply>,
): Promise<SupervisorReply> {
  try {
    return await handle(JSON.parse(text) as SupervisorRequest);
  } catch (error) {
    return { ok: false, error: errorMessage(error) };
  }
}
