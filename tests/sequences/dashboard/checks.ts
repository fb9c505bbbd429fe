/** Compares what the page shows with the API, at the revision that the page claims to show. */
import assert from 'node:assert/strict';
import { isMemberPod } from '@kubelab/api/pods';
import type { ApiObject } from '../../support/dashboard-lab.ts';
import { Failure } from '../failure.ts';
import { collectionOf, may, until, type World } from './world.ts';

interface View {
  readonly hash: string;
  readonly headings: readonly string[];
  /** The messages with which the view admits that it does not know something. */
  readonly doubts: readonly string[];
  readonly isPast: boolean;
  readonly revision?: string;
  readonly namespace?: string;
  readonly replicas?: string;
  readonly buttons: readonly string[];
  readonly rows: readonly string[];
  readonly pods: readonly string[];
  readonly nodes: readonly string[];
}

const READ_VIEW = `{
  const all = (selector) => [...document.querySelectorAll(selector)];
  const texts = (selector) => all(selector).map((each) => each.textContent.trim());
  const isBoard = !location.hash.startsWith('#/objects');
  const doubts = isBoard ? 'main .notice.is-bad, .board > .is-old' : '.objects-main > .notice, .objects-main section > .notice.is-bad';
  ({
    hash: location.hash,
    headings: texts('main h1'),
    doubts: [...texts(doubts), ...texts('.objects-main > .quiet, .object > .quiet, .table-empty').filter((text) => /^Loading/.test(text))],
    isPast: all('.time.is-past').length > 0,
    revision: /revision (\\d+)/.exec(texts('.time-shown').join())?.[1],
    namespace: all('[aria-label=Namespace]')[0]?.value,
    replicas: texts('.scale output')[0],
    buttons: texts('.actions button'),
    rows: all('.objects-main tbody a').map((each) => decodeURIComponent(each.hash.split('/').at(-1))),
    pods: all('.cell:not(.is-gone)').map((each) => each.title.split('\\n')[0] + ' ' + (each.closest('[data-node]')?.dataset.node ?? '')),
    nodes: all('[data-node]').map((each) => each.dataset.node + ' ' + !each.matches('.is-silent')),
  });
}`;

export function viewOf({ page }: World): Promise<View> {
  return page.evaluate<View>(READ_VIEW);
}

/** The page has to agree with the API. While requests fail, it may instead say that it does not know. */
export async function checkPage(world: World): Promise<void> {
  const { problems } = world.lab;
  await until('the page agrees with the API', async () => {
    if (problems.length > 0) return;
    const view = await viewOf(world);
    assert.ok(view.headings.length <= 1, `the page has several titles: ${view.headings.join(', ')}`);
    if (world.network.isBreaking && view.doubts.length > 0) return;

    assert.equal(view.isPast, view.revision !== undefined, 'a past moment has a revision');
    const [path = '', query] = view.hash.slice('#/'.length).split('?');
    const [section, ...parts] = path.split('/').map(decodeURIComponent);
    if (section === 'objects') await compareObjects(world, view, parts, new URLSearchParams(query));
    else if (section !== 'store') await compareBoard(world, view);
  });

  if (problems.length > 0) throw new Failure('the page does not throw', problems.splice(0).join('\n'));
}

function listAt({ lab }: World, { revision }: View, path: string): Promise<ApiObject[]> {
  return lab.list(revision ? `${path}?resourceVersion=${revision}&resourceVersionMatch=Exact` : path);
}

async function compareBoard(world: World, view: View): Promise<void> {
  if (world.role !== undefined) return assert.match(view.doubts.join(), /forbidden|may not/);

  const nodes = (await listAt(world, view, '/api/v1/nodes')).map(({ metadata, status }) => {
    const isReady =
      status?.conditions?.some((each) => each.type === 'Ready' && each.status === 'True') === true;
    return `${metadata.name} ${isReady}`;
  });
  assert.deepEqual(view.nodes.toSorted(), nodes.toSorted());

  const pods = (await listAt(world, view, '/api/v1/pods'))
    .filter((pod) => !isMemberPod(pod))
    .map(({ metadata, spec }) => `${metadata.namespace}/${metadata.name} ${spec.nodeName ?? ''}`);
  assert.deepEqual(view.pods.toSorted(), pods.toSorted());
}

async function compareObjects(world: World, view: View, parts: readonly string[], query: URLSearchParams) {
  const [group, , resource, place = query.get('namespace') ?? view.namespace, name] = parts;
  const kind = world.kinds.find((each) => (each.group || '-') === group && each.resource === resource);
  assert.ok(kind, `unknown kind in ${view.hash}`);
  // The editor for new objects says nothing about the cluster.
  if (query.has('create') && !view.isPast) return;
  assert.deepEqual(view.headings, [name ?? kind.kind]);

  const namespace = kind.namespaced ? place : undefined;
  const mayDo = (verb: string) => may(world, { verb, group: kind.group, resource, namespace, name });
  if (!(await mayDo(name === undefined ? 'list' : 'get')))
    return assert.match(view.doubts.join(), /forbidden|may not/);

  const objects = await listAt(world, view, collectionOf(kind, namespace));
  if (name === undefined) {
    assert.deepEqual(view.doubts, []);
    return assert.deepEqual(view.rows.toSorted(), objects.map(({ metadata }) => metadata.name).toSorted());
  }

  const object = objects.find(({ metadata }) => metadata.name === name);
  assert.match(view.doubts.join(), object === undefined ? /not found|did not exist/ : /^$/);
  const isActive = object !== undefined && !view.isPast;
  const mayDelete = isActive && kind.verbs.includes('delete') && (await mayDo('delete'));
  assert.equal(view.buttons.includes('Delete'), mayDelete, 'Delete is offered only if it is allowed');
  if (isActive && kind.subresources.includes('scale'))
    assert.equal(view.replicas, String(object.spec.replicas));
}
