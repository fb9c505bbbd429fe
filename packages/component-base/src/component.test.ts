import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';

const PROGRAM = `
import { readFileSync } from 'node:fs';
import { runComponent } from ${JSON.stringify(import.meta.resolve('./component.ts'))};
const flags = { mode: { type: 'string', description: '' }, key: { type: 'string', description: '' } };
const start = async ({ flags }) => {
  if (flags.key) readFileSync(flags.key);
  throw new Error(flags.mode ? '--mode: unknown\\nmode' : 'the store is down');
};
await runComponent({ name: 'x', summary: '', flags, start }, process.argv.slice(1));
`;

function run(...argv: string[]): [code: number | null, stderr: string] {
  const { status, stderr } = spawnSync(
    process.execPath,
    ['--input-type=module', '-e', PROGRAM, '--', ...argv],
    { encoding: 'utf8' },
  );
  return [status, stderr];
}

test('an invalid flag prints one plain line and exits with code 2, even if it is only detected during startup', () => {
  assert.deepEqual(run('--mod=a'), [2, 'Error: unknown flag: --mod (did you mean --mode?)\n']);
  assert.deepEqual(run('--mode=a'), [2, "Error: --mode: unknown mode (see 'kubelab x --help')\n"]);
  assert.match(run('--key=/no/such').join(), /^2,Error: --key: open \/no\/such: no such file or directory /);
  assert.match(
    run(`--config=${import.meta.filename}`).join(),
    /^2,Error: failed to load x config file, path: \S+, error: it must be a JSON object[^\n]+\n$/,
  );
  assert.match(run().join(), /^1,\{.*the store is down/);
});

test('an error in a value from the configuration file names the file and the key, unless a flag overrides the value', () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'kubelab-config-'));
  const path = join(folder.path, 'config.json');
  const errorOf = (config: object, ...argv: string[]) => {
    writeFileSync(path, JSON.stringify(config));
    return run(`--config=${path}`, ...argv)[1]
      .replace(path, 'FILE')
      .replace(/^Error: (.*) \(.*\)\n$/, '$1');
  };
  assert.equal(errorOf({ v: 'many' }), 'FILE: invalid value "many" for v: must be a number');
  assert.equal(errorOf({ mod: 'a' }), 'FILE: unknown key "mod"');
  assert.equal(errorOf({ key: '/no/such' }), 'FILE: key: open /no/such: no such file or directory');
  assert.equal(errorOf({ v: 1 }, '--v=x'), 'invalid argument "x" for "--v" flag: must be a number');
});

test('a component survives warnings that it cannot print, because the disk is full', {
  skip: !existsSync('/dev/full'),
}, async () => {
  const program = `
    import { setTimeout } from 'node:timers/promises';
    import { runComponent } from ${JSON.stringify(import.meta.resolve('./component.ts'))};
    await runComponent({ name: 'x', summary: '', flags: {}, start() {} }, []);
    for (const text of ['a', 'b', 'c']) await setTimeout(1, process.emitWarning(text));
    process.exit(7);`;
  await using full = await open('/dev/full', 'w');

  const { status } = spawnSync(process.execPath, ['--input-type=module', '-e', program], {
    stdio: ['ignore', full.fd, full.fd],
  });

  assert.equal(status, 7);
});
