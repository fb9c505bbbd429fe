// needs: engine
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { after, before, suite } from 'node:test';
import { freePort } from '@kubelab/component-base/testing';
import { reserveEngine, startEngine } from '../support/engine.ts';
import { checkHostNames } from '../support/host-server.ts';
import { KindCaller } from '../support/kind.ts';
import { ownName } from '../support/lab.ts';
import { prerequisite, test } from '../support/story.ts';
import { findBusybox, writeTestImage } from '../support/test-image.ts';

const busybox = findBusybox();
const skip = (busybox === undefined && 'no static busybox is installed') || (await reserveEngine());
const PROFILE = ownName('mk');
const BASE = `${PROFILE}-base:1`;
const BUILT = `${PROFILE}-built:1`;
/** Repeats a command until it succeeds, because new Services and pods need a moment. */
const SOON = 'soon() { for _ in $(seq 90); do "$@" && return; sleep 1; done; return 1; }';
/** Starts a tunnel in the background, and waits until it has published the ports. */
const TUNNEL = 'tunnel() { : >tunnel.log; minikube tunnel >tunnel.log & soon grep -q Ctrl tunnel.log; }';

suite('a course for minikube on a lab with the docker driver', { skip, timeout: 1_500_000 }, () => {
  const caller = new KindCaller('docker');
  const env = { MINIKUBE_PROFILE: PROFILE };
  const run = (line: string) => caller.run(`${SOON}; ${line}`, { env });
  const output = (line: string) => caller.output(`${SOON}; ${line}`, { env });
  const curl = (words: string) => output(`soon curl -fs --noproxy '*' -m 3 ${words}`);
  let stopEngine = () => Promise.resolve();

  before(async () => void (stopEngine = await startEngine()));
  after(async () => {
    await run(`docker rmi ${BUILT} ${BASE}`);
    await caller[Symbol.asyncDispose]();
    await stopEngine();
  });

  prerequisite(
    'start creates a cluster with the stored defaults and the flags, and selects its context',
    async () => {
      await output(
        'kubelab minikube --install bin; minikube config set memory 3g; mkdir shared; echo one >shared/file',
      );
      assert.equal((await run('minikube status')).code, 85);
      const { code, stderr } =
        await run(`minikube start --driver=docker --cpus=2 --disk-size=30g --bootstrapper=kubeadm \\
      --extra-config=kubelet.authentication-token-webhook=true --extra-config=scheduler.bind-address=0.0.0.0 \\
      --service-cluster-ip-range=10.112.0.0/16 \\
      --extra-config=kubelet.max-pods=50 --mount --mount-string="$(pwd)/shared:/course"`);
      assert.equal(code, 0, stderr);
      assert.match(stderr, /--disk-size is ignored/);

      assert.equal(await output('kubectl config current-context'), `${PROFILE}\n`);
      const capacity = await output(
        `minikube kubectl -- get node ${PROFILE} -o 'jsonpath={.status.capacity}'`,
      );
      assert.partialDeepStrictEqual(JSON.parse(capacity), { cpu: '2', memory: '3Gi', pods: '50' });
      assert.equal(
        await output('minikube status'),
        `${PROFILE}\ntype: Control Plane\nhost: Running\nkubelet: Running\napiserver: Running\nkubeconfig: Configured\n\n`,
      );
      assert.match(await output('minikube profile list'), new RegExp(`\\| ${PROFILE} +\\| docker .*Running`));
      assert.equal(await output(`kubectl get svc kubernetes -o 'jsonpath={.spec.clusterIP}'`), '10.112.0.1');
      assert.partialDeepStrictEqual(
        JSON.parse(await output('minikube profile list -o json --user=skaffold')),
        {
          valid: [
            {
              Name: PROFILE,
              Status: 'OK',
              Config: { Nodes: [{ IP: (await output('minikube ip')).trim() }] },
            },
          ],
        },
      );
      assert.partialDeepStrictEqual(JSON.parse(await output('minikube version --output=json')), {
        minikubeVersion: 'v1.38.1',
      });
    },
  );

  prerequisite('an image that is built after docker-env runs without a pull', async () => {
    await writeTestImage(join(caller.home, 'base.tar'), busybox ?? '', { name: BASE });
    await output(`minikube image load base.tar
      mkdir app; printf 'FROM ${BASE}\\nRUN echo built >/www/index.html\\n' >app/Dockerfile
      eval $(minikube docker-env)
      docker build -t web:1 app
      minikube status
      kubectl run web --image web:1 --image-pull-policy Never
      kubectl wait --timeout 2m --for condition=Ready pod/web
      docker ps | grep k8s_web_web
      eval $(minikube docker-env -u)
      test -z "$(docker images -q web:1)"`);
    assert.match(await output('minikube image ls'), /^docker.io\/library\/web:1$/m);
  });

  test('an image can be tagged, saved, removed and loaded again', async () => {
    await output(
      `minikube image tag web:1 copy:1; minikube image save copy:1 copy.tar; minikube image rm copy:1`,
    );
    assert.doesNotMatch(await output('minikube image ls --format table'), /copy/);
    await output('minikube image load - --overwrite <copy.tar');
    assert.match(await output('minikube image ls --format json'), /"docker.io\/library\/copy:1"/);

    // A pod that must not pull would get a loaded image from the lab's store.
    await output(`minikube image rm copy:1 missing:1; kubectl run copy --image copy:1 --image-pull-policy Never
      kubectl wait pod/copy --for 'jsonpath={.status.containerStatuses[0].state.waiting.reason}=ErrImageNeverPull'
      kubectl expose pod copy --type NodePort --port 80`);
    const withoutPod = await run('minikube service copy --url --wait 0');
    assert.equal(withoutPod.code, 115);
    assert.match(withoutPod.stderr, /with --wait SECONDS/);
    await output('kubectl expose pod copy --name inner --port 80');
    assert.equal((await run('minikube service inner --wait 0')).code, 115);
    assert.equal((await run('minikube image save copy:1 copy.tar || test -s copy.tar && exit 9')).code, 9);
    assert.match((await run('minikube image load 127.0.0.1:1/absent:1')).stderr, /and cannot be pulled/);
    await output('kubectl delete pod/copy svc/copy svc/inner');
  });

  test('ip, service, tunnel and the ingress add-on lead to the pod', async () => {
    const port = await freePort();
    await output(`kubectl expose pod web --type LoadBalancer --port ${port} --target-port 8080
      minikube addons enable ingress
      kubectl create ingress web --class nginx --rule 'shop.example/*=web:${port}'`);
    assert.equal(await curl('$(minikube service web --url)'), 'built\n');
    assert.equal(await curl(`$(minikube ip):$(kubectl get svc web -o 'jsonpath={..nodePort}')`), 'built\n');
    assert.equal(await curl(`-H 'Host: shop.example' $(minikube ip)`), 'built\n');
    assert.match(
      await output('minikube service list'),
      /\| default +\| web +\| \d+ +\| http:\/\/[\d.]+:3\d+ +\|/,
    );
    assert.equal(await output('minikube service kubernetes --url'), '');
    assert.match(await output('minikube service list -o json'), /"Name":"web","URLs":\["http:/);
    assert.equal((await run('minikube service missing --url')).code, 115);

    const ask = `curl -fs --noproxy '*' -m 3 127.0.0.1:${port}`;
    assert.notEqual((await run(ask)).code, 0);
    const tunnels = `${TUNNEL}; tunnel; first=$!; tunnel; kill $first; wait $first`;
    assert.equal(await output(`${tunnels}; soon ${ask} || true; kill $!; wait $!`), 'built\n');
    assert.notEqual((await run(ask)).code, 0);
  });

  test('a script can wait for the add-ons, which are ready only while they work', async () => {
    const nginx = 'kubectl -n ingress-nginx';
    const controller = 'pod -l app.kubernetes.io/component=controller';
    await output(`${nginx} wait --timeout 0 --for condition=Ready ${controller}
      minikube addons list | grep 'metrics-server.*disabled'
      minikube addons enable metrics-server
      kubectl -n kube-system wait --timeout 0 --for condition=Available deploy/metrics-server
      kubectl -n kube-system logs deploy/metrics-server
      kubectl wait ingress/web --for "jsonpath={.status.loadBalancer.ingress[0].ip}=$(minikube ip)"
      ${nginx} logs deploy/ingress-nginx-controller | grep serving
      kubelab why -A --name minikube-${PROFILE}`);
    const ask = `-H 'Host: shop.example'`;
    const url = '$(minikube service -n ingress-nginx ingress-nginx-controller --url | head -1)';
    assert.equal(await curl(`${ask} ${url}`), 'built\n');
    const port = await freePort();
    const forward = `${nginx} port-forward svc/ingress-nginx-controller ${port}:80 >&2 &`;
    const request = `soon curl -fs --noproxy '*' -m 3 ${ask} 127.0.0.1:${port}`;
    assert.equal(await output(`${forward} ${request} || true; kill $!`), 'built\n');

    const signal = (name: string) =>
      `minikube ssh 'kill -${name} $(ps -eo pid,args | sed -n "s/^ *\\([0-9]*\\) .*[h]elpers.*--ingress-arg.*/\\1/p")'`;
    await output(`${signal('STOP')}; ${nginx} wait --timeout 1m --for condition=Ready=false ${controller}
      ${signal('CONT')}; ${nginx} wait --timeout 1m --for condition=Ready ${controller}`);

    await output('minikube addons disable metrics-server');
    assert.equal((await run('kubectl -n kube-system get deploy metrics-server')).code, 1);
  });

  test("ingress-nginx's own manifests replace the add-on's objects, and disabling the add-on keeps them", async () => {
    const labels = ['name=ingress-nginx', 'instance=ingress-nginx', 'component=controller']
      .map((label) => `app.kubernetes.io/${label.replace('=', ': ')}`)
      .join(', ');
    await output(`kubectl apply -f - <<EOF
---
{apiVersion: networking.k8s.io/v1, kind: IngressClass, metadata: {name: nginx}, spec: {controller: k8s.io/ingress-nginx}}
---
{apiVersion: apps/v1, kind: Deployment, metadata: {name: ingress-nginx-controller, namespace: ingress-nginx},
 spec: {selector: {matchLabels: {${labels}}},
  template: {metadata: {labels: {${labels}}}, spec: {containers: [{name: controller, image: 'web:1', imagePullPolicy: Never}]}}}}
EOF
      kubectl -n ingress-nginx rollout status --timeout 2m deploy/ingress-nginx-controller
      soon sh -c 'kubectl get ingressclass kubelab -o yaml | grep was-default-class'
      minikube addons disable ingress`);
    assert.equal(
      await output('kubectl get ingressclass,deploy,svc -n ingress-nginx -o name'),
      'ingressclass.networking.k8s.io/nginx\ndeployment.apps/ingress-nginx-controller\n',
    );
    const template = await output(`kubectl -n ingress-nginx get deploy -o 'jsonpath={..template}'`);
    assert.doesNotMatch(template, /hostNetwork|built-in|readinessProbe/);
    await output('kubectl delete ingressclass/nginx namespace/ingress-nginx');
  });

  test('a pod reaches a server on the host by name', () =>
    checkHostNames((script) => output(`kubectl exec web -- ${script}`)));

  test('dashboard, logs, ssh and cp work on the first node', async () => {
    assert.match(await output('minikube dashboard --url'), /^http:\/\/\S+\?key=\S+\n$/);
    assert.match(await output('minikube logs'), /"component":"kubelet"/);
    assert.equal(await output('minikube logs -n 3 --file log; wc -l <log'), '3\n');
    assert.equal(await output(`minikube ssh 'sudo cat /course/file | wc -l; hostname'`), `1\n${PROFILE}\n`);
    assert.equal(
      await output(`minikube cp shared/file /root/copy; echo 'sudo -i cat copy' | minikube ssh`),
      'one\n',
    );
    assert.equal((await run('minikube ssh -- exit 3')).code, 3);
  });

  test('a new node gets the mounts and the images, and mount adds a folder to every node', async () => {
    await output(
      `minikube node add; docker load -i base.tar; minikube image build -t ${BUILT} app --build-opt label=a=b,c`,
    );
    assert.match(
      await output('minikube node list'),
      new RegExp(`^${PROFILE}\\t[\\d.]+\\n${PROFILE}-m02\\t[\\d.]+\\n$`),
    );
    assert.match(await output(`minikube ssh -n m02 docker image inspect ${BUILT}`), /"a": "b,c"/);

    await output('mkdir later; echo two >later/file; minikube mount later:/later');
    for (const node of [PROFILE, 'm02'])
      assert.equal(await output(`minikube ssh -n ${node} cat /course/file /later/file`), 'one\ntwo\n');
    await output('minikube node stop m02');
    assert.equal((await run('minikube status')).code, 3);
    await output('minikube node start m02; minikube node delete m02');
    assert.equal(await output('kubectl get nodes -o name'), `node/${PROFILE}\n`);
  });

  test('a paused or stopped cluster says so, and starts again with its objects and files', async () => {
    await output('minikube pause');
    assert.partialDeepStrictEqual(await run('minikube status -f {{.Host}}'), { code: 3, stdout: 'Paused' });
    await output(`${TUNNEL}; minikube unpause; minikube status; tunnel; minikube stop; kill $!; wait $!`);
    assert.equal((await run('minikube status')).code, 7);
    assert.equal((await run('minikube ip')).code, 83);

    await output('kubectl config unset current-context');
    const events = (await output('minikube start -o json --keep-context --namespace shop'))
      .trim()
      .split('\n');
    assert.partialDeepStrictEqual(
      events.map((line) => JSON.parse(line) as unknown),
      [{ type: 'io.k8s.sigs.minikube.step', data: { name: 'Done' } }],
    );
    assert.match(await output('kubectl config get-contexts --no-headers'), /^ +\S+ +\S+ +\S+ +shop\n$/);
    await output('minikube kubectl -- get pod web -n default; minikube ssh cat /course/file');
    assert.partialDeepStrictEqual(JSON.parse(await output('minikube status -o json')), {
      APIServer: 'Running',
    });
  });

  test('MINIKUBE-1: delete removes the whole cluster, also after docker-env, and no other lab', async () => {
    const [other, namesake] = [ownName('other'), `minikube-${ownName('x')}`];
    await output(`kubelab up --light --name ${namesake}; kubelab stop --name ${namesake}
      kubelab up --light --like minikube --name ${other}; kubelab stop --name ${other}`);
    assert.match(
      (await run('minikube delete -p minikube')).stderr,
      new RegExp(`kubelab down --name ${other}`),
    );
    assert.equal((await run(`minikube delete -p ''`)).code, 14);
    assert.equal((await run(`minikube start -p ${ownName('x')}`)).code, 14);
    await output(`minikube delete -p ${ownName('x')}; minikube status`);

    await output('eval $(minikube docker-env); minikube delete --all --purge');
    assert.deepEqual((await output('ls -A labs')).trim().split('\n'), ['.image-cache', namesake, other]);
    assert.equal(
      await output(`docker ps -aq --filter name=${PROFILE}; kubectl config get-contexts -o name`),
      '',
    );
    await output(
      `is_gone() { test -z "$(pgrep -f 'serve --profile=[${PROFILE[0]}]${PROFILE.slice(1)}')"; }; soon is_gone`,
    );
  });
});
