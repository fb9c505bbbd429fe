import assert from 'node:assert/strict';
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { LabFolder } from '@kubelab/lab';
import { testPlan } from '@kubelab/lab/testing';
import { defineCommand } from '../command.ts';
import { COMMANDS } from '../commands/index.ts';
import { suggest } from './suggest.ts';

let home = '';

before(async () => {
  home = await mkdtemp(join(tmpdir(), 'kubelab-completion-'));
  process.env['KUBELAB_HOME'] = home;
  for (const [name, nodes] of [
    ['lab', 2],
    ['other', 3],
    ['learn', 1],
  ] as const) {
    const folder = new LabFolder(name);
    await folder.create({ version: 1, plan: testPlan({ name, nodes }), down: [] });
    await mkdir(join(folder.images, 'saves'));
    await writeFile(join(folder.images, 'saves', `of-${name}.json`), '{}');
  }
});
after(() => rm(home, { recursive: true }));

async function offered(line: string, commands = COMMANDS): Promise<string> {
  const lines = await suggest(commands, line.split(' '));
  return lines.map((each) => each.split('\t')[0]).join(' ');
}

const CASES: readonly (readonly [line: string, expected: string])[] = [
  ['sav', 'save saves'],
  ['etcd', 'etcd-lite'],
  ['nonsense ', ''],
  ['constructor ', ''],
  ['up --dri', '--driver'],
  ['up --driver ', 'docker netns hollow'],
  ['up --driver=h', '--driver=hollow'],
  ['up --light=', '--light=true --light=false'],
  ['up --upstream etcd,s', 'etcd,scheduler'],
  ['up --feature-gates EnvFiles=', 'EnvFiles=false'],
  ['up --nodes ', ''],
  ['up --config ', ':files'],
  ['learn --tu', ''],
  ['version ', '--name --json --help'],
  ['status --name ', 'lab learn other'],
  ['--name o', 'other'],
  ['--name other kil', 'kill'],
  ['kill no', 'node-1 node-2'],
  ['kill -w node-1 no', 'node-2'],
  ['kill --name other no', 'node-1 node-2 node-3'],
  ['kill --name=other node-3', 'node-3'],
  ['--name other kill node-3', 'node-3'],
  ['remove ', 'node-1 node-2'],
  ['shell node-1 -- ca', ':files'],
  ['reset ', 'of-lab'],
  ['saves --name other --delete ', 'of-other'],
  ['trace pod/web -o ', 'tree wide json otlp'],
  ['token ', 'create list delete'],
  ['token delete ', ''],
  ['learn pod', 'pods'],
  ['learn che', 'check'],
  ['learn ./', ':files'],
  ['restore ', ':files'],
  ['kubectl apply -f ', ':files'],
  ['kind ', 'build create delete get export load version'],
  ['kind -v 1 get ', 'clusters nodes kubeconfig'],
  ['kind --ins', '--install'],
  ['kind create cluster -n dev --re', '--retain'],
  ['kind delete cluster --re', ''],
  ['kind load image-archive ', ':files'],
  ['completion ', 'bash zsh fish'],
  ['help -', '--all'],
  ['help sav', 'save saves'],
  ['help save ', ''],
  ['sche', 'scheduler'],
  ['superv', ''],
];

for (const [line, expected] of CASES)
  test(`"kubelab ${line}" offers ${expected || 'nothing'}`, async () =>
    assert.equal(await offered(line), expected));

test('completion offers every command and each of its flags, one per line', async () => {
  const names = (await offered('')).split(' ');
  assert.deepEqual(names, [...Object.keys(COMMANDS), 'help']);
  for (const [name, entry] of Object.entries(COMMANDS)) {
    const { syntax } = await entry.load();
    assert.ok(syntax !== undefined, `${name} declares no syntax`);
    const flags = Object.entries((syntax.after?.([]) ?? syntax).flags).filter(([flag]) => flag !== 'help');
    const lines = await suggest(COMMANDS, [name, '--']);
    for (const [flag, { isHidden = false, description }] of flags)
      assert.equal(lines.includes(`--${flag}\t${description}`), !isHidden, `${name} --${flag}`);
    assert.doesNotMatch(lines.join(''), /\n/);
  }
});

test('a name with a control character is not offered', async () => {
  const names = () => ['a b', 'a\n:files', 'a\tb', 'a\u001B[2J'];
  const command = defineCommand({
    usage: 'pick <name>',
    summary: '',
    flags: {},
    words: [1, 1],
    suggest: [names],
    run: () => Promise.resolve(0),
  });
  assert.equal(
    await offered('pick a', { pick: { summary: '', load: () => Promise.resolve(command) } }),
    'a b',
  );
});
