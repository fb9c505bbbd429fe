import assert from 'node:assert/strict';
import { qualifiedResource } from '@kubelab/api';
import { definitionOf, resources, type ServedResource } from '@kubelab/api/server';
import { anyObject, anyValue, randomFrom } from '@kubelab/api/testing';
import { realClock } from '@kubelab/component-base';
import { type Asked, Harness } from './harness.ts';
import { SAMPLES } from './samples.ts';
import { wholeBody } from '../core/large-body.ts';

type Rng = (below: number) => number;
type Fields = Record<string, unknown>;

/** A generous limit, because other processes compete for the CPU. */
const REQUEST_MS_MAX = 2000;
/** Resources that make the API server connect to other servers, which must not happen in these tests. */
const CONNECTS = /^(apiservices|(mutating|validating)webhookconfigurations)$/;
const CONNECTING = new Set(['attach', 'exec', 'log', 'portforward', 'proxy']);
const STORED = resources
  .filter((resource) => qualifiedResource(resource) in SAMPLES && !CONNECTS.test(resource.resource))
  .map((resource) => ({
    ...resource,
    subresources: resource.subresources.filter(({ name }) => !CONNECTING.has(name)),
  }));
const NAMES = ['a', 'b', 'a.example.com', '10.96.0.9', 'samples.example.com'];
const OPTIONS = [
  '',
  'dryRun=All',
  'fieldValidation=Strict',
  'fieldManager=m',
  'propagationPolicy=Foreground',
  'gracePeriodSeconds=0',
];
const READS = [
  '',
  'watch=1',
  'limit=1',
  'labelSelector=a%3Da',
  'fieldSelector=metadata.name%3Da',
  'resourceVersion=0',
];
const PATCHES = [
  'application/merge-patch+json',
  'application/strategic-merge-patch+json',
  'application/apply-patch+yaml',
  'application/json-patch+json',
];

const pick = <T>(random: Rng, list: readonly T[]): T => list[random(list.length)] as T;

/**
 * Returns a valid sample object with a few fields, at any depth, set to random values that the schema allows.
 */
function nearlyValid(resource: ServedResource, random: Rng): Fields {
  const sample = SAMPLES[qualifiedResource(resource)] ?? {};
  const object = structuredClone({ metadata: { name: pick(random, NAMES) }, ...sample }) as Fields;
  for (let left = random(4); left > 0; left--) graft(object, resource.schema, random);
  return object;
}

function graft(object: Fields, definition: string, random: Rng): void {
  const fields = [...definitionOf(definition).fields];
  if (fields.length === 0) return;
  const [name, field] = pick(random, fields);
  const old = object[name];
  const inner = Array.isArray(old) ? pick(random, old as unknown[]) : old;
  const ref = field.ref ?? field.items?.ref;
  if (ref !== undefined && typeof inner === 'object' && inner !== null && random(4) > 0)
    graft(inner as Fields, ref, random);
  else if (random(8) === 0) delete object[name];
  else object[name] = anyValue(field, random, 3);
}

function jsonPatch(random: Rng): unknown {
  const paths = ['/metadata/labels', '/spec', '/spec/x', '/metadata/annotations/a~1b', '/metadata/name', ''];
  return Array.from({ length: 1 + random(2) }, () => ({
    op: pick(random, ['add', 'remove', 'replace', 'test', 'move', 'copy']),
    path: pick(random, paths),
    from: pick(random, paths),
    value: pick(random, [null, 'x', {}, [], { a: 'b' }]),
  }));
}

function requestOf(random: Rng): { readonly line: string; readonly asked: Asked } {
  const resource = pick(random, STORED);
  const base = resource.group === '' ? '/api/v1' : `/apis/${resource.apiVersion}`;
  const collection = `${base}/${resource.namespaced ? 'namespaces/default/' : ''}${resource.resource}`;
  const subresource = pick(random, [undefined, undefined, ...resource.subresources]);
  const one = `${collection}/${pick(random, NAMES)}${subresource === undefined ? '' : `/${subresource.name}`}`;
  const schema = subresource?.schema ?? resource.schema;
  const body = random(5) === 0 ? anyObject(schema, random, 0) : nearlyValid(resource, random);
  switch (random(8)) {
    case 0:
      return { line: `GET ${pick(random, [collection, one])}?${pick(random, READS)}`, asked: {} };
    case 1:
      return { line: `DELETE ${random(6) === 0 ? collection : one}?${pick(random, OPTIONS)}`, asked: {} };
    case 2:
    case 3:
      return { line: `PUT ${one}?${pick(random, OPTIONS)}`, asked: { body } };
    case 4:
    case 5: {
      const type = pick(random, PATCHES);
      const patch = type.startsWith('application/json-patch') ? jsonPatch(random) : body;
      const named = { apiVersion: resource.apiVersion, kind: resource.kind, ...(patch as Fields) };
      const isApply = type.includes('apply');
      const options = isApply ? 'fieldManager=m&force=true' : pick(random, OPTIONS);
      return { line: `PATCH ${one}?${options}`, asked: { type, body: isApply ? named : patch } };
    }
    default:
      return {
        line: `POST ${subresource === undefined ? collection : one}?${pick(random, OPTIONS)}`,
        asked: { body },
      };
  }
}

/**
 * Sends generated requests for every stored kind. The objects follow the schema, so they pass decoding. Most
 * are almost valid, so that they exercise admission, validation, strategies, patches and the store.
 */
export async function sendGenerated(options: {
  readonly seed: number;
  readonly count: number;
}): Promise<void> {
  // No controller writes ResourceQuota status in this test, so use a fast clock to shorten the wait for that
  // status.
  const api = await Harness.start({ clock: { ...realClock, monotonic: () => realClock.monotonic() * 50 } });
  await api.make('/api/v1/namespaces/default/serviceaccounts', { metadata: { name: 'default' } });
  const random = randomFrom(options.seed);
  try {
    for (let i = 0; i < options.count; i++) {
      const { line, asked } = requestOf(random);
      const startedMs = performance.now();
      const response = await api.raw(line, asked);
      const tookMs = performance.now() - startedMs;
      if (response.kind === 'watch') response.watcher.close('stopped');
      const answer =
        response.kind === 'body' ? Buffer.from(wholeBody(response.body)).toString().slice(0, 600) : '';
      const summary = `request ${i}: ${line} ${JSON.stringify(asked)} → ${response.code} ${answer}`;
      // Kubernetes also answers 500 if a new object has a resourceVersion, if an apply does not fit the
      // schema, or if an earlier request has deleted the ServiceCIDR.
      const isExpected =
        [503, 504].includes(response.code) ||
        /resourceVersion should not be set|failed to create typed patch object|serviceIP .* range is full/.test(
          answer,
        );
      assert.ok(response.code < 500 || isExpected, summary);
      // Some requests wait by design: for a future version, or for a default service account.
      const mayWait = response.code === 504 || answer.includes('service account');
      assert.ok(tookMs < REQUEST_MS_MAX || mayWait, `${tookMs} ms: ${summary}`);
    }
  } finally {
    await api.stop();
  }
}
