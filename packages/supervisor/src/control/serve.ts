import type { IncomingMessage, ServerResponse } from 'node:http';
import { createServer, type Server } from 'node:https';
import { errorMessage, listen } from '@kubelab/component-base';
import type { Timing } from '@kubelab/inspect/stopwatch';
import { isOperation, type MemberLog, type Operation, OPERATIONS, type RunningMember } from '@kubelab/lab';
import { identityOf, type TlsFiles } from '@kubelab/lab/api';
import type { Site } from '@kubelab/lab/saves';
import { DASHBOARD_USER } from '@kubelab/pki/names';
import { logRequestOf } from '../core/member-log.ts';
import { type MemberUsage, usageSummary } from './member-usage.ts';
import { sendMemberLog } from './serve-member-log.ts';

/** The status that an etcd member reports. It contains no stored data. */
export interface StoreStatus {
  readonly id: string;
  readonly leader: string;
  readonly isLearner: boolean;
  readonly term: number;
  /** The index of the last committed log entry, and of the last applied one. */
  readonly index: number;
  readonly appliedIndex: number;
  readonly revision: number;
  readonly dbSizeBytes: number;
}

export interface ControlledLab {
  readonly name: string;
  readonly driver: string;
  readonly members: readonly (RunningMember & { readonly store?: StoreStatus | undefined })[];
  /** The latest faults, oldest first. */
  readonly timings?: readonly Timing[];
  /** Whether a save or a reset is running. */
  readonly isBusy?: boolean;
}

export interface LabControl {
  read(): Promise<ControlledLab>;
  /**
   * Performs an operation on a member. Throws an error with a user-readable message if the operation is not
   * possible.
   */
  operate(member: string, operation: Operation): Promise<void>;
  /**
   * Returns the newest entries of an etcd member's Raft log, plus the entries of all revisions after `since`.
   */
  log?(member: string, since: number): Promise<unknown>;
  /**
   * Returns the log of the lab component that a pod represents. For a component that runs inside a node, such
   * as kube-proxy, this is its part of the node's log.
   */
  podLog?(podName: string): Promise<PodLog | undefined>;
  site?(): Promise<Site>;
  /** The CPU and memory of the members that are shown as pods. */
  usage?(): Promise<readonly MemberUsage[]>;
}

export interface PodLog {
  readonly log: MemberLog;
  readonly component: string | undefined;
}

/**
 * The user name in the client certificate that API servers present to kubelets. They also use it to request
 * members' logs and usage from this service.
 */
const API_SERVER_USER = 'kube-apiserver-kubelet-client';

/**
 * Serves `GET /v1/lab`, `POST /v1/members/<name>/<operation>`, `POST /v1/saves/<name>[/new]` and
 * `POST /v1/back/<revision>[/no-undo]`.
 *
 * CTRL-1: only the dashboard is authorized to call these endpoints, and it can act only on this lab's
 * components. API servers have read-only access to the components' logs and resource usage.
 */
export async function serveControl(
  control: LabControl,
  identity: string,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  const reply = (code: number, body: unknown) =>
    response.writeHead(code, { 'content-type': 'application/json' }).end(JSON.stringify(body));
  if (identity === API_SERVER_USER) {
    if (request.url === '/stats/summary')
      reply(200, usageSummary((await control.usage?.()) ?? [], new Date().toISOString()));
    else await servePodLog(control, request, response);
    return;
  }
  if (identity !== DASHBOARD_USER)
    return void reply(403, { message: 'only the dashboard may call this service' });
  const [, version, what, member = '', operation = '', since] = (request.url ?? '').split('/');
  const { method } = request;
  try {
    if (version === 'v1' && what === 'lab' && method === 'GET') reply(200, await control.read());
    else if (version === 'v1' && what === 'members' && operation === 'log' && method === 'GET')
      reply(200, (await control.log?.(decodeURIComponent(member), Number(since) || 0)) ?? { entries: [] });
    else if (version === 'v1' && (what === 'saves' || what === 'back') && method === 'POST' && control.site) {
      const actions = await import('./saves.ts');
      reply(...(await actions[what](await control.site(), decodeURIComponent(member), operation)));
    } else if (version !== 'v1' || what !== 'members') reply(404, { message: 'no such path' });
    else if (method !== 'POST') reply(405, { message: 'expected a POST request' });
    else if (!isOperation(operation)) reply(404, { message: `operations: ${OPERATIONS.join(', ')}` });
    else {
      await control.operate(decodeURIComponent(member), operation);
      reply(200, {});
    }
  } catch (error) {
    reply(409, { message: errorMessage(error) });
  }
}

/** Serves `GET /containerLogs/kube-system/<pod>/<container>` as a kubelet does. */
async function servePodLog(
  control: LabControl,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<void> {
  const url = new URL(request.url ?? '/', 'https://members');
  const [, what, , pod = ''] = url.pathname.split('/');
  try {
    const found = what === 'containerLogs' ? await control.podLog?.(decodeURIComponent(pod)) : undefined;
    if (found === undefined)
      response.writeHead(404).end(`pod "${pod}" does not represent a member of this lab`);
    else
      await sendMemberLog(found.log, found.component, logRequestOf(url.searchParams, Date.now()), response);
  } catch (error) {
    if (response.headersSent) response.destroy();
    else response.writeHead(500).end(errorMessage(error));
  }
}

export { identityOf };

/** Starts the control service on loopback, for labs whose members run as local processes. */
export async function listenForControl(control: LabControl, files: TlsFiles, port: number): Promise<Server> {
  const server = createServer(
    { ...files, requestCert: true, rejectUnauthorized: true, minVersion: 'TLSv1.2' },
    (request, response) => void serveControl(control, identityOf(request), request, response),
  );
  await listen(server, { port, host: '127.0.0.1' });
  return server;
}
