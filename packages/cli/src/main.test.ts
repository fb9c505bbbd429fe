import assert from 'node:assert/strict';
import { test } from 'node:test';
import { run } from '@kubelab/lab/processes';

const kubelab = (...words: string[]) =>
  run([process.execPath, `${import.meta.dirname}/main.ts`, ...words], undefined, 60_000);

test('"help <command>" prints the help of that command, and any other word lists the commands', async () => {
  assert.match(await kubelab('help', 'up'), /kubelab up[^]*--apiservers/);
  assert.match(await kubelab('help', 'nonsense'), /Run "kubelab <command> --help"/);
});
