/**
 * The problems that can occur in a lab without containers. Each case runs in its own namespace, which is
 * named after the case's key.
 */
import { type Case, SUGGESTED } from './asker.ts';
import {
  claim,
  claimSpec,
  cpu,
  editTemplate,
  job,
  jobSpec,
  labels,
  merge,
  object,
  pod,
  podSpec,
  recreate,
  service,
  usesClaim,
  workload,
} from './objects.ts';

const HEALTHY = /^healthy/;
const noAccount = { serviceAccountName: 'absent' };
const nowhere = (value: string) => podSpec({}, { nodeSelector: { [value]: 'yes' } });
const labelNode = (value: string) => `k label node node-1 ${value}=yes`;
const held = { finalizers: ['example.com/keep'] };
const deployment = workload('Deployment');
const apart = podSpec(
  {},
  {
    affinity: {
      podAntiAffinity: {
        requiredDuringSchedulingIgnoredDuringExecution: [
          { topologyKey: 'kubernetes.io/hostname', labelSelector: { matchLabels: labels } },
        ],
      },
    },
  },
);
const volume = (name: string, spec: object = {}) =>
  object('v1', 'PersistentVolume', name, {
    spec: {
      storageClassName: name,
      capacity: { storage: '1Mi' },
      accessModes: ['ReadWriteOnce'],
      hostPath: { path: `/tmp/${name}` },
      ...spec,
    },
  });
const released = (name: string) => [
  volume(name),
  claim({ storageClassName: name }),
  ['pvc/x', HEALTHY],
  'k delete pvc x',
];
const cronJob = (spec: object = {}, podFields: object = {}) =>
  object('batch/v1', 'CronJob', 'x', {
    spec: { schedule: '@every 10s', jobTemplate: { spec: jobSpec(podFields) }, ...spec },
  });
const autoscaler = object('autoscaling/v2', 'HorizontalPodAutoscaler', 'x', {
  spec: { maxReplicas: 3, scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'x' } },
});
const budget = (spec: object, name = 'x') =>
  object('policy/v1', 'PodDisruptionBudget', name, { spec: { selector: { matchLabels: labels }, ...spec } });
const ingressClass = (name: string) =>
  object('networking.k8s.io/v1', 'IngressClass', name, { spec: { controller: 'example.com/none' } });
/** Hollow nodes have no ingress controller, so the test publishes the address. */
const publish = merge(
  'ingress/x',
  { status: { loadBalancer: { ingress: [{ ip: '192.0.2.1' }] } } },
  '--subresource=status',
);
const ingress = (ingressClassName: string, port = 80, spec: object = {}) =>
  object('networking.k8s.io/v1', 'Ingress', 'x', {
    spec: { ingressClassName, defaultBackend: { service: { name: 'x', port: { number: port } } }, ...spec },
  });
const version = (name: string, storage: boolean) => ({
  name,
  served: true,
  storage,
  schema: { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } },
});
const definition = (
  group: string,
  kind = 'Thing',
  versions = [version('v1', true)],
  plural = `${kind.toLowerCase()}s`,
) =>
  object('apiextensions.k8s.io/v1', 'CustomResourceDefinition', `${plural}.${group}`, {
    spec: { group, scope: 'Namespaced', names: { plural, kind }, versions },
  });
const thing = (group: string, fields: object = {}, metadata: object = {}) =>
  object(`${group}/v1`, 'Thing', 'x', fields, metadata);
const missingService = { service: { namespace: 'default', name: 'absent' } };
const breakConversion = (group: string, clientConfig: object = missingService) =>
  merge(`crd/things.${group}`, {
    spec: {
      versions: [version('v1', false), version('v2', true)],
      conversion: {
        strategy: 'Webhook',
        webhook: { conversionReviewVersions: ['v1'], clientConfig },
      },
    },
  });
const webhook = (namespace: string, operation: string, resource: string) =>
  object('admissionregistration.k8s.io/v1', 'ValidatingWebhookConfiguration', namespace, {
    webhooks: [
      {
        name: `${namespace}.example.com`,
        admissionReviewVersions: ['v1'],
        sideEffects: 'None',
        clientConfig: missingService,
        namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': namespace } },
        rules: [{ apiGroups: [''], apiVersions: ['v1'], operations: [operation], resources: [resource] }],
      },
    ],
  });
const own = (child: string, apiVersion: string, kind: string, owner: string) =>
  `k patch ${child} --type=merge -p '{"metadata":{"ownerReferences":[{"apiVersion":"${apiVersion}","kind":"${kind}","name":"x","blockOwnerDeletion":true,"uid":"'$(k get ${owner} -o jsonpath={.metadata.uid})'"}]}}'`;
const conditions = (type: string, status: string) => ({
  status: { conditions: [{ type, status, message: 'no database' }] },
});

const resize = (amount: string) =>
  `k patch pod x --subresource=resize -p '${JSON.stringify({ spec: { containers: [{ name: 'c', ...cpu(amount) }] } })}'`;
const hasCpu = (amount: string) =>
  `k wait pod/x --for=jsonpath={.status.containerStatuses[0].resources.requests.cpu}=${amount} --timeout=100s`;
/** Only one such pod fits into the cluster. */
const rival = (name: string, priorityClassName?: string) =>
  pod(
    podSpec(
      { ports: [{ containerPort: 80, hostPort: 4711 }] },
      { priorityClassName, nodeSelector: { 'kubernetes.io/hostname': 'node-1' } },
    ),
    { name },
  );

const WORKLOADS: Record<string, Case> = {
  'pod-requests': {
    given: [pod(podSpec(cpu('900')))],
    ask: 'pod/x',
    answer:
      /does not fit on any node\.\n.*Insufficient cpu.*\n.*request 900.*\nNext: Lower the pod's `resources.requests`/,
    fix: recreate(pod(podSpec(cpu('1m')))),
  },
  'pod-selector': {
    given: [pod(nowhere('pod-selector'))],
    ask: 'pod/x',
    answer: /Next: Correct the `nodeSelector` or node affinity, or label a node/,
    fix: [labelNode('pod-selector')],
  },
  'pod-gate': {
    given: [pod(podSpec({}, { schedulingGates: [{ name: 'a.io/b' }] }))],
    ask: 'pod/x',
    answer: /blocked by its scheduling gates/,
  },
  'pod-scheduler': {
    given: [pod(podSpec({}, { schedulerName: 'other' }))],
    ask: 'pod/x',
    answer: /No scheduler has looked[^]*without `schedulerName`/,
    fix: recreate(pod()),
  },
  'pod-node': {
    given: [pod(podSpec({}, { nodeName: 'absent' }))],
    ask: 'pod/x',
    answer: /bound to node absent, which does not exist[^]*without that `nodeName`/,
    fix: ['k delete pod x --force --ignore-not-found', pod()],
  },
  'pod-claim': {
    given: [pod(podSpec({}, usesClaim))],
    ask: 'pod/x',
    answer: /waiting for a volume\. PersistentVolumeClaim x does not exist\.[^]*Create the claim/,
    fix: [claim()],
  },
  'pod-secret': {
    given: [pod(podSpec({ envFrom: [{ secretRef: { name: 'login' } }] }))],
    ask: 'pod/x',
    answer: /needs the Secret login/,
  },
  'pod-deleted': {
    given: [pod(), ['pod/x', HEALTHY], 'k delete pod x'],
    ask: 'pod/x',
    answer: /^gone: Pod x was deleted by a user or a controller[^]*Recreate it/,
    fix: [pod()],
  },
  'pod-preempted': {
    given: [
      'k create priorityclass high --value=10; k create priorityclass higher --value=20',
      rival('x'),
      ['pod/x', HEALTHY],
      rival('y', 'high'),
      ['pod/y', HEALTHY],
    ],
    ask: 'pod/x',
    answer:
      /^gone: Pod x was evicted to make room for a pod of higher priority[^]*higher `priorityClassName`/,
    fix: [rival('x', 'higher')],
  },
  'pod-drained': {
    given: [
      pod(),
      ['pod/x', HEALTHY],
      `echo '${JSON.stringify(object('policy/v1', 'Eviction', 'x'))}' | k create --raw /api/v1/namespaces/pod-drained/pods/x/eviction -f -`,
    ],
    ask: 'pod/x',
    answer: /^gone: Pod x was evicted through the API[^]*A PodDisruptionBudget limits/,
    fix: [
      pod(),
      budget({ minAvailable: 1 }),
      ['pdb/x', /requires all/],
      `echo '${JSON.stringify(object('policy/v1', 'Eviction', 'x'))}' | k create --raw /api/v1/namespaces/pod-drained/pods/x/eviction -f - 2>&1 | grep 'disruption budget'`,
    ],
  },
  ...Object.fromEntries(
    ['Deployment', 'ReplicaSet', 'StatefulSet', 'DaemonSet'].map((kind): [string, Case] => [
      `${kind.toLowerCase()}-account`,
      {
        given: [workload(kind, podSpec({}, noAccount))],
        ask: `${kind}/x`,
        answer: /The API server rejects the pods[^]*"absent" not found/,
      },
    ]),
  ),
  'deployment-quota': {
    given: [
      'k create quota few --hard=pods=1; k wait quota/few --for=jsonpath={.status.hard.pods}=1 --timeout=100s',
      workload('Deployment', podSpec(), { replicas: 2 }),
    ],
    ask: 'deploy/x',
    answer: /rejects the pods[^]*exceeded quota: few[^]*Raise the quota/,
    fix: [
      `printf '#!/bin/sh\\nsed -i.old "s/pods: .1./pods: 2/" "$1"' > editor; chmod +x editor`,
      `KUBE_EDITOR=./editor ${SUGGESTED}`,
    ],
  },
  'deployment-priority': {
    given: [workload('Deployment', podSpec({}, { priorityClassName: 'absent' }))],
    ask: 'deploy/x',
    answer: /no PriorityClass with name absent/,
  },
  'deployment-security': {
    given: ['k label ns deployment-security pod-security.kubernetes.io/enforce=restricted', deployment],
    ask: 'deploy/x',
    answer: /violates PodSecurity[^]*belongs in a namespace that allows them/,
    fix: ['k label ns deployment-security pod-security.kubernetes.io/enforce-'],
  },
  'deployment-webhook': {
    given: [
      webhook('deployment-webhook', 'CREATE', 'pods'),
      'while k run probe --image=web --dry-run=server; do sleep 0.2; done',
      [
        'validatingwebhookconfiguration/deployment-webhook',
        /cannot be reached\. Service default\/absent does not exist/,
      ],
      deployment,
    ],
    ask: 'deploy/x',
    answer: /Restore the server behind webhook deployment-webhook.example.com/,
  },
  'deployment-paused': {
    given: [deployment, ['deploy/x', HEALTHY], 'k rollout pause deploy/x; k set image deploy/x c=new'],
    ask: 'deploy/x',
    answer: /is paused\.\n/,
  },
  'deployment-surge': {
    given: [
      workload('Deployment', apart, { replicas: 2 }),
      ['deploy/x', HEALTHY],
      'k set image deploy/x c=new',
    ],
    ask: 'deploy/x',
    answer: /needs the place of an old pod[^]*maxUnavailable: 1/,
  },
  'deployment-too-many': {
    given: [
      workload('Deployment', podSpec(), { replicas: 3 }),
      ['deploy/x', HEALTHY],
      editTemplate('deploy/x', apart),
    ],
    ask: 'deploy/x',
    answer: /does not fit on any node[^]*Next: Relax the `podAntiAffinity`, run fewer replicas/,
    fix: [editTemplate('deploy/x', { affinity: null })],
  },
  'deployment-too-big': {
    given: [deployment, ['deploy/x', HEALTHY], 'k set resources deploy/x --requests=cpu=900'],
    ask: 'deploy/x',
    answer: /is waiting for a pod\. Pod x-\S+ does not fit[^]*Next: Lower/,
    fix: ['k set resources deploy/x --requests=cpu=1m'],
  },
  'statefulset-outdated': {
    given: [
      workload('StatefulSet', nowhere('never')),
      ['sts/x', /does not fit/],
      editTemplate('sts/x', { nodeSelector: null }),
    ],
    ask: 'sts/x',
    answer: /Pod x-0 was created from an older template/,
  },
  'statefulset-claim': {
    given: [
      workload('StatefulSet', podSpec(), {
        volumeClaimTemplates: [{ metadata: { name: 'd' }, spec: claimSpec() }],
      }),
      ['sts/x', HEALTHY],
      merge('pvc/d-x-0', { metadata: held }),
      'k delete pvc d-x-0 --wait=false; k delete pod x-0',
    ],
    ask: 'sts/x',
    answer:
      /cannot create a pod while its claim is being deleted\. PersistentVolumeClaim d-x-0 .* example.com\/keep/,
    fix: [
      SUGGESTED,
      ['sts/x', /reclaim policy is Retain/],
      merge('pvc/d-x-0', { metadata: { finalizers: null } }),
    ],
  },
  'statefulset-partition': {
    given: [
      workload('StatefulSet', podSpec(), { updateStrategy: { rollingUpdate: { partition: 1 } } }),
      ['sts/x', HEALTHY],
      'k set image sts/x c=new',
    ],
    ask: 'sts/x',
    answer: /does not replace its old pods[^]*partition: 1/,
  },
  'statefulset-on-delete': {
    given: [
      workload('StatefulSet', podSpec(), { updateStrategy: { type: 'OnDelete' } }),
      ['sts/x', HEALTHY],
      'k set image sts/x c=new',
    ],
    ask: 'sts/x',
    answer: /updateStrategy: OnDelete/,
  },
  'daemonset-selector': {
    given: [workload('DaemonSet', nowhere('daemonset-selector'))],
    ask: 'ds/x',
    answer: /has no pods because no node matches/,
    fix: [labelNode('daemonset-selector')],
  },
  'daemonset-on-delete': {
    given: [
      workload('DaemonSet', podSpec({}, { nodeSelector: { 'kubernetes.io/hostname': 'node-1' } }), {
        updateStrategy: { type: 'OnDelete' },
      }),
      ['ds/x', HEALTHY],
      'k set image ds/x c=new',
    ],
    ask: 'ds/x',
    answer: /updateStrategy: OnDelete/,
  },
  'rc-outdated': {
    given: [
      object('v1', 'ReplicationController', 'x', {
        spec: { template: { metadata: { labels }, spec: nowhere('never') } },
      }),
      ['rc/x', /does not fit/],
      editTemplate('rc/x', { nodeSelector: null }),
    ],
    ask: 'rc/x',
    answer: /older template, and ReplicationController x does not replace it/,
  },
  'job-account': { given: [job(noAccount)], ask: 'job/x', answer: /rejects the pods of Job x/ },
  'job-pending': {
    given: [job(nowhere('job-pending'))],
    ask: 'job/x',
    answer: /Job x is waiting for a pod\. Pod x-\S+ does not fit/,
    fix: [labelNode('job-pending')],
  },
  'job-suspended': { given: [job({}, { suspend: true })], ask: 'job/x', answer: /is suspended/ },
  'job-parallelism': { given: [job({}, { parallelism: 0 })], ask: 'job/x', answer: /parallelism is 0/ },
  'job-failed': {
    given: [job({}, { backoffLimit: 0 }, { 'hollow.kubelab.dev/exit-code': '3' })],
    ask: 'job/x',
    answer:
      /Job x has failed\. .* exited with code 3[^]*BackoffLimitExceeded[^]*delete it .* and create it again/,
    fix: [SUGGESTED, ...recreate(job())],
  },
  'job-restarts': {
    given: [
      job({ restartPolicy: 'OnFailure' }, { backoffLimit: 1 }, { 'hollow.kubelab.dev/exit-code': '3' }),
    ],
    ask: 'job/x',
    answer: /Job x has failed\.[^]*BackoffLimitExceeded[^]*Its pods were deleted/,
    fix: [SUGGESTED, job()],
  },
  'job-deadline': {
    given: [job({}, { activeDeadlineSeconds: 1 }, { 'hollow.kubelab.dev/run-seconds': '4' })],
    ask: 'job/x',
    answer: /exceeded its deadline[^]*Raise `activeDeadlineSeconds`/,
    fix: [SUGGESTED, job({}, { activeDeadlineSeconds: 100 }, { 'hollow.kubelab.dev/run-seconds': '4' })],
  },
  'cronjob-suspended': { given: [cronJob({ suspend: true })], ask: 'cj/x', answer: /is suspended/ },
  'cronjob-job': {
    given: [cronJob({ concurrencyPolicy: 'Forbid' }, noAccount)],
    ask: 'cj/x',
    answer: /A Job of CronJob x has a problem\. The API server rejects the pods/,
  },
  'cronjob-schedule': {
    given: [cronJob({ schedule: '0 0 31 2 *' })],
    ask: 'cj/x',
    answer: /never runs[^]*Correct `schedule`/,
    fix: [merge('cj/x', { spec: { schedule: '@every 10s' } })],
  },
  'cronjob-missed': {
    given: [cronJob({ startingDeadlineSeconds: 0 })],
    ask: 'cj/x',
    answer: /missed a start[^]*Raise `startingDeadlineSeconds`, or remove it/,
  },
  'hpa-maximum': {
    given: [
      workload('Deployment', podSpec({ resources: { requests: { memory: '100Mi' } } })),
      ['deploy/x', HEALTHY],
      object('autoscaling/v2', 'HorizontalPodAutoscaler', 'x', {
        spec: {
          maxReplicas: 1,
          scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'x' },
          metrics: [
            {
              type: 'Resource',
              resource: { name: 'memory', target: { type: 'AverageValue', averageValue: '60Mi' } },
            },
          ],
          behavior: { scaleDown: { stabilizationWindowSeconds: 0 } },
        },
      }),
    ],
    ask: 'hpa/x',
    answer: /wants more than its maximum of 1 replica/,
    // A hollow pod's usage equals its requests, so lower the requests to simulate two pods sharing the load.
    fix: [
      SUGGESTED,
      'k wait deploy/x --for=jsonpath={.status.readyReplicas}=2 --timeout=100s',
      'k set resources deploy/x --requests=memory=50Mi',
    ],
  },
  'hpa-target': {
    given: [autoscaler],
    ask: 'hpa/x',
    answer: /cannot scale Deployment x, which does not exist[^]*Create the Deployment/,
    fix: [workload('Deployment', podSpec(cpu('100m')))],
  },
  'hpa-requests': {
    given: [deployment, ['deploy/x', HEALTHY], autoscaler],
    ask: 'hpa/x',
    answer: /the pods do not request cpu/,
  },
  'hpa-zero': {
    given: [workload('Deployment', podSpec(cpu('100m')), { replicas: 0 }), autoscaler],
    ask: 'hpa/x',
    answer: /its target has 0 replicas/,
  },
  'pdb-strict': {
    given: [workload('Deployment', podSpec(), { replicas: 2 }), budget({ minAvailable: 2 })],
    ask: 'pdb/x',
    answer: /blocks evictions and drains because it requires all/,
  },
  'pdb-unhealthy': {
    given: [
      workload('Deployment', nowhere('pdb-unhealthy')),
      budget({ maxUnavailable: 1 }),
      'k scale deploy/x --replicas=2',
    ],
    ask: 'pdb/x',
    answer: /too few of its pods are healthy\. Pod x-\S+ does not fit/,
    fix: [labelNode('pdb-unhealthy')],
  },
  'pdb-overlap': {
    given: [deployment, budget({ maxUnavailable: 1 }), budget({ maxUnavailable: 1 }, 'y')],
    ask: 'pdb/x',
    answer: /budget y selects the same pods/,
  },
  'pdb-selector': {
    given: [budget({ maxUnavailable: 1 })],
    ask: 'pdb/x',
    answer: /protects nothing[^]*create the pods/,
    fix: [deployment],
  },
};

const STORAGE_AND_NETWORK: Record<string, Case> = {
  'pvc-class': {
    given: [claim({ storageClassName: 'none' })],
    ask: 'pvc/x',
    answer: /StorageClass none does not exist[^]*storage classes: .*shared[^]*Recreate the claim/,
    fix: recreate(claim()),
  },
  'pvc-unused': {
    given: [claim({ storageClassName: 'standard' })],
    ask: 'pvc/x',
    answer: /Next: Create a pod that uses the claim/,
    fix: [pod(podSpec({}, usesClaim))],
  },
  'pvc-consumer': {
    given: [claim({ storageClassName: 'standard' }), pod({ ...nowhere('pvc-consumer'), ...usesClaim })],
    ask: 'pvc/x',
    answer: /when a pod that uses it is scheduled\. Pod x does not fit/,
    fix: [labelNode('pvc-consumer')],
  },
  'pvc-provisioner': {
    given: [
      object('storage.k8s.io/v1', 'StorageClass', 'foreign', { provisioner: 'example.com/none' }),
      claim({ storageClassName: 'foreign' }),
    ],
    ask: 'pvc/x',
    answer: /example.com\/none has not created one[^]*another class/,
    fix: recreate(claim()),
  },
  'pvc-volume': {
    given: [claim({ storageClassName: 'pvc-volume', volumeName: 'pvc-volume' })],
    ask: 'pvc/x',
    answer: /which does not exist[^]*Create a PersistentVolume/,
    fix: [volume('pvc-volume')],
  },
  'pvc-released': {
    given: [
      ...released('pvc-released'),
      claim({ storageClassName: 'pvc-released', volumeName: 'pvc-released' }),
    ],
    ask: 'pvc/x',
    answer: /is Released and still reserved[^]*Remove the volume's `claimRef`/,
  },
  'pvc-mismatch': {
    given: [
      volume('pvc-mismatch', { capacity: { storage: '1Ki' } }),
      claim({ storageClassName: 'pvc-mismatch', volumeName: 'pvc-mismatch' }),
    ],
    ask: 'pvc/x',
    answer: /does not match volume pvc-mismatch[^]*Make the volume's class, size/,
    fix: [merge('pv/pvc-mismatch', { spec: { capacity: { storage: '1Mi' } } })],
  },
  'pvc-in-use': {
    given: [claim(), pod(podSpec({}, usesClaim)), ['pod/x', HEALTHY], 'k delete pvc x --wait=false'],
    ask: 'pvc/x',
    answer: /until no pod uses it[^]*pods: x[^]*is destroyed[^]*`kubectl -n pvc-in-use delete pod x`/,
    fix: [SUGGESTED, ['pvc/x', /is kept, because its reclaim policy is Retain/], 'k delete pod x'],
    after: 'gone',
  },
  'pv-released': {
    given: released('pv-released'),
    ask: 'pv/pv-released',
    answer: /is Released: its claim pv-released\/x was deleted/,
  },
  'pv-bound': {
    given: [...released('pv-bound').slice(0, -1), 'k delete pv pv-bound --wait=false'],
    ask: 'pv/pv-bound',
    answer: /pods can use it as before until its claim pv-bound\/x is deleted[^]*is kept/,
    after: 'gone',
  },
  'service-selector': {
    given: [pod(), service({ selector: { app: 'nobody' } })],
    ask: 'svc/x',
    answer:
      /no pod has the labels that it selects\.\n.*app=nobody.*\n.*x has app=x instead.*\nNext: Correct the selector/,
    fix: ['k set selector svc/x app=x'],
  },
  'service-workload': {
    given: [workload('Deployment', podSpec({}, noAccount)), service()],
    ask: 'svc/x',
    answer: /the pods of Deployment x are missing\. The API server rejects the pods/,
  },
  'service-scaled-down': {
    given: [workload('Deployment', podSpec(), { replicas: 0 }), service()],
    ask: 'svc/x',
    answer: /Deployment x is scaled to 0 replicas/,
  },
  'service-policy': {
    given: [
      pod(),
      service(),
      object('networking.k8s.io/v1', 'NetworkPolicy', 'x', { spec: { podSelector: {} } }),
    ],
    ask: 'svc/x',
    answer: /NetworkPolicy x isolates every endpoint[^]*Add an `ingress` rule/,
    fix: [merge('netpol/x', { spec: { ingress: [{ ports: [{ port: 80 }] }] } })],
  },
  'service-pods': {
    given: [pod(nowhere('service-pods')), service()],
    ask: 'svc/x',
    answer: /its pods are not ready\. Pod x does not fit/,
    fix: [labelNode('service-pods')],
  },
  'service-port-name': {
    given: [pod(), service({ ports: [{ port: 80, targetPort: 'web' }] })],
    ask: 'svc/x',
    answer: /a port named web[^]*Correct `targetPort`/,
    fix: [merge('svc/x', { spec: { ports: [{ port: 80, targetPort: 80 }] } })],
  },
  'service-port': {
    given: [pod(podSpec({ ports: [{ containerPort: 8080 }] })), service()],
    ask: 'svc/x',
    answer: /forwards to port 80, which its pods do not declare/,
    fix: [merge('svc/x', { spec: { ports: [{ port: 80, targetPort: 8080 }] } })],
  },
  'service-class': {
    given: [pod(), service({ type: 'LoadBalancer', loadBalancerClass: 'example.com/none' })],
    ask: 'svc/x',
    answer: /no controller serves its class[^]*Install the controller/,
    fix: [publish.replace('ingress/x', 'svc/x')],
  },
  'ingress-service': {
    given: [ingressClass('a'), pod(), ingress('a'), publish],
    ask: 'ing/x',
    answer: /Service ingress-service\/x does not exist[^]*Create the Service/,
    fix: [service()],
  },
  'ingress-port': {
    given: [ingressClass('b'), pod(), service(), ingress('b', 81), publish],
    ask: 'ing/x',
    answer: /has no port 81[^]*Refer to one of its ports/,
    fix: [merge('ing/x', { spec: { defaultBackend: { service: { port: { number: 80 } } } } })],
  },
  'ingress-secret': {
    given: [ingressClass('c'), pod(), service(), ingress('c', 80, { tls: [{ secretName: 'tls' }] }), publish],
    ask: 'ing/x',
    answer: /needs the TLS Secret tls/,
    fix: [
      "k config view --raw -o 'jsonpath={..client-certificate-data}' | base64 -d > CERT_FILE; k config view --raw -o 'jsonpath={..client-key-data}' | base64 -d > KEY_FILE",
      SUGGESTED,
    ],
  },
  'ingress-class': {
    given: [ingressClass('d'), pod(), service(), ingress('absent')],
    ask: 'ing/x',
    answer: /names IngressClass absent, which does not exist[^]*Next: Use /,
    fix: [
      merge('ing/x', { spec: { ingressClassName: 'd' } }),
      ['ing/x', /No ingress controller has given/],
      publish,
    ],
  },
};

const DELETIONS_AND_EXTENSIONS: Record<string, Case> = {
  'ns-finalizer': {
    given: [object('v1', 'ConfigMap', 'x', {}, held), 'k delete ns ns-finalizer --wait=false'],
    ask: 'ns/ns-finalizer',
    answer: /ConfigMap x is stuck in Terminating until its finalizer example.com\/keep is removed/,
    after: 'gone',
  },
  'ns-webhook': {
    given: [
      object('v1', 'ConfigMap', 'x'),
      webhook('ns-webhook', 'DELETE', 'configmaps'),
      'while k delete cm x --dry-run=server; do sleep 0.2; done; k delete ns ns-webhook --wait=false',
    ],
    ask: 'ns/ns-webhook',
    answer: /the deletion of its objects is rejected[^]*delete validatingwebhookconfigurations\/ns-webhook/,
    after: 'gone',
  },
  'ns-spec': {
    given: [
      object('v1', 'Namespace', 'kept', { spec: { finalizers: ['example.com/op'] } }),
      'k delete ns kept --wait=false',
    ],
    ask: 'ns/kept',
    answer:
      /until the finalizer example.com\/op is removed from its spec\.\n {2}spec.finalizers: example.com\/op\n/,
    after: 'gone',
  },
  foreground: {
    given: [
      object('v1', 'Secret', 'x'),
      object('v1', 'ConfigMap', 'child', {}, held),
      own('cm/child', 'v1', 'Secret', 'secret/x'),
      'k delete secret x --cascade=foreground --wait=false',
    ],
    ask: 'secret/x',
    answer: /waiting for ConfigMap child to be deleted\. .*example.com\/keep/,
    after: 'gone',
  },
  'crd-object': {
    given: [
      definition('a.example.com'),
      thing('a.example.com', {}, held),
      'k delete crd things.a.example.com --wait=false',
    ],
    ask: 'crd/things.a.example.com',
    answer: /waiting for Thing x to be deleted\. .*example.com\/keep/,
    after: 'gone',
  },
  'crd-names': {
    given: [
      definition('b.example.com'),
      ['crd/things.b.example.com', HEALTHY],
      definition('b.example.com', 'Thing', undefined, 'others'),
    ],
    ask: 'crd/others.b.example.com',
    answer: /uses a name that another[^]*Deleting a definition also deletes/,
    fix: ['k delete crd things.b.example.com'],
  },
  'custom-false': {
    given: [definition('c.example.com'), thing('c.example.com', conditions('Ready', 'False'))],
    ask: 'things.c.example.com/x',
    answer: /reports Ready=False\.\n.*no database/,
    fix: [merge('things.c.example.com/x', conditions('Ready', 'True'))],
    after: /^unknown: kubelab has no rules for the kind Thing/,
  },
  'custom-dependent': {
    given: [
      definition('d.example.com'),
      thing('d.example.com', conditions('Degraded', 'False')),
      workload('Deployment', podSpec({}, noAccount)),
      own('deploy/x', 'd.example.com/v1', 'Thing', 'things.d.example.com/x'),
    ],
    ask: 'things.d.example.com/x',
    answer: /An object that Thing x owns has a problem\. The API server rejects the pods of Deployment x/,
    after: 'unknown',
  },
  'custom-warning': {
    given: [
      definition('i.example.com'),
      thing('i.example.com', { spec: { database: 'absent' } }),
      object('v1', 'Event', 'x', {
        type: 'Warning',
        reason: 'NoDatabase',
        lastTimestamp: '2000-01-01T00:00:00Z',
        involvedObject: { kind: 'Thing', namespace: 'custom-warning', name: 'x' },
      }),
    ],
    ask: 'things.i.example.com/x',
    answer: /Thing x has Warning events\.\n {2}event NoDatabase/,
    fix: [merge('things.i.example.com/x', { spec: { database: 'main' } })],
    after: 'unknown',
  },
  'custom-old-version': {
    given: [
      definition('e.example.com'),
      definition('e.example.com', 'Old', [version('v1alpha1', true)]),
      object('e.example.com/v1alpha1', 'Old', 'x', {}, held),
      'k delete olds.e.example.com x --wait=false',
    ],
    ask: 'old/x',
    answer: /Old x is stuck in Terminating/,
    after: 'gone',
  },
};

export const CASES = { ...WORKLOADS, ...STORAGE_AND_NETWORK, ...DELETIONS_AND_EXTENSIONS };

const onNode2 = podSpec({}, { nodeSelector: { 'kubernetes.io/hostname': 'node-2' } });
/** The node has 4 CPUs. */
const crowded = [
  pod(podSpec(cpu('100m'), { nodeName: 'node-2' })),
  pod(podSpec(cpu('2'), { nodeName: 'node-2' }), { name: 'y' }),
  ['pod/x', HEALTHY],
  ['pod/y', HEALTHY],
];
const apiService = (group: string) =>
  object('apiregistration.k8s.io/v1', 'APIService', `v1.${group}`, {
    spec: {
      group,
      version: 'v1',
      groupPriorityMinimum: 1,
      versionPriority: 1,
      insecureSkipTLSVerify: true,
      ...missingService,
    },
  });

/** These cases affect the whole cluster, so they run one at a time. */
export const CLUSTER_CASES: Record<string, Case> = {
  'ns-conversion': {
    given: [
      definition('f.example.com'),
      thing('f.example.com'),
      breakConversion('f.example.com'),
      ['crd/things.f.example.com', /cannot convert objects/],
      'k delete ns ns-conversion --wait=false',
    ],
    ask: 'ns/ns-conversion',
    answer: /the conversion webhook of CustomResourceDefinition things.f.example.com is failing/,
    after: 'gone',
  },
  'crd-conversion': {
    given: [
      definition('g.example.com'),
      thing('g.example.com', {}, held),
      breakConversion('g.example.com'),
      'k delete crd things.g.example.com --wait=false',
    ],
    ask: 'crd/things.g.example.com',
    answer:
      /stuck in Terminating because its conversion webhook is failing\.\n {2}Service default\/absent does not exist/,
    fix: [
      SUGGESTED,
      ['crd/things.g.example.com', /waiting for Thing x/],
      merge('things.g.example.com/x', { metadata: { finalizers: null } }),
    ],
    after: 'gone',
  },
  'ns-api': {
    given: [
      apiService('h.example.com'),
      ['apiservice/v1.h.example.com', /is not available.* Service default\/absent does not exist/],
      'k delete ns ns-api --wait=false',
    ],
    ask: 'ns/ns-api',
    answer: /an API group is not responding[^]*delete apiservices.apiregistration.k8s.io\/v1.h.example.com/,
    after: 'gone',
  },
  'pod-resize-less': {
    given: [...crowded, resize('3')],
    ask: 'pod/x',
    answer: /cannot be resized on its node\.\n.*Deferred[^]*Request less in another resize/,
    fix: [resize('200m'), hasCpu('200m'), 'k delete pod y', resize('1m')],
  },
  'pod-resize-room': {
    given: [...crowded, resize('2500m')],
    ask: 'pod/x',
    answer: /cannot be resized on its node[^]*free up resources on its node/,
    fix: ['k delete pod y', hasCpu('2500m'), resize('1m')],
  },
  'node-cordoned': {
    given: ['k cordon node-2', pod(onNode2), ['pod/x', /Next: Uncordon node node-2/]],
    ask: 'node/node-2',
    answer: /is cordoned/,
    fix: [SUGGESTED, ['pod/x', HEALTHY]],
  },
  'pod-taint': {
    given: ['k taint node node-2 reserved:NoSchedule', pod(onNode2)],
    ask: 'pod/x',
    answer: /Add a toleration for reserved, or remove the taint/,
  },
  'pod-evicted': {
    given: [pod(onNode2), ['pod/x', HEALTHY], 'k taint node node-2 repair:NoExecute'],
    ask: 'pod/x',
    answer: /^gone: Pod x was evicted by a NoExecute taint[^]*A toleration lets a pod stay/,
    fix: [
      pod({ ...onNode2, tolerations: [{ key: 'repair', operator: 'Exists' }] }),
      ['pod/x', HEALTHY],
      'k taint node node-2 repair-',
    ],
  },
  'blocked-leases': {
    given: [
      object('admissionregistration.k8s.io/v1', 'ValidatingWebhookConfiguration', 'all', {
        webhooks: [
          {
            name: 'all.example.com',
            admissionReviewVersions: ['v1'],
            sideEffects: 'None',
            clientConfig: { service: { namespace: 'default', name: 'absent' } },
            rules: [{ operations: ['*'], apiGroups: ['*'], apiVersions: ['*'], resources: ['*'] }],
          },
        ],
      }),
    ],
    ask: 'node/node-1',
    answer: /cannot renew their Leases, because webhook all.example.com/,
  },
  'no-scheduler': {
    given: ['kubelab kill scheduler-1', pod()],
    ask: 'pod/x',
    answer: /No scheduler is running[^]*`kubelab start scheduler-1`/,
    fix: ['kubelab start scheduler-1'],
  },
  'node-killed': {
    given: [
      pod(onNode2),
      ['pod/x', HEALTHY],
      'kubelab kill node-2',
      ['pod/x', /node node-2, which is not ready|only its kubelet can confirm/],
    ],
    ask: 'node/node-2',
    answer: /Node node-2 is not ready because its kubelet is not reporting/,
  },
  'volume-lost': {
    given: [
      'kubelab start node-2',
      ['node/node-2', HEALTHY],
      'k cordon node-1',
      workload('StatefulSet', podSpec(), {
        volumeClaimTemplates: [
          { metadata: { name: 'd' }, spec: claimSpec({ storageClassName: 'standard' }) },
        ],
      }),
      ['sts/x', HEALTHY],
      'k uncordon node-1',
      'kubelab kill node-2',
    ],
    ask: 'node/node-2',
    answer: /gone for good[^]*the data of claim [^.]*volume-lost\/d-x-0[^.]* is lost/,
    fix: [
      'k taint node node-2 node.kubernetes.io/out-of-service=nodeshutdown:NoExecute',
      ['pod/x-0', /is waiting for a volume[^]*delete the claim and then its pod/],
      'k delete pvc d-x-0',
      'k delete pod x-0',
      ['sts/x', HEALTHY],
    ],
    after: /^problem: (?![^]*gone for good)/,
  },
  'no-controller': {
    given: ['kubelab kill controller-manager-1', deployment],
    ask: 'deploy/x',
    answer: /No controller manager is running/,
  },
};

/**
 * A case with a failing conversion webhook. The webhook is configured by URL, so `why` has no Service to
 * examine. Only the InstanceDeletionFailed condition reveals the failure.
 */
export const failingConversion = (url: string): Case => ({
  given: [
    definition('j.example.com'),
    thing('j.example.com'),
    breakConversion('j.example.com', { url }),
    'while k get things.v2.j.example.com x; do sleep 0.2; done; k delete crd things.j.example.com --wait=false',
  ],
  ask: 'crd/things.j.example.com',
  answer: /its conversion webhook is failing\.\n.*InstanceDeletionFailed/,
  after: 'gone',
});
