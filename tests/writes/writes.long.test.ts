/**
 * Sends the same generated writes to kubelab's API server and to Kubernetes', and compares the results after
 * each write.
 *
 *   KUBELAB_WRITES_SEED   the seed (default: 1)
 *   KUBELAB_WRITES_COUNT  the number of sequences (default: 5000)
 *   KUBELAB_WRITES_ONLY   runs only the sequences whose number or kind matches this regular expression
 *   KUBELAB_WRITES_LOG    a file that gets the requests and results of each sequence that differs, one line
 *                         for each
 */
import assert from 'node:assert/strict';
import { appendFileSync } from 'node:fs';
import { test } from 'node:test';
import { must } from '@kubelab/component-base';
import { malformedWrites } from '../../packages/apiserver/src/testing/writes/malformed-writes.ts';
import { prepare, type Result, Sequence } from '../../packages/apiserver/src/testing/writes/sequence.ts';
import { withoutPrograms } from '../support/upstream.ts';
import { differencesOf } from './compare.ts';
import { excuseFor } from './excuses.ts';
import { startServers } from './servers.ts';

const {
  KUBELAB_WRITES_SEED = '1',
  KUBELAB_WRITES_COUNT = '5000',
  KUBELAB_WRITES_ONLY = '.*',
  KUBELAB_WRITES_LOG,
} = process.env;
const AT_ONCE = 8;
const skip = withoutPrograms(['etcd', 'kube-apiserver']);

test('both servers reject every wrongly formatted value', { skip }, async (t) => {
  const servers = await startServers();
  t.after(() => servers.stop());
  const [description] = await Promise.all([prepare(servers.upstream), prepare(servers.kubelab)]);
  for (const write of malformedWrites(description)) {
    const [ours, theirs] = await Promise.all([servers.kubelab(write), servers.upstream(write)]);
    assert.deepEqual([ours.code, theirs.code], [400, 400], write.name);
  }
});

test('at most 1 % of generated write sequences end differently in Kubernetes', {
  skip,
}, async (t) => {
  const servers = await startServers();
  t.after(() => servers.stop());
  // Writes are generated from Kubernetes' description, so that they only use the fields that both servers
  // know.
  const [description] = await Promise.all([prepare(servers.upstream), prepare(servers.kubelab)]);
  const only = new RegExp(`^(${KUBELAB_WRITES_ONLY})$`);
  const sequences = Array.from({ length: Number(KUBELAB_WRITES_COUNT) }, (_, index) => ({
    index,
    sequence: new Sequence(description, Number(KUBELAB_WRITES_SEED), index),
  })).filter(({ index, sequence }) => only.test(`${index}`) || only.test(sequence.subject.kind));
  const different: string[] = [];
  const serverErrors: string[] = [];
  const excused: string[] = [];
  const codes: number[] = [];

  async function compare(index: number, sequence: Sequence): Promise<void> {
    const history: Result[][] = [];
    for await (const results of sequence.run([servers.kubelab, servers.upstream])) {
      const [ours, theirs] = [must(results[0]), must(results[1])];
      history.push(results);
      codes.push(theirs.code);
      // An apply that does not fit the schema gets 500 on purpose, as in Kubernetes.
      const isMalformed = String(ours.body['message']).startsWith('failed to create typed patch object');
      if (ours.code >= 500 && theirs.code < 500 && !isMalformed)
        serverErrors.push(`sequence ${index}: ${JSON.stringify(ours.body)}`);
      const all = differencesOf(ours, theirs).map((line) => `${sequence.subject.kind} ${line}`);
      const differences = all.filter((line) => excuseFor(line, ours.request) === undefined);
      if (differences.length > 0) {
        different.push(`sequence ${index}, write ${history.length}: ${differences.join('; ')}`);
        if (KUBELAB_WRITES_LOG)
          appendFileSync(KUBELAB_WRITES_LOG, `${JSON.stringify({ index, differences, history })}\n`);
        return;
      }
      // The sequence can only go on if both servers still store the same object.
      if (all.length > 0 && (ours.code < 300 || theirs.code < 300))
        return void excused.push(must(excuseFor(must(all[0]), ours.request)));
    }
  }

  const queue = sequences.values();
  const work = async () => {
    for (const { index, sequence } of queue) await compare(index, sequence);
  };
  await Promise.all(Array.from({ length: AT_ONCE }, work));
  t.diagnostic(
    `${codes.length} writes, of which Kubernetes accepted ${codes.filter((code) => code < 300).length}`,
  );
  for (const [reason, { length }] of Map.groupBy(excused, String))
    t.diagnostic(`${length} excused: ${reason}`);
  for (const line of different) t.diagnostic(line.slice(0, 500));
  t.diagnostic(`${different.length} of ${sequences.length} sequences differ`);
  assert.deepEqual(serverErrors, []);
  assert.ok(
    different.length <= sequences.length / 100,
    `${different.length} of ${sequences.length} sequences differ`,
  );
});
