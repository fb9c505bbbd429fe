import assert from 'node:assert/strict';
import { test } from 'node:test';
import { hintForOtherTools } from './other-tools.ts';

test('a kind or k3d command gets a hint with the kubelab equivalent', () => {
  const cases: readonly (readonly [string, RegExp | undefined])[] = [
    ['create cluster --name x', /kubelab up/],
    ['cluster create x', /kubelab up/],
    ['delete cluster', /kubelab down/],
    ['get clusters', /kubelab labs/],
    ['export kubeconfig', /--merge-kubeconfig/],
    ['export logs dir', /export-logs/],
    ['image import web:1', /kubelab load/],
    ['export shop', undefined],
    ['kubeconfig', undefined],
    ['up', undefined],
  ];
  for (const [line, hint] of cases) {
    const found = hintForOtherTools(line.split(' '));
    if (hint === undefined) assert.equal(found, undefined, line);
    else assert.match(found ?? '', hint, line);
  }
});
