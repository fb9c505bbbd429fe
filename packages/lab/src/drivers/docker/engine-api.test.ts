import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { test } from 'node:test';
import { onlyPrograms } from '../../testing/programs.ts';
import { askEngine } from './engine-api.ts';

test('images are looked up in the engine that DOCKER_HOST points to', async (t) => {
  const socket = join(onlyPrograms(t, {}), 'docker.sock');
  const engine = createServer((request, response) => {
    response.statusCode = request.url === '/images/web%3A1/json' ? 200 : 404;
    response.end(JSON.stringify({ Id: 'sha256:abc', RepoTags: ['web:1'] }));
  });
  await once(engine.listen(socket), 'listening');
  t.after(() => void engine.close());
  process.env.DOCKER_HOST = `unix://${socket}`;
  assert.deepEqual(await askEngine('/images/web%3A1/json'), { Id: 'sha256:abc', RepoTags: ['web:1'] });
  assert.equal(await askEngine('/images/db/json'), undefined);
});
