/** Labs that sleep with their laptop, stay stopped for a year, or outlive their certificates. */
import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { eventually } from '@kubelab/component-base/testing';
import { AgingLab, DAY, HOUR } from '../support/aging-lab.ts';
import { expectWarnings } from '../support/logged-errors.ts';
import { doEverydayWork, moveIn, unavailable, WAIT_MS } from './everyday-work.ts';

const options = { skip: await unavailable(), timeout: 1_200_000 };
const SLOW = { timeoutMs: 2 * WAIT_MS };

/**
 * Starts a lab with separate processes and leader election. A lab that begins in the past ends in the real
 * time.
 */
async function startLab(t: TestContext, purpose: string, offset = 0): Promise<AgingLab> {
  const lab = new AgingLab(purpose, { offset });
  t.after(() => lab.remove());
  await lab.upWithNodes(['--etcd=1', '--apiservers=1'], SLOW);
  await moveIn(lab);
  return lab;
}

const residentOf = (lab: AgingLab) =>
  lab.kubectlOk(['get', 'pod/resident-0', '-o', 'jsonpath={.metadata.uid} {..containerID}']);

test('a lab survives time away', options, async (t) => {
  const lab = await startLab(t, 'away', -400 * DAY - 10 * HOUR);

  await t.test("it works after a night's sleep, and its containers keep running", async () => {
    const before = await residentOf(lab);

    await lab.advance(10 * HOUR);

    await doEverydayWork(lab, 'morning');
    assert.equal(await residentOf(lab), before);
  });

  await t.test('it starts with its data after being stopped for 400 days', async () => {
    await lab.ok(['stop'], SLOW);

    await lab.advance(400 * DAY);

    const { code, stderr } = await lab.kubelab(['start'], SLOW);
    assert.equal(code, 0, stderr);
    assert.match(stderr, /Renewed the lab's certificates/);
    await doEverydayWork(lab, 'next-year');
  });
});

test(
  'commands warn before and after certificates expire in a running lab, and start renews them',
  options,
  async (t) => {
    expectWarnings(/Unauthorized|certificate has expired/);
    const lab = await startLab(t, 'expiry', -366 * DAY);
    const printed = async (...words: string[]) => {
      const { stdout, stderr } = await lab.kubelab(words, SLOW);
      return stdout + stderr;
    };
    const certificate = () => readFile(join(lab.folder, 'members/node-1/pki/kubelet.crt'), 'utf8');
    const first = await certificate();
    assert.doesNotMatch(await printed('status'), /certificates/);

    // Starting one node must not renew them, because the other members would keep theirs and nothing would
    // warn.
    await lab.advance(350 * DAY);
    const soon = /the lab's certificates expire on \S+: run "\S*kubelab start --name/;
    await lab.ok(['kill', 'node-2']);
    assert.match(await printed('start', 'node-2'), soon);
    assert.match(await printed('status'), soon);
    assert.equal(await certificate(), first);

    await lab.advance(16 * DAY);
    await eventually('kubectl is rejected', async () => (await lab.kubectl(['get', 'nodes'])).code !== 0);
    for (const words of [['status'], ['why'], ['why', '-A'], ['why', 'pod/resident-0'], ['save', 'late']])
      assert.match(await printed(...words), /the lab's certificates expired on \S+: run /, words.join(' '));
    assert.match(await printed('doctor', '--offline'), /certs.*expired/);

    assert.match(await printed('start'), /is ready[^]*Renewed the lab's certificates/);
    assert.doesNotMatch(await printed('status'), /certificates/);
    await doEverydayWork(lab, 'renewed');
  },
);
