import assert from 'node:assert/strict';
import { test } from 'node:test';
import { run } from '@kubelab/lab/processes';

const kubelab = (...words: string[]) =>
  run([process.execPath, `${import.meta.dirname}/main.ts`, ...words], undefined, 60_000);

test('"help <command>" prints the help of that command, and any other word lists the commands', async () => {
  assert.match(await kubelab('help', 'up'), /kubelab up[^]*--apiservers/);
  assert.match(await kubelab('help', 'nonsense'), /Run "kubelab <command> --help"/);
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
