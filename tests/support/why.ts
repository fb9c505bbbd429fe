import assert from 'node:assert/strict';
import { eventually } from '@kubelab/component-base/testing';
import { renderScan, type Scan } from '@kubelab/inspect/why';
import type { TestLab } from './lab.ts';

/** Long enough for a restarted container to count as recovered. */
const WAIT_MS = 150_000;

/** Checks that `kubelab why` raises no alarm. Call it wherever a test has shown that an application works. */
export async function assertWhyIsSilent(lab: TestLab, namespace = 'default'): Promise<void> {
  const isSilent = async () => {
    const scan = JSON.parse(await lab.ok(['why', '-n', namespace, '-o', 'json'])) as Scan;
    assert.ok(scan.problems.length + scan.warnings.length + scan.unread.length === 0, renderScan(scan));
    return true;
  };
  await eventually(`why finds nothing in namespace ${namespace}`, isSilent, WAIT_MS, 2000);
}
