import assert from 'node:assert/strict';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { composePlan } from '../../compose/plan.ts';
import type { LabFolder } from '../../folder/folder.ts';
import { onlyPrograms } from '../../testing/programs.ts';
import { ensureNetwork } from './network.ts';

/**
 * Columns: title; the default route's MTU; the engine's MTU; the existing lab network's MTU; whether the lab
 * is running; the expected MTU option of the new network.
 */
const cases = [
  ['sets no option for the default MTU', 1500, '', undefined, false, ''],
  ['does not use jumbo frames', 9001, '9001', undefined, false, ''],
  ['a VPN sets the MTU', 1420, '', undefined, false, '1420'],
  ["respects the engine's MTU", 1500, '1300', undefined, false, '1300'],
  ['keeps a network whose MTU is small enough', 1500, '', '1420', false, undefined],
  ["a stopped lab adopts a VPN's MTU", 1420, '', '', false, '1420'],
  ['a running lab keeps its network', 1420, '', '', true, undefined],
] as const;

for (const [title, wayOut, ofEngine, ofLab, runs, made] of cases) {
  test(title, async (t) => {
    const path = onlyPrograms(t, {
      ip: `[ "$1" = route ] && echo "$3 dev wg0 table 51820 src 10.2.0.2" || echo '5: wg0: <UP> mtu ${wayOut} qdisc noqueue'`,
      docker: `case "$2 $5" in
        'inspect bridge') echo '${ofEngine}';;
        inspect*) ${ofLab === undefined ? 'echo "network $5 not found" >&2; exit 1' : `echo '${ofLab}'`};;
        rm*) ${runs ? 'echo "network $3 has active endpoints" >&2; exit 1' : ''};;
        create*) echo "$*" >made;; esac`,
    });
    mkdirSync(join(path, 'pki'));
    writeFileSync(join(path, 'pki/ca.crt'), '');
    await ensureNetwork({ folder: { path } as LabFolder, plan: composePlan() });
    const words = existsSync(join(path, 'made')) ? readFileSync(join(path, 'made'), 'utf8') : undefined;
    assert.equal(words && (/driver\.mtu=(\d+)/.exec(words)?.[1] ?? ''), made);
  });
}
