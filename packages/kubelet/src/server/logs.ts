import type { ServerResponse } from 'node:http';
import { Writable } from 'node:stream';
import { isPodTerminal, queryBoolean } from '@kubelab/api';
import { harmless } from '@kubelab/component-base/errors';
import { runsOf } from '../core/pod-status.ts';
import type { ContainerRecord, LogOptions, Runtime } from '../core/runtime.ts';
import { containerNamed, containerStatusesOf, type PodObject } from '../core/types.ts';
import { HttpError } from '../http-error.ts';
import { flushed } from './held-output.ts';

export interface LogQuery {
  readonly previous: boolean;
  readonly limitBytes: number | undefined;
  /** The output stream to return: `All`, `Stdout` or `Stderr`. */
  readonly stream: string;
  readonly options: Omit<LogOptions, 'tty'>;
}

export function logQuery(query: URLSearchParams, nowMs: number): LogQuery {
  const since = query.get('sinceTime');
  const sinceSeconds = count(query, 'sinceSeconds');
  const sinceMs =
    sinceSeconds !== undefined ? nowMs - sinceSeconds * 1000 : since === null ? undefined : Date.parse(since);
  if (sinceMs !== undefined && Number.isNaN(sinceMs)) throw new HttpError(400, `invalid sinceTime ${since}`);
  return {
    previous: queryBoolean(query.get('previous')),
    limitBytes: count(query, 'limitBytes'),
    stream: query.get('stream') ?? 'All',
    options: {
      follow: queryBoolean(query.get('follow')),
      timestamps: queryBoolean(query.get('timestamps')),
      tailLines: count(query, 'tailLines'),
      sinceMs,
    },
  };
}

function count(query: URLSearchParams, name: string): number | undefined {
  const text = query.get(name);
  if (text === null) return undefined;
  const value = Number(text);
  if (!Number.isInteger(value) || value < 0) throw new HttpError(400, `invalid value ${text} for ${name}`);
  return value;
}

/** Whether the request is for everything that the container has written so far. */
export function isWholeLog({ previous, limitBytes, stream, options }: LogQuery): boolean {
  const { follow, timestamps, tailLines, sinceMs } = options;
  const isRestricted = limitBytes !== undefined || tailLines !== undefined || sinceMs !== undefined;
  return !previous && !follow && !timestamps && !isRestricted && stream === 'All';
}

/** Upstream's explanations for the most common waiting reasons. */
const WAITING_TEXTS: Readonly<Record<string, string>> = {
  ErrImagePull: "image can't be pulled",
  ImagePullBackOff: 'trying and failing to pull image',
};

/**
 * Returns the container instance whose log is requested. Throws an error with the message that kubectl
 * prints.
 */
export async function runForLog(
  runtime: Runtime,
  pod: PodObject,
  name: string,
  previous: boolean,
): Promise<ContainerRecord> {
  if (containerNamed(pod, name) === undefined) {
    throw new HttpError(404, `container "${name}" is not valid for pod "${pod.metadata.name}"`);
  }
  const { containers } = await runtime.listPods(pod.metadata.uid);
  // An instance that failed to start counts too, and its log is empty.
  const runs = runsOf(containers, name).filter(
    (run) => run.startedAtMs !== undefined || run.state === 'exited',
  );
  // For `--previous`, use the container instance that `lastState` names, even while the container is waiting
  // to restart.
  const status = containerStatusesOf(pod.status).find((each) => each.name === name);
  const lastId = status?.lastState?.terminated?.containerID;
  const [newest, older] = runs;
  // If the container has terminated and will not be restarted, its newest instance counts as the current one,
  // so `--previous` must not select it.
  const isCurrent = status?.state?.terminated?.containerID === `${runtime.scheme}://${newest?.id}`;
  const before =
    runs.find(({ id }) => lastId === `${runtime.scheme}://${id}`) ??
    (newest?.state === 'running' || isCurrent ? older : (older ?? previousOf(newest)));
  const run = previous ? before : newest;
  if (run !== undefined) return run;
  const subject = `container "${name}" in pod "${pod.metadata.name}"`;
  const removedId = previous ? lastId : (status?.state?.terminated?.containerID ?? lastId);
  if (removedId) throw new HttpError(400, `unable to retrieve container logs for ${removedId}`);
  if (previous) throw new HttpError(400, `previous terminated ${subject} not found`);
  if (status === undefined && isPodTerminal(pod)) throw new HttpError(400, `${subject} is not available`);
  if (status?.state?.terminated !== undefined) throw new HttpError(400, `${subject} is terminated`);
  const reason = status?.state?.waiting?.reason ?? 'ContainerCreating';
  throw new HttpError(400, `${subject} is waiting to start: ${WAITING_TEXTS[reason] ?? reason}`);
}

/**
 * Returns the newest container instance if it has exited. While a container is waiting to restart, that
 * instance counts as the previous one.
 */
function previousOf(newest: ContainerRecord | undefined): ContainerRecord | undefined {
  return newest?.state === 'exited' ? newest : undefined;
}

/** Sends a container's log to the client, and resolves with the number of bytes sent. */
export async function sendLog(
  runtime: Runtime,
  run: ContainerRecord,
  query: LogQuery,
  response: ServerResponse,
): Promise<number> {
  const stop = new AbortController();
  response.once('close', () => stop.abort(new Error('the client has disconnected')));
  response.writeHead(200, { 'Content-Type': 'text/plain', 'Transfer-Encoding': 'chunked' });
  response.flushHeaders();
  let left = query.limitBytes ?? Number.POSITIVE_INFINITY;
  let sentBytes = 0;
  // Use a single writer for stdout and stderr, so that lines are not reordered.
  const wanted = new Writable({
    signal: stop.signal,
    write(chunk: Buffer, _encoding, done) {
      const piece = chunk.subarray(0, left);
      left -= piece.length;
      sentBytes += piece.length;
      if (piece.length === 0 || response.write(piece) || response.destroyed) done();
      else response.once('drain', done);
      if (left <= 0) stop.abort(new Error('limitBytes was reached'));
    },
  }).on('error', harmless('it only fails on writes after the response has ended'));
  const unwanted = new Writable({ write: (_chunk, _encoding, done) => done() });
  const out = {
    stdout: query.stream === 'Stderr' ? unwanted : wanted,
    stderr: query.stream === 'Stdout' ? unwanted : wanted,
  };
  await runtime.logs(run.id, { ...query.options, tty: run.tty }, out, stop.signal);
  // Send the data that is still buffered before ending the response.
  await flushed(wanted);
  response.end();
  return sentBytes;
}
