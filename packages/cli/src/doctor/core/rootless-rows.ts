/** The `doctor` checks for rootless container engines. Pure. */
import type { DriverCapabilities } from '@kubelab/lab/plan';
import { type Facts, fine, type Verdict } from './facts.ts';

/** Images use user IDs up to 65534 (`nobody`). */
const IDS_MIN = 65_536;

export function isRootless({ engine }: Facts, driver: DriverCapabilities): boolean {
  return driver.needsEngine && engine.state === 'running' && engine.mode === 'rootless';
}

export function subids(facts: Facts, driver: DriverCapabilities): Verdict | undefined {
  if (facts.subordinateIds === undefined || driver.usesHostPrograms) return undefined;
  const { count, firstFree, hasTools } = facts.subordinateIds;
  const found = `${count} subordinate user and group ids${hasTools ? '' : ', no newuidmap'}`;
  const range = `${firstFree}-${firstFree + IDS_MIN - 1}`;
  const fixes = [
    ...(hasTools ? [] : ['"sudo apt-get install uidmap" (on Fedora, the package is shadow-utils)']),
    ...(count >= IDS_MIN ? [] : [`"sudo usermod --add-subuids ${range} --add-subgids ${range} $USER"`]),
  ];
  if (fixes.length === 0) return isRootless(facts, driver) ? fine(found) : undefined;
  return {
    // If no engine is running, this is only a note, because the user may not want a rootless engine.
    level: isRootless(facts, driver) ? 'wrong' : 'note',
    found,
    problem: `a rootless engine needs newuidmap and ${IDS_MIN} subordinate ids to unpack and run images`,
    mend: `run ${fixes.join(' and ')}, then restart rootless Docker or run "podman system migrate"`,
  };
}

export function rootless(facts: Facts, driver: DriverCapabilities): Verdict | undefined {
  if (!isRootless(facts, driver)) return undefined;
  return {
    level: 'note',
    found: 'nodes run in a user namespace',
    problem:
      'block volumes, NFS, ipvs mode and host ports below 1024 are not available, and labs stop when you log out',
    mend: 'to keep labs running, run "loginctl enable-linger"',
  };
}
