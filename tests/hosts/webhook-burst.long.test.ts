import assert from 'node:assert/strict';
import { test } from 'node:test';
import { WebhookServer } from '../../packages/apiserver/src/testing/webhook-server.ts';
import { TestLab } from '../support/lab.ts';
import { addWebhook, ask, CONFIG_MAPS, editorToken, openSession, readBeforeAnswering } from './load.ts';

const WRITES = 200;

test(`${WRITES} concurrent writes behind a webhook that reads the API all succeed`, {
  timeout: 300_000,
}, async (t) => {
  const lab = new TestLab('burst');
  t.after(() => lab.remove());
  await lab.ok(['up', '--light', '--driver=hollow'], { timeoutMs: 200_000 });
  const hooks = await WebhookServer.start();
  const [writing, reading] = [openSession(lab), openSession(lab)];
  t.after(() => {
    hooks.close();
    for (const session of [writing, reading]) session.destroy();
  });
  // Both service accounts are in the same priority level.
  const token = await editorToken(lab, 'writer');
  readBeforeAnswering(hooks, reading, await editorToken(lab, 'webhook'));
  await addWebhook(lab, hooks, 'configmaps');

  const results = await Promise.all(
    Array.from({ length: WRITES }, (_, at) =>
      ask(writing, token, 'POST', CONFIG_MAPS, { metadata: { name: `c-${at}` } }),
    ),
  );
  const counts = [...Map.groupBy(results, String)].map(([result, all]) => [result, all.length]);
  assert.deepEqual(counts, [['ok', WRITES]]);
  assert.equal(hooks.seen.filter(({ request }) => request.name?.startsWith('c-')).length, WRITES);
});
