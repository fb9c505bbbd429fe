import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Place, problems } from '../../testing/problems.ts';

const POLICIES: Place = ['networking.k8s.io', 'networkpolicies'];

const peer = (ipBlock: object) => ({ spec: { podSelector: {}, ingress: [{ from: [{ ipBlock }] }] } });
const port = (own: object) => ({ spec: { podSelector: {}, egress: [{ ports: [own] }] } });

test('a valid NetworkPolicy is accepted', () => {
  assert.equal(problems(POLICIES, peer({ cidr: '10.0.0.0/8', except: ['10.1.0.0/16'] })), '');
});

test('an invalid NetworkPolicy is rejected with the reason', () => {
  assert.match(
    problems(POLICIES, peer({ cidr: '10.0.0.0/8', except: ['11.0.0.0/16'] })),
    /must be a strict subset of `cidr`/,
  );
  assert.match(
    problems(POLICIES, port({ port: 'web', endPort: 90 })),
    /may not be specified when `port` is non-numeric/,
  );
});
