import assert from 'node:assert/strict';
import { generateKeyPairSync } from 'node:crypto';
import { existsSync } from 'node:fs';
import { appendFile, readdir, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, suite, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { gzipSync } from 'node:zlib';
import { Deployment, type KubeObject, Secret } from '@kubelab/api';
import { createClient, type KubeClient, loadKubeconfig } from '@kubelab/client';
import { must, realClock, realRandom, silentLogger } from '@kubelab/component-base';
import { eventually } from '@kubelab/component-base/testing';
import { discover } from '@kubelab/controller-manager/discovery';
import type { Recording } from '@kubelab/inspect/recording';
import { unpackedText } from '@kubelab/inspect/recording-file';
import * as fc from 'fast-check';
import type { Browser, Page } from 'playwright-core';
import { findBrowser, launchBrowser } from '../support/browser.ts';
import { execute, ROOT, TestLab } from '../support/lab.ts';
import { namesIn, readRecording, recordLab } from '../support/recording.ts';

const WAIT_MS = 120_000;
const CORE = '/api/v1/namespaces/default';
const WIDGETS = '/apis/example.com/v1/namespaces/default/widgets';
const HOSTILE =
  '</script><script>globalThis.ran = 1</script><img src=x onerror="globalThis.ran = 1"><!-- $& \u2028';
const base64 = (text: string) => Buffer.from(text).toString('base64');
const exact = (revision: number) => `resourceVersion=${revision}&resourceVersionMatch=Exact`;

/** Returns the flag that encrypts a resource at rest. */
async function encrypting({ home }: TestLab, resource: string): Promise<string> {
  const keys = [{ name: 'one', secret: base64('k'.repeat(32)) }];
  const resources = [{ resources: [resource], providers: [{ aesgcm: { keys } }] }];
  const file = join(home, 'encryption.json');
  const config = { apiVersion: 'apiserver.config.k8s.io/v1', kind: 'EncryptionConfiguration', resources };
  await writeFile(file, JSON.stringify(config));
  return `--apiserver-arg=encryption-provider-config=${file}`;
}

suite('a recording', { timeout: 900_000 }, () => {
  const lab = new TestLab('record');
  const file = join(lab.home, 'run.html');
  const planted = ['first-password', 'second-password', 'tiny!', 'abcdef0123456789', 'in-a-variable'];
  let client: KubeClient;
  let recording: Recording;

  const create = (path: string, metadata: object, fields: object) =>
    client.raw('create', path, { metadata, ...fields });
  const areReady = async () =>
    (await client.get(Deployment, { namespace: 'default', name: 'web' })).status?.readyReplicas === 4;

  /**
   * Creates objects that contain secret values. The recording redacts those values, so the objects get the
   * label `planted`, which tells the test not to compare their contents with the originals.
   */
  async function plantSecrets(): Promise<void> {
    const labels = { planted: 'yes' };
    for (const password of planted.slice(0, 2)) {
      const stringData = { password, pin: planted[2] };
      const annotations = {
        'kubectl.kubernetes.io/last-applied-configuration': JSON.stringify({ kind: 'Secret', stringData }),
        'kopf.zalando.org/last-handled-configuration': JSON.stringify({ data: { pin: base64('tiny!') } }),
      };
      await create(`${CORE}/secrets`, { name: 'login', labels, annotations }, { stringData });
      if (password === planted[0]) await client.delete(Secret, { namespace: 'default', name: 'login' });
    }
    const token = {
      type: 'bootstrap.kubernetes.io/token',
      stringData: { 'token-id': 'abc123', 'token-secret': planted[3] },
    };
    await create('/api/v1/namespaces/kube-system/secrets', { name: 'bootstrap-token-abc123', labels }, token);
    const key = generateKeyPairSync('ed25519').privateKey.export({ type: 'pkcs8', format: 'pem' }).toString();
    const kubeconfig = await readFile(lab.kubeconfig, 'utf8');
    planted.push(must(key.split('\n')[1]), key, must(/client-key-data"?: "?([\w+/]+)/.exec(kubeconfig)?.[1]));
    const release = gzipSync('password: first-password').toString('base64');
    planted.push(release);
    const data = { key, kubeconfig, release, copy: `join with abc123.${planted[3]} or ${planted[0]}` };
    await create(
      `${CORE}/configmaps`,
      { name: 'careless', labels },
      { data, binaryData: { packed: base64(key) } },
    );
    const env = [{ name: 'API_TOKEN', value: planted[4] }];
    const spec = {
      containers: [{ name: 'c', image: 'c', env, envFrom: [{ secretRef: { name: 'absent' } }] }],
      nodeName: 'node-1',
    };
    await create(`${CORE}/pods`, { name: 'needy', labels }, { spec });
  }

  async function makeWidget(): Promise<void> {
    const schema = { openAPIV3Schema: { type: 'object', 'x-kubernetes-preserve-unknown-fields': true } };
    const additionalPrinterColumns = [{ name: 'Text', type: 'string', jsonPath: '.text' }];
    const versions = [{ name: 'v1', served: true, storage: true, schema, additionalPrinterColumns }];
    const spec = {
      group: 'example.com',
      scope: 'Namespaced',
      names: { plural: 'widgets', kind: 'Widget' },
      versions,
    };
    await create(
      '/apis/apiextensions.k8s.io/v1/customresourcedefinitions',
      { name: 'widgets.example.com' },
      { spec },
    );
    const widget = { apiVersion: 'example.com/v1', kind: 'Widget', text: 'plain' };
    await eventually('widgets are served', () => create(WIDGETS, { name: 'one' }, widget), WAIT_MS);
    const type = {
      ...Secret,
      group: 'example.com',
      apiVersion: widget.apiVersion,
      resource: 'widgets',
      kind: 'Widget',
    };
    await client.patch(type, { namespace: 'default', name: 'one' }, { text: HOSTILE }, { type: 'merge' });
  }

  before(async () => {
    await lab.ok([
      'up',
      '--light',
      '--timings=lab',
      '--nodes=2',
      '--etcd=3',
      await encrypting(lab, 'configmaps'),
    ]);
    const config = await loadKubeconfig(lab.kubeconfig, { userAgent: 'test' });
    client = createClient(config, { clock: realClock, random: realRandom, log: silentLogger });
    const labels = { app: 'web' };
    const template = { metadata: { labels }, spec: { containers: [{ name: 'web', image: 'web' }] } };
    await create(
      '/apis/apps/v1/namespaces/default/deployments',
      { name: 'web' },
      { spec: { replicas: 4, selector: { matchLabels: labels }, template } },
    );
    await create(`${CORE}/services`, { name: 'web' }, { spec: { selector: labels, ports: [{ port: 80 }] } });
    await eventually('the pods are ready', areReady, WAIT_MS);
    await plantSecrets();
    await appendFile(join(lab.folder, 'logs/supervisor.log'), `leaked ${planted[0]}\n`);
    await makeWidget();
    await lab.ok(['kill', 'node-2', '--watch']);
    recording = await recordLab(lab);
  });
  after(async () => {
    client?.close();
    await lab.remove();
  });

  test('the recording contains no Secret values, tokens or keys, and only its owner can read it', async () => {
    const html = await readFile(file, 'utf8');
    const text = html + unpackedText(html);
    for (const value of planted) assert.ok(!text.includes(value) && !text.includes(base64(value)), value);
    assert.deepEqual(namesIn(recording, '/api/v1/secrets'), ['login', 'bootstrap-token-abc123']);
    assert.match(text, /leaked \(left out\)/);
    assert.equal((await stat(file)).mode & 0o777, 0o600);
  });

  const browserPath = findBrowser();
  suite('in a browser without a network', {
    skip: browserPath === undefined && 'no Chromium on PATH',
  }, () => {
    let browser: Browser;
    let page: Page;
    const problems: string[] = [];
    const go = (hash: string) => page.evaluate(`location.hash = ${JSON.stringify(hash)}`);
    const sees = (selector: string, hasText: string | RegExp) =>
      page.locator(selector, { hasText }).first().waitFor();

    before(async () => {
      browser = await launchBrowser(must(browserPath));
      page = await browser.newPage({ viewport: { width: 1440, height: 900 }, offline: true });
      page.setDefaultTimeout(WAIT_MS);
      page.on('pageerror', (error) => problems.push(error.message));
      page.on('console', (message) => problems.push(message.text()));
      page.on('request', (request) => /^(file|data):/.test(request.url()) || problems.push(request.url()));
      await page.goto(pathToFileURL(file).href);
    });
    after(() => browser?.close());

    test('the dashboard shows the dead node and the recovery times, but no action buttons', async () => {
      await sees('[data-node=node-2]', 'down');
      await sees('.watch[data-over=true]', /node-2 killed[^]*Pods evicted\d[^]*New pods ready\d/);
      for (const hash of [
        '#/board',
        '#/store',
        '#/objects/apps/v1/deployments/default/web',
        '#/objects/-/v1/pods/default/needy',
      ]) {
        await go(hash);
        await sees(
          'main h1',
          hash === '#/board' ? 'node-2' : hash === '#/store' ? 'leader' : must(hash.split('/').at(-1)),
        );
        const offers = await page.locator('button, .object-tabs a').allInnerTexts();
        assert.deepEqual(
          offers.filter((text) => /Kill|Start|Save|Go back|Delete|Restart|Terminal|Usage|⋯/.test(text)),
          [],
        );
      }
    });

    test("the recording's pages show diagnoses, the author of each change, traces and other details", async () => {
      await sees('.explanation', 'needs the Secret absent');
      const pod = must(recording.placements.find(({ node }) => node === 'node-1')?.pod);
      await go(`#/objects/-/v1/pods/${pod}?tab=why`);
      await sees('tr.is-chosen', 'node-1');
      await go(`#/objects/-/v1/pods/${pod}`);
      await sees('.events', 'Scheduled');
      await go('#/objects/example.com/v1/widgets/default/one?tab=changes');
      await sees('.writes li', /changed by test \(kubernetes-admin\).*text "plain"/);
      await go('#/objects/apps/v1/deployments/default/web?tab=trace');
      await sees('.waterfall li', 'replicaset controller');
      await go('#/changes');
      await page.getByLabel('Filter by text').fill('pod scheduler');
      await sees('.writes li', /changed by scheduler.*spec\.nodeName/);
      await go('#/logs?of=etcd-1');
      await sees('[role=log]', 'serving clients');
      await go('#/recording');
      await sees(
        '[aria-label="What is missing"]',
        /The logs of default\/web-.* are missing, because their nodes are down/,
      );
      await page.click('main >> text=node-2 killed');
      await sees('[data-node=node-2]', 'just went down');
      await page.click('button:text-is("End")');
    });

    test('user-provided text is escaped', async () => {
      await go('#/objects/example.com/v1/widgets');
      await sees('td', '</script><script>globalThis.ran = 1</script><img');
      await go('#/objects/example.com/v1/widgets/default/one?tab=yaml');
      await sees('[aria-label=YAML]', '<img src=x onerror=');
      assert.equal(await page.evaluate('globalThis.ran'), undefined);
    });

    test("REC-2 the recording matches the API server's lists of all kinds at 50 random revisions", async () => {
      const { resources } = await discover(client);
      const paths = resources
        .filter(({ verbs, group }) => verbs.has('watch') && group !== 'events.k8s.io')
        .map(
          ({ group, apiVersion, resource }) => `/${group === '' ? 'api' : 'apis'}/${apiVersion}/${resource}`,
        );
      const comparable = (items: readonly KubeObject[]) =>
        items.map(({ kind: _, apiVersion: __, ...object }) =>
          object.metadata.labels?.planted === undefined
            ? object
            : [object.metadata.uid, object.metadata.resourceVersion],
        );
      const { first: min, last: max } = recording.history;
      const [revisions = []] = await fc.sample(
        fc.uniqueArray(fc.noBias(fc.integer({ min, max })), { minLength: 50, maxLength: 50 }),
        { seed: 1 },
      );
      await go('#/objects/-/v1/pods');
      let count = 0;
      for (const revision of revisions) {
        const urls = paths.map((path) => `${path}?${exact(revision)}`);
        type Lists = { items: KubeObject[] }[];
        const recorded = JSON.parse(
          await page.evaluate(
            `Promise.all(${JSON.stringify(urls)}.map((url) => kube(url))).then(JSON.stringify)`,
          ),
        ) as Lists;
        const listed = await Promise.all(urls.map((url) => client.raw<Lists[number]>('get', url)));
        for (const [index, { items }] of listed.entries()) {
          assert.deepEqual(comparable(must(recorded[index]).items), comparable(items), urls[index]);
          count += items.length;
        }
        await page.getByLabel('Revision', { exact: true }).fill(String(revision));
        await page.keyboard.press('Enter');
        const pods = must(listed[paths.indexOf('/api/v1/pods')]).items.map(({ metadata }) => metadata.name);
        await eventually(
          `the table of pods at ${revision}`,
          async () => {
            assert.deepEqual(new Set(await page.locator('tbody a').allInnerTexts()), new Set(pods));
            return true;
          },
          WAIT_MS,
        );
      }
      assert.ok(count > 1000, `${count} objects were compared`);
    });

    test('the recording makes no network requests, and its Content Security Policy forbids them', async () => {
      assert.deepEqual(problems, []);
      const policy = await page.locator('meta[http-equiv=Content-Security-Policy]').getAttribute('content');
      assert.match(
        must(policy),
        /^default-src 'none'; script-src 'sha256-[^' ]+'; style-src 'sha256-[^' ]+'; font-src data:; img-src data:;/,
      );
    });
  });

  test('kubelab record refuses to overwrite a file that is not a recording, and rejects an invalid --max-size', async () => {
    const mine = join(lab.home, 'mine.html');
    await writeFile(mine, 'mine');
    for (const words of [[mine], [lab.home], [file, '--max-size=3']])
      assert.equal((await lab.kubelab(['record', ...words])).code, 2);
    assert.equal(await readFile(mine, 'utf8'), 'mine');
  });

  test('without an etcd quorum, kubelab record reads objects from the surviving member, and lists the missing data', async () => {
    await lab.ok(['pause', 'etcd-1']);
    await lab.ok(['kill', 'etcd-2']);
    const halfDead = await recordLab(lab);
    assert.deepEqual(namesIn(halfDead, WIDGETS), ['one']);
    assert.match(
      halfDead.missing.join('\n'),
      /^Most etcd members[^]*Versions of configmaps are missing, because they are encrypted[^]*logs of pods are missing, because etcd has no quorum/,
    );
    assert.deepEqual(
      halfDead.faults.map(({ members, operation }) => `${operation} ${members.join()}`),
      ['kill node-2', 'pause etcd-1', 'kill etcd-2'],
    );
  });

  test("kubelab record reads the objects of a stopped lab from etcd's data files", async () => {
    await lab.ok(['stop']);
    const stopped = await recordLab(lab, '--logs=false');
    assert.match(stopped.missing.join('\n'), /^No etcd member responds[^]*All logs were left out/);
    assert.deepEqual([namesIn(stopped, WIDGETS), stopped.logs], [['one'], []]);
    assert.deepEqual(
      namesIn(stopped, `${CORE}/pods?${exact(recording.history.last)}`),
      namesIn(recording, `${CORE}/pods`),
    );
  });

  test('a test that fails leaves the recordings of its labs', async (t) => {
    const script = join(lab.home, 'failing.test.ts');
    await writeFile(
      script,
      `import { test } from 'node:test';
       import { createLab } from ${JSON.stringify(join(ROOT, 'packages/cli/src/library/index.ts'))};
       import { keepForFailure } from ${JSON.stringify(join(ROOT, 'tests/support/kept-logs.ts'))};
       test('fails', async () => {
         await createLab({ light: true, record: 'results/failed.html', home: ${JSON.stringify(lab.home)}, name: '${lab.name}-b' });
         await keepForFailure(${JSON.stringify({ name: lab.name, folder: lab.folder })});
         throw new Error('on purpose');
       });`,
    );
    const { code, stderr } = await execute(
      'env',
      ['-u', 'NODE_TEST_CONTEXT', `--chdir=${lab.home}`, process.execPath, script],
      { timeoutMs: 600_000 },
    );
    const kept = must(/is kept in (.*): logs, run\.html$/m.exec(stderr)?.[1], stderr);
    t.after(() => rm(kept, { recursive: true }));
    assert.equal(code, 1);
    assert.deepEqual(namesIn(await readRecording(join(kept, 'run.html')), WIDGETS), ['one']);
    assert.deepEqual(namesIn(await readRecording(join(lab.home, 'results/failed.html')), '/api/v1/nodes'), [
      'node-1',
    ]);
    await eventually(
      'the lab has stopped with its process',
      async () => !(await readdir(lab.home)).includes(`${lab.name}-b`),
      WAIT_MS,
    );
  });
});

test('copies of an encrypted Secret are redacted, or nothing is recorded', async (t) => {
  const lab = new TestLab('encrypted');
  t.after(() => lab.remove());
  await lab.ok(['up', '--light', await encrypting(lab, 'secrets')]);
  await lab.kubectlOk(['create', 'secret', 'generic', 'login', '--from-literal=a=violet-giraffe']);
  await lab.kubectlOk(['create', 'configmap', 'copy', '--from-literal=note=violet-giraffe']);
  await lab.kubectlOk(['delete', 'secret', 'login']);

  const versions = JSON.stringify((await recordLab(lab)).history.versions);
  assert.match(versions, /"note"/);
  assert.doesNotMatch(versions, /violet-giraffe/);

  await lab.ok(['stop']);
  const file = join(lab.home, 'stopped.html');
  const { code, stderr } = await lab.kubelab(['record', file]);
  assert.match(stderr, /some Secrets could not be read/);
  assert.deepEqual([code, existsSync(file)], [2, false]);
});
