// needs: engine
import assert from 'node:assert/strict';
import { copyFileSync, mkdtempSync } from 'node:fs';
import { rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, suite, test } from 'node:test';
import { eventually, freePort } from '@kubelab/component-base/testing';
import { composeImage } from '../../packages/lab/src/compose/file.ts';
import { reserveEngine, startEngine } from '../support/engine.ts';
import { folderForLogs } from '../support/kept-logs.ts';
import { execute, installedKubectls, must, ownName, ROOT } from '../support/lab.ts';
import { findBusybox, TEST_IMAGE, writeTestImage } from '../support/test-image.ts';

/**
 * Tests Compose labs that use the override files for IPv6 or a smaller MTU on top of `docker-compose.yml`.
 */
const kubectlPath = [...installedKubectls(['1.30', '1.31', '1.32', '1.33']).values()].at(-1);
const busybox = findBusybox();
const [program = '', ...words] = process.env.COMPOSE?.split(' ') ?? ['docker-compose'];
const hasCompose = (await execute(program, [...words, 'version']).catch(() => undefined))?.code === 0;
const skip =
  (kubectlPath === undefined && 'no kubectl is installed') ||
  (busybox === undefined && 'no static busybox is installed') ||
  (!hasCompose && `${program} is not installed`) ||
  (await reserveEngine());

const PROJECT = ownName('kubelabipv6');
const BASE = 'docker-compose.yml';
const CASES = [
  { overlay: 'docker-compose.dual.yml', policy: 'RequireDualStack', addresses: [/^10\./, /^fd00:/] },
  { overlay: 'docker-compose.ipv6.yml', policy: 'SingleStack', addresses: [/^fd00:/] },
  { overlay: 'docker-compose.mtu.yml', policy: 'SingleStack', addresses: [/^10\./], mtu: '1380' },
];

let isBuilt = false;
/**
 * Builds the image, unless an earlier test in this file built it and the current engine has it. Each test
 * starts a new engine, and the engines share images only if `KUBELAB_TEST_IMAGES` is set.
 */
async function buildImage(env: Record<string, string>): Promise<void> {
  if (isBuilt && (await execute('docker', ['image', 'inspect', composeImage()])).code === 0) return;
  const script = join(ROOT, 'images/build.ts');
  must(script, await execute(process.execPath, [script], { env, timeoutMs: 900_000 }));
  isBuilt = true;
}

for (const { overlay, policy, addresses, mtu } of CASES) {
  suite(`docker-compose.yml with ${overlay}`, { skip, timeout: 1_800_000 }, () => {
    const folder = mkdtempSync(join(tmpdir(), 'kubelab-compose-'));
    let stopEngine = () => Promise.resolve();
    let env: Record<string, string> = {};
    let hasPassed = false;
    const run = async (command: string, args: readonly string[], input = '') =>
      must(`${command} ${args.join(' ')}`, await execute(command, args, { env, input, timeoutMs: 900_000 }));
    const files = [BASE, overlay].flatMap((file) => ['-f', join(folder, file)]);
    const compose = (...args: string[]) => run(program, [...words, '-p', PROJECT, ...files, ...args]);
    const kubectl = (args: readonly string[], input = '') =>
      run(kubectlPath ?? '', ['--kubeconfig', join(folder, 'lab/kubeconfig'), ...args], input);

    before(async () => {
      stopEngine = await startEngine();
      const ports = ['PORT', 'DASHBOARD_PORT', 'WEB_PORT', 'WEB_TLS_PORT', 'REGISTRY_PORT'];
      env = mtu === undefined ? { HOME: folder } : { HOME: folder, KUBELAB_MTU: mtu };
      for (const name of ports) env[`KUBELAB_${name}`] = String(await freePort());
      const socket = process.env.DOCKER_HOST?.replace('unix://', '');
      if (socket !== undefined) env.DOCKER_SOCKET = socket;
      await buildImage(env);
      for (const file of [BASE, overlay]) copyFileSync(join(ROOT, file), join(folder, file));
      await writeTestImage(join(folder, 'web.tar'), busybox ?? '');
      await run('docker', ['load', '--input', join(folder, 'web.tar')]);
    });
    after(async () => {
      if (!hasPassed) {
        const kept = folderForLogs(PROJECT);
        await writeFile(join(kept, 'compose.log'), await compose('logs').catch(String));
        const there = [`--chdir=${folder}`, `KUBELAB_HOME=${join(folder, 'home')}`];
        await execute('env', [...there, join(ROOT, 'kubelab'), 'record', join(kept, 'run.html')]);
      }
      await compose('down', '-v').catch(() => undefined);
      await execute('docker', ['rmi', TEST_IMAGE]);
      await stopEngine();
      await rm(folder, { recursive: true, force: true });
    });

    test('pods of different nodes reach a Service by each of its addresses', async () => {
      await compose('up', '-d');
      await eventually(
        'three nodes are Ready',
        async () => (await kubectl(['get', 'nodes']).catch(() => '')).split(' Ready ').length === 4,
        300_000,
        1000,
      );
      const serve = 'trap "exit 0" TERM; httpd -f -p "[::]:8080" -h /www & wait';
      const container = { name: 'web', image: TEST_IMAGE, command: ['sh', '-c', serve] };
      const labels = { app: 'web' };
      const spec = { replicas: 3, selector: { matchLabels: labels } };
      const items = [
        {
          apiVersion: 'apps/v1',
          kind: 'Deployment',
          metadata: { name: 'web' },
          spec: { ...spec, template: { metadata: { labels }, spec: { containers: [container] } } },
        },
        {
          apiVersion: 'v1',
          kind: 'Service',
          metadata: { name: 'web' },
          spec: { ipFamilyPolicy: policy, selector: labels, ports: [{ port: 80, targetPort: 8080 }] },
        },
      ];
      await kubectl(['apply', '-f', '-'], JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
      await kubectl(['rollout', 'status', 'deployment/web', '--timeout=180s']);
      const readMtu = ['exec', 'deployment/web', '--', 'cat', '/sys/class/net/eth0/mtu'];
      if (mtu !== undefined) assert.equal((await kubectl(readMtu)).trim(), mtu);
      const found = await kubectl(['get', 'service', 'web', '-o', 'jsonpath={.spec.clusterIPs[*]}']);
      const clusterIps = found.trim().split(' ');
      assert.equal(clusterIps.length, addresses.length);
      for (const [index, address] of clusterIps.entries()) {
        assert.match(address, addresses[index] ?? /^$/);
        const ask = `printf 'GET /cgi-bin/who HTTP/1.0\\r\\n\\r\\n' | nc -w 3 ${address} 80 | tail -1`;
        const script = `for i in $(seq 20); do ${ask}; done`;
        await eventually(
          `all pods answer at ${address}`,
          async () => {
            const answers = await kubectl(['exec', 'deployment/web', '--', 'sh', '-c', script]).catch(
              () => '',
            );
            return new Set(answers.match(/^web-\S+/gm)).size === 3;
          },
          60_000,
        );
      }
    });

    test('later commands keep the network and the containers without naming the files', async () => {
      const inFolder = [`--chdir=${folder}`, '--unset=KUBELAB_MTU', program, ...words, '-p', PROJECT];
      const plain = (...args: string[]) => run('env', [...inFolder, ...args]);
      const filter = `--filter=label=com.docker.compose.project=${PROJECT}`;
      const ids = async () => [
        await run('docker', ['network', 'ls', '--quiet', filter]),
        await run('docker', ['ps', '--quiet', filter, '--filter=name=apiserver', '--filter=name=node']),
      ];
      const first = await ids();
      assert.match(await plain('run', '--rm', '-T', 'kubectl', 'get', 'service', 'web'), /ClusterIP/);
      await plain('up', '-d');
      assert.deepEqual(await ids(), first);
      hasPassed = true;
    });
  });
}
