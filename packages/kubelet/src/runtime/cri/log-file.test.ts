import assert from 'node:assert/strict';
import { appendFile, mkdtemp, rename, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Writable } from 'node:stream';
import { after, before, describe, test } from 'node:test';
import { eventually } from '@kubelab/component-base/testing';
import { JSON_LOGS } from '../docker/json-logs.ts';
import { parseLogLine, readLog, type ReadLogOptions, withNanoseconds } from './log-file.ts';

test('log timestamps have a fixed width, so that they can be sorted as text', () => {
  assert.equal(withNanoseconds('2026-01-01T00:00:01Z'), '2026-01-01T00:00:01.000000000Z');
  assert.equal(withNanoseconds('2026-01-01T00:00:01.25+02:00'), '2026-01-01T00:00:01.250000000+02:00');
});

describe('logs on disk', () => {
  let folder: string;
  before(async () => {
    folder = await mkdtemp(join(tmpdir(), 'kubelet-logs-'));
  });
  after(() => rm(folder, { recursive: true, force: true }));

  const line = (second: number, text: string, stream = 'stdout', tag = 'F') =>
    `2026-01-01T00:00:0${second}.000000000Z ${stream} ${tag} ${text}\n`;

  function reader(path: string, more: Partial<ReadLogOptions> = {}) {
    let text = '';
    const sink = () =>
      new Writable({
        write(chunk: Buffer, _encoding, done) {
          text += chunk.toString('utf8');
          done();
        },
      });
    const options = {
      follow: false,
      timestamps: false,
      tailLines: undefined,
      sinceMs: undefined,
      tty: false,
      isRunning: () => Promise.resolve(false),
      ...more,
    };
    const stop = new AbortController();
    const done = readLog(path, options, { stdout: sink(), stderr: sink() }, stop.signal);
    return { done, stop, text: () => text };
  }
  const read = async (path: string, more: Partial<ReadLogOptions> = {}) => {
    const { done, text } = reader(path, more);
    await done;
    return text();
  };

  test('partial CRI log lines are joined, and the tail and since options apply to the joined lines', async () => {
    const path = join(folder, '0.log');
    await writeFile(
      path,
      line(1, 'one') + line(2, 'long ', 'stdout', 'P') + line(2, 'line') + line(3, 'bad', 'stderr'),
    );
    assert.equal(await read(path), 'one\nlong line\nbad\n');
    assert.equal(await read(path, { tailLines: 2 }), 'long line\nbad\n');
    assert.equal(await read(path, { tailLines: 0 }), '');
    assert.equal(await read(path, { sinceMs: Date.parse('2026-01-01T00:00:03Z') }), 'bad\n');
    assert.match(await read(path, { tailLines: 2, timestamps: true }), /^2026\S+ long line\n2026\S+ bad\n$/);
    assert.equal(await read(join(folder, 'none.log')), '');
    assert.equal(parseLogLine(Buffer.from('nonsense')), undefined);
  });

  test('tail returns no more lines than requested, even if the container is still writing', async () => {
    const path = join(folder, 'busy.log');
    const texts = Array.from({ length: 5_000 }, (_, i) => `${i} ${'x'.repeat(i % 70)}`);
    await writeFile(path, texts.map((text) => line(1, text)).join(''));
    let text = '';
    const stdout = new Writable({
      highWaterMark: 1,
      write(chunk: Buffer, _encoding, done) {
        text += chunk.toString();
        appendFile(path, line(2, 'later')).then(() => done(), done);
      },
    });
    const options = { follow: false, timestamps: false, sinceMs: undefined, tty: false };
    const isRunning = () => Promise.resolve(true);
    const { signal } = new AbortController();
    await readLog(path, { ...options, tailLines: 3, isRunning }, { stdout, stderr: stdout }, signal);
    assert.equal(text, `${texts.slice(-3).join('\n')}\n`);
    for (const count of [1, 2_000, 5_100])
      assert.equal((await read(path, { tailLines: count })).split('\n').length - 1, Math.min(count, 5_001));
  });

  test("the log reader supports Docker's JSON log files, including rotated files with numeric suffixes", async () => {
    const path = join(folder, 'x-json.log');
    const entry = (log: string, second: number, stream = 'stdout') =>
      `${JSON.stringify({ log, stream, time: `2026-01-01T00:00:0${second}.5Z` })}\n`;
    await writeFile(`${path}.2`, entry('one\n', 1));
    await writeFile(`${path}.1`, `${entry('long ', 2)}${entry('line\n', 2)}{"log":"cut`);
    await writeFile(path, entry('ü\n', 3, 'stderr'));
    assert.equal(await read(path, { format: JSON_LOGS }), 'one\nlong line\nü\n');
    const tail = { format: JSON_LOGS, tailLines: 2, timestamps: true };
    assert.equal(
      await read(path, tail),
      '2026-01-01T00:00:02.500000000Z long line\n2026-01-01T00:00:03.500000000Z ü\n',
    );
  });

  test('a log is followed across rotations until the container exits', async () => {
    const path = join(folder, '1.log');
    await writeFile(path, line(1, 'one'));
    let isRunning = true;
    const { done, text } = reader(path, { follow: true, isRunning: () => Promise.resolve(isRunning) });
    await eventually('the first line', () => text() === 'one\n');
    await appendFile(path, line(2, 'two'));
    await eventually('the second line', () => text() === 'one\ntwo\n');
    // Simulate two rotations in quick succession. The runtime appends to the old file once more after the
    // rename. The new file is already longer than the old one when the reader first sees it.
    await rename(path, `${path}.20260101-000002`);
    await appendFile(`${path}.20260101-000002`, line(3, '3'));
    await writeFile(path, line(4, '4'.repeat(500)));
    await rename(path, `${path}.20260101-000004`);
    await writeFile(path, line(5, '5'));
    const whole = `one\ntwo\n3\n${'4'.repeat(500)}\n5\n`;
    await eventually('the new files', () => text() === whole);
    isRunning = false;
    await done;
    assert.equal(text(), whole);
    assert.equal(await read(path), whole, 'rotated files come first');
    assert.equal(await read(path, { tailLines: 1 }), '5\n');
  });
});
