import assert from 'node:assert/strict';
import { suite, test } from 'node:test';
import { UsageError } from '@kubelab/component-base';
import { yamlValue, yamlValues } from '../../yaml-file.ts';
import { expandK3dVariables } from './k3d-config.ts';
import { readLabConfig } from './lab-config.ts';

const parse = (yaml: string) => yamlValue(yaml, 'lab.yaml');
const read = (yaml: string) => readLabConfig(parse(yaml), 'lab.yaml', (text) => yamlValues(text, 'a patch'));

suite('lab configuration files', () => {
  test('nodes can be a number or a list of settings', () => {
    assert.equal(read('nodes: 4').nodes?.length, 4);
    const { nodes, registries } = read(`
      name: shop
      nodes:
        - {count: 2, labels: {zone: 1}}
        - {cpu: 2, memory: 1Gi, taints: dedicated=db:NoSchedule, ports: [{containerPort: 30080, hostPort: 8080}]}
      registries: {mirrors: [https://mirror.example], proxy: {http: "http://proxy:3128"}}
    `);
    assert.deepEqual(
      nodes?.map(({ labels }) => labels),
      [{ zone: '1' }, { zone: '1' }, undefined],
    );
    assert.deepEqual(nodes?.[2]?.taints, ['dedicated=db:NoSchedule']);
    assert.deepEqual(nodes?.[2]?.ports, [
      { containerPort: 30_080, hostPort: 8080, listenAddress: '127.0.0.1', protocol: 'TCP' },
    ]);
    assert.equal(registries?.httpProxy, 'http://proxy:3128');
  });

  test('YAML values such as 1.10 and 007 are kept verbatim in string fields, and numbers may be quoted', () => {
    const config = read(`
      etcd: "1"
      featureGates: {EnvFiles: False}
      nodes: [&a {labels: {release: 1.10, code: 007, ok: True}}, {<<: *a, mounts: [{hostPath: /a, readOnly: yes}]}]
    `);
    assert.deepEqual([config.etcd, config.featureGates], [1, ['EnvFiles=false']]);
    assert.deepEqual(config.nodes?.[1]?.labels, { release: '1.10', code: '007', ok: 'True' });
    assert.equal(config.nodes?.[1]?.mounts?.[0]?.readOnly, true);
    assert.equal(read('nodes: "2"').nodes?.length, 2);
  });

  const wrong: readonly (readonly [string, RegExp, RegExp?])[] = [
    ['nodes: [{memry: 1Gi}]', /^lab\.yaml: nodes\[0\]\.memry: unknown key$/, /did you mean memory\?/],
    ['node: 3', /^lab\.yaml: node: unknown key$/, /did you mean nodes\?/],
    ['nodes: 0', /nodes: expected an integer from 1 to/],
    ['nodes: [{memory: 1}]', /memory: expected a quantity such as .* \(minimum: 128Mi\)/],
    ['nodes: [{taints: [db]}]', /taints: invalid taint "db": expected key=value:Effect/],
    ['nodes: [{count: 2, ports: [{containerPort: 80}]}]', /a host port can be mapped to only one node/],
    [
      'nodes: [{kubeletExtraArgs: {max-pod: 9}}]',
      /nodes\[0\]\.kubeletExtraArgs: unknown flag: --max-pod$/,
      /max-pods/,
    ],
    [
      'kubeletExtraArgs: {port: 9}',
      /^lab\.yaml: kubeletExtraArgs: the kubelet flag --port is managed by kubelab/,
    ],
    ['driver: vm', /driver: expected docker or netns or hollow/],
    ['kind: Deployment', /kind: expected Lab, Cluster/],
    ['{etcd: 1, etcd: 3}', /^lab\.yaml: duplicate key "etcd"$/],
    ['etcd: [', /^lab\.yaml: .* at line 1/],
    ['[1]', /expected a map/],
  ];
  for (const [yaml, message, hint] of wrong) {
    test(`the configuration "${yaml}" is rejected with an error that points to the mistake`, () => {
      assert.throws(
        () => read(yaml),
        (error) => {
          assert.ok(error instanceof UsageError);
          assert.match(error.message, message);
          if (hint !== undefined) assert.match(error.hint ?? '', hint);
          return true;
        },
      );
    });
  }
});

suite("kind's configuration files", () => {
  test('each kind node becomes a lab node with its labels, ports and mounts', () => {
    const config = read(`
      kind: Cluster
      apiVersion: kind.x-k8s.io/v1alpha4
      name: web
      nodes:
      - role: control-plane
        kubeadmConfigPatches:
        - |
          kind: InitConfiguration
          nodeRegistration:
            kubeletExtraArgs:
              node-labels: "ingress-ready=true"
              max-pods: 20
              no-such: 100
        extraPortMappings:
        - {containerPort: 80, hostPort: 8080, protocol: TCP}
      - role: worker
        image: kindest/node:v1.31.0
        extraMounts: [{hostPath: /src, containerPath: /work}]
      networking: {podSubnet: 10.10.0.0/16}
    `);
    assert.equal(config.name, 'web');
    const [first, second] = config.nodes ?? [];
    assert.deepEqual(first?.labels, {
      'node-role.kubernetes.io/control-plane': '',
      'ingress-ready': 'true',
    });
    assert.deepEqual(first?.taints, ['node-role.kubernetes.io/control-plane:NoSchedule']);
    assert.equal(first?.ports?.[0]?.hostPort, 8080);
    assert.equal(second?.mounts?.[0]?.containerPath, '/work');
    assert.equal(config.network?.podSubnet, '10.10.0.0/16');
    assert.deepEqual(first?.kubeletExtraArgs, { 'max-pods': '20' });
    assert.deepEqual(config.otherVersions, ['the image kindest/node:v1.31.0']);
    assert.match(
      String(config.unsupported),
      /^kubeadmConfigPatches: \S+no-such of InitConfiguration is not supported/,
    );
    assert.deepEqual(config.loopbackPorts, first?.ports);
  });

  test('ports are parsed as in kind, and ignored patch fields are reported', () => {
    const { nodes, notices, unsupported, pathsFrom } = read(`
      kind: Cluster
      nodes:
      - kubeadmConfigPatches: ['{kind: ClusterConfiguration, apiServer: {timeoutForControlPlane: 9m}}']
        extraPortMappings:
        - {containerPort: 53, hostPort: -1, listenAddress: 0.0.0.0, protocol: udp}
        - {containerPort: 99, protocol: sctp}
    `);
    assert.deepEqual(nodes?.[0]?.ports, [
      { containerPort: 53, hostPort: 0, listenAddress: '0.0.0.0', protocol: 'UDP' },
    ]);
    assert.deepEqual(unsupported, ['port 99 is not supported: SCTP ports cannot be published']);
    assert.deepEqual(notices, [
      'kubeadmConfigPatches: apiServer.timeoutForControlPlane of ClusterConfiguration is ignored: kubelab has no equivalent',
    ]);
    assert.equal(pathsFrom, '.');
  });

  test('a kind configuration without nodes gives one untainted node', () => {
    const { nodes, etcd } = read('kind: Cluster');
    assert.deepEqual([nodes?.length, nodes?.[0]?.taints, etcd], [1, undefined, 1]);
  });
});

suite("k3d's configuration files", () => {
  test('k3d servers and agents become nodes, and nodeFilters decide which nodes a setting applies to', () => {
    const config = read(`
      apiVersion: k3d.io/v1alpha5
      kind: Simple
      metadata: {name: shop}
      servers: 1
      agents: 2
      image: rancher/k3s:latest
      kubeAPI: {hostIP: "127.0.0.1", hostPort: "6445"}
      volumes:
      - {volume: "/src:/work:ro", nodeFilters: ["server:0", "agent:*"]}
      ports:
      - {port: "8080:80", nodeFilters: [loadbalancer]}
      - {port: "0.0.0.0:9000:30000/udp", nodeFilters: ["agent:1"]}
      options: {k3s: {nodeLabels: [{label: "disk=ssd", nodeFilters: ["agent[0]"]}]}}
    `);
    assert.deepEqual([config.name, config.etcd, config.apiservers, config.apiPort], ['shop', 1, 1, 6445]);
    const [server, first, second] = config.nodes ?? [];
    assert.deepEqual(server?.labels, { 'node-role.kubernetes.io/control-plane': '' });
    assert.deepEqual(server?.ports, [
      { containerPort: 80, hostPort: 8080, listenAddress: '127.0.0.1', protocol: 'TCP' },
    ]);
    assert.deepEqual(first?.labels, { disk: 'ssd' });
    assert.deepEqual(first?.mounts, [{ hostPath: '/src', containerPath: '/work', readOnly: true }]);
    assert.deepEqual(second?.ports, [
      { containerPort: 30_000, hostPort: 9000, listenAddress: '0.0.0.0', protocol: 'UDP' },
    ]);
    assert.deepEqual([config.notices, config.unsupported, config.otherVersions], [[], [], []]);
  });

  test('k3d node filters accept ranges, but a port is mapped to only one of the matching nodes', () => {
    const { nodes = [], unsupported } = read(`
      kind: Simple
      agents: 3
      ports: [{port: "8080:80", nodeFilters: ["agent:1-"]}]
      volumes: [{volume: "/a:/a", nodeFilters: ["agent:0-1"]}, {volume: "/b:/b", nodeFilters: ["agent:7"]}]
      options: {k3s: {extraArgs: [{arg: "--kubelet-arg=no-such=2"}, {arg: "--kubelet-arg=max-pods=9"}]}}
    `);
    assert.deepEqual(
      nodes.map(({ mounts }) => mounts?.length),
      [0, 1, 1, 0],
    );
    assert.deepEqual(
      nodes.map(({ ports }) => ports?.length ?? 0),
      [0, 0, 1, 0],
    );
    assert.deepEqual(nodes[0]?.kubeletExtraArgs, { 'max-pods': '9' });
    assert.deepEqual(unsupported, [
      '/b:/b is not supported: agent:7 matches no node',
      '--kubelet-arg=no-such is not supported: unknown flag: --no-such',
    ]);
  });

  const withArgs = (args: readonly string[], more = '') =>
    read(
      `{kind: Simple, ${more} options: {k3s: {extraArgs: ${JSON.stringify(args.map((arg) => ({ arg })))}}}}`,
    );

  test('k3s arguments become the flags of components, and the settings of nodes and the network', () => {
    const config = withArgs(
      [
        '--kube-apiserver-arg=service-node-port-range=80-40000',
        '--kube-apiserver-arg audit-policy-file=/etc/audit/policy.yaml',
        '--kube-controller-manager-arg=--node-monitor-grace-period=20s',
        '--kube-scheduler-arg=leader-elect=false',
        '--kube-proxy-arg=proxy-mode=iptables',
        '--kube-proxy-arg=metrics-bind-address=127.0.0.1',
        '--kube-proxy-arg=oom-score-adj=1',
        '--node-taint=a=b:NoSchedule',
        '--node-label=disk=ssd',
        '--tls-san=api.test,127.0.0.1',
        '--cluster-cidr=10.42.0.0/16',
        '--flannel-backend=none',
        '--disable=traefik,coredns',
        '--secrets-encryption',
      ],
      'volumes: [{volume: "/src/audit:/etc/audit"}],',
    );
    assert.deepEqual(config.extraArgs, {
      apiserver: { 'service-node-port-range': '80-40000', 'audit-policy-file': '/etc/audit/policy.yaml' },
      scheduler: { 'leader-elect': 'false' },
      'controller-manager': { 'node-monitor-grace-period': '20s' },
    });
    assert.equal(config.componentMounts?.apiserver?.[0]?.hostPath, '/src/audit');
    const { proxyMode, certSans, network, cni, nodes: [node] = [] } = config;
    assert.deepEqual(
      [proxyMode, certSans, network?.podSubnet, cni],
      ['iptables', ['api.test'], '10.42.0.0/16', 'none'],
    );
    assert.deepEqual(
      [node?.taints, node?.labels?.['disk'], node?.kubeProxyArgs],
      [['a=b:NoSchedule'], 'ssd', { 'metrics-bind-address': '127.0.0.1:10249' }],
    );
    assert.deepEqual(config.addons, { ingress: false });
    assert.match(String(config.unsupported), /^--secrets-encryption is not .*,--disable=coredns is not /);
    assert.deepEqual(config.notices, [
      '--kube-proxy-arg=oom-score-adj is ignored: kubelab has no equivalent',
    ]);
  });

  test('an argument that names a file that k3s creates is ignored, unless the user mounts that file', () => {
    const server = '/var/lib/rancher/k3s/server';
    const key = `--kube-apiserver-arg=service-account-key-file=${server}/tls/service.key`;
    const own = [
      key,
      `--kube-apiserver-arg=service-account-signing-key-file=${server}/tls/service.key`,
      `--kube-apiserver-arg=kubelet-certificate-authority=${server}/tls/server-ca.crt`,
      `--kube-controller-manager-arg=cluster-signing-cert-file=${server}/tls/server-ca.crt`,
      `--kube-scheduler-arg=authentication-kubeconfig=${server}/cred/scheduler.kubeconfig`,
    ];
    for (const more of ['', 'volumes: [{volume: "/src/state:/var/lib/rancher/k3s"}],']) {
      const { extraArgs, notices } = withArgs(own, more);
      assert.equal(extraArgs, undefined);
      assert.equal(notices.filter((notice) => notice.includes(' is ignored: ')).length, own.length);
      assert.match(notices.join('\n'), /key-file is ignored: \S+service\.key is created by k3s/);
    }

    const keysOf = (...given: Parameters<typeof withArgs>) =>
      withArgs(...given).extraArgs?.apiserver?.['service-account-key-file'];
    assert.equal(
      keysOf([key], `volumes: [{volume: "/src/tls:${server}/tls"}],`),
      `${server}/tls/service.key`,
    );
    assert.equal(
      keysOf(
        [key, '--kube-apiserver-arg=service-account-key-file=/keys/a.pub'],
        'volumes: [{volume: "/src:/keys"}],',
      ),
      '/etc/kubernetes/pki/sa.pub\n/keys/a.pub',
    );
    assert.throws(
      () => withArgs([`--kube-apiserver-arg=audit-policy-file=${server}/audit.yaml`]),
      /not mounted/,
    );
  });

  test('a k3s argument that is invalid, or restricts access in an unknown way, is rejected', () => {
    for (const [arg, message] of Object.entries({
      '--kube-apiserver-arg=authorization-new=x': /--kube-apiserver-arg=authorization-new: .*less restricted/,
      '--kube-apiserver-arg=audit-policy-file=/none': /\/none is not mounted/,
      '--kube-proxy-arg=proxy-mode=fast': /--kube-proxy-arg=proxy-mode: expected one of/,
      '--node-taint=db': /expected key=value:Effect/,
      '--service-cidr=ten': /expected a CIDR/,
    }))
      assert.throws(() => withArgs([arg]), message);
  });

  test("k3d's named volume is rejected, because its data would be missing and then lost", () => {
    assert.throws(() => read('{kind: Simple, volumes: [{volume: "db:/data"}]}'), /"db" is a Docker volume/);
  });

  test("k3d's memory limits, volumes and port ranges apply to the nodes", () => {
    const { nodes = [], unsupported } = read(`
      kind: Simple
      agents: 1
      volumes: [{volume: "/services:/srv:ro,z"}, {volume: "./charts:k3s-manifests"}]
      ports: [{port: "8080-8081:30080-30081"}]
      options: {runtime: {serversMemory: 2g, agentsMemory: "512MiB"}}
    `);
    assert.deepEqual(
      nodes.map(({ memory }) => memory),
      ['2Gi', '512Mi'],
    );
    assert.deepEqual(nodes[1]?.mounts, [{ hostPath: '/services', containerPath: '/srv', readOnly: true }]);
    assert.deepEqual(
      nodes[0]?.ports?.map(({ hostPort, containerPort }) => `${hostPort}:${containerPort}`),
      ['8080:30080', '8081:30081'],
    );
    assert.match(String(unsupported), /^the mount k3s-manifests is not supported/);
    assert.throws(
      () => read('{kind: Simple, options: {runtime: {serversMemory: 1m}}}'),
      /serversMemory: .*128Mi/,
    );
    assert.throws(() => read('{kind: Simple, ports: [{port: "1-3:80-81"}]}'), /equally long/);
  });

  test('environment variables are expanded only in k3d files', () => {
    assert.deepEqual(expandK3dVariables(`kind: Simple\nname: $A-\${A}$B`, { A: 'x' }), {
      text: 'kind: Simple\nname: x-x',
      notices: ['$B is not set, and is left empty'],
    });
    assert.equal(expandK3dVariables('name: $A', { A: 'x' }).text, 'name: $A');
  });

  test('invalid node filters and ports are rejected', () => {
    assert.throws(
      () => read('{kind: Simple, ports: [{port: 80, nodeFilters: [agnet]}]}'),
      /invalid node filter "agnet"/,
    );
    assert.throws(() => read('{kind: Simple, ports: [{port: "a:b"}]}'), /ports\[0\]/);
    assert.throws(() => read('{kind: Simple, server: 2}'), /server: unknown key/);
  });
});
