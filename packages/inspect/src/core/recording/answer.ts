/** Answers the dashboard's requests from a recording, as its server would from a live lab. */
import { humanDuration } from '@kubelab/api/age';
import { parseFieldSelector } from '@kubelab/api/fields';
import { parseLabelSelector } from '@kubelab/api/labels';
import { errorMessage } from '@kubelab/component-base/errors';
import { type ApiPath, parseApiPath } from '../api-path.ts';
import { fieldOf } from './delta.ts';
import type { Cell } from './format.ts';
import type { Present, Replay } from './replay.ts';

export interface RecordedAnswer {
  readonly code: number;
  readonly body: unknown;
}

/**
 * Responds to a dashboard request from the recording. If the request specifies no exact revision, the state
 * at the end of the recording is returned.
 */
export function answerFrom(replay: Replay, url: string, accept = ''): RecordedAnswer {
  const [path = '', search = ''] = url.split('?');
  try {
    const body = path.startsWith('/k8s/')
      ? ofApi(replay, path.slice('/k8s'.length), new URLSearchParams(search), accept.includes('as=Table'))
      : ofLab(replay, path);
    return body === undefined ? refusal(404, 'It is not in the recording.') : { code: 200, body };
  } catch (error) {
    return refusal(error instanceof RangeError ? 410 : 400, errorMessage(error));
  }
}

export function refusal(code: number, message: string): RecordedAnswer {
  return { code, body: { kind: 'Status', message } };
}

function ofLab({ recording: { lab, driver, members, raft, traces } }: Replay, path: string): unknown {
  if (path === '/session') return { lab, hasToken: false, hasControl: false };
  if (path === '/traces') return traces;
  if (path === '/control/v1/lab') return { name: lab, driver, members };
  return fieldOf(raft, /^\/control\/v1\/members\/([^/]+)\/log$/.exec(path)?.[1] ?? '');
}

function ofApi(replay: Replay, path: string, query: URLSearchParams, isTable: boolean): unknown {
  const place = parseApiPath(path);
  if (place === undefined) return discovery(replay, path);
  const { first, last, kinds } = replay.history;
  const revision =
    query.get('resourceVersionMatch') === 'Exact' ? Number(query.get('resourceVersion')) : last;
  if (!(revision >= first && revision <= last))
    throw new RangeError(`The recording only covers revisions ${first} to ${last}.`);
  const index = replay.kindOf(place.group, place.resource);
  const found = replay.list(index, revision).filter(selectorOf(place, query));
  if (place.name !== undefined)
    return place.subresource === undefined && found[0] ? replay.objectOf(found[0]) : undefined;
  const metadata = { resourceVersion: String(revision) };
  if (!isTable) return { metadata, items: found.map((version) => replay.objectOf(version)) };
  const rows = found.map(({ cells = [], object }) => ({
    cells: cells.map((cell) => cellAt(cell, replay.timeOf(revision))),
    object: { metadata: { ...object.metadata, managedFields: undefined } },
  }));
  return { metadata, columnDefinitions: kinds[index]?.columns, rows };
}

function selectorOf({ namespace, name }: ApiPath, query: URLSearchParams): (version: Present) => boolean {
  const labels = parseLabelSelector(query.get('labelSelector') ?? '');
  const { requirements } = parseFieldSelector(query.get('fieldSelector') ?? '');
  return ({ object }) =>
    (namespace === undefined || object.metadata.namespace === namespace) &&
    (name === undefined || object.metadata.name === name) &&
    labels.matches(object.metadata.labels) &&
    requirements.every(
      ({ field, operator, value }) =>
        ((field.split('.').reduce<unknown>(fieldOf, object) ?? '') === value) === (operator === '='),
    );
}

function cellAt(cell: Cell, nowMs: number): unknown {
  if (typeof cell !== 'object' || cell === null) return cell;
  const [before, since, after] = cell;
  return `${before}${humanDuration(Math.max(0, nowMs - Date.parse(since)))}${after}`;
}

/**
 * Answers a discovery request. Each kind is recorded in only one version, so any version of a group returns
 * all kinds of that group.
 */
function discovery({ history: { kinds } }: Replay, path: string): unknown {
  if (path === '/apis') {
    const versions = new Map(
      kinds.filter(({ group }) => group !== '').map(({ group, version }) => [group, version]),
    );
    const groups = [...versions].map(([name, version]) => ({
      name,
      preferredVersion: { groupVersion: `${name}/${version}`, version },
    }));
    return { groups };
  }
  const group = path === '/api/v1' ? '' : /^\/apis\/([^/]+)\/[^/]+$/.exec(path)?.[1];
  const resources = kinds
    .filter((kind) => kind.group === group)
    .map(({ resource, kind, isNamespaced }) => ({
      name: resource,
      kind,
      namespaced: isNamespaced,
      verbs: ['get', 'list'],
    }));
  return group === undefined ? undefined : { resources };
}
