/** A test helper that builds an object from a few fields and validates it. */
import assert from 'node:assert/strict';
import { applyDefaults } from '../steps/prepare.ts';
import { fieldErrorMessage } from '../field-errors.ts';
import type { KubeObject } from '../meta.ts';
import { findResource } from '../scheme.ts';
import { validate } from '../steps/validate.ts';

export type Place = readonly [group: string, plural: string, version?: string];

/**
 * Returns one line for each validation error. To test an update, pass the old object's fields as `before`.
 * Defaults are applied to both objects first.
 */
export function problems([group, plural, version = 'v1']: Place, fields: object, before?: object): string {
  const resource = findResource(group, version, plural);
  assert.ok(resource, plural);
  const made = (own: object): KubeObject => {
    const metadata = {
      name: 'x',
      uid: 'u',
      resourceVersion: '1',
      creationTimestamp: 't',
      ...(resource.namespaced && { namespace: 'ns' }),
      ...('metadata' in own && (own.metadata as object)),
    };
    const object = structuredClone({ ...own, metadata }) as unknown as KubeObject;
    applyDefaults(resource, object);
    return object;
  };
  return validate(resource, made(fields), before && made(before))
    .map(fieldErrorMessage)
    .join('\n');
}

/** Returns the smallest valid pod template, with the label `app: a`. */
export const template = (spec: object = {}) => ({
  metadata: { labels: { app: 'a' } },
  spec: { containers: [{ name: 'c', image: 'i' }], ...spec },
});
