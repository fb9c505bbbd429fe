import assert from 'node:assert/strict';
import { test } from 'node:test';
import { loadedImages, readProgress } from './progress.ts';

async function* report(...chunks: string[]): AsyncGenerator<string> {
  yield* chunks;
}

test('a pull or load that fails midway is an error, although Docker responded with 200', async () => {
  const broken = report(
    '{"status":"Pulling fs layer"}\n{"errorDetail":{"mess',
    'age":"no space left on device"}}\n',
  );
  await assert.rejects(readProgress(broken), { reason: 'refused', message: 'no space left on device' });
  await assert.rejects(readProgress(report('{"error":"unexpected EOF"}')), { message: 'unexpected EOF' });
  await assert.rejects(readProgress(report('{"status":"Pull')), /is truncated/);
});

test('loaded images are identified by name or id', async () => {
  const said = await readProgress(
    report('{"stream":"Loaded image: web:1\\n"}\n', '{"stream":"Loaded image ID: sha256:7\\n"}\n'),
  );
  assert.deepEqual(loadedImages(said), ['web:1', 'sha256:7']);
});
