import assert from 'node:assert/strict';
import { test } from 'node:test';
import { repetitions } from '@kubelab/component-base/testing';
import * as fc from 'fast-check';
import { decodeObject } from '../codec/index.ts';
import { applyDefaults, prepareForCreate, prepareForUpdate } from './prepare.ts';
import { isStatus } from '../errors.ts';
import type { KubeObject } from '../meta.ts';
import { resources, type ServedResource } from '../scheme.ts';
import { fieldsOf } from '../selectors/fields-of.ts';
import { planDeletion } from './delete.ts';
import { tableOf } from './table.ts';
import { anyObject, randomFrom } from '../testing/index.ts';
import { warningsFor, validate } from './validate.ts';

fc.configureGlobal({ seed: 1 });

function decoded(rt: ServedResource, random: (below: number) => number): KubeObject | undefined {
  const body = { ...anyObject(rt.schema, random, 0), apiVersion: rt.apiVersion, kind: rt.kind };
  try {
    return decodeObject(new TextEncoder().encode(JSON.stringify(body)), 'application/json', { into: rt })
      .object;
  } catch (err) {
    if (isStatus(err, 'BadRequest')) return undefined;
    throw err;
  }
}

test('random objects never cause an exception, only field errors', async () => {
  const stored = resources.filter((rt) => rt.isStored);
  await fc.assert(
    fc.property(fc.nat(), fc.constantFrom(...stored), (seed, rt) => {
      const random = randomFrom(seed);
      const [object, other] = [decoded(rt, random), decoded(rt, random)];
      if (object === undefined || other === undefined) return;
      for (const each of [object, other]) {
        each.metadata.uid = 'u';
        each.metadata.name ??= '';
        applyDefaults(rt, each);
      }
      prepareForCreate(rt, object);
      for (const error of validate(rt, object)) assert.equal(typeof error.field, 'string');
      for (const warning of warningsFor(rt, object)) assert.equal(typeof warning, 'string');
      tableOf(rt, [object], { nowMs: 0 });
      fieldsOf(rt, object);
      planDeletion(rt, object, {}, 0);
      for (const subresource of [undefined, ...rt.subresources.map(({ name }) => name)]) {
        const update = structuredClone(other);
        prepareForUpdate(rt, update, object, subresource);
        validate(rt, update, object, subresource);
      }
      tableOf(rt, [other], { nowMs: 0 });
    }),
    { numRuns: repetitions(800) },
  );
});
