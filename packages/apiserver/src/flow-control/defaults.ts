import type {
  FlowcontrolV1Subject,
  FlowSchema,
  PolicyRulesWithSubjects,
  PriorityLevelConfiguration,
  ResourcePolicyRule,
} from '@kubelab/api';

const API_VERSION = 'flowcontrol.apiserver.k8s.io/v1';
const annotations: Record<string, string> = { 'apf.kubernetes.io/autoupdate-spec': 'true' };

type Level = [name: string, shares: number, lendablePercent: number, queues: number, handSize: number];

/** Upstream's priority levels: their shares of the server's capacity, and the length of their queues. */
const LIMITED: readonly Level[] = [
  ['system', 30, 33, 64, 6],
  ['node-high', 40, 25, 64, 6],
  ['leader-election', 10, 0, 16, 4],
  ['workload-high', 40, 50, 128, 6],
  ['workload-low', 100, 90, 128, 6],
  ['global-default', 20, 50, 128, 6],
];
const QUEUE_LENGTH = 50;

export function defaultPriorityLevels(): PriorityLevelConfiguration[] {
  const level = (name: string, spec: PriorityLevelConfiguration['spec']) => ({
    kind: 'PriorityLevelConfiguration',
    apiVersion: API_VERSION,
    metadata: { name, annotations } as PriorityLevelConfiguration['metadata'],
    spec,
  });
  return [
    level('exempt', { type: 'Exempt', exempt: { nominalConcurrencyShares: 0, lendablePercent: 0 } }),
    level('catch-all', {
      type: 'Limited',
      limited: { nominalConcurrencyShares: 5, lendablePercent: 0, limitResponse: { type: 'Reject' } },
    }),
    ...LIMITED.map(([name, nominalConcurrencyShares, lendablePercent, queues, handSize]) => {
      const queuing = { queues, handSize, queueLengthLimit: QUEUE_LENGTH };
      const limitResponse = { type: 'Queue', queuing };
      return level(name, {
        type: 'Limited',
        limited: { nominalConcurrencyShares, lendablePercent, limitResponse },
      });
    }),
  ];
}

const groups = (...names: string[]): FlowcontrolV1Subject[] =>
  names.map((name) => ({ kind: 'Group', group: { name } }));
const users = (...names: string[]): FlowcontrolV1Subject[] =>
  names.map((name) => ({ kind: 'User', user: { name } }));
const systemAccounts: FlowcontrolV1Subject[] = [
  { kind: 'ServiceAccount', serviceAccount: { namespace: 'kube-system', name: '*' } },
];
const allUsers = groups('system:unauthenticated', 'system:authenticated');

const resources = (
  verbs: string[],
  apiGroups: string[],
  names: string[],
  clusterScope = true,
): ResourcePolicyRule => ({
  verbs,
  apiGroups,
  resources: names,
  namespaces: ['*'],
  ...(clusterScope ? { clusterScope } : {}),
});
const everything = {
  resourceRules: [resources(['*'], ['*'], ['*'])],
  nonResourceRules: [{ verbs: ['*'], nonResourceURLs: ['*'] }],
};

type Rule = Omit<PolicyRulesWithSubjects, 'subjects'>;

const probes = { nonResourceRules: [{ verbs: ['get'], nonResourceURLs: ['/healthz', '/readyz', '/livez'] }] };
const leases = (verbs: string[]) => resources(verbs, ['coordination.k8s.io'], ['leases'], false);
const elections = { resourceRules: [leases(['get', 'create', 'update'])] };
const heartbeats = { resourceRules: [resources(['*'], [''], ['nodes', 'nodes/status']), leases(['*'])] };

const controllerManager = users('system:kube-controller-manager');
const scheduler = users('system:kube-scheduler');
const candidates = [...controllerManager, ...scheduler, ...systemAccounts];

/** One default FlowSchema. If `rule` is omitted, the FlowSchema matches all requests from its subjects. */
type Row = [
  name: string,
  level: string,
  precedence: number,
  by: 'ByUser' | 'ByNamespace' | undefined,
  subjects: FlowcontrolV1Subject[],
  rule?: Rule,
];

const SCHEMAS: readonly Row[] = [
  ['exempt', 'exempt', 1, undefined, groups('system:masters')],
  ['probes', 'exempt', 2, undefined, allUsers, probes],
  ['system-leader-election', 'leader-election', 100, 'ByUser', candidates, elections],
  ['system-node-high', 'node-high', 400, 'ByUser', groups('system:nodes'), heartbeats],
  ['system-nodes', 'system', 500, 'ByUser', groups('system:nodes')],
  ['kube-controller-manager', 'workload-high', 800, 'ByNamespace', controllerManager],
  ['kube-scheduler', 'workload-high', 800, 'ByNamespace', scheduler],
  ['kube-system-service-accounts', 'workload-high', 900, 'ByNamespace', systemAccounts],
  ['service-accounts', 'workload-low', 9000, 'ByUser', groups('system:serviceaccounts')],
  ['global-default', 'global-default', 9900, 'ByUser', allUsers],
  ['catch-all', 'catch-all', 10_000, 'ByUser', allUsers],
];

/** Returns upstream's default FlowSchemas, which assign requests to priority levels. */
export function defaultFlowSchemas(): FlowSchema[] {
  return SCHEMAS.map(([name, level, matchingPrecedence, by, subjects, rule = everything]) => ({
    kind: 'FlowSchema',
    apiVersion: API_VERSION,
    metadata: { name, annotations } as FlowSchema['metadata'],
    spec: {
      priorityLevelConfiguration: { name: level },
      matchingPrecedence,
      ...(by === undefined ? {} : { distinguisherMethod: { type: by } }),
      rules: [{ subjects, ...rule }],
    },
  }));
}
