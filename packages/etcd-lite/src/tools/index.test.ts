import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { suite, test } from 'node:test';
import { UsageError } from '@kubelab/component-base';
import { MAIN } from '../testing/processes.ts';
import { runTool, type Tools, toolsHelp } from './index.ts';

suite('tools', () => {
  test('the first argument selects the tool, which gets the remaining arguments', async () => {
    const seen: (readonly string[])[] = [];
    const run = (argv: readonly string[]): Promise<void> => {
      seen.push(argv);
      return done;
    };
    const tools: Tools = { mend: { summary: 'mends', run } };
    assert.equal(await runTool(['mend', '--fast', 'x'], tools), true);
    assert.deepEqual(seen, [['--fast', 'x']]);
  });

  test('runTool returns false if there are no arguments or the first is a flag, so that the server starts instead', async () => {
    assert.equal(await runTool([], {}), false);
    assert.equal(await runTool(['--name', 'mend'], { mend: { summary: '', run: () => done } }), false);
  });

  test('a failing tool exits with 2 for usage errors and 1 otherwise', async () => {
    const failing = (error: Error): Tools => ({ mend: { summary: '', run: () => Promise.reject(error) } });
    const before = process.exitCode;
    await runTool(['mend'], failing(new UsageError('no such flag')));
    assert.equal(process.exitCode, 2);
    await runTool(['mend'], failing(new Error('no such file')));
    assert.equal(process.exitCode, 1);
    process.exitCode = before;
  });

  test('help lists each tool with its summary', () => {
    const help = toolsHelp({
      mend: { summary: 'mends', run: () => done },
      a: { summary: 'b', run: () => done },
    });
    assert.match(help, /\n {2}a {6}b\n {2}mend {3}mends$/);
  });

  test('an unknown argument exits with code 2 and a hint', () => {
    const { status, stderr } = spawnSync(process.execPath, [MAIN, 'serve'], { encoding: 'utf8' });
    assert.equal(status, 2);
    assert.match(stderr, /'serve' is neither a flag nor a tool \(see 'kubelab etcd-lite --help'\)/);
  });
});

const done = Promise.resolve();
