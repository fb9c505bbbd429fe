import type { Scenarios } from '../stage.ts';
import { definition, named, workload } from './objects.ts';

const scaler = (name: string, spec: object = {}) => ({
  ...named(name),
  spec: { scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name }, maxReplicas: 3, ...spec },
});
const external = (name: string) => [
  { type: 'External', external: { metric: { name }, target: { type: 'AverageValue', averageValue: '10' } } },
];

export const autoscaling: Scenarios = {
  /** A CRD in the external metrics API group stands in for a metrics adapter. */
  async 'autoscaler-by-a-metric'(s) {
    const [group, kind] = ['external.metrics.k8s.io', 'ExternalMetricValue'];
    const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } };
    const versions = [{ name: 'v1beta1', served: true, storage: true, schema }];
    await s.create('customresourcedefinitions', definition(kind, group, { versions }, 'backlogs'));
    await s.until('backlogs', 'code', 200);
    const value = { metricName: 'backlogs', timestamp: new Date().toISOString(), value: '20' };
    await s.create('backlogs', { apiVersion: `${group}/v1beta1`, kind, ...named('queue'), ...value });
    await s.create('deployments', workload('web'));
    await s.until('deployments/web', 'status.availableReplicas', 1);
    const behavior = { scaleDown: { stabilizationWindowSeconds: 0 } };
    await s.create('horizontalpodautoscalers', scaler('web', { metrics: external('backlogs'), behavior }));
    for (const [amount, replicas] of [
      ['20', 2],
      ['90', 3],
      ['0', 1],
    ] as const) {
      await s.patch('backlogs/queue', { value: amount }, 'merge');
      await s.until('horizontalpodautoscalers/web', 'status.desiredReplicas', replicas);
      await s.until(
        'horizontalpodautoscalers/web',
        'status.conditions.AbleToScale.reason',
        'ReadyForNewScale',
      );
      await s.see('horizontalpodautoscalers');
      await s.kubectl('get hpa');
    }
  },

  async 'autoscalers-that-cannot'(s) {
    for (const [name, replicas] of Object.entries({ off: 0, many: 4, few: 1, blind: 1 }))
      await s.create('deployments', workload(name, { replicas }));
    await s.until('pods?fieldSelector=status.phase=Running', 'count', 6);
    const metrics = external('absent');
    for (const name of ['off', 'many', 'blind', 'absent'])
      await s.create('horizontalpodautoscalers', scaler(name, { metrics }));
    await s.create('horizontalpodautoscalers', scaler('few', { metrics, minReplicas: 2 }));
    for (const name of ['many', 'few', 'blind'])
      await s.until(`horizontalpodautoscalers/${name}`, 'status.conditions.ScalingActive.status', 'False');
    await s.see('horizontalpodautoscalers');
    await s.kubectl('get hpa');
  },
};
