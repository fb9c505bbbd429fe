import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Random, seededRandom } from '@kubelab/component-base';
import { shareParts } from './share-parts.ts';

const KEYS = ['a', 'b', '0', 'length', '__proto__', 'constructor'];
const LEAVES = ['0', '1', '"1"', '""', 'null', 'true', '[]', '{}'];

/**
 * Generates random JSON from a small set of keys and values, so that parts are often equal or differ only in
 * order.
 */
function randomJson(random: Random, depth: number): string {
  const pick = (from: readonly string[]) => from[random.int(from.length)] ?? '';
  if (depth === 0 || random.int(5) === 0) return pick(LEAVES);
  const parts = Array.from({ length: random.int(3) }, () => randomJson(random, depth - 1));
  return random.int(3) === 0
    ? `[${parts.join()}]`
    : `{${parts.map((part) => `"${pick(KEYS)}":${part}`).join()}}`;
}

test('shareParts deduplicates equal values in two objects without changing their JSON', () => {
  const random = seededRandom(1);
  for (let run = 0; run < 20_000; run++) {
    const [object, like] = [0, 1].map(() => JSON.parse(`{"x":${randomJson(random, 3)}}`)) as [
      { x: unknown },
      { x: unknown },
    ];
    const before = [JSON.stringify(object), JSON.stringify(like)];
    shareParts(object, like);
    assert.deepEqual([JSON.stringify(object), JSON.stringify(like)], before);
    assert.equal(object.x === like.x, before[0] === before[1], before.join(' '));
  }
});

test('shareParts still deduplicates equal values if another field is nested 20,000 levels deep', () => {
  const podNamed = (name: string) =>
    JSON.parse(
      `{"spec":{"name":"${name}","ports":[80],"deep":${'['.repeat(20_000)}${']'.repeat(20_000)}}}`,
    ) as {
      spec: { name: string; ports: number[] };
    };
  const [first, second] = [podNamed('a'), podNamed('b')];
  shareParts(second, first);
  assert.equal(second.spec.name, 'b');
  assert.equal(second.spec.ports, first.spec.ports);
});
