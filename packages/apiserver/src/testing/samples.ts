/**
 * One valid object of every stored kind that needs no key or certificate, keyed by `plural.group` (only the
 * plural for the core group).
 */
const podSpec = { containers: [{ name: 'c', image: 'i' }] };
const labels = { app: 'web' };
const selector = { matchLabels: labels };
const template = { metadata: { labels }, spec: podSpec };
const rule = { operations: ['CREATE'], apiGroups: [''], apiVersions: ['v1'], resources: ['pods'] };
const webhook = {
  name: 'check.example.com',
  admissionReviewVersions: ['v1'],
  sideEffects: 'None',
  rules: [rule],
  failurePolicy: 'Ignore',
  // No server backs this webhook, but its failure policy lets requests pass, and its selector matches no
  // object.
  objectSelector: { matchLabels: { never: 'so' } },
  clientConfig: { service: { name: 's', namespace: 'default', path: '/check' } },
};
const claim = { devices: { requests: [{ name: 'gpu', exactly: { deviceClassName: 'gpu.example.com' } }] } };
const volumeClaim = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } };

export const SAMPLES: Readonly<Record<string, object>> = {
  configmaps: { data: { a: 'b' } },
  endpoints: { subsets: [{ addresses: [{ ip: '10.1.1.1' }], ports: [{ port: 80 }] }] },
  events: { involvedObject: { kind: 'Pod', namespace: 'surface', name: 'x' }, reason: 'R', message: 'm' },
  limitranges: { spec: { limits: [{ type: 'Container', max: { cpu: '64' } }] } },
  namespaces: {},
  nodes: {},
  persistentvolumeclaims: { spec: volumeClaim },
  persistentvolumes: {
    spec: { accessModes: ['ReadWriteOnce'], capacity: { storage: '1Gi' }, hostPath: { path: '/x' } },
  },
  pods: { spec: podSpec },
  podtemplates: { template },
  replicationcontrollers: { spec: { selector: labels, template } },
  resourcequotas: { spec: { hard: { 'count/leases.coordination.k8s.io': '500' } } },
  secrets: { stringData: { a: 'b' } },
  serviceaccounts: {},
  services: { spec: { ports: [{ port: 80 }] } },
  'mutatingadmissionpolicies.admissionregistration.k8s.io': {
    spec: {
      matchConstraints: { resourceRules: [rule] },
      failurePolicy: 'Ignore',
      reinvocationPolicy: 'Never',
      mutations: [
        {
          patchType: 'ApplyConfiguration',
          applyConfiguration: { expression: 'Object{spec: Object.spec{}}' },
        },
      ],
    },
  },
  'mutatingadmissionpolicybindings.admissionregistration.k8s.io': { spec: { policyName: 'p' } },
  'mutatingwebhookconfigurations.admissionregistration.k8s.io': { webhooks: [webhook] },
  'validatingadmissionpolicies.admissionregistration.k8s.io': {
    spec: { matchConstraints: { resourceRules: [rule] }, validations: [{ expression: 'true' }] },
  },
  'validatingadmissionpolicybindings.admissionregistration.k8s.io': {
    spec: { policyName: 'p', validationActions: ['Deny'] },
  },
  'validatingwebhookconfigurations.admissionregistration.k8s.io': { webhooks: [webhook] },
  'customresourcedefinitions.apiextensions.k8s.io': {
    spec: {
      group: 'example.com',
      names: { plural: 'samples', kind: 'Sample' },
      scope: 'Namespaced',
      versions: [
        { name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: { type: 'object' } } },
      ],
    },
  },
  'apiservices.apiregistration.k8s.io': {
    spec: { group: 'g.example.com', version: 'v1', groupPriorityMinimum: 100, versionPriority: 10 },
  },
  'controllerrevisions.apps': { revision: 1, data: { spec: {} } },
  'daemonsets.apps': { spec: { selector, template } },
  'deployments.apps': { spec: { selector, template } },
  'replicasets.apps': { spec: { selector, template } },
  'statefulsets.apps': {
    spec: {
      selector,
      template,
      serviceName: 's',
      volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: volumeClaim }],
    },
  },
  'horizontalpodautoscalers.autoscaling': {
    spec: { maxReplicas: 3, scaleTargetRef: { kind: 'Deployment', name: 'web', apiVersion: 'apps/v1' } },
  },
  'cronjobs.batch': {
    spec: {
      schedule: '0 * * * *',
      jobTemplate: { spec: { template: { spec: { ...podSpec, restartPolicy: 'Never' } } } },
    },
  },
  'jobs.batch': { spec: { template: { spec: { ...podSpec, restartPolicy: 'Never' } } } },
  'leases.coordination.k8s.io': { spec: { holderIdentity: 'me', leaseDurationSeconds: 10 } },
  'endpointslices.discovery.k8s.io': {
    addressType: 'IPv4',
    endpoints: [{ addresses: ['10.1.1.1'] }],
    ports: [{ port: 80 }],
  },
  'events.events.k8s.io': {
    eventTime: '2026-01-31T09:00:00.000000Z',
    reportingController: 'example.com/c',
    reportingInstance: 'c-1',
    action: 'Do',
    reason: 'R',
    type: 'Normal',
    regarding: { kind: 'Pod', namespace: 'surface', name: 'x' },
  },
  'flowschemas.flowcontrol.apiserver.k8s.io': {
    spec: {
      priorityLevelConfiguration: { name: 'global-default' },
      rules: [
        {
          subjects: [{ kind: 'User', user: { name: '*' } }],
          resourceRules: [{ verbs: ['*'], apiGroups: ['*'], resources: ['*'], namespaces: ['*'] }],
        },
      ],
    },
  },
  'prioritylevelconfigurations.flowcontrol.apiserver.k8s.io': {
    spec: { type: 'Limited', limited: { limitResponse: { type: 'Queue', queuing: {} } } },
  },
  'ingressclasses.networking.k8s.io': { spec: { controller: 'example.com/c' } },
  'ingresses.networking.k8s.io': {
    spec: { defaultBackend: { service: { name: 's', port: { number: 80 } } } },
  },
  'ipaddresses.networking.k8s.io': {
    spec: { parentRef: { resource: 'services', namespace: 'default', name: 's' } },
  },
  'networkpolicies.networking.k8s.io': { spec: { podSelector: {} } },
  'servicecidrs.networking.k8s.io': { spec: { cidrs: ['10.200.0.0/24'] } },
  'runtimeclasses.node.k8s.io': { handler: 'h' },
  'poddisruptionbudgets.policy': { spec: { minAvailable: 1, selector } },
  'clusterrolebindings.rbac.authorization.k8s.io': {
    roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'view' },
  },
  'clusterroles.rbac.authorization.k8s.io': { rules: [] },
  'rolebindings.rbac.authorization.k8s.io': {
    roleRef: { apiGroup: 'rbac.authorization.k8s.io', kind: 'ClusterRole', name: 'view' },
  },
  'roles.rbac.authorization.k8s.io': { rules: [] },
  'deviceclasses.resource.k8s.io': { spec: {} },
  'devicetaintrules.resource.k8s.io': {
    spec: {
      deviceSelector: { driver: 'gpu.example.com' },
      taint: { key: 'example.com/worn', effect: 'NoSchedule' },
    },
  },
  'resourceclaims.resource.k8s.io': { spec: claim },
  'resourceclaimtemplates.resource.k8s.io': { spec: { spec: claim } },
  'resourceslices.resource.k8s.io': {
    spec: {
      driver: 'gpu.example.com',
      nodeName: 'n',
      pool: { name: 'n', generation: 1, resourceSliceCount: 1 },
      devices: [{ name: 'd' }],
    },
  },
  'priorityclasses.scheduling.k8s.io': { value: 5 },
  'csidrivers.storage.k8s.io': { spec: {} },
  'csinodes.storage.k8s.io': { spec: { drivers: [{ name: 'd.example.com', nodeID: 'n' }] } },
  'csistoragecapacities.storage.k8s.io': { storageClassName: 'fast' },
  'storageclasses.storage.k8s.io': { provisioner: 'example.com/p' },
  'volumeattachments.storage.k8s.io': {
    spec: { attacher: 'd.example.com', nodeName: 'n', source: { persistentVolumeName: 'pv' } },
  },
  'volumeattributesclasses.storage.k8s.io': { driverName: 'd.example.com', parameters: { a: 'b' } },
  'storageversionmigrations.storagemigration.k8s.io': {
    spec: { resource: { group: 'apps', resource: 'deployments' } },
  },
};
