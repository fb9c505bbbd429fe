import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { repetitions } from '@kubelab/component-base/testing';
import { Harness } from './testing/harness.ts';
import { malformedWrites } from './testing/writes/malformed-writes.ts';
import { prepare, Sequence, type Server } from './testing/writes/sequence.ts';

async function start(t: TestContext) {
  const api = await Harness.start({ flags: { 'service-node-port-range': '30000-30100' } });
  t.after(() => api.stop());
  await api.namespace('surface');
  const server: Server = async ({ method, path, type, body }) => {
    const { code, json } = await api.ask(`${method} ${path}`, { body, ...(type && { type }) });
    return { code, body: json };
  };
  return { server, description: await prepare(server) };
}

// `tests/writes/writes.long.test.ts` sends such writes to Kubernetes too, and compares the results.
test('a wrongly formatted value of any scalar type is rejected', async (t) => {
  const { server, description } = await start(t);
  for (const write of malformedWrites(description)) assert.equal((await server(write)).code, 400, write.name);
});

test('generated writes to every kind never get a server error', async (t) => {
  const { server, description } = await start(t);
  const accepted = new Set();
  for (let index = 0; index < repetitions(4) * description.subjects.length; index++) {
    const sequence = new Sequence(description, 1, index);
    for await (const [result] of sequence.run([server])) {
      const { code, request, body } = result ?? assert.fail();
      // Kubernetes rejects an apply with duplicate list keys with 500, and kubelab gives the same answer.
      const isMalformed = String(body['message']).startsWith('failed to create typed patch object');
      assert.ok(code < 500 || isMalformed, `${code} ${JSON.stringify(body)} for ${JSON.stringify(request)}`);
      // Only the metadata of these kinds can change, so hardly any update succeeds.
      const isFixed = ['VolumeAttributesClass', 'PodCertificateRequest'].includes(sequence.subject.kind);
      if (code === (isFixed ? 201 : 200)) accepted.add(sequence.subject.path);
    }
  }
  assert.deepEqual(accepted, new Set(description.subjects.map(({ path }) => path)));
  assert.ok(accepted.size > 55, `only ${accepted.size} kinds were written`);
});
