import assert from 'node:assert/strict';
import { Writable } from 'node:stream';
import { test } from 'node:test';
import { realClock } from '@kubelab/component-base';
import {
  type ContainerRecord,
  type LogOptions,
  type LogSinks,
  RuntimeError,
  type StreamIo,
} from '../core/runtime.ts';
import { HollowRuntime } from '../runtime/hollow/hollow-runtime.ts';
import { Attacher } from './attach.ts';

interface Line {
  readonly atMs: number;
  readonly text: string;
}

/**
 * A runtime whose container writes some lines before a client attaches, and more while the client is
 * attached.
 */
class TalkingRuntime extends HollowRuntime {
  readonly log: Line[] = [];
  state: 'running' | 'exited' = 'running';
  live: readonly string[] = [];

  constructor() {
    super({ clock: realClock, podCidr: () => undefined });
  }
  record(): ContainerRecord {
    return { id: 'c', state: this.state, startedAtMs: realClock.now() - 5, tty: false } as ContainerRecord;
  }
  say(text: string, atMs = realClock.now() - 1): void {
    this.log.push({ atMs, text });
  }
  override async containerStatus(): Promise<ContainerRecord> {
    return this.record();
  }
  override async logs(_id: string, options: LogOptions, out: LogSinks): Promise<void> {
    const { sinceMs = 0, untilMs = Infinity } = options;
    for (const { atMs, text } of this.log) if (atMs >= sinceMs && atMs <= untilMs) out.stdout.write(text);
  }
  override async attach(...args: unknown[]): Promise<never> {
    const [, io] = args as [string, StreamIo];
    if (this.state !== 'running') throw new RuntimeError('refused', 'the container is not running');
    for (const text of this.live) {
      this.say(text, realClock.now());
      io.stdout?.write(text);
    }
    this.state = 'exited';
    return undefined as never;
  }
}

function client(): { readonly io: StreamIo; readonly output: () => string } {
  let output = '';
  const stdout = new Writable({
    write(chunk: Buffer, _encoding, done) {
      output += chunk.toString();
      done();
    },
  });
  const { signal } = new AbortController();
  return {
    io: { stdin: undefined, stdout, stderr: undefined, signal, onResize: () => undefined },
    output: () => output,
  };
}

async function attachedOutput(
  runtime: TalkingRuntime,
  attacher = new Attacher(runtime, realClock),
): Promise<string> {
  const { io, output } = client();
  await attacher.attach(runtime.record(), io);
  return output();
}

test('a client that attaches to a new container gets its output from the beginning, without duplicates', async () => {
  const runtime = new TalkingRuntime();
  runtime.say('before\n');
  runtime.live = ['during\n', 'more\n'];
  assert.equal(await attachedOutput(runtime), 'before\nduring\nmore\n');
});

test("a client gets a container's output even if the container exited before the client attached", async () => {
  const runtime = new TalkingRuntime();
  runtime.say('hello\n');
  runtime.state = 'exited';
  const attacher = new Attacher(runtime, realClock);
  assert.ok(attacher.accepts(runtime.record()));
  assert.equal(await attachedOutput(runtime, attacher), 'hello\n');
  assert.ok(!attacher.accepts(runtime.record()), 'the second client reads the log');
});

test('a client gets the output of a container that exits between the state check and the attach', async () => {
  const runtime = new TalkingRuntime();
  runtime.say('hello\n');
  const attacher = new Attacher(runtime, realClock);
  const { io, output } = client();
  const record = runtime.record();
  runtime.state = 'exited';
  await attacher.attach(record, io);
  assert.equal(output(), 'hello\n');
});

test('a client that attaches after the whole log was read gets only the output that follows', async () => {
  const runtime = new TalkingRuntime();
  runtime.say('hello\n');
  runtime.live = ['more\n'];
  const attacher = new Attacher(runtime, realClock);
  attacher.logWasRead('c', 'hello\n'.length);
  assert.equal(await attachedOutput(runtime, attacher), 'more\n');
});

test('attaching to a container that started long ago streams only new output, without replaying its log', async () => {
  const runtime = new TalkingRuntime();
  runtime.say('old\n');
  runtime.live = ['new\n'];
  const attacher = new Attacher(runtime, realClock);
  const { io, output } = client();
  await attacher.attach({ ...runtime.record(), startedAtMs: 0 }, io);
  assert.equal(output(), 'new\n');
  assert.ok(!attacher.accepts({ ...runtime.record(), startedAtMs: 0 }));
});
