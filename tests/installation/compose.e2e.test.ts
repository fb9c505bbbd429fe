// needs: engine
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, realpathSync } from 'node:fs';
import { rm, writeFile } from 'node:fs/promises';
import { get } from 'node:http';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, suite, type TestContext } from 'node:test';
import { eventually, freePort } from '@kubelab/component-base/testing';
import { DEMO_NAMESPACE } from '@kubelab/ui-common/demo';
import { composeImage } from '../../packages/lab/src/compose/file.ts';
import { failedVisit } from '../../packages/cli/src/demo/visit.ts';
import { composePlan } from '../../packages/lab/src/compose/plan.ts';
import { canListen } from '../../packages/lab/src/folder/allocate.ts';
import { ageCertificates } from '../support/age-certificates.ts';
import { addCompanyFiles, writeFreshClone } from '../support/clone.ts';
import { checkAgreement, checkControl } from '../support/control.ts';
import { engineMiscounted, reserveEngine, startEngine } from '../support/engine.ts';
import { removeProjectIfKilled } from '../support/if-killed.ts';
import { checkHostNames, checkHostNamesOutsidePods } from '../support/host-server.ts';
import { folderForLogs } from '../support/kept-logs.ts';
import {
  execute,
  installedKubectls,
  type LabStatusJson,
  must,
  NOT_READY_MS_MAX,
  ownName,
  ROOT,
} from '../support/lab.ts';
import { noteLoggedErrors, noteRepeatedWarnings } from '../support/logged-errors.ts';
import type { Node, Pod } from '../support/objects.ts';
import { checkReset } from '../support/reset-steps.ts';
import { prerequisite, test } from '../support/story.ts';
import { findBusybox, TEST_IMAGE, writeTestImage } from '../support/test-image.ts';
import { checkDescriptions } from './descriptions.ts';

/**
 * Runs `docker compose up` in a fresh clone with Windows line endings. Compose builds the image there with
 * BuildKit.
 */
const PROJECT = ownName('kubelabtest');
/** The etcd ports in the Compose file, which are fixed. */
const STORE_PORTS = [12_379, 12_380, 12_381];
const kubectlPath = [...installedKubectls(['1.30', '1.31', '1.32', '1.33']).values()].at(-1);
const busybox = findBusybox();

/** Set `COMPOSE="docker compose"` to use a specific program instead of the first one found. */
async function findCompose(): Promise<readonly string[] | undefined> {
  const given = process.env.COMPOSE?.split(' ');
  for (const words of given === undefined ? [['docker', 'compose'], ['docker-compose']] : [given]) {
    const [command = '', ...args] = words;
    const found = await execute(command, [...args, 'version']).catch(() => undefined);
    if (found?.code === 0) return words;
  }
  return undefined;
}

const compose = await findCompose();

async function unavailable(): Promise<string | false> {
  if (kubectlPath === undefined) return 'no kubectl is installed';
  if (busybox === undefined) return 'no static busybox is installed';
  if (compose === undefined) return 'neither docker-compose nor docker compose is installed';
  const noEngine = await reserveEngine();
  for (const port of STORE_PORTS) {
    if (!(await canListen(port))) return `port ${port} of docker-compose.yml is in use`;
  }
  return noEngine;
}

suite('docker-compose.yml', { skip: await unavailable(), timeout: 1_500_000 }, () => {
  const folder = mkdtempSync(join(tmpdir(), 'kubelab-compose-'));
  const kubeconfig = join(folder, 'lab/kubeconfig');
  let stopEngine = () => Promise.resolve();
  let apiPort = 0;
  let pagePort = 0;
  let webPort = 0;
  let webTlsPort = 0;
  let registryPort = 0;

  const run = async (command: string, args: readonly string[]) => {
    const socket = (process.env.DOCKER_HOST ?? '').replace('unix://', '');
    const env = {
      HOME: folder,
      KUBELAB_PORT: String(apiPort),
      KUBELAB_DASHBOARD_PORT: String(pagePort),
      KUBELAB_WEB_PORT: String(webPort),
      KUBELAB_WEB_TLS_PORT: String(webTlsPort),
      KUBELAB_REGISTRY_PORT: String(registryPort),
      ...(socket === '' ? {} : { DOCKER_SOCKET: socket }),
    };
    return must(`${command} ${args.join(' ')}`, await execute(command, args, { env, timeoutMs: 480_000 }));
  };
  const composed = (...words: string[]) => {
    const [command = '', ...args] = compose ?? [];
    return run(command, [...args, '-p', PROJECT, '-f', join(folder, 'docker-compose.yml'), ...words]);
  };
  /**
   * Runs `kubelab` in the Compose project's folder, with a KUBELAB_HOME that contains no lab. The environment
   * variables that the test passes to Compose are not set.
   */
  const tryKubelab = (...words: string[]) =>
    execute(
      'env',
      [`--chdir=${folder}`, `KUBELAB_HOME=${join(folder, 'home')}`, join(ROOT, 'kubelab'), ...words],
      { timeoutMs: 300_000 },
    );
  const kubelab = async (...words: string[]) =>
    must(`kubelab ${words.join(' ')}`, await tryKubelab(...words));
  const member = async (name: string) =>
    (JSON.parse(await kubelab('status', '--json')) as LabStatusJson).members.find(
      (each) => each.name === name,
    );
  const kubectl = (...words: string[]) => run(kubectlPath ?? '', ['--kubeconfig', kubeconfig, ...words]);
  const list = async <T>(what: string) =>
    (JSON.parse(await kubectl('get', what, '-o', 'json')) as { items: T[] }).items;
  const seconds = (t: TestContext, what: string, fromMs: number) => {
    t.diagnostic(`${what}: ${((performance.now() - fromMs) / 1000).toFixed(1)} s`);
  };
  const isTrue = (type: string, { status }: Node | Pod) =>
    status.conditions?.some((condition) => condition.type === type && condition.status === 'True') === true;
  const readyPods = (count: number, timeoutMs: number, not?: string) =>
    eventually(
      `${count} pods are Ready`,
      async () => {
        const pods = (await list<Pod>('pods')).filter(
          ({ metadata, spec }) => metadata.deletionTimestamp === undefined && spec.nodeName !== not,
        );
        return pods.length === count && pods.every((pod) => isTrue('Ready', pod)) ? pods : undefined;
      },
      timeoutMs,
    );
  const nodesReady = (count: number) =>
    eventually(
      `${count} nodes are Ready`,
      async () => (await list<Node>('nodes')).filter((node) => isTrue('Ready', node)).length === count,
      120_000,
    );

  before(async () => {
    stopEngine = await startEngine();
    removeProjectIfKilled(PROJECT, folder);
    apiPort = await freePort();
    pagePort = await freePort();
    webPort = await freePort();
    webTlsPort = await freePort();
    registryPort = await freePort();
    await writeFreshClone(folder, '\r\n');
    await addCompanyFiles(folder);
    await execute('docker', ['rmi', composeImage()]);
    await writeTestImage(join(folder, 'web.tar'), busybox ?? '');
    await run('docker', ['load', '--input', join(folder, 'web.tar')]);
  });
  after(async () => {
    await composed('down', '-v').catch(() => undefined);
    await execute('docker', ['rmi', TEST_IMAGE]);
    await stopEngine();
    await rm(folder, { recursive: true, force: true });
  });

  prerequisite('up starts three nodes, which are reachable with the kubeconfig in ./lab', async (t) => {
    const startMs = performance.now();
    await composed('up', '-d');
    await nodesReady(3);
    seconds(t, `${compose?.join(' ')} up to nodes Ready`, startMs);
  });

  test('the API server has the texts of kubectl explain', () =>
    checkDescriptions((path) => kubectl('get', '--raw', path)));

  test('"docker compose run kubectl" creates an object from a manifest in the project folder', async () => {
    const map = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'by-compose' } };
    await writeFile(join(folder, 'map.json'), JSON.stringify(map));
    assert.match(
      await composed('run', '--rm', 'kubectl', 'create', '-f', 'map.json'),
      /^configmap\/by-compose created$/m,
    );
  });

  prerequisite("a Deployment runs an image from the host's Docker engine", async (t) => {
    const startMs = performance.now();
    await kubectl('create', 'deployment', 'web', `--image=${TEST_IMAGE}`, '--replicas=3');
    await readyPods(3, 60_000);
    seconds(t, 'three pods Ready', startMs);
  });

  test('a pod reaches a server on the host by name', () =>
    checkHostNames((script) => kubectl('exec', 'deployment/web', '--', 'sh', '-c', script)));

  test('a node, an Ingress and a webhook reach it too', () =>
    checkHostNamesOutsidePods(kubectl, (script) => composed('exec', '-T', 'node-1', 'sh', '-c', script)));

  test("HOSTPATH-1 a pod that mounts the Docker socket gets its node's engine, not the host's", async () => {
    const volumes = [{ name: 'socket', hostPath: { path: '/var/run/docker.sock' } }];
    const volumeMounts = [{ name: 'socket', mountPath: '/socket' }];
    const command = ['stat', '-c', '%d:%i', '/socket'];
    const containers = [{ name: 'c', image: TEST_IMAGE, command, volumeMounts }];
    const spec = { nodeName: 'node-1', restartPolicy: 'Never', volumes, containers };
    await kubectl('run', 'monitor', `--image=${TEST_IMAGE}`, `--overrides=${JSON.stringify({ spec })}`);
    const inPod = await eventually('the output', () => kubectl('logs', 'monitor'), 60_000, 500);
    await kubectl('delete', 'pod', 'monitor');

    const onNode = await composed('exec', '-T', 'node-1', 'stat', '-c', '%d:%i', '/var/run/docker.sock');
    assert.equal(inPod.trim(), onNode.trim());
  });

  let balancerIp = '';
  let nodePort = 0;
  /** Sends a request to the address, and returns the pod's response, or undefined on failure. */
  const answer = (address: string, host = address) =>
    new Promise<string | undefined>((done) => {
      const asked = get(`http://${address}/cgi-bin/who`, { headers: { host }, timeout: 2000 }, (response) => {
        let text = '';
        response.on('data', (data) => (text += String(data)));
        response.on('end', () => done(response.statusCode === 200 ? text.trim() : undefined));
      });
      asked.on('timeout', () => asked.destroy()).on('error', () => done(undefined));
    });
  /**
   * Waits until the Service's pods answer at its load balancer address, at its node port on localhost, and
   * through the Ingress.
   */
  const waysInAnswer = async (when: string) => {
    const ingress = [`127.0.0.1:${webPort}`, 'shop.kubelab.localhost'] as const;
    for (const [address, host] of [[balancerIp], [`localhost:${nodePort}`], ingress] as const)
      assert.match(
        await eventually(`${address} answers ${when}`, () => answer(address, host), 90_000),
        /^web-/,
      );
  };

  prerequisite(
    'a LoadBalancer Service, an Ingress, ClusterIPs and pods are reachable from the host',
    async (t) => {
      await kubectl('expose', 'deployment', 'web', '--port=80', '--target-port=8080', '--type=LoadBalancer');
      await kubectl('create', 'ingress', 'web', '--rule=shop.kubelab.localhost/*=web:80');
      const service = ['get', 'service', 'web', '-o'];
      balancerIp = await eventually(
        'the Service has an address',
        async () => (await kubectl(...service, 'jsonpath={.status.loadBalancer.ingress[0].ip}')) || undefined,
        60_000,
      );
      nodePort = Number(await kubectl(...service, 'jsonpath={.spec.ports[0].nodePort}'));
      await waysInAnswer('at first');
      const network = await run('docker', [
        'network',
        'inspect',
        `${PROJECT}_default`,
        '--format',
        '{{.Id}}',
      ]);
      const bridge = `br-${network.slice(0, 12)}`;
      const routes = () => run('ip', ['route', 'show', 'dev', bridge]);
      await eventually(
        'this machine has routes',
        async () => /^10\.96\.0\.0\/16 via/m.test(await routes()),
        60_000,
      );
      const clusterIp = await kubectl(...service, 'jsonpath={.spec.clusterIP}');
      const [pod] = await list<Pod>('pods');
      // Another lab on this machine may use the same subnets. If the routes lead to that lab, skip the check.
      if (!(await run('ip', ['route', 'get', clusterIp])).includes(bridge))
        return t.diagnostic('ClusterIPs lead to another lab of this machine');
      assert.match((await answer(clusterIp)) ?? '', /^web-/);
      assert.match((await answer(`${pod?.status.podIP}:8080`)) ?? '', /^web-/);
    },
  );

  test('PUBLISH-1 node ports are only on loopback, and a port that is in use is reported and retried', async () => {
    const listeners = await run('ss', ['-Hltn', `sport = :${nodePort}`]);
    assert.match(listeners, /^(LISTEN +\d+ +\d+ +(127\.0\.0\.1|\[::1\]):\d+ .*\n)+$/);

    const port = nodePort === 30_000 ? 30_001 : nodePort - 1;
    const blocker = createServer();
    await once(blocker.listen(port, '127.0.0.1'), 'listening');
    try {
      await kubectl('create', 'service', 'nodeport', 'busy', '--tcp=80:8080', `--node-port=${port}`);
      await kubectl('set', 'selector', 'service', 'busy', 'app=web');
      const isReported = async () => /PortNotPublished/.test(await kubectl('describe', 'service', 'busy'));
      await eventually('the Service has an event', isReported, 30_000);
      assert.match(await composed('logs', 'publisher'), /another program.*cannot publish a port/);
    } finally {
      blocker.close();
    }

    await eventually('the freed port responds', () => answer(`localhost:${port}`), 30_000);
    await kubectl('delete', 'service', 'busy');
    await eventually('the port is closed', () => canListen(port), 30_000);
  });

  test('the dashboard container logs its URL, and can kill and start a component of its Compose project', async () => {
    const log = await composed('logs', '--no-color', 'dashboard-1');
    const url = /http:\/\/127\.0\.0\.1:\d+\/\?key=[\w.-]+/.exec(log)?.[0] ?? '';
    assert.ok(url.startsWith(`http://127.0.0.1:${pagePort}/`), log);
    await checkControl(url, 'scheduler-1');
  });

  test('kubelab commands run in the Compose project folder find the lab, and use its project name and ports', async () => {
    assert.match(
      await kubelab('labs'),
      new RegExp(`^lab +compose +running +3 +https://127.0.0.1:${apiPort}$`, 'm'),
    );
    assert.match(await kubelab('status'), /etcd-\d +running +leader[^]*node-3 {2}Ready/);
    assert.equal(await kubelab('kubeconfig'), `${realpathSync(kubeconfig)}\n`);
    const page = (await kubelab('open')).trim();
    assert.equal(new URL(page).port, String(pagePort));
    assert.equal((await fetch(page)).status, 200);
    assert.match(await kubelab('open', 'svc/web'), new RegExp(`shop.kubelab.localhost:${webPort}`));
    assert.match(await kubelab('logs', 'scheduler-2'), /"component":"scheduler"/);
    assert.equal(await kubelab('shell', 'node-3', '--', 'cat', '/etc/hostname'), 'node-3\n');
    await kubelab('load', 'web.tar', '--as', 'loaded:1');
    assert.match(await kubelab('docker', 'node-1', '--', 'images'), /loaded/);
  });

  test('the commands and the dashboard agree on faults, and undo each other', () =>
    checkAgreement(kubelab, 'scheduler-2'));

  test('the CLI and the dashboard restore a saved state with its volume data, and a full etcd is rebuilt', () =>
    checkReset({ kubelab, kubectl }, folder));

  test('fault injection commands work on a Compose lab and can be undone', async () => {
    await kubelab('pause', 'scheduler-2');
    assert.equal((await member('scheduler-2'))?.state, 'paused');
    await kubelab('resume', 'scheduler-2');
    await kubelab('cut', 'scheduler-2');
    assert.equal((await member('scheduler-2'))?.isCut, true);
    await kubelab('reconnect', 'scheduler-2');
    await kubelab('stop', 'scheduler-2');
    assert.equal((await member('scheduler-2'))?.state, 'down');
    assert.match(await kubelab('kill', 'node-3', '--watch'), /^node-3 killed\n.*\d ?m?s/);
    await composed('stop', 'publisher');
    assert.match(await kubelab('start'), /is ready/);
    await waysInAnswer('after "kubelab start"');
    assert.match(await kubelab('labs'), /compose +running/);
  });

  test('kubelab down, remove and backup fail on a Compose lab, suggest an alternative, and change no files', async () => {
    const refusals = [
      [['down'], `"docker compose -p ${PROJECT} down"`],
      [['remove', 'node-3'], 'kubelab stop node-3"'],
      [['backup', 'lab.tar.gz'], 'kubelab export"'],
    ] as const;
    for (const [words, way] of refusals) {
      const { code, stderr } = await tryKubelab(...words);
      assert.equal(code, 2, stderr);
      assert.ok(stderr.includes(way), stderr);
    }
    assert.deepEqual(readdirSync(join(folder, 'lab')).toSorted(), [
      'home',
      'image-cache',
      'images',
      'ip-family',
      'kubeconfig',
      'members',
      'pki',
    ]);
  });

  test('the pods of a killed node container are replaced, and the node can be restarted', async (t) => {
    const startMs = performance.now();
    await composed('kill', 'node-2');
    await eventually(
      'node-2 is not Ready',
      async () => !(await list<Node>('nodes')).every((node) => isTrue('Ready', node)),
      NOT_READY_MS_MAX,
      100,
    );
    await readyPods(3, 30_000, 'node-2');
    seconds(t, 'all pods on other nodes', startMs);
    await waysInAnswer('without node-2');
    await composed('start', 'node-2');
    await nodesReady(3);
  });

  test('the demo app survives docker kill of the node that runs its counter pod, and the node becomes NotReady', async (t) => {
    const victim = /the counter on (node-\d)/.exec(await kubelab('demo'))?.[1] ?? '';
    const demoPods = async () =>
      (JSON.parse(await kubectl('get', 'pods', '-n', DEMO_NAMESPACE, '-o', 'json')) as { items: Pod[] })
        .items;
    const count = (await demoPods()).length;
    const container = (await member(victim))?.container ?? '';
    const startMs = performance.now();
    await run('docker', ['kill', container]);
    await eventually(
      "the demo's pods are Ready on the other nodes",
      async () =>
        (await demoPods()).filter((pod) => pod.spec.nodeName !== victim && isTrue('Ready', pod)).length ===
        count,
      90_000,
    );
    await eventually(
      "the demo's page answers",
      async () => (await failedVisit(webPort)) === undefined,
      30_000,
    );
    seconds(t, 'demo healed', startMs);
    const nodes = await composed('run', '--rm', 'kubectl', 'get', 'nodes');
    assert.match(nodes, new RegExp(`^${victim} +NotReady`, 'm'));
    assert.equal(nodes.match(/^node-\d +Ready/gm)?.length, 2);
    await kubelab('start', victim);
    await kubelab('demo', '--remove');
    await nodesReady(3);
  });

  test('a LoadBalancer Service keeps its IP address after docker compose restart', async (t) => {
    const startMs = performance.now();
    await composed('restart');
    await waysInAnswer('after the restart');
    seconds(t, 'restarted', startMs);
    const service = ['get', 'service', 'web', '-o', 'jsonpath={.status.loadBalancer.ingress[0].ip}'];
    assert.equal(
      await eventually('the API answers', () => kubectl(...service).catch(() => undefined), 60_000),
      balancerIp,
    );
  });

  test('docker compose up renews old certificates, and restarts the containers that use them', async () => {
    const startTimes = async () => {
      const filter = `--filter=label=com.docker.compose.project=${PROJECT}`;
      const ids = (await run('docker', ['ps', '--quiet', filter])).trim().split('\n');
      return (await run('docker', ['inspect', '--format={{.State.StartedAt}}', ...ids])).trim().split('\n');
    };
    const before = await startTimes();
    await ageCertificates(join(folder, 'lab'), composePlan(apiPort), 350);
    assert.match(await kubelab('status'), /certificates expire on/);

    await composed('up', '-d');
    // Compose does not always wait for the init container if the other containers were already running.
    const init = (await composed('ps', '--all', '--quiet', 'init')).trim();
    assert.equal(await run('docker', ['wait', init]), '0\n');

    const after = await startTimes();
    assert.equal(after.filter((time) => !before.includes(time)).length, before.length);
    await waysInAnswer('after the renewal');
    assert.doesNotMatch(await kubelab('status'), /certificates/);
  });

  test('down -v leaves no container, network or volume', async (t) => {
    const kept = folderForLogs(PROJECT);
    const log = await composed('logs').catch(String);
    noteLoggedErrors(log);
    await noteRepeatedWarnings(log, join(folder, 'lab'));
    await writeFile(join(kept, 'compose.log'), log);
    const recorded = await tryKubelab('record', join(kept, 'run.html'));
    t.after(() =>
      assert.match(recorded.stdout, /is recorded in .* \(revisions \d+ to \d{3,}/, recorded.stderr),
    );
    const startMs = performance.now();
    try {
      await composed('down', '-v');
    } catch (error) {
      const fault = await engineMiscounted(`${PROJECT}_default`);
      if (fault === false) throw error;
      return t.skip(fault);
    }
    seconds(t, 'down', startMs);
    const filter = `label=com.docker.compose.project=${PROJECT}`;
    for (const words of [
      ['ps', '--all'],
      ['network', 'ls'],
      ['volume', 'ls'],
    ])
      assert.equal(await run('docker', [...words, '--quiet', '--filter', filter]), '');
    assert.match((await tryKubelab('status')).stderr, /no lab "lab"/);
    assert.equal(await canListen(nodePort), true);
  });
});
