import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { filesInShard, filesOf, needOf, ROOT } from './lanes.ts';

const files = [...new Set([...filesOf('e2e', []), ...filesOf('long', [])])];

test('a file that reserves the engine or starts busy loops has a "// needs:" line', () => {
  const undeclared = files.filter((file) => {
    const source = readFileSync(join(ROOT, file), 'utf8');
    if (/support\/(hog|starved-lab)\.ts'/.test(source)) return needOf(file) !== 'machine';
    return source.includes('reserveEngine(') && needOf(file) === 'nothing';
  });
  assert.deepEqual(undeclared, []);
});

test('each file is in exactly one shard, and the shards share the files that need the engine evenly', () => {
  const shards = [1, 2, 3, 4].map((index) => filesInShard(files, { index, count: 4 }));
  assert.deepEqual(shards.flat().toSorted(), files.toSorted());
  const withEngine = shards.map((shard) => shard.filter((file) => needOf(file) === 'engine').length);
  assert.ok(Math.max(...withEngine) - Math.min(...withEngine) <= 1, withEngine.join());
});
