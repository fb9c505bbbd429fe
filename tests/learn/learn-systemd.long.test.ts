// needs: engine
import assert from 'node:assert/strict';
import { after, before, suite, test } from 'node:test';
import { COURSE, needsSystemd, testLesson, WITH_TOOLS, withoutTool } from '../support/course.ts';
import { reserveEngine, startEngine } from '../support/engine.ts';
import { TestLab } from '../support/lab.ts';
import { expectWarnings } from '../support/logged-errors.ts';

// These lessons break every part of the cluster from inside the nodes, which the fault log does not record.
expectWarnings(/./);

suite('the lessons that need systemd', { skip: withoutTool('crictl') || (await reserveEngine()) }, () => {
  const lab = new TestLab('admin');
  let stopEngine = () => Promise.resolve();
  before(async () => {
    stopEngine = await startEngine();
  });
  after(async () => {
    await lab.bare(['down', '--name', `${lab.name}-systemd`]);
    await lab.remove();
    await stopEngine();
  });

  // Run the lessons in reverse order. Other lessons then follow the etcd restore lesson, which also verifies
  // that a reset undoes the restore.
  for (const lesson of COURSE.filter(needsSystemd).toReversed()) testLesson(lab, lesson, 'docker');

  test('lesson commands get limited capabilities and a read-only /proc/sys in the shell, over SSH and under systemd', async () => {
    await lab.ok(['learn', 'etcd-backup'], { env: WITH_TOOLS });
    const probe = 'grep CapBnd /proc/self/status; test -w /proc/sys/kernel/hostname || echo read-only';
    for (const way of [
      ['sh', '-c'],
      ['ssh', 'node01'],
    ])
      assertRestricted(await lab.ok(['learn', 'shell', '--', ...way, probe]));
    const unit = `[Service]\nType=oneshot\nExecStart=sh -c '${probe}'\nStandardOutput=file:/tmp/probe`;
    const script = 'echo "$0" >/etc/systemd/system/probe.service && systemctl start probe && cat /tmp/probe';
    assertRestricted(await lab.ok(['learn', 'shell', '--', 'sh', '-c', script, unit]));
  });
});

function assertRestricted(shown: string): void {
  const [SYS_MODULE, SYS_ADMIN, SYS_TIME, MKNOD] = [16n, 21n, 25n, 27n];
  const [, hex] = /CapBnd:\s+(\w+)\s+read-only/.exec(shown) ?? assert.fail(shown);
  for (const bit of [SYS_MODULE, SYS_ADMIN, SYS_TIME, MKNOD])
    assert.equal((BigInt(`0x${hex}`) >> bit) & 1n, 0n, shown);
}
