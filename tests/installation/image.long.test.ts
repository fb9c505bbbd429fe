// needs: engine
import assert from 'node:assert/strict';
import { mkdtempSync } from 'node:fs';
import { mkdir, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, suite, test } from 'node:test';
import { eventually } from '@kubelab/component-base/testing';
import { baseImage } from '../../images/base.ts';
import { ensureImage } from '../../packages/lab/src/drivers/docker/image.ts';
import { addCompanyFiles, writeFreshClone } from '../support/clone.ts';
import { reserveEngine, startEngine } from '../support/engine.ts';
import { execute, must, TestLab } from '../support/lab.ts';
import {
  addressForContainers,
  serveImages,
  startPrivateServer,
  startProxyTo,
} from '../support/private-registry.ts';
import { findBusybox } from '../support/test-image.ts';
import { checkDescriptions } from './descriptions.ts';

/**
 * Tests that the node image can be built, and that images can be pulled, in a corporate network. Building the
 * node image in a fresh clone is tested in `compose.e2e.test.ts`.
 */
const busybox = findBusybox();
const skip = busybox === undefined ? 'no static busybox is installed' : await reserveEngine();

suite('the node image', { skip, timeout: 1_800_000 }, () => {
  const folder = mkdtempSync(join(tmpdir(), 'kubelab-image-'));
  let stopEngine = () => Promise.resolve();
  let image = '';
  const inImage = async (script: string, name = image) =>
    must(script, await execute('docker', ['run', '--rm', '--entrypoint=sh', name, '-ec', script]));

  before(async () => {
    stopEngine = await startEngine();
    image = await ensureImage(() => undefined);
  });
  after(async () => {
    await stopEngine();
    await rm(folder, { recursive: true, force: true });
  });

  test('the image is Debian 13 with a current Docker, kubectl and the public CAs, and no npm settings', async () => {
    assert.match(await inImage('cat /etc/debian_version'), /^13\./);
    assert.match(await inImage('dockerd --version'), /version (2[6-9]|[3-9]\d)\./);
    assert.match(await inImage('containerd --version; kubectl version --client'), /Client Version: v1\./);
    assert.ok(Number(await inImage('grep -c BEGIN /etc/ssl/certs/ca-certificates.crt')) > 100);
    assert.equal(await inImage('find /kubelab /root /tmp /machine -maxdepth 2 -name "*npmrc" || true'), '');
  });

  test('the image can format and expand the device of a local volume', async () => {
    const script = 'truncate -s 16M /disk; mkfs.ext4 -qF /disk; truncate -s 32M /disk; resize2fs /disk';
    assert.match(await inImage(script), /is now \d+ /);
  });

  test('the image credits the texts of kubectl explain and its libraries', async () => {
    assert.match(await inImage('cat /kubelab/NOTICE'), /kubectl explain/);
    await inImage('test -s /kubelab/dist/licenses.txt -a -s /kubelab/packages/dashboard/dist/licenses.md');
  });

  for (const builder of ['BuildKit', 'the classic builder'])
    test(`${builder} uses a corporate npm mirror with a proxy, a private CA and a login`, async () => {
      const clone = join(folder, builder);
      await writeFreshClone(clone, '\r\n');
      const mirror = await startPrivateServer(await addressForContainers());
      const proxy = await startProxyTo(mirror.host);
      const logins = new Set<string | undefined>();
      mirror.server.on('request', ({ headers }, response) => {
        logins.add(headers.authorization);
        response.writeHead(404).end();
      });
      await mkdir(join(clone, 'images/certs'));
      await writeFile(join(clone, 'images/certs/Our CA.crt'), `\uFEFF${mirror.authority}`);
      await writeFile(join(clone, '.npmrc'), `//${mirror.host}/:_authToken=secret\r\nfetch-retries=0\r\n`);
      const args = {
        NODE_BASE: await baseImage(() => undefined),
        NPM_CONFIG_REGISTRY: `https://${mirror.host}/`,
        HTTPS_PROXY: proxy.url,
      };
      const words = Object.entries(args).flatMap(([name, value]) => ['--build-arg', `${name}=${value}`]);
      const { stdout, stderr } = await execute(
        'docker',
        [
          'build',
          '--force-rm',
          '--target=dependencies',
          ...words,
          '-f',
          join(clone, 'images/Dockerfile'),
          clone,
        ],
        { env: { DOCKER_BUILDKIT: builder === 'BuildKit' ? '1' : '0' }, timeoutMs: 300_000 },
      );
      // The build is expected to fail, because the mirror has no packages.
      assert.match(stdout + stderr, /npm error 404/);
      assert.deepEqual([...logins], ['Bearer secret']);
      assert.ok(proxy.tunnels > 0);
    });

  test('the node image builds from a fresh clone with DOCKER_BUILDKIT=0, and includes the dashboard and the bundles', async (t) => {
    const clone = join(folder, 'whole');
    await writeFreshClone(clone, '\r\n');
    await addCompanyFiles(clone);
    t.after(() => execute('docker', ['rmi', 'kubelab-test:classic']));
    const base = `--build-arg=NODE_BASE=${await baseImage(() => undefined)}`;
    const words = [
      'build',
      '--force-rm',
      base,
      '-t=kubelab-test:classic',
      `-f=${clone}/images/Dockerfile`,
      clone,
    ];
    must('build', await execute('docker', words, { env: { DOCKER_BUILDKIT: '0' }, timeoutMs: 900_000 }));
    const script =
      'ls packages/dashboard/dist/index.html dist/node.js; sh /kubelab/images/member.sh lb --help';
    assert.match(await inImage(script, 'kubelab-test:classic'), /Usage: kubelab lb/);
  });

  for (const runtime of ['docker', 'containerd'])
    test(`${runtime} pulls over TLS with a login, using the machine's proxy and private CA`, async (t) => {
      const lab = new TestLab('pulltest');
      t.after(() => lab.remove());
      const registry = await startPrivateServer(await addressForContainers());
      await serveImages(registry, busybox ?? '', 'ada:s3cret');
      const proxy = await startProxyTo(registry.host);
      const authority = join(lab.home, 'company.pem');
      await writeFile(authority, registry.authority);
      const size = ['--nodes=1', '--etcd=1', '--apiservers=1'];
      await lab.ok(['up', '--driver=docker', `--runtime=${runtime}`, ...size], {
        env: { https_proxy: proxy.url, NODE_EXTRA_CA_CERTS: authority },
        timeoutMs: 300_000,
      });
      await checkDescriptions((path) => lab.kubectlOk(['get', '--raw', path]));

      await lab.kubectlOk(['run', 'stranger', `--image=${registry.host}/web:gzip`]);
      await eventually(
        'a pull without the login is rejected',
        async () =>
          /no basic auth credentials|401|unauthorized/i.test(await lab.kubectlOk(['get', 'events'])),
        60_000,
        500,
      );
      const login = [`--docker-server=${registry.host}`, '--docker-username=ada', '--docker-password=s3cret'];
      await lab.kubectlOk(['create', 'secret', 'docker-registry', 'company', ...login]);
      const overrides = `--overrides=${JSON.stringify({ spec: { imagePullSecrets: [{ name: 'company' }] } })}`;
      for (const tag of ['gzip', 'zstd'])
        await lab.kubectlOk(['run', tag, `--image=${registry.host}/web:${tag}`, overrides]);
      await lab.kubectlOk(['wait', '--for=condition=Ready', '--timeout=90s', 'pod/gzip', 'pod/zstd']);
      assert.ok(proxy.tunnels > 0);
      if (runtime !== 'containerd') return;
      const socket = `test -S "$(sed -n 's|^runtime-endpoint: unix://||p' /etc/crictl.yaml)"`;
      await lab.ok(['shell', 'node-1', '--', 'sh', '-c', socket]);
    });
});
