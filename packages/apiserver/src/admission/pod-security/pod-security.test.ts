import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fileWith } from '../../testing/files.ts';
import { Harness, pod } from '../../testing/harness.ts';
import { checks } from './checks/index.ts';
import { detailText, violationsOf } from './evaluate.ts';
import type { Level } from './policy.ts';

const container = (securityContext: object = {}, more: object = {}) => ({
  name: 'c',
  image: 'x',
  securityContext,
  ...more,
});
const hardened = {
  allowPrivilegeEscalation: false,
  capabilities: { drop: ['ALL'] },
  runAsNonRoot: true,
  seccompProfile: { type: 'RuntimeDefault' },
};
const violations = (spec: object, level: Level, minor: number | 'latest' = 'latest', annotations = {}) =>
  detailText(
    violationsOf({ annotations, spec: { containers: [container(hardened)], ...spec } }, { level, minor }),
  );

const BASELINE: readonly [string, object, string][] = [
  [
    'hostNamespaces',
    { hostNetwork: true, hostPID: true },
    'host namespaces (hostNetwork=true, hostPID=true)',
  ],
  ['hostPathVolumes', { volumes: [{ name: 'v', hostPath: { path: '/' } }] }, 'hostPath volumes (volume "v")'],
  [
    'hostPorts',
    { containers: [container({}, { ports: [{ hostPort: 80 }] })] },
    'hostPort (container "c" uses hostPort 80)',
  ],
  [
    'hostProbesAndHostLifecycle',
    { containers: [container({}, { livenessProbe: { httpGet: { host: '10.0.0.1' } } })] },
    'probe or lifecycle host (container "c" uses probe or lifecycle host "10.0.0.1")',
  ],
  [
    'privileged',
    { containers: [container({ privileged: true })] },
    'privileged (container "c" must not set securityContext.privileged=true)',
  ],
  [
    'procMount',
    { containers: [container({ procMount: 'Unmasked' })] },
    'procMount (container "c" must not set securityContext.procMount to "Unmasked")',
  ],
  [
    'capabilities_baseline',
    { containers: [container({ capabilities: { add: ['NET_RAW'] } })] },
    'non-default capabilities (container "c" must not include "NET_RAW" in securityContext.capabilities.add)',
  ],
  [
    'seLinuxOptions',
    { securityContext: { seLinuxOptions: { type: 'spc_t', user: 'u' } } },
    'seLinuxOptions (pod set forbidden securityContext.seLinuxOptions: type "spc_t"; user may not be set)',
  ],
  [
    'seccompProfile_baseline',
    { securityContext: { seccompProfile: { type: 'Unconfined' } } },
    'seccompProfile (pod must not set securityContext.seccompProfile.type to "Unconfined")',
  ],
  [
    'sysctls',
    { securityContext: { sysctls: [{ name: 'kernel.msgmax', value: '1' }] } },
    'forbidden sysctls (kernel.msgmax)',
  ],
  [
    'appArmorProfile',
    { securityContext: { appArmorProfile: { type: 'Unconfined' } } },
    'forbidden AppArmor profile (pod must not set AppArmor profile type to "Unconfined")',
  ],
  [
    'windowsHostProcess',
    { securityContext: { windowsOptions: { hostProcess: true } } },
    'hostProcess (pod must not set securityContext.windowsOptions.hostProcess=true)',
  ],
];

test('each baseline check reports its violation, and a hardened pod passes all levels', () => {
  for (const [id, spec, wanted] of BASELINE) assert.equal(violations(spec, 'baseline'), wanted, id);
  assert.deepEqual(
    checks
      .filter(({ level }) => level === 'baseline')
      .map(({ id }) => id)
      .toSorted(),
    BASELINE.map(([id]) => id).toSorted(),
  );
  assert.equal(violations({}, 'restricted'), '');
  for (const [, spec] of BASELINE) assert.equal(violations(spec, 'privileged'), '');
});

test('the restricted level requires each protection to be set explicitly', () => {
  assert.equal(
    violations({ containers: [container()] }, 'restricted'),
    'allowPrivilegeEscalation != false (container "c" must set securityContext.allowPrivilegeEscalation=false), ' +
      'unrestricted capabilities (container "c" must set securityContext.capabilities.drop=["ALL"]), ' +
      'runAsNonRoot != true (pod or container "c" must set securityContext.runAsNonRoot=true), ' +
      'seccompProfile (pod or container "c" must set securityContext.seccompProfile.type to "RuntimeDefault" or "Localhost")',
  );
  const volumes = [
    { name: 'v', hostPath: { path: '/' } },
    { name: 'w', emptyDir: {} },
  ];
  assert.equal(
    violations({ volumes }, 'restricted'),
    'restricted volume types (volume "v" uses restricted volume type "hostPath")',
  );
  assert.equal(
    violations({ securityContext: { runAsUser: 0 } }, 'restricted'),
    'runAsUser=0 (pod must not set runAsUser=0)',
  );
});

test('a pinned policy version applies the checks of that version', () => {
  const sysctls = [{ name: 'net.ipv4.tcp_rmem', value: '1' }];
  assert.equal(
    violations({ securityContext: { sysctls } }, 'baseline', 31),
    'forbidden sysctls (net.ipv4.tcp_rmem)',
  );
  assert.equal(violations({ securityContext: { sysctls } }, 'baseline', 32), '');
  const newer = { securityContext: { sysctls: [{ name: 'net.ipv4.tcp_notsent_lowat', value: '1' }] } };
  assert.match(violations(newer, 'baseline', 36), /forbidden sysctls/);
  assert.equal(violations(newer, 'baseline', 37), '');
  assert.equal(
    violations(
      { os: { name: 'windows' }, containers: [container({ runAsNonRoot: true })] },
      'restricted',
      25,
    ),
    '',
  );
  assert.equal(violations({ containers: [container({ runAsNonRoot: true })] }, 'restricted', 7), '');
});

test('Pod Security labels on a namespace enforce their level, and warn about workloads and pods that violate it', async (t) => {
  const api = await Harness.start();
  t.after(() => api.stop());
  await api.namespace('web');
  const root = { containers: [container({ privileged: true })] };
  await api.make('/api/v1/namespaces/web/pods', pod('old', root));
  await api.ask('GET /api/v1/pods');
  const type = 'application/merge-patch+json';
  const label = (labels: object) =>
    api.ask('PATCH /api/v1/namespaces/web', { body: { metadata: { labels } }, type });

  const wrong = await label({ 'pod-security.kubernetes.io/enforce': 'strict' });
  assert.equal(wrong.code, 422);
  assert.match(
    wrong.json.message,
    /metadata.labels\[pod-security.kubernetes.io\/enforce\]: Invalid value: "strict": must be one of/,
  );
  const { warnings } = await label({ 'pod-security.kubernetes.io/enforce': 'baseline' });
  assert.deepEqual(warnings, [
    'existing pods in namespace "web" violate the new PodSecurity enforce level "baseline:latest"',
    'old: privileged',
  ]);

  await api.ask('GET /api/v1/namespaces');
  const refused = await api.ask('POST /api/v1/namespaces/web/pods', { body: pod('new', root) });
  assert.equal(refused.code, 403);
  assert.match(
    refused.json.message,
    /pods "new" is forbidden: violates PodSecurity "baseline:latest": privileged \(container "c" must not set/,
  );
  const template = { metadata: { labels: { app: 'd' } }, spec: root };
  const deployment = { metadata: { name: 'd' }, spec: { selector: { matchLabels: { app: 'd' } }, template } };
  const warned = await api.ask('POST /apis/apps/v1/namespaces/web/deployments', { body: deployment });
  assert.equal(warned.code, 201);
  assert.match(warned.warnings[0] ?? '', /^would violate PodSecurity "baseline:latest": privileged/);
});

test('decisions are counted in a metric', async (t) => {
  const api = await Harness.start();
  t.after(() => api.stop());
  const labels = { 'pod-security.kubernetes.io/enforce': 'restricted' };
  await api.namespace('strict');
  await api.ask('PATCH /api/v1/namespaces/strict', {
    body: { metadata: { labels } },
    type: 'application/merge-patch+json',
  });
  assert.equal((await api.ask('POST /api/v1/namespaces/strict/pods', { body: pod('a') })).code, 403);
  const { text } = await api.ask('GET /metrics');
  assert.match(
    text,
    /^pod_security_evaluations_total{decision="deny",mode="enforce",policy_level="restricted",.*} 1$/m,
  );
});

test('the checks cover annotations, explicit settings and pods in a user namespace', () => {
  const only = (securityContext: object) => ({
    containers: [container({ ...hardened, ...securityContext })],
  });
  const adding = (name: string) => only({ capabilities: { drop: ['ALL'], add: [name] } });
  assert.match(
    violations(only({ runAsNonRoot: false }), 'restricted'),
    /must not set securityContext.runAsNonRoot=false/,
  );
  assert.match(violations(only({ seLinuxOptions: { role: 'r' } }), 'baseline'), /role may not be set/);
  assert.match(violations(adding('CHOWN'), 'restricted'), /must not include "CHOWN"/);
  assert.equal(violations(adding('NET_BIND_SERVICE'), 'restricted'), '');
  const appArmor = (profile: string) =>
    violations({}, 'baseline', 'latest', { 'container.apparmor.security.beta.kubernetes.io/c': profile });
  assert.match(appArmor('unconfined'), /^forbidden AppArmor profile/);
  assert.equal(appArmor('localhost/own'), '');
  assert.match(
    violations({}, 'baseline', 18, { 'seccomp.security.alpha.kubernetes.io/pod': 'unconfined' }),
    /forbidden annotation/,
  );
  const root = only({ runAsUser: 0, runAsNonRoot: false });
  assert.equal(violations({ ...root, hostUsers: false }, 'restricted'), '');
  const unmasked = { ...only({ procMount: 'Unmasked' }), hostUsers: false };
  assert.equal(violations(unmasked, 'baseline'), '');
  assert.match(violations(unmasked, 'restricted'), /^procMount/);
});

test("an existing pod that violates its namespace's version of a level can be relabelled, but gets no new image", async (t) => {
  const api = await Harness.start();
  t.after(() => api.stop());
  await api.namespace('web');
  await api.make('/api/v1/namespaces/web/pods', pod('old', { hostPID: true }));
  const patch = (path: string, body: object) =>
    api.ask(`PATCH /api/v1/namespaces/web${path}`, { body, type: 'application/strategic-merge-patch+json' });
  const enforce = (version: string) =>
    patch('', {
      metadata: {
        labels: {
          'pod-security.kubernetes.io/enforce': 'baseline',
          'pod-security.kubernetes.io/enforce-version': version,
        },
      },
    });
  assert.deepEqual([(await enforce('1.30')).code, (await enforce('v1.30')).code], [422, 200]);
  await api.server.objects.upToDate();
  assert.equal((await patch('/pods/old', { metadata: { labels: { a: 'b' } } })).code, 200);
  const added = [{ name: 'debug', image: 'other' }];
  for (const [path, spec] of [
    ['', { containers: [{ name: 'c', image: 'other' }] }],
    ['/ephemeralcontainers', { ephemeralContainers: added }],
  ] as const)
    assert.match(
      (await patch(`/pods/old${path}`, { spec })).json.message,
      /violates PodSecurity "baseline:v1.30"/,
    );
});

test('an exempt user or RuntimeClass may create a pod that Pod Security rejects for others', async (t) => {
  const configuration = {
    apiVersion: 'pod-security.admission.config.k8s.io/v1',
    kind: 'PodSecurityConfiguration',
    defaults: { enforce: 'baseline' },
    exemptions: { usernames: ['ann'], runtimeClasses: ['vm'], namespaces: ['free'] },
  };
  const plugins = [{ name: 'PodSecurity', configuration }];
  const file = fileWith({
    apiVersion: 'apiserver.config.k8s.io/v1',
    kind: 'AdmissionConfiguration',
    plugins,
  });
  const api = await Harness.start({
    flags: { 'admission-control-config-file': file, 'authorization-mode': 'AlwaysAllow' },
  });
  t.after(() => api.stop());
  await api.namespace('web');
  await api.make('/apis/node.k8s.io/v1/runtimeclasses', { metadata: { name: 'vm' }, handler: 'vm' });
  const create = async (as: string, spec = {}) =>
    (await api.ask('POST /api/v1/namespaces/web/pods', { as, body: pod(as, { hostPID: true, ...spec }) }))
      .code;
  assert.deepEqual(
    [await create('bob'), await create('ann'), await create('bob', { runtimeClassName: 'vm' })],
    [403, 201, 201],
  );

  const restrict = async (name: string) => {
    const body = { metadata: { labels: { 'pod-security.kubernetes.io/enforce': 'restricted' } } };
    const type = 'application/merge-patch+json';
    await api.server.objects.upToDate();
    return (await api.ask(`PATCH /api/v1/namespaces/${name}`, { body, type })).warnings;
  };
  assert.match((await restrict('web')).join('\n'), /^existing pods .*\nann: [^\n]*$/);
  await api.namespace('free');
  await api.make('/api/v1/namespaces/free/pods', pod('loose', { hostPID: true }));
  assert.deepEqual(await restrict('free'), [
    'namespace "free" is exempt from Pod Security, and the policy (enforce=restricted:latest) will be ignored',
  ]);
});
