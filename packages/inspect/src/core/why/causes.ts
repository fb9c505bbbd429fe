/**
 * Every value of `cause`. Scripts read these names, so they must not change. The reference is generated from
 * this table.
 */

/** How a scan treats each severity, in the words of the reference. */
export const SEVERITIES = {
  problem: 'problem',
  brief: 'in progress at first, then a problem',
  routine: "note for a workload's pod, otherwise a problem",
  warning: 'possible problem',
  note: 'note',
  none: 'not reported',
} as const;

interface Row {
  readonly severity: keyof typeof SEVERITIES;
  readonly meaning: string;
  /** The kinds for which this state is usually intended, so that it is only a note. */
  readonly noteFor?: readonly string[];
  /** True if the cause only says how a program failed, and not why. */
  readonly isSymptom?: true;
}

const withSeverity =
  (severity: Row['severity']) =>
  (meaning: string, more?: Pick<Row, 'noteFor' | 'isSymptom'>): Row => ({ severity, meaning, ...more });
const [problem, brief, routine, warning, note, none] = [
  withSeverity('problem'),
  withSeverity('brief'),
  withSeverity('routine'),
  withSeverity('warning'),
  withSeverity('note'),
  withSeverity('none'),
];
const BUDGET = 'PodDisruptionBudget';

export const CAUSES = {
  address: problem(
    'A container is configured with a wrong Service name or port, or a Gateway has no address',
  ),
  'api-group': brief('An aggregated API does not respond'),
  authorizer: problem('An authorizer other than RBAC denies the request'),
  backend: problem('A route has no usable backend'),
  budget: note('A disruption budget allows no evictions'),
  certificate: problem('A certificate is invalid, expired or for another name'),
  claim: problem('A PersistentVolumeClaim is missing or has no volume'),
  class: problem(
    "An IngressClass or GatewayClass is missing or not accepted, or another ingress controller has taken the nodes' ports",
  ),
  client: problem('The pod that would send the request is not running'),
  completed: none('A pod has finished successfully'),
  concurrency: note('A CronJob skips runs while a Job is running'),
  condition: brief("An object's status reports a failure"),
  configmap: problem('A ConfigMap or one of its keys is missing'),
  content: problem("A namespace's objects cannot be deleted"),
  controller: brief('No controller has acted on the object', { noteFor: [BUDGET] }),
  conversion: problem('A conversion webhook fails'),
  cordoned: note('A node is cordoned'),
  cpu: problem('A container is throttled at its CPU limit'),
  crash: problem('A container exits', { isSymptom: true }),
  deadline: problem('A pod, Job or CronJob has missed a deadline'),
  deleted: problem('A pod was deleted'),
  'disk-full': problem('The disk that holds the lab is full'),
  device: problem("A pod's devices cannot be prepared"),
  'device-taint': problem("A pod was evicted by a device's taint"),
  dns: problem("A pod's DNS settings keep it from resolving a name in its log"),
  'dns-name': problem("A request's host name does not resolve"),
  'dns-policy': problem('The client does not use cluster DNS'),
  drain: routine('A pod was evicted through the API'),
  ending: problem('An object is being deleted'),
  endpoints: problem('A request finds no ready endpoint'),
  'etcd-full': problem('etcd has exceeded its storage quota, and rejects writes'),
  failed: problem('A pod or Job has failed'),
  finalizer: brief('A finalizer blocks a deletion'),
  forbidden: problem("A container's log shows a Forbidden request"),
  frozen: problem('A save, backup or reset has frozen a pod'),
  gate: problem('A pod has scheduling gates'),
  'headless-port': problem('A request uses a port that a headless Service does not translate'),
  hostname: problem('A route and its listener share no host name'),
  image: problem('An image cannot be pulled'),
  'image-source': note('An image came from an unexpected source'),
  init: problem('An init container does not exit', { isSymptom: true }),
  'ip-family': problem("The client has no address in the destination's IP family"),
  'kube-proxy': problem('kube-proxy fails its health check'),
  kubelet: problem("The kubelet's systemd unit is stopped or failing"),
  lease: problem('No component can renew its Lease'),
  limit: note('An autoscaler is at its maximum'),
  'listen-address': problem('A program listens on another address than the request uses'),
  listener: problem('A listener is invalid, or does not accept a route'),
  'load-balancer': problem('A LoadBalancer Service has no external address'),
  log: warning('A ready container logs errors'),
  member: problem('A process of the lab is not running'),
  memory: problem('A container was OOM-killed'),
  metrics: brief('An autoscaler gets no metrics'),
  names: problem("A CRD's names conflict with those of another resource"),
  'network-policy': problem('A NetworkPolicy blocks a connection'),
  'no-listener': problem("Nothing listens on a request's port"),
  'no-nodes': problem('No node suits a DaemonSet. If no node has the labels that it selects, this is a note'),
  node: problem('A node is missing or not ready'),
  'node-deleted': problem("A pod's node was deleted"),
  'node-port': problem("No Service has a request's node port"),
  'node-pressure': problem('A node is short of memory, disk space or process IDs'),
  'node-shutdown': routine("A pod's node shut down"),
  outdated: problem('A failing pod has an old template and is not replaced'),
  overlap: problem('Two disruption budgets select the same pods'),
  parent: problem("A route's Gateway is missing"),
  paused: problem('A paused Deployment has an unfinished rollout'),
  permission: problem('A container is denied access to a volume or its root file system'),
  port: problem("A Service's port does not match its pods or an object that refers to it"),
  'port-conflict': problem('Two containers of a pod use the same port'),
  preemption: routine('A pod was preempted'),
  probe: problem('A container fails a probe', { isSymptom: true }),
  protocol: problem("A Service's port is for another protocol than the request uses"),
  quota: note('A ResourceQuota is used up'),
  'rbac-api-group': problem('An RBAC rule lacks the API group'),
  'rbac-binding': problem('No binding lists the user'),
  'rbac-name': problem("An RBAC rule's `resourceNames` exclude the request"),
  'rbac-resource': problem('No RBAC rule lists the resource'),
  'rbac-role': problem("A binding's role is missing"),
  'rbac-scope': problem('A Role or RoleBinding does not apply in the required scope'),
  'rbac-subject': problem('A binding names a missing or different subject'),
  'rbac-url': problem('An RBAC rule lacks the non-resource URL'),
  'rbac-verb': problem('An RBAC rule lacks the verb'),
  'readiness-gate': brief('A pod waits for a readiness gate'),
  reclaim: problem('A volume was not reclaimed'),
  'reference-grant': problem('A reference to another namespace has no ReferenceGrant'),
  refused: problem("The API server or a node rejects a workload's objects"),
  released: problem('A volume is reserved for a deleted claim', { noteFor: ['PersistentVolume'] }),
  requests: problem("An autoscaler's pods lack resource requests"),
  resize: problem('A pod or claim cannot be resized'),
  restart: note('A container has restarted and is running again'),
  route: problem('No route serves a request or a Gateway', { noteFor: ['Gateway'] }),
  running: note('A Job has been running for a while'),
  runtime: problem("The container runtime's systemd unit is stopped or failing"),
  sandbox: problem("A pod's sandbox cannot be created"),
  schedule: problem("A CronJob's schedule is invalid"),
  scheduler: problem('No scheduler acts on a pod, or the scheduler fails'),
  secret: problem('A Secret or one of its keys is missing'),
  selector: problem('A selector matches no pods, or those of another autoscaler', { noteFor: [BUDGET] }),
  service: problem('A backend Service is missing'),
  'service-port': problem("A Service does not have a request's port"),
  sidecar: warning('A container keeps running after another one of its pod has completed'),
  signer: problem("A signer has not issued a pod's certificate"),
  'source-range': problem("A load balancer does not admit the client's address"),
  start: problem('A container cannot be started'),
  starting: problem('An object is not ready yet', { isSymptom: true, noteFor: [BUDGET] }),
  'storage-limit': problem(
    'A pod was evicted for exceeding a storage limit, or a container has no space left',
  ),
  strategy: note('An update strategy keeps old pods'),
  surge: problem('A rollout cannot place a new pod until it removes an old one'),
  suspended: note('A Job or CronJob is suspended'),
  taint: routine("A pod was evicted by a node's taint"),
  target: problem("An autoscaler's target is missing or cannot be scaled"),
  'traffic-policy': problem('A `Local` traffic policy leaves a request without an endpoint'),
  'trust-bundle': problem("A pod's ClusterTrustBundle is missing"),
  unschedulable: problem('A pod fits on no node'),
  unused: note('A claim waits for its first pod'),
  versions: problem('A CRD serves no version'),
  volume: problem('A volume cannot be attached or mounted'),
  warning: problem('An object has Warning events'),
  watch: problem("A component's watches keep failing"),
  webhook: problem(
    "A webhook or policy blocks the renewal of Leases, or the deletion of a namespace's objects",
  ),
  workload: problem('A workload runs no pods', {
    noteFor: ['Service', 'HorizontalPodAutoscaler', BUDGET, 'PersistentVolumeClaim'],
  }),
} satisfies Record<string, Row>;

export type Cause = keyof typeof CAUSES;
