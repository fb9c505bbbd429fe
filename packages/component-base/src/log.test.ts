import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { createLogger, type LogFields, Secret } from './log.ts';

function logged(fields: LogFields, level: 'error' | 'warn' = 'error'): LogFields {
  const lines: string[] = [];
  createLogger('dns', 'info', [{ write: (line) => lines.push(line) }])[level]('said', fields);
  return JSON.parse(lines.join(), (key, value: unknown) =>
    key === 'stack' ? typeof value : value,
  ) as LogFields;
}

test('log lines are JSON that starts with level, time and component, and are written even if one output is closed', (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'kubelab-log-'));
  t.after(() => rmSync(folder, { recursive: true }));
  const file = join(folder, 'new/log');
  const closedDescriptor = 9999;
  const log = createLogger('dns', 'warn', [closedDescriptor, file]).child({ node: 'a' });
  log.info('left out');
  log.warn('two\nlines', { port: 53 });
  assert.equal(
    readFileSync(file, 'utf8').replace(/\d{4}-[\d-]+T[\d:.]+Z/, 'NOW'),
    '{"level":"warn","ts":"NOW","component":"dns","node":"a","port":53,"msg":"two\\nlines"}\n',
  );
});

test('an error is written with its fields and its cause', () => {
  const cause = Object.assign(new RangeError('inner'), { code: 'E1' });
  assert.deepEqual(logged({ err: new Error('outer', { cause }) })['err'], {
    type: 'Error',
    message: 'outer',
    stack: 'string',
    cause: { type: 'RangeError', message: 'inner', stack: 'string', code: 'E1' },
  });
});

test('a warning has only the message of an error and its cause, unless the error is a bug', () => {
  const err = new Error('list failed', { cause: new Error('connect ECONNREFUSED 10.0.0.1:443') });
  assert.equal(
    logged({ err }, 'warn')['err'],
    'list failed: dial tcp 10.0.0.1:443: connect: connection refused',
  );
  assert.partialDeepStrictEqual(logged({ err: new TypeError('x') }, 'warn')['err'], { stack: 'string' });
});

test('values that JSON cannot represent are logged, and secrets are masked', () => {
  const shared = { n: 1n };
  const ring: Record<string, unknown> = { twice: [shared, shared], id: 2n ** 63n, key: new Secret('k') };
  ring['self'] = ring;
  const err = new Error('own cause');
  err.cause = err;
  const line = logged({ ring, err });
  assert.deepEqual(line['ring'], {
    twice: [{ n: 1 }, { n: 1 }],
    id: '9223372036854775808',
    key: '***',
    self: '[Circular]',
  });
  assert.partialDeepStrictEqual(line['err'], { cause: '[Circular]' });
});

test('no log line is lost when the stderr pipe is full', async () => {
  // The first use of `process.stderr` makes the pipe non-blocking.
  const program = `const { createLogger } = await import(${JSON.stringify(new URL('log.ts', import.meta.url))});
    process.stderr.write('');
    for (let i = 0; i < 4; i++) createLogger('x').info('y'.repeat(1e6));
    process.exit();`;
  const words = ['--no-warnings', '--input-type=module', '-e', program];
  const { stderr } = await promisify(execFile)(process.execPath, words, { maxBuffer: 1e7 });
  const lengths = stderr
    .trimEnd()
    .split('\n')
    .map((line) => (JSON.parse(line) as { msg: string }).msg.length);
  assert.deepEqual(lengths, [1e6, 1e6, 1e6, 1e6]);
});
