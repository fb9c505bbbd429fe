// needs: engine
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { after, before, suite, test } from 'node:test';
import { eventually } from '@kubelab/component-base/testing';
import { reserveEngine, startEngine } from '../support/engine.ts';
import { execute, TestLab } from '../support/lab.ts';
import { expectWarnings, FAILING_PODS } from '../support/logged-errors.ts';

// The tests break kubelets and the control plane from inside the nodes, which the fault log does not record.
expectWarnings(FAILING_PODS, /connection refused/, /"component":"kubelet"/);

/**
 * The flags for a lab whose nodes run systemd. All tests share this lab, in which `node-1` runs the control
 * plane.
 */
const SIZE = ['--control-plane', 'pods', '--etcd', '1', '--apiservers', '1', '--nodes', '1'];
const SLOW = { timeoutMs: 900_000 };
/** The host's sysctls that systemd or Debian's units on a node would change if nothing prevented it. */
const HOST_SYSCTLS = [
  'fs/file-max',
  'fs/nr_open',
  'kernel/pid_max',
  'kernel/core_pattern',
  'kernel/sysrq',
  'vm/max_map_count',
];
const hostSettings = () =>
  Promise.all(HOST_SYSCTLS.map((name) => readFile(`/proc/sys/${name}`, 'utf8').catch(() => '')));

const CONFIG = '/var/lib/kubelet/config.yaml';
const DROP_IN = '/usr/lib/systemd/system/kubelet.service.d/10-kubeadm.conf';
/**
 * Each row has a file, a `sed` script that breaks the file, and the error that `kubelab why` must then quote
 * from the systemd journal.
 */
const MISTAKES = [
  [
    DROP_IN,
    's,/usr/bin/kubelet,/usr/local/bin/kubelet,',
    /crash-looping[^]*\/usr\/local\/bin\/kubelet: No such file/,
  ],
  ['/var/lib/kubelet/kubeadm-flags.env', 's/"$/ --fast"/', /crash-looping[^]*unknown flag: --fast/],
  [CONFIG, 's/ca.crt/wrong.crt/', /crash-looping[^]*\/etc\/kubernetes\/pki\/wrong\.crt/],
  [CONFIG, '$a maxPods: many', /crash-looping[^]*config\.yaml: invalid value "many" for maxPods/],
  [CONFIG, 's/^port/  port/', /crash-looping[^]*failed to load kubelet config file.*config\.yaml.* line \d+/],
  [CONFIG, 's/containerd.sock/wrong.sock/', /crash-looping[^]*\/run\/containerd\/wrong\.sock/],
  ['/etc/kubernetes/kubelet.conf', 's/:6443/:6553/', /is running, but[^]*6553: connect: connection refused/],
] as const;

suite('nodes with systemd', { skip: await reserveEngine(), timeout: 1_500_000 }, () => {
  const lab = new TestLab('systemd');
  let stopEngine = () => Promise.resolve();
  let hostBefore: string[] = [];
  let banner = '';
  const ssh = async (node: string, line: string) => (await lab.ok(['ssh', node, '--', line])).trim();
  const kubectl = (line: string) => ssh('node-1', `kubectl ${line}`);
  const whySays = (pattern: RegExp) =>
    eventually(
      `why says ${pattern}`,
      async () => assert.match(await lab.ok(['why', 'node/node-2']), pattern) ?? true,
      90_000,
      1000,
    );
  const sleeper = () => ssh('node-2', 'pgrep --exact --full "sleep 3600"');

  before(async () => {
    stopEngine = await startEngine();
    hostBefore = await hostSettings();
    banner = await lab.ok(['up', '--init', 'systemd', ...SIZE], SLOW);
    await ssh('node-2', 'echo "* * * * * touch /tmp/from-cron" | crontab -');
    // On a slow machine, the node is NotReady for longer than the default five minutes.
    const spec = JSON.stringify({
      spec: { terminationGracePeriodSeconds: 1, tolerations: [{ operator: 'Exists', effect: 'NoExecute' }] },
    });
    await kubectl(
      `run sleeper --image=localhost/kubelab-toolbox:1 --overrides='${spec}' --command -- sleep 3600`,
    );
    await kubectl('wait --for=condition=Ready pod/sleeper --timeout=100s');
  });
  after(async () => {
    await lab.remove();
    await stopEngine();
  });

  test("systemd runs only the node's units, and cannot change the host", async () => {
    const units = await ssh(
      'node-2',
      'systemctl list-units --all --type=service --state=active,failed --plain --no-legend',
    );
    const expected = 'containerd cron kubelab-node kubelet ssh systemd-journal-flush systemd-journald';
    assert.equal(units.match(/^\S+(?=\.service)/gm)?.join(' '), expected);
    assert.equal(await ssh('node-2', 'cat /proc/1/comm; systemctl is-system-running'), 'systemd\nrunning');
    const mounts =
      'for path in /sys /proc/sys /proc/sys/net; do findmnt -no VFS-OPTIONS $path | tail -n 1 | cut -c1-2; done';
    assert.equal(await ssh('node-2', mounts), 'ro\nro\nrw');
    assert.equal(await ssh('node-2', 'ls /sys/fs/cgroup/unified 2>/dev/null; true'), '');
    assert.deepEqual(await hostSettings(), hostBefore);
  });

  test('kubelab up suggests ssh, and not waiting for the pods of a killed node', () => {
    assert.match(banner, /kubelab ssh node-2/);
    assert.doesNotMatch(banner, /kill/);
  });

  test('nodes have Python with its YAML module', async () => {
    const script = `import yaml; print(yaml.safe_load(open("${CONFIG}"))["kind"])`;
    assert.equal(await ssh('node-2', `python3 -c '${script}'`), 'KubeletConfiguration');
  });

  test("nodes have the tools that courses use, the host's names, and the usual names for pods' interfaces", async () => {
    const tools = 'netstat ifconfig route arp ping nslookup dig nc wget git vim lsof';
    assert.equal(await ssh('node-2', `for tool in ${tools}; do hash $tool || echo $tool; done`), '');
    assert.match(await ssh('node-2', 'netstat -ltnp'), /:10250 .*kubelet/);
    assert.match(await ssh('node-2', 'ping -c 1 host.minikube.internal'), / 1 received/);
    assert.match(await ssh('node-2', 'ip link show master cni0'), /: veth[\da-f]+@/);
  });

  test('nodes reach each other with ssh, which accepts only keys', async () => {
    assert.equal(await ssh('node-1', 'ssh node-2 hostname'), 'node-2');
    const { code, stderr } = await lab.kubelab([
      'ssh',
      'node-1',
      '--',
      'ssh -o PubkeyAuthentication=no node-2 true',
    ]);
    assert.deepEqual([code, /Permission denied \(publickey\)/.test(stderr)], [255, true]);
  });

  test('the ssh, docker and crictl commands reject a target that is not a node, and print a hint', async () => {
    const hints = { ssh: /kubelab shell etcd-1/, docker: /container engine/, crictl: /container runtime/ };
    for (const [command, hint] of Object.entries(hints)) {
      const { stderr } = await lab.kubelab([command, 'etcd-1']);
      assert.match(stderr, /etcd-1 is not a node/);
      assert.match(stderr, hint);
    }
  });

  test('kubelab why reports each kubelet misconfiguration, and running pods are not restarted', async () => {
    const pid = await sleeper();
    const restart = 'systemctl daemon-reload && systemctl restart kubelet';
    for (const [file, script, error] of MISTAKES) {
      await ssh('node-2', `cp -p ${file} /tmp/good && sed -i '${script}' ${file} && ${restart}`);
      await whySays(error);
      await ssh('node-2', `cp -p /tmp/good ${file}`);
    }
    await ssh('node-2', `systemctl stop containerd && ${restart}`);
    await whySays(/containerd on node node-2 is stopped/);
    await ssh('node-2', `systemctl start containerd && ${restart}`);
    await whySays(/is Ready/);
    assert.equal(await sleeper(), pid);
    assert.match(await lab.ok(['logs', 'node-2']), /unknown flag: --fast/);
  });

  test('kubelab start reports a stopped kubelet, even if its Node is still Ready', async () => {
    await ssh('node-2', 'systemctl stop kubelet');
    assert.match((await lab.kubelab(['start'])).stderr, /The kubelet on node node-2 is stopped\./);
    await ssh('node-2', 'systemctl start kubelet');
    await lab.ok(['start']);
  });

  test("the control plane's certificates are valid for the node's address, and the kubelet's health port is open", async () => {
    const address = await kubectl('get node node-1 -o jsonpath={.status.addresses[0].address}');
    const curl = 'cd /etc/kubernetes/pki && curl --silent --show-error';
    assert.equal(await ssh('node-1', `${curl} --cacert ca.crt https://${address}:6443/livez`), 'ok');
    const asEtcd = '--cacert etcd/ca.crt --cert etcd/server.crt --key etcd/server.key';
    assert.match(await ssh('node-1', `${curl} ${asEtcd} https://${address}:2379/health`), /"health":"true"/);
    assert.equal(await ssh('node-2', 'curl --silent http://127.0.0.1:10248/healthz'), 'ok');
  });

  test('a node without its CNI configuration is NotReady', async () => {
    await ssh('node-2', 'mv /etc/cni/net.d/10-kubelab.conflist /tmp');
    await whySays(/no valid CNI configuration[^]*NetworkPluginNotReady/);
    await ssh('node-2', 'mv /tmp/10-kubelab.conflist /etc/cni/net.d');
    await whySays(/is Ready/);
  });

  test('kubelab start shows the last lines of a control plane pod that keeps exiting', async () => {
    const manifest = '/etc/kubernetes/manifests/kube-scheduler.yaml';
    await ssh('node-1', `sed -i 's/- --leader-elect=true/- --fast/' ${manifest}`);
    await eventually(
      'the pod exits',
      () => ssh('node-1', 'grep -r "unknown flag" /var/log/pods'),
      60_000,
      1000,
    );
    const { stderr } = await lab.kubelab(['start']);
    assert.match(stderr, /Last log lines of scheduler-1.*\n {2}Error: unknown flag: --fast/);
    assert.match(stderr, /scheduler-1 keeps exiting/);
    const single = await lab.kubelab(['start', 'scheduler-1'], SLOW);
    assert.match(single.stderr, /scheduler-1 keeps exiting: Error: unknown flag: --fast/);
    assert.match(await lab.ok(['status']), /scheduler-1 +crash-looping +last error: Error: unknown flag/);
    assert.equal(await ssh('node-1', 'find /var/log/containers -xtype l'), '', 'dangling links');
    const backOff = /"kube-scheduler\\" with CrashLoopBackOff.*Error syncing pod/;
    await eventually('the journal reports the crash loop', async () =>
      backOff.test(await ssh('node-1', 'journalctl -u kubelet')),
    );
    await ssh('node-1', `sed -i 's/- --fast/- --leader-elect=true/' ${manifest}`);
    await lab.ok(['start']);
  });

  test('a control plane pod is Ready only if its probes succeed', async () => {
    const manifest = '/etc/kubernetes/manifests/kube-scheduler.yaml';
    const ready = (name: string) =>
      kubectl(`-n kube-system wait --for=condition=Ready pod/${name}-node-1 --timeout=60s`);
    for (const name of ['etcd', 'kube-apiserver', 'kube-controller-manager', 'kube-scheduler'])
      await ready(name);
    await ssh('node-1', `sed -i 's/containerPort: 10259/containerPort: 10260/' ${manifest}`);
    const failed = "-n kube-system events | grep 'Startup probe failed.*10260'";
    await eventually('the probe fails', () => kubectl(failed), 90_000, 1000);
    assert.match(await kubectl('-n kube-system get pod kube-scheduler-node-1'), /0\/1 +Running/);
    await ssh('node-1', `sed -i 's/containerPort: 10260/containerPort: 10259/' ${manifest}`);
    await eventually('the pod is Ready', () => ready('kube-scheduler'), 120_000, 1000);
  });

  test('no StorageClass is the default', async () => {
    const classes = await kubectl('get storageclass --no-headers');
    assert.deepEqual(classes.match(/^\S+( \(default\))?/gm), ['shared', 'standard']);
  });

  test('cron runs jobs', () =>
    eventually('the job has run', () => ssh('node-2', 'ls /tmp/from-cron'), 70_000, 2000).then(
      () => undefined,
    ));

  test('a node can be paused and cut off', async () => {
    for (const [fault, repair] of [
      ['pause', 'resume'],
      ['cut', 'reconnect'],
    ] as const) {
      await lab.ok([fault, 'node-2']);
      await whySays(/kubelab reconnect node-2/);
      await lab.ok([repair, 'node-2']);
      await whySays(/is Ready/);
    }
  });

  test("changes to a node's kubelet setup survive a node restart, and kubelab reset restores the saved setup", async () => {
    await ssh('node-2', `echo 'maxPods: 42' >>${CONFIG} && systemctl restart kubelet`);
    await kubectl('wait node/node-2 --for=jsonpath={.status.capacity.pods}=42');
    await lab.ok(['save', 'edited']);
    await ssh('node-2', 'systemctl disable kubelet && mv /usr/bin/kubelet /tmp');
    await lab.ok(['kill', 'node-2']);
    assert.match(
      (await lab.kubelab(['start', 'node-2'])).stderr,
      /kubelet on node node-2 is stopped and disabled/,
    );
    await whySays(/is stopped and disabled[^]*kubelab ssh node-2 --name \S+ -- journalctl -u kubelet/);
    assert.match((await lab.kubelab(['start'])).stderr, /The kubelet on node node-2 is stopped and disabled/);
    await ssh(
      'node-1',
      "sed -i 's,path: /var/lib/etcd,path: /var/lib/other,' /etc/kubernetes/manifests/etcd.yaml",
    );

    await lab.ok(['reset', 'edited', '--no-undo'], SLOW);
    assert.equal(await ssh('node-2', `tail -n 1 ${CONFIG}; pgrep --count --exact kubelet`), 'maxPods: 42\n1');
    assert.equal(await kubectl('exec sleeper -- hostname'), 'sleeper');
    assert.equal(await ssh('node-2', 'systemctl is-enabled kubelet'), 'enabled');
  });

  test('stopping a node terminates its pods and shuts the node down through systemd', async () => {
    await lab.ok(['stop', 'node-2']);
    assert.equal(await kubectl('get pod sleeper -o jsonpath={.status.reason}'), 'Terminated');
    await lab.ok(['start', 'node-2']);
    await whySays(/is Ready/);
    assert.match(await ssh('node-2', 'journalctl --boot=-1 --unit=containerd'), /Stopped containerd/);
  });

  test("sshd listens only on loopback and the lab's network, even if its node restarts with a second network attached", async (t) => {
    const docker = async (...words: string[]) => {
      const { code, stdout, stderr } = await execute('docker', words);
      assert.equal(code, 0, stderr);
      return stdout.trim();
    };
    const container = `${lab.name}-node-2`;
    // The engine sorts a container's networks by name, so a network whose name starts with `a-` tends to
    // become eth0.
    const other = `a-${lab.name}`;
    await docker('network', 'create', other);
    t.after(async () => {
      await docker('network', 'disconnect', other, container);
      await docker('network', 'rm', other);
    });
    await docker('network', 'connect', other, container);
    await lab.ok(['kill', 'node-2']);
    await lab.ok(['start']);
    const own = await ssh('node-1', 'ssh node-2 printenv SSH_CONNECTION | cut -d" " -f3');
    const listening = (await ssh('node-2', 'ss -Hltn sport = :22')).match(/\S+(?=:22 )/g);
    assert.deepEqual(
      listening?.filter((address) => address !== '[::1]').toSorted(),
      ['127.0.0.1', own].toSorted(),
    );
  });

  test('recreating the nodes keeps restored etcd data and does not bring back a removed static pod manifest', async () => {
    const manifests = '/etc/kubernetes/manifests';
    await kubectl('create configmap restored');
    await ssh(
      'node-1',
      `cd /etc/kubernetes/pki/etcd && etcdctl --cacert ca.crt --cert server.crt --key server.key \
        --endpoints https://127.0.0.1:2379 snapshot save /opt/etcd.db &&
      etcdutl --data-dir /var/lib/etcd-restored snapshot restore /opt/etcd.db --bump-revision 1000000 --mark-compacted &&
      kubectl delete configmap restored && mv ${manifests}/kube-scheduler.yaml /etc/kubernetes &&
      sed -i 's#path: /var/lib/etcd$#&-restored#' ${manifests}/etcd.yaml`,
    );
    await eventually('the object is back', () => kubectl('get configmap restored'), 120_000, 1000);
    await lab.ok(['stop']);
    // Running `up` with different flags recreates each node's container.
    const { code, stderr } = await lab.kubelab(['up', '--proxy-mode', 'userspace'], SLOW);
    assert.equal(code, 0, stderr);
    assert.match(stderr, /the manifest of scheduler-1 is missing on node-1/);
    assert.match(await ssh('node-1', 'ls /opt'), /etcd\.db/);
    assert.doesNotMatch(await ssh('node-1', `ls ${manifests}`), /kube-scheduler/);
    await kubectl('get configmap restored');
    await lab.ok(['start', 'scheduler-1']);
    assert.match(await ssh('node-1', `ls ${manifests}`), /kube-scheduler/);
  });
});
