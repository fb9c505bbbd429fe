import assert from 'node:assert/strict';
import { after, before, suite, test } from 'node:test';
import { Harness } from '../testing/harness.ts';

const SCHEDULING = '/apis/scheduling.k8s.io/v1alpha2/namespaces/default';
const JOBS = '/apis/batch/v1/namespaces/default/jobs';
const gang = { gang: { minCount: 2 } };

async function scaleJob(api: Harness, podGroupName: string) {
  const spec = {
    restartPolicy: 'Never',
    containers: [{ name: 'c', image: 'web' }],
    schedulingGroup: { podGroupName },
  };
  await api.make(JOBS, { metadata: { name: podGroupName }, spec: { template: { spec } } });
  const body = { spec: { parallelism: 3 } };
  return api.ask(`PATCH ${JOBS}/${podGroupName}`, { body, type: 'application/merge-patch+json' });
}

suite('admission with the feature gate GenericWorkload', () => {
  let api: Harness;
  const addGroup = (name: string, spec: object) =>
    api.ask(`POST ${SCHEDULING}/podgroups`, {
      body: { metadata: { name }, spec: { schedulingPolicy: gang, ...spec } },
    });
  before(async () => {
    api = await Harness.start({
      flags: { 'feature-gates': 'GenericWorkload=true', 'runtime-config': 'scheduling.k8s.io/v1alpha2=true' },
    });
  });
  after(() => api.stop());

  test('a PodGroup needs the Workload and template that it refers to, and gets a finalizer', async () => {
    const from = (podGroupTemplateName: string) =>
      addGroup('a', { podGroupTemplateRef: { workload: { workloadName: 'train', podGroupTemplateName } } });
    assert.match((await from('workers')).json.message, /PodGroup rejected: Workload "train" not found/);
    await api.make(`${SCHEDULING}/workloads`, {
      metadata: { name: 'train' },
      spec: { podGroupTemplates: [{ name: 'workers', schedulingPolicy: gang }] },
    });
    assert.match(
      (await from('other')).json.message,
      /PodGroupTemplate "other" not found in Workload "train"/,
    );
    const { json } = await from('workers');
    assert.deepEqual(json.metadata.finalizers, ['scheduling.k8s.io/podgroup-protection']);
  });

  test("a Job's parallelism is immutable only if its pods are gang-scheduled", async () => {
    await addGroup('together', {});
    await addGroup('loose', { schedulingPolicy: { basic: {} } });
    assert.match((await scaleJob(api, 'together')).json.message, /gang-scheduled PodGroup "together"/);
    assert.equal((await scaleJob(api, 'loose')).code, 200);
  });

  test('Jobs can be scaled if the PodGroup API is not served', async (t) => {
    const plain = await Harness.start({ flags: { 'feature-gates': 'GenericWorkload=true' } });
    t.after(() => plain.stop());
    assert.equal((await scaleJob(plain, 'any')).code, 200);
  });
});
