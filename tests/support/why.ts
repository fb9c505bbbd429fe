/** Checks that `kubelab why` is silent about applications that work. */
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { eventually } from '@kubelab/component-base/testing';
import type { Scan } from '@kubelab/inspect/why';
import { HEALTH_RESOURCES, healthyNamespaces } from './healthy-namespaces.ts';

/** What the checks need of a `TestLab`. */
interface Lab {
  readonly kubeconfig: string;
  ok(words: readonly string[]): Promise<string>;
  kubectl(
    words: readonly string[],
    options: { timeoutMs: number },
  ): Promise<{ code: number; stdout: string }>;
}

/** Long enough for a restarted container to count as recovered. */
const WAIT_MS = 150_000;

/** Call this wherever a test has shown that an application works. */
export async function assertWhyIsSilent(lab: Lab, namespace = 'default'): Promise<void> {
  const isSilent = async () => {
    const { problems, warnings, unread } = await scan(lab, '-n', namespace);
    assert.deepEqual([...problems, ...warnings, ...unread], []);
    return true;
  };
  await eventually(`why finds nothing in namespace ${namespace}`, isSilent, WAIT_MS, 2000);
}

/** Checks each namespace of a running lab whose objects all report that they are healthy. */
export async function assertNoFalseAlarms(lab: Lab): Promise<void> {
  const isSilent = async () => {
    const healthy = await healthyIn(lab);
    if (healthy.size === 0) return true;

    const { problems, warnings } = await scan(lab, '-A');
    const alarms = [...problems, ...warnings].filter(({ subject }) => healthy.has(subject.namespace ?? ''));
    assert.deepEqual(
      alarms.map(({ subject, explanation }) => `${subject.namespace}: ${explanation.answer}`),
      [],
    );
    return true;
  };
  await eventually(
    'why finds nothing in the healthy namespaces (see TestLab.leavesFaults)',
    isSilent,
    WAIT_MS,
    2000,
  );
}

async function scan(lab: Lab, ...scope: string[]): Promise<Scan> {
  return JSON.parse(await lab.ok(['why', ...scope, '-o', 'json'])) as Scan;
}

/** A lab that is stopped, broken or already removed has no healthy application. */
async function healthyIn(lab: Lab): Promise<ReadonlySet<string>> {
  if (!existsSync(lab.kubeconfig)) return new Set();

  const words = ['get', HEALTH_RESOURCES, '--all-namespaces', '--output=json', '--request-timeout=5s'];
  const listed = await lab.kubectl(words, { timeoutMs: 15_000 }).catch(() => undefined);
  return healthyNamespaces(listed?.code === 0 ? (JSON.parse(listed.stdout) as { items: [] }).items : []);
}
