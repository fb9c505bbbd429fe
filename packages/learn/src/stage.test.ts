import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { failuresOf } from './stage.ts';

const endless = new Promise<string[]>(() => undefined);

async function failures(
  t: TestContext,
  background: Promise<string[]>,
  foreground: Promise<string[]>,
): Promise<string[]> {
  // Keep the event loop alive with a timer. In a real lesson the script's process keeps it alive, but this
  // test replaces the scripts with plain promises.
  const alive = setInterval(() => undefined, 1000);
  t.after(() => clearInterval(alive));
  const all: string[] = [];
  const waits = { backgroundMs: 1, afterFailureMs: 1 };
  for await (const each of failuresOf(background, foreground, 'given up', waits)) all.push(each);
  return all;
}

test('if the background script fails, the lesson stops waiting for the foreground script after a timeout', async (t) => {
  assert.deepEqual(await failures(t, Promise.resolve(['failed']), endless), ['failed', 'given up']);
});

test('if the background script succeeds, the lesson waits for the foreground script to finish', async (t) => {
  assert.deepEqual(await failures(t, Promise.resolve([]), delay(50, ['late'])), ['late']);
});

test('a background script that never exits neither blocks the lesson step nor counts as a failure', async (t) => {
  assert.deepEqual(await failures(t, endless, Promise.resolve(['failed'])), ['failed']);
});
