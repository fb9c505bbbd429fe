/** Validates a test object that is given as only its relevant fields. */
import assert from 'node:assert/strict';
import { applyDefaults } from '../steps/prepare.ts';
import { fieldErrorMessage } from '../field-errors.ts';
import type { KubeObject } from '../meta.ts';
import { findResource } from '../scheme.ts';
import { validate } from '../steps/validate.ts';

export type Place = readonly [group: string, plural: string, version?: string];

/** Returns one line for each error. `before` has the fields of the object that this one replaces; both get their defaults first. */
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
