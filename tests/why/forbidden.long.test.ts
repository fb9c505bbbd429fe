import assert from 'node:assert/strict';
import { after, before, suite, test } from 'node:test';
import { must } from '@kubelab/component-base';
import {
  type Diagnosis,
  diagnose,
  gather,
  pathOf,
  renderDiagnosis,
  renderScan,
  scan,
} from '@kubelab/inspect/why';
import { installedKubectls, TestLab } from '../support/lab.ts';
import { expectWarnings, FAILING_PODS } from '../support/logged-errors.ts';
import { Asker } from './asker.ts';

// Some applications crash because their requests are forbidden.
expectWarnings(FAILING_PODS);

const apiVersion = 'rbac.authorization.k8s.io/v1';
const metadata = { name: 'reader' };
const APP = { kind: 'ServiceAccount', name: 'app' };
const account = { apiVersion: 'v1', kind: APP.kind, metadata: { name: APP.name } };
const rule = (resources: string, more = {}) => ({
  apiGroups: [''],
  resources: resources.split(' '),
  verbs: ['get', 'list'],
  ...more,
});
const role = (...rules: object[]) => ({ apiVersion, kind: 'Role', metadata, rules });
const binding = (subject = {}, roleRef = {}) => ({
  apiVersion,
  kind: 'RoleBinding',
  metadata,
  subjects: [{ ...APP, ...subject }],
  roleRef: { kind: 'Role', ...metadata, ...roleRef },
});
const bound = (...rules: object[]) => [role(...rules), binding()];
const pods = role(rule('pods'));

/**
 * The objects, the forbidden request, its explanation, and that of the binding if the objects alone show the
 * mistake.
 */
const CASES: Record<string, readonly [object[], string, RegExp, RegExp?]> = {
  group: [bound(rule('deployments')), 'list deploy', /lacks "apps" in apiGroups/, /in the API group "apps"/],
  mixed: [
    bound(rule('pods jobs')),
    'list jobs.batch',
    /lacks "batch" in apiGroups/,
    /in the API group "batch"/,
  ],
  singular: [bound(rule('Pod')), 'list pods', /lacks "pods" in resources/, /says "Pod"/],
  subject: [
    [pods, binding({ namespace: 'default' })],
    'list pods',
    /names ServiceAccount default\/app, not ServiceAccount subject\/app/,
    /default\/app, which does not exist/,
  ],
  user: [[pods, binding({ kind: 'User' })], 'list pods', /names User app, not ServiceAccount/],
  typo: [
    [pods, binding({}, { name: 'raeder' })],
    'list pods',
    /Role raeder, which does not exist/,
    /nearest: Role \S+\/reader/,
  ],
  kind: [
    [binding({}, { name: 'view' })],
    'list pods',
    /Role view, which does not exist/,
    /nearest: ClusterRole view/,
  ],
  taken: [[binding({}, { name: 'app-list-pods' })], 'list pods', /create role app-list-pods-2 /],
  log: [
    bound(rule('secrets'), rule('pods')),
    'get pods --subresource=log',
    /lacks "pods\/log" in resources[^]*\["pods"\]/,
  ],
  scale: [
    [binding({}, { kind: 'ClusterRole', name: 'view' })],
    'patch deploy/web --subresource=scale',
    /lacks "patch" in verbs\.\n/,
  ],
  nodes: [bound(rule('nodes')), 'list nodes -A', /nodes are cluster-scoped/, /they are cluster-scoped/],
  all: [bound(rule('pods')), 'list pods -A', /a request for all namespaces needs a ClusterRole/],
  name: [
    bound(rule('secrets', { resourceNames: ['a'] })),
    "get secret/it's",
    /lacks "it's" in resourceNames/,
  ],
  url: [[], 'get /metrics', /cannot get \/metrics\. No binding lists it as a subject/],
  special: [[], 'impersonate sa/default', /No binding lists it as a subject/],
};

suite('kubelab why explains Forbidden', {
  skip: installedKubectls([]).size === 0 && 'no kubectl is installed',
}, () => {
  const lab = new TestLab('forbidden');
  lab.leavesFaults = true;
  let asker: Asker;
  before(async () => {
    await lab.ok(['up', '--light', '--driver', 'hollow', '--nodes', '1']);
    asker = await Asker.of(lab);
  });
  after(async () => {
    asker?.client.close();
    await lab.remove();
  });

  const asApp = (namespace: string, request: string) => [
    ...request.split(' '),
    '-n',
    namespace,
    `--as=system:serviceaccount:${namespace}:app`,
  ];
  const kubectlAllows = async (words: string[]) =>
    (await lab.kubectl(['auth', 'can-i', ...words])).stdout === 'yes\n';
  const why = (words: string[]) => lab.ok(['why', 'can-i', ...words]);
  const stage = (name: string, objects: object[]) =>
    asker.run([{ apiVersion: 'v1', kind: 'Namespace', metadata: { name } }, account, ...objects], name);
  async function rulesOfApp(namespace: string): Promise<Set<string>> {
    const table = await lab.kubectlOk(['auth', 'can-i', ...asApp(namespace, '--list')]);
    return new Set(table.replace(/ +/g, ' ').split('\n'));
  }

  test('every default role, binding and ServiceAccount is healthy', async () => {
    const answers = new Map<string, Promise<unknown>>();
    const read = <T>(path: string) =>
      answers.set(path, answers.get(path) ?? asker.read(path)).get(path) as Promise<T>;
    for (const kind of ['role', 'clusterrole', 'rolebinding', 'clusterrolebinding', 'sa']) {
      const subject = await asker.subject(`${kind}/`, '');
      const { items } = await read<{ items: { metadata: object }[] }>(pathOf(subject, undefined));
      assert.ok(items.length > 0);
      for (const item of items) {
        const found = diagnose(await gather(read, { ...subject, ...item.metadata }, Date.now()));
        assert.equal(found.outcome, 'healthy', renderDiagnosis(found));
      }
    }
  });

  for (const [name, [objects, request, reason, ofBinding]] of Object.entries(CASES)) {
    test(`${name}: can-i explains it, and its command grants one permission`, async () => {
      await stage(name, objects);
      const words = asApp(name, request);
      assert.equal(await kubectlAllows(words), false);
      const [answer, earlier] = await Promise.all([why(words), rulesOfApp(name)]);
      assert.match(answer, reason);
      await asker.run([must(answer.split('`')[1])]);
      assert.ok(await kubectlAllows(words));
      assert.match(await why(words), / can .*Binding \S+ allows it\.\n.*\n {2}rule: [^*]*verbs \["\w+"\]\n/);
      assert.ok((await rulesOfApp(name)).difference(earlier).size <= 1);
    });
    if (ofBinding === undefined) continue;
    test(`${name}: the scan finds it, and the suggested command fixes it`, async () => {
      const namespace = `${name}-objects`;
      await stage(namespace, objects);
      await asker.answers('sa/app', ofBinding, namespace);
      const found = await scan(asker.read, namespace, Date.now());
      assert.equal(found.problems.length, 1, renderScan(found));
      assert.match(renderScan(found), ofBinding);
      await asker.run(
        [must(found.explanation?.next.split('`')[1]), ['rolebinding/reader', /^healthy/]],
        namespace,
      );
      assert.ok(await kubectlAllows(asApp(namespace, request)));
    });
  }

  test('the advice works if nothing resembles the missing account or role', async () => {
    const ask = 'rolebinding/reader';
    await asker.check(
      { given: [pods, binding({ name: 'robot' })], ask, answer: /Create it/, after: /^healthy/ },
      'no-account',
    );
    await asker.check(
      { given: [account, binding()], ask, answer: /Create the role/, after: 'gone' },
      'no-role',
    );
  });

  test('what charts commonly do raises no alarm', async () => {
    await stage('chart', [
      ...bound(
        rule('deployments ingresses', { apiGroups: ['extensions'] }),
        rule('pods daemonsets', { apiGroups: ['', 'apps'] }),
        rule('services routes', { apiGroups: ['serving.knative.dev'] }),
        rule('podsecuritypolicies', { apiGroups: ['policy'], verbs: ['use'] }),
        rule('namespaces pods/finalizers nodes'),
      ),
      {
        ...binding({ name: 'prometheus', namespace: 'monitoring' }),
        metadata: { name: 'metrics' },
        roleRef: { kind: 'ClusterRole', name: 'view' },
      },
      {
        ...role(rule('pods persistentvolumes')),
        metadata: { name: 'shared', labels: { 'app.kubernetes.io/managed-by': 'Helm' } },
      },
      { ...role(rule('nodes')), kind: 'ClusterRole' },
      { ...binding({ namespace: 'chart' }, { kind: 'ClusterRole' }), kind: 'ClusterRoleBinding' },
    ]);
    for (const each of ['rolebinding/reader', 'rolebinding/metrics', 'role/shared', 'sa/app'])
      await asker.answers(each, /^healthy/, 'chart');
  });

  test('a cluster-scoped resource is reviewed like the real request, whatever -n says', async () => {
    await stage('scope', bound(rule('nodes namespaces')));
    for (const request of ['get node/node-1', 'get ns/scope', 'get ns/default']) {
      const { allowed } = JSON.parse(await why(asApp('scope', `${request} -o json`))) as Diagnosis & {
        allowed: boolean;
      };
      assert.equal(allowed, (await lab.kubectl(asApp('scope', request))).code === 0, request);
    }
  });

  test('groups, other authorizers, doubtful arguments and usage errors', async () => {
    await stage('groups', [pods, binding({ kind: 'Group', name: 'dev,ops' })]);
    for (const [words, code, answer] of [
      [
        'can-i list pods -n groups --as u --as-group a --as-group dev,ops',
        0,
        /can list[^]*binds Group dev,ops/,
      ],
      ['can-i list pods --as u --as-group dev,ops', 0, /applies only in namespace groups\./],
      ['can-i * *', 0, / can \* \*/],
      ['can-i get node/node-1 --as system:node:node-1 --as-group system:nodes', 0, /another authorizer/],
      ['can-i get /healthz --as system:anonymous', 0, /binds Group system:unauthenticated/],
      ['can-i get pods/log --as u', 0, /write pods --subresource=log/],
      ['can-i lsit secrts --as \u001b[2J', 0, /User ␛\[2J[^]*"secrets"\?[^]*"list"\?/],
      ['can-i get', 2, /needs a verb/],
      ['can-i get pods --as-group a', 2, /needs --as/],
      ['pod/x --as u', 2, /need can-i/],
    ] as const) {
      const outcome = await lab.kubelab(['why', ...words.split(' ')]);
      assert.match(outcome.stdout + outcome.stderr, answer);
      assert.equal(outcome.code, code, words);
    }
  });
});
