import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { filesInShard, filesOf, laneOf, LANES, needOf, ROOT } from './lanes.ts';

const files = [...new Set([...filesOf('e2e', []), ...filesOf('long', [])])];

const read = (file: string) => readFileSync(join(ROOT, file), 'utf8');

test('the suffix alone decides the lane of a file', () => {
  for (const folder of ['tests', 'tests/beside', 'tests/guest', 'packages/a/src/e2e'])
    assert.deepEqual(
      ['', '.smoke', '.e2e', '.long', '.beside', '.guest'].map((suffix) =>
        laneOf(`${folder}/a${suffix}.test.ts`),
      ),
      LANES,
    );
});

test('a file that uses longTest or repetitions is imported by a long test file, and no other file is', () => {
  const THOROUGH = /^process\.env\['KUBELAB_TEST_THOROUGH'\] = '1';\nawait import\('(.+)'\);$/m;
  const imported = filesOf('long', []).flatMap((file) => {
    const path = THOROUGH.exec(read(file))?.[1];
    return path === undefined ? [] : [join(dirname(file), path)];
  });
  const withLongTests = LANES.flatMap((lane) => filesOf(lane, [])).filter((file) =>
    /^import \{[^}]*\b(longTest|repetitions)\b/m.test(read(file)),
  );
  assert.deepEqual(imported.toSorted(), withLongTests.toSorted());
});

test('a file that reserves the engine or starts busy loops has a "// needs:" line', () => {
  const undeclared = files.filter((file) => {
    const source = read(file);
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
