import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { createServer, type RequestListener } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import { type AddressInfo, connect, type Server } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, suite, test } from 'node:test';
import { setDefaultCACertificates } from 'node:tls';
import { KUBERNETES_MINOR } from '@kubelab/component-base';
import { createAuthority, issueCertificate } from '@kubelab/pki';
import { download } from './download.ts';
import { releaseOf } from './releases.ts';
import { splitArguments } from './words.ts';

suite('the arguments of kubelab kubectl', () => {
  for (const [typed, own, theirs] of [
    ['get nodes', '', 'get nodes'],
    ['-- get nodes', '', 'get nodes'],
    ['--name shop -y exec web -- sh -c ls', '--name shop -y', 'exec web -- sh -c ls'],
    ['--name=shop -- exec web -- ls', '--name=shop', 'exec web -- ls'],
    ['expose pod web --name front', '', 'expose pod web --name front'],
    ['-n shop apply -f web.yaml', '', '-n shop apply -f web.yaml'],
    ['--help', '--help', ''],
    ['-- --help', '', '--help'],
    ['get --help', '', 'get --help'],
  ] as const)
    test(`the arguments "${typed}" are passed to kubectl as "${theirs}"`, () => {
      const divided = splitArguments(typed.split(' '));
      assert.deepEqual([divided.own.join(' '), divided.theirs.join(' ')], [own, theirs]);
    });

  test('--name without a value is rejected', () => {
    assert.throws(() => splitArguments(['--name', '--', 'get', 'nodes']), /requires a lab name/);
  });
});

test("the download URL contains the release and Go's names for the platform", () => {
  assert.equal(
    releaseOf('kubectl', {}, { platform: 'darwin', arch: 'arm64' }).url,
    `https://dl.k8s.io/release/v1.${KUBERNETES_MINOR}.0/bin/darwin/arm64/kubectl`,
  );
  assert.equal(
    releaseOf(
      'kubectl',
      { KUBELAB_KUBECTL_MIRROR: 'https://mirror.example/k8s/' },
      { platform: 'linux', arch: 'x64' },
    ).url,
    `https://mirror.example/k8s/v1.${KUBERNETES_MINOR}.0/bin/linux/amd64/kubectl`,
  );
});

test('the download URLs of crictl and Helm point to their official release archives', () => {
  assert.deepEqual(releaseOf('crictl', {}, { platform: 'linux', arch: 'x64' }), {
    version: `v1.${KUBERNETES_MINOR}.0`,
    url: `https://github.com/kubernetes-sigs/cri-tools/releases/download/v1.${KUBERNETES_MINOR}.0/crictl-v1.${KUBERNETES_MINOR}.0-linux-amd64.tar.gz`,
    entry: 'crictl',
  });
  assert.deepEqual(releaseOf('helm', {}, { platform: 'darwin', arch: 'arm64' }), {
    version: 'v4.2.4',
    url: 'https://get.helm.sh/helm-v4.2.4-darwin-arm64.tar.gz',
    entry: 'darwin-arm64/helm',
  });
});

suite('fetching kubectl', () => {
  const PROGRAM = 'the bytes of a program';
  const SUM = createHash('sha256').update(PROGRAM).digest('hex');
  let [folder, file, plain, secure, proxyAddress] = ['', '', '', '', ''];
  const servers: Server[] = [];
  const tunnels: string[] = [];

  /** A fake download site. The first segment of the request path selects its behaviour. */
  const site: RequestListener = ({ url = '' }, response) => {
    const [, how, name] = url.split('/');
    const redirect = (location: string) => response.writeHead(302, { location }).end();
    if (how === 'moved') redirect(`/good/${name}`);
    else if (how === 'to-plain') redirect(`${plain}/good/${name}`);
    else if (how === 'missing') response.writeHead(404).end();
    else if (how === 'portal') response.end('<html>Please log in</html>');
    else response.end(name === 'kubectl.sha256' ? SUM : how === 'good' ? PROGRAM : 'other bytes');
  };
  const listen = async (server: Server) => {
    servers.push(server);
    await once(server.listen(0, '127.0.0.1'), 'listening');
    return `127.0.0.1:${(server.address() as AddressInfo).port}`;
  };

  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'kubelab-kubectl-'));
    file = join(folder, 'kubectl');
    const authority = await createAuthority('test', Date.now());
    const wanted = { commonName: 'site', ipAddresses: ['127.0.0.1'], usages: ['server'] } as const;
    setDefaultCACertificates([authority.cert]);
    plain = `http://${await listen(createServer(site))}`;
    secure = `https://${await listen(createTlsServer(await issueCertificate(authority, wanted, Date.now()), site))}`;
    const proxy = createServer().on('connect', ({ url = '' }, client) => {
      tunnels.push(url);
      client.write('HTTP/1.1 200 OK\r\n\r\n');
      const server = connect(Number(new URL(secure).port), '127.0.0.1');
      for (const end of [client, server]) end.on('error', () => undefined);
      client.pipe(server).pipe(client);
    });
    proxyAddress = await listen(proxy);
  });
  after(async () => {
    for (const server of servers) server.close();
    await rm(folder, { recursive: true });
  });

  test('a file with the published checksum is accepted, also after a redirect', async () => {
    await download(`${secure}/moved/kubectl`, file, {});
    assert.equal(await readFile(file, 'utf8'), PROGRAM);
  });

  for (const [how, message] of [
    ['altered', new RegExp(`checksum mismatch .*: its SHA-256 is [0-9a-f]{64}, expected ${SUM}`)],
    ['missing', /cannot download .*: 127.0.0.1:\d+ returned 404/],
    ['portal', /contains no SHA-256/],
    ['to-plain', /redirects to an address without TLS/],
  ] as const)
    test(`a bad download ("${how}") fails with an error that states the cause`, () =>
      assert.rejects(download(`${secure}/${how}/kubectl`, file, {}), message));

  test('proxy variables work in uppercase and lowercase, and without a scheme', async () => {
    const url = `${secure}/good/kubectl`;
    await download(url, file, { HTTPS_PROXY: `http://${proxyAddress}`, no_proxy: '127.0.0.1' });
    assert.deepEqual(tunnels, []);
    await download(url, file, { HTTPS_PROXY: `http://${proxyAddress}` });
    await download(url, file, { https_proxy: proxyAddress });
    assert.deepEqual(tunnels, Array(4).fill(new URL(secure).host));
  });
});
