/**
 * A scene is a cluster and a question about it. This file answers the question, and builds the objects that
 * scenes share.
 */
import { discoverResources } from '@kubelab/api/discovery';
import { must } from '@kubelab/component-base';
import { predictRoute } from '../../../ingress/src/predict.ts';
import { accessQuestion, explainAccess, impersonated, readPolicy } from '../core/forbidden/index.ts';
import { ROLE_BINDINGS, ROLES } from '../core/forbidden/policy.ts';
import { followRequest, renderPath } from '../core/path/follow.ts';
import { diagnose, gather, pathOf, renderDiagnosis, type Subject } from '../core/why/index.ts';
import { ACCOUNTS, INGRESS_CLASSES, INGRESSES, NETWORK_POLICIES, PODS } from '../core/why/kinds.ts';
import { app, cluster, conditions, make, NOW, type Stored } from './fake-cluster.ts';

export interface Scene {
  /** `KIND/NAME`, `POD --to URL`, `--to URL`, or `can-i VERB RESOURCE` for the ServiceAccount `app`. */
  readonly question: string;
  readonly objects: readonly Stored[];
  readonly forbidden?: RegExp;
}

export function scene(question: string, ...objects: (Stored | readonly Stored[])[]): Scene {
  return { question, objects: objects.flat() };
}

export function subjectFor({ kind, metadata: { namespace, name } }: Stored): Subject {
  return { ...kind, namespace, name };
}

export async function answer({ question, objects, forbidden = /^$/ }: Scene) {
  const { read, readText, all } = cluster(objects, { forbidden });
  const [client, to] = question.split(/ ?--to /);
  if (to !== undefined) {
    const from = client ? { namespace: 'n', name: client } : undefined;
    const path = await followRequest(read, { from, to, readText, predictRoute }, NOW);
    return { outcome: path.outcome, advice: path, text: renderPath(path) };
  }
  const [word, verb = '', target = ''] = question.split(' ');
  const diagnosis = await (async () => {
    if (word !== 'can-i') {
      const asked = all.find(({ kind, metadata }) => `${kind.kind}/${metadata.name}` === question);
      return diagnose(await gather(read, subjectFor(must(asked)), NOW, readText));
    }
    const policy = await readPolicy({
      list: async (kind) => must(await read<{ items: never[] }>(pathOf(kind, undefined))).items,
    });
    const request = accessQuestion(
      { verb, target, subresource: '', namespace: 'n' },
      await discoverResources(read),
    );
    return explainAccess(policy, impersonated('system:serviceaccount:n:app', []), request, {
      allowed: false,
    });
  })();
  return { outcome: diagnosis.outcome, advice: diagnosis.explanation, text: renderDiagnosis(diagnosis) };
}

export const kind = (group: string, resource: string, name: string) => ({
  group,
  version: 'v1',
  resource,
  kind: name,
});

/** An application with one replica. */
export const one = (name: string, options: Parameters<typeof app>[1] = {}) =>
  app(name, { replicas: 1, ...options });
export const waiting = (reason: string, message = '') => ({
  ready: false,
  state: { waiting: { reason, message } },
});
export const pending = (name: string, message: string, spec = {}, metadata = {}) =>
  make(
    PODS,
    name,
    {
      spec: { containers: [{ name: 'c' }], ...spec },
      status: conditions('PodScheduled', 'False', { message }),
    },
    metadata,
  );
export const policy = (name: string, spec: object) =>
  make(NETWORK_POLICIES, 'p', { spec: { podSelector: { matchLabels: { app: name } }, ...spec } });
export const ingressClass = (name: string) =>
  make(INGRESS_CLASSES, name, { spec: { controller: 'kubelab.io/ingress' } });

/** An Ingress for the Service `a`, with its class. */
export function ingress(spec = {}, path = {}): Stored[] {
  const backend = { service: { name: 'a', port: { number: 80 } } };
  const rules = [{ host: 'a.test', http: { paths: [{ path: '/', pathType: 'Prefix', backend, ...path }] } }];
  const status = { loadBalancer: { ingress: [{ ip: '192.0.2.2' }] } };
  return [
    make(INGRESSES, 'a', { spec: { ingressClassName: 'own', rules, ...spec }, status }),
    ingressClass('own'),
  ];
}

/** The ServiceAccount `app`, bound to a Role with one rule. */
export function granted(rule = {}, binding = {}): Stored[] {
  const subjects = [{ kind: 'ServiceAccount', name: 'app' }];
  return [
    make(ACCOUNTS, 'app'),
    make(ROLES, 'reader', { rules: [{ apiGroups: [''], resources: ['pods'], verbs: ['get'], ...rule }] }),
    make(ROLE_BINDINGS, 'reader', { roleRef: { kind: 'Role', name: 'reader' }, subjects, ...binding }),
  ];
}
