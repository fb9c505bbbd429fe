// needs: machine
/** An overloaded lab makes requests wait or answers 429, and keeps its nodes and pods. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import type { ClientHttp2Session } from 'node:http2';
import { after, before, suite, test } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { eventually, waitForTurn } from '@kubelab/component-base/testing';
import { WebhookServer } from '../../packages/apiserver/src/testing/webhook-server.ts';
import { BUSY } from '../support/hog.ts';
import { TestLab } from '../support/lab.ts';
import { expectWarnings } from '../support/logged-errors.ts';
import { addWebhook, ask, CONFIG_MAPS, editorToken, openSession, readBeforeAnswering } from './load.ts';

// The tests overload the API server.
expectWarnings(/[Tt]oo many requests|timed out|[Dd]eadline exceeded/);

const FLOOD_MS = 30_000;

await waitForTurn('starved core');

/** Starts busy loops that end by themselves. Each has its own session, and so its own share of the CPU. */
function busyLoops(count: number, forMs: number): Disposable {
  const children = Array.from({ length: count }, () =>
    spawn(process.execPath, ['-e', BUSY, String(forMs)], { detached: true, stdio: 'ignore' }),
  );
  return { [Symbol.dispose]: () => children.forEach((child) => child.kill('SIGKILL')) };
}

suite('an overloaded lab', { timeout: 20 * 60_000 }, () => {
  const lab = new TestLab('flood');
  const tokens = { writer: '', reader: '', webhook: '' };
  const open = () => openSession(lab);
  const get = (what: string, fields: string) =>
    lab.kubectlOk([
      'get',
      ...what.split(' '),
      `-o=jsonpath={range .items[*]}{.metadata.name} ${fields}{"\\n"}{end}`,
    ]);
  const leaders = () => get('leases -n kube-system', '{.spec.holderIdentity} {.spec.acquireTime}');
  const leaderChanges = async () =>
    (await get('leases -n kube-system', '{.spec.leaseTransitions}'))
      .trim()
      .split('\n')
      .map((line) => Number(line.split(' ')[1]));
  const nodesAndPods = async () => [
    await get('nodes', '{.status.conditions[?(@.type=="Ready")].lastTransitionTime}'),
    await get('pods', '{.metadata.uid}'),
  ];

  before(async () => {
    {
      using _ = busyLoops(Number(process.env.BUSY_AT_START ?? 30), 600_000);
      await lab.ok(['up', '--driver=hollow'], { timeoutMs: 600_000 });
    }
    await lab.kubectlOk(['create', 'deployment', 'web', '--image=any', '--replicas=30']);
    await lab.kubectlOk(['rollout', 'status', 'deployment/web']);
    for (const name of ['writer', 'reader', 'webhook'] as const) tokens[name] = await editorToken(lab, name);
  });
  after(() => lab.remove());

  for (const [writers, loops, behind] of [
    [400, 8, ''],
    [2000, 0, ''],
    [1500, 0, ' behind a webhook that reads the API'],
  ] as const)
    test(`${writers} writers${behind} beside ${loops} busy loops get no error but 429, and do not disturb readers, nodes or pods`, async (t) => {
      const atStart = {
        leaders: await leaders(),
        changes: await leaderChanges(),
        nodesAndPods: await nodesAndPods(),
      };
      const [reading, ...writing] = Array.from({ length: 9 }, open) as [
        ClientHttp2Session,
        ...ClientHttp2Session[],
      ];
      t.after(() => [reading, ...writing].forEach((session) => session.destroy()));
      if (behind !== '') {
        const hooks = await WebhookServer.start();
        t.after(async () => {
          hooks.close();
          await lab.kubectlOk(['delete', 'validatingwebhookconfiguration', 'configmaps']);
        });
        readBeforeAnswering(hooks, reading, tokens.webhook);
        await addWebhook(lab, hooks, 'configmaps', { timeoutSeconds: 30 });
      }
      const [writes, reads] = [new Map<string, number>(), new Map<string, number>()];
      const count = (counts: typeof writes, result: string) =>
        counts.set(result, (counts.get(result) ?? 0) + 1);
      const untilMs = performance.now() + FLOOD_MS;
      let slowestReadMs = 0;

      async function write(worker: number) {
        const session = writing[worker % writing.length] ?? reading;
        // The writers ignore Retry-After, as a careless client would.
        const succeeds = async (method: string, path: string, body?: object) => {
          const result = await ask(session, tokens.writer, method, path, body);
          count(writes, result);
          return result === 'ok';
        };
        for (let round = 0; performance.now() < untilMs; round++) {
          const name = `c-${writers}-${worker}-${round}`;
          if (!(await succeeds('POST', CONFIG_MAPS, { metadata: { name }, data: { a: 'x'.repeat(2000) } })))
            continue;
          await succeeds('PATCH', `${CONFIG_MAPS}/${name}`, { data: { b: 'y' } });
          await succeeds('DELETE', `${CONFIG_MAPS}/${name}`);
        }
      }
      async function keepReading() {
        while (performance.now() < untilMs) {
          const startMs = performance.now();
          count(reads, await ask(reading, tokens.reader, 'GET', `${CONFIG_MAPS}/kube-root-ca.crt`));
          slowestReadMs = Math.max(slowestReadMs, Math.round(performance.now() - startMs));
          await delay(500);
        }
      }

      {
        using _ = busyLoops(loops, 3 * FLOOD_MS);
        await Promise.all([keepReading(), ...Array.from({ length: writers }, (_, worker) => write(worker))]);
      }
      t.diagnostic(JSON.stringify({ writes: [...writes], reads: [...reads], slowestReadMs }));
      assert.deepEqual(
        [...writes.keys()].filter((result) => result !== '429'),
        ['ok'],
      );
      assert.deepEqual([...reads.keys()], ['ok']);
      assert.deepEqual(await nodesAndPods(), atStart.nodesAndPods);

      // Beside busy loops, the API servers can stall for longer than the renew deadline, and a leader must
      // then step down. One change is therefore allowed, but the leaders must not take turns.
      if (loops === 0) assert.equal(await leaders(), atStart.leaders);
      const changes = (await leaderChanges()).map((total, at) => total - (atStart.changes[at] ?? 0));
      assert.ok(Math.max(...changes) <= 1, `the leaders changed ${changes.join(' and ')} times`);
    });

  test("an administrator's flood of writes does not starve a webhook that reads the API", async (t) => {
    const hooks = await WebhookServer.start();
    const reading = open();
    const writing = Array.from({ length: 8 }, () => openSession(lab, { isAdmin: true }));
    t.after(async () => {
      hooks.close();
      for (const session of [reading, ...writing]) session.destroy();
      await lab.kubectlOk(['delete', 'validatingwebhookconfiguration', 'configmaps']);
    });
    readBeforeAnswering(hooks, reading, tokens.webhook);
    await addWebhook(lab, hooks, 'configmaps', { timeoutSeconds: 30 });

    const writes = new Map<string, number>();
    const write = async (worker: number) => {
      for (const round of [1, 2]) {
        const body = { metadata: { name: `c-0-${worker}-${round}` } };
        const result = await ask(writing[worker % writing.length] ?? reading, '', 'POST', CONFIG_MAPS, body);
        writes.set(result, (writes.get(result) ?? 0) + 1);
      }
    };
    await Promise.all(Array.from({ length: 1500 }, (_, worker) => write(worker)));

    assert.deepEqual([...writes], [['ok', 3000]]);
    assert.equal(hooks.seen.length, 3000);
  });

  test('a one-replica Deployment gets one pod, although a webhook takes 15 seconds', async (t) => {
    const hooks = await WebhookServer.start();
    t.after(() => hooks.close());
    hooks.respond = () => () => undefined;
    await addWebhook(lab, hooks, 'pods', { failurePolicy: 'Ignore', timeoutSeconds: 15 });
    await lab.kubectlOk(['create', 'deployment', 'single', '--image=any']);
    await eventually('a pod exists', () => get('pods -l app=single', ''), 60_000, 1000);
    assert.equal(hooks.seen.length, 1);
  });
});
