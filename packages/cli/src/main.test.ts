import assert from 'node:assert/strict';
import { test } from 'node:test';
import { run } from '@kubelab/lab/processes';
import { COMMANDS } from './commands/index.ts';

const kubelab = (...words: string[]) =>
  run([process.execPath, `${import.meta.dirname}/main.ts`, ...words], undefined, 60_000);

test('"help <command>" prints the help of that command, and any other word lists the commands', async () => {
  assert.match(await kubelab('help', 'up'), /kubelab up[^]*--apiservers/);
  assert.match(await kubelab('help', 'nonsense'), /Run "kubelab <command> --help"/);
});

const listed = (help: string) => [...help.matchAll(/^ {2}(\S+) {2,}/gm)].map(([, name = '']) => name);

test('"help" fits on a screen of 80 by 24 characters, with room for the prompt', async () => {
  const help = await kubelab('help');
  const lines = help.trimEnd().split('\n');

  assert.ok(lines.length < 24 && lines.every(({ length }) => length <= 80), help);
  assert.deepEqual(
    listed(help).filter((name) => !Object.hasOwn(COMMANDS, name)),
    [],
  );
  assert.match(help, /^ {2}up +start a lab[^]*"kubelab help --all"/m);
});

test('"help --all" lists every command, but no internal program', async () => {
  const help = await kubelab('help', '--all');

  assert.deepEqual(listed(help), Object.keys(COMMANDS));
  assert.match(help, /etcd-lite, apiserver/);
  assert.doesNotMatch(help, /supervisor|shared-process|compose-init/);
});

test('"up --help" shows the common flags first, and each flag once', async () => {
  const [common = '', others = ''] = (await kubelab('up', '--help')).split('Other flags:');

  assert.match(common, /^Common flags:\n {2}--name .*\n {2}--nodes /m);
  assert.match(others, /^ {2}--apiservers /m);
  assert.doesNotMatch(others, /^ {2}--nodes /m);
});

test('"up" loads no large module that only a configuration file or a failed start needs', async () => {
  const hook = `import { registerHooks } from 'node:module';
    registerHooks({ load: (url, context, next) => (console.log(url), next(url, context)) });`;
  const words = [
    '--import',
    `data:text/javascript,${hook}`,
    `${import.meta.dirname}/main.ts`,
    'up',
    '--help',
  ];
  const loaded = await run([process.execPath, ...words], undefined, 60_000);

  assert.match(loaded, /\/operations\/start\.ts$/m);
  const large = /\/(api\/src\/kinds\/built-in|scheduler\/src\/flags|doctor\/gather)\.ts$|\/@grpc\//;
  assert.deepEqual(
    loaded.split('\n').filter((url) => large.test(url)),
    [],
  );
});
