/** Checks that an installation serves the same texts for `kubectl explain` as the checkout. */
import assert from 'node:assert/strict';
import { openapiV3 } from '@kubelab/api/server';

const VERSION = 'apis/resource.k8s.io/v1';

/** `get` returns the body that the installation's API server has at a path. */
export async function checkDescriptions(get: (path: string) => Promise<string>): Promise<void> {
  const { components } = JSON.parse(await get(`/openapi/v3/${VERSION}`)) as { components: object };
  const texts = (value: unknown) => new Set(JSON.stringify(value).match(/"description":"(\\.|[^"\\])+"/g));
  assert.ok(texts(components).size > 100);
  assert.deepEqual(texts(components), texts(openapiV3(VERSION)?.['components']));
}
