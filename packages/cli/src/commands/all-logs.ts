import { createInterface } from 'node:readline/promises';
import { json } from 'node:stream/consumers';
import { setTimeout as delay } from 'node:timers/promises';
import { isMemberPod, Node, parseLabelSelector, Pod } from '@kubelab/api';
import type { KubeClient } from '@kubelab/client';
import { errorMessage, harmless } from '@kubelab/component-base';
import type { OpenLab } from '@kubelab/lab';
import { openApiStream } from '@kubelab/lab/api';
import { adminClient } from '../cluster/clients.ts';
import {
  isBefore,
  joinCriLines,
  type LogLine,
  mergeByTime,
  parseLine,
  type RemovedLog,
} from '../core/merge-lines.ts';
import { warn } from '../terminal.ts';

export interface AllLogsOptions {
  readonly selector: string;
  /** Undefined means all namespaces. */
  readonly namespace: string | undefined;
  readonly sinceMs: number | undefined;
  readonly follow: boolean;
}

interface PodLine extends LogLine {
  readonly from: string;
}

/** How often to check for new pods while following logs. */
const POLL_MS = 2000;

/**
 * Prints the logs of all matching pods in order of time, including pods that are already removed. Returns
 * false if some could not be read.
 */
export async function printAllLogs(lab: OpenLab, options: AllLogsOptions): Promise<boolean> {
  using client = await adminClient(lab);
  let isComplete = true;
  const fail = (problem: string) => {
    isComplete = false;
    warn(problem);
  };

  const startedAt = new Date().toISOString();
  const runs = await runsOf(client, options);
  const past = [
    ...runs.flatMap((run) => [
      ...(run.restarts > 0 ? [linesOf(lab, run, { previous: 'true', ...since(options) }, fail)] : []),
      linesOf(lab, run, since(options), fail),
    ]),
    ...(await removedLogs(lab, client, options, fail)),
  ];
  // With --follow, skip lines logged at or after `startedAt`, because `followAll` prints them.
  const isOver = (line: LogLine) => options.follow && !isBefore(line, { time: startedAt, text: '' });
  for await (const line of mergeByTime(past)) if (!isOver(line)) print(line);
  if (options.follow) await followAll(lab, client, options, startedAt);
  return isComplete;
}

interface Run {
  readonly namespace: string;
  readonly pod: string;
  readonly container: string;
  readonly restarts: number;
  /** Identifies one run of the container. The ID changes on each restart. */
  readonly id: string;
  readonly previousId: string | undefined;
}

/** Lists the containers of matching pods that have started at least once. */
async function runsOf(client: KubeClient, { selector, namespace }: AllLogsOptions): Promise<Run[]> {
  const { items } = await client.list(Pod, { labelSelector: selector, namespace });
  // Skip pods that represent the lab's own processes, because "kubelab logs MEMBER" shows their logs.
  const placed = items.filter((pod) => pod.spec.nodeName !== undefined && !isMemberPod(pod));
  return placed.flatMap(({ metadata, status = {} }) =>
    [...(status.initContainerStatuses ?? []), ...(status.containerStatuses ?? [])]
      .filter(({ containerID }) => containerID)
      .map(({ name, restartCount, containerID = '', lastState }) => ({
        namespace: metadata.namespace ?? '',
        pod: metadata.name,
        container: name,
        restarts: restartCount,
        id: containerID,
        previousId: lastState?.terminated?.containerID,
      })),
  );
}

function since({ sinceMs }: AllLogsOptions): Record<string, string> {
  return sinceMs === undefined ? {} : { sinceTime: new Date(sinceMs).toISOString() };
}

async function* openLines(lab: OpenLab, run: Run, query: Record<string, string>): AsyncGenerator<PodLine> {
  const { namespace, pod, container } = run;
  const words = new URLSearchParams({ container, timestamps: 'true', ...query });
  const path = `/api/v1/namespaces/${namespace}/pods/${pod}/log?${words.toString()}`;
  for await (const line of createInterface({ input: await openApiStream(lab, path) }))
    yield { ...parseLine(line), from: `${namespace}/${pod} ${container}` };
}

async function* linesOf(
  lab: OpenLab,
  run: Run,
  query: Record<string, string>,
  fail = warn,
): AsyncGenerator<PodLine> {
  const { namespace, pod, container } = run;
  try {
    yield* openLines(lab, run, query);
  } catch (error) {
    // The previous run's log may already have been removed, so only errors for the current run are shown.
    if (query['previous'] === undefined) fail(`${namespace}/${pod} ${container}: ${errorMessage(error)}`);
  }
}

/** Returns the logs that nodes retain from deleted pods and from earlier container runs. */
async function removedLogs(
  lab: OpenLab,
  client: KubeClient,
  { selector, namespace, sinceMs }: AllLogsOptions,
  fail: (problem: string) => void,
): Promise<AsyncIterable<PodLine>[]> {
  const matcher = parseLabelSelector(selector);
  const { items } = await client.list(Node);
  const found = items.map(async ({ metadata: { name } }) => {
    const folder = `/api/v1/nodes/${name}/proxy/logs/`;
    try {
      const kept = (await json(await openApiStream(lab, `${folder}removed-pods.json`))) as RemovedLog[];
      return kept
        .filter(({ pod }) => (namespace ?? pod.namespace) === pod.namespace && matcher.matches(pod.labels))
        .map((log) => keptLines(lab, `${folder}removed-pods/${encodeURI(log.path)}`, log, sinceMs));
    } catch (error) {
      fail(`cannot read the logs stored on ${name}: ${errorMessage(error)}`);
      return [];
    }
  });
  return (await Promise.all(found)).flat();
}

async function* keptLines(
  lab: OpenLab,
  path: string,
  { pod, container }: RemovedLog,
  sinceMs: number | undefined,
): AsyncGenerator<PodLine> {
  const lines = createInterface({ input: await openApiStream(lab, path) });
  for await (const line of joinCriLines(lines))
    if (sinceMs === undefined || Date.parse(line.time) >= sinceMs)
      yield { ...line, from: `${pod.namespace}/${pod.name} ${container}` };
}

/** Prints log lines as they are written, including those of pods that are created later. */
async function followAll(
  lab: OpenLab,
  client: KubeClient,
  options: AllLogsOptions,
  startedAt: string,
): Promise<void> {
  const followed = new Set<string>();
  for (;;) {
    for (const run of (await runsOf(client, options).catch(harmless('the next poll tries again'))) ?? []) {
      // Also fetch the previous run's log, because a container may have started and exited between two polls.
      if (run.previousId !== undefined) void follow(run, run.previousId, { previous: 'true' });
      void follow(run, run.id, { follow: 'true' });
    }
    await delay(POLL_MS);
  }

  /**
   * Prints the log lines of one run of a container, until the container exits. If the connection breaks,
   * printing resumes after the last printed line.
   */
  async function follow(run: Run, id: string, query: Record<string, string>): Promise<void> {
    if (followed.has(id)) return;
    followed.add(id);
    const isThere = async () => (await runsOf(client, options)).some((each) => each.id === run.id);
    let last: LogLine | undefined;
    for (;;) {
      try {
        // `sinceTime` is only precise to the second, so skip lines that were already printed.
        for await (const line of openLines(lab, run, { ...query, sinceTime: last?.time ?? startedAt })) {
          if (last === undefined ? isBefore(line, { time: startedAt, text: '' }) : !isBefore(last, line))
            continue;
          last = line;
          print(line);
        }
        return;
      } catch {
        // Whatever interrupted the stream, it is reopened as long as the container exists.
        await delay(POLL_MS);
        if (query['previous'] !== undefined) return;
        if ((await isThere().catch(harmless('the loop retries while the API is unavailable'))) === false)
          return;
      }
    }
  }
}

function print({ time, from, text }: PodLine): void {
  process.stdout.write(`${time} ${from} ${text}\n`);
}
