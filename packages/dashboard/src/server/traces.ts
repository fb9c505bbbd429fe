import { json } from 'node:stream/consumers';
import { type TraceRingPart, TRACES_PATH } from '@kubelab/api/trace';
import { harmless } from '@kubelab/component-base/errors';
import type { Member } from '@kubelab/inspect/members';
import type { Step, TraceData } from '@kubelab/inspect/trace';
import type { Api } from './api.ts';
import type { Control } from './control.ts';

/** A timeout is needed, because a paused server accepts the connection but never responds. */
const ANSWER_MS = 5000;
const CURSOR_SEPARATOR = '_';

const REFUSALS: Readonly<Record<number, string>> = {
  401: 'rejected this token',
  403: `does not let this user get ${TRACES_PATH}`,
  404: "keeps no traces: it is upstream's kube-apiserver, or was started with --tracing=false",
};

type StoreMember = Member & { readonly store?: { readonly appliedIndex: number } };

/**
 * Collects trace steps from all API servers, limited to those that the user is allowed to see. Adds the Raft
 * index of each write.
 */
export async function gatherTraces(
  api: Api,
  control: Control | undefined,
  token: string | undefined,
  since: string,
): Promise<TraceData> {
  const cursors = since.split(CURSOR_SEPARATOR);
  const parts = await Promise.all(
    Array.from({ length: api.serverCount }, (_, index) => readRing(api, index, token, cursors[index] ?? '')),
  );
  const steps = parts.flatMap((part) => part.steps);
  const oldest = steps.reduce((least, { revision = Infinity }) => Math.min(least, revision), Infinity);
  const entries =
    control === undefined || oldest === Infinity
      ? {}
      : await raftEntries(control, oldest).catch(
          harmless('the trace says that the Raft indexes are missing'),
        );
  return {
    steps: steps.map((step) => ({ ...step, raft: entries?.[step.revision ?? 0] })),
    missing: parts.flatMap((part) => part.missing),
    cursor: parts.map((part) => part.cursor).join(CURSOR_SEPARATOR),
  };
}

async function readRing(
  api: Api,
  index: number,
  token: string | undefined,
  cursor: string,
): Promise<TraceData> {
  const server = `apiserver-${index + 1}`;
  const without = (why: string) => ({ steps: [], cursor, missing: [`${server} ${why}.`] });
  try {
    const path = `${TRACES_PATH}?since=${encodeURIComponent(cursor)}`;
    const found = await api.sendTo(index, {
      method: 'GET',
      path,
      headers: {},
      token,
      signal: AbortSignal.timeout(ANSWER_MS),
    });
    const { statusCode = 0 } = found;
    if (statusCode !== 200) {
      found.resume();
      return without(
        REFUSALS[statusCode] ?? `returned ${statusCode}, so the writes that it served are missing`,
      );
    }
    const part = (await json(found)) as TraceRingPart;
    const missing =
      part.hiddenCount === 0
        ? []
        : [`${server} has left out the steps about objects that this user may not list.`];
    return { steps: part.steps.map((step) => ({ ...step, server })), cursor: part.cursor, missing };
  } catch {
    // The trace reports the gap, and the unchanged cursor makes the next request try again.
    return without('is not responding, so the writes that it served are missing');
  }
}

/** Fetches the Raft entry of each revision from the running etcd member with the highest applied index. */
async function raftEntries(
  control: Control,
  since: number,
): Promise<Record<number, Step['raft']> | undefined> {
  const get = async <T>(path: string) => (await json(await control.send('GET', path))) as T;
  const { members } = await get<{ members: StoreMember[] }>('/v1/lab');
  const appliedOf = ({ store }: StoreMember) => store?.appliedIndex ?? 0;
  const [best] = members
    .filter(({ kind, state }) => kind === 'etcd' && state === 'running')
    .toSorted((a, b) => appliedOf(b) - appliedOf(a));
  if (best === undefined) return undefined;
  return (await get<{ revisions?: Record<number, Step['raft']> }>(`/v1/members/${best.name}/log/${since}`))
    .revisions;
}
