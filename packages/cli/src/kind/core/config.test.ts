import assert from 'node:assert/strict';
import { mkdtemp, mkdtempDisposable, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { suite, test } from 'node:test';
import { describeDriver, type DriverName, type LabConfig, mountAt, withArgs } from '@kubelab/lab/plan';
import { collectNotices } from '../../core/notices.ts';
import { configOfText } from '../../up/config-file.ts';
import { withinDriverLimits } from '../../up/driver-limits.ts';
import { chooseKindNetwork } from '../network.ts';

const TAINT = 'node-role.kubernetes.io/control-plane:NoSchedule';
async function read(file: object) {
  const config = await configOfText(JSON.stringify({ kind: 'Cluster', ...file }), 'kind.yaml');
  return { ...config, remarks: [...config.notices, ...(config.unsupported ?? [])] };
}
const patched = (...kubeadmConfigPatches: string[]) => read({ kubeadmConfigPatches });
const cluster = (fields: string) => `{kind: ClusterConfiguration, ${fields}}`;
const apiArgs = (args: string) => cluster(`apiServer: {extraArgs: ${args}}`);
function withDriver(config: LabConfig, driver: DriverName) {
  const { tell, found } = collectNotices();
  withinDriverLimits(config, describeDriver(driver), tell);
  return found();
}
const subjects = (lines: readonly string[] = []) => lines.map((line) => line.split(/ is | are /)[0]);
const versioned = (version: string, patch: string) =>
  `{apiVersion: kubeadm.k8s.io/${version}, ${patch.slice(1)}`;

suite('kubeadm patches', () => {
  test('cluster-level patches are applied before node-level patches, and merge patches before JSON patches', async () => {
    const add = '[{op: add, path: /apiServer/extraArgs/-, value: {name: oidc-client-id, value: json}}]';
    const { extraArgs, certSans, network, remarks } = await read({
      kubeadmConfigPatchesJSON6902: [{ kind: 'ClusterConfiguration', patch: add }],
      kubeadmConfigPatches: [
        `${apiArgs('{event-ttl: 1m, api-audiences: a, v: 5}')}\n---\n${cluster('apiServer: {certSANs: [a.test]}')}`,
        cluster('networking: {serviceSubnet: 10.50.0.0/16}'),
      ],
      nodes: [
        {
          kubeadmConfigPatches: [
            apiArgs('[{name: event-ttl, value: 2m}, {name: api-audiences, value: null}]'),
            cluster('apiServer: {certSANs: [192.0.2.1]}'),
          ],
        },
      ],
    });
    assert.deepEqual(extraArgs, { apiserver: { 'event-ttl': '2m', 'oidc-client-id': 'json' } });
    assert.deepEqual(
      [certSans, network?.serviceSubnet, remarks],
      [['a.test', '192.0.2.1'], '10.50.0.0/16', []],
    );
  });

  test('a mounted service account key reaches every component', async () => {
    const [key, pub] = ['/etc/kubernetes/pki/sa.key', '/etc/kubernetes/pki/sa.pub'];
    const mounting = (paths: readonly string[], args: string) =>
      read({
        kubeadmConfigPatches: [apiArgs(args)],
        nodes: [{ extraMounts: paths.map((path) => ({ hostPath: `/host${path}`, containerPath: path })) }],
      });

    for (const paths of [[key, pub], ['/etc/kubernetes']]) {
      const { extraArgs, componentMounts, remarks } = await mounting(
        paths,
        `{service-account-key-file: ${pub}}`,
      );
      assert.deepEqual(extraArgs, {
        apiserver: { 'service-account-key-file': pub, 'service-account-signing-key-file': key },
        'controller-manager': { 'service-account-private-key-file': key },
      });
      assert.equal(mountAt(componentMounts?.['controller-manager'] ?? [], key)?.hostPath, `/host${key}`);
      assert.deepEqual(remarks, []);
    }

    const shared = {
      apiserver: { 'service-account-key-file': key, 'service-account-signing-key-file': key },
      'controller-manager': { 'service-account-private-key-file': key },
    };
    assert.deepEqual((await mounting([key, pub], '{}')).extraArgs, shared);

    await using folder = await mkdtempDisposable(join(tmpdir(), 'kubelab-test-'));
    const inFolder = () =>
      read({ nodes: [{ extraMounts: [{ hostPath: folder.path, containerPath: dirname(key) }] }] });
    assert.equal((await inFolder()).extraArgs, undefined);
    await writeFile(join(folder.path, 'sa.key'), '');
    assert.deepEqual((await inFolder()).extraArgs, shared);

    const unmounted = await mounting([], `{service-account-signing-key-file: ${key}}`);
    assert.deepEqual(Object.keys(unmounted.extraArgs ?? {}), ['apiserver']);
  });

  test('a value that starts with a slash is only a file if its flag takes one', async () => {
    const { extraArgs, componentMounts } = await patched(
      cluster('scheduler: {extraArgs: {authorization-always-allow-paths: "/healthz,/metrics"}}'),
      apiArgs('{api-audiences: /api}'),
    );
    assert.deepEqual(extraArgs, {
      apiserver: { 'api-audiences': '/api' },
      scheduler: { 'authorization-always-allow-paths': '/healthz,/metrics' },
    });
    assert.equal(componentMounts, undefined);
    await assert.rejects(patched(apiArgs('{tls-sni-cert-key: "/a.crt,/a.key"}')), /a.crt is not mounted/);
  });

  test('a patch applies if its kind and version match', async () => {
    const [old, recent] = [apiArgs('{event-ttl: 3m}'), apiArgs('[{name: event-ttl, value: 4m}]')];
    const cases: [image: string, patches: string[], ttl: string | undefined, notice: RegExp][] = [
      ['', [versioned('v1beta4', recent), versioned('v1beta3', old)], '4m', /^$/],
      ['', [versioned('v1beta3', old)], '3m', /kind skips them for Kubernetes 1.36/],
      ['', [versioned('v1beta2', old)], undefined, /^kubeadmConfigPatches\[0\] is ignored, as in kind/],
      ['', [versioned('v1beta4', old)], undefined, /\(event-ttl\) of ClusterConfiguration is ignored/],
      ['', ['apiServer: {extraArgs: {event-ttl: 3m}}'], undefined, /its kind is not one of/],
      [
        'kindest/node:v1.36.1',
        [versioned('v1beta3', old)],
        undefined,
        /^kubeadmConfigPatches\[0\] is ignored/,
      ],
      ['kindest/node:v1.30.0', [versioned('v1beta4', recent), versioned('v1beta3', old)], '3m', /^$/],
    ];
    for (const [image, kubeadmConfigPatches, ttl, notice] of cases) {
      const { extraArgs, remarks } = await read({ kubeadmConfigPatches, nodes: [{ image }] });
      assert.equal(extraArgs?.apiserver?.['event-ttl'], ttl);
      assert.match(remarks.join('\n'), notice);
    }
  });

  test('InitConfiguration and cluster-wide patches are taken only from the first control-plane node', async () => {
    const labelled = (kind: string, label: string) =>
      `{kind: ${kind}Configuration, nodeRegistration: {kubeletExtraArgs: {node-labels: ${label}=x}}}`;
    const own = (pods: number) => [
      labelled('Init', 'init'),
      labelled('Join', 'join'),
      `{kind: KubeletConfiguration, maxPods: ${pods}}`,
    ];
    const { nodes = [], notices } = await read({
      nodes: [{ role: 'worker', kubeadmConfigPatches: own(7) }, { kubeadmConfigPatches: own(9) }],
    });
    assert.deepEqual(nodes[0]?.labels, { join: 'x' });
    assert.deepEqual([nodes[1]?.labels?.['init'], nodes[1]?.labels?.['join']], ['x', undefined]);
    for (const node of nodes) assert.deepEqual(node.kubeletExtraArgs, { 'max-pods': '9' });
    assert.match(
      notices.join('\n'),
      /InitConfiguration is ignored.*\n.*maxPods of .*\n.*JoinConfiguration is ignored/,
    );
  });

  test('a control-plane node is tainted by default, unless it is the only node or a kubeadm patch sets its taints', async () => {
    const taintsOf = async (...nodes: object[]) => (await read({ nodes })).nodes?.map(({ taints }) => taints);
    const set = (kind: string, taints: string) => ({
      kubeadmConfigPatches: [`{kind: ${kind}Configuration, nodeRegistration: {taints: ${taints}}}`],
    });
    assert.deepEqual(await taintsOf({}), [undefined]);
    assert.deepEqual(await taintsOf({}, {}), [[TAINT], [TAINT]]);
    assert.deepEqual(
      await taintsOf(set('Init', '[]'), {
        role: 'worker',
        ...set('Join', '[{key: a, value: b, effect: NoExecute}]'),
      }),
      [undefined, ['a=b:NoExecute']],
    );
  });

  test('KubeletConfiguration and KubeProxyConfiguration patches are converted to command-line flags', async () => {
    const { nodes, proxyMode, ipvsScheduler, remarks } = await patched(
      '{kind: KubeletConfiguration, systemReserved: {cpu: 1}, evictionHard: {memory.available: 1Gi}, logging: {verbosity: 4}}',
      '{kind: KubeProxyConfiguration, mode: ipvs, ipvs: {scheduler: lc}, metricsBindAddress: 0.0.0.0}',
    );
    assert.deepEqual(nodes?.[0]?.kubeletExtraArgs, {
      'system-reserved': 'cpu=1',
      'eviction-hard': 'nodefs.available<0%,nodefs.inodesFree<0%,imagefs.available<0%,memory.available<1Gi',
    });
    assert.deepEqual(nodes?.[0]?.kubeProxyArgs, {
      'metrics-bind-address': '0.0.0.0:10249',
      'secure-port': '0',
    });
    assert.deepEqual([proxyMode, ipvsScheduler, remarks], ['ipvs', 'lc', []]);
  });

  test('the settings for container log limits, cloud-provider, dnsSearch and unsafe-no-fsync are converted to flags', async () => {
    const { nodes, extraArgs, remarks } = await read({
      networking: { dnsSearch: [] },
      kubeadmConfigPatches: [
        '{kind: KubeletConfiguration, containerLogMaxSize: 1Mi, containerLogMaxFiles: 2}',
        '{kind: InitConfiguration, nodeRegistration: {kubeletExtraArgs: {cloud-provider: external}}}',
        cluster('controllerManager: {extraArgs: {cloud-provider: external}}'),
        cluster('etcd: {local: {extraArgs: {unsafe-no-fsync: "True"}}}'),
      ],
    });
    assert.deepEqual(nodes?.[0]?.kubeletExtraArgs, {
      'container-log-max-size': '1Mi',
      'container-log-max-files': '2',
      'cloud-provider': 'external',
      'dns-search': '.',
    });
    assert.deepEqual([extraArgs, remarks], [{ etcd: { 'unsafe-no-fsync': 'true' } }, []]);
  });

  test("the files in patches.directory apply to their node in kubeadm's order", async (t) => {
    const hostPath = await mkdtemp(join(tmpdir(), 'kubelab-patches-'));
    t.after(() => rm(hostPath, { recursive: true }));
    const files = {
      'kubeletconfiguration1+json.yaml': '[{op: replace, path: /maxPods, value: 8}]',
      'kubeletconfiguration0.yaml':
        '{kind: KubeletConfiguration, apiVersion: kubelet.config.k8s.io/v1beta1, maxPods: 7}',
      'kube-apiserver+json.json':
        '[{"op": "add", "path": "/spec/containers/0/command/-", "value": "--event-ttl=1m"}]',
      'kube-apiserver2+json.yaml': '[{op: add, path: /spec/containers/0/command/-, value: --event-ttl=2m}]',
      'kube-scheduler.yaml':
        'spec: {hostPID: true, containers: [{name: a, resources: {requests: {cpu: 1m}}}]}',
      'README.md': '[',
    };
    for (const [name, text] of Object.entries(files)) await writeFile(join(hostPath, name), text);
    const {
      nodes = [],
      extraArgs,
      unsupported = [],
    } = await read({
      kubeadmConfigPatches: ['Init', 'Join'].map(
        (kind) => `{kind: ${kind}Configuration, patches: {directory: /p}}`,
      ),
      nodes: [{ extraMounts: [{ hostPath, containerPath: '/p' }] }, { role: 'worker' }],
    });
    assert.deepEqual(
      nodes.map((node) => node.kubeletExtraArgs),
      [{ 'max-pods': '8' }, undefined],
    );
    assert.deepEqual(extraArgs, { apiserver: { 'event-ttl': '1m\n2m' } });
    assert.match(
      unsupported.join('\n'),
      /^\/spec\/hostPID in the patch \/p\/kube-scheduler.yaml .*\npatches.directory \/p is not supported.*$/,
    );
  });

  test('JSON patches can repeat a flag, and a merge patch keeps the last value', async () => {
    const add = (kind: string, at: string, name: string, ...values: string[]) => ({
      kind,
      patch: JSON.stringify(values.map((value) => ({ op: 'add', path: `${at}/-`, value: { name, value } }))),
    });
    const kubelet = '/nodeRegistration/kubeletExtraArgs';
    const { extraArgs, nodes, remarks } = await read({
      kubeadmConfigPatchesJSON6902: [
        add(
          'ClusterConfiguration',
          '/apiServer/extraArgs',
          'service-account-issuer',
          'https://a',
          'https://b',
        ),
        add('InitConfiguration', kubelet, 'allowed-unsafe-sysctls', 'net.*', 'kernel.msg*'),
        add('InitConfiguration', kubelet, 'max-pods', '7', '8'),
      ],
      nodes: [
        {
          kubeadmConfigPatches: [
            apiArgs('[{name: api-audiences, value: a}, {name: api-audiences, value: b}]'),
          ],
        },
      ],
    });
    assert.deepEqual(withArgs(['--service-account-issuer=usual'], extraArgs?.apiserver), [
      '--service-account-issuer=https://a',
      '--service-account-issuer=https://b',
      '--api-audiences=b',
    ]);
    assert.deepEqual(nodes?.[0]?.kubeletExtraArgs, {
      'allowed-unsafe-sysctls': 'net.*,kernel.msg*',
      'max-pods': '8',
    });
    assert.deepEqual(remarks, []);
  });

  test('the hint for a flag that Kubernetes has renamed gives its current name', async () => {
    await assert.rejects(patched(apiArgs('{service-account-api-audiences: a}')), {
      hint: 'did you mean --api-audiences?',
    });
    const { unsupported } = await patched(
      cluster('controllerManager: {extraArgs: {experimental-cluster-signing-duration: 1h}}'),
    );
    assert.match(String(unsupported), /did you mean --cluster-signing-duration\?$/);
  });

  test('each key that cannot matter is reported by name, and each other one is rejected', async () => {
    const { notices, unsupported = [] } = await patched(
      cluster(
        'imageRepository: r.test, scheduler: {extraArgs: {permit-port-sharing: true, bind-address: 0.0.0.0}}',
      ),
      apiArgs(
        '{request-timeout: 5m, enable-aggregator-routing: true, feature-gates: "Gone=true,EphemeralContainers=true,CgroupOptions=true"}',
      ),
      '{kind: KubeletConfiguration, cgroupRoot: /other}',
      '{kind: InitConfiguration, skipPhases: [etcd], nodeRegistration: {name: other}}',
    );
    assert.match(notices.join(), /imageRepository.*permit-port-sharing|permit-port-sharing.*imageRepository/);
    const keys = [
      'request-timeout',
      'Gone',
      'CgroupOptions',
      'cgroupRoot',
      'skipPhases',
      'nodeRegistration.name',
    ];
    for (const key of keys) assert.ok(unsupported.join().includes(key), key);
    assert.equal(unsupported.length, keys.length);
  });

  test('a patch that sets an empty path, removes a field or lowers the minimum TLS version is rejected', async () => {
    const { unsupported = [] } = await patched(
      apiArgs("{requestheader-client-ca-file: '', tls-min-version: VersionTLS11}"),
      '{kind: KubeletConfiguration, evictionHard: null}',
    );
    for (const notice of [
      /ca-file .* an empty path/,
      /tls-min-version .* not supported/,
      /evictionHard .* removing it/,
    ])
      assert.match(unsupported.join('\n'), notice);
    assert.deepEqual((await patched(apiArgs('{tls-min-version: VersionTLS12}'))).unsupported, []);
  });

  const rejected: [patch: string, message: RegExp][] = [
    [apiArgs('{allow-privileged: false}'), /less restricted/],
    [apiArgs('{tls-min-version: VersionTLS13}'), /less restricted/],
    [apiArgs('{egress-selector-config-file: /etc/egress.yaml}'), /less restricted/],
    [apiArgs('{authorization-moed: RBAC}'), /less restricted/],
    ['{kind: KubeletConfiguration, authentication: {webhook: {enabled: false}}}', /less restricted/],
    [apiArgs('{audit-policy-file: /etc/policy.yaml}'), /policy.yaml is not mounted/],
    ['{kind: KubeletConfiguration, containerLogMaxFiles: 1}', /greater than 1/],
    ['{kind: KubeletConfiguration, containerLogMaxSize: big}', /expected a size/],
    [cluster('controllerManager: {extraArgs: {cloud-provider: aws}}'), /expected "external"/],
    [apiArgs('{event-ttl: soon}'), /must be a duration/],
    ['{kind: InitConfiguration, nodeRegistration: {taints: [{key: a}]}}', /invalid taint/],
  ];
  for (const [patch, message] of rejected)
    test(`${patch} is rejected`, () => assert.rejects(patched(patch), message));

  test('host files are mounted into a component through extraMounts and extraVolumes', async () => {
    const volumes = '[{hostPath: /node/a, mountPath: /pod}, {hostPath: /var/log/k8s, mountPath: /log}]';
    const args = '{audit-policy-file: /pod/policy.yaml, audit-log-path: /log/audit.log}';
    const { componentMounts, extraArgs, nodes } = await read({
      kubeadmConfigPatches: [cluster(`apiServer: {extraArgs: ${args}, extraVolumes: ${volumes}}`)],
      nodes: [{ extraMounts: [{ hostPath: '/host', containerPath: '/node', readOnly: true }] }],
    });
    const inLab = { hostPath: 'data/audit', isInLab: true, readOnly: false };
    assert.deepEqual(componentMounts?.apiserver, [
      { hostPath: '/host/a', containerPath: '/pod', readOnly: true },
      { ...inLab, containerPath: '/var/log/kubelab-audit' },
    ]);
    assert.equal(extraArgs?.apiserver?.['audit-log-path'], '/var/log/kubelab-audit/audit.log');
    assert.deepEqual(nodes?.[0]?.mounts?.[1], { ...inLab, containerPath: '/var/log/k8s' });
  });
});

suite('other settings in kind configuration files', () => {
  test('containerd patches configure registries', async () => {
    const toml = `
      [plugins."io.containerd.grpc.v1.cri"] # The CRI plugin
        enable_cdi = true
        sandbox_image = "pause:1"
        registry.config_path = '/etc/certs.d'
      [plugins."io.containerd.grpc.v1.cri".registry.mirrors]
        "docker.io" = { endpoint = ["https://hub.test"] }
        "quay.io".endpoint = [
          "https://quay.test",
        ]`;
    const { registries, notices } = await read({ containerdConfigPatches: [toml] });
    assert.deepEqual(JSON.parse(JSON.stringify(registries)), {
      mirrors: ['https://hub.test'],
      hostMirrors: { 'quay.io': ['https://quay.test'] },
      hostsDir: '/etc/certs.d',
    });
    assert.deepEqual(notices, [
      'containerdConfigPatches: sandbox_image is ignored: kubelab has no equivalent',
    ]);
  });

  test('a containerd patch may have a BOM, CRLF line endings and multi-line strings', async () => {
    const toml = '[plugins.cri.registry] # A comment\nconfig_path = """\n/etc/certs.d"""\n';
    for (const text of [toml, `\uFEFF${toml}`, toml.replaceAll('\n', '\r\n')])
      assert.equal((await read({ containerdConfigPatches: [text] })).registries?.hostsDir, '/etc/certs.d');
  });

  test('an unsupported containerd setting is rejected, whatever the type of its value', async () => {
    const toml = 'a = 2024-01-01\nb = 9223372036854775807\nc = []\nd = [[{ e = 1 }]]\n[[f]]\ng = 1.5';
    assert.deepEqual(
      (await read({ containerdConfigPatches: [toml] })).unsupported,
      ['a', 'b', 'c', 'd.e', 'f.g'].map(
        (key) => `containerdConfigPatches: ${key} is not supported: kubelab has no equivalent`,
      ),
    );
  });

  test('invalid TOML is reported with its position, and without the content of the patch', async () => {
    for (const text of ['[a', 'a = [1', 'a', 'a = "b', 'password = 1', `a = ${'['.repeat(9999)}`])
      await assert.rejects(read({ containerdConfigPatches: ['', `password = "secret"\n${text}`] }), {
        name: 'UsageError',
        message:
          /^(?!.*secret).*containerdConfigPatches\[1\]: Invalid TOML.*\(line 2, column \d+ of the patch\)$/,
      });
  });

  test('a mirror of Docker Hub whose API is not at /v2 is a setting for containerd only', async () => {
    const registriesOf = async (url: string) => {
      const toml = `plugins.cri.registry.mirrors."docker.io".endpoint = ["${url}"]`;
      return JSON.parse(
        JSON.stringify((await read({ containerdConfigPatches: [toml] })).registries),
      ) as unknown;
    };
    assert.deepEqual(await registriesOf('https://hub.test/v2'), { mirrors: ['https://hub.test'] });
    assert.deepEqual(await registriesOf('https://harbor.test/v2/hub'), {
      hostMirrors: { 'docker.io': ['https://harbor.test/v2/hub'] },
    });
  });

  test('a config URL whose host is a container name causes a notice, unless the lab uses the docker driver', async () => {
    const config = await read({
      containerdConfigPatches: [
        '[plugins.cri.registry.mirrors."localhost:5000"]\nendpoint = ["http://registry:5000", "https://a.test"]',
      ],
      kubeadmConfigPatches: [apiArgs('{oidc-issuer-url: "https://dex/dex"}')],
    });
    const notices = [...config.notices];
    const lab = { driver: 'netns', kindCluster: 'dev' } as const;
    assert.equal(await chooseKindNetwork(config, lab, (notice) => notices.push(notice)), false);
    assert.deepEqual(
      notices.map((notice) => notice.split(' ').at(-1)),
      ['http://registry:5000', 'https://dex/dex'],
    );
  });

  test('a mount at /var/lib/etcd or a mapping of containerPort 6443 is rejected', async () => {
    const extraMounts = [{ hostPath: '/a', containerPath: '/var/lib/etcd/' }];
    const { unsupported } = await read({
      nodes: [{ extraMounts, extraPortMappings: [{ containerPort: 6443 }] }],
    });
    assert.deepEqual(subjects(unsupported), ['the mount /var/lib/etcd/', 'port 6443']);
  });

  test('a mounted CA is rejected, because the cluster would not use it', async () => {
    await using folder = await mkdtempDisposable(join(tmpdir(), 'kubelab-test-'));
    const rejects = async (containerPath: string) =>
      (await read({ nodes: [{ extraMounts: [{ hostPath: folder.path, containerPath }] }] })).unsupported
        ?.length;
    assert.deepEqual(
      [await rejects('/etc/kubernetes/pki'), await rejects('/etc/kubernetes/pki/ca.crt')],
      [0, 1],
    );

    await writeFile(join(folder.path, 'ca.crt'), '');
    assert.equal(await rejects('/etc/kubernetes/pki'), 1);
  });

  test('a port mapping for port 6443 publishes the API, unless it conflicts with the networking settings', async () => {
    const mapped = async (port: object, networking = {}, role = 'control-plane') => {
      const extraPortMappings = [{ containerPort: 6443, hostPort: 7443, ...port }];
      const { apiAddress, apiPort, nodes, unsupported } = await read({
        networking,
        nodes: [{ role, extraPortMappings }, {}],
      });
      return [apiAddress, apiPort, nodes?.[0]?.ports?.length, unsupported?.length];
    };
    assert.deepEqual(await mapped({}), ['127.0.0.1', 7443, 0, 0]);
    assert.deepEqual(await mapped({ listenAddress: '0.0.0.0' }), ['0.0.0.0', 7443, 0, 0]);
    assert.deepEqual(await mapped({}, { apiServerAddress: '0.0.0.0', apiServerPort: 7443 }), [
      '0.0.0.0',
      7443,
      0,
      0,
    ]);
    assert.deepEqual(await mapped({}, { apiServerPort: 8443 }), [undefined, 8443, 1, 1]);
    assert.deepEqual(await mapped({ listenAddress: '0.0.0.0' }, { apiServerAddress: '127.0.0.1' }), [
      '127.0.0.1',
      undefined,
      1,
      1,
    ]);
    assert.deepEqual(await mapped({}, {}, 'worker'), [undefined, undefined, 1, 0]);
  });

  test('a mount without a hostPath mounts the working directory, with a warning', async () => {
    for (const hostPath of [undefined, null, '']) {
      const { nodes, notices } = await read({
        nodes: [{ extraMounts: [{ hostPath, containerPath: '/src' }] }],
      });
      assert.deepEqual(nodes?.[0]?.mounts, [
        { hostPath: process.cwd(), containerPath: '/src', readOnly: false },
      ]);
      assert.match(notices.join(), /\/src has no hostPath/);
    }
  });

  test("a mount that would hide the container runtime's files is rejected", async () => {
    const dropped = [
      '/var/run/containerd/',
      '/run/containerd/containerd.sock',
      '/var/run/docker.sock',
      '/run/docker/plugins',
      '/var/run',
      '/run',
    ];
    const kept = ['/var/run/spiffe', '/run/containerd-host', '/host/run/docker.sock', '/var/runner'];
    const extraMounts = [...dropped, ...kept].map((containerPath) => ({ hostPath: '/a', containerPath }));
    const config = await read({ nodes: [{ extraMounts }, { role: 'worker', extraMounts }] });
    for (const driver of ['netns', 'docker'] as const)
      assert.deepEqual(
        subjects(withDriver(config, driver).unsupported),
        dropped.map((path) => `the mount ${path}`),
      );
  });

  test("mounting the host's /proc is rejected only with the netns driver", async () => {
    const count = async (hostPath: string, driver: 'netns' | 'docker') =>
      withDriver(await read({ nodes: [{ extraMounts: [{ hostPath, containerPath: '/host' }] }] }), driver)
        .unsupported.length;
    for (const path of ['/proc', '/proc/', '/proc/1/ns']) assert.equal(await count(path, 'netns'), 1, path);
    assert.equal(await count('/proc/cpuinfo', 'netns'), 0);
    assert.equal(await count('/proc', 'docker'), 0);
  });

  test('many port mappings without a listenAddress cause a single combined warning', async () => {
    const extraPortMappings = Array.from({ length: 100 }, (_, index) => ({ containerPort: 30_000 + index }));
    const { notices } = withDriver(await read({ nodes: [{ extraPortMappings }] }), 'netns');
    assert.match(notices.join('\n'), /^100 ports are published on 127.0.0.1 only: .*$/);
  });

  test("an extra mount of /var/log is rejected, because it would contain the kubelet's logs", async () => {
    const extraMounts = ['/var/log', '/var/log/audit'].map((containerPath) => ({
      hostPath: '/a',
      containerPath,
    }));
    const { unsupported } = withDriver(await read({ nodes: [{ extraMounts }] }), 'netns');
    assert.deepEqual(subjects(unsupported), ['the mount /var/log']);
  });

  test("which extraPortMappings and extraMounts are rejected depends on the lab's driver", async () => {
    const config = await read({
      nodes: [
        {
          extraPortMappings: [{ containerPort: 80 }, { containerPort: 53, protocol: 'UDP' }],
          extraMounts: [{ hostPath: '/a', containerPath: '/b', propagation: 'Bidirectional' }],
        },
      ],
    });
    const rejectedBy = (driver: DriverName) => subjects(withDriver(config, driver).unsupported);
    assert.deepEqual(rejectedBy('hollow'), ['port 80', 'port 53', 'the mount /b']);
    assert.deepEqual(rejectedBy('netns'), ['port 53/UDP']);
    assert.deepEqual(rejectedBy('docker'), []);
    assert.deepEqual(subjects(withDriver(config, 'docker').notices), ['port 80', 'port 53']);
    assert.deepEqual(subjects(config.unsupported), ['propagation of /b']);
  });
});
