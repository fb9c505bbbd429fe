import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempSync } from 'node:fs';
import { lstat, mkdtemp, open, readdir, readFile, rm, symlink, truncate, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, afterEach, beforeEach, suite, test } from 'node:test';
import { type DriverLab, LabFolder } from '@kubelab/lab';
import { adminKubeconfig, labPkiPlan } from '@kubelab/lab/folder';
import { testPlan } from '@kubelab/lab/testing';
import type { LabPlan } from '@kubelab/lab/plan';
import { ensureLabPki, issueCertificate } from '@kubelab/pki';
import { parse } from 'yaml';
import { addContext, type Kubeconfig, removeContext } from './kubeconfig-text.ts';
import { mergeIntoKubeconfig, refreshKubeconfig, removeFromKubeconfig } from './merge-kubeconfig.ts';

const THEIRS = `# My clusters
apiVersion: v1
kind: Config
current-context: "no"
preferences:
clusters:
- name: work
  cluster: {server: "https://127.0.0.1:1", insecure-skip-tls-verify: yes}
contexts:
- name: "no"
  context: {cluster: work, user: me}
users:
- name: me
  user:
    exec:
      args: ['on', "12:30", "0777", "1e3"] # for the plugin
      env: null
`;
const own = {
  clusters: [{ name: 'lab', cluster: { server: 'https://127.0.0.1:6443' } }],
  users: [{ name: 'admin', user: { token: 'x' } }],
};
const add = (text: string, name = 'kubelab-a') => addContext(text, 'config', own, name);
const remove = (text: string, name = 'kubelab-a') => removeContext(text, 'config', name) ?? 'unchanged';
const asKubectl = (text: string) => parse(text, { version: '1.1', uniqueKeys: false }) as Kubeconfig;
const contextsOf = (text: string) => asKubectl(text).contexts?.map(({ name }) => name);

suite('editing the text of a kubeconfig', () => {
  test('adding a lab sets the current context, is idempotent, and preserves the other entries', () => {
    const merged = add(add(THEIRS));
    assert.equal(asKubectl(merged)['current-context'], 'kubelab-a');
    assert.deepEqual(contextsOf(merged), ['no', 'kubelab-a']);
    assert.deepEqual(asKubectl(merged).users, [
      asKubectl(THEIRS).users?.[0],
      { name: 'kubelab-a', user: { token: 'x' } },
    ]);
  });

  test("removing a lab restores the kubeconfig's original text, including its formatting and current context", () => {
    for (const text of [THEIRS, THEIRS.replaceAll('\n', '\r\n')]) assert.equal(remove(add(add(text))), text);
    assert.equal(remove(THEIRS), 'unchanged');
  });

  test('the original context is restored after two labs are removed in either order', () => {
    const both = add(add(THEIRS), 'kubelab-b');
    assert.equal(remove(remove(both), 'kubelab-b'), THEIRS);
    assert.equal(remove(remove(both, 'kubelab-b')), THEIRS);
    assert.equal(remove(remove(add(both)), 'kubelab-b'), THEIRS);
  });

  test('a kubeconfig in JSON format is still JSON after a lab is added and removed', () => {
    const theirs = { ...asKubectl(THEIRS), note: 'long '.repeat(40) };
    const merged = add(JSON.stringify(theirs, undefined, '\t'));
    assert.equal((JSON.parse(merged) as Kubeconfig).clusters?.length, 2);
    assert.deepEqual(JSON.parse(remove(merged)), theirs);
  });

  test('empty files, empty lists and duplicate keys are accepted, as in kubectl', () => {
    for (const text of [
      '',
      '# nothing\n',
      '---\n',
      'contexts: null\nusers: []\n',
      'contexts: [{name: x}]\ncontexts:\n',
    ])
      assert.deepEqual(contextsOf(add(text)), ['kubelab-a'], text);
  });

  test('an invalid kubeconfig is rejected with an error that names the file', () => {
    for (const text of [
      'a: [',
      '- a',
      'users: 3',
      'a: *b',
      '['.repeat(1 << 20),
      ']'.repeat(1 << 20),
      '- a\n'.repeat(50_000),
    ])
      assert.throws(() => add(text), /: config[: ]/);
  });
});

suite("the user's kubeconfig file", () => {
  const plan = { name: 'a' } as LabPlan;
  let [folder, path] = ['', ''];
  const labs = mkdtempSync(join(tmpdir(), 'kubelab-test-'));
  const labOf = async (name: string, context?: string, nowMs = 0): Promise<DriverLab> => {
    const lab = { folder: new LabFolder(name, labs), plan: { ...testPlan({ name }), context } };
    await ensureLabPki(lab.folder.path, { ...labPkiPlan(lab.plan), members: [] }, nowMs);
    return lab;
  };
  const merge = async (name = 'a') => mergeIntoKubeconfig(await labOf(name));
  after(() => rm(labs, { recursive: true }));
  beforeEach(async () => {
    folder = await mkdtemp(join(tmpdir(), 'kubelab-test-'));
    path = process.env.KUBECONFIG = join(folder, 'config');
  });
  afterEach(() => rm(folder, { recursive: true }));

  test('a symlinked kubeconfig is written through the link, and is backed up only before the first change', async () => {
    await writeFile(join(folder, 'real'), THEIRS);
    await symlink('real', path);
    await Promise.all([merge(), merge('b')]);
    assert.equal(contextsOf(await readFile(join(folder, 'real'), 'utf8'))?.length, 3);
    await removeFromKubeconfig(plan);
    assert.ok((await lstat(path)).isSymbolicLink());
    assert.equal(await readFile(`${path}.before-kubelab`, 'utf8'), THEIRS);
    assert.deepEqual(await readdir(folder), ['config', 'config.before-kubelab', 'real']);
  });

  test("a kubeconfig is not backed up if it already contains a lab's credentials", async () => {
    await merge();
    await merge('b');
    await removeFromKubeconfig(plan);
    assert.deepEqual(await readdir(folder), ['config']);
  });

  test("a lab's context name is used only if no other cluster has it", async () => {
    const first = await labOf('a', 'minikube');
    const all = [first, first, await labOf('b', 'minikube'), await labOf('c', 'work')];
    await writeFile(path, THEIRS);
    const names: string[] = [];
    for (const each of all) names.push(await mergeIntoKubeconfig(each));
    assert.deepEqual(names, ['minikube', 'minikube', 'kubelab-b', 'kubelab-c']);

    for (const each of all.slice(2)) await removeFromKubeconfig(each.plan);
    assert.deepEqual(contextsOf(await readFile(path, 'utf8')), ['no', 'minikube']);
    await removeFromKubeconfig(first.plan);
    assert.deepEqual(asKubectl(await readFile(path, 'utf8')), asKubectl(THEIRS));
  });

  const KUBEADM = 'kubernetes-admin@kubernetes';
  const namesIn = async () => {
    const { clusters, users, contexts } = asKubectl(await readFile(path, 'utf8'));
    return [clusters, users, contexts].map((list) => list?.map(({ name }) => name).join());
  };

  test("a lab like kubeadm gets kubeadm's names, and all three entries are removed with it", async () => {
    const lab = await labOf('a', KUBEADM);
    await writeFile(path, THEIRS);
    for (const each of [lab, lab]) assert.equal(await mergeIntoKubeconfig(each), KUBEADM);
    assert.deepEqual(await namesIn(), ['work,kubernetes', 'me,kubernetes-admin', `no,${KUBEADM}`]);

    const second = await labOf('b', KUBEADM);
    assert.equal(await mergeIntoKubeconfig(second), 'kubelab-b');
    for (const { plan } of [second, lab]) await removeFromKubeconfig(plan);
    assert.deepEqual(asKubectl(await readFile(path, 'utf8')), asKubectl(THEIRS));
  });

  test("kubeadm's names are not used if another cluster has one, in any of kubectl's files", async () => {
    const lab = await labOf('a', KUBEADM);
    const other = join(folder, 'other');
    process.env.KUBECONFIG = `${path}:${other}`;
    for (const theirs of [
      THEIRS.replaceAll('work', 'kubernetes'),
      THEIRS.replaceAll(/\bme\b/g, 'kubernetes-admin'),
    ])
      for (const file of [path, other]) {
        await Promise.all([path, other].map((each) => writeFile(each, each === file ? theirs : THEIRS)));
        const before = asKubectl(await readFile(path, 'utf8'));
        await mergeIntoKubeconfig(lab);
        assert.deepEqual(
          (await namesIn()).map((names) => names?.split(',')[1]),
          [KUBEADM, KUBEADM, KUBEADM],
        );
        await removeFromKubeconfig(lab.plan);
        assert.deepEqual(asKubectl(await readFile(path, 'utf8')), before);
      }
  });

  test('entries that version 0.6.0 named after the context keep their names', async () => {
    const lab = await labOf('a', KUBEADM);
    const entries = asKubectl(await adminKubeconfig(lab));
    const extensions = [{ name: 'kubelab.dev/lab', extension: { name: 'a' } }];
    const clusters = [{ cluster: { ...entries.clusters?.[0]?.cluster, extensions } }];
    await writeFile(path, addContext('', path, { ...entries, clusters }, KUBEADM));
    await mergeIntoKubeconfig(lab);
    assert.deepEqual(await namesIn(), [KUBEADM, KUBEADM, KUBEADM]);
    await removeFromKubeconfig(lab.plan);
    assert.deepEqual(await namesIn(), ['', '', '']);
  });

  /** Calls `changeKubeconfig` with these arguments in another process. */
  const changeElsewhere = (words: string, stdout: number | 'pipe' = 'pipe') => {
    const script = `import { changeKubeconfig } from '${import.meta.resolve('./merge-kubeconfig.ts')}'; await changeKubeconfig(${words});`;
    return spawnSync(process.execPath, ['--input-type=module', '-e', script], {
      stdio: ['ignore', stdout, 'inherit'],
    });
  };

  test('the kubeconfig lock file is removed if SIGTERM kills the process during an update', async () => {
    await writeFile(path, THEIRS);
    const { signal } = changeElsewhere(
      `process.env.KUBECONFIG, (text) => process.kill(process.pid, 'SIGTERM') && text`,
    );
    assert.equal(signal, 'SIGTERM');
    assert.ok(!(await readdir(folder)).includes('config.lock'));
  });

  test('a kubeconfig written to /dev/fd/1 goes to stdout, without truncating a file that stdout is redirected to', async () => {
    const words = `'/dev/fd/1', (text) => text + 'new'`;
    assert.equal(String(changeElsewhere(words).stdout), 'new');
    await writeFile(path, 'old ');
    await using log = await open(path, 'a');
    changeElsewhere(words, log.fd);
    await log.write(' later');
    assert.equal(await readFile(path, 'utf8'), 'old new later');
  });

  test("the kubeconfig is updated with the lab's renewed credentials only if they are for the same user", async () => {
    const lab = await labOf('renewed');
    const read = (file: string) => readFile(join(lab.folder.path, file), 'utf8');
    const credentials = async () =>
      [...(await adminKubeconfig(lab)).matchAll(/"client-.*": "(.*)"/g)].map(([, data = '']) => data);
    const [oldCert = '', oldKey = ''] = await credentials();
    await writeFile(path, THEIRS);
    await refreshKubeconfig(lab, assert.fail);
    assert.equal(await readFile(path, 'utf8'), THEIRS);

    await mergeIntoKubeconfig(lab);
    const authority = { cert: await read('pki/ca.crt'), key: await read('pki/ca.key') };
    const jane = await issueCertificate(authority, { commonName: 'jane', usages: ['client'] }, 0);
    const fields = `client-certificate-data: ${btoa(jane.cert)}, client-key-data: ${btoa(jane.key)}`;
    const edited = (await readFile(path, 'utf8'))
      .replaceAll('kubelab-renewed', 'renamed')
      .replace('users:\n', `users:\n- {name: jane, user: {${fields}}}\n`);
    await writeFile(path, edited);
    await labOf('renewed', undefined, 400 * 86_400_000);
    const [cert = '', key = ''] = await credentials();
    assert.notEqual(cert, oldCert);
    await refreshKubeconfig(lab, assert.fail);
    assert.equal(await readFile(path, 'utf8'), edited.replace(oldCert, cert).replace(oldKey, key));
  });

  test('the entries of an earlier lab with the same name get the new CA and credentials', async () => {
    const old = await labOf('again');
    await mergeIntoKubeconfig(old);
    await rm(old.folder.path, { recursive: true });
    await merge('again');
    const [merged, fresh] = [asKubectl(await readFile(path, 'utf8')), asKubectl(await adminKubeconfig(old))];
    assert.deepEqual(merged.clusters?.[0]?.cluster, fresh.clusters?.[0]?.cluster);
    assert.deepEqual(merged.users?.[0]?.user, fresh.users?.[0]?.user);
  });

  test('merging into an invalid or oversized kubeconfig fails, but removing a lab ignores an invalid one', async () => {
    await writeFile(path, 'a: [');
    await assert.rejects(merge(), new RegExp(`${path}: .* at line 1`));
    await removeFromKubeconfig(plan);
    assert.equal(await readFile(path, 'utf8'), 'a: [');
    await truncate(path, 2 ** 32);
    await assert.rejects(merge(), /config is larger than 16 MiB/);
  });
});
