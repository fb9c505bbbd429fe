// needs: engine
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, suite, test } from 'node:test';
import { reserveEngine, startEngine } from '../support/engine.ts';
import { KIND_HEADER, KindCaller } from '../support/kind.ts';
import { ownName } from '../support/lab.ts';
import { expectWarnings, FAILING_PODS } from '../support/logged-errors.ts';
import { findBusybox, writeTestImage } from '../support/test-image.ts';
import { labTraces } from '../support/traces.ts';

// A pod uses an image before it is loaded.
expectWarnings(FAILING_PODS);

const busybox = findBusybox();
const skip = (busybox === undefined && 'no static busybox is installed') || (await reserveEngine());
const TWO_NODES = `${KIND_HEADER}nodes: [{role: control-plane}, {role: worker}]`;

function runPod(name: string, image: string, node: string): string {
  const spec = JSON.stringify({ spec: { nodeName: node } });
  return `kubectl run ${name} --image ${image} --image-pull-policy Never --overrides '${spec}'`;
}

/**
 * Checks that the cluster's features really depend on the add-ons that represent them. Reaching a Service by
 * name requires CoreDNS pods, and reaching a new Service requires kube-proxy.
 */
async function checkAddons(caller: KindCaller, control: string, lab: string): Promise<void> {
  const system = (line: string) => caller.output(`k() { kubectl -n kube-system "$@"; }; ${line}`);
  const get = (host: string) => `timeout 3 wget -qO- http://${host}:8080/cgi-bin/who`;
  const isReached = async (host: string) =>
    (await caller.run(`kubectl exec here -- ${get(host)}`)).code === 0;
  const reach = (host: string) =>
    caller.output(`kubectl exec here -- sh -c 'until ${get(host)}; do sleep 1; done'`, {
      timeoutMs: 120_000,
    });
  const gone = (app: string) => `k wait --timeout 1m --for delete pod -l k8s-app=${app}`;

  await system(`k get pod kube-apiserver-${control}`);
  for (const workload of ['deploy/coredns', 'ds/kube-proxy', 'ds/kindnet']) {
    const starts = async () =>
      Number(await system(`k logs ${workload} | grep -c 'starting the helper for a new pod'`));
    const before = await starts();
    await system(`k rollout restart ${workload}; k rollout status --timeout 2m ${workload}`);
    assert.ok((await starts()) > before, workload);
  }
  await reach('all');

  await system(`k scale deploy/coredns --replicas 0; ${gone('kube-dns')}`);
  assert.equal(await isReached('all'), false);
  await system('k scale deploy/coredns --replicas 1; k rollout status --timeout 2m deploy/coredns');
  await reach('all');

  // Delete kube-proxy, then create a new Service. As in Kubernetes, kube-proxy's rules stay in the kernel, so
  // the existing Service is still reachable but the new one is not.
  await system(
    `k delete ds/kube-proxy; ${gone('kube-proxy')}; kubectl expose pod all --port 8080 --name later`,
  );
  assert.deepEqual([await isReached('all'), await isReached('later')], [true, false]);
  assert.match(
    await caller.output(`kubelab logs ${control} --name ${lab}`),
    /"component":"kube-proxy".*"msg":"stopped"/,
  );
}

/** Checks that `crictl` lists an image of the node under its full name, and removes another name of it. */
async function checkCrictl(caller: KindCaller, node: string, image: string): Promise<void> {
  const onNode = (line: string) => caller.output(`docker exec ${node} sh -c '${line}'`);
  const row = new RegExp(
    `^IMAGE +TAG +IMAGE ID +SIZE\\n[^]*^docker.io/library/${image.replace(':', ' +')} +[\\da-f]{13} `,
    'm',
  );
  assert.match(await onNode('crictl images'), row);

  const [from, to] = [image, 'spare:1'].map((name) => `docker.io/library/${name}`);
  await onNode(`docker tag ${from} ${to} || ctr -n k8s.io images tag ${from} ${to}`);
  assert.match(await onNode('crictl images -q spare:1'), /^sha256:[\da-f]{64}\n$/);
  assert.equal(await onNode('crictl rmi spare:1; crictl images -q spare'), `Deleted: ${to}\n`);
  assert.equal((await caller.run(`docker exec ${node} crictl ps`)).code, 1);
}

/**
 * Checks that nodes and pods can reach a container on the `kind` network by name, and that a node cannot
 * reach it after `kubelab cut`.
 */
async function checkKindNetwork(caller: KindCaller, cluster: string, lab: string): Promise<void> {
  const [server, worker] = [ownName('kind-server'), `${cluster}-worker`];
  const serve = `require('http').createServer((_, response) => response.end('hello')).listen(5000)`;
  const get = `fetch('http://${server}:5000', { signal: AbortSignal.timeout(5000) }).then((r) => r.text()).then(console.log)`;
  const ask = `docker exec ${worker} node -e "${get}"`;
  await caller.output(`docker run -d --name ${server} --network kind --entrypoint node \\
    "$(docker inspect -f '{{.Image}}' ${worker})" -e "${serve}"`);
  try {
    const fromPod = `until timeout 3 wget -qO- http://${server}:5000; do sleep 1; done`;
    assert.equal(
      await caller.output(`kubectl exec here -- sh -c '${fromPod}'`, { timeoutMs: 120_000 }),
      'hello',
    );
    await caller.output(`kubelab cut ${worker} --name ${lab}`);
    assert.notEqual((await caller.run(ask)).code, 0);
    await caller.output(`kubelab reconnect ${worker} --name ${lab}`);
    assert.equal(await caller.output(ask), 'hello\n');
  } finally {
    await caller.run(`docker rm -f ${server}`);
  }
}

suite('kind clusters with real containers', { skip, timeout: 900_000 }, () => {
  let stopEngine = () => Promise.resolve();
  before(async () => void (stopEngine = await startEngine()));
  after(() => stopEngine());

  test('with systemd and static pods, a script can use ctr, stop the kubelet and move a manifest', async () => {
    await using caller = new KindCaller('docker');
    const name = ownName('systemd');
    const node = `${name}-control-plane`;
    await writeTestImage(join(caller.home, 'image.tar'), busybox ?? '', { name: 'imported:1' });
    await caller.output(`kubelab kind --install bin
      KUBELAB_KIND_INIT=systemd KUBELAB_KIND_CONTROL_PLANE=pods kind create cluster --name ${name} --wait 5m
      docker exec -i ${node} ctr --namespace=k8s.io images import --digests --snapshotter=overlayfs - <image.tar
      ${runPod('imported', 'imported:1', node)}
      kubectl wait --timeout 2m --for condition=Ready pod/imported`);
    assert.match(
      await caller.output(`kubectl get pod imported -o jsonpath='{.status.containerStatuses[0].imageID}'`),
      /^([\w./-]+@)?sha256:[\da-f]{64}$/,
    );
    await checkCrictl(caller, node, 'imported:1');
    await caller.output(`docker exec ${node} systemctl stop kubelet
      kubectl wait --timeout 2m --for condition=Ready=Unknown node/${node}
      docker exec ${node} systemctl start kubelet
      kubectl wait --timeout 2m --for condition=Ready node/${node}`);

    // The kernel keeps 15 characters of a process name.
    const names = (await caller.output(`docker exec ${node} ps -eo comm=`)).split('\n');
    for (const each of [
      'etcd',
      'kube-apiserver',
      'kube-controller',
      'kube-scheduler',
      'kube-proxy',
      'coredns',
    ])
      assert.ok(names.includes(each), `${each} is not among ${names.join()}`);

    await caller.output(`docker exec ${node} mv /etc/kubernetes/manifests/kube-scheduler.yaml /root
      kubectl wait --timeout 2m -n kube-system --for delete pod/kube-scheduler-${node}
      while docker exec ${node} pgrep kube-scheduler; do sleep 1; done`);
  });

  for (const driver of ['docker', 'netns'])
    test(`${driver}: "kind load" works for nodes whose names have the maximum length`, {
      skip: driver === 'netns' && process.getuid?.() !== 0 && 'needs root for network namespaces',
    }, async () => {
      await using caller = new KindCaller(driver);
      const name = ownName(`etcd-${driver}.`.padEnd(49 - ownName('').length, 'x'));
      const [control, worker] = [`${name}-control-plane`, `${name}-worker`];
      const [image, archived] = [`${ownName('kind-host')}:1`, 'kind-archive:1'];
      await writeTestImage(join(caller.home, 'host.tar'), busybox ?? '', { name: image });
      await writeTestImage(join(caller.home, 'archive.tar'), busybox ?? '', { name: archived });
      await caller.output('kubelab kind --install bin');
      await caller.output(`kind create cluster --name ${name} --config - --wait 5m`, { input: TWO_NODES });
      const lab = (await caller.output('ls labs')).trim();

      // A directory with the image's name must not be mistaken for an archive.
      await caller.output(`docker load -i host.tar; trap 'docker rmi ${image}' EXIT
        mkdir ${image}; kind load docker-image ${image} --name ${name}`);
      await caller.output(`kind load image-archive archive.tar -n ${name} --nodes ${worker}
        ${runPod('all', image, control)}; ${runPod('here', archived, worker)}; ${runPod('absent', archived, control)}
        kubectl wait --timeout 2m --for condition=Ready pod/all pod/here
        kubectl wait --timeout 2m pod/absent \\
          --for 'jsonpath={.status.containerStatuses[0].state.waiting.reason}=ErrImageNeverPull'
        kubectl expose pod all --port 8080`);
      const ask = 'until timeout 3 wget -qO- http://all:8080/cgi-bin/who; do sleep 1; done';
      assert.match(
        await caller.output(`kubectl exec here -- sh -c '${ask}'`, { timeoutMs: 120_000 }),
        /^all /,
      );

      // kubelab's own commands use the same node names.
      assert.equal(await caller.output(`kubelab shell ${control} --name ${lab} -- hostname`), `${control}\n`);
      if (driver === 'docker') await checkCrictl(caller, control, image);
      if (driver === 'docker') await checkKindNetwork(caller, name, lab);
      await checkAddons(caller, control, lab);
      if (driver === 'docker')
        await caller.output(`docker exec -i ${control} ctr -n k8s.io images import --digests - <archive.tar
          ${runPod('imported', archived, control)}; kubectl wait --timeout 2m --for condition=Ready pod/imported`);
      assert.equal(
        await caller.output(`kind export logs -n ${name} logs; test -s logs/members/${worker}.log`),
        'logs\n',
      );

      await caller.output(`kind delete cluster --name ${name}`);
      assert.equal(
        await caller.output('kind get clusters; ls labs; kubectl config get-contexts -o name'),
        '',
      );
      assert.deepEqual(await labTraces(lab), []);
    });
});
