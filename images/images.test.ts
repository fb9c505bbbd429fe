import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { suite, test } from 'node:test';
import { seenFromVm } from '../packages/lab/src/core/proxies.ts';
import { PUBLIC_BASE } from '../packages/lab/src/drivers/docker/image.ts';
import { type BaseSources, baseImage } from './base.ts';
import { buildCommand } from './docker-build.ts';
import { npmrcForBuild } from './npm-settings.ts';

const ROOT = resolve(import.meta.dirname, '..');
const DOCKERFILE = readFileSync(join(ROOT, 'images/Dockerfile'), 'utf8');

suite('the base image', () => {
  const fails = (reason: string) => () => Promise.reject(new Error(reason));
  const works = () => Promise.resolve();
  const offline: BaseSources = {
    platform: 'linux',
    has: () => Promise.resolve(false),
    pull: fails('toomanyrequests: You have reached your pull rate limit.'),
    bootstrap: fails('mmdebstrap is not installed'),
    copy: fails('busybox is not installed'),
  };
  const chosen = (sources: Partial<BaseSources>) => baseImage(() => undefined, { ...offline, ...sources });

  test('the base image falls back from the public Node.js image to Debian packages, and then to host binaries', async () => {
    assert.equal(await chosen({ pull: works, bootstrap: works }), PUBLIC_BASE);
    assert.match(await chosen({ bootstrap: works, copy: works }), /^kubelab-base:debian13-/);
    assert.match(await chosen({ copy: works }), /^kubelab-base:[0-9a-f]{12}$/);
  });

  test('a base image built from host binaries is replaced as soon as the public image can be pulled', async () => {
    const has = (image: string) => Promise.resolve(/:[0-9a-f]{12}$/.test(image));
    assert.match(await chosen({ has }), /^kubelab-base:[0-9a-f]{12}$/);
    assert.equal(await chosen({ has, pull: works }), PUBLIC_BASE);
  });

  test('if no base image is available, the pull error is reported first, and no fallback is tried on macOS', async () => {
    await assert.rejects(chosen({}), /pull rate limit.*\n.*mmdebstrap.*\n.*busybox.*\n.*docker login/);
    await assert.rejects(chosen({ platform: 'darwin', copy: works }), /pull rate limit.*\n.*docker login/);
  });

  test('the Dockerfile sets NODE_BASE to the public image', () => {
    assert.ok(DOCKERFILE.includes(`NODE_BASE=${PUBLIC_BASE}\n`));
  });

  test('the first step of the Dockerfile rejects a base image with an older Node.js', () => {
    assert.match(/^RUN .*/m.exec(DOCKERFILE)?.[0] ?? '', /^RUN node \S+require-node.cjs &&/);

    const runOn = (major: number) => {
      const script = `Object.defineProperty(process.versions, 'node', { value: '${major}.1.0' });
        require('./images/require-node.cjs')`;
      return spawnSync(process.execPath, ['-e', script], { cwd: ROOT, encoding: 'utf8' });
    };
    const required = Number(/\d+/.exec(PUBLIC_BASE)?.[0]);
    assert.equal(runOn(required).status, 0);
    const { status, stderr } = runOn(required - 1);
    assert.equal(status, 1);
    assert.match(stderr, new RegExp(`NODE_BASE from .env.*${PUBLIC_BASE}.*npm run images`, 's'));
  });
});

suite("the host's settings in the image build", () => {
  const build = { dockerfile: 'Dockerfile', image: 'kubelab:1', base: PUBLIC_BASE };

  test('the image build gets both HTTP_PROXY and http_proxy, and the proxy password is not on the command line', () => {
    const { words, env } = buildCommand(build, true, { HTTP_PROXY: 'http://ada:s3cret@proxy:3128' });
    assert.match(words.join(' '), /--load --build-arg HTTP_PROXY --build-arg http_proxy \.$/);
    assert.equal(env.http_proxy, 'http://ada:s3cret@proxy:3128');
  });

  test('the image is built for the platform of the engine', () => {
    const { env } = buildCommand(build, true, { DOCKER_DEFAULT_PLATFORM: 'linux/s390x' });
    assert.equal(env.DOCKER_DEFAULT_PLATFORM, '');
  });

  test('the image build uses the host network if a proxy or mirror has a loopback address', () => {
    const isOnMachine = (registry: string, shell = {}) =>
      buildCommand({ ...build, npmUrls: [registry] }, false, shell).words.includes('host');
    assert.equal(isOnMachine('https://npm.example/'), false);
    assert.equal(isOnMachine('http://localhost:4873/'), true);
    assert.equal(isOnMachine('https://npm.example/', { https_proxy: '127.0.0.1:3128' }), true);
  });

  test('uses a host name to reach a loopback proxy or mirror if the container engine runs in a VM', () => {
    const shell = {
      HTTP_PROXY: 'http://localhost:pw@127.0.0.1:3128',
      https_proxy: '[::1]:3128',
      NO_PROXY: 'a,localhost',
    };
    const { words, env } = buildCommand(build, true, shell, true);
    assert.ok(!words.includes('--network'));
    assert.deepEqual(
      [env.http_proxy, env.HTTPS_PROXY, env.no_proxy],
      [
        'http://localhost:pw@host.docker.internal:3128',
        'host.docker.internal:3128',
        'a,host.docker.internal',
      ],
    );
    const npmrc = (host: string) =>
      `registry=http://${host}:4873/\n//${host}:4873/:_authToken=x\nproxy=http://localhost.example\n`;
    assert.equal(seenFromVm(npmrc('localhost')), npmrc('host.docker.internal'));
  });

  test('the .npmrc for the image build has the configured registries and their tokens, but no unrelated ones', () => {
    const config = { registry: 'https://npm.example/all/', proxy: null, noproxy: ['a', 'b'], prefix: '/usr' };
    const file = [`//npm.example/all/:_authToken=\${TOKEN}`, '//other.example/:_authToken=x', 'fund=false'];
    assert.equal(
      npmrcForBuild(config, [file.join('\r\n')], { TOKEN: 'secret' }),
      'registry=https://npm.example/all/\nnoproxy=a,b\n//npm.example/all/:_authToken=secret\n',
    );
  });
});

test('the first step of the image build imports no package, because none is installed yet', () => {
  const files = new Set([join(ROOT, 'images/sort-context.ts')]);
  for (const file of files)
    for (const [, name = ''] of readFileSync(file, 'utf8').matchAll(
      /^(?:import|export) (?!type )[^;]*? from '(.+)';$/gm,
    )) {
      assert.match(name, /^(\.|node:)/, `${file} imports ${name}`);
      if (name.startsWith('.')) files.add(resolve(file, '..', name));
    }
  assert.ok(files.size > 1);
});

suite('on macOS', () => {
  test('the scripts in tests/kubectl pass a backup suffix to sed -i, as BSD sed requires', () => {
    const { stdout, status } = spawnSync('grep', ['-rn', 'sed -i ', join(ROOT, 'tests/kubectl')], {
      encoding: 'utf8',
    });
    assert.deepEqual([stdout, status], ['', 1]);
  });
});

suite('on Windows', () => {
  test('git checks out scripts with LF line endings', () => {
    const words = ['-C', ROOT, 'check-attr', 'eol', 'kubelab', 'images/member.sh'];
    assert.equal(execFileSync('git', words).toString(), 'kubelab: eol: lf\nimages/member.sh: eol: lf\n');
  });

  test('on Windows, npm start fails and suggests WSL 2 or Docker Compose', () => {
    const script = `Object.defineProperty(process, 'platform', { value: 'win32' }); require('./scripts/refuse-windows.cjs')`;
    const { status, stderr } = spawnSync(process.execPath, ['-e', script], { cwd: ROOT, encoding: 'utf8' });
    assert.equal(status, 1);
    assert.match(stderr, /WSL2.*docker compose up/);
  });
});
