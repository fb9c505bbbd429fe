import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Pod } from '@kubelab/api';
import { repetitions } from '@kubelab/component-base/testing';
import * as fc from 'fast-check';
import { ADVICE_SCENES } from '../../testing/advice-scenes.ts';
import { cluster, NOW, type Stored } from '../../testing/fake-cluster.ts';
import { FAULT_SCENES } from '../../testing/fault-scenes.ts';
import { subjectFor } from '../../testing/scene.ts';
import { followRequest } from '../path/follow.ts';
import { diagnose, gather, renderScan, scan } from '../why/index.ts';

fc.configureGlobal({ seed: Number(process.env['SEED'] ?? 1) });

/** States that are usually chosen on purpose, as `KIND/cause`. The scan may show these as notes instead. */
const INTENDED = [
  'CronJob/concurrency',
  'Gateway/route',
  'HorizontalPodAutoscaler/limit',
  'HorizontalPodAutoscaler/target',
  'Ingress/workload',
  'Job/failed',
  'Job/suspended',
  'Node/cordoned',
  'PersistentVolume/released',
  'PodDisruptionBudget/budget',
  'Service/workload',
  'StatefulSet/strategy',
];

async function check(objects: readonly Stored[]): Promise<void> {
  const { read, readText, all } = cluster(objects);
  const scans = { n: await scan(read, 'n', NOW, readText), all: await scan(read, undefined, NOW, readText) };
  for (const object of all) {
    const subject = subjectFor(object);
    const found = subject.namespace === 'n' ? scans.n : scans.all;
    if (found.outcome !== 'healthy') continue;
    const { outcome, summary, explanation } = diagnose(await gather(read, subject, NOW, readText));
    const isNoted = INTENDED.includes(`${subject.kind}/${explanation?.cause}`) && found.notes.length > 0;
    assert.ok(outcome !== 'problem' || isNoted, `${summary}\n${renderScan(found)}`);
    const containers = subject.kind === 'Pod' ? (object as unknown as Pod).spec.containers : [];
    for (const { value: to = '' } of containers.flatMap(({ env = [] }) => env)) {
      const path = await followRequest(read, { from: { namespace: 'n', name: subject.name }, to }, NOW);
      // Some programs add a port to a URL that has none, so the scan only notes such an address.
      const isNotedUrl = /^\w+:\/\/[^:]+$/.test(to) && renderScan(found).includes('only has port');
      assert.ok(path.outcome !== 'problem' || isNotedUrl, `${path.summary}\n${renderScan(found)}`);
    }
  }
}

test('SCAN-3 a scan is not healthy if a question about an object or a configured address finds a problem', async () => {
  const scenes = [...Object.values(FAULT_SCENES), ...Object.values(ADVICE_SCENES).flat()];
  for (const { objects } of scenes) await check(objects);
  // Removing objects from a scene makes faults that no scene has.
  const damaged = fc.constantFrom(...scenes).chain(({ objects }) => {
    const keyOf = ({ kind, metadata }: Stored) => `${kind.kind}/${metadata.name}`;
    const keys = [...new Set(objects.map(keyOf))];
    return fc
      .subarray(keys, { minLength: 1, maxLength: Math.min(2, keys.length) })
      .map((removed) => objects.filter((each) => !removed.includes(keyOf(each))));
  });
  await fc.assert(fc.property(damaged, check), { numRuns: repetitions(100) });
});
