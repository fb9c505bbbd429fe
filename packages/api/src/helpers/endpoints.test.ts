import assert from 'node:assert/strict';
import { test } from 'node:test';
import { endpointsForTraffic } from './endpoints.ts';

const ready = { conditions: { ready: true } };
const leaving = { conditions: { ready: false, serving: true, terminating: true } };

test('traffic goes to ready endpoints and to those with unknown readiness', () => {
  assert.deepEqual(endpointsForTraffic([leaving, ready, {}]), [ready, {}]);
});

test('without a ready endpoint, traffic goes to terminating endpoints that are still serving', () => {
  const silent = { conditions: { ready: false, terminating: true } };
  const stopped = { conditions: { ready: false, serving: false, terminating: true } };
  const withheld = { conditions: { ready: false, serving: true } };
  assert.deepEqual(endpointsForTraffic([leaving, silent, stopped, withheld]), [leaving, silent]);
});
