import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { Node, OUT_OF_SERVICE, PersistentVolumeClaim, Pod, StorageClass } from '@kubelab/api';
import { startHarness } from '../testing/harness.ts';
import { persistentVolumeBinder } from './controller.ts';
import { classes } from './provisioner.ts';

const node = (name: string, status = 'True', taints: string[] = []) => ({
  metadata: { name, uid: name },
  spec: { taints: taints.map((key) => ({ key, effect: 'NoExecute' })) },
  status: { conditions: [{ type: 'Ready', status }] },
});
const pod = (name: string, nodeName: string, phase = 'Running') => ({
  metadata: { name, namespace: 'default', uid: name },
  spec: { nodeName, containers: [], volumes: [{ name: 'v', persistentVolumeClaim: { claimName: 'data' } }] },
  status: { phase },
});

/** Starts with the pod `old` on the node `a`. */
async function start(t: TestContext, accessMode = 'ReadWriteOnce') {
  const harness = await startHarness((deps) => [persistentVolumeBinder(deps)], {
    prepare(client) {
      client.seed(StorageClass, ...classes);
      client.seed(Node, node('a'), node('b'));
      client.seed(PersistentVolumeClaim, {
        metadata: { name: 'data', namespace: 'default' },
        spec: {
          storageClassName: 'shared',
          accessModes: [accessMode],
          resources: { requests: { storage: '1Gi' } },
        },
        status: { phase: 'Pending' },
      });
      client.seed(Pod, pod('old', 'a'));
    },
  });
  t.after(harness.stop);
  const { client, quiet, events } = harness;
  const steps = {
    silence: () => client.seed(Node, node('a', 'Unknown')),
    recover: () => client.seed(Node, node('a')),
    declareOff: () => client.seed(Node, node('a', 'Unknown', [OUT_OF_SERVICE])),
    deleteNode: () => client.removeNow(Node, 'a'),
    failPod: () => client.seed(Pod, pod('old', 'a', 'Failed')),
    deletePod: () => client.removeNow(Pod, 'default/old'),
    replace: () => client.seed(Pod, pod('new', 'b')),
    wait: () => harness.pass(120_000),
  };
  return async (names: readonly (keyof typeof steps)[]) => {
    for (const name of names) {
      await steps[name]();
      await quiet();
    }
    return events.filter(({ reason }) => reason === 'VolumeMayBeInUse');
  };
}

for (const [title, steps] of [
  ['still exists', ['silence', 'replace', 'wait']],
  ['was collected with its Node', ['silence', 'deleteNode', 'failPod', 'deletePod', 'wait', 'replace']],
  ['was force-deleted before its node was found silent', ['deletePod', 'replace', 'silence']],
] as const)
  test(`the new pod is warned once if the old pod ${title}`, async (t) => {
    const warnings = await (await start(t))(steps);
    assert.equal(warnings.length, 1);
    assert.match(warnings[0]?.about ?? '', /new$/);
    assert.match(warnings[0]?.message ?? '', /pod old on a, which is unreachable.*"kubelab kill a"/);
  });

for (const [title, steps] of [
  ['the kubelet stopped the old pod', ['failPod', 'deletePod', 'replace', 'silence']],
  ['the node fails long after a forced deletion', ['deletePod', 'replace', 'wait', 'silence']],
  ['the node is back', ['silence', 'deletePod', 'recover', 'replace']],
  ['the node is declared out of service', ['declareOff', 'deletePod', 'replace']],
] as const)
  test(`there is no warning if ${title}`, async (t) => {
    assert.deepEqual(await (await start(t))(steps), []);
  });

test('there is no warning for a ReadWriteMany claim', async (t) => {
  assert.deepEqual(await (await start(t, 'ReadWriteMany'))(['silence', 'replace']), []);
});
